"""Invariants of instances: short stories, legal and illegal ones. Facts come 10 ms apart."""

from collections.abc import Callable
from typing import Any

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, InvariantViolated
from feitian_sim.checking.liveness import Recoverable
from feitian_sim.faults.facts import FaultEnded, FaultStarted
from feitian_sim.hardware.facts import MachineCrashed
from feitian_sim.kernel import MILLISECOND, SECOND, Fact
from feitian_sim.pangu.facts.trace import ReplicasAddressed
from feitian_sim.services.ecs import facts
from feitian_sim.services.ecs import invariants as instances

_STEP_NS = 10 * MILLISECOND
#: A chunk server of the disk d crashes.
_SERVER_CRASH = ReplicasAddressed("/ecs/disks/d.1/0", "tcp://r0/m0:1"), MachineCrashed("r0/m0", "?")


class Oracle:
    """Tells invariants what happens."""

    def __init__(self, *invariants: Invariant) -> None:
        self.invariants = invariants
        self.now_ns = 0

    def notify(self, *reported: Fact) -> int:
        """Returns how often the last invariant has checked."""
        for fact in reported:
            self.now_ns += _STEP_NS
            for invariant in self.invariants:
                subscribe: Callable[[int, Any], None] | None = invariant.build_subscriptions().get(fact.kind)
                if subscribe is not None:
                    subscribe(self.now_ns, fact)
        return self.invariants[-1].evaluated


def started(instance: str, boot: int, host: str, **more: Any) -> Fact:
    row = {"cores": 1, "memory_bytes": 64, "group": "", "per_host": 0, "per_rack": 0, **more}
    return facts.BootStarted(instance, boot, host, **row)


def ended(instance: str, boot: int, host: str) -> Fact:
    return facts.BootEnded(instance, boot, host)


def paused(host: str) -> Fact:
    return FaultStarted("f", "process-pause", f"ecs.host@{host}")


def resumed(host: str) -> Fact:
    return FaultEnded("f", "process-pause", f"ecs.host@{host}")


# EC1


def test_an_instance_boots_elsewhere_when_it_has_ended():
    evaluate = Oracle(instances.OneBootRuns())
    assert (
        evaluate.notify(
            started("i", 1, "r0/m0"), ended("i", 1, "r0/m0"), started("i", 2, "r1/m0"), started("j", 1, "r1/m0")
        )
        == 3
    )


def test_two_boots_of_an_instance_run():
    with pytest.raises(InvariantViolated, match="boot 1 of i runs on r0/m0, and boot 2 on r1/m0"):
        Oracle(instances.OneBootRuns()).notify(started("i", 1, "r0/m0"), started("i", 2, "r1/m0"))


def test_a_boot_that_the_log_has_given_up_may_run_beside_the_next():
    evaluate = Oracle(instances.OneBootRuns())
    evaluate.notify(started("i", 1, "r0/m0"), facts.InstanceRecorded("i", 2, "r1/m0"), started("i", 2, "r1/m0"))
    with pytest.raises(InvariantViolated, match="boot 2 of i runs on r1/m0, and boot 3 on r2/m0"):
        evaluate.notify(started("i", 3, "r2/m0"))


def test_a_paused_host_runs_nothing_until_it_continues():
    evaluate = Oracle(instances.OneBootRuns())
    evaluate.notify(started("i", 1, "r0/m0"), paused("r0/m0"), started("i", 2, "r1/m0"), resumed("r0/m0"))
    acted = facts.DiskOpened("i#2/1", "d", False)
    with pytest.raises(InvariantViolated, match="boot 2 of i runs on r1/m0, and boot 1 on r0/m0"):
        evaluate.notify(acted)


def test_a_paused_host_ends_its_instances_as_soon_as_it_continues():
    evaluate = Oracle(instances.OneBootRuns())
    evaluate.notify(
        started("i", 1, "r0/m0"), paused("r0/m0"), started("i", 2, "r1/m0"), resumed("r0/m0"), ended("i", 1, "r0/m0")
    )
    assert evaluate.notify(facts.DiskOpened("i#2/1", "d", False)) == 2


# EC2


