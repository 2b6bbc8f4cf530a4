"""A machine that is disabled is granted nothing, and from the instant at which it is enabled it may be."""

from typing import Any

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.fuxi.facts import MachineEnabled, MasterStopped, UnitsGranted
from feitian_sim.fuxi.invariants.resources import NoGrantsOnDisabledMachines
from feitian_sim.fuxi.trace_facts import DisabledCounted


def _emit(invariant: NoGrantsOnDisabledMachines, *facts: Any) -> None:
    for fact in facts:
        invariant.build_subscriptions()[fact.kind](0, fact)


def _granted(machine: str, count: int = 1) -> UnitsGranted:
    return UnitsGranted("job", 1, machine, count, 0, "")


def test_a_grant_on_a_disabled_machine_is_seen_and_what_is_taken_back_there_is_none():
    invariant = NoGrantsOnDisabledMachines()
    _emit(invariant, DisabledCounted(1, "m0 m1", 2), _granted("m2"), _granted("m1", -1))
    with pytest.raises(InvariantViolated, match="FX10"):
        _emit(invariant, _granted("m1"))


def test_one_that_is_enabled_is_granted_before_it_is_counted():
    invariant = NoGrantsOnDisabledMachines()
    _emit(invariant, DisabledCounted(1, "m0 m1", 2), MachineEnabled("m1", "marks"), _granted("m1"))
    with pytest.raises(InvariantViolated, match="FX10"):
        _emit(invariant, _granted("m0"))


def test_the_list_of_a_deposed_master_does_not_bind_its_successor():
    invariant = NoGrantsOnDisabledMachines()
    _emit(invariant, DisabledCounted(2, "m0", 2), DisabledCounted(1, "m1", 2), MasterStopped("m9", 1), _granted("m1"))
    with pytest.raises(InvariantViolated, match="FX10"):
        _emit(invariant, _granted("m0"))


def test_too_many_disabled_machines_are_seen():
    with pytest.raises(InvariantViolated, match="FX10"):
        _emit(NoGrantsOnDisabledMachines(), DisabledCounted(1, "m0 m1 m2", 2))
