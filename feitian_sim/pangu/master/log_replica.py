"""The state machine that receives the records of the replicated log on each master.

Every master, active or standby, receives the records as they are committed. A standby builds its state from them lazily,
on request. This saves simulation time and gives the same result as applying each record on arrival; the replicated log
still charges simulated CPU time for each record.
"""

from collections.abc import Callable, Sequence
from typing import Any

from feitian_sim.pangu.master.log_records import ChunkAdded, Deleted, DirectoryMade, FileCreated, Record, SnapshotMade
from feitian_sim.pangu.master.replicated_state import MasterState


class MasterLog:
    """The records committed so far on one master (a :class:`feitian_sim.replog.StateMachine`).

    ``origin`` returns the state before the first record: the preloaded dataset.
    """

    def __init__(
        self,
        origin: Callable[[], MasterState],
        bytes_per_chunk: int,
        preloaded_chunks: int,
        preloaded_files: int,
        on_record: Callable[[int, Record], object] | None = None,
    ) -> None:
        self._origin = origin
        self._bytes_per_chunk = bytes_per_chunk
        self._chunks = preloaded_chunks
        self._files = preloaded_files
        self._records: list[Record] = []
        self._state: MasterState | None = None
        # Called with the number of each record, from 1, and the record; for observers.
        self._on_record = on_record

    def apply(self, _: int, command: Any) -> None:
        """Append the records of one committed log entry."""
        for record in command:
            self._records.append(record)
            self._chunks += isinstance(record, ChunkAdded)
            if isinstance(record, (FileCreated, DirectoryMade, SnapshotMade)):
                self._files += 1
            elif isinstance(record, Deleted):
                # Parents that were created implicitly have not been counted.
                self._files = max(0, self._files - 1)
            if self._on_record is not None:
                self._on_record(len(self._records), record)

    def take_snapshot(self) -> tuple[Any, int]:
        """Return a snapshot, represented by the records so far, and the size in bytes of the resulting state."""
        return (tuple(self._records), self._chunks, self._files), self.size_bytes

    @property
    def size_bytes(self) -> int:
        """Size in bytes of the state that results from applying the records."""
        return self._chunks * self._bytes_per_chunk

    @property
    def object_count(self) -> int:
        """The number of files, directories and chunks in a snapshot."""
        return self._files + self._chunks

    def restore(self, image: Any) -> None:
        """Restore from a snapshot."""
        records, self._chunks, self._files = image
        self._records = list(records)
        self._state = None

    @property
    def records(self) -> Sequence[Record]:
        """The records, in order; read-only."""
        return self._records

    @property
    def count(self) -> int:
        """The number of records committed so far."""
        return len(self._records)

    def materialize_state(self) -> MasterState:
        """Return the state that results from applying all records; callers must not modify it."""
        if self._state is None:
            self._state = self._origin()
        for record in self._records[self._state.records_applied :]:
            self._state.apply(record)
        return self._state

    def take_state(self) -> MasterState:
        """Return the state and transfer its ownership to a newly elected master, which will modify it."""
        state, self._state = self.materialize_state(), None
        return state
