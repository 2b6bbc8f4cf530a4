"""The incremental scheduler decides as one that scans everything, event by event."""

import numpy as np
import pytest
from hypothesis import HealthCheck, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, rule, run_state_machine_as_test

from feitian_sim.fuxi.scheduler import wait_queue
from feitian_sim.fuxi.scheduler.fairness import FAIRNESS
from tests.support.fuxi.scheduler_pair import APPS, CAPACITIES, GROUPS, RACKS, SchedulerPair

pytestmark = pytest.mark.slow


_MACHINES = st.integers(0, len(RACKS) - 1)
_WISHES = st.lists(st.tuples(_MACHINES, st.integers(-2, 4)), max_size=2)
_RACK_WISHES = st.lists(st.tuples(st.integers(0, 1), st.integers(-1, 4)), max_size=1)
_AVOID = st.none() | st.lists(_MACHINES, max_size=2, unique=True)
_CHANGE = st.tuples(st.integers(1, 2), st.integers(-6, 30), st.integers(0, 2), _WISHES, _RACK_WISHES, _AVOID)


class Events(RuleBasedStateMachine):
    """Any events in any order."""

    fairness = "fifo"
    groups = "one"

    @initialize(capacities=st.lists(st.sampled_from(CAPACITIES), min_size=4, max_size=4))
    def start(self, capacities):
        self.pair = SchedulerPair(self.fairness, self.groups)
        for machine, capacity in enumerate(capacities):
            self.pair.add_machine(machine, capacity)

    @rule(app=st.sampled_from(APPS), changes=st.lists(_CHANGE, min_size=1, max_size=2, unique_by=lambda entry: entry[0]))
    def change_requests(self, app, changes):
        self.pair.change_requests(app, changes)

    @rule(pick=st.integers(0, 1000), share=st.integers(1, 3))
    def release(self, pick, share):
        self.pair.release(pick, share)

    @rule(machine=_MACHINES)
    def remove_machine(self, machine):
        self.pair.remove_machine(machine)

    @rule(machine=_MACHINES, capacity=st.sampled_from(CAPACITIES))
    def add_machine(self, machine, capacity):
        self.pair.add_machine(machine, capacity)

    @rule(machine=_MACHINES, closed=st.booleans())
    def close(self, machine, closed):
        self.pair.close(machine, closed)

    @rule(on=st.booleans())
    def hold(self, on):
        self.pair.hold(on)

    @rule(app=st.sampled_from(APPS))
    def end(self, app):
        self.pair.end(app)


@pytest.mark.parametrize("groups", list(GROUPS))
@pytest.mark.parametrize("fairness", ["fifo", "drf"])
def test_every_event_is_decided_as_by_scanning_everything(fairness, groups):
    case = type("Case", (Events,), {"fairness": fairness, "groups": groups})
    checks = list(HealthCheck)
    run_state_machine_as_test(
        case,
        settings=settings(
            max_examples=20, stateful_step_count=25, deadline=None, derandomize=True, suppress_health_check=checks
        ),
    )


@pytest.mark.parametrize("few", [0, 6])
@pytest.mark.parametrize("groups", list(GROUPS))
@pytest.mark.parametrize("fairness", list(FAIRNESS))
def test_a_crowded_cell_is_shared_as_by_scanning_everything(fairness, groups, few, monkeypatch):
    """Long walks that are mostly demands and returns, so that all wait; with shape queues in order and one by one."""
    monkeypatch.setattr(wait_queue, "_FEW", few)
    crowded = 0
    for seed in range(4):
        rng = np.random.Generator(np.random.Philox(seed))
        pair = SchedulerPair(fairness, groups)
        for machine in range(len(RACKS)):
            pair.add_machine(machine, CAPACITIES[(machine + seed) % 4])
        for _ in range(50):
            _step(pair, rng)
            crowded += sum(1 for _ in pair.fast.list_waiting()) > 2
    assert crowded > 100, "half of the time at least three units wait"


def _step(pair, rng):
    machine = int(rng.integers(len(RACKS)))
    app = APPS[int(rng.integers(len(APPS)))]
    match int(rng.integers(24)):
        case 0:
            pair.remove_machine(machine)
        case 1 | 2:
            pair.add_machine(machine, CAPACITIES[int(rng.integers(4))])
        case 3:
            pair.close(machine, True)
        case 4 | 5:
            pair.close(machine, False)
        case 6:
            pair.hold(not pair.slow.held)
        case 7:
            pair.hold(False)
        case 8:
            pair.end(app)
        case draw if draw < 15:
            wishes = [(int(rng.integers(4)), int(rng.integers(1, 4))) for _ in range(int(rng.integers(3)))]
            racks = [(int(rng.integers(2)), 2)] if rng.integers(3) == 0 else []
            avoid = [int(rng.integers(4))] if rng.integers(3) == 0 else None
            unit, wanted, priority = int(rng.integers(1, 3)), int(rng.integers(-4, 24)), int(rng.integers(3)) // 2
            pair.change_requests(app, [(unit, wanted, priority, wishes, racks, avoid)])
        case _:
            pair.release(int(rng.integers(1000)), int(rng.integers(1, 4)))
