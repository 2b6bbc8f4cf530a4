"""The write-ahead log of a partition: Pangu log files that outlive the workers that serve the partition.

The folder of a partition has a *manifest* and the logs that it names. Both are log files (P12): an owner takes them over
before it reads them, so that no earlier owner can append afterwards. Each record of the manifest is complete. It has the
names of the logs that are still needed, and a *state* that covers everything before them. Only the last record is read,
so the manifest may grow without bound.

An append is acknowledged when Pangu has acknowledged it. Appends that arrive meanwhile go together into the next record
(group commit). After a failed append the log writes nothing more, so that the next owner never finds a gap.

A checkpoint has two steps. :meth:`PartitionLog.roll` starts a new log. When everything before it is safe elsewhere,
:meth:`PartitionLog.commit` writes a state that covers it, and the older logs are deleted.
"""

import json
from collections.abc import Callable, Collection, Generator
from contextlib import suppress
from typing import Any

import msgpack

from feitian_sim.kernel import MILLISECOND, Owner, SimulatedError, Simulation, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.log_writer import LogWriter
from feitian_sim.pangu.client.retry import PanguError, PanguRejected

#: ``done(error)``: an append has ended; None: it is acknowledged.
Appended = Callable[[PanguError | None], object]

_MANIFEST = "manifest"
#: Size of the manifest's tail that is read first; doubled if no record starts in it.
_TAIL_BYTES = 1 << 16
#: Size of the head of each value in a record.
_HEAD_BYTES = 4
#: Maximum bytes batched into one record.
_BATCH_BYTES = 1 << 20
#: One packer for all records: msgpack.packb makes one for each call, with a large buffer.
_pack = msgpack.Packer().pack
#: Backoff before rechecking a log that another partition was about to seal; doubled each time.
_SEAL_AGAIN_NS = 5 * MILLISECOND


