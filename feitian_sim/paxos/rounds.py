"""Accept rounds in progress: batches of consecutive slots, each with the set of members that have accepted it.

Votes are a set, so a repeated answer counts once. Rounds are chosen in the order of their slots.
"""

from collections import deque
from collections.abc import Iterator
from typing import Any

from feitian_sim.paxos.context import ReplicaContext


class Round:
    """One batch of values proposed for consecutive slots, with the votes received for it.

    ``tickets`` holds the ticket of each proposal, in slot order. ``record`` is the number of the leader's own journal
    record for the batch.
    """

    __slots__ = ("accepted", "first", "last", "proposed_ns", "record", "resent", "sent_ns", "tickets", "values")

    def __init__(self, first: int, values: tuple[tuple[Any, int], ...], tickets: tuple[Any, ...], record: int) -> None:
        assert len(values) == len(tickets) > 0, "a round without a value"
        self.first = first
        self.last = first + len(values) - 1
        self.values = values
        self.tickets = tickets
        self.record = record
        self.accepted = 0
        #: When the leader wrote and first sent the batch, and when it last sent it.
        self.proposed_ns = 0
        self.sent_ns = 0
        #: Number of retransmissions.
        self.resent = 0


class Rounds:
    """The leader's accept rounds (batches of proposals) that are not chosen yet, in slot order."""

    __slots__ = ("_context", "_open")

    def __init__(self, context: ReplicaContext) -> None:
        self._context = context
        self._open: deque[Round] = deque()

    def __len__(self) -> int:
        return len(self._open)

    def __iter__(self) -> Iterator[Round]:
        return iter(self._open)

    def start(self, round_: Round) -> None:
        """Register a new accept round, whose slots directly follow those of the previous round."""
        assert not self._open or round_.first == self._open[-1].last + 1, "rounds leave a hole"
        self._open.append(round_)

    def on_accepted(self, member: int, first: int, last: int) -> None:
        """Count the vote of ``member``, which has durably accepted the slots ``first`` to ``last``."""
        for round_ in self._open:
            if first <= round_.first and round_.last <= last:
                round_.accepted |= 1 << member

    def on_durable(self) -> None:
        """Count the leader's own vote for each accept round whose journal record is durable."""
        context = self._context
        for round_ in self._open:
            if round_.record > context.durable:
                break
            round_.accepted |= 1 << context.me

    def take_chosen(self) -> Round | None:
        """Remove and return the oldest accept round if a quorum has accepted it, else None.

        With ``leader_needs_disk``, the leader's own record must be durable too.
        """
        context = self._context
        if not self._open or (context.config.leader_needs_disk and self._open[0].record > context.durable):
            return None
        return self._open.popleft() if context.phase2[self._open[0].accepted] else None

    @property
    def unsynced_since_ns(self) -> int | None:
        """When the leader wrote the oldest open accept round that its disk has not synced; None if there is none."""
        return next((round_.proposed_ns for round_ in self._open if round_.record > self._context.durable), None)

    def clear(self) -> list[Round]:
        """Remove and return all accept rounds in flight."""
        rest = list(self._open)
        self._open.clear()
        return rest
