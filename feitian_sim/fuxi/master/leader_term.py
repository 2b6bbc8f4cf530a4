"""One leadership term of a FuxiMaster; drives its state machine (:mod:`.master`) until it dies or is deposed.

1. A request arrives (:meth:`LeaderTerm.serve`). It waits for one of a few threads, unless admission control drops it.
2. The request takes CPU time. Then the state machine decides it, and returns effects.
3. :meth:`LeaderTerm.run` executes the effects: it answers calls, sends messages and writes records to Nuwa.
4. Replies, completed writes and timers go back to the state machine, which returns further effects.

Outgoing messages with the same simulated timestamp are batched into one per machine or application. Durable state is
written before a request is answered.
"""

from collections import Counter
from collections.abc import Callable
from functools import partial

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.facts import Decided, Decisions, MasterReady, UnitsGranted
from feitian_sim.fuxi.master.effects import Effect, Emit, Keep, Reject, Reply, Send, WatchLock
from feitian_sim.fuxi.master.hard_records import EndRecord, HardRecord
from feitian_sim.fuxi.master.hard_state import Writer
from feitian_sim.fuxi.master.lock_watcher import LockWatcher
from feitian_sim.fuxi.master.master import Master
from feitian_sim.fuxi.master.output_cleaner import OutputCleaner
from feitian_sim.fuxi.master.trace import emit_waiting, trace_decisions
from feitian_sim.fuxi.messages import (
    NOT_SERVING,
    OVERLOADED,
    AwaitDrain,
    ChangeMachines,
    Demand,
    Ended,
    GetAppStatus,
    Hello,
    MachineUpdates,
    Register,
    Stop,
    Submit,
)
from feitian_sim.fuxi.trace_facts import GroupCharged, LockWatched
from feitian_sim.hardware import Machine
from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import Fact, Owner, Simulation, Timer, Unfinished
from feitian_sim.kuafu import CallError, IncomingCall
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.pangu.client import PanguClient
from feitian_sim.runtime.admission import Admission, Reason
from feitian_sim.runtime.call_order import CallOrder
from feitian_sim.runtime.retry_contract import Execution, RequestTable
from feitian_sim.runtime.server_process import ServerProcess

#: Requests that may lead to grants.
_DECIDING = (Demand, Register, Submit, Ended)


