"""The term of the active master, from its election until it dies or is deposed.

:mod:`.master` makes the decisions, and this module executes their effects. The state comes from the replicated log, and
new records are appended to that log. A reply or command is sent only when the records that it may depend on are committed
and no other master can have been elected (:mod:`.commit_log`). When the term ends, all its work in progress is cancelled,
and waiting callers learn that this master is no longer the active one.
"""

from collections.abc import Callable, Iterable
from functools import partial

from feitian_sim.kernel import Simulation, Timer
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall
from feitian_sim.pangu.facts.trace import ChunkIssued, CloneRequested, DropRequested, MasterNotified
from feitian_sim.pangu.master.commit_log import CommitLog
from feitian_sim.pangu.master.effects import Effect, Emit, Log, Reply, Send, WakeAt
from feitian_sim.pangu.master.log_records import Record, RequestRejected
from feitian_sim.pangu.master.master import Master
from feitian_sim.pangu.master.trace import (
    describe_clone,
    describe_drops,
    describe_report,
    list_current_drops,
    list_new_chunks,
)
from feitian_sim.pangu.messages.master import CloneChunk, DropReplicas, Holdings, HoldingsRead, ReplicasGone
from feitian_sim.pangu.messages.stripes import RebuildPiece
from feitian_sim.runtime.call_order import CallOrder
from feitian_sim.runtime.command_facts import RequestDecided

#: The error returned by a master that is not the active one.
NOT_ACTIVE = "this master is not the active one"


class LeaderTerm:
    """Term of the active master. ``epoch``: its fencing token."""

    def __init__(
        self,
        sim: Simulation,
        core: Master,
        log: CommitLog,
        endpoint: Endpoint,
        address_of: Callable[[int], str],
        after_decision: Callable[[], object],
    ) -> None:
        self._sim = sim
        self.core = core
        self._log = log
        self._endpoint = endpoint
        self._address_of = address_of
        self._after_decision = after_decision
        # It ends before its process does when another master is elected.
        self._owner = endpoint.owner.create_part(f"pangu.term@{endpoint.machine.name}#{core.context.incarnation}")
        self._owner.on_resume(core.context.detector.discount_pause)
        self._calls: dict[int, IncomingCall] = {}
        self._tickets = 0
        self._reports = CallOrder()
        self._wake: Timer | None = None
        self._wakes_ns = 0
        self._is_traced = sim.facts.wants(DropRequested) or sim.facts.wants(MasterNotified)
        self._traces_issues = sim.facts.wants(ChunkIssued)

    @property
    def epoch(self) -> int:
        """This term's fencing token, which is larger than that of every earlier master."""
        return self.core.context.incarnation

    def serve(self, call: IncomingCall) -> None:
        """Pass a request to the master's decision logic and execute the resulting effects."""
        if self._is_overtaken(call):
            return
        self._tickets += 1
        self._calls[self._tickets] = call
        if self._is_traced and (received := describe_report(self.core.context, call.message)) is not None:
            self._sim.emit(received)
        self.run(self.core.handle(self._tickets, call.message, self._sim.now))

    def _is_overtaken(self, call: IncomingCall) -> bool:
        """Fail a server's report that arrives after a later one of its kind, as a large one can."""
        message = call.message
        if message.__class__ is Holdings:
            return not self._reports.admit(call, "holdings")
        return message.__class__ is ReplicasGone and not self._reports.admit(call, message.cause)

    def end(self) -> None:
        """Cancel all work in progress, since another master may have been elected."""
        self._log.end()
        self._owner.kill()
        calls, self._calls = self._calls, {}
        for call in calls.values():
            call.fail(NOT_ACTIVE)

    def run(self, effects: list[Effect] | tuple[Effect, ...], cause: Send | None = None) -> None:
        """Execute the effects of one master decision, in order. Its records are logged as one entry.

        ``cause``: the command whose answer led to the decision.
        """
        self._after_decision()
        records = tuple([effect.record for effect in effects if effect.__class__ is Log])
        if records:
            self._log.append(records)
            if self._traces_issues:
                self._log.call_when_durable(partial(self._emit_issued, *records))
            if self._sim.facts.wants(RequestDecided):
                self._log.call_when_durable(partial(self._emit_decided, records))
        for effect in effects:
            match effect:
                case Log():
                    self.run(effect.then, cause)
                case Emit():
                    self._sim.emit(effect.fact)
                case WakeAt():
                    self._wake_at(effect.time_ns)
                case Reply():
                    if self._is_traced and isinstance(effect.message, HoldingsRead):
                        chunks = list_current_drops(self.core.context, effect.message)
                        self._emit_drops(self._calls[effect.ticket].message.server, chunks, cause)
                    self._log.call_when_durable(partial(self._reply, effect))
                case Send():
                    order = effect.message
                    if isinstance(order, RebuildPiece) or (isinstance(order, CloneChunk) and not order.moving):
                        self._emit_clone(order, effect.server)
                    elif self._is_traced and isinstance(order, DropReplicas):
                        self._emit_drops(effect.server, order.chunks, cause)
                    self._log.call_when_durable(partial(self._hold, effect))

    def _emit_decided(self, records: Iterable[Record]) -> None:
        for record in records:
            if token := getattr(record, "token", ""):
                self._sim.emit(RequestDecided("pangu", token, is_rejected=isinstance(record, RequestRejected)))

    def _emit_clone(self, order: CloneChunk | RebuildPiece, target: int) -> None:
        if self._sim.facts.wants(CloneRequested):
            self._sim.emit(describe_clone(self.core.context, order, target, self._sim.now))

    def _emit_drops(self, server: int, chunks: Iterable[int], cause: Send | None) -> None:
        for ordered in describe_drops(self.core.context, server, chunks, cause):
            self._sim.emit(ordered)

    def _emit_issued(self, *outputs: object) -> None:
        for output in outputs:
            for chunk in list_new_chunks(self.core.context, output):
                self._sim.emit(ChunkIssued(self.epoch, chunk))

    def _reply(self, effect: Reply) -> None:
        call = self._calls.pop(effect.ticket, None)
        if call is not None:
            if self._traces_issues:
                self._emit_issued(effect.message)
            call.reply(effect.message)

    def _hold(self, effect: Send) -> None:
        if effect.hold_ns:
            self._owner.call_later(effect.hold_ns, self._send, effect)
        else:
            self._send(effect)

    def _send(self, effect: Send) -> None:
        def on_call_ended(reply: object) -> None:
            if self._owner.alive:
                answer = None if isinstance(reply, CallError) else reply
                self.run(self.core.on_reply(effect.server, effect.message, answer, self._sim.now), effect)

        if self._traces_issues:
            self._emit_issued(effect.message)
        self._endpoint.call(
            self._address_of(effect.server), effect.message, effect.deadline_ns, on_call_ended, on_call_ended
        )

    def _wake_at(self, time_ns: int) -> None:
        if self._wake is not None and self._wake.active:
            if self._wakes_ns <= time_ns:
                return
            self._wake.cancel()
        self._wakes_ns = time_ns
        self._wake = self._owner.start_timer(max(0, time_ns - self._sim.now), self._on_wake_timer)

    def _on_wake_timer(self) -> None:
        self.run(self.core.wake(self._sim.now))