def test_the_holder_of_before_cannot_write():
    evaluate = Oracle(instances.OneHostWrites())
    first, second = (facts.DiskOpened(holder, "d", False) for holder in ("i#1/1", "j#1/1"))
    # A write that was in flight when the other one came may still be acknowledged.
    evaluate.notify(first, facts.DiskSent("i#1/1", "d", 1, 0, "a"), second, facts.DiskWritten("i#1/1", "d", 1))
    with pytest.raises(InvariantViolated, match="i#1/1 wrote to d after j#1/1 had opened it"):
        evaluate.notify(facts.DiskSent("i#1/1", "d", 2, 0, "b"), facts.DiskWritten("i#1/1", "d", 2))


def test_a_host_that_learns_late_of_its_opening_is_not_the_holder():
    evaluate = Oracle(instances.OneHostWrites())
    evaluate.notify(facts.DiskOpened("i#2/1", "d", False, "/2/"), facts.DiskOpened("i#1/1", "d", False, "/1/"))
    evaluate.notify(facts.DiskSent("i#2/1", "d", 1, 0, "a"), facts.DiskWritten("i#2/1", "d", 1))
    with pytest.raises(InvariantViolated, match="i#1/1 wrote to d after i#2/1 had opened it"):
        evaluate.notify(facts.DiskSent("i#1/1", "d", 1, 0, "b"), facts.DiskWritten("i#1/1", "d", 1))


# EC3


def hosts() -> Oracle:
    boots = instances.OneBootRuns()
    evaluate = Oracle(boots, instances.HostsHoldWhatFits(boots))
    evaluate.notify(*(facts.HostOpened(host, 3, 128) for host in ("r0/m0", "r0/m1", "r1/m0")))
    return evaluate


@pytest.mark.parametrize("more", [{"cores": 3}, {"memory_bytes": 65}])
def test_more_instances_than_a_host_can_bear(more: dict[str, int]):
    evaluate = hosts()
    evaluate.notify(started("i", 1, "r0/m0"), started("j", 1, "r0/m0"), ended("j", 1, "r0/m0"))
    with pytest.raises(InvariantViolated, match="instances on r0/m0 have"):
        evaluate.notify(started("k", 1, "r0/m0", **more))


def test_a_boot_that_was_given_up_takes_room_but_does_not_count_in_its_group():
    evaluate = hosts()
    evaluate.notify(started("i", 1, "r0/m0", group="g", per_rack=1), facts.InstanceRecorded("i", 1, ""))
    evaluate.notify(started("i", 2, "r0/m1", group="g", per_rack=1))
    with pytest.raises(InvariantViolated, match="instances on r0/m0 have"):
        evaluate.notify(started("k", 1, "r0/m0", cores=3))


def test_a_host_that_gets_smaller_than_its_instances():
    evaluate = hosts()
    evaluate.notify(started("i", 1, "r0/m0"))
    with pytest.raises(InvariantViolated, match="it offers 0 and 0"):
        evaluate.notify(facts.HostOpened("r0/m0", 0, 0))


@pytest.mark.parametrize(
    ("rule", "host", "phrase"),
    [({"per_host": 1}, "r0/m0", "run in r0/m0"), ({"per_rack": 1}, "r0/m1", "run in r0, at most 1")],
)
def test_a_group_keeps_its_limits(rule: dict[str, int], host: str, phrase: str):
    evaluate, of_group = hosts(), {"group": "web", **rule}
    evaluate.notify(started("i", 1, "r0/m0", **of_group), started("j", 1, "r1/m0", **of_group))
    with pytest.raises(InvariantViolated, match=phrase):
        evaluate.notify(started("k", 1, host, **of_group))


# EC4 and EC5


def written(holder: str, number: int, place: int, value: str) -> tuple[Fact, Fact]:
    return facts.DiskSent(holder, "d", number, place, value), facts.DiskWritten(holder, "d", number)


def read(path: str, first: int, contents: str) -> Fact:
    return facts.DiskRead("x#1/1", path, 10**12, first, contents)


