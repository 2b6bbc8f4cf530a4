"""The oracle of faults draws every kind, and notices when any of them is disabled."""

import json
from random import Random

import pytest

from feitian_sim.kernel import ScenarioError, noop
from feitian_sim.scenario.roles import find_fault_places
from tests.tools.accuracy.disturbance import check_disturbance, inspect_faults
from tests.tools.accuracy.drawn_faults import KINDS, draw_fault
from tests.tools.accuracy.scenarios import draw
from tests.tools.accuracy.trial import Trial

SCENARIO = {
    "name": "faults",
    "duration": "4s",
    "cluster": {"racks": 3, "machines_per_rack": 1, "machine": {"disks": 1}, "zones": {"count": 3}},
    "nuwa": {"servers": 3},
    "pangu": {"masters": 3, "dataset": {"bytes": "64MiB", "file_size": "64MiB"}},
    "fuxi": {},
}


@pytest.mark.slow
def test_drawn_faults_disturb_a_database():
    assert not list(check_disturbance(Trial(draw(1, 7))))


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_a_kind_passes_and_is_found_when_it_does_nothing(kind, monkeypatch):
    trial = Trial(SCENARIO)
    where = find_fault_places(trial.scenario)
    for seed in range(20):
        fault = draw_fault(Random(seed), kind, trial, where, 1.123457)
        try:
            loaded = trial.load((f"faults={json.dumps([fault])}",))
        except ScenarioError:
            continue
        with monkeypatch.context() as patch:
            patch.setattr(KINDS[kind], "inject", lambda *_: noop)
            is_found = any(inspect_faults(loaded))
        # A target that matches nothing warns, also if the fault is disabled.
        if is_found:
            assert not list(inspect_faults(loaded))
            return
    pytest.fail(f"no drawn {kind} was valid and found")
