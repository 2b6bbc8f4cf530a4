"""Effects: the actions that a replica returns, in order, for its driver to execute.

Each :class:`Send` states how many of the replica's records must be durable before the message is sent. So a driver cannot
send an answer before the state behind it is on disk.
"""

from typing import Any, NamedTuple

from feitian_sim.kernel import record
from feitian_sim.paxos.log_entries import Ballot
from feitian_sim.paxos.messages import Message, Snapshot
from feitian_sim.paxos.records import Record


class Write(NamedTuple):
    """Append a record to the journal and sync it. ``Replica.on_durable`` is called when it is durable."""

    record: Record


class Send(NamedTuple):
    """Send ``message`` once the first ``after`` journal records written by this process are durable."""

    to: int
    message: Message
    after: int


class Apply(NamedTuple):
    """Apply the value of ``slot``, the next chosen slot in the log.

    ``ticket`` identifies the proposal if this member made it, and is None otherwise. No-ops and membership changes are
    included so that their proposers get a result, but the state machine does not see them. ``ballot`` is the ballot under
    which this member accepted the value.
    """

    slot: int
    ballot: Ballot
    value: Any
    ticket: Any


class Lost(NamedTuple):
    """Effect: this member cannot determine the outcome of the proposal or read identified by ``ticket``."""

    ticket: Any
    reason: str


class Ready(NamedTuple):
    """Effect: the read identified by ``ticket`` may now be answered from the local state machine."""

    ticket: Any


class Elected(NamedTuple):
    """This member has become the leader, and has applied all entries chosen before its term."""

    ballot: Ballot


class Deposed(NamedTuple):
    """This member is no longer the leader. Emitted only after an earlier :class:`Elected`."""

    ballot: Ballot


@record
class TakeSnapshot:
    """Snapshot the current state machine, after slot ``index``, then call ``Replica.on_snapshot_saved``."""

    index: int
    members: tuple[int, ...]


class Restore(NamedTuple):
    """Save this snapshot; once it is durable, restore the state from it and call ``Replica.on_snapshot_saved``."""

    snapshot: Snapshot


class Cut(NamedTuple):
    """Log compaction: once journal record number ``record`` is durable, drop all earlier records.

    Records are numbered from 1 at each start of the process.
    """

    record: int


Effect = Write | Send | Apply | Lost | Ready | Elected | Deposed | TakeSnapshot | Restore | Cut