class LeaderTerm:
    """The term of an elected FuxiMaster. ``step_down()`` is called when it could not write to Nuwa.

    ``on_change()`` is called after each change of its state, for an observer. ``emit(fact, epoch)`` publishes the
    facts of its decisions. ``pangu`` creates a client; it is None in a cell without Pangu.
    """

    def __init__(
        self,
        sim: Simulation,
        process: ServerProcess,
        core: Master,
        nuwa: NuwaClient,
        writer: Writer,
        config: FuxiConfig,
        elected_ns: int,
        step_down: Callable[[], object],
        on_change: Callable[[], object],
        emit: Callable[[Fact, int], object],
        pangu: Callable[[Owner, Machine, str], PanguClient] | None,
    ) -> None:
        self._sim = sim
        self._machine = process.machine
        self._endpoint = process.endpoint
        self.core = core
        self._nuwa = nuwa
        self._writer = writer
        self._config = config
        self._elected_ns = elected_ns
        self._step_down = step_down
        self._on_change = on_change
        self._emit = emit
        #: Reports of freed resources, by machine and number, that have arrived and not been decided on.
        self.pending_updates: Counter[tuple[str, int]] = Counter()
        # The term ends before its process does when another FuxiMaster is elected.
        self._owner = process.owner.create_part(f"fuxi.term@{process.machine.name}#{core.context.epoch}")
        self._owner.on_resume(core.machines.discount_pause)
        self._cleaner: OutputCleaner | None = None
        if pangu is not None:
            create_client = partial(pangu, self._owner, process.machine, f"fuxi.cleaner.{self.epoch}")
            self._cleaner = OutputCleaner(sim, self._owner, create_client, config.retry)
        self._process = process.owner
        self._calls: dict[int, tuple[IncomingCall, int]] = {}
        self._tickets = 0
        # It needs no log: a successor knows applications by name, and other requests by their persisted tokens.
        self._requests = RequestTable()
        # A registration carries its sender's whole state, so an older one must not follow a newer one.
        self._registrations = CallOrder()
        self._admission = Admission(sim, config.admission, config.concurrent_decisions, self._start_decision, self._drop)
        machine = process.machine
        self._threads = open_meter(sim, "scheduler", machine.name, config.concurrent_decisions, self._owner)
        self._flushing = False
        self._reported_ready = False
        self._wake: Timer | None = None
        self._wait_timer: Timer | None = None
        self._wait_due_ns = 0
        # Counts and latencies of the requests since the last sample.
        self._decided = 0
        self._decided_ns = 0
        self._longest_ns = 0
        self._expired = 0
        self._expired_ns = 0

    # Steps 1 and 2: a request is queued and decided

    def serve(self, call: IncomingCall) -> None:
        """Queue a request that has arrived."""
        self._tickets += 1
        self._calls[self._tickets] = (call, self._sim.now)
        if self._count_report(call.message, 1):
            self._on_change()
        self._admission.submit(self._tickets, call.deadline_ns, type(call.message))

    def _start_decision(self, ticket: int) -> None:
        config, message = self._config, self._calls[ticket][0].message
        self._threads.change(1)
        cost_ns = config.message
        if isinstance(message, _DECIDING):
            cost_ns = config.decision
        elif isinstance(message, MachineUpdates) and message.freed:
            cost_ns = config.offer
        self._machine.cpu.submit(cost_ns, self._owner, self._decide, ticket, self._sim.now)

    def _decide(self, ticket: int, started_ns: int) -> None:
        self._threads.change(-1)
        call, arrived_ns = self._calls[ticket]
        message = call.message
        self._count_report(message, -1)
        self._record_decision(type(message).__name__, self._sim.now - arrived_ns)
        if isinstance(message, GetAppStatus | AwaitDrain) and message.is_answered_later:
            # Without an answer its caller would take the FuxiMaster to be dead.
            left_ns = max(0, call.deadline_ns - self._sim.now - self._config.watch_margin)
            self._owner.call_later(left_ns, self._answer_before_timeout, ticket, message)
        if isinstance(message, Submit | Stop | ChangeMachines):
            del self._calls[ticket]
            self._requests.serve(call, partial(self._execute, ticket, arrived_ns))
        elif isinstance(message, Hello | Register) and not self._registrations.admit(call, type(message).__name__):
            del self._calls[ticket]
        else:
            self._execute(ticket, arrived_ns, call)
        self._admission.finish(started_ns, type(message))

    def _execute(self, ticket: int, arrived_ns: int, call: IncomingCall) -> None:
        self._calls[ticket] = (call, arrived_ns)
        self.run(self.core.handle(ticket, call.message, call.subject, self._sim.now))

    def _answer_before_timeout(self, ticket: int, message: GetAppStatus | AwaitDrain) -> None:
        if ticket in self._calls:
            self.run(self.core.answer_now(ticket, message))

    def _drop(self, ticket: int, reason: Reason) -> None:
        call, arrived_ns = self._calls.pop(ticket)
        if self._count_report(call.message, -1):
            self._on_change()
        if reason == "expired":
            # The caller has sent it again. A master that works through expired requests never catches up.
            waited_ns = self._sim.now - arrived_ns
            self._expired += 1
            self._expired_ns += waited_ns
            self._longest_ns = max(self._longest_ns, waited_ns)
            call.expire()
        else:
            call.shed()
            call.fail(OVERLOADED)

    def _count_report(self, message: object, count: int) -> bool:
        """Add ``count`` to ``pending_updates`` if ``message`` reports freed resources; return whether it does."""
        if not isinstance(message, MachineUpdates) or not message.freed:
            return False
        key, context = (message.machine, message.seq), self.core.context
        self.pending_updates[key] += count
        if not self.pending_updates[key]:
            del self.pending_updates[key]
        context.changed_machines[context.index[message.machine]] = None
        return True

    # Step 3: effects are executed

    def run(self, effects: list[Effect]) -> None:
        """Execute the effects returned by the state machine, in order."""
        if self._wake is None or not self._wake.active:
            # No machine could time out so far, but a lost one may just have registered again.
            self._arm_wake()
        for effect in effects:
            match effect:
                case Reply() | Reject():
                    self._answer(effect)
                case Send():
                    self._send(effect)
                case Emit():
                    self._emit(effect.fact, self.epoch)
                case Keep():
                    self._writer.write(effect.record, partial(self._on_record_written, effect.record))
                case WatchLock():
                    self._watch_lock(effect)
        if not self._flushing and self.core.context.has_messages:
            self._flushing = True
            self._owner.call_later(0, self._flush)
        due_ns = self.core.next_wait_ns
        if due_ns is not None and (self._wait_timer is None or due_ns < self._wait_due_ns):
            if self._wait_timer is not None:
                self._wait_timer.cancel()
            self._wait_due_ns = due_ns
            self._wait_timer = self._owner.start_timer(max(0, due_ns - self._sim.now), self._on_wait_timer)
        if self.core.settled and not self._reported_ready:
            self._reported_ready = True
            rebuild_ns = self._sim.now - self._elected_ns
            self._sim.emit(MasterReady(self._machine.name, self.epoch, rebuild_ns, self.core.received_at_settling))
        self._on_change()

    def _answer(self, effect: Reply | Reject) -> None:
        entry = self._calls.pop(effect.ticket, None)
        if entry is None:
            return
        if isinstance(effect, Reply):
            entry[0].reply(effect.message)
        else:
            if isinstance(entry[0], Execution):
                entry[0].is_repeatable = effect.reason == NOT_SERVING
            entry[0].fail(effect.reason)

    def _flush(self) -> None:
        self._flushing = False
        self.run(self.core.take_messages())

    def _send(self, effect: Send) -> None:
        self._endpoint.call(
            effect.address,
            effect.message,
            self._config.call,
            partial(self._on_reply, effect),
            partial(self._on_call_failed, effect),
        )

    def _watch_lock(self, order: WatchLock) -> None:
        self._sim.trace(LockWatched, order.app, order.attempt, order.grace_ns)
        LockWatcher(
            self._owner,
            self._nuwa,
            order,
            retry_ns=self._config.retry,
            is_current=partial(self.core.applications.is_running, order.app, order.attempt),
            on_missing=lambda: self.run(self.core.on_lock_lost(order.app, order.attempt, self._sim.now)),
        ).start()

    def clean_output(self, app: str, rollback: tuple[str, ...]) -> None:
        """Delete what an ended job has not committed. See :meth:`.OutputCleaner.add`."""
        if self._cleaner is not None:
            self._cleaner.add(app, rollback)

    # Step 4: replies, completed writes and timers

    def _on_reply(self, effect: Send, reply: object) -> None:
        if self._owner.alive:
            self.run(self.core.on_reply(effect, reply, self._sim.now))  # type: ignore[arg-type]

    def _on_call_failed(self, effect: Send, _: CallError) -> None:
        self._owner.call_later(self._config.retry, self._on_reply, effect, None)

    def _on_record_written(self, record: HardRecord, error: str) -> None:
        if not self._owner.alive:
            return
        if not error:
            self.run(self.core.on_record_saved(record, self._sim.now))
            if isinstance(record, EndRecord) and record.rollback is not None:
                self.clean_output(record.app, record.rollback)
        elif error == "too-large":
            self.run(self.core.on_record_rejected(record, "its description is too large"))
        else:
            # Its session is over, or nearly: another FuxiMaster may have been elected.
            self._step_down()

    def _arm_wake(self) -> None:
        if self._wake is not None:
            self._wake.cancel()
        due_ns = self.core.compute_next_wake_ns(self._sim.now)
        if due_ns is not None:
            self._wake = self._owner.start_timer(max(0, due_ns - self._sim.now), self._on_wake_timer)

    def _on_wake_timer(self) -> None:
        self.run(self.core.wake(self._sim.now))
        self._arm_wake()

    def _on_wait_timer(self) -> None:
        self._wait_timer = None
        self.run(self.core.on_wait_expired(self._sim.now))

    def _adjust(self) -> None:
        self._owner.call_later(self._config.schedule.adjust_every, self._adjust)
        self.run(self.core.adjust(self._sim.now))
        if self.core.context.is_checked and self.core.settled:
            emit_waiting(self._sim, self.core.context)

    def _reclaim(self) -> None:
        self._owner.call_later(self._config.schedule.reclaim_every, self._reclaim)
        self.run(self.core.reclaim(self._sim.now))

    def elide(self, index: int, elided: bool) -> None:
        """Start or stop eliding a machine's heartbeats, which then count as received without being simulated."""
        self.core.machines.elide(index, elided)
        if not elided:
            self._arm_wake()

    # The start and the end of the term

    def start(self) -> None:
        """Start serving, and schedule the periodic timers."""
        self.core.context.emit_grants = self._sim.facts.wants(UnitsGranted)
        self.core.context.is_checked = self._sim.facts.wants(GroupCharged)
        trace_decisions(self._sim, self.core.context)
        self._arm_wake()
        every_ns = self._config.schedule.adjust_every
        self._owner.call_later(every_ns - self._sim.now % every_ns, self._adjust)
        if self.core.reclaims:
            every_ns = self._config.schedule.reclaim_every
            self._owner.call_later(every_ns - self._sim.now % every_ns, self._reclaim)

    def end(self) -> None:
        """End the term and abort all in-flight work, because another FuxiMaster may have been elected."""
        self.sample()
        self._owner.kill()
        calls, self._calls = self._calls, {}
        if not self._process.alive:
            # A dead process sends nothing: its machine's system resets the calls.
            return
        for call, _ in calls.values():
            call.fail(NOT_SERVING)

    @property
    def epoch(self) -> int:
        """The term's epoch number, which is larger than that of any earlier term."""
        return self.core.context.epoch

    # Statistics of decisions

    def _record_decision(self, request: str, latency_ns: int) -> None:
        self._decided += 1
        self._decided_ns += latency_ns
        self._longest_ns = max(self._longest_ns, latency_ns)
        if self._sim.facts.wants(Decided):
            self._sim.emit(Decided(request, latency_ns))

    def sample(self) -> None:
        """Emit the decision counts and latencies since the last sample, and reset them."""
        sums = (self._decided, self._decided_ns, self._longest_ns, self._expired, self._expired_ns)
        self._sim.emit(Decisions(*sums))
        self._decided = self._decided_ns = self._longest_ns = self._expired = self._expired_ns = 0

    def report_waiting(self) -> None:
        """Emit an ``Unfinished`` fact for each request that is still queued at the end of the run."""
        for ticket in self._admission.queue:
            call, arrived_ns = self._calls[ticket]
            self._sim.emit(Unfinished(Decided.kind, type(call.message).__name__, "", arrived_ns, 1))
