"""The worker of a service: it holds its assigned partitions under its lease, and answers requests to them.

Every request is a few callbacks: it waits for one of the worker's threads and computes; then the partition's program
serves it. Before each of these steps and before the answer the lease is checked by the machine's monotonic clock, because
a paused process can continue at any point.

A partition that the worker had to drop (its lease has run out, another worker has taken over the log) is loaded again
only under a new token. So no token ever has two owners, and no file that is named after it is written twice.
"""

from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from feitian_sim.fuxi.service.facts import PartitionLoaded, PartitionUnloaded, RequestServed, ServiceLease
from feitian_sim.fuxi.service.messages import (
    BUSY,
    NEVER,
    NOT_HERE,
    Answered,
    GetSplitKey,
    Hold,
    Middle,
    PartitionLoad,
    Renew,
    Renewed,
    Request,
    Row,
)
from feitian_sim.fuxi.service.partition_context import WorkerPartition
from feitian_sim.fuxi.service.program import PartitionProgram, WorkerProgram
from feitian_sim.fuxi.service.served_partitions import (
    LOADING,
    SERVING,
    UNLOADING,
    ServedPartition,
    ServedPartitions,
)
from feitian_sim.fuxi.service.shared import ServiceCell
from feitian_sim.fuxi.worker.work import Done, WorkContext
from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import SECOND, Owner, Steps, Timer, noop
from feitian_sim.kuafu import IncomingCall
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.runtime.admission import AdmissionConfig, Reason, queue_for


@dataclass(frozen=True, slots=True)
class ServePlan:
    """The settings shared by all workers of the role that serves partitions."""

    cell: ServiceCell
    call_ns: int
    retry_ns: int
    threads: int
    program: PartitionProgram
    admission: AdmissionConfig


@dataclass(frozen=True, slots=True)
class ServeWork:
    """The work item of a service worker: serve until stopped.

    ``plan``: the settings for serving partitions, the program of a role without partitions, or None if the role has no
    program.
    """

    piece: tuple[str, int]
    plan: ServePlan | WorkerProgram | None
    master: str

    def start(self, context: WorkContext, done: Done) -> None:
        """Start serving. ``done`` is never called: the worker serves until it is stopped."""
        if isinstance(self.plan, ServePlan):
            PartitionServer(self.plan, context, self.master).start()
        elif self.plan is not None:
            self.plan.run(context)


@dataclass(slots=True, eq=False)
class _Pending:
    """A request that the worker has received but not answered yet."""

    call: IncomingCall
    held: ServedPartition
    came_ns: int
    started_ns: int = 0


