"""The master's replicated state: a deterministic state machine over the records of the log.

It holds the namespace, the chunk table, the roster of servers, the placement groups and the retry cache, and nothing
volatile. The same records in the same order give the same state on every master. The log itself is
:mod:`feitian_sim.replog`.
"""

from collections.abc import Callable
from typing import assert_never

import numpy as np

from feitian_sim.pangu.columns import Column
from feitian_sim.pangu.master.chunk_table import ChunkTable
from feitian_sim.pangu.master.group_state import GroupState
from feitian_sim.pangu.master.log_records import (
    BackfillsEnded,
    ChunkAbandoned,
    ChunkAdded,
    ChunkSealed,
    ChunksReserved,
    Deleted,
    DirectoryMade,
    DiskChanged,
    FileCreated,
    FileSealed,
    GroupsAssigned,
    GroupsMapped,
    HomeZoneSet,
    Record,
    Renamed,
    RequestRejected,
    RequestSkipped,
    ServerModeSet,
    SnapshotMade,
    StripeAdded,
    Truncated,
    VersionRaised,
    WriterSet,
)
from feitian_sim.pangu.master.membership import Roster
from feitian_sim.pangu.master.namespace import BulkFiles, Namespace
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.runtime.retry_contract import RetryCache


class MasterState:
    """Files, chunks (version, length) and the membership of servers, after the records applied so far."""

    def __init__(self, code: Redundancy | None = None) -> None:
        self.namespace = Namespace()
        self.chunks = ChunkTable(code)
        self.roster = Roster()
        self.groups = GroupState()
        #: The latest changes, each with its rejection if it was rejected.
        self.retries: RetryCache[RequestRejected] = RetryCache()
        self.records_applied = 0
        #: Called before each record is applied; for observers.
        self.before_change: Callable[[], object] | None = None

    def apply(self, record: Record) -> tuple[int, ...]:
        """Apply one record, and return the chunks that it leaves unreferenced."""
        if self.before_change is not None:
            self.before_change()
        self.records_applied += 1
        match record:
            case FileCreated():
                self.namespace.create(record.path, record.token, record.kind)
                self.retries.note(record.token)
            case DirectoryMade():
                self.namespace.make_directory(record.path)
                self.retries.note(record.token)
            case Renamed():
                self.namespace.rename(record.path, record.new_path)
                self.retries.note(record.token)
            case ChunkAdded():
                self.chunks.add(record.chunk, record.servers)
                self.namespace.add_chunk(record.path, record.chunk)
                if self.namespace.get_kind(record.path):
                    self.chunks.direct[record.chunk] = record.path
            case ChunkSealed():
                if record.chunk not in self.chunks.direct and not record.block_bytes:
                    self._note_final([record.chunk])
                self.chunks.seal(record.chunk, record.length_bytes, record.block_bytes)
            case HomeZoneSet():
                self.chunks.set_home(record.chunk, record.zone)
            case ChunksReserved():
                self.chunks.reserve(record.count)
            case StripeAdded():
                self.chunks.add_stripe(record.chunks, record.servers)
            case VersionRaised():
                self.chunks.raise_version(record.chunk, record.version, record.servers)
            case ServerModeSet():
                self.roster.set(record.server, record.mode, record.at_ns)
                self.retries.note(record.token)
            case ChunkAbandoned():
                self.namespace.remove_chunk(record.path, record.chunk)
                return self._remove([record.chunk])
            case Deleted():
                self.retries.note(record.token)
                return self._remove(self.namespace.delete(record.path))
            case Truncated():
                self.retries.note(record.token)
                return self._remove(self.namespace.truncate(record.path, record.left_bytes, self.chunks.lengths))
            case SnapshotMade():
                self.chunks.share(self.namespace.snapshot(record.path, record.new_path))
                self.retries.note(record.token)
            case WriterSet():
                self.namespace.set_writer(record.path, record.writer)
                self.retries.note(record.token)
            case FileSealed():
                self.namespace.seal(record.path)
                self._note_final(self.namespace.list_chunks(record.path))
                self.retries.note(record.token)
            case RequestSkipped():
                self.retries.note(record.token)
            case RequestRejected():
                self.retries.note(record.token, record)
            case GroupsMapped() | GroupsAssigned() | BackfillsEnded() | DiskChanged():
                self.groups.apply(record)
            case _:
                assert_never(record)
        return ()

    def load_dataset(self, chunks_per_file: Column, lengths: Column, unlisted: int = 0) -> int:
        """Load the preloaded files into an empty state (the snapshot at time 0); returns their first chunk.

        ``unlisted``: see :class:`BulkFiles`.
        """
        first = self.chunks.count
        ends = first + np.concatenate([np.zeros(1, dtype=np.int64), np.cumsum(chunks_per_file)])
        self.chunks.load(lengths)
        self.namespace.load(BulkFiles(ends, unlisted))
        return first

    def _remove(self, chunks: list[int]) -> tuple[int, ...]:
        return tuple([gone for chunk in chunks for gone in self.chunks.remove(chunk)])

    def _note_final(self, chunks: list[int]) -> None:
        if self.chunks.stripes is not None:
            self.chunks.stripes.final += chunks
