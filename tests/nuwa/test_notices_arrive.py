"""NW10L: each watch is held to what its own read has shown, though a later read is answered first."""

from typing import Any

import pytest

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.checking.liveness import Recoverable
from feitian_sim.nuwa.facts import NoticeDelivered, Operation, WatchSet
from feitian_sim.nuwa.invariants.coordination import TreeIsAsCommanded
from feitian_sim.nuwa.invariants.liveness import NoticesArrive

_S = 1_000_000_000


class _Story:
    """A client, and a file that is deleted in slot 38, in a group that is whole from the second second on."""

    def __init__(self) -> None:
        config = CheckConfig.model_validate({"converge": "2s", "liveness": {"after": "2s", "core": ["r0/m0"]}})
        tree = TreeIsAsCommanded()
        tree.model.changes["/f"] = [34, 38]
        tree.model.sessions[2] = ""
        self._evaluate = NoticesArrive(config, tree, Recoverable())

    def notify(self, time_s: float, fact: Any) -> None:
        subscribe = self._evaluate.build_subscriptions().get(fact.kind)
        if subscribe is not None:
            subscribe(int(time_s * _S), fact)

    def watch(self, time_s: float, number: int) -> None:
        self.notify(time_s, WatchSet("c", 2, number, "/f", "node"))

    def answer(self, time_s: float, started_s: float, zxid: int) -> None:
        self.notify(time_s, Operation("c", "stat", "/f", int(started_s * _S), "", zxid))

    def notice(self, time_s: float, number: int) -> None:
        self.notify(time_s, NoticeDelivered("c", 2, number, "/f", "deleted", 38))

    def owes(self) -> list[int]:
        """The watches that still wait for what has happened."""
        return [watch.number for watch, _, _ in self._evaluate._find_outstanding()]

    def end(self) -> None:
        self._evaluate.at_end(9 * _S)


@pytest.fixture
def story() -> _Story:
    return _Story()


def test_a_watch_that_reports_nothing_of_a_change_after_what_was_read(story: _Story):
    story.watch(1, 3)
    story.answer(1.1, 1, 37)
    with pytest.raises(InvariantViolated, match="watch 3 of c never reported that /f changed in slot 38, after slot 37"):
        story.end()


def test_answers_belong_to_their_own_reads(story: _Story):
    story.watch(1, 3)
    story.watch(1.5, 4)
    story.answer(1.6, 1.5, 37)
    assert story.owes() == [4]
    story.notice(1.7, 4)
    # The earlier read shows the change itself: nothing is left to notify.
    story.answer(1.8, 1, 38)
    assert story.owes() == []
    story.end()


def test_the_later_read_has_seen_it_all(story: _Story):
    story.watch(1, 3)
    story.watch(1.5, 4)
    story.answer(1.6, 1.5, 38)
    story.answer(1.8, 1, 37)
    with pytest.raises(InvariantViolated, match="watch 3"):
        story.end()


def test_a_watch_of_a_later_session_is_not_held_to_the_read_of_an_earlier_one_with_its_number(story: _Story):
    story.watch(1, 1)
    story.answer(1.1, 1, 37)
    story.notice(1.2, 1)
    story.watch(3, 1)
    assert story.owes() == []


@pytest.mark.parametrize("kind", ["get", "stat", "names", "values"])
def test_the_watch_of_every_kind_of_read_is_checked(story: _Story, kind: str):
    story.watch(1, 1)
    story.notify(1.1, Operation("c", kind, "/f", _S, "", 37))
    assert story.owes() == [1]
