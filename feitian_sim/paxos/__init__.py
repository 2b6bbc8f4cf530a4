"""Paxos: how a few servers agree on one sequence of commands although servers fail and messages are lost.

Multi-Paxos (Lamport, "The Part-Time Parliament", 1998; "Paxos Made Simple", 2001) as a pure state machine without
clock, disk, network or randomness of its own. One :class:`Replica` is one incarnation of one member. Its parts:

- ``log_entries``, ``log``: ballots, slots and their values;
- ``quorums``: which sets of members elect a leader, and which commit an entry;
- ``acceptor``, ``records``: promises and acceptances, and how they survive a crash;
- ``campaign``: pre-vote, then phase 1; ``leadership``, ``rounds``: phase 2 in batches with a window, change of members;
- ``role``, ``follower``, ``election_timer``: which leader a member follows, and when it starts an election;
  ``learner``: applies the log to the state machine;
- ``lease``, ``linearizable_reads``: when the leader may answer reads, alone or after a round;
- ``messages``, ``effects``: what members send, and what the driver must do for them.

A member that lags fetches the chosen entries, or a snapshot where the log is cut. The driver of a replica (``replog``)
keeps the records on a disk and reports when they are durable. A :class:`Send` that depends on records names them.
"""

from feitian_sim.paxos.config import PaxosConfig
from feitian_sim.paxos.effects import (
    Apply,
    Cut,
    Deposed,
    Effect,
    Elected,
    Lost,
    Ready,
    Restore,
    Send,
    TakeSnapshot,
    Write,
)
from feitian_sim.paxos.log_entries import NOOP, Ballot, Members, Noop
from feitian_sim.paxos.messages import MESSAGES, Snapshot
from feitian_sim.paxos.quorums import Member, Quorums, QuorumSystem
from feitian_sim.paxos.records import Base, Record, create_first_record
from feitian_sim.paxos.replica import Replica

__all__ = [
    "MESSAGES",
    "NOOP",
    "Apply",
    "Ballot",
    "Base",
    "Cut",
    "Deposed",
    "Effect",
    "Elected",
    "Lost",
    "Member",
    "Members",
    "Noop",
    "PaxosConfig",
    "QuorumSystem",
    "Quorums",
    "Ready",
    "Record",
    "Replica",
    "Restore",
    "Send",
    "Snapshot",
    "TakeSnapshot",
    "Write",
    "create_first_record",
]
