"""Backups of databases in OSS, for point-in-time recovery: full copies of the pages, and a redo log archive.

A full backup is taken online, so its pages are of different ages. With the records archived since its start, any state
after its end can be restored. The object names describe their contents::

    orders/pages/<start of the backup>/<first page>
    orders/backup/<when all pages were read>-<first record>-<last record>-<end page>-<start>
    orders/log/<first record>-<last record>-<complete until>
"""

from collections.abc import Callable, Generator, Iterable, Sequence
from typing import Any, NamedTuple

import msgpack

from feitian_sim.kernel import SECOND, Steps
from feitian_sim.services.ecs.guest_process import Incarnation
from feitian_sim.services.oss.client import ObjectClient
from feitian_sim.services.oss.content import Content, create_content
from feitian_sim.services.oss.errors import BUCKET_ALREADY_EXISTS, OPERATION_ABORTED, OssError
from feitian_sim.services.rds.config import BackupConfig
from feitian_sim.services.rds.engine.pages import PAGE_BYTES
from feitian_sim.services.rds.engine.redo import Redo, deserialize_records, serialize_records
from feitian_sim.services.rds.errors import INVALID_RESTORE_TIME, RdsError
from feitian_sim.services.rds.facts import BackedUp, Restored
from feitian_sim.services.rds.member import Member

#: Pages in one object. Source: own assumption: 1 MiB, which OSS keeps among its small objects.
_PART_PAGES = 256
#: Interval at which a new database polls whether the state to restore has been archived, or retries a read.
_CHECK_NS = 5 * SECOND


class FullBackup(NamedTuple):
    """A full backup. It contains all changes up to ``first_lsn``, and possibly some up to ``last_lsn``."""

    at_ns: int
    first_lsn: int
    last_lsn: int
    end_page: int
    start_ns: int


class ArchivedLog(NamedTuple):
    """An archived range of redo records; with it, the archive covers all commits up to ``until_ns``."""

    first_lsn: int
    last_lsn: int
    until_ns: int


class NotArchivedYet(RdsError):
    """The log has not been archived up to the requested restore time yet."""


def restore_plan(
    backups: Iterable[FullBackup], archive: Sequence[ArchivedLog], at_ns: int
) -> tuple[FullBackup, list[ArchivedLog]]:
    """The backup and the archived records needed to restore the state at ``at_ns``.

    Raises :class:`RdsError` for an instant before the first backup, in a gap of the archive, or after the last archived
    record. A primary leaves a gap if it fails before archiving records that its successor does not have.
    """
    backups = list(backups)
    if not backups:
        raise NotArchivedYet(INVALID_RESTORE_TIME, "Specified restore time is not valid: there is no backup yet")
    backup = max([candidate for candidate in backups if candidate.at_ns <= at_ns], default=None)
    if backup is None:
        raise RdsError(INVALID_RESTORE_TIME, "Specified restore time is not valid: it is before the first backup")
    needed: list[ArchivedLog] = []
    lsn = backup.first_lsn
    for part in sorted(archive):
        if part.last_lsn < part.first_lsn <= lsn + 1 and part.until_ns >= at_ns:
            # Nothing had committed for a while.
            return backup, needed
        if part.first_lsn <= lsn + 1 and part.last_lsn > lsn:
            needed.append(part)
            lsn = part.last_lsn
            if part.until_ns >= at_ns:
                return backup, needed
        if part.first_lsn > lsn + 1:
            raise RdsError(INVALID_RESTORE_TIME, "Specified restore time is not valid: the archive has a gap there")
    raise NotArchivedYet(INVALID_RESTORE_TIME, "Specified restore time is not valid: the log is not archived up to it")