class PartitionServer:
    """Serves the partitions of one worker, for one incarnation of its process."""

    def __init__(self, plan: ServePlan, context: WorkContext, master: str) -> None:
        self._plan = plan
        self._context = context
        self._sim = context.sim
        #: The worker's process.
        self.owner = context.owner
        self._clock = context.machine.clock
        self._machine = context.machine.name
        self._app = context.app
        self._worker = context.worker
        self._endpoint = context.endpoint
        self._master = master
        self.partitions = ServedPartitions()
        #: The end of its lease by the machine's clock, and when the clock shows that; it serves nothing after that.
        self._until_ns = 0
        self._over_ns = 0
        self._has_lease = False
        self._lease_over: Timer | None = None
        self._renewal: Timer | None = None
        self._report_soon = False
        self._reported_ns = self._clock.monotonic_ns
        self._wanted: tuple[Row, ...] = ()
        # Partitions that wait until their parents are unloaded here.
        self._waiting: list[ServedPartition] = []
        # Requests that wait for a thread.
        self._queue = queue_for(self._sim, plan.admission, self._shed)
        # Requests in progress that continue when they get a thread again.
        self._started: deque[tuple[int, Callable[[], object]]] = deque()
        self._free = plan.threads
        name = f"{self._app}@{self._machine}#{self._worker}"
        resource_type = getattr(plan.program, "resource_type", "worker")
        self._threads = open_meter(self._sim, resource_type, name, plan.threads, self.owner)

    def start(self) -> None:
        """Request a lease."""
        dispatcher = self._plan.cell.ensure_dispatcher(self._endpoint)
        dispatcher.open(self._app, self._worker, self)
        self.owner.on_death(partial(dispatcher.close, self._app, self._worker))
        self.owner.on_death(partial(self._drop_all, "died"))
        self._clock.on_change(self.owner, self._arm_lease)
        self._renew()

    # The lease

    def _in_lease(self) -> bool:
        """Whether the lease is valid. If it has run out, all partitions are dropped."""
        if self._has_lease and self._sim.now >= self._over_ns:
            self._has_lease = False
            # A process that was paused notices it late.
            for held in self.partitions.list_all():
                held.closed_ns = held.closed_ns or self._over_ns
            self._drop_all("lease")
        return self._has_lease

    def _arm_lease(self) -> None:
        if self._lease_over is not None:
            self._lease_over.cancel()
        if self._has_lease:
            over_ns = self._clock.find_time_ns(self._until_ns)
            # A stopped clock never reaches the expiry time.
            self._over_ns = over_ns if over_ns is not None else NEVER
            self._lease_over = self._clock.start_timer(self.owner, self._until_ns, self._in_lease)
            if self._sim.facts.wants(ServiceLease):
                self._sim.emit(ServiceLease(self._app, self._worker, self._machine, over_ns or self._sim.now))

    def _renew(self) -> None:
        """Request a lease renewal, and report partitions and load."""
        self._report_soon = False
        if self._renewal is not None:
            self._renewal.cancel()
        self._renewal = self.owner.start_timer(self._plan.cell.config.renew_every, self._renew)
        self._in_lease()
        sent_ns = self._clock.monotonic_ns
        span_ns = sent_ns - self._reported_ns
        loads: tuple[PartitionLoad, ...] = ()
        if span_ns >= SECOND:
            loads, self._reported_ns = self.partitions.take_loads(), sent_ns
        else:
            span_ns = 0
        message = Renew(self._app, self._worker, self._machine, self.partitions.report(), span_ns, loads)
        answered = partial(self._on_lease_renewed, sent_ns)
        self._endpoint.call(self._master, message, self._plan.call_ns, partial(self.owner.run, answered), noop)

    def _on_lease_renewed(self, sent_ns: int, reply: Renewed) -> None:
        lapsed = not self._in_lease()
        if reply.attempt < self.partitions.attempt:
            # From a master that has a successor.
            return
        if not reply.lease_ns:
            self._has_lease = False
            if self.partitions.list_all():
                self._drop_all("stopped")
                self._report()
            return
        until_ns = sent_ns + reply.lease_ns
        if until_ns <= max(self._until_ns, self._clock.monotonic_ns):
            return
        self._until_ns, self._has_lease = until_ns, True
        self._arm_lease()
        if lapsed and (self.partitions.attempt, self.partitions.number) >= (reply.attempt, reply.number):
            self._take(self._wanted)
        elif lapsed:
            # The partitions of the last Hold may belong to another worker by now. Only newer Holds count.
            self.partitions.accepts(reply.attempt, reply.number - 1)
            self._wanted = ()

    def _report(self) -> None:
        """Report changed partitions to the master at once."""
        if not self._report_soon:
            self._report_soon = True
            self.owner.call_later(0, self._renew)

    # Assigned partitions

    def hold(self, call: IncomingCall) -> None:
        """Handle a :class:`Hold` message, which lists exactly the partitions that this worker must serve."""
        message: Hold = call.message
        if self.partitions.accepts(message.attempt, message.number):
            if message.address != self._master:
                # The lease has been running down since the previous master ended.
                self._report()
            self._master = message.address
            self._wanted = message.rows
            if self._in_lease():
                self._take(message.rows)
        call.reply(self.partitions.report())

    def _take(self, rows: tuple[Row, ...]) -> None:
        """Release partitions that are not listed, and load new ones."""
        tokens = {row.partition: row.token for row in rows}
        children = {parent: row for row in rows for parent in row.parents}
        for held in list(self.partitions.list_all()):
            if tokens.get(held.row.partition) == held.row.token:
                continue
            child = children.get(held.row.partition)
            reason = "moved" if child is None else "split" if len(child.parents) == 1 else "merged"
            if held.row.partition in tokens or held.state == LOADING:
                self._drop(held, reason)
            elif held.state == SERVING:
                self._close(held, reason)
        for row in self.partitions.list_missing(rows):
            held = ServedPartition(row, self._sim.now)
            self.partitions.add(held)
            self._waiting.append(held)
        self._load_waiting()

    def _load_waiting(self) -> None:
        waiting, self._waiting = self._waiting, []
        for held in waiting:
            row = held.row
            if held.state != LOADING:
                continue
            if any(self.partitions.get(parent) is not None for parent in row.parents):
                self._waiting.append(held)
            else:
                held.owner = self.owner.create_part(f"{self._app}.{row.partition}.{row.token}")
                held.owner.process(self._load(held, held.owner))

    def _load(self, held: ServedPartition, owner: Owner) -> Steps:
        context = WorkerPartition(self._context, owner, held.row, self.compute, partial(self._give_up, held))
        try:
            loaded = yield from self._plan.program.load(context)
        except PanguError:
            # Not at once: the next owner may meet the same error.
            self.owner.call_later(self._plan.retry_ns, self._give_up, held, "failed")
            return
        if not self._in_lease():
            return
        held.loaded = loaded
        self.partitions.serve(held)
        row, took_ns = held.row, self._sim.now - held.since_ns
        names = (row.partition, row.low.hex(), row.high.hex(), self._worker, self._machine, row.token)
        self._sim.emit(PartitionLoaded(self._app, *names, took_ns))
        if row.parents:
            self._report()

    def _close(self, held: ServedPartition, reason: str) -> None:
        """Stop accepting requests and reject queued ones; unload the partition once the running ones are answered."""
        held.reason, held.closed_ns = reason, self._sim.now
        self.partitions.close(held)
        for pending in self._queue.remove(lambda queued: queued in held.in_flight):
            del held.in_flight[pending]
            pending.call.reply(NOT_HERE)
        self._unload_if_quiet(held)

    def _unload_if_quiet(self, held: ServedPartition) -> None:
        if not held.in_flight:
            assert held.owner is not None, "it was served"
            held.owner.process(self._unload(held))

    def _unload(self, held: ServedPartition) -> Steps:
        assert held.loaded is not None, "it was served"
        # Everything that was acknowledged is in its log, whatever happens.
        with suppress(PanguError):
            yield from held.loaded.unload()
        if held.state == UNLOADING:
            self._drop(held, held.reason)
            self._report()

    def _give_up(self, held: ServedPartition, reason: str) -> None:
        """Drop a partition that cannot continue here; the master reassigns it."""
        if self.partitions.get(held.row.partition) is held:
            self._drop(held, reason, lost=True)
            self._report()

    def _drop_all(self, reason: str) -> None:
        for held in list(self.partitions.list_all()):
            self._drop(held, reason, lost=True)

    def _drop(self, held: ServedPartition, reason: str, *, lost: bool = False) -> None:
        """Drop a partition immediately: stop its activity and reject its in-flight requests."""
        was_served = self.partitions.remove(held, lost=lost)
        if held.owner is not None:
            held.owner.kill()
        if was_served:
            closed_ns = self._sim.now - held.closed_ns if held.closed_ns else 0
            names = held.row.partition, self._worker, self._machine, held.row.token
            self._sim.emit(PartitionUnloaded(self._app, *names, reason, closed_ns))
        if held.in_flight:
            self._queue.remove(lambda queued: queued.held is held)
        if self.owner.alive:
            for pending in held.in_flight:
                pending.call.reply(NOT_HERE)
            if self._waiting:
                self._load_waiting()
        held.in_flight.clear()

    # Requests

    def request(self, call: IncomingCall) -> None:
        """Start or queue a client's request, or reject it if the key is not served here or the lease has expired."""
        message: Request = call.message
        held = self.partitions.find_by_key(message.key)
        if held is None or not self._in_lease():
            call.reply(NOT_HERE)
            return
        self.partitions.count_request(held)
        pending = _Pending(call, held, self._sim.now)
        held.in_flight[pending] = None
        if self._free and not call.has_expired:
            self._start(pending)
        else:
            self._queue.push(pending, self._sim.now, call.deadline_ns, message.body.__class__)
            if self._free:
                self._assign_threads()

    def _assign_threads(self) -> None:
        """Assign free threads to waiting requests; requests that are already in progress go first."""
        while self._started and self._free:
            duration_ns, then = self._started.popleft()
            self._free -= 1
            self._threads.change(1)
            self._context.compute(duration_ns, self._on_resumed, then)
        while self._free and (pending := self._queue.pop(self._sim.now)) is not None:
            if pending in pending.held.in_flight:
                self._start(pending)

    def _start(self, pending: _Pending) -> None:
        loaded = pending.held.loaded
        assert loaded is not None, "it is served"
        pending.started_ns = self._sim.now
        self._free -= 1
        self._threads.change(1)
        self._context.compute(loaded.compute_ns(pending.call.message), self._on_computed, pending)

    def _shed(self, pending: _Pending, reason: Reason) -> None:
        pending.call.shed()
        self._answer(pending, NOT_HERE if reason == "expired" else BUSY)

    def compute(self, duration_ns: int, then: Callable[[], object]) -> None:
        """Run ``duration_ns`` of further work for a started request on a request thread, then call ``then``."""
        self._started.append((duration_ns, then))
        self._assign_threads()

    def _on_resumed(self, then: Callable[[], object]) -> None:
        self._free += 1
        self._threads.change(-1)
        self._assign_threads()
        then()

    def _on_computed(self, pending: _Pending) -> None:
        self._free += 1
        self._threads.change(-1)
        if self._queue.waiting or self._started:
            self._assign_threads()
        held = pending.held
        if self._in_lease() and pending in held.in_flight:
            assert held.loaded is not None, "it is served"
            held.loaded.serve(pending.call.message, partial(self._answer, pending))

    def _answer(self, pending: _Pending, answered: Answered) -> None:
        """Answer a request, unless its partition was dropped: then it has been answered already."""
        held = pending.held
        if not self._in_lease() or pending not in held.in_flight:
            return
        del held.in_flight[pending]
        if answered.ok and self._queue.predicts:
            self._queue.observe(self._sim.now - pending.started_ns, pending.call.message.body.__class__)
        if answered.ok and self._sim.facts.wants(RequestServed):
            took_ns = self._sim.now - pending.came_ns
            message: Request = pending.call.message
            names = held.row.partition, self._worker, held.row.token, message.key.hex(), message.write
            self._sim.emit(RequestServed(self._app, *names, took_ns))
        pending.call.reply(answered)
        if held.state == UNLOADING:
            self._unload_if_quiet(held)

    def serve_split_key(self, call: IncomingCall) -> None:
        """Answer the master's query for a partition's split key."""
        message: GetSplitKey = call.message
        held = self.partitions.get(message.partition)
        serves = held is not None and held.state == SERVING and held.row.token == message.token
        call.reply(Middle(held.loaded.middle() if serves and held is not None and held.loaded is not None else b""))
