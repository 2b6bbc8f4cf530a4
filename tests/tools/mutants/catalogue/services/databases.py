"""Bugs in RDS: commits that are answered too early, primaries that continue, replicas and recoveries that forget."""

from collections.abc import Callable
from typing import Any

from feitian_sim.services.rds import primary
from feitian_sim.services.rds.boot_registration import BootRegistration
from feitian_sim.services.rds.client import DatabaseClient
from feitian_sim.services.rds.commit_gate import CommitGate
from feitian_sim.services.rds.engine.buffer_pool import BufferPool
from feitian_sim.services.rds.engine.epochs import compute_common_lsn
from feitian_sim.services.rds.engine.index import Index
from feitian_sim.services.rds.engine.locks import RowLocks
from feitian_sim.services.rds.engine.redo_log import RedoLog
from feitian_sim.services.rds.engine.storage import Storage
from feitian_sim.services.rds.engine.transactions import Transactions
from feitian_sim.services.rds.follower import Follower
from feitian_sim.services.rds.lease import PrimaryLease
from feitian_sim.services.rds.member import Member
from feitian_sim.services.rds.primary import Primary
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_DATABASES = "scenarios/check/databases.yaml"
_BOOTS = "scenarios/check/boots.yaml"
_m = Mutant


def _answered_without_the_standby(patch: Patch, hit: Hit) -> None:
    def own(self: CommitGate) -> int:
        if self.standby_lsn < self.durable_lsn:
            hit()
        return self.durable_lsn

    patch.setattr(CommitGate, "committed_lsn", property(own))


def _answered_before_the_flush(patch: Patch, hit: Hit) -> None:
    def early(self: CommitGate, lsn: int, now_ns: int, then: Callable[[], object]) -> None:
        hit()
        then()

    patch.setattr(CommitGate, "wait", early)


def _laggard_takes_over(patch: Patch, hit: Hit) -> None:
    read = PrimaryLease.read_members

    def all_of_them(self: PrimaryLease, done: Callable[[Any, bool], object]) -> None:
        def found(members: Any, ok: bool) -> None:
            if members is not None and self._member not in members:
                hit()
                members = (*members, self._member)
            done(members, ok)

        read(self, found)

    patch.setattr(PrimaryLease, "read_members", all_of_them)


def _primary_continues(patch: Patch, hit: Hit) -> None:
    def certain(self: PrimaryLease) -> bool:
        if not self._candidate.holds:
            hit()
        return True

    patch.setattr(PrimaryLease, "holds", property(certain))
    patch.setattr(Member, "_on_deposed", lambda self: None)


def _reads_without_locks(patch: Patch, hit: Hit) -> None:
    take = RowLocks.take

    def shared(self: RowLocks, holder: Any, row: Any, exclusive: bool) -> bool:
        if exclusive:
            return take(self, holder, row, exclusive)
        hit()
        return True

    patch.setattr(RowLocks, "take", shared)


def _locks_end_with_the_write(patch: Patch, hit: Hit) -> None:
    write = Transactions.write

    def early(self: Transactions, transaction: Any, epoch: int) -> Any:
        lsn = yield from write(self, transaction, epoch)
        hit()
        self.locks.release(transaction)
        return lsn

    patch.setattr(Transactions, "write", early)


def _first_write_ends_read_locks(patch: Patch, hit: Hit) -> None:
    take = RowLocks.take

    def trading(self: RowLocks, holder: Any, row: Any, exclusive: bool) -> bool:
        held = self._held.get(holder.number, {})
        for other in [key for key in held if exclusive and key != row and not self._locks[key].exclusive]:
            hit()
            del held[other], self._locks[other].holders[holder.number]
            self._admit(other, self._locks[other])
        return take(self, holder, row, exclusive)

    patch.setattr(RowLocks, "take", trading)


def _lag_is_none(patch: Patch, hit: Hit) -> None:
    def none(self: Follower) -> int:
        hit()
        return 0

    patch.setattr(Follower, "lag_ns", property(none))


def _repeated_without_a_question(patch: Patch, hit: Hit) -> None:
    def no(self: DatabaseClient, transaction: Any, until_ns: int) -> Any:
        hit()
        return False
        yield

    patch.setattr(DatabaseClient, "_has_committed", no)


def _recovery_leaves_one_out(patch: Patch, hit: Hit) -> None:
    opened = Storage.open

    def less(self: Storage, *arguments: Any) -> Any:
        apply, left = self.apply, [True]

        def all_but_the_first(record: Any) -> Any:
            if left:
                left.clear()
                hit()
                self.applied_lsn = record.lsn
                return
            yield from apply(record)

        self.apply = all_but_the_first  # type: ignore[method-assign]
        try:
            return (yield from opened(self, *arguments))
        finally:
            del self.apply

    patch.setattr(Storage, "open", less)


def _checkpoint_of_now(patch: Patch, hit: Hit) -> None:
    place_of = RedoLog.place_of

    def latest(self: RedoLog, lsn: int) -> Any:
        if lsn < self.durable_lsn:
            hit()
        return place_of(self, max(lsn, self.durable_lsn))

    patch.setattr(RedoLog, "place_of", latest)


def _divergence_is_not_seen(patch: Patch, hit: Hit) -> None:
    def by_length(one: Any, one_last: int, other: Any, other_last: int) -> int:
        common = min(one_last, other_last)
        if common != compute_common_lsn(one, one_last, other, other_last):
            hit()
        return common

    patch.setattr(primary, "compute_common_lsn", by_length)