class BackupStore:
    """Takes and restores the backups of all databases. ``objects_of`` creates an OSS client for a VM."""

    def __init__(self, objects_of: Callable[[Incarnation], ObjectClient]) -> None:
        self._objects_of = objects_of

    def start(self, member: Member) -> None:
        """Start taking backups on a member that has become primary, if backups are configured."""
        if member.database.backup is not None:
            member.run(
                _BackupWork(member, self._objects_of(member.instance), member.database.backup).back_up_periodically()
            )

    def restore(self, member: Member) -> Steps:
        """Restore a new database from another's backups. Raises :class:`RdsError` for an invalid restore time."""
        with member.sim.unfinished.track(member.sim.now, Restored.kind, "restore"):
            yield from self._restore(member)

    def _restore(self, member: Member) -> Steps:
        wanted, start_ns = member.database.restore, member.sim.now
        assert wanted is not None, f"{member.database.name} starts empty"
        bucket = (member.database.backup or BackupConfig()).bucket
        objects = self._objects_of(member.instance)
        while True:
            try:
                backup, parts = restore_plan(*(yield from list_backups(objects, bucket, wanted.database)), wanted.at)
            except NotArchivedYet, OssError:
                # The source database may still be archiving.
                yield member.sim.timeout(_CHECK_NS)
            else:
                break
        storage = member.storage
        yield from storage.start_copy()
        for first in range(0, backup.end_page, _PART_PAGES):
            image = yield from _read(member, objects, bucket, _format_pages_name(wanted.database, backup.start_ns, first))
            yield from storage.pool.install(first, tuple(msgpack.unpackb(image)))
        # The restored history forms an epoch of its own, which no other database has.
        yield from storage.end_copy(backup.first_lsn, ((0, 1),), backup.end_page, backup.last_lsn)
        for part in parts:
            image = yield from _read(member, objects, bucket, _log_name(wanted.database, part))
            records = [record for record in deserialize_records(image) if record.time_ns <= wanted.at]
            yield from _replay(member, records)
        member.sim.emit(Restored(member.database.name, wanted.database, wanted.at, storage.applied_lsn, start_ns))


def _read(member: Member, objects: ObjectClient, bucket: str, name: str) -> Generator[Any, Any, bytes]:
    """Read an object of a backup, retrying until OSS returns it."""
    while True:
        try:
            return _decode_content((yield from objects.get(bucket, name)).content)
        except OssError:
            yield member.sim.timeout(_CHECK_NS)


def _replay(member: Member, records: Iterable[Redo]) -> Steps:
    """Write records to the log of a new database, and apply them."""
    storage, log = member.storage, member.storage.log
    for record in records:
        if record.lsn > log.last_lsn:
            while not log.has_room(record.size_bytes):
                yield from log.await_room()
            log.append(record)
            yield from log.await_durable(record.lsn)
            yield from storage.apply(record)


def list_backups(
    objects: ObjectClient, bucket: str, database: str
) -> Generator[Any, Any, tuple[list[FullBackup], list[ArchivedLog]]]:
    """List a database's full backups and archived log segments in OSS."""
    backups = yield from _list_numbers(objects, bucket, f"{database}/backup/")
    archive = yield from _list_numbers(objects, bucket, f"{database}/log/")
    return [FullBackup(*numbers) for numbers in backups], [ArchivedLog(*numbers) for numbers in archive]


def _list_numbers(objects: ObjectClient, bucket: str, prefix: str) -> Generator[Any, Any, list[tuple[int, ...]]]:
    """List the objects under ``prefix`` and return the numbers parsed from each name."""
    found: list[tuple[int, ...]] = []
    after = ""
    while True:
        page = yield from objects.list(bucket, prefix, after=after)
        found += [tuple(map(int, entry.key[len(prefix) :].split("-"))) for entry in page.objects]
        after = page.next
        if not after:
            return found


