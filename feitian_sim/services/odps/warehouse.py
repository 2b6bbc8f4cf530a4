"""The ODPS master's table metadata for all projects: partitions, sizes and lifecycles.

Every change is logged before it is acknowledged. Files that no partition references any more are deleted afterwards.
They are logged with the change, so that a new master finishes their deletion.
"""

from collections.abc import Callable, Generator, Iterable, Sequence
from contextlib import suppress
from typing import Any

from feitian_sim.kernel import DAY, SECOND, Owner, Simulation, Timer
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.directories import list_paths
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from feitian_sim.services.common.record_log import Change, RecordLog
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.facts import TableChanged
from feitian_sim.services.odps.records import Partition, Table, UnusedFile
from feitian_sim.services.odps.stored_table import StoredTable

_RETRY_NS = SECOND


class Warehouse:
    """Holds the tables of all projects during one leadership term of the master."""

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        log: RecordLog,
        pangu: PanguClient,
        config: OdpsConfig,
        contents: dict[str, Any],
    ) -> None:
        self._sim = sim
        self.owner = owner
        self.log = log
        self._pangu = pangu
        self._contents = contents
        # By the id of the table, in the order in which they were made.
        self._stored: dict[str, StoredTable] = {}
        self._sizes: dict[str, int] = dict.fromkeys(config.projects, 0)
        of_tables: dict[str, list[Partition]] = {name: [] for name in log.get_all(Table)}
        for partition in log.get_all(Partition).values():
            of_tables[partition.table].append(partition)
        for table in log.get_all(Table).values():
            self._store(table, of_tables[table.id])
        self._lifecycle: Timer | None = None
        self._watch_lifecycles()
        if unused := list(log.get_all(UnusedFile)):
            owner.process(self._delete_unused(unused))

    def _store(self, table: Table, partitions: Iterable[Partition]) -> None:
        stored = StoredTable(table, tuple(sorted(partitions, key=lambda partition: partition.values)))
        self._sizes[table.project] += stored.size_bytes - self._get_table_bytes(table.id)
        self._stored[table.id] = stored

    def _get_table_bytes(self, table: str) -> int:
        stored = self._stored.get(table)
        return 0 if stored is None else stored.size_bytes

    # Lookups

    def find(self, project: str, name: str) -> StoredTable | None:
        """Return a project's table by name, or None. The same object is returned until the table changes."""
        return self._stored.get(f"{project}.{name}")

    def list_tables(self, project: str) -> tuple[StoredTable, ...]:
        """Return a project's tables, sorted by name."""
        project_tables = [stored for stored in self._stored.values() if stored.table.project == project]
        return tuple(sorted(project_tables, key=lambda stored: stored.table.name))

    def get_project_bytes(self, project: str) -> int:
        """The size of all tables of a project."""
        return self._sizes[project]

    # Changes

    def change(
        self,
        reason: str,
        table: Table,
        partitions: Sequence[Partition] = (),
        gone: Sequence[Partition] = (),
        more: Sequence[Change] = (),
        then: Callable[[], object] = lambda: None,
    ) -> None:
        """Create or update a table's record, add or replace ``partitions``, and remove the partitions ``gone``.

        ``more``: other records to change in the same log write. ``then()`` is called when the whole change is durable.
        """
        before = self._stored.get(table.id)
        there = {} if before is None else {partition.id: partition for partition in before.partitions}
        old_files = {
            path
            for partition in (*partitions, *gone)
            if partition.id in there
            for path, _, _ in there[partition.id].files
        }
        changes: list[Change] = [*more, *partitions, *((Partition, partition.id) for partition in gone)]
        if before is None or before.table != table:
            changes.append(table)
        for partition in gone:
            there.pop(partition.id, None)
        there.update({partition.id: partition for partition in partitions})
        self._store(table, there.values())
        needed = {path for partition in partitions for path, _, _ in partition.files}
        unneeded = [path for path in sorted(old_files) if path not in needed]
        changes += map(UnusedFile, unneeded)
        self.log.write(changes, lambda: self._on_table_changed(reason, table, partitions, gone, unneeded, then))
        self._watch_lifecycles()

    def drop(
        self, reason: str, table: Table, more: Sequence[Change] = (), then: Callable[[], object] = lambda: None
    ) -> None:
        """Delete a table."""
        stored = self._stored.pop(table.id)
        self._sizes[table.project] -= stored.size_bytes
        files = [path for partition in stored.partitions for path, _, _ in partition.files]
        changes = [*more, (Table, table.id), *((Partition, partition.id) for partition in stored.partitions)]
        changes += map(UnusedFile, files)
        self.log.write(changes, lambda: self._on_table_changed(reason, table, (), stored.partitions, files, then))

    def _on_table_changed(
        self,
        reason: str,
        table: Table,
        partitions: Sequence[Partition],
        gone: Sequence[Partition],
        files: Sequence[str],
        then: Callable[[], object],
    ) -> None:
        for partition in (*partitions, *gone):
            values = "/".join(partition.values)
            is_gone = partition in gone
            size_bytes = 0 if is_gone else sum(size for _, size, _ in partition.files)
            count = 0 if is_gone else len(partition.files)
            self._sim.emit(TableChanged(table.id, values, reason, count, size_bytes))
        if files:
            self.owner.process(self._delete_unused(files))
        then()

    def _delete_unused(self, files: Sequence[str]) -> Generator[Any, Any]:
        yield from self._delete(files)
        self.log.write([(UnusedFile, path) for path in files])

    def delete_files_in(self, folder: str) -> Generator[Any, Any]:
        """Delete the files in a folder that no table references, waiting out an outage of Pangu."""
        while True:
            with suppress(PanguError):
                files = yield from list_paths(self._pangu, f"{folder}/")
                if not files:
                    return
                yield from self._delete(files)
            yield self._sim.timeout(_RETRY_NS)

    def _delete(self, files: Sequence[str]) -> Generator[Any, Any]:
        """Delete unreferenced files. A query that is still reading such a file fails, as in the real service."""
        for path in files:
            self._contents.pop(path, None)
            while True:
                try:
                    yield from self._pangu.delete(path)
                except PanguRejected:
                    # An earlier attempt has deleted it.
                    break
                except PanguError:
                    yield self._sim.timeout(_RETRY_NS)
                else:
                    break

    # Lifecycles

    def _list_expiry_times_ns(self, stored: StoredTable) -> list[tuple[int, Partition]]:
        return [(partition.changed_ns + stored.table.lifecycle_days * DAY, partition) for partition in stored.partitions]

    def _watch_lifecycles(self) -> None:
        """Set a timer for the earliest lifecycle expiry, if any."""
        due_ns = [
            at
            for stored in self._stored.values()
            if stored.table.lifecycle_days
            for at, _ in self._list_expiry_times_ns(stored)
        ]
        if self._lifecycle is not None:
            self._lifecycle.cancel()
            self._lifecycle = None
        if due_ns:
            self._lifecycle = self.owner.start_timer(max(0, min(due_ns) - self._sim.now), self._end_lifecycles)

    def _end_lifecycles(self) -> None:
        self._lifecycle = None
        for stored in list(self._stored.values()):
            if not stored.table.lifecycle_days:
                continue
            old = [partition for at, partition in self._list_expiry_times_ns(stored) if at <= self._sim.now]
            if old and stored.table.partitioned_by:
                # In a partitioned table only the partitions expire.
                self.change("lifecycle", stored.table, gone=old)
            elif old:
                self.drop("lifecycle", stored.table)
        self._watch_lifecycles()
