"""Finds the causes of unanswered calls in runs that record causes (:mod:`feitian_sim.kernel.tracing.causes`).

An expired deadline is not a cause; the cause is whatever prevented the reply. These subclasses record when each call was
sent, arrived and was answered. A call that ends without a reply is attributed to an active fault of the server or the
network path. If there is no such fault, the server was still busy, and :mod:`feitian_sim.kernel.tracing.cause_chain`
finds the work that occupied it. Other runs do not use these classes and have no overhead.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from feitian_sim.hardware import Machine
from feitian_sim.kernel.tracing.causes import NO_ANSWER, CausalSimulation
from feitian_sim.kuafu.call import CallError, Envelope, Once, PendingCall, Request
from feitian_sim.kuafu.connection import ConnectionEnd
from feitian_sim.kuafu.endpoint import Endpoint

if TYPE_CHECKING:
    from feitian_sim.kuafu.rpc import Kuafu


class CausalEndpoint(Endpoint):
    """An endpoint that records the path of each call, and why it gets no reply."""

    __slots__ = ()

    def call(
        self,
        address: str,
        message: object,
        deadline_ns: int,
        on_reply: Callable[[Any], object],
        on_error: Callable[[CallError], object],
        once: Once | None = None,
    ) -> PendingCall:
        """See :class:`Endpoint`."""
        pending = super().call(address, message, deadline_ns, on_reply, on_error, once)
        self._causes.calls.send(pending.number, self.incarnation, self.sim.cause)
        return pending

    def receive(self, request: Request) -> None:
        """See :class:`Endpoint`."""
        if request.number and self.owner.deferred is None:
            calls = self._causes.calls
            calls.servers[request.number] = self.incarnation
            calls.arrived[request.number] = self.sim.cause
        super().receive(request)

    def _respond(self, request: Request, message: object, error: CallError | None) -> None:
        self._causes.calls.answered[request.number] = self.sim.cause
        super()._respond(request, message, error)

    def on_result(self, number: int, message: object, error: CallError | None) -> None:
        """See :class:`Endpoint`."""
        pending = self.calls.get(number)
        if pending is None or self.owner.deferred is not None:
            super().on_result(number, message, error)
            return
        sim = self.sim
        before = sim.cause
        # A reset that a server's system sends follows from the server's death already.
        if error is not None and error.kind in ("deadline", "refused") and not self._blame(pending):
            sim.cause = self._causes.add(sim.now, -number, _build_no_answer_label(pending), before)
        self._causes.calls.ended[number] = sim.cause
        super().on_result(number, message, error)
        sim.cause = before

    def fail_call(self, number: int, error: CallError) -> None:
        """See :class:`Endpoint`."""
        before = self.sim.cause
        pending = self.calls.get(number)
        if pending is not None and error.kind != "refused":
            self._blame(pending)
        super().fail_call(number, error)
        self.sim.cause = before

    def explain_open_calls(self) -> None:
        """Record why each pending call is unanswered at the end of the run; other work may be blocked on it."""
        before = self.sim.cause
        for pending in self.calls.values():
            if self._blame(pending):
                self._causes.calls.ended[pending.number] = self.sim.cause
                self.sim.cause = before

    def die(self) -> None:
        """See :class:`Endpoint`."""
        self.sim.note_condition_start(f"end of {self.address}", f"{self.owner.name} has ended")
        super().die()

    def _blame(self, pending: PendingCall) -> bool:
        """Attribute subsequent events to an active server or network fault. Return False if there is none."""
        sim, address = self.sim, pending.address
        if blame_path(self._kuafu, self.machine, pending.peer):
            return True
        server = self._kuafu.process_at(address)
        if server is None or not server.alive:
            return sim.blame(f"end of {address}")
        if server.owner.deferred is not None:
            return sim.blame(f"pause of {(server.owner.whole or server.owner).name}")
        if self._causes.calls.servers[pending.number] not in (0, server.incarnation):
            # The process that had taken the request died, and another one has its address.
            return sim.blame(f"end of {address}")
        return False

    @property
    def _causes(self) -> Any:
        sim = self.sim
        assert isinstance(sim, CausalSimulation), "only a run with causes has such endpoints"
        return sim.causes


class CausalConnectionEnd(ConnectionEnd):
    """A connection end that attributes retransmissions to the fault that lost the original message."""

    __slots__ = ()

    def on_lost(self, envelope: Envelope) -> None:
        """See :class:`ConnectionEnd`."""
        before = self._sim.cause
        blame_path(self._kuafu, self.machine, self.peer)
        super().on_lost(envelope)
        self._sim.cause = before


def blame_path(kuafu: Kuafu, here: Machine, there: Machine) -> bool:
    """Attribute subsequent events to ``there`` being down or to a network fault on the path, if any."""
    if not there.up:
        return kuafu.sim.blame(f"{there.name} is down")
    obstacle = kuafu.describe_obstacle(here, there) or kuafu.describe_obstacle(there, here)
    return bool(obstacle) and kuafu.sim.blame(obstacle)


def _build_no_answer_label(pending: PendingCall) -> tuple[str, ...]:
    return (NO_ANSWER, pending.method.name, pending.caller.address, pending.address)
