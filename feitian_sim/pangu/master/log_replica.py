"""The state machine that the replicated log feeds on each master: the records, and the resulting state.

Every master, active or on standby, receives the records as they are chosen. A standby builds its state from them lazily,
on request. The result is that of applying each record at its time, and the simulation is spared the work; the replicated
log charges the simulated CPU for each record.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from feitian_sim.pangu.master.log_records import ChunkAdded, Record
from feitian_sim.pangu.master.replicated_state import MasterState


class MasterLog:
    """The records chosen so far on one master (a :class:`feitian_sim.replog.StateMachine`).

    ``origin`` gives the state before the first record: the preloaded dataset.
    """

    def __init__(
        self,
        origin: Callable[[], MasterState],
        bytes_per_chunk: int,
        preloaded_chunks: int,
        on_record: Callable[[int, Record], object] | None = None,
    ) -> None:
        self._origin = origin
        self._bytes_per_chunk = bytes_per_chunk
        self._chunks = preloaded_chunks
        self._records: list[Record] = []
        self._state: MasterState | None = None
        # Called with the number of each record, from 1, and the record; for observers.
        self._on_record = on_record

    def apply(self, _: int, command: Any) -> None:
        """Take the next records: those of one decision."""
        for record in command:
            self._records.append(record)
            self._chunks += isinstance(record, ChunkAdded)
            if self._on_record is not None:
                self._on_record(len(self._records), record)

    def image(self) -> tuple[Any, int]:
        """The snapshot: the records, which represent the resulting state, and the size of that state in bytes."""
        return (tuple(self._records), self._chunks), self.size_bytes

    @property
    def size_bytes(self) -> int:
        """Size of the state that the records make."""
        return self._chunks * self._bytes_per_chunk

    def restore(self, image: Any) -> None:
        """Restore from a snapshot."""
        records, self._chunks = image
        self._records = list(records)
        self._state = None

    @property
    def records(self) -> Sequence[Record]:
        """The records, in order; read-only."""
        return self._records

    @property
    def count(self) -> int:
        """Records so far."""
        return len(self._records)

    def state(self) -> MasterState:
        """The state that the records make; read-only."""
        if self._state is None:
            self._state = self._origin()
        for record in self._records[self._state.records_applied :]:
            self._state.apply(record)
        return self._state

    def fresh_state(self) -> MasterState:
        """Hand the state over to a master that starts its term and will modify it."""
        state, self._state = self.state(), None
        return state
