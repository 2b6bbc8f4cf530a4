"""Parallel applier of a standby or replica: transactions are processed concurrently and applied in log order.

Two transactions that write the same row are processed sequentially, as in MySQL with ``WRITESET`` dependencies and
``replica_preserve_commit_order``. Readers therefore never see a later transaction without the earlier ones.
"""

from collections import deque
from collections.abc import Callable, Iterable
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.rds.engine.redo import Redo
from feitian_sim.services.rds.engine.storage import Storage


class Applier:
    """Applies redo records on a standby or replica, ``maximum`` at a time; each row costs ``row_ns`` of CPU."""

    def __init__(
        self,
        sim: Simulation,
        storage: Storage,
        maximum: int,
        row_ns: int,
        compute: Callable[..., object],
        run: Callable[[Steps], object],
        on_applied: Callable[[], object],
    ) -> None:
        self._sim = sim
        self._storage = storage
        self._maximum = maximum
        self._row_ns = row_ns
        self._compute = compute
        self._run = run
        self._on_applied = on_applied
        self._queue: deque[Redo] = deque()
        # Records in progress, in order, each with whether its computation is finished.
        self._started: deque[list[Any]] = deque()
        self._is_applying = False
        self._drained: CallEvent | None = None
        #: LSN of the last record received.
        self.taken_lsn = storage.applied_lsn

    def take(self, records: Iterable[Redo]) -> None:
        """Queue these records to be applied after the earlier ones."""
        for record in records:
            self._queue.append(record)
            self.taken_lsn = record.lsn
        self._start()

    @property
    def oldest(self) -> Redo | None:
        """The oldest redo record that has not been applied yet, or None."""
        if self._started:
            record: Redo = self._started[0][0]
            return record
        return self._queue[0] if self._queue else None

    def _start(self) -> None:
        while self._queue and len(self._started) < self._maximum:
            if self._started and self._queue[0].after_lsn >= self._started[0][0].lsn:
                return
            record = self._queue.popleft()
            entry = [record, False]
            self._started.append(entry)
            self._compute(self._row_ns * record.row_count, self._on_computed, entry)

    def _on_computed(self, entry: list[Any]) -> None:
        entry[1] = True
        if not self._is_applying:
            self._is_applying = True
            self._run(self._apply())

    def _apply(self) -> Steps:
        while self._started and self._started[0][1]:
            yield from self._storage.apply(self._started[0][0])
            self._started.popleft()
            self._start()
            self._on_applied()
        self._is_applying = False
        if self._drained is not None and self.oldest is None:
            self._drained.arrived(None)

    def drain(self) -> Steps:
        """Wait until all queued records are applied."""
        if self.oldest is not None:
            self._drained = CallEvent(self._sim)
            yield self._drained
