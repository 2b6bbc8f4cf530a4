"""Bugs to be planted in consensus, each in one place and each the kind that real systems have had."""

from collections.abc import Callable
from typing import Any

import pytest

from feitian_sim.paxos import NOOP, Snapshot, TakeSnapshot
from feitian_sim.paxos.campaign import Campaign
from feitian_sim.paxos.context import ReplicaContext
from feitian_sim.paxos.effects import Cut, Ready, Send
from feitian_sim.paxos.leadership import Leadership
from feitian_sim.paxos.learner import Learner
from feitian_sim.paxos.lease import FollowerLease, LeaderLease
from feitian_sim.paxos.linearizable_reads import Reads
from feitian_sim.paxos.messages import Accepted, Prepare, Promise
from feitian_sim.paxos.replica import Replica
from feitian_sim.paxos.role import Role
from feitian_sim.paxos.rounds import Round, Rounds
from tests.support.paxos import stories

Patch = pytest.MonkeyPatch
_send_durable = ReplicaContext.send_durable
_apply = Learner._apply
_end = Leadership.end
_init = Replica.__init__


def _early(kind: type) -> Callable[[Patch], None]:
    def plant(patch: Patch) -> None:
        def send(self: ReplicaContext, to: int, message: Any) -> None:
            if isinstance(message, kind):
                self.out.append(Send(to, message, 0))
            else:
                _send_durable(self, to, message)

        patch.setattr(ReplicaContext, "send_durable", send)

    return plant


def _small_quorum(patch: Patch) -> None:
    def take_chosen(self: Rounds) -> Round | None:
        if self._open and self._open[0].accepted.bit_count() >= len(self._context.members) // 2:
            return self._open.popleft()
        return None

    patch.setattr(Rounds, "take_chosen", take_chosen)


def _votes_as_a_count(patch: Patch) -> None:
    def accepted(self: Rounds, member: int, first: int, last: int) -> None:
        for proposal in self._open:
            if first <= proposal.first and proposal.last <= last:
                # The next member that has not voted votes.
                proposal.accepted |= proposal.accepted + 1

    patch.setattr(Rounds, "on_accepted", accepted)


def _first_value(patch: Patch) -> None:
    def take(self: Campaign, entries: Any) -> None:
        for slot, entry in entries:
            self._accepted.setdefault(slot, entry)

    patch.setattr(Campaign, "_keep_highest_ballots", take)


def _noops_over_values(patch: Patch) -> None:
    def list_values_to_propose(self: Campaign, after: int) -> list[tuple[Any, int]]:
        return [(NOOP, 0)] * (max(self._accepted, default=after) - after)

    patch.setattr(Campaign, "list_values_to_propose", list_values_to_propose)


def _cut_before_saved(patch: Patch) -> None:
    def apply(self: Learner, slot: int, ticket: Any) -> None:
        _apply(self, slot, ticket)
        last = self._context.out[-1]
        if isinstance(last, TakeSnapshot):
            self._context.acceptor.rebase(Snapshot(last.index, last.members, None, 0))
            self._context.out.append(Cut(self._context.written))

    patch.setattr(Learner, "_apply", apply)


def _reads_from_memory(patch: Patch) -> None:
    def add(self: Reads, ticket: Any, now_ns: int, *, established: bool) -> bool:
        self._context.out.append(Ready(ticket))
        return False

    patch.setattr(Reads, "add", add)


def _lease_too_long(patch: Patch) -> None:
    def until_ns(self: LeaderLease, members: tuple[int, ...], now_ns: int) -> int:
        return self.find_quorum_sent_ns(members, now_ns) + 2 * self._length_ns

    patch.setattr(LeaderLease, "compute_expiry_ns", until_ns)


def _forgets_its_leader(patch: Patch) -> None:
    def init(self: FollowerLease, lease_ns: int, now_ns: int) -> None:
        self._lease_ns = lease_ns
        self.bound_until_ns = self._forgotten_until_ns = now_ns

    patch.setattr(FollowerLease, "__init__", init)


def _blank_votes(patch: Patch) -> None:
    def init(self: Replica, *args: Any, **named: Any) -> None:
        _init(self, *args, **named)
        self._context.acceptor.voter = True

    patch.setattr(Replica, "__init__", init)


def _keeps_what_waits(patch: Patch) -> None:
    patch.setattr(Leadership, "end", lambda self: None)


def _no_barrier(patch: Patch) -> None:
    def advance(self: Leadership, now_ns: int) -> None:
        while len(self._rounds) < self._context.config.window:
            batch = self._take_next_batch()
            if not batch:
                return
            self._send_round(batch, now_ns)

    patch.setattr(Leadership, "advance", advance)


def _freed_by_anybody(patch: Patch) -> None:
    def on_leader_resigned(self: Role, sender: int, ballot: Any, now_ns: int) -> None:
        self.timer.release(now_ns)

    patch.setattr(Role, "on_leader_resigned", on_leader_resigned)


def _no_pre_vote(patch: Patch) -> None:
    def start(self: Campaign) -> None:
        self._prepare()

    patch.setattr(Campaign, "start", start)
    patch.setattr(Role, "is_bound", lambda self, sender, chosen, now_ns: False)


#: Name, how to plant it, and the seeds of the trials in which the adversary must find it.
HUNTED: dict[str, tuple[Callable[[Patch], None], range]] = {
    "a promise before it is durable": (_early(Promise), range(10)),
    "an acceptance before it is durable": (_early(Accepted), range(10)),
    "a quorum of half": (_small_quorum, range(10)),
    "votes as a count": (_votes_as_a_count, range(10)),
    "the first value promised": (_first_value, range(66, 70)),
    "no-ops over accepted values": (_noops_over_values, range(10)),
    "the log cut before the snapshot is durable": (_cut_before_saved, range(10)),
    "reads from memory": (_reads_from_memory, range(10)),
    "a lease longer than the others' patience": (_lease_too_long, range(10)),
    "a member without its disk votes": (_blank_votes, range(70, 74)),
    "what waits is never answered": (_keeps_what_waits, range(10)),
}

#: Name, how to plant it, and the story that it spoils: too rare for the adversary, so that they are played by hand.
PLAYED: dict[str, tuple[Callable[[Patch], None], Callable[[], object]]] = {
    "a campaign before the own promise is durable": (_early(Prepare), stories.a_ballot_is_used_once),
    "a restart forgets whom it was bound to": (_forgets_its_leader, stories.a_restart_waits_for_a_lease),
    "new members at once": (_no_barrier, stories.a_member_is_added),
    "freed by anybody who resigns": (_freed_by_anybody, stories.a_late_word_of_an_old_leader),
    "no pre-vote": (_no_pre_vote, stories.a_deaf_server_deposes_nobody),
}