class PartitionLog:
    """The log of one partition, for one owner. ``token``: the owner's fencing token, which no other owner has.

    The SimPy processes that it needs belong to ``owner``. All operations raise :class:`PanguError`; when another owner
    has taken the partition over, its code is ``fenced``.
    """

    def __init__(self, sim: Simulation, pangu: PanguClient, owner: Owner, folder: str, token: int) -> None:
        self._sim = sim
        self._pangu = pangu
        self._owner = owner
        self._folder = folder
        self._own_logs = f"log-{token}-"
        self._started = 0
        self._manifest: LogWriter | None = None
        self._writer: LogWriter | None = None
        # Names of the logs that are needed, the one in use last.
        self._logs: list[str] = []
        #: The state of the last commit; empty for a partition that never had one.
        self.state = b""
        self._waiting: list[tuple[bytes, int, Appended]] = []
        # The appends of the record in flight, and the number of that unfinished operation.
        self._sent: list[tuple[bytes, int, Appended]] = []
        self._sent_number = 0
        self._is_sending = False
        # The error of the first append that has failed.
        self._failure: PanguError | None = None
        owner.on_death(self._cut_off)
        # Callback to run as soon as no append is in flight.
        self._at_rest: Callable[[], object] | None = None

    # Opening

    def open(self) -> Generator[Any, Any, list[bytes] | None]:
        """Take the partition over; returns the values that were appended since :attr:`state` was committed.

        Returns None if the partition is still empty: then :meth:`commit` initialises it.
        """
        path = self._folder + _MANIFEST
        self._manifest = yield from self._take_over(path)
        last = yield from self._read_last_record(path)
        if last is None:
            return None
        head, _, self.state = last.partition(b"\n")
        self._logs = json.loads(head)
        values: list[bytes] = []
        for name in self._logs:
            # From now on the earlier owner can add nothing, so what is read is everything.
            self._writer = yield from self._pangu.recover_log(self._folder + name)
            values += yield from self._read_values(self._folder + name)
        return values

    def read_parent(self, folder: str) -> Generator[Any, Any, tuple[bytes, list[bytes]]]:
        """Return the last committed state of a parent partition and the values appended since that commit.

        The parent's logs are sealed first, so that its last owner cannot append to them. Several partitions may read the
        same parent at once.
        """
        manifest = folder + _MANIFEST
        yield from self._seal(manifest)
        last = yield from self._read_last_record(manifest)
        if last is None:
            return b"", []
        head, _, state = last.partition(b"\n")
        values: list[bytes] = []
        for name in json.loads(head):
            yield from self._seal(folder + name)
            values += yield from self._read_values(folder + name)
        return state, values

    def _seal(self, path: str) -> Steps:
        pause_ns = _SEAL_AGAIN_NS
        while True:
            try:
                writer = yield from self._take_over(path)
                yield from writer.close()
            except PanguRejected as rejected:
                if rejected.code == "sealed":
                    return
                if rejected.code != "fenced":
                    raise
                # Another partition seals it.
                yield self._sim.timeout(pause_ns)
                pause_ns *= 2
            else:
                return

    def _read_values(self, path: str) -> Generator[Any, Any, list[bytes]]:
        extents = yield from self._pangu.read_records(path)
        return [value for extent in extents for value in msgpack.unpackb(extent.value)]

    def _take_over(self, path: str) -> Generator[Any, Any, LogWriter]:
        try:
            return (yield from self._pangu.recover_log(path))
        except PanguRejected as rejected:
            if rejected.code != "no-node":
                raise
        yield from self._pangu.make_directory(path.rpartition("/")[0] + "/")
        try:
            return (yield from self._pangu.create_log(path))
        except PanguRejected as rejected:
            if rejected.code != "exists":
                raise
        return (yield from self._pangu.recover_log(path))

    def _read_last_record(self, path: str) -> Generator[Any, Any, bytes | None]:
        size_bytes = yield from self._pangu.stat(path)
        tail_bytes = _TAIL_BYTES
        while size_bytes:
            start_bytes = max(0, size_bytes - tail_bytes)
            records = yield from self._pangu.read_records(path, start_bytes, size_bytes - start_bytes)
            if records:
                last: bytes = records[-1].value
                return last
            assert start_bytes, f"{path} has {size_bytes} bytes and no record"
            tail_bytes *= 2
        return None

    # Appends

    def append(self, value: bytes, size_bytes: int, done: Appended) -> None:
        """Append a value of ``size_bytes``; call ``done`` when the append is acknowledged or has failed.

        After a failure the value may be lost, and all later appends and checkpoints fail with the same error.
        """
        self._waiting.append((value, size_bytes, done))
        self._send_next()

    def _send_next(self) -> None:
        if self._is_sending:
            return
        if self._at_rest is not None:
            at_rest = self._at_rest
            self._at_rest = None
            at_rest()
        if self._waiting:
            self._is_sending = True
            # Right after this event: what else it appends goes into the same record.
            self._sim.call_with_priority(0, 0, self._owner.run, self._send)

    def _send(self) -> None:
        count = batch_bytes = 0
        for _, size_bytes, _ in self._waiting:
            if count and batch_bytes + size_bytes > _BATCH_BYTES:
                break
            count, batch_bytes = count + 1, batch_bytes + size_bytes + _HEAD_BYTES
        self._sent, self._waiting = self._waiting[:count], self._waiting[count:]
        if self._failure is not None:
            self._on_append_ended(self._failure)
            return
        assert self._writer is not None, "the partition is open"
        record = _pack([value for value, _, _ in self._sent])
        self._sent_number = self._writer.append_for(self._owner, batch_bytes, record, self._on_append_ended)

    def _on_append_ended(self, error: PanguError | None) -> None:
        """Report the outcome of the in-flight record to its callers, then send the next batch."""
        self._failure = error
        for _, _, done in self._sent:
            done(error)
        self._sent = []
        self._is_sending = False
        self._send_next()

    def _cut_off(self) -> None:
        if self._sent:
            self._sim.unfinished.end(self._sent_number)

    # Checkpoints

    def roll(self, rolled: Callable[[], object]) -> Steps:
        """Start a new log file.

        ``rolled`` is called at a moment when no append is in flight. Appends that completed earlier are in the older log
        files; later ones go to the new file.
        """
        name, writer = yield from self._create_log()
        # A commit that comes before the switch must name it too.
        self._logs.append(name)
        yield from self._write_manifest(self._logs, self.state)
        reached = CallEvent(self._sim)

        def switch() -> None:
            self._writer = writer
            rolled()
            reached.arrived(None)

        self._at_rest = switch
        self._send_next()
        yield reached

    def commit(self, state: bytes, *, since_roll: bool = False) -> Steps:
        """Write ``state`` durably as the partition's checkpoint. Of two concurrent commits, the later one wins.

        ``since_roll``: the state covers everything before the last :meth:`roll`, so the older logs are deleted.
        """
        if not self._logs:
            name, self._writer = yield from self._create_log()
            self._logs = [name]
        self.state = state
        logs = self._logs[-1:] if since_roll else self._logs
        old, self._logs = self._logs[: -len(logs)], list(logs)
        yield from self._write_manifest(self._logs, state)
        for name in old:
            yield from self.remove(name)

    def _create_log(self) -> Generator[Any, Any, tuple[str, LogWriter]]:
        self._started += 1
        name = f"{self._own_logs}{self._started}"
        return name, (yield from self._pangu.create_log(self._folder + name))

    def _write_manifest(self, logs: Collection[str], state: bytes) -> Steps:
        if self._failure is not None:
            raise self._failure
        assert self._manifest is not None, "the partition is open"
        record = json.dumps(list(logs)).encode() + b"\n" + state
        yield from self._manifest.append(len(record), record)

    # Other files

    def remove(self, name: str) -> Steps:
        """Delete a partition file that is no longer referenced; does nothing if the file is already gone."""
        # What is left after a failure is swept by the next owner.
        with suppress(SimulatedError):
            yield from self._pangu.delete(self._folder + name)

    def sweep(self, keep: Collection[str]) -> Steps:
        """Delete files left unfinished by earlier owners: those listed in neither the manifest nor ``keep``."""
        names = yield from self._pangu.list(self._folder)
        needed = {_MANIFEST, *self._logs, *keep}
        for name in names:
            # A log that is being created is not in the manifest yet.
            if name not in needed and not name.startswith(self._own_logs):
                yield from self.remove(name)


def classify_log_error(error: PanguError) -> str:
    """The reason to stop serving after a log error: ``fenced`` if another owner took over, else ``failed``."""
    return "fenced" if isinstance(error, PanguRejected) and error.code == "fenced" else "failed"
