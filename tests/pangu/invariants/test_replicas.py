"""PG10, PG21 and PG22 on made-up facts."""

from dataclasses import replace

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.hardware.facts import DiskDamaged
from feitian_sim.kernel import Fact
from feitian_sim.pangu.facts import trace as facts
from feitian_sim.pangu.invariants.drops import GoodCopiesStay
from feitian_sim.pangu.invariants.file_contents import ReadsAreAsWritten
from feitian_sim.pangu.invariants.replicas import DamageIsNotServed, ReplicasHoldThePromise


def broken_by(*story: Fact) -> str:
    """The id of the invariant that these facts break, one a nanosecond; empty for none."""
    reads = ReadsAreAsWritten()
    invariants = (reads, ReplicasHoldThePromise(reads), DamageIsNotServed(reads), GoodCopiesStay(CheckConfig()))
    try:
        for now_ns, fact in enumerate(story):
            for subscribe in filter(None, (invariant.build_subscriptions().get(fact.kind) for invariant in invariants)):
                subscribe(now_ns, fact)
    except InvariantViolated as error:
        return error.violation.invariant
    return ""


ORDER = facts.DropRequested(7, "d", 1, 1, 10, False, 3, "a b c", False, "")
DAMAGED, GONE = facts.DropSurveyed("a b d", "c", ""), facts.DropSurveyed("a b d", "", "")
GOOD, REPORT = facts.DropSurveyed("a b c d", "", ""), facts.MasterNotified(7, "c", "1", True)


@pytest.mark.parametrize(
    ("story", "is_allowed"),
    [
        ((ORDER, GOOD), True),
        ((replace(ORDER, listed="a b"), GOOD), False),
        ((ORDER, DAMAGED), True),
        ((REPORT, ORDER, DAMAGED), False),
        ((replace(REPORT, epoch=6), ORDER, DAMAGED), True),
        ((ORDER, facts.DropSurveyed("a b d", "", "c")), False),
        ((ORDER, GONE), False),
        ((facts.ReplicasVanished("c", "1"), ORDER, GONE), True),
        ((facts.ReplicasVanished("c", "1"), REPORT, ORDER, GONE), False),
        ((replace(ORDER, server="c", listed="a b d"), GOOD, ORDER, GOOD), False),
    ],
)
def test_a_trim_may_count_a_bad_replica_only_if_the_master_could_not_know(
    story: tuple[Fact, ...], is_allowed: bool
) -> None:
    assert broken_by(*story) == ("" if is_allowed else "PG10")


FIRST, SECOND = "w#1+0:4", "w#2+0:6"
WRITTEN = (
    facts.BytesSent("w", 1, f"{FIRST} {SECOND}"),
    facts.BytesAcknowledged("w", 1, 0, f"{FIRST} {SECOND}"),
    facts.RecordChosen("m", 1, "raise", "", "", 1, 2),
    facts.RecordChosen("m", 2, "seal", "", "", 1, 10),
)
HELD = facts.ReplicaHeld("a", 1, "ended", 2, 10, True, False, False, f"{FIRST} {SECOND}")


def test_a_replica_that_counts_has_what_was_acknowledged() -> None:
    stale = replace(HELD, version=1, length_bytes=4, content=FIRST)
    assert broken_by(*WRITTEN, HELD, stale, replace(HELD, is_sound=False, content="w~rot#1+0:10")) == ""
    assert broken_by(*WRITTEN, replace(stale, is_listed=True)) == "PG21"
    assert broken_by(*WRITTEN, replace(HELD, content=f"{SECOND} {FIRST}")) == "PG21"
    assert broken_by(*WRITTEN, replace(stale, content="x#1+0:4")) == "PG21"


@pytest.mark.parametrize("damage", [DiskDamaged("a/d0", "sector-error", "chunk 1"), facts.DamageNoticed("a", 1)])
def test_right_bytes_of_a_damaged_replica_are_not_served(damage: Fact) -> None:
    served = facts.ReplicaServed("a", 1, "reader", 5, True, HELD.content)
    assert broken_by(*WRITTEN, damage, served) == "PG22"
    assert broken_by(*WRITTEN, damage, replace(served, read_ns=3)) == ""
    assert broken_by(*WRITTEN, damage, replace(HELD, reason="copied"), served) == ""
