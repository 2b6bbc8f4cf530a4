"""Facts about databases."""

from feitian_sim.kernel import Fact, fact

#: The ``op`` of a read from a replica, which counts as a read-only transaction.
REPLICA_READ = "read-replica"


@fact("rds.transaction", canonical=False)
class TransactionEnded(Fact):
    """A client's transaction has ended, including all retries. ``error``: its code; empty if it has committed.

    ``op``: the kind of transaction, as its load calls it; ``read-replica`` for a read from a replica.
    ``is_unreplicated``: committed without a copy on a standby.
    """

    database: str
    load: str
    op: str
    start_ns: int
    tries: int
    error: str
    is_unreplicated: bool

    def find_served_load(self) -> str:
        """Return the load, unless there was an error."""
        return "" if self.error else self.load


@fact("rds.try_failed", canonical=False)
class TryFailed(Fact):
    """An attempt of a transaction has failed with this error, and the whole transaction is retried."""

    database: str
    op: str
    error: str


@fact("rds.commit_answered", canonical=False)
class CommitAnswered(Fact):
    """A primary acknowledged a commit. ``lsn`` identifies the redo record, written at ``written_ns``."""

    database: str
    member: str
    epoch: int
    lsn: int
    written_ns: int
    is_unreplicated: bool


@fact("rds.database_requested", canonical=False)
class DatabaseRequested(Fact):
    """The VMs for a database were requested from ECS."""

    database: str


@fact("rds.instance_rejected", canonical=False)
class InstanceRejected(Fact):
    """ECS could not place a database VM. The request is retried; only the first rejection is emitted.

    Also emitted whenever a member cannot start because its host has no room for its local disk.
    """

    database: str
    member: str
    text: str


@fact("rds.member_recovered")
class MemberRecovered(Fact):
    """A database server has recovered from its disks up to ``lsn``, replaying ``records`` redo records."""

    database: str
    member: str
    lsn: int
    records: int
    start_ns: int
    #: The boot number of its VM.
    boot: int = 1


@fact("rds.primary_elected")
class PrimaryElected(Fact):
    """A database server has won the primary lease."""

    database: str
    member: str
    epoch: int


@fact("rds.primary_ready")
class PrimaryReady(Fact):
    """The new primary has started serving. ``lsn``: its last record. ``is_lossy``: commits may be missing."""

    database: str
    member: str
    epoch: int
    lsn: int
    is_lossy: bool


@fact("rds.unflushed_acknowledged", canonical=False, detail=True)
class UnflushedAcknowledged(Fact):
    """A follower with ``acknowledge: received`` has acknowledged the records up to ``lsn`` from its memory."""

    database: str
    member: str
    lsn: int
    #: The boot number of its VM.
    boot: int = 1


@fact("rds.member_pinned", canonical=False, detail=True)
class MemberPinned(Fact):
    """A member has a local disk on ``machine``. ``is_required``: whether no commit succeeds without this member."""

    database: str
    member: str
    machine: str
    is_replica: bool
    is_required: bool


@fact("rds.data_loss_allowed", canonical=False, detail=True)
class DataLossAllowed(Fact):
    """The configuration of a database whose member was elected primary has ``allow_data_loss``."""

    database: str


@fact("rds.primary_located", canonical=False)
class PrimaryLocated(Fact):
    """The primary of ``epoch`` serves in this boot of its VM, on this host; emitted with :class:`PrimaryReady`.

    ``needs_standby``: whether it commits nothing until a standby follows it.
    """

    database: str
    epoch: int
    member: str
    boot: int
    host: str
    needs_standby: bool


@fact("rds.standby_located", canonical=False)
class StandbyLocated(Fact):
    """From now on, the commits of ``epoch`` depend on this boot of the standby, which has caught up, on this host."""

    database: str
    epoch: int
    member: str
    boot: int
    host: str


@fact("rds.replication_path_changed", canonical=False)
class ReplicationPathChanged(Fact):
    """The network has stopped, or resumed, carrying messages between a database's primary and its standby."""

    database: str
    is_cut: bool


@fact("rds.member_stopped", canonical=False)
class MemberStopped(Fact):
    """The process of a database server has died, or has stopped for an upgrade of its host."""

    member: str
    boot: int


@fact("rds.primary_stopped")
class PrimaryStopped(Fact):
    """A primary's term has ended: it died, lost its lease, or handed over."""

    database: str
    member: str
    epoch: int


@fact("rds.takeover_rejected")
class TakeoverRejected(Fact):
    """A database server was not promoted to primary, since it may be missing committed transactions."""

    database: str
    member: str


@fact("rds.standby_left")
class StandbyLeft(Fact):
    """The standby timed out: from now on the primary acknowledges commits without it."""

    database: str
    member: str
    epoch: int
    lsn: int


@fact("rds.standby_joined")
class StandbyJoined(Fact):
    """The standby has caught up. From now on a commit is acknowledged only after the standby has received it."""

    database: str
    member: str
    epoch: int
    lsn: int


@fact("rds.following", canonical=False, detail=True)
class Following(Fact):
    """A follower subscribed to the primary of ``epoch``. Its log ends at ``lsn``, written in ``lsn_epoch``."""

    database: str
    member: str
    epoch: int
    lsn: int
    lsn_epoch: int


@fact("rds.rewound")
class Rewound(Fact):
    """A follower has discarded ``records`` redo records that the primary does not have."""

    database: str
    member: str
    lsn: int
    records: int


@fact("rds.copied")
class Copied(Fact):
    """A follower has copied pages from the primary: either all pages, or only those that had diverged."""

    database: str
    member: str
    pages: int
    start_ns: int


@fact("rds.catch_up_started", canonical=False)
class CatchUpStarted(Fact):
    """A follower has started to copy pages, or to apply records while it is over three heartbeats behind."""

    database: str
    member: str


@fact("rds.caught_up", canonical=False)
class CaughtUp(Fact):
    """A follower is within one heartbeat of its primary again, or has applied its log for a promotion.

    It has advanced by ``records`` since ``start_ns``.
    """

    database: str
    member: str
    start_ns: int
    records: int


@fact("rds.deadlock", canonical=False)
class DeadlockFound(Fact):
    """A transaction was rolled back as the victim of a deadlock."""

    database: str


@fact("rds.lag", canonical=False)
class LagSampled(Fact):
    """The replication lag that a standby or replica reports, and the last record that it has applied."""

    database: str
    member: str
    is_replica: bool
    lag_ns: int
    lsn: int


@fact("rds.replica_applied", canonical=False)
class ReplicaApplied(Fact):
    """A read replica has applied all records up to ``lsn``, which the primary of ``epoch`` wrote; both 0 at first."""

    database: str
    member: str
    epoch: int
    lsn: int


@fact("rds.backed_up")
class BackedUp(Fact):
    """A full backup is complete. The database can be restored to the backup time or later."""

    database: str
    backup: str
    pages: int
    lsn: int
    start_ns: int


@fact("rds.restored")
class Restored(Fact):
    """A new database has been restored to the state of ``source`` at ``at_ns``, up to the record ``lsn``."""

    database: str
    source: str
    at_ns: int
    lsn: int
    start_ns: int


@fact("rds.restore_failed")
class RestoreFailed(Fact):
    """A new database does not start, since the state to restore is not in the backups."""

    database: str
    error: str
    text: str


@fact("rds.cache_use", canonical=False)
class BufferUse(Fact):
    """The hits and misses of a member's buffer pool since the last sample, if any; also emitted when it stops."""

    database: str
    member: str
    hits: int
    misses: int
