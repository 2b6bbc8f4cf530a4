"""Sequence tracing: emits a fact when any message is sent and when it arrives, for sequence diagrams.

These endpoints are used only if :class:`MessageSent` has a subscriber, so other runs have no overhead.
"""

from typing import TYPE_CHECKING, Any

from feitian_sim.kernel import Owner
from feitian_sim.kuafu.call import CallError, Once, Request
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.kuafu.facts import MessageArrived, MessageSent, PortOpened, ProcessChanged, ResultArrived, ResultSent
from feitian_sim.kuafu.guard import Credential

if TYPE_CHECKING:
    from feitian_sim.kuafu.proxy import Proxy
    from feitian_sim.kuafu.rpc import Kuafu


class SequenceTracingEndpoint(Endpoint):
    """An endpoint that emits facts about its process, and about each request, one-way message and reply."""

    __slots__ = ()

    def __init__(self, kuafu: Kuafu, owner: Owner, proxy: Proxy, address: str, credential: Credential) -> None:
        super().__init__(kuafu, owner, proxy, address, credential)
        daemon = next((daemon for daemon in self.machine.daemons if daemon.hosts(owner)), None)
        if daemon is None:
            self.sim.emit(PortOpened(address, self.machine.name, "", (owner.whole or owner).name))
        elif daemon.on_next_child is not None and owner is not daemon.owner:
            # The daemon only stands for its children, such as the masters of jobs.
            self.sim.emit(PortOpened(address, self.machine.name, daemon.role, owner.name))
        else:
            self.sim.emit(PortOpened(address, self.machine.name, daemon.role, daemon.name))
            if daemon.incarnation > 1 and daemon.since_ns == self.now_ns:
                self.sim.emit(ProcessChanged(address, "the process restarts"))

    def _send(
        self,
        target: Proxy,
        address: str,
        number: int,
        message: Any,
        size_bytes: int,
        now_ns: int,
        timeout_ns: int,
        once: Once | None = None,
        is_datagram: bool = False,
    ) -> Request | None:
        request = super()._send(target, address, number, message, size_bytes, now_ns, timeout_ns, once, is_datagram)
        self.sim.emit(MessageSent(request, self.address, address, number, message))
        return request

    def receive(self, request: Request) -> None:
        """See :class:`Endpoint`."""
        if self.owner.deferred is None:
            self.sim.emit(MessageArrived(request))
        super().receive(request)

    def _respond(self, request: Request, message: object, error: CallError | None) -> None:
        self.sim.emit(ResultSent(request, message, error))
        super()._respond(request, message, error)

    def on_result(self, number: int, message: object, error: CallError | None) -> None:
        """See :class:`Endpoint`."""
        if self.owner.alive and self.owner.deferred is None:
            self.sim.emit(ResultArrived(number, error, number in self.calls))
        super().on_result(number, message, error)

    def die(self) -> None:
        """See :class:`Endpoint`."""
        if not (self.owner.whole or self.owner).alive:
            self.sim.emit(ProcessChanged(self.address, "the process stops"))
        super().die()