def test_what_was_flushed_survives_a_crash():
    evaluate = Oracle(instances.DisksAreAsWritten(instances.OneBootRuns()))
    evaluate.notify(facts.DiskOpened("i#1/1", "d", False), *written("i#1/1", 1, 0, "a"))
    evaluate.notify(facts.DiskFlushed("i#1/1", "d", evaluate.now_ns), *written("i#1/1", 2, 0, "b"))
    evaluate.notify(*_SERVER_CRASH, facts.DiskOpened("x#1/1", "d", False))
    assert evaluate.notify(read("d", 0, "a")) == 3
    with pytest.raises(InvariantViolated, match=r"read .zeros. in block 0 of d, not a"):
        evaluate.notify(read("d", 0, "(zeros)"))


def copied() -> Oracle:
    """Blocks 0 and 1 are written, then a snapshot is made while block 0 and then block 1 are written again."""
    evaluate = Oracle(instances.SnapshotsAreOfOneInstant())
    evaluate.notify(*written("i#1/1", 1, 0, "a"), *written("i#1/1", 2, 1, "b"))
    start_ns = evaluate.now_ns + 1
    evaluate.notify(*written("i#1/1", 3, 0, "A"), *written("i#1/1", 4, 1, "B"))
    evaluate.notify(facts.SnapshotTaken("s", "d", start_ns), facts.DiskCreated("copy", "s"))
    return evaluate


@pytest.mark.parametrize("contents", ["a b", "A b", "A B"])
def test_a_copy_has_the_blocks_of_one_instant(contents: str):
    assert copied().notify(read("copy", 0, contents)) == 2


def test_a_copy_has_blocks_of_two_instants():
    with pytest.raises(InvariantViolated, match="copy has B in block 1"):
        copied().notify(read("copy", 0, "a B"))


@pytest.mark.parametrize("contents", ["(zeros) b", "x b"])
def test_a_copy_lacks_what_was_there_before(contents: str):
    with pytest.raises(InvariantViolated, match="in block 0"):
        copied().notify(read("copy", 0, contents))


def snapshot_after_a_write(before: tuple[Fact, ...], after: tuple[Fact, ...]) -> Oracle:
    """Block 0 is written and not flushed. ``before`` and ``after`` happen around a later snapshot."""
    evaluate = Oracle(instances.SnapshotsAreOfOneInstant())
    evaluate.notify(*written("i#1/1", 1, 0, "a"), *before)
    evaluate.notify(facts.SnapshotTaken("s", "d", evaluate.now_ns + 1), *after, facts.DiskCreated("copy", "s"))
    return evaluate


def test_a_snapshot_lacks_an_unflushed_write_only_if_the_disk_may_have_lost_it():
    crash, old = _SERVER_CRASH, read("copy", 0, "(zeros)")
    assert snapshot_after_a_write(crash, ()).notify(old) == 1
    for before, after in ((), crash), (crash, written("i#1/1", 2, 1, "b")):
        with pytest.raises(InvariantViolated, match="in block 0"):
            snapshot_after_a_write(before, after).notify(old)


def test_a_snapshot_has_a_write_from_the_time_of_its_copying():
    evaluate = Oracle(instances.SnapshotsAreOfOneInstant())
    evaluate.notify(facts.SnapshotCut("d"), *written("i#1/1", 1, 0, "a"), facts.SnapshotTaken("s", "d", 0))
    with pytest.raises(InvariantViolated, match="copy has a in block 0"):
        evaluate.notify(facts.DiskCreated("copy", "s"), read("copy", 0, "a"))


# EC8


def test_a_place_on_a_host_is_not_given_back():
    evaluate = Oracle(instances.PlacesAreGivenBack())
    assert evaluate.notify(facts.HostStatus("r0/m0", "i j", "i j"), facts.HostStatus("r0/m1", "", "")) == 2
    with pytest.raises(InvariantViolated, match="i j have places on r0/m1; to run or to move there are j"):
        evaluate.notify(facts.HostStatus("r0/m1", "i j", "j"))


# EC9 and EC10


def test_a_boot_that_no_log_has():
    evaluate = Oracle(instances.BootsAreInTheLog())
    assert evaluate.notify(facts.InstanceRecorded("i", 1, "r0/m0"), started("i", 1, "r0/m0")) == 1
    with pytest.raises(InvariantViolated, match="boot 1 of i runs on r1/m0, which no log has"):
        evaluate.notify(started("i", 1, "r1/m0"))


