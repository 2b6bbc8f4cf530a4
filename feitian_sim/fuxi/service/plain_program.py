"""The default partition program: it counts the writes to each key.

Reads only use CPU time. Writes are acknowledged once they are in the partition's log. Both return the key's write count,
so that a client can detect a lost write. After a fixed number of writes, the partition checkpoints the counts, so that
its log stays short.
"""

from collections.abc import Callable, Generator
from functools import partial
from typing import Any

import msgpack

from feitian_sim.fuxi.service.facts import KeysRead, KeyWritten
from feitian_sim.fuxi.service.messages import Answered, Request
from feitian_sim.fuxi.service.partition_log import PartitionLog, classify_log_error
from feitian_sim.fuxi.service.program import PartitionContext
from feitian_sim.kernel import MILLISECOND, DurationDistribution, Steps, Stream
from feitian_sim.pangu.client.retry import PanguError

#: The number of last keys that are remembered. Their median is the place for a split.
_KEYS = 64
#: Size of an entry, a short key with its count.
_ENTRY_BYTES = 16


class PlainProgram:
    """The default partition program; subclasses can override :meth:`compute_ns` to set the time per request."""

    #: Checkpoint interval: writes after which a partition's log is rolled.
    commit_every = 1000
    #: Service time: how long a request computes on a healthy core.
    service: DurationDistribution | None = None

    @classmethod
    def of(cls, service: DurationDistribution, commit_every: int) -> PlainProgram:
        """Create the default program for a role that does not configure one."""
        program = cls()
        program.service, program.commit_every = service, commit_every
        return program

    def load(self, context: PartitionContext) -> Generator[Any, Any, PlainPartition]:
        """Read the partition's log, or those of its parents."""
        partition = PlainPartition(self, context)
        yield from partition.open()
        return partition

    def compute_ns(self, request: Request, draws: Stream) -> int:
        """Return a request's compute time on a healthy CPU core."""
        return MILLISECOND if self.service is None else self.service.sample(draws)


class PlainPartition:
    """A loaded partition of the default program, which counts the writes to each key."""

    def __init__(self, program: PlainProgram, context: PartitionContext) -> None:
        self._program = program
        self._context = context
        self._sim = context.sim
        self._log = PartitionLog(context.sim, context.pangu(), context.owner, context.folder, context.token)
        self._draws = context.sim.stream("fuxi.service", context.app, f"{context.partition}.{context.token}")
        # By key: the number of acknowledged writes, and the number including writes in flight.
        self._counts: dict[bytes, int] = {}
        self._started: dict[bytes, int] = {}
        self._since_commit = 0
        self._is_committing = False
        # The most recently requested keys, and the number of requests so far.
        self._keys: list[bytes] = []
        self._requested = 0

    def open(self) -> Steps:
        """Restore the write counts from the partition's log, or from its parents' logs."""
        context, log = self._context, self._log
        values = yield from log.open()
        if values is None:
            for folder in context.parents:
                self._read(*(yield from log.read_parent(folder)))
            yield from log.commit(self._serialize_state())
        else:
            self._read(log.state, values)
            yield from log.sweep(())
        if self._sim.facts.wants(KeysRead):
            counts = ",".join(f"{key.hex()}:{count}" for key, count in self._counts.items())
            span = context.low.hex(), context.high.hex()
            self._sim.emit(KeysRead(context.app, context.partition, *span, context.token, counts))

    def _read(self, state: bytes, values: list[bytes]) -> None:
        written = [*(msgpack.unpackb(state) if state else ()), *map(msgpack.unpackb, values)]
        low, high = self._context.low, self._context.high
        self._counts |= {key: count for key, count in written if low <= key and (key < high or not high)}
        self._started = dict(self._counts)

    def _serialize_state(self) -> bytes:
        state: bytes = msgpack.packb(list(self._counts.items()))
        return state

    # Requests

    def compute_ns(self, request: Request) -> int:
        """The compute time of a request, as determined by the program."""
        return self._program.compute_ns(request, self._draws)

    def serve(self, request: Request, answer: Callable[[Answered], object]) -> None:
        """Reply with the key's write count; for a write, reply only after the log has acknowledged it."""
        key = request.key
        if self._requested < _KEYS:
            self._keys.append(key)
        else:
            self._keys[self._requested % _KEYS] = key
        self._requested += 1
        if not request.write:
            answer(Answered(True, self._counts.get(key, 0)))
            return
        count = self._started[key] = self._started.get(key, 0) + 1
        written = partial(self._on_written, key, count, answer)
        self._log.append(msgpack.packb((key, count)), request.wire_bytes, written)

    def _on_written(self, key: bytes, count: int, answer: Callable[[Answered], object], error: PanguError | None) -> None:
        if error is not None:
            self._context.give_up(classify_log_error(error))
            return
        self._counts[key] = count
        if self._sim.facts.wants(KeyWritten):
            context = self._context
            self._sim.emit(KeyWritten(context.app, context.partition, context.token, key.hex(), count))
        self._since_commit += 1
        if self._since_commit >= self._program.commit_every and not self._is_committing:
            self._is_committing = True
            self._context.owner.process(self._commit())
        answer(Answered(True, count))

    def _commit(self) -> Steps:
        states: list[bytes] = []
        try:
            yield from self._log.roll(lambda: states.append(self._serialize_state()))
            self._since_commit = 0
            yield from self._log.commit(states[0], since_roll=True)
        except PanguError as error:
            self._context.give_up(classify_log_error(error))
        self._is_committing = False

    # For the service

    def unload(self) -> Steps:
        """Do nothing, because the next owner recovers all state from the log."""
        yield from ()

    @property
    def size_bytes(self) -> int:
        """Bytes of the keys and their counts."""
        return _ENTRY_BYTES * len(self._counts)

    def middle(self) -> bytes:
        """Return the split key: the median of the recently requested keys.

        If the median is the partition's first key, the next larger key is used.
        """
        keys = sorted(self._keys or self._counts)
        return next((key for key in keys[len(keys) // 2 :] if key > self._context.low), b"")
