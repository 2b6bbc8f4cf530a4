"""Facts about replicated logs. A member is identified by its number in the group."""

from feitian_sim.kernel import Fact, fact


@fact("replog.leader_elected")
class LeaderElected(Fact):
    """A member became the leader and applied all earlier chosen entries; ``ballot`` grows with each leader."""

    group: str
    member: int
    ballot: int


@fact("replog.leader_deposed")
class LeaderDeposed(Fact):
    """A member no longer leads."""

    group: str
    member: int
    ballot: int


@fact("replog.leader_absent", canonical=False)
class LeaderAbsent(Fact):
    """A leaderless period that started at ``start_ns`` has ended.

    It started when the last leader died, was deposed, was paused or lost its majority. ``elected``: whether an election
    ended the period; otherwise the same leader continues.
    """

    group: str
    start_ns: int
    elected: bool


@fact("replog.member_recovered")
class MemberRecovered(Fact):
    """A member has recovered from a snapshot of slot ``index`` and ``commands`` later commands."""

    group: str
    member: int
    index: int
    commands: int
    recovery_ns: int


@fact("replog.member_blank")
class MemberBlank(Fact):
    """A member's disk was lost. It may have made promises that it no longer knows, and does not vote any more."""

    group: str
    member: int
    machine: str


@fact("replog.members_changed")
class MembersChanged(Fact):
    """A member has applied the change of members at ``slot``."""

    group: str
    member: int
    slot: int
    members: str


@fact("replog.snapshot_saved", canonical=False)
class SnapshotSaved(Fact):
    """A member has a durable snapshot of slot ``index``; ``installed`` if it came from another member."""

    group: str
    member: int
    index: int
    size_bytes: int
    installed: bool


@fact("replog.catch_up_started", canonical=False)
class CatchUpStarted(Fact):
    """A member that has missed slots has received the first answer to its fetch."""

    group: str
    machine: str


@fact("replog.caught_up", canonical=False)
class CaughtUp(Fact):
    """A member has caught up: it has advanced by ``slots`` since its first fetch at ``start_ns``.

    It installed ``snapshots`` of other members, of ``snapshot_bytes`` in all.
    """

    group: str
    machine: str
    start_ns: int
    slots: int
    snapshots: int
    snapshot_bytes: int


@fact("replog.applied", canonical=False, detail=True)
class Applied(Fact):
    """A member has applied a slot; ``value`` is the command's text."""

    group: str
    member: int
    slot: int
    value: str


@fact("replog.promised", canonical=False, detail=True)
class PromiseDurable(Fact):
    """A promise is durable on a member's disk: it accepts nothing below the ballot (``number``, ``proposer``)."""

    group: str
    member: int
    number: int
    proposer: int


@fact("replog.accepted", canonical=False, detail=True)
class AcceptanceDurable(Fact):
    """A slot's value is durable on a member's disk, accepted under the ballot (``number``, ``proposer``)."""

    group: str
    member: int
    slot: int
    number: int
    proposer: int
    value: str


@fact("replog.learned", canonical=False, detail=True)
class LearnedDurable(Fact):
    """A slot's chosen value, learned from another member, is durable on a member's disk."""

    group: str
    member: int
    slot: int
    value: str


@fact("replog.batch_durable", canonical=False, detail=True)
class BatchDurable(Fact):
    """A member's log sync has completed; it covered ``records`` records, the first written ``waited_ns`` ago."""

    group: str
    member: int
    records: int
    waited_ns: int


@fact("replog.read_allowed", canonical=False, detail=True)
class ReadAllowed(Fact):
    """A member confirmed that its state is up to date, and may answer a read requested at ``requested_ns``."""

    group: str
    member: int
    requested_ns: int


@fact("replog.members", canonical=False, detail=True)
class GroupBootstrapped(Fact):
    """A Paxos group with ``count`` members starts, or one of its members restarts."""

    group: str
    count: int


@fact("replog.quorums", canonical=False, detail=True)
class QuorumsDeclared(Fact):
    """The minimal quorums of a membership under a user-defined quorum system: ``0,1 0,2``. Majorities are not declared.

    ``members`` are separated by commas, and their ``machines``, in the same order, by spaces.
    """

    group: str
    members: str
    machines: str
    phase1: str
    phase2: str


@fact("replog.read_again", canonical=False, detail=True)
class ReadAgain(Fact):
    """A restarted member found a slot's value on its disk, even if the earlier sync was never acknowledged."""

    group: str
    member: int
    slot: int
    number: int
    proposer: int
    value: str
