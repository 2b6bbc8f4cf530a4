"""Endpoints that record calls and answers in the usage account of their process.

They are used only with usage accounting (:mod:`feitian_sim.hardware.accounts`), so other runs have no overhead.
"""

from typing import TYPE_CHECKING, Any

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Owner
from feitian_sim.kuafu.call import CallError, Once, Request
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.kuafu.guard import Credential
from feitian_sim.kuafu.messages import wire_bytes

if TYPE_CHECKING:
    from feitian_sim.kuafu.proxy import Proxy
    from feitian_sim.kuafu.rpc import Kuafu


class MeasuredEndpoint(Endpoint):
    """An endpoint that counts calls, answers and bytes, and measures the time from a request's arrival to its answer."""

    __slots__ = ()

    def __init__(self, kuafu: Kuafu, owner: Owner, proxy: Proxy, address: str, credential: Credential) -> None:
        super().__init__(kuafu, owner, proxy, address, credential)
        machine: Machine = proxy.machine
        assert machine.account is not None, f"{machine.name} keeps no account"
        self.account = machine.account.of(owner)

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
        self.account.sent_bytes += size_bytes
        return super()._send(target, address, number, message, size_bytes, now_ns, timeout_ns, once, is_datagram)

    def on_result(self, number: int, message: object, error: CallError | None) -> None:
        """See :class:`Endpoint`."""
        if number in self.calls and self.owner.deferred is None:
            self.account.calls += 1
            self.account.failed_calls += error is not None
        super().on_result(number, message, error)

    def receive(self, request: Request) -> None:
        """See :class:`Endpoint`."""
        if request.arrived_ns < 0:
            # A paused process receives the request again when it resumes.
            request.arrived_ns = self.now_ns
        super().receive(request)

    def _respond(self, request: Request, message: object, error: CallError | None) -> None:
        if self.owner.alive:
            account = self.account
            account.sent_bytes += wire_bytes(message)
            if not getattr(request.message, "is_answered_later", False):
                account.answers += 1
                account.answer_ns += self.now_ns - request.arrived_ns
                account.failed_answers += error is not None
        super()._respond(request, message, error)
