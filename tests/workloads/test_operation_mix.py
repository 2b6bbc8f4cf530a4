"""In every load, a mix that names some operations sets the others to zero."""

import re
from typing import get_args

import pytest
from pydantic import BaseModel

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.load_kinds import KINDS
from feitian_sim.scenario.resolved import dump_data, format_yaml
from feitian_sim.services.ots.loads.config import YcsbLoad
from feitian_sim.services.rds.loads.config import RdsBankLoad
from feitian_sim.workloads.operation_mix import OperationMix

_TPCC = """
name: partial-weights
duration: 20s
cluster: {racks: 6, machines_per_rack: 2, zones: {count: 2, latency: 42.5ms}, machine: {disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
rds: {databases: [{name: db, dataset: {kind: tpcc, warehouses: 1}}]}
load: [{kind: rds-oltp, database: db, clients: 1, terminal_waits: false}]
"""


def _find_models(annotation):
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        yield annotation
        for field in annotation.model_fields.values():
            yield from _find_models(field.annotation)
    for argument in get_args(annotation):
        yield from _find_models(argument)


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.name)
def test_everything_that_looks_like_a_mix_follows_the_rule(kind):
    for model in _find_models(kind.config):
        keys = [
            field.alias or name
            for name, field in model.model_fields.items()
            if re.search("(Ratios|Weights)$", model.__name__)
            or name.endswith("proportion")
            or (field.description or "").startswith("Weight of")
        ]
        if len(keys) > 1:
            assert issubclass(model, OperationMix)
            for key in keys:
                assert model.complete_mix({key: 1}) == dict.fromkeys(keys, 0) | {key: 1}


@pytest.mark.slow
@pytest.mark.parametrize("setting", ["load[0].weights={payment: 1}", "load[0].weights.payment=1"])
def test_the_resolved_scenario_has_only_the_named_transaction(setting):
    scenario = load_text(_TPCC, overrides=[setting]).scenario
    assert [name for name, value in scenario.load[0].weights if value] == ["payment"]
    assert load_text(format_yaml(dump_data(scenario))).scenario.load == scenario.load


@pytest.mark.slow
def test_only_payments_run():
    result = build(load_text(_TPCC, overrides=["load[0].weights={payment: 1}"])).run()
    assert set(result.tables.read_column("rds.transaction", "op")) == {"payment"}


@pytest.mark.parametrize("source", [{}, {"workload": "a"}, {"file": "workloada"}])
def test_ycsb_proportions_replace_those_of_the_defaults_a_preset_or_a_file(source):
    properties = YcsbLoad(kind="ycsb", clients=1, scanproportion=1, **source).resolve_properties({"readproportion": 0.5})
    assert [op for op, share in properties.proportions.items() if share] == ["scan"]


def test_other_keys_beside_the_weights_leave_the_default_mix():
    assert RdsBankLoad(kind="rds-bank", database="db", max_amount=3).read == 1
    assert RdsBankLoad(kind="rds-bank", database="db", transfer=1).read == 0


def test_a_mix_of_only_zeros_is_rejected():
    with pytest.raises(ScenarioError, match="weight above 0"):
        load_text(_TPCC, overrides=["load=[{kind: nuwa-history, ratios: {put: 0}}]"])
