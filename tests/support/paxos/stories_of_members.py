"""Stories of members: who lacks something, is added, is removed, or has lost its disk. Narrated by :mod:`stories`."""

from feitian_sim.paxos import PaxosConfig
from feitian_sim.paxos.messages import Accept, Fetch, Heartbeat, Install
from tests.support.paxos.stage import Stage


def catching_up() -> Stage:
    """A member that was down learns that it is behind, and fetches the entries that it has missed."""
    stage = Stage()
    stage.crash(2)
    for value in ("a", "b", "c"):
        stage.propose(0, value)
        stage.settle(2)
    stage.restart(2)
    stage.beats(0, 30)
    assert stage.replica(2).chosen == 4
    return stage


def a_snapshot_is_installed() -> Stage:
    """A member needs entries that the leader has discarded, so it receives a snapshot and then the rest of the log."""
    stage = Stage(config=PaxosConfig(snapshot_every=3))
    stage.crash(2)
    for value in ("a", "b"):
        stage.propose(0, value)
        stage.settle(2)
    stage.notify("the log is cut when the snapshot is durable, not before")
    assert stage.replica(0).base == 0
    stage.save(0)
    stage.save(1)
    stage.propose(0, "c")
    stage.settle(2)
    assert stage.replica(0).base == 3
    stage.restart(2)
    stage.wait(30)
    stage.wake(0)
    stage.deliver(0, 2, kind=Heartbeat)
    stage.deliver(2, 0, kind=Fetch)
    stage.deliver(0, 2, kind=Install)
    stage.notify("2 neither applies nor stands before the snapshot is durable")
    assert stage.replica(2).next_wake_ns is None
    stage.save(2)
    stage.settle()
    stage.beats(0, 60)
    assert stage.replica(2).chosen == 4
    return stage


def a_member_is_added() -> Stage:
    """The old members choose the change. The next command needs promises and votes from a quorum of the new members."""
    stage = Stage()
    stage.newcomer(3)
    stage.beats(0, 120)
    stage.resign(0)
    stage.settle()
    stage.campaign(1)
    stage.settle(2)
    stage.notify("1 leads by the promise of 0; 2 has heard nothing of it")
    stage.change(1, 0, 1, 2, 3)
    stage.propose(1, "behind the change")
    stage.deliver(1, 0)
    stage.sync(0)
    stage.sync(1)
    stage.deliver(0, 1)
    stage.notify("chosen; nothing is proposed behind it before a quorum of the four has promised the ballot")
    assert stage.replica(1).members == (0, 1, 2, 3)
    assert not any(isinstance(entry[2], Accept) and entry[2].first == 4 for entry in stage.wire)
    stage.settle()
    stage.beats(1, 60)
    assert stage.replica(3).members == (0, 1, 2, 3)
    assert stage.replica(3).chosen == stage.replica(1).chosen == 4
    return stage


def a_member_is_removed() -> Stage:
    """A removed member is notified and stops campaigning. If it misses the notice, the others refuse to elect it."""
    stage = Stage()
    stage.change(0, 0, 1)
    stage.settle()
    assert stage.replica(2).next_wake_ns is None
    stage.notify("one that was not told asks, and is told now")
    stage = _not_notified(stage)
    return stage


def _not_notified(before: Stage) -> Stage:
    stage = Stage()
    stage.lines = before.lines
    stage.notify("another group")
    stage.change(0, 0, 1)
    stage.settle(2)
    stage.join_election(2)
    stage.settle()
    assert stage.replica(2).next_wake_ns is None
    return stage


def the_leader_removes_itself() -> Stage:
    """The leader stays until its removal is chosen. It then notifies the others, and releases them from its lease."""
    stage = Stage()
    stage.change(0, 1, 2)
    stage.settle()
    stage.join_election(1, 0.01)
    stage.settle()
    assert stage.replica(1).is_leader
    return stage


def a_change_needs_an_entry_of_the_own_ballot() -> Stage:
    """A leader changes the membership only after its own no-op is chosen, and only by one member at a time."""
    stage = Stage(first_leader=None)
    stage.wait(200)
    stage.join_election(0)
    for _ in range(2):
        stage.deliver(0, 1)
        stage.sync(1)
        stage.deliver(1, 0)
        stage.sync(0)
    stage.notify("0 leads, and its no-op is under way")
    stage.change(0, 0, 1)
    stage.settle()
    stage.change(0, 0, 1)
    stage.change(0, 0, 2)
    stage.settle()
    stage.change(0, 3, 4)
    return stage


def a_lost_disk() -> Stage:
    """A member that has lost its disk still learns chosen values, but no longer votes, even after another restart."""
    stage = Stage()
    stage.propose(0, "a")
    stage.settle()
    stage.lose_disk(2)
    stage.restart(2)
    stage.beats(0, 60)
    assert stage.replica(2).chosen == 2
    stage.crash(2)
    stage.restart(2)
    assert not stage.replica(2).is_voter
    stage.notify("with 1 silent there is no quorum, though 2 hears everything")
    stage.propose(0, "b")
    stage.settle(1)
    assert stage.replica(0).chosen == 2
    return stage
