"""Trace facts about connections and endpoints, for checkers.

The traced classes behave like their base classes and also emit facts. A run uses them only if these facts had a
subscriber when it started, so other runs have no overhead.
"""

from typing import TYPE_CHECKING

from feitian_sim.kuafu.call import Envelope, Request, Response
from feitian_sim.kuafu.connection import Connection, ConnectionEnd
from feitian_sim.kuafu.credits import AccountKey, Credits, get_account_key
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.kuafu.facts import (
    AccountReported,
    EnvelopeArrived,
    EnvelopeLeft,
    EnvelopeMade,
    RequestAdmitted,
    RequestArrived,
    RequestChecked,
)
from feitian_sim.kuafu.guard import Need
from feitian_sim.kuafu.method_stats import format_method_name

if TYPE_CHECKING:
    from feitian_sim.kuafu.proxy import Proxy
    from feitian_sim.kuafu.rpc import Kuafu


class TracedConnectionEnd(ConnectionEnd):
    """A connection end that emits a fact for each message that is queued, sent or delivered."""

    __slots__ = ("_at_handshake",)

    def __init__(self, kuafu: Kuafu, connection: Connection, near: Proxy, far: Proxy) -> None:
        super().__init__(kuafu, connection, near, far)
        self._at_handshake = False

    def send_waiting(self) -> None:
        """See :class:`ConnectionEnd`."""
        self._at_handshake = True
        super().send_waiting()
        self._at_handshake = False

    def query(self, request: Request) -> None:
        """See :class:`ConnectionEnd`."""
        bulk = request.size_bytes > self._kuafu.bulk_above
        self._emit_made(request, self.account_of(request, bulk=bulk), request.caller.address)
        super().query(request)

    def answer(self, response: Response) -> None:
        """See :class:`ConnectionEnd`."""
        if response.size_bytes <= self._kuafu.bulk_above:
            self._emit_made(response, self.response_credits, response.request.address)
        super().answer(response)

    def on_arrival(self, envelope: Envelope) -> None:
        """See :class:`ConnectionEnd`."""
        if self.connection.plain and not self.far.is_paused:
            frees, frees_bytes = "", 0
            if type(envelope) is Response:
                request = envelope.request
                requester = request.end
                assert isinstance(requester, TracedConnectionEnd), "all connection ends of a run are traced, or none"
                frees, frees_bytes = requester._name_of(request), request.size_bytes
            self._sim.emit(
                EnvelopeArrived(
                    self._name_of(envelope),
                    self._get_stream_name(envelope),
                    _sort_of(envelope),
                    _get_call_number(envelope),
                    _credit_of(envelope),
                    frees,
                    frees_bytes,
                )
            )
        super().on_arrival(envelope)

    def check(self) -> None:
        """See :class:`ConnectionEnd`."""
        super().check()
        if not self.connection.plain:
            return
        accounts = [(self._format_account(key), account) for key, account in self.request_credits.items()]
        accounts.append((f"{self._name}/answers", self.response_credits))
        for name, account in accounts:
            waiting_bytes = account.waiting.size_bytes if account.waiting is not None else 0
            waiting_bytes += sum(
                _credit_of(early) for early in self._before_handshake if self._get_account(early) is account
            )
            reported = AccountReported(name, self.machine.name, self.peer.name, account.used, waiting_bytes)
            self._sim.emit(reported)

    def _send(self, envelope: Envelope) -> None:
        # A message that is sent again has left before.
        if not envelope.tries and self.connection.plain:
            account = self._get_account(envelope)
            self._sim.emit(
                EnvelopeLeft(
                    account=self._name_of(envelope),
                    window_bytes=account.window,
                    stream=self._get_stream_name(envelope),
                    flow=_get_flow_key(envelope),
                    sort=_sort_of(envelope),
                    number=_get_call_number(envelope),
                    size_bytes=_credit_of(envelope),
                    used_bytes=account.used,
                    at_handshake=self._at_handshake,
                )
            )
        super()._send(envelope)

    def _get_account(self, envelope: Envelope) -> Credits:
        return self.response_credits if isinstance(envelope, Response) else envelope.account

    def _emit_made(self, envelope: Envelope, account: Credits, flow: str) -> None:
        self._sim.emit(
            EnvelopeMade(
                self._name_of(envelope),
                account.window,
                self._kuafu.config.quantum,
                flow,
                _sort_of(envelope),
                _get_call_number(envelope),
                _credit_of(envelope),
            )
        )

    @property
    def _name(self) -> str:
        """A unique name for this end. It includes the start time, since resumed connections share a nonce."""
        return f"{self.connection.nonce.hex()}@{self.connection.since_ns}/{self.machine.name}"

    def _name_of(self, envelope: Envelope) -> str:
        """Return the name of the flow-control account charged for an envelope."""
        if isinstance(envelope, Response):
            return f"{self._name}/answers"
        return self._format_account(get_account_key(envelope, envelope.size_bytes > self._kuafu.bulk_above))

    def _format_account(self, key: AccountKey) -> str:
        address, kind, channel, bulk = key
        return f"{self._name}/{address}/{format_method_name(kind)}/{channel}{'/bulk' if bulk else ''}"

    def _get_stream_name(self, envelope: Envelope) -> str:
        """Return the name of the ordered stream to which an envelope belongs, or an empty string."""
        is_beside = envelope.size_bytes > self._kuafu.bulk_above or self._kuafu.tolerates_disorder(envelope)
        return "" if is_beside else self._name


class TracedEndpoint(Endpoint):
    """An endpoint that emits facts about authorization checks."""

    __slots__ = ("_rejected",)

    def receive(self, request: Request) -> None:
        """See :class:`Endpoint`."""
        need = self._needs.get(type(request.message))
        if self.owner.deferred is not None or need is None:
            super().receive(request)
            return
        machine, subject, sim = self.machine.name, request.caller.credential.subject, self.sim
        self._rejected = ""
        sim.emit(RequestArrived(machine, subject))
        super().receive(request)
        needs, shown = _format_needs(need, request.message), str(request.capability or "")
        sim.emit(
            RequestChecked(
                machine, subject, _count_checks(need), self._rejected, needs, shown, self.machine.clock.wall_ns
            )
        )

    def _deny(self, request: Request, reason: str) -> None:
        self._rejected = reason
        super()._deny(request, reason)

    def _admit(self, request: Request) -> None:
        kind = type(request.message)
        subject = request.caller.credential.subject
        admitted = RequestAdmitted(
            self.address, self.machine.name, subject, kind.__name__, _count_checks(self._needs[kind])
        )
        self.sim.emit(admitted)
        super()._admit(request)


def _count_checks(need: Need) -> int:
    return 1 if need.also is None else 1 + _count_checks(need.also)


def _format_needs(need: Need, message: object) -> str:
    line = f"{need.permission} {need.of(message)}"
    return line if need.also is None else f"{line}\n{_format_needs(need.also, message)}"


def _sort_of(envelope: Envelope) -> str:
    if type(envelope) is Response:
        return "answer"
    return "request" if envelope.number else "note"  # type: ignore[union-attr]


def _get_call_number(envelope: Envelope) -> int:
    return envelope.request.number


def _get_flow_key(envelope: Envelope) -> str:
    return envelope.request.address if type(envelope) is Response else envelope.caller.address  # type: ignore[union-attr]


def _credit_of(envelope: Envelope) -> int:
    return envelope.credit_bytes if type(envelope) is Response else envelope.size_bytes
