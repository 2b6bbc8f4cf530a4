"""Promises are broken by what stays open for the bound, and by nothing else; shown with the partitions of a service."""

from typing import Any

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.eventual_invariant import Core
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.checking.liveness import Recoverable
from feitian_sim.fuxi.facts import ProcessEnded, ProcessStarted
from feitian_sim.fuxi.invariants.services import PartitionsAreServed, WorkersAreReplaced
from feitian_sim.fuxi.service.facts import PartitionLoaded, PartitionUnloaded, ServiceLease, ServiceWanted
from feitian_sim.kernel import SECOND
from feitian_sim.runtime.status_facts import Inspected, RoleStatus

_NUWA = "r0/m0 r1/m0 r2/m0"


class _Service:
    """A service of two partitions with a worker each. The core is healed at 2 s, and the bound is 4 s."""

    def __init__(self, core: str = _NUWA, invariant: Any = PartitionsAreServed) -> None:
        config = CheckConfig.model_validate({"converge": "4s", "liveness": {"after": "2s", "core": core.split()}})
        self._core = Core(config, Recoverable())
        self.invariant = invariant(self._core)
        self.notify(0, ServiceWanted("kv", 1, 2, has_partitions=True))
        for number in (1, 2):
            self.load(0, number)

    def notify(self, time_s: int, fact: Any) -> None:
        for invariant in (self._core, self.invariant):
            if fact.kind in invariant.build_subscriptions():
                invariant.build_subscriptions()[fact.kind](time_s * SECOND, fact)

    def load(self, time_s: int, number: int) -> None:
        low, high = ("", "80") if number == 1 else ("80", "")
        self.notify(time_s, ServiceLease("kv", number, "r0/m0", 100 * SECOND))
        self.notify(time_s, PartitionLoaded("kv", number, low, high, number, "r0/m0", number, 0))

    def unload(self, time_s: int, number: int) -> None:
        self.notify(time_s, PartitionUnloaded("kv", number, number, "r0/m0", number, "moved", 0))

    def inspect(self, *times_s: int) -> None:
        for time_s in times_s:
            self.notify(time_s, RoleStatus("nuwa.server", _NUWA, _NUWA, _NUWA, _NUWA, True, "r0/m0", True))
            self.notify(time_s, Inspected(20 * SECOND))


def test_keys_without_a_worker_for_the_bound_are_a_violation():
    service = _Service()
    service.unload(1, 2)
    service.inspect(2, 3, 4, 5)
    assert not service.invariant.settled(5 * SECOND)
    with pytest.raises(InvariantViolated, match="keys from 80 on"):
        service.inspect(6)


def test_a_worker_whose_lease_has_expired_serves_nothing():
    service = _Service()
    service.notify(1, ServiceLease("kv", 1, "r0/m0", SECOND))
    with pytest.raises(InvariantViolated, match="keys from the first on"):
        service.inspect(2, 6)


def test_keys_that_were_served_between_two_inspections_have_the_whole_bound_again():
    service = _Service()
    service.unload(1, 2)
    service.inspect(2, 3, 4)
    service.load(5, 2)
    service.unload(5, 2)
    service.inspect(6, 7, 8, 9)
    with pytest.raises(InvariantViolated, match=r"keys from 80 on, for 4\.0 s"):
        service.inspect(10)


@pytest.mark.parametrize(("low", "high", "until_s"), [("", "80", 100), ("80", "", 5)], ids=["other-keys", "no-lease"])
def test_a_load_that_does_not_serve_the_keys_does_not_extend_the_bound(low: str, high: str, until_s: int):
    service = _Service()
    service.unload(1, 2)
    service.inspect(2, 3, 4)
    service.notify(4, ServiceLease("kv", 3, "r0/m0", until_s * SECOND))
    service.notify(5, PartitionLoaded("kv", 3, low, high, 3, "r0/m0", 3, 0))
    with pytest.raises(InvariantViolated, match="keys from 80 on"):
        service.inspect(6)


def test_partitions_that_move_in_turn_are_no_violation():
    service = _Service()
    for time_s in range(2, 12):
        service.unload(time_s, 1 + time_s % 2)
        service.inspect(time_s)
        service.load(time_s, 1 + time_s % 2)
    service.inspect(12)
    assert service.invariant.settled(12 * SECOND)


def test_nothing_is_promised_without_a_majority_in_the_core():
    service = _Service(core="r0/m0")
    service.unload(1, 2)
    service.inspect(2, 6, 10)
    assert not service.invariant.evaluated


@pytest.mark.parametrize(("unit", "workers", "gap_s"), [(1, (1, 2), 4), (1, (1,), 8), (2, (1, 2), 8)])
def test_only_a_role_that_was_complete_between_two_inspections_has_the_whole_bound_again(
    unit: int, workers: tuple[int, ...], gap_s: int
):
    service = _Service(invariant=WorkersAreReplaced)
    service.inspect(2, 3, 4, 5)
    for worker in workers:
        service.notify(5, ProcessStarted("r0/m0", "kv", unit, worker, "1"))
    service.notify(5, ProcessEnded("r0/m0", "kv", unit, 1, "preempted"))
    service.inspect(6, 7, 8, 9, 10)
    with pytest.raises(InvariantViolated, match=rf"unit 1 of kv .* for {gap_s}\.0 s"):
        service.invariant.at_end(10 * SECOND)