class _BackupWork:
    """Makes the backups of one database during one term of its primary."""

    def __init__(self, member: Member, objects: ObjectClient, config: BackupConfig) -> None:
        self._member = member
        self._sim = member.sim
        self._objects = objects
        self._config = config
        self._database = member.database.name
        self._epoch = member.epoch
        # The archive has all records up to this one.
        self._archived_lsn = 0
        self._reader = f"archive {self._epoch}"

    def back_up_periodically(self) -> Steps:
        """Archive the log at each interval, and make a full backup when one is due."""
        backups: list[FullBackup] | None = None
        self._keep()
        while self._continues:
            try:
                if backups is None:
                    backups = yield from self._resume()
                is_whole = yield from self._archive()
                if not is_whole or not backups or self._sim.now - backups[-1].at_ns >= self._config.every:
                    backups.append((yield from self._back_up()))
                    yield from self._archive()
            except OssError:
                # The next interval catches up on what is missing.
                pass
            yield self._sim.timeout(self._config.archive_every)
        self._member.storage.log.forget(self._reader)

    @property
    def _continues(self) -> bool:
        return self._member.is_primary and self._member.epoch == self._epoch

    def _keep(self) -> None:
        """Retain in memory the records that are not archived yet, however long OSS takes."""
        self._member.storage.log.keep_after(self._reader, self._archived_lsn)

    def _resume(self) -> Generator[Any, Any, list[FullBackup]]:
        """Find where earlier primaries stopped archiving, and return their backups."""
        try:
            yield from self._objects.create_bucket(self._config.bucket)
        except OssError as error:
            if error.code != BUCKET_ALREADY_EXISTS:
                raise
        backups, archive = yield from list_backups(self._objects, self._config.bucket, self._database)
        self._archived_lsn = max([part.last_lsn for part in archive], default=0)
        return sorted(backups)

    def _archive(self) -> Generator[Any, Any, bool]:
        """Archive the records committed since the last call. Return False if this leaves a gap in the archive."""
        log, committed_lsn = self._member.storage.log, self._member.committed_lsn
        records = log.list_durable_after(self._archived_lsn)
        is_whole = records is not None
        if records is None:
            records = list(log.tail)
        open_record = log.find_first_after(committed_lsn)
        until_ns = self._sim.now if open_record is None else open_record.time_ns - 1
        records = [record for record in records if record.lsn <= committed_lsn]
        # A part without records means that nothing has committed since this LSN. It must not cover a gap.
        last_lsn = records[-1].lsn if records else max(self._archived_lsn, committed_lsn)
        part = ArchivedLog(records[0].lsn if records else last_lsn + 1, last_lsn, until_ns)
        size_bytes = max(1, sum([record.size_bytes for record in records]))
        content = _encode_content(serialize_records(records), size_bytes)
        yield from self._objects.put(self._config.bucket, _log_name(self._database, part), content)
        self._archived_lsn = part.last_lsn
        self._keep()
        return is_whole

    def _back_up(self) -> Generator[Any, Any, FullBackup]:
        """Copy all pages, then write the object that marks the backup as complete."""
        with self._sim.unfinished.track(self._sim.now, BackedUp.kind, "backup"):
            return (yield from self._copy_pages())

    def _copy_pages(self) -> Generator[Any, Any, FullBackup]:
        storage, start_ns, bucket = self._member.storage, self._sim.now, self._config.bucket
        first_lsn, first = storage.applied_lsn, 0
        while first < storage.end_page:
            images = yield from storage.pool.read_images(first, _PART_PAGES)
            content = _encode_content(msgpack.packb(images), _PART_PAGES * PAGE_BYTES)
            yield from self._objects.put(bucket, _format_pages_name(self._database, start_ns, first), content)
            first += _PART_PAGES
        backup = FullBackup(self._sim.now, first_lsn, storage.applied_lsn, storage.end_page, start_ns)
        while self._member.committed_lsn < backup.last_lsn:
            # A later primary may not have all changes on these pages.
            if not self._continues:
                raise OssError(OPERATION_ABORTED, "another member is primary")
            yield self._sim.timeout(self._config.archive_every // 100)
        name = f"{self._database}/backup/{_format_numbers(backup)}"
        yield from self._objects.put(bucket, name, _encode_content(b"-", 1))
        self._sim.emit(BackedUp(self._database, name, storage.end_page, backup.last_lsn, start_ns))
        return backup


def _format_pages_name(database: str, start_ns: int, first: int) -> str:
    return f"{database}/pages/{_format_numbers((start_ns, first))}"


def _log_name(database: str, part: ArchivedLog) -> str:
    return f"{database}/log/{_format_numbers(part)}"


def _format_numbers(numbers: Iterable[int]) -> str:
    return "-".join([f"{number:020}" for number in numbers])


def _encode_content(data: bytes, size_bytes: int) -> Content:
    """Wrap ``data`` as OSS object content whose simulated size is ``size_bytes``."""
    return create_content(data.decode("latin-1"), size_bytes)


def _decode_content(content: Content) -> bytes:
    return content[0].source.encode("latin-1")
