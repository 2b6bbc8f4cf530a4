"""FX11a compares a waiting request with the free resources that the same FuxiMaster knows of."""

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.fuxi.invariants.resources import WorkConserving
from feitian_sim.fuxi.trace_facts import Adjusted, MachineFree, UnitWaits


def test_two_masters_that_adjust_at_one_instant_are_checked_separately():
    handlers = WorkConserving().build_subscriptions()

    def adjust(epoch: int, machine: str, free: str, wanted: str) -> None:
        waits = UnitWaits("kv", 0, wanted, -1, "", "default", 1)
        for fact in (Adjusted(epoch, True), MachineFree(machine, free, free), waits):
            if fact.kind in handlers:
                handlers[fact.kind](5, fact)

    adjust(3, "r0/m0", free="2", wanted="5")
    adjust(2, "r0/m1", free="0", wanted="1")
    with pytest.raises(InvariantViolated, match="r0/m1 has"):
        adjust(2, "r0/m1", free="1", wanted="1")
