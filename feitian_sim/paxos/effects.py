"""Effects: what a replica's driver must do. The replica returns them in order.

Each :class:`Send` states how many of the replica's records must be durable before it leaves. So no driver can send an
answer that the disk does not hold yet.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from feitian_sim.kernel import record
from feitian_sim.paxos.log_entries import Ballot
from feitian_sim.paxos.messages import Message, Snapshot
from feitian_sim.paxos.records import Record


class Write(NamedTuple):
    """Append a record to the journal and sync it. ``Replica.durable`` is called when it is durable."""

    record: Record


class Send(NamedTuple):
    """Send ``message`` to a member once the first ``after`` records of this incarnation are durable."""

    to: int
    message: Message
    after: int


class Apply(NamedTuple):
    """Apply the value of slot ``slot``, which is chosen and next.

    ``ticket``: the ticket of a proposal made here, else None. No-ops and changes of members, which the state machine
    does not see, are included for their tickets. ``ballot``: the ballot under which the value was accepted here.
    """

    slot: int
    ballot: Ballot
    value: Any
    ticket: Any


class Lost(NamedTuple):
    """The result of the proposal or read with this ticket is unknown here."""

    ticket: Any
    reason: str


class Ready(NamedTuple):
    """The read with this ticket may be answered from the current state machine."""

    ticket: Any


class Elected(NamedTuple):
    """This member leads, and has applied everything chosen before its term."""

    ballot: Ballot


class Deposed(NamedTuple):
    """This member no longer leads. It follows an :class:`Elected`."""

    ballot: Ballot


@record
class TakeSnapshot:
    """Snapshot the current state machine, after slot ``index``, then call ``Replica.snapshot_saved``."""

    index: int
    members: tuple[int, ...]


class Restore(NamedTuple):
    """Save this snapshot. When it is durable, replace the state by it and call ``Replica.snapshot_saved``."""

    snapshot: Snapshot


class Cut(NamedTuple):
    """Log compaction: drop this incarnation's records before number ``record`` once that record is durable.

    Records are counted from 1.
    """

    record: int


Effect = Write | Send | Apply | Lost | Ready | Elected | Deposed | TakeSnapshot | Restore | Cut
