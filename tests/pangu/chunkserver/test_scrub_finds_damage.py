"""PG13: damage is found within a round of scrubbing; what was found stays set aside, whoever dies in between."""

from typing import Any

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.hardware.facts import DiskDamaged, DiskUse, ProcessEnded
from feitian_sim.pangu.facts.trace import DamageNoticed, ScrubStarted
from feitian_sim.pangu.invariants.chunks import ScrubFindsDamage

_S = 1_000_000_000


class _Story:
    """What happens to one server, which goes round its replicas every two seconds."""

    def __init__(self) -> None:
        self.evaluator = ScrubFindsDamage()
        self._receives = self.evaluator.build_subscriptions()
        self.notify(0, ScrubStarted("r0/m0", 2 * _S))

    def notify(self, time_s: float, fact: Any) -> None:
        self._receives[fact.kind](int(time_s * _S), fact)

    def check(self, time_s: float) -> None:
        self.notify(time_s, DiskUse("r0/m0", 0, 0))

    def restart(self, time_s: float) -> None:
        self.notify(time_s, ProcessEnded("r0/m0", "pangu.chunkserver", 1))
        self.notify(time_s, ScrubStarted("r0/m0", 2 * _S))


@pytest.fixture
def story() -> _Story:
    """With a replica that rots after a second."""
    story = _Story()
    story.notify(1, DiskDamaged("r0/m0/d0", "rot", "chunk 7"))
    return story


def test_damage_that_nobody_finds_in_time(story: _Story):
    story.check(2.9)
    with pytest.raises(InvariantViolated, match="chunk 7 of r0/m0 has been damaged since 1000000000 ns"):
        story.check(3.1)


def test_a_restart_starts_a_new_round(story: _Story):
    story.restart(2)
    story.check(3.9)
    with pytest.raises(InvariantViolated):
        story.check(4.1)


def test_what_was_found_stays_found_over_a_restart(story: _Story):
    story.notify(2, DamageNoticed("r0/m0", 7))
    assert story.evaluator.evaluated == 1
    story.restart(3)
    story.check(9)
    # There was nothing left to find; another chunk is looked for as before.
    assert story.evaluator.evaluated == 1
    story.notify(9, DiskDamaged("r0/m0/d0", "rot", "chunk 8"))
    with pytest.raises(InvariantViolated, match="chunk 8"):
        story.check(12)


def test_a_wiped_disk_has_no_damaged_replica_left(story: _Story):
    story.notify(2, DiskDamaged("r0/m0/d0", "wiped", "everything"))
    story.check(9)
    assert story.evaluator.evaluated == 0