def test_a_disk_is_taken_from_an_instance_that_runs():
    evaluate = Oracle(instances.DisksStay(instances.OneBootRuns()))
    evaluate.notify(*(facts.DiskFailed("i", 1, "r0/m0", code, "") for code in ("", "full")))
    with pytest.raises(InvariantViolated, match="boot 1 of i on r0/m0 has lost a disk: it is open for j"):
        evaluate.notify(facts.DiskFailed("i", 1, "r0/m0", "fenced", "it is open for j"))


def test_only_a_boot_that_was_given_up_may_lose_its_disk_or_read_it_late():
    boots = instances.OneBootRuns()
    evaluate = Oracle(boots, instances.DisksStay(boots), instances.DisksAreAsWritten(boots))
    evaluate.notify(facts.InstanceRecorded("i", 2, "r1/m0"), facts.DiskOpened("j#1/1", "d", False))
    evaluate.notify(facts.DiskFailed("i", 1, "r0/m0", "fenced", ""), facts.DiskRead("i#1/1", "d", SECOND, 0, "a"))
    with pytest.raises(InvariantViolated, match="boot 2 of i on r1/m0 has lost a disk"):
        evaluate.notify(facts.DiskFailed("i", 2, "r1/m0", "fenced", ""))
    with pytest.raises(InvariantViolated, match="i#2/1 read d after j#1/1 had opened it"):
        evaluate.notify(facts.DiskRead("i#2/1", "d", SECOND, 0, "a"))


# EC6 and EC7: healed after 1 s, with a bound of 2 s


def lively(made: Callable[..., Invariant]) -> Oracle:
    config = CheckConfig.model_validate({"converge": "2s", "liveness": {"after": "1s", "core": ["r0/m0"]}})
    return Oracle(made(config, Recoverable()))


def test_an_instance_that_is_to_run_does_nothing():
    evaluate = lively(instances.InstancesRunAgain)
    evaluate.notify(*(facts.InstanceWanted(name, True) for name in "ijk"), facts.InstanceWanted("j", False))
    evaluate.notify(*(facts.DiskOpened(f"{name}#1/1", "d", False) for name in "ij"))
    (invariant,) = evaluate.invariants
    assert not invariant.settled(2 * SECOND)
    invariant.at_end(2 * SECOND)
    with pytest.raises(InvariantViolated, match=r"i is to run, and has done nothing for 2\.0 s"):
        invariant.at_end(3 * SECOND)
    evaluate.now_ns = 2 * SECOND
    evaluate.notify(facts.DiskOpened("i#3/1", "d", False))
    assert invariant.settled(evaluate.now_ns + 1)
    invariant.at_end(3 * SECOND)


def test_a_request_that_does_not_end():
    evaluate = lively(instances.InstanceRequestsEnd)
    evaluate.notify(facts.OperationStarted("c", "migrate"))
    (invariant,) = evaluate.invariants
    invariant.at_end(2 * SECOND)
    with pytest.raises(InvariantViolated, match=r"migrate of c has waited 2\.0 s"):
        invariant.at_end(3 * SECOND)
    evaluate.notify(facts.Operation("c", "", "migrate", _STEP_NS, "RequestTimeout"))
    assert invariant.settled(3 * SECOND)


def test_a_request_of_a_healthy_core_is_answered():
    evaluate = lively(instances.InstanceRequestsEnd)
    evaluate.now_ns = 4 * SECOND
    started_ns = evaluate.now_ns + _STEP_NS
    rejected = facts.Operation("c", "", "stop", started_ns, "IncorrectInstanceStatus")
    assert evaluate.notify(facts.OperationStarted("c", "stop"), rejected) == 1
    started_ns = evaluate.now_ns + _STEP_NS
    with pytest.raises(InvariantViolated, match="stop of c, started in a healthy core, was not answered in time"):
        evaluate.notify(
            facts.OperationStarted("c", "stop"), facts.Operation("c", "", "stop", started_ns, "RequestTimeout")
        )
