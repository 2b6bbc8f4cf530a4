"""The writer of a log file (P12): it sends each append to all replicas at once, without involving the master.

A log has a single writer, which therefore chooses the offset of each append in the chunk and tracks how many bytes each
replica has on disk. An append is acknowledged when all replicas have it, a majority, or the first
(``pangu.log_file.acknowledged_by``). In the last case the writer lets the other working replicas catch up before it has a
chunk sealed, since sealing drops those that are behind.

When the chunk is full, or a replica fails or is silent for ``slow_after``, new appends wait. The writer has the
master seal the chunk at the acknowledged length, and resends the unacknowledged appends to a new chunk. The master's
reply gives the new chunk's offset in the file. If the master had already sealed the old chunk, for example for a repair,
that chunk may be longer than the acknowledged length; the extra appends are then acknowledged and not resent.

A writer gets the error code ``fenced`` if its log was taken over, and ``sealed`` if its log is sealed.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from feitian_sim.kernel import SECOND, Owner, Simulation, Steps, Timer, noop
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.kuafu.call import PendingCall
from feitian_sim.pangu.client.acknowledged_writes import AcknowledgedWrites
from feitian_sim.pangu.client.master_calls import MasterCalls
from feitian_sim.pangu.client.retry import PanguError, PanguRejected, RetryState
from feitian_sim.pangu.client.stragglers import limit_stragglers
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.extents import Extent, compute_checksum
from feitian_sim.pangu.facts.core import SERVICES, Operation
from feitian_sim.pangu.facts.trace import BytesAcknowledged, BytesSent, LogRecordAcknowledged, format_content
from feitian_sim.pangu.messages.chunks import AppendLog, AppendRefused, LogAppended
from feitian_sim.pangu.messages.master import ChunkCreated, ExtendLog, SealLog
from feitian_sim.pangu.reads.suspects import SuspectList

if TYPE_CHECKING:
    from simpy import Event

#: ``ended(offset_bytes, error)``: an append has ended; without an error it is acknowledged, at this offset in the file.
Ended = Callable[[int, PanguError | None], object]
_NEVER = 1 << 62


class _Append:
    """An unacknowledged append. ``end_bytes``: its end offset in the chunk to which it was last sent."""

    __slots__ = ("crc", "end_bytes", "ended", "extent", "started_ns")

    def __init__(self, extent: Extent, ended: Ended, started_ns: int) -> None:
        self.extent = extent
        self.crc = compute_checksum((extent,))
        self.end_bytes = 0
        self.ended = ended
        self.started_ns = started_ns


class LogWriter:
    """The writer of one log file. Several processes may append at once."""

    def __init__(
        self,
        sim: Simulation,
        endpoint: Endpoint,
        config: PanguConfig,
        path: str,
        *,
        name: str,
        client: str,
        load: str,
        machine: int,
        master: MasterCalls,
        address_of: Callable[[int], str],
        suspects: SuspectList,
        acknowledged: AcknowledgedWrites,
        new_retry_state: Callable[[], RetryState],
    ) -> None:
        self._sim = sim
        self._endpoint = endpoint
        self.path = path
        #: Names this writer and no other: by it the master knows to whom the log belongs.
        self.name = name
        self._client = client
        #: The load to which its appends belong.
        self.load = load
        # Index of the client's machine among the servers; negative when it is none of them.
        self._machine = machine
        self._master = master
        self._address_of = address_of
        self._suspects = suspects
        self._acknowledged = acknowledged
        self._new_retry_state = new_retry_state
        self._slow_ns = config.log_file.slow_after
        self._keeps_suspects = config.client.avoid > 0
        self._deadline_ns = config.client.data_deadline
        self._nic_bps = endpoint.machine.config.nic
        self._chunk_size_bytes = config.chunk_size
        # As of GFS's record appends, so that the end of a chunk wastes little (section 3.3).
        self._largest_bytes = config.chunk_size // 4
        self._needed = config.log_file.count_needed_replicas(config.replicas)
        self._appends = 0
        # The chunk, the addresses of its replicas, and what to call when one of them does not answer.
        self._chunk = ChunkCreated(-1, 0, (), 0)
        self._addresses: dict[str, int] = {}
        self._on_error: Callable[[CallError], object] = noop
        # Bytes of the chunk that each replica has on its disk; that were sent; and that are acknowledged.
        self._held: dict[int, int] = {}
        self._sent_bytes = self._acknowledged_bytes = 0
        # When each replica last answered, or got a request while idle; and the timer that checks for silent ones.
        self._last_seen_ns: dict[int, int] = {}
        self._watch: Timer | None = None
        # For the appends that some replica may still lack: the end offset, and the call to each replica.
        self._calls: deque[tuple[int, dict[int, PendingCall]]] = deque()
        # Appends that were sent, and those that wait for a new chunk, in order.
        self._sent: deque[_Append] = deque()
        self._waiting: deque[_Append] = deque()
        # Event for which ``close`` waits until all appends have ended.
        self._all_ended: Event | None = None
        # Replicas that have failed in this chunk, and why the last one did.
        self._at_fault: dict[int, str] = {}
        # Whether nothing is sent to this chunk any more, and the process that gets the next one.
        self._leaving = True
        self._change: Any = None
        # From the first attempt to get a new chunk until something is acknowledged in it.
        self._retry: RetryState | None = None
        self._over: PanguError | None = None

    def append(self, size_bytes: int, value: bytes = b"") -> Steps:
        """Append a record with ``value``; returns its offset in the file when it is acknowledged.

        Raises :class:`PanguRejected` when the log is sealed or was taken over, and :class:`PanguError` when no chunk can
        be written within the operation's deadline. Then the record may be in the log or not.
        """
        # The end of the run may cut it off: then the simulation is gone already when it ends.
        unfinished, started_ns = self._sim.unfinished, self._sim.now
        number = unfinished.start(started_ns, Operation.kind, "append", self.load or SERVICES, self.path)
        ended = self._sim.event()
        try:
            self._submit(size_bytes, value, partial(_trigger, ended))
            offset_bytes = yield ended
        except PanguError as failure:
            self._emit("append", size_bytes, started_ns, str(failure))
            raise
        finally:
            unfinished.end(number)
        self._emit("append", size_bytes, started_ns, "")
        return offset_bytes

    def append_for(self, owner: Owner, size_bytes: int, value: bytes, done: Callable[[PanguError | None], object]) -> int:
        """Callback form of :meth:`append`: ``done(error)`` is called later on behalf of ``owner``.

        Returns the operation's handle in ``sim.unfinished``. If the owner dies, the caller must end that entry.
        """
        now_ns = self._sim.now
        number = self._sim.unfinished.start(now_ns, Operation.kind, "append", self.load or SERVICES, self.path)
        ended = partial(self._sim.call_later, 0, owner.run, self._on_append_ended, number, size_bytes, now_ns, done)
        try:
            self._submit(size_bytes, value, ended)
        except PanguError as failure:
            ended(0, failure)
        return number

    def _on_append_ended(
        self,
        number: int,
        size_bytes: int,
        started_ns: int,
        done: Callable[[PanguError | None], object],
        _: int,
        error: PanguError | None,
    ) -> None:
        self._sim.unfinished.end(number)
        self._emit("append", size_bytes, started_ns, "" if error is None else str(error))
        done(error)

    def close(self) -> Steps:
        """Seal the log when all appends have ended. From then on nothing can be added to it."""
        started_ns = self._sim.now
        if self._over is None:
            self._over = PanguRejected(f"{self.path} is sealed", "sealed")
        try:
            if self._waiting or self._sent or self._is_catching_up():
                self._all_ended = self._all_ended or self._sim.event()
                yield self._all_ended
            if self._change is not None:
                yield self._change
            left = self._chunk.chunk
            request = SealLog(self.path, self.name, left, self._acknowledged_bytes, self._list_incomplete())
            with self._new_retry_state() as retry:
                yield from self._master.query(request, retry)
        except PanguError as failure:
            self._emit("close", 0, started_ns, str(failure))
            raise
        self._emit("close", 0, started_ns, "")

    def start(self, retry: RetryState) -> Steps:
        """Request this writer's first chunk from the master."""
        yield from self._extend(retry)

    def _emit(self, op: str, size_bytes: int, started_ns: int, error: str) -> None:
        self._sim.emit(
            Operation(self._client, self.load, op, self.path, size_bytes, started_ns, not error, error, retries=0)
        )

    # Sending

    def _submit(self, size_bytes: int, value: bytes, ended: Ended) -> None:
        if self._over is not None:
            raise self._over
        if not 0 < size_bytes <= self._largest_bytes:
            raise PanguError(f"a record of a log has 1 to {self._largest_bytes} bytes, not {size_bytes}")
        self._appends += 1
        extent = Extent(self.name, self._appends, 0, size_bytes, value)
        self._waiting.append(_Append(extent, ended, self._sim.now))
        self._send_waiting()

    def _send_waiting(self) -> None:
        while self._waiting and not self._leaving:
            if self._sent_bytes + self._waiting[0].extent.length_bytes > self._chunk_size_bytes:
                self._leaving = True
            else:
                self._send(self._waiting.popleft())
        if self._leaving:
            self._move_on()

    def _send(self, append: _Append) -> None:
        """Send an append to all replicas at once."""
        chunk, extent = self._chunk, append.extent
        self._acknowledged.on_issued(chunk.chunk, (extent,))
        if self._sim.facts.wants(BytesSent):
            self._sim.emit(BytesSent(self.name, chunk.chunk, format_content((extent,))))
        message = AppendLog(chunk.chunk, chunk.version, self._sent_bytes, extent, append.crc)
        self._sent_bytes = append.end_bytes = self._sent_bytes + extent.length_bytes
        self._sent.append(append)
        now_ns = self._sim.now
        calls: dict[int, PendingCall] = {}
        for address, server in self._addresses.items():
            calls[server] = self._endpoint.call(address, message, self._deadline_ns, self._on_reply, self._on_error)
            if self._held[server] == message.offset_bytes:
                # It had answered everything.
                self._last_seen_ns[server] = now_ns
            else:
                calls[server].behind = self._calls[-1][1][server].number
        self._calls.append((append.end_bytes, calls))
        if self._watch is None:
            self._watch = self._endpoint.owner.start_timer(self._slow_ns, self._check, chunk.chunk)

    def _on_reply(self, reply: LogAppended | AppendRefused) -> None:
        """Handle a replica's reply to an append, and acknowledge the appends that enough replicas now hold."""
        if reply.chunk != self._chunk.chunk or self._change is not None:
            return
        if isinstance(reply, AppendRefused):
            if not reply.fenced:
                self._suspects.suspect((reply.server,), self._sim.now)
            self._on_replica_failed(reply.server, reply.reason)
            return
        held, server, length_bytes = self._held, reply.server, reply.length_bytes
        # Answers can overtake each other on their way.
        if length_bytes > held[server]:
            held[server] = length_bytes
        self._last_seen_ns[server] = self._sim.now
        if self._sent and length_bytes >= self._sent[0].end_bytes:
            length_bytes = sorted(held.values())[-self._needed]
            if length_bytes > self._acknowledged_bytes:
                self._acknowledge(length_bytes)
                if self._leaving:
                    self._move_on()
        if self._needed == 1:
            if self._leaving:
                self._move_on()
            if self._all_ended is not None:
                self._notify_all_ended(self._all_ended)

    def _is_catching_up(self) -> bool:
        """Whether a working replica still lacks appends that were acknowledged by one replica alone."""
        if self._needed > 1 or self._change is not None:
            return False
        return any(server not in self._at_fault for server in self._list_incomplete())

    def _on_call_failed(self, chunk: int, error: CallError) -> None:
        if chunk == self._chunk.chunk and self._change is None:
            server = self._addresses[error.address]
            self._suspects.suspect((server,), self._sim.now)
            self._on_replica_failed(server, str(error))

    def _check(self, chunk: int) -> None:
        """Abandon the chunk if a replica has timed out; otherwise check again at the next possible timeout."""
        self._watch = None
        if chunk != self._chunk.chunk or self._change is not None:
            return
        now_ns, next_ns = self._sim.now, _NEVER
        complete_bytes = min(self._held.values())
        while self._calls and self._calls[0][0] <= complete_bytes:
            self._calls.popleft()
        for server, held in self._held.items():
            if held < self._sent_bytes and server not in self._at_fault:
                # Data in flight passes this machine's NIC once for each replica.
                sending_ns = (self._sent_bytes - held) * len(self._held) * 8 * SECOND // self._nic_bps
                silent_ns = self._find_last_progress_ns(server) + self._slow_ns + sending_ns
                if silent_ns > now_ns:
                    next_ns = min(next_ns, silent_ns)
                    continue
                self._suspects.suspect((server,), now_ns)
                self._on_replica_failed(server, "a replica is too slow")
        if next_ns < _NEVER:
            self._watch = self._endpoint.owner.start_timer(next_ns - now_ns, self._check, chunk)

    def _find_last_progress_ns(self, server: int) -> int:
        """Return when a replica that lacks appends last answered, or the first of these appends last moved."""
        calls = next(calls for end_bytes, calls in self._calls if end_bytes > self._held[server])
        limit_stragglers(calls.values())
        return max(self._last_seen_ns[server], calls[server].active_ns)

    def _on_replica_failed(self, server: int, reason: str) -> None:
        """Record that a replica has missed an append, and start switching to a new chunk."""
        self._at_fault[server] = reason
        self._leaving = True
        self._move_on()

    def _acknowledge(self, length_bytes: int) -> None:
        """Acknowledge all appends that end within the first ``length_bytes`` of the chunk."""
        self._acknowledged_bytes = length_bytes
        chunk, sent = self._chunk, self._sent
        while sent and sent[0].end_bytes <= length_bytes:
            append = sent.popleft()
            extent, start_bytes = append.extent, append.end_bytes - append.extent.length_bytes
            self._acknowledged.on_acknowledged(self.path, chunk.chunk, (extent,))
            if self._sim.facts.wants(BytesAcknowledged):
                content = format_content((extent,))
                self._sim.emit(BytesAcknowledged(self.name, chunk.chunk, start_bytes, content))
            if self._sim.facts.wants(LogRecordAcknowledged):
                offset_bytes, content = chunk.offset_bytes + start_bytes, format_content((extent,))
                self._sim.emit(LogRecordAcknowledged(self.name, self.path, offset_bytes, content))
            append.ended(chunk.offset_bytes + start_bytes, None)
        if self._retry is not None:
            self._retry.record_progress()
            self._retry = None
        if self._all_ended is not None:
            self._notify_all_ended(self._all_ended)

    def _notify_all_ended(self, event: Event) -> None:
        if not (self._sent or self._waiting or self._is_catching_up()):
            event.succeed()
            self._all_ended = None

    # Switching to a new chunk

    def _move_on(self) -> None:
        """Switch to a new chunk once no pending append can still be acknowledged in the current one."""
        is_over = not self._sent or len(self._held) - len(self._at_fault) < self._needed
        if is_over and self._change is None and not self._is_catching_up():
            self._change = self._endpoint.owner.process(self._switch_chunk())
            if self._all_ended is not None:
                self._notify_all_ended(self._all_ended)

    def _switch_chunk(self) -> Steps:
        try:
            if self._retry is None:
                self._retry = self._new_retry_state()
                if self._at_fault:
                    self._retry.record_failure(self._sent[0].started_ns if self._sent else self._sim.now)
            elif self._at_fault:
                # The last chunk has failed before anything was acknowledged in it.
                yield from self._retry.wait(self._sim.now, next(iter(self._at_fault.values())))
            yield from self._extend(self._retry)
        except PanguError as error:
            self._give_up(error)

    def _extend(self, retry: RetryState) -> Steps:
        anywhere = ExtendLog(
            self.path, self.name, self._machine, self._chunk.chunk, self._acknowledged_bytes, self._list_incomplete()
        )
        avoided = self._suspects.list_suspects(retry.now_ns) if self._keeps_suspects else tuple(self._at_fault)
        wish = replace(anywhere, exclude=avoided)
        made: ChunkCreated = yield from self._master.query(wish, retry, anywhere)
        if self._chunk.chunk >= 0:
            sealed_bytes = made.offset_bytes - self._chunk.offset_bytes
            if sealed_bytes > self._acknowledged_bytes:
                self._acknowledge(sealed_bytes)
        self._chunk = made
        self._addresses = {self._address_of(server): server for server in made.servers}
        self._on_error = partial(self._on_call_failed, made.chunk)
        self._held = dict.fromkeys(made.servers, 0)
        self._last_seen_ns = {}
        self._calls.clear()
        if self._watch is not None:
            self._watch.cancel()
            self._watch = None
        self._sent_bytes = self._acknowledged_bytes = 0
        self._at_fault = {}
        self._sent.extend(self._waiting)
        self._waiting, self._sent = self._sent, deque()
        self._leaving, self._change = False, None
        self._send_waiting()

    def _list_incomplete(self) -> tuple[int, ...]:
        """The replicas that are missing acknowledged data."""
        return tuple([server for server, held in self._held.items() if held < self._acknowledged_bytes])

    def _give_up(self, error: PanguError) -> None:
        """Fail all pending appends because no new chunk is available.

        The next append tries again, unless the master rejected this writer.
        """
        if isinstance(error, PanguRejected):
            self._over = error
        if self._retry is not None:
            self._retry.record_progress()
        self._change = self._retry = None
        failed = [*self._sent, *self._waiting]
        self._sent.clear()
        self._waiting.clear()
        for append in failed:
            append.ended(0, error)
        if self._all_ended is not None:
            self._notify_all_ended(self._all_ended)


def _trigger(event: Event, offset_bytes: int, error: PanguError | None) -> None:
    """Resume the process that waits for an append."""
    if error is None:
        event.succeed(offset_bytes)
    else:
        # The process may be dead.
        event.defused = True
        event.fail(error)
