"""The generator covers every kind of load and of pacing, and the oracle finds loads that differ from their keys."""

from random import Random
from typing import get_args

import pytest

from feitian_sim.scenario.load_kinds import KINDS
from feitian_sim.scenario.platform import load_warnings
from feitian_sim.workloads.load_driver import LoadDriver
from feitian_sim.workloads.paced_config import Arrival, PacedLoad
from tests.tools.accuracy.campaign import evaluate
from tests.tools.accuracy.load_curve import REQUEST_FACTS
from tests.tools.accuracy.load_scenarios import TEMPLATES, draw_load_scenario
from tests.tools.accuracy.scenarios import draw
from tests.tools.accuracy.trial import Trial

OPEN = {"arrival": {"kind": "poisson", "rate": "3/s"}}
SPIKE = {"crowds": [{"at": "1s", "factor": 8, "rise": "0s", "duration": "5s"}]}


def list_causes(kind: str, keys: dict[str, object]) -> list[str]:
    scenario = draw_load_scenario(Random(0), kind) | {"load": [{"kind": kind, **TEMPLATES[kind].keys, **keys}]}
    return list(evaluate(Trial(scenario), ["load-curve"]))


@pytest.mark.slow
def test_a_campaign_of_the_default_size_has_every_kind_of_load():
    drawn = {load["kind"] for number in range(150) for load in draw(3, number).get("load", ())}
    assert drawn == set(TEMPLATES) == set(REQUEST_FACTS) == {kind.name for kind in KINDS}


@pytest.mark.slow
def test_every_kind_is_drawn_with_all_its_keys_of_pacing_and_all_arrivals():
    processes = {get_args(model.model_fields["kind"].annotation)[0] for model in get_args(get_args(Arrival)[0])}
    # Neither the limit of requests in flight nor the clients' location paces a light load.
    pacing = PacedLoad.model_fields.keys() - {"max_in_flight", "clients_on"}
    for kind in KINDS:
        loads = [draw_load_scenario(Random(seed), kind.name)["load"][0] for seed in range(100)]
        assert {key for load in loads for key in load} >= pacing & kind.config.model_fields.keys(), kind.name
        if "arrival" in kind.config.model_fields:
            assert {load["arrival"]["kind"] for load in loads if "arrival" in load} == processes, kind.name


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["web", "read", "block-trace", "fuxi-trace", "nuwa-history"])
def test_a_load_is_delivered_as_stated(kind):
    assert evaluate(Trial(draw_load_scenario(Random(kind), kind)), ["load-curve"]) == {}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("argument", "keys"),
    [
        ("curve", OPEN | SPIKE),
        ("curve", OPEN | {"day": {"length": "1m", "factors": [0, 1]}}),
        ("stop_ns", OPEN | {"stop": "80s"}),
        ("limit", OPEN | {"limit": 100}),
        ("ramp_ns", {"clients": 4, "think": "1s", "ramp": "20s"}),
    ],
)
def test_a_key_that_a_load_ignores_is_found(monkeypatch, argument, keys):
    assert list_causes("nuwa", keys) == []
    initialize = LoadDriver.__init__

    def forget_argument(*arguments, **options):
        del options[argument]
        initialize(*arguments, **options)

    monkeypatch.setattr(LoadDriver, "__init__", forget_argument)
    assert list_causes("nuwa", keys) == ["load-curve: a load of kind nuwa is not delivered as stated"]


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["web", "fuxi-service"])
def test_a_spike_before_the_service_is_ready_needs_a_warning(monkeypatch, kind):
    assert list_causes(kind, OPEN | SPIKE) == []
    monkeypatch.setattr(load_warnings, "_warn_of_missed_curve", lambda *_: ())
    assert list_causes(kind, OPEN | SPIKE) == [f"load-curve: a load of kind {kind} is not delivered as stated"]
