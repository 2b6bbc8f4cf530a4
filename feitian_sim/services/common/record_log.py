"""The write-ahead record log of an elected server: every change is durable in Pangu before it is exposed.

Records are immutable; an update replaces the record that has the same ``id``. A change is applied in memory at once, so
that the next decision sees it, and the callback ``then`` runs when the change is durable. The log has a single writer:
once another server has taken the log over, writes fail and this server stops.
"""

from collections import deque
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import fields
from functools import partial
from typing import Any

import msgpack

from feitian_sim.fuxi.service.partition_log import PartitionLog
from feitian_sim.kernel import SECOND, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.runtime.elected_server import ElectedServer

#: A record that replaces another one, or (kind, id) of one that is removed.
Change = Any | tuple[type[Any], str]
#: Checkpoint interval: changes after which the log is rolled, starting with a snapshot of all records.
_CHECKPOINT = 20_000
#: Header bytes of an entry.
_HEAD_BYTES = 16
_pack = msgpack.Packer().pack


class RecordLog:
    """In-memory records backed by a log in a Pangu folder, written by ``server`` in its term ``epoch``.

    ``kinds``: the record classes, in an order that never changes. ``on_durable``: called with all records after the log
    is read, and with the changes after each durable write.
    """

    def __init__(
        self,
        server: ElectedServer[Any],
        pangu: PanguClient,
        folder: str,
        epoch: int,
        kinds: Sequence[type[Any]],
        on_durable: Callable[[Sequence[Change]], object] = lambda _: None,
    ) -> None:
        self._server = server
        self._epoch = epoch
        self._sim, self._owner = server.machine.sim, server.process.owner
        self._on_durable = on_durable
        self._log = PartitionLog(self._sim, pangu, self._owner, folder, epoch)
        self._kinds = tuple(kinds)
        self._fields = {kind: tuple(field.name for field in fields(kind)) for kind in kinds}
        self._tables: dict[type[Any], dict[str, Any]] = {kind: {} for kind in kinds}
        self._since_checkpoint = 0
        self._is_lost = False
        self._is_notifying = False
        # Writes so far, those that are durable, and what waits for them: the number of the write, and the callback.
        self._written = self._durable = 0
        self._waiting: deque[tuple[int, Callable[[], object]]] = deque()
        # The writes of the open batch, each with its callback; None outside a batch.
        self._batch: list[tuple[tuple[Change, ...], Callable[[], object] | None]] | None = None

    def open_as_leader(self) -> Generator[Any, Any, bool]:
        """Open the log, retrying on Pangu errors while this server is leader; return whether it still is leader."""
        while True:
            try:
                yield from self.open()
            except PanguError:
                yield self._sim.timeout(SECOND)
                if not self._is_leader():
                    return False
            else:
                return self._is_leader()

    def _is_leader(self) -> bool:
        return self._server.is_elected and self._server.epoch == self._epoch

    def open(self) -> Steps:
        """Take the log over and read the records. Raises :class:`PanguError`."""
        values = yield from self._log.open()
        if values is None:
            yield from self._log.commit(self._encode(()))
            return
        for value in (self._log.state, *values):
            self._apply(self._decode(value))
        self._on_durable(self._list_records())
        self._since_checkpoint = len(values)

    def get_all[R](self, kind: type[R]) -> dict[str, R]:
        """Return all records of class ``kind``, keyed by id."""
        return self._tables[kind]

    def write(self, changes: Iterable[Change], then: Callable[[], object] | None = None) -> None:
        """Apply the changes in memory and append them to the log.

        ``then()`` is called when these and all earlier changes are durable, unless the server stops first. If ``changes``
        is empty, the call may be immediate.
        """
        changes = tuple(changes)
        self._apply(changes)
        if self._batch is None:
            self._append(changes, () if then is None else (then,))
        else:
            self._batch.append((changes, then))

    @contextmanager
    def batch_writes(self) -> Iterator[None]:
        """Append all writes inside this context as one entry, so that a successor finds all of them or none."""
        assert self._batch is None, "batches are not nested"
        self._batch = []
        yield
        changes = tuple([change for written, _ in self._batch for change in written])
        callbacks = [then for _, then in self._batch if then is not None]
        self._batch = None
        self._append(changes, callbacks)

    def _append(self, changes: Sequence[Change], callbacks: Sequence[Callable[[], object]]) -> None:
        if changes:
            value = self._encode(changes)
            self._written += 1
            self._log.append(value, len(value) + _HEAD_BYTES, partial(self._on_append_ended, changes))
            self._since_checkpoint += 1
            if self._since_checkpoint >= _CHECKPOINT:
                self._since_checkpoint = 0
                self._owner.process(self._checkpoint())
        if callbacks:
            self._waiting.extend([(self._written, then) for then in callbacks])
            self._notify_durable()

    def close(self) -> None:
        """Stop using the log: callbacks that wait for a write are no longer called."""
        self._is_lost = True

    def _list_records(self) -> list[Change]:
        return [record for table in self._tables.values() for record in table.values()]

    def _apply(self, changes: Iterable[Change]) -> None:
        for change in changes:
            if isinstance(change, tuple):
                self._tables[change[0]].pop(change[1], None)
            else:
                self._tables[type(change)][change.id] = change

    def _encode(self, changes: Sequence[Change]) -> bytes:
        """Serialize changes to bytes."""
        rows: list[tuple[int, Any]] = []
        for change in changes:
            if isinstance(change, tuple):
                rows.append((self._kinds.index(change[0]), change[1]))
            else:
                kind = type(change)
                rows.append((self._kinds.index(kind), [getattr(change, name) for name in self._fields[kind]]))
        made: bytes = _pack(rows)
        return made

    def _decode(self, value: bytes) -> list[Change]:
        rows = msgpack.unpackb(value, use_list=False, strict_map_key=False)
        return [(self._kinds[kind], row) if isinstance(row, str) else self._kinds[kind](*row) for kind, row in rows]

    def _on_append_ended(self, changes: Sequence[Change], error: PanguError | None) -> None:
        if error is not None:
            self._lose()
        else:
            self._durable += 1
            self._on_durable(changes)
            self._notify_durable()

    def _notify_durable(self) -> None:
        if self._is_notifying:
            # A callback has written. Recursion would go as deep as there are waiting callbacks.
            return
        self._is_notifying = True
        while self._waiting and self._waiting[0][0] <= self._durable and not self._is_lost:
            self._waiting.popleft()[1]()
        self._is_notifying = False

    def _lose(self) -> None:
        """Step down because the log is no longer writable: another server took it over, or Pangu is unresponsive."""
        was_lost, self._is_lost, term = self._is_lost, True, self._server.term
        if not was_lost and term is not None and term.epoch == self._epoch:
            self._server.step_down()

    def _checkpoint(self) -> Steps:
        state: list[bytes] = []
        try:
            yield from self._log.roll(lambda: state.append(self._encode(self._list_records())))
            yield from self._log.commit(state[0], since_roll=True)
        except PanguError:
            self._lose()
