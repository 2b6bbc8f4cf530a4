"""A mapping that is one value replaces whole, and every mapping type of the schema is known to be one or not."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, get_args, get_origin

import pytest

from feitian_sim.api.inputs import Call
from feitian_sim.experiments.studies.study import build_study
from feitian_sim.faults.config import FAULT_CLASSES
from feitian_sim.kernel.settings.merge import PRESET
from feitian_sim.kernel.settings.presets import expand_preset
from feitian_sim.scenario import load, load_text
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.source.layers import is_one_value
from feitian_sim.scenario.source.overrides import merge_value
from feitian_sim.scenario.source.schema_walk import Branch, index_fields, list_branches, rebuild_annotation

CASE = """
name: targets
duration: 30m
cluster: {racks: 6, machines_per_rack: 4, machine: {disks: 4, disk: {capacity: 100GB}}}
pangu: {model: batched, dataset: {fill: 50%}, heartbeat: {timeout: 30s}}
faults: [{kind: machine-loss, at: 1m, target: {machine: r5/m1}}]
"""
RACK = {"rack": "r5", "mode": "all"}
#: The mapping types that merge key by key: models, and fields that are plain mappings.
MERGED = Path(__file__).with_name("merged_mappings.txt")


def name_model(model: type) -> str:
    return f"{model.__module__.removeprefix('feitian_sim.')}.{model.__name__.partition('[')[0]}"


def list_mappings(annotation: Any, field: str) -> Iterator[tuple[str, Branch]]:
    """Yield the mapping types in the annotation of a field, each with its name, without entering models."""
    for branch in list_branches(annotation):
        origin = get_origin(branch.annotation)
        if branch.model:
            yield name_model(branch.model), branch
        elif isinstance(origin, type) and issubclass(origin, Mapping | Sequence):
            if issubclass(origin, Mapping):
                yield field, branch
            for argument in get_args(branch.annotation):
                yield from list_mappings(argument, field + "[]")


def list_all_mappings() -> Iterator[tuple[str, Branch]]:
    models = [Scenario]
    for model in models:
        for key, field in index_fields(model).items():
            for name, branch in list_mappings(rebuild_annotation(field), f"{name_model(model)}.{key}"):
                yield name, branch
                if branch.model and branch.model not in models:
                    models.append(branch.model)


def test_every_mapping_type_is_classified() -> None:
    """All kinds of faults merge key by key, so a new kind needs no entry."""
    fault_models = set(FAULT_CLASSES.values())
    mappings = [(name, branch) for name, branch in list_all_mappings() if branch.model not in fault_models]
    merged = {name for name, branch in mappings if not is_one_value(branch)}
    advice = f"mark a type whose keys only have a meaning together as OneValue; list any other in {MERGED.name}"
    assert merged == set(MERGED.read_text(encoding="utf-8").split()), advice


def test_the_mappings_beside_a_preset_are_values() -> None:
    for model in {branch.model for _, branch in list_all_mappings() if branch.model}:
        for key, field in index_fields(model).items() if PRESET in model.model_fields else ():
            assert all(is_one_value(branch) for _, branch in list_mappings(rebuild_annotation(field), key)), (model, key)
    presets = {"mail": {"read": 1, "size": {"kind": "empirical", "values": [1, 2], "weights": [9, 1]}}}
    size = {"kind": "empirical", "values": [3, 4]}
    assert expand_preset({PRESET: "mail", "size": size}, presets) == {PRESET: None, "read": 1, "size": size}


@pytest.mark.parametrize(
    "axis",
    [
        'sweep: {"faults[0].target": [{machine: r5/m1}, {rack: r5, mode: all}]}',
        'variants: {machine: {}, rack: {"faults[0].target": {rack: r5, mode: all}}}',
        'conditions: {machine: {}, rack: {"faults[0]": {target: {rack: r5, mode: all}}}}',
    ],
)
def test_a_point_replaces_the_target(axis: str, tmp_path: Path) -> None:
    file = tmp_path / "case.yaml"
    file.write_text(CASE + axis, encoding="utf-8")
    variants = build_study("compare", file, (), {}, None, None, ()).variants.values()
    assert [variant.data["faults"][0]["target"] for variant in variants] == [{"machine": "r5/m1"}, RACK]


def test_python_overrides_and_extends_replace_a_value(tmp_path: Path) -> None:
    file = tmp_path / "case.yaml"
    file.write_text(CASE.replace("batched,", "batched, spread: {rack: 1},"), encoding="utf-8")
    assert load(file, Call(file, {"faults[0].target": RACK}).overrides).data["faults"][0]["target"] == RACK
    over = Call({"extends": str(file), "pangu": {"spread": {"machine": 1}}}, None).origin
    assert load(over).data["pangu"]["spread"] == {"machine": 1}


@pytest.mark.parametrize(
    ("overrides", "expected"),
    [
        (["load=[{kind: nuwa, ratios: {get: 1}}]", "load[0].ratios={put: 1}"], {"put": 1}),
        (["load=[{kind: nuwa, ratios: {get: 1}}]", "load[0].ratios.put=1"], {"get": 1, "put": 1}),
    ],
)
def test_only_a_dotted_path_keeps_the_other_weights(overrides: list[str], expected: dict[str, int]) -> None:
    assert (
        load_text(
            CASE, overrides=["pangu.model=explicit", "pangu.dataset=null", "nuwa={}", *overrides, "load[0].clients=1"]
        ).data["load"][0]["ratios"]
        == expected
    )


def test_a_load_and_its_service_are_sections() -> None:
    data = {"load": [{"kind": "fuxi-service", "service": {"name": "kv", "roles": {}}}]}
    merged = merge_value(data, ("load", 0), {"service": {"name": "db"}}, Scenario)
    assert merged["load"] == [{"kind": "fuxi-service", "service": {"name": "db", "roles": {}}}]


def test_a_dotted_path_sets_one_field_of_a_distribution() -> None:
    overrides = ["pangu.dataset.file_size={kind: uniform, low: 1GB, high: 2GB}", "pangu.dataset.file_size.high=3GB"]
    size = load_text(CASE, overrides=overrides).data["pangu"]["dataset"]["file_size"]
    assert size == {"kind": "uniform", "low": "1GB", "high": "3GB"}
