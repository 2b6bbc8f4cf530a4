"""Message tracing: emits facts about the message classes that ports serve and receive.

These endpoints are used only if :class:`MessageReceived` or :class:`ReplySent` has a subscriber, so other runs have no
overhead. They also lose the replies that a fault asks for.
"""

from feitian_sim.kuafu.call import CallError, Request
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.kuafu.facts import MessageDenied, MessageReceived, MessageServed, ReplySent, ResultReceived
from feitian_sim.kuafu.guard import Need


class MessageTracingEndpoint(Endpoint):
    """An endpoint that emits facts about served message classes, authorization decisions and call results."""

    __slots__ = ()

    def _register_need(self, message_class: type, needs: Need) -> None:
        self.sim.emit(MessageServed(message_class))
        super()._register_need(message_class, needs)

    def _admit(self, request: Request) -> None:
        if self.sim.facts.wants(MessageReceived):
            self.sim.emit(MessageReceived(type(request.message), request.payload_class, request.caller.owner, self.owner))
        super()._admit(request)

    def _respond(self, request: Request, message: object, error: CallError | None) -> None:
        if error is None:
            self.sim.trace(ReplySent, request.payload_class, self.owner, request.caller.owner)
            for daemon in self._kuafu.losing_replies:
                if daemon.hosts(self.owner):
                    self._kuafu.lost_replies[daemon.name] += 1
                    message, error = None, CallError("reset", self.address)
        super()._respond(request, message, error)

    def _deny(self, request: Request, reason: str) -> None:
        self.sim.emit(MessageDenied(reason))
        super()._deny(request, reason)

    def on_result(self, number: int, message: object, error: CallError | None) -> None:
        """See :class:`Endpoint`."""
        if number in self.calls and self.owner.deferred is None and self.sim.facts.wants(ResultReceived):
            self.sim.emit(ResultReceived(message, "" if error is None else error.kind))
        super().on_result(number, message, error)
