"""The write-ahead record log of an elected server: every change is durable in Pangu before it is exposed.

A record is immutable; it is replaced by another one under the same ``id``. A change is applied in memory at once, so that
the next decision sees it. ``then`` is called when it is durable. The log has one writer: when another server has taken it
over, nothing more can be written, and this server stops.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Generator, Iterable, Sequence
from dataclasses import fields
from functools import partial
from typing import Any, TypeVar

import msgpack

from feitian_sim.fuxi.service.partition_log import PartitionLog
from feitian_sim.kernel import SECOND, Owner, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError

R = TypeVar("R")
#: A record that replaces another one, or (kind, id) of one that is removed.
Change = Any | tuple[type[Any], str]
#: Checkpoint interval: changes after which the log is rolled, starting with a snapshot of all records.
_CHECKPOINT = 20_000
#: Header bytes of an entry.
_HEAD_BYTES = 16
_pack = msgpack.Packer().pack


class RecordLog:
    """The records and their log in a folder of Pangu, for the server with this ``epoch``.

    ``kinds``: the classes of its records, in an order that never changes. ``on_lost``: another server writes the log.
    ``on_durable``: gets what the log has, when it has been read and after each write.
    """

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        pangu: PanguClient,
        folder: str,
        epoch: int,
        kinds: Sequence[type[Any]],
        on_lost: Callable[[], object],
        on_durable: Callable[[Sequence[Change]], object] = lambda _: None,
    ) -> None:
        self._sim = sim
        self._owner = owner
        self._on_lost = on_lost
        self._on_durable = on_durable
        self._log = PartitionLog(sim, pangu, owner, folder, epoch)
        self._kinds = tuple(kinds)
        self._fields = {kind: tuple(field.name for field in fields(kind)) for kind in kinds}
        self._tables: dict[type[Any], dict[str, Any]] = {kind: {} for kind in kinds}
        self._since_checkpoint = 0
        self._is_lost = False
        # Writes so far, those that are durable, and what waits for them: the number of the write, and the callback.
        self._written = self._durable = 0
        self._waiting: deque[tuple[int, Callable[[], object]]] = deque()

    def open_as_leader(self, is_leader: Callable[[], bool]) -> Generator[Any, Any, bool]:
        """Open the log, retrying while Pangu fails and the server leads. Returns whether it still leads."""
        while True:
            try:
                yield from self.open()
            except PanguError:
                yield self._sim.timeout(SECOND)
                if not is_leader():
                    return False
            else:
                return is_leader()

    def open(self) -> Steps:
        """Take the log over and read the records. Raises :class:`PanguError`."""
        values = yield from self._log.open()
        if values is None:
            yield from self._log.commit(self._packed(()))
            return
        for value in (self._log.state, *values):
            self._apply(self._unpacked(value))
        self._on_durable([stored_record for table in self._tables.values() for stored_record in table.values()])
        self._since_checkpoint = len(values)

    def all(self, kind: type[R]) -> dict[str, R]:
        """The records of a kind, by id."""
        return self._tables[kind]

    def write(self, changes: Iterable[Change], then: Callable[[], object] | None = None) -> None:
        """Change records. ``then()`` when this change and all before it are durable, unless the server stops before;
        without any changes that may be at once."""
        changes = tuple(changes)
        if changes:
            self._apply(changes)
            value = self._packed(changes)
            self._written += 1
            self._log.append(value, len(value) + _HEAD_BYTES, partial(self._ended, changes))
            self._since_checkpoint += 1
            if self._since_checkpoint >= _CHECKPOINT:
                self._since_checkpoint = 0
                self._owner.process(self._restart())
        if then is not None:
            self._waiting.append((self._written, then))
            self._emit()

    def close(self) -> None:
        """Stop using the log: callbacks that wait for a write are no longer called."""
        self._is_lost = True

    def _apply(self, changes: Iterable[Change]) -> None:
        for change in changes:
            if isinstance(change, tuple):
                self._tables[change[0]].pop(change[1], None)
            else:
                self._tables[type(change)][change.id] = change

    def _packed(self, changes: Sequence[Change]) -> bytes:
        """Changes as bytes."""
        rows: list[tuple[int, Any]] = []
        for change in changes:
            if isinstance(change, tuple):
                rows.append((self._kinds.index(change[0]), change[1]))
            else:
                kind = type(change)
                rows.append((self._kinds.index(kind), [getattr(change, name) for name in self._fields[kind]]))
        made: bytes = _pack(rows)
        return made

    def _unpacked(self, value: bytes) -> list[Change]:
        rows = msgpack.unpackb(value, use_list=False, strict_map_key=False)
        return [(self._kinds[kind], row) if isinstance(row, str) else self._kinds[kind](*row) for kind, row in rows]

    def _ended(self, changes: Sequence[Change], error: PanguError | None) -> None:
        if error is not None:
            self._lose()
        else:
            self._durable += 1
            self._on_durable(changes)
            self._emit()

    def _emit(self) -> None:
        while self._waiting and self._waiting[0][0] <= self._durable and not self._is_lost:
            self._waiting.popleft()[1]()

    def _lose(self) -> None:
        if not self._is_lost:
            self._is_lost = True
            self._on_lost()

    def _restart(self) -> Steps:
        state: list[bytes] = []

        def rolled() -> None:
            state.append(
                self._packed([stored_record for table in self._tables.values() for stored_record in table.values()])
            )

        try:
            yield from self._log.roll(rolled)
            yield from self._log.commit(state[0], since_roll=True)
        except PanguError:
            self._lose()
