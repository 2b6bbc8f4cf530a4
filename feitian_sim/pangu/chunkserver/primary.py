"""The primary of a chunk: it serialises all writes by opening one write session at a time (GFS, sec. 3.1-3.3).

A write has two steps. *Open*: the client requests a write session; the primary has every secondary reserve space at the
same offset, and answers with the disks that will take the bytes. The client then pushes them as one flow through all
replicas. *Commit*: every replica syncs and adds the extents; the primary answers when all have. So an acknowledged byte
is on the disk of every replica, and since a chunk has one session at a time, record appends of many clients are
serialised, including their data transfer.

A session ends with its commit, with a failure, or when its client has been silent for ``session_ns``. A failure is
answered with the servers at fault; the client leaves the chunk to the master and takes another.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field

from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import Timer, noop
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall
from feitian_sim.pangu.chunkserver.replica_writes import ReplicaWrites, WriteImpossible
from feitian_sim.pangu.facts.trace import WriteAcknowledged, WriteSessionStarted
from feitian_sim.pangu.messages.chunks import (
    Abort,
    Apply,
    CommitWrite,
    OpenWrite,
    Reserve,
    Reserved,
    WriteCommitted,
    WriteOpened,
    WriteRefused,
)
from feitian_sim.pangu.messages.permissions import WRITE_CHUNK


@dataclass(slots=True)
class WriteSession:
    """A write session: one write, from open to commit. A chunk has at most one at a time."""

    #: Number of the session, unique within the process.
    number: int
    #: The call to answer next: that of ``request``, then the commit.
    call: IncomingCall
    request: OpenWrite
    #: Length of the chunk before the write, equal on all replicas: a replica of another length rejects the write.
    offset_bytes: int
    #: Disks that take the bytes, the primary's first; "" for a secondary that has not answered.
    disks: list[str]
    #: Epoch of the master that granted the lease under which the session started.
    epoch: int
    #: Ends an open session whose client is silent; None before the answer to ``request``.
    timer: Timer | None = None
    #: Whether the commit has come: then the session ends only when all replicas have answered.
    committing: bool = False
    #: Replicas that have not finished the present step, this one included.
    waiting: int = 0
    #: Addresses of replicas that failed a step. The write is acknowledged only if there are none.
    failed: list[str] = field(default_factory=list)


class Primary:
    """The write sessions of the chunks for which one chunk-server process is primary."""

    def __init__(
        self,
        endpoint: Endpoint,
        writes: ReplicaWrites,
        *,
        chunk_size_bytes: int,
        session_ns: int,
        call_ns: int,
        holds_lease: Callable[[int, int], bool],
        get_lease_epoch: Callable[[int], int],
        request_ns: int,
    ) -> None:
        self._endpoint = endpoint
        self._writes = writes
        self._chunk_size_bytes = chunk_size_bytes
        self._session_ns = session_ns
        self._call_ns = call_ns
        # Whether the lease on (chunk, version) is here and has not expired.
        self._holds_lease = holds_lease
        self._get_lease_epoch = get_lease_epoch
        # Time spent on each write within its session.
        self._request_ns = request_ns
        # No two incarnations give the same number: a late commit would be taken for another client's write.
        self._last_number = endpoint.incarnation << 32
        self._sessions: dict[int, WriteSession] = {}  # by chunk
        self._by_number: dict[int, WriteSession] = {}
        self._queues: dict[int, deque[IncomingCall]] = {}
        self._queue_meter = open_meter(endpoint.sim, "chunk_writes", endpoint.machine.name, owner=endpoint.owner)
        endpoint.serve(OpenWrite, self._serve_open, WRITE_CHUNK)
        endpoint.serve(CommitWrite, self._serve_commit, WRITE_CHUNK)

    # Open

    def _serve_open(self, call: IncomingCall) -> None:
        chunk = call.message.chunk
        if chunk in self._sessions:
            self._queues.setdefault(chunk, deque()).append(call)
            self._queue_meter.set(1)
        else:
            self._start(call)

    def _start(self, call: IncomingCall) -> None:
        request: OpenWrite = call.message
        if self._queue_meter.level and not self._queues:
            self._queue_meter.set(0)
        if call.has_expired:
            # This only sheds load: the lease and the version keep out a late writer.
            call.expire()
            return
        rejection = self._find_rejection(request)
        if rejection is not None:
            call.reply(rejection)
            return
        offset_bytes = self._writes.find_write_offset(request.chunk, request.version)
        assert offset_bytes is not None
        try:
            disk = self._writes.reserve(
                request.chunk, request.version, offset_bytes, request.length_bytes, request.pipeline
            )
        except WriteImpossible as error:
            call.reply(WriteRefused(str(error), failed=(self._endpoint.address,)))
            return
        self._last_number += 1
        disks = [disk.name, *[""] * len(request.secondaries)]
        epoch = self._get_lease_epoch(request.chunk)
        session = WriteSession(self._last_number, call, request, offset_bytes, disks, epoch)
        self._sessions[request.chunk] = session
        self._by_number[session.number] = session
        if self._endpoint.sim.facts.wants(WriteSessionStarted):
            self._endpoint.sim.emit(WriteSessionStarted(self._endpoint.machine.name, request.chunk, request.version))
        if self._request_ns:
            self._endpoint.machine.cpu.delay(self._request_ns, self._endpoint.owner, self._reserve, session)
        else:
            self._reserve(session)

    def _reserve(self, session: WriteSession) -> None:
        request = session.request
        message = Reserve(request.chunk, request.version, session.offset_bytes, request.length_bytes, request.pipeline)
        self._query_all(session, message, self._on_opened)

    def _find_rejection(self, request: OpenWrite) -> WriteRefused | None:
        if not self._holds_lease(request.chunk, request.version):
            return WriteRefused("the lease is not here")
        length = self._writes.find_write_offset(request.chunk, request.version)
        if length is None:
            return WriteRefused("the replica here is not of this version", failed=(self._endpoint.address,))
        if length + request.length_bytes > self._chunk_size_bytes:
            return WriteRefused("the chunk is full", full=True)
        return None

    def _on_opened(self, session: WriteSession) -> None:
        if session.failed:
            session.call.reply(self._end(session, WriteRefused("a secondary has no room", failed=tuple(session.failed))))
        elif session.call.has_expired:
            # No commit will come, and the other writers would wait for ``session_ns``.
            session.call.reply(self._end(session, WriteRefused("the turn is over")))
        else:
            session.timer = self._endpoint.owner.start_timer(self._session_ns, self._expire, session.number)
            session.call.reply(WriteOpened(session.number, tuple(session.disks), session.offset_bytes))

    # Commit

    def _serve_commit(self, call: IncomingCall) -> None:
        session = self._by_number.get(call.message.session)
        if session is None or session.committing:
            call.reply(WriteRefused("the turn is over"))
            return
        session.committing = True
        if session.timer is not None:
            session.timer.cancel()
        session.call = call
        request = session.request
        apply = Apply(request.chunk, request.version, session.offset_bytes, call.message.extents, session.epoch)
        self._query_all(session, apply, self._on_committed)

    def _on_committed(self, session: WriteSession) -> None:
        if session.failed:
            session.call.reply(
                self._end(session, WriteRefused("a replica is missing the write", failed=tuple(session.failed)))
            )
        else:
            length_bytes = session.offset_bytes + session.request.length_bytes
            self._forget(session)
            if self._endpoint.sim.facts.wants(WriteAcknowledged):
                here, request = self._endpoint.machine.name, session.request
                leading = self._holds_lease(request.chunk, request.version)
                self._endpoint.sim.emit(WriteAcknowledged(here, request.chunk, request.version, length_bytes, leading))
            session.call.reply(WriteCommitted(length_bytes))
            self._start_next_session(session.request.chunk)

    # Both

    def _query_all(self, session: WriteSession, message: Reserve | Apply, then: Callable[[WriteSession], None]) -> None:
        """Send ``message`` to all replicas; failures are recorded in the session."""
        session.waiting = 1 + len(session.request.secondaries)

        def on_replica_done() -> None:
            session.waiting -= 1
            if not session.waiting:
                then(session)

        def on_local_done(length_bytes: int | None) -> None:
            if length_bytes is None:
                session.failed.append(self._endpoint.address)
            on_replica_done()

        for place, address in enumerate(session.request.secondaries, start=1):
            self._query_one(session, place, address, message, on_replica_done)
        if isinstance(message, Apply):
            self._writes.apply(message, on_local_done)
        else:
            on_replica_done()

    def _query_one(
        self, session: WriteSession, place: int, address: str, message: Reserve | Apply, done: Callable[[], None]
    ) -> None:
        def on_reply(reply: object) -> None:
            if isinstance(reply, Reserved):
                session.disks[place] = reply.disk
            done()

        def on_error(_: CallError) -> None:
            session.failed.append(address)
            done()

        self._endpoint.call(address, message, self._call_ns, on_reply, on_error)

    def _expire(self, number: int) -> None:
        session = self._by_number.get(number)
        if session is None or session.committing:
            return
        request = session.request
        left_ns = self._writes.compute_time_left_ns(request.pipeline)
        # The master relies on no session lasting longer than ``session_ns`` beyond the lease.
        if left_ns and self._holds_lease(request.chunk, request.version):
            session.timer = self._endpoint.owner.start_timer(left_ns, self._expire, number)
        else:
            self._end(session, WriteRefused("the turn is over"))

    def _end(self, session: WriteSession, rejection: WriteRefused) -> WriteRefused:
        """End a session that has failed: free the reserved space, and start the next session."""
        chunk = session.request.chunk
        self._forget(session)
        self._writes.abort(chunk)
        for address in session.request.secondaries:
            self._endpoint.call(address, Abort(chunk, session.request.version), self._call_ns, noop, noop)
        self._start_next_session(chunk)
        return rejection

    def _forget(self, session: WriteSession) -> None:
        if session.timer is not None:
            session.timer.cancel()
        del self._sessions[session.request.chunk]
        del self._by_number[session.number]

    def _start_next_session(self, chunk: int) -> None:
        """Start the next session. Any number of writers may be rejected first, as when the chunk is full."""
        while chunk not in self._sessions and (queue := self._queues.get(chunk)):
            call = queue.popleft()
            if not queue:
                del self._queues[chunk]
            self._start(call)
