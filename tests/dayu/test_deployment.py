"""What must hold of deployment is checked by the versions with which processes start."""

from typing import Any

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.dayu.facts import (
    BatchStarted,
    NodeOffline,
    ProcessStopped,
    ReleaseNeeds,
    RoleKnown,
    RolloutEnded,
    RolloutStarted,
    StrategyConfigured,
)
from feitian_sim.dayu.invariants import create_invariants as dayu_invariants
from feitian_sim.hardware.facts import MachineSwitchedOff, MachineSwitchedOn, ProcessEnded, ProcessStarted
from feitian_sim.kernel import SECOND

MACHINES = "r0/m0 r0/m1 r1/m0 r1/m1"
NUWA, CHUNKS = "nuwa.server", "pangu.chunkserver"
START = (
    StrategyConfigured("1.0", 5 * SECOND, SECOND, 0.5),
    RoleKnown(NUWA, "r0/m0 r0/m1 r1/m0", is_group=True, keeps_majority=True, max_unavailable=0),
    RoleKnown(CHUNKS, MACHINES, is_group=False, keeps_majority=False, max_unavailable=0),
    *(ProcessStarted(machine, CHUNKS, 1) for machine in MACHINES.split()),
    *(ProcessStarted(machine, NUWA, 1) for machine in MACHINES.split()[:3]),
)


def _stopped(machine: str, role: str, version: str = "1.1", epoch: int = 1) -> tuple[Any, ...]:
    return ProcessStopped(machine, role, version, epoch, 10 * SECOND), ProcessEnded(machine, role, 1)


def _upgraded(machine: str, role: str, version: str = "1.1", epoch: int = 1) -> tuple[Any, ...]:
    return *_stopped(machine, role, version, epoch), ProcessStarted(machine, role, 2, version)


def _batch(place: int, machines: str, *, is_canary: bool = False) -> BatchStarted:
    return BatchStarted(1, place, CHUNKS, "1.1", machines, is_canary, is_rollback=False)


def _emit(*facts: Any) -> dict[str, int]:
    """Tell the invariants these facts, one a second, after the beginning. Returns how often each has checked."""
    invariants = dayu_invariants(InvariantContext(CheckConfig()))
    for place, fact in enumerate((*START, *facts)):
        for invariant in invariants:
            if fact.kind in invariant.build_subscriptions():
                invariant.build_subscriptions()[fact.kind](place * SECOND, fact)
    return {invariant.id: invariant.evaluated for invariant in invariants}


def test_a_careful_rollout_is_right():
    evaluated = _emit(
        ReleaseNeeds("pangu", "1.1", "nuwa", "1.0"),
        RolloutStarted(1, "upgrade", "pangu 1.1", 2),
        _batch(0, "r0/m0 r0/m1"),
        *_stopped("r0/m0", CHUNKS),
        *_stopped("r0/m1", CHUNKS),
        ProcessStarted("r0/m0", CHUNKS, 2, "1.1"),
        ProcessStarted("r0/m1", CHUNKS, 2, "1.1"),
        _batch(1, "r1/m0 r1/m1"),
        *_upgraded("r1/m0", CHUNKS),
        NodeOffline("r1/m1", 0),
        RolloutEnded(1, "upgrade", "done", 0, 3, ""),
    )
    assert all(evaluated.values()), evaluated


_OFF = MachineSwitchedOff("r0/m1", "decommission")
_JOINS = MachineSwitchedOn("r0/m1"), ProcessStarted("r0/m1", CHUNKS, 2, "1.0")
_STARTED, _DONE = RolloutStarted(1, "upgrade", "pangu 1.1", 2), RolloutEnded(1, "upgrade", "done", 0, 3, "")
_FIRST = _batch(0, "r0/m0 r0/m1"), *_upgraded("r0/m0", CHUNKS)
_SECOND = _batch(1, "r1/m0 r1/m1"), *_upgraded("r1/m0", CHUNKS), *_upgraded("r1/m1", CHUNKS)


@pytest.mark.parametrize("facts", [(*_FIRST, *_JOINS, *_SECOND), (*_FIRST, *_SECOND, *_JOINS)], ids=["gate", "end"])
def test_a_rollout_does_not_wait_for_a_machine_that_joins_after_its_batch(facts: tuple[Any, ...]):
    assert _emit(_OFF, _STARTED, *facts, _DONE)["DY3R"] == 3


@pytest.mark.parametrize(
    ("facts", "finder"),
    [
        ([_OFF, *_JOINS, *_FIRST, *_SECOND], "DY5.*r0/m1 runs 1.0, not 1.1"),
        ([_OFF, _FIRST[0], *_JOINS, *_FIRST[1:], *_SECOND], "DY5.*r0/m1 runs 1.0, not 1.1"),
        ([ProcessStarted("r0/m0", CHUNKS, 2, "1.1")], "DY4.*was not stopped for it"),
        ([*_upgraded("r0/m0", CHUNKS), *_upgraded("r0/m0", CHUNKS)], "DY4.*runs already"),
        ([*_upgraded("r0/m0", CHUNKS, epoch=2), *_upgraded("r0/m0", NUWA)], "DY4.*order of controller 1"),
        ([*_stopped("r0/m0", CHUNKS), *_stopped("r1/m0", CHUNKS)], "DY2.*in one rack"),
        ([*_stopped("r0/m0", NUWA), *_stopped("r0/m1", NUWA)], "DY2.*2 of 3 must run"),
        ([_batch(0, "r0/m0"), _batch(0, "r0/m0")], "DY5.*twice"),
        ([_batch(0, "r0/m0"), _batch(1, "r0/m1")], "DY5.*runs 1.0, not 1.1"),
        ([_batch(0, "r0/m0", is_canary=True), *_upgraded("r0/m0", CHUNKS), _batch(1, "r0/m1")], "DY5.*had run"),
        ([ReleaseNeeds("pangu", "1.1", "nuwa", "1.1"), *_stopped("r0/m0", CHUNKS)], "DY3.*pangu 1.1 needs nuwa 1.1"),
        (
            [*_upgraded("r0/m0", CHUNKS), ReleaseNeeds("pangu", "1.1", "nuwa", "1.0"), *_stopped("r0/m1", NUWA, "0.9")],
            "DY3.*pangu 1.1 needs nuwa 1.0",
        ),
        (
            [
                RolloutStarted(1, "upgrade", "pangu 1.1", 2),
                *_upgraded("r0/m0", CHUNKS),
                RolloutEnded(1, "upgrade", "rolled-back", 0, 1, "an alarm"),
            ],
            "DY3R.*runs 1.1, not 1.0",
        ),
    ],
)
def test_what_is_wrong_is_seen(facts: list[Any], finder: str):
    with pytest.raises(InvariantViolated, match=finder):
        _emit(*facts)
