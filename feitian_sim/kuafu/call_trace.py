"""Call tracing: emits a fact for each step of each call, for trace exports and invariants.

These endpoints are used only if :class:`CallMade` has a subscriber, so other runs have no overhead.
"""

from collections.abc import Callable
from typing import Any

from feitian_sim.kuafu.call import CallError, Once, PendingCall, Request
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.kuafu.facts import CallAnswered, CallArrived, CallEnded, CallMade


class CallTracingEndpoint(Endpoint):
    """An endpoint that emits a fact when a call is made, arrives, is answered and ends."""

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
        if pending.number in self.calls:
            self.sim.emit(CallMade(pending.number, pending.method.name, self.machine.name, self._process, address))
        return pending

    def receive(self, request: Request) -> None:
        """See :class:`Endpoint`."""
        if request.number and self.owner.deferred is None:
            self.sim.emit(CallArrived(request.number, self.machine.name, self._process))
        super().receive(request)

    def _respond(self, request: Request, message: object, error: CallError | None) -> None:
        self.sim.emit(CallAnswered(request.number, "" if error is None else error.kind))
        super()._respond(request, message, error)

    def on_result(self, number: int, message: object, error: CallError | None) -> None:
        """See :class:`Endpoint`."""
        if number in self.calls and self.owner.deferred is None:
            self.sim.emit(CallEnded(number, "" if error is None else error.kind))
        super().on_result(number, message, error)

    def forget(self, pending: PendingCall) -> None:
        """See :class:`Endpoint`."""
        if pending.number in self.calls:
            self.sim.emit(CallEnded(pending.number, "given up"))
        super().forget(pending)

    def die(self) -> None:
        """See :class:`Endpoint`."""
        for number in self.calls:
            self.sim.emit(CallEnded(number, "the caller died"))
        for number in self._held:
            self.sim.emit(CallAnswered(number, "the server died"))
        super().die()

    @property
    def _process(self) -> str:
        return (self.owner.whole or self.owner).name