def _one_entry_for_all_boots(patch: Patch, hit: Hit) -> None:
    create = BootRegistration.__init__

    def as_first_boot(self: BootRegistration, client: Any, service: str, member: str, boot: int, address: str) -> None:
        if boot > 1:
            hit()
        create(self, client, service, member, 1, address)

    patch.setattr(BootRegistration, "__init__", as_first_boot)


MUTANTS: tuple[Mutant, ...] = (
    _m(
        "RD-01",
        "a commit is answered before the standby has it",
        "MySQL: AFTER_COMMIT",
        ("RD1", "RD3", "RD7"),
        _answered_without_the_standby,
        _DATABASES,
    ),
    _m(
        "RD-02",
        "a commit is answered before the log is flushed",
        "innodb_flush_log_at_trx_commit=2",
        ("RD1", "RD3", "RD7"),
        _answered_before_the_flush,
        _DATABASES,
    ),
    _m(
        "RD-03",
        "a standby takes over that was left behind",
        "GitHub, October 2018",
        ("RD1", "RD3", "RD7"),
        _laggard_takes_over,
        _DATABASES,
    ),
    _m(
        "RD-22",
        "a member is promoted without a write to its disk, which a later boot has taken",
        "found here, unplanted",
        ("RD1", "RD3", "RD7"),
        edit(Member._take_over, "yield from storage.confirm_disk()", "pass"),
        _DATABASES,
        # The check's own faults lead there, and random ones mostly break their sequence.
        profile="none",
    ),
    _m(
        "RD-23",
        "a primary takes its own next boot for its standby",
        "found here, unplanted",
        ("RD1", "RD3"),
        edit(Primary.admit, "if message.member == self._member.name:", "if False:"),
        _BOOTS,
        profile="none",
    ),
    _m(
        "RD-24",
        "all boots of a replica register under one name, so a superseded boot takes the entry away",
        "found here, unplanted",
        ("RG4", "RD5"),
        _one_entry_for_all_boots,
        _BOOTS,
        profile="none",
    ),
    _m(
        "RD-04",
        "a primary goes on without its lease",
        "generic",
        ("RD1", "RD4", "RD5", "RD7"),
        _primary_continues,
        _DATABASES,
    ),
    _m("RD-05", "reads take no locks", "lost update", ("RD1", "RD2", "RD7"), _reads_without_locks, _DATABASES),
    _m(
        "RD-06",
        "locks end before the commit is answered",
        "early lock release",
        ("RD1", "RD7"),
        _locks_end_with_the_write,
        _DATABASES,
    ),
    _m(
        "RD-07",
        "a replica always says that it lacks nothing",
        "Seconds_Behind_Source",
        ("RD1", "RD7"),
        _lag_is_none,
        _DATABASES,
    ),
    _m(
        "RD-08",
        "a transaction whose answer was lost is simply repeated",
        "generic",
        ("RD1", "RD7"),
        _repeated_without_a_question,
        _DATABASES,
    ),
    _m("RD-09", "recovery leaves out a record", "generic", ("RD1", "RD2", "RD7"), _recovery_leaves_one_out, _DATABASES),
    _m(
        "RD-10",
        "a checkpoint names the present record instead of the one at its begin",
        "generic",
        ("RD1", "RD2", "RD7"),
        _checkpoint_of_now,
        _DATABASES,
    ),
    _m(
        "RD-20",
        "a write releases its transaction's read locks on other rows",
        "write skew: Berenson et al., SIGMOD 1995, A5B",
        ("RD7", "RD8"),
        _first_write_ends_read_locks,
        _DATABASES,
    ),
    _m(
        "RD-21",
        "a deletion is missing from the redo record",
        "generic",
        ("RD8",),
        edit(Index.remove, '"remove", key, None, changes', '"remove", key, None, []'),
        _DATABASES,
    ),
    Mutant(
        "PB-27",
        "a member whose log has diverged follows without a rewind",
        "Patroni #1251",
        ("RD6",),
        _divergence_is_not_seen,
        "scenarios/check/databases.yaml",
        origin="published",
        first_result=FirstResult("missed", 19, "databases"),
    ),
    Mutant(
        id="BL-17",
        what="a read replica is sent records that the standby does not have yet",
        provenance="EnterpriseDB/pg_failover_slots issue 10: a subscriber gets ahead of the standby that takes over",
        expected=(),
        plant=edit(Primary._send, "self.gate.committed_lsn if link.is_replica else log.durable_lsn", "log.durable_lsn"),
        scenario="scenarios/check/databases.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 42, "databases", "RD1"),
    ),
    Mutant(
        id="BL-18",
        what="a range read returns rows as they were before it waited for their locks",
        provenance="h2database/h2database issue 1759: SELECT FOR UPDATE returns old data after a wait for the lock",
        expected=(),
        plant=edit(
            Transactions._select_range,
            "yield from self._read_row(transaction, table, key)",
            "transaction.writes.get((table, key), dict(found).get(key))",
        ),
        scenario="scenarios/check/databases.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 2, "databases", "RD7"),
    ),
    Mutant(
        "BL-37",
        "a page that changes while it is being written is marked clean, so checkpoints pass over the change",
        "MariaDB MDEV-32757 (dirty pages are marked clean too early, and the checkpoint advances); Typhon issue 385",
        (),
        edit(BufferPool._write, "        is_written = True\n", "        is_written, page.dirty_since = True, 0\n"),
        scenario="scenarios/check/databases.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 10, "databases", "RD1"),
    ),
)
