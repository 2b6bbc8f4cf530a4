"""Facts of the ``rpc`` load."""

from feitian_sim.kernel import Fact, fact


@fact("kuafu.call", canonical=False)
class Called(Fact):
    """A call of an rpc load ended: ``error`` is empty for a reply; ``measured``: whether it counts in the metrics."""

    load: str
    server: str
    start_ns: int
    error: str
    measured: bool

    def find_served_load(self) -> str:
        """Return the load, unless there was an error."""
        return "" if self.error else self.load


@fact("kuafu.server_started", canonical=False, detail=True)
class ServerStarted(Fact):
    """A server process of an rpc load starts to register under its service's name."""

    service: str
    address: str
    balance: str


@fact("kuafu.server_stopped", canonical=False, detail=True)
class ServerStopped(Fact):
    """An rpc load's server has deregistered or died; ``serves``: whether it still answers."""

    service: str
    address: str
    serves: bool


@fact("kuafu.rpc_run", canonical=False, detail=True)
class RpcRun(Fact):
    """A server process of an rpc load starts to serve a request; ``repeatable``: the request is idempotent."""

    load: str
    number: int
    server: str
    repeatable: bool


@fact("kuafu.inbox_filled", canonical=False, detail=True)
class InboxFilled(Fact):
    """An rpc server received a request. ``held_bytes`` is its own count of unanswered request bytes.

    ``max_bytes`` is the limit beyond which it should receive no more, except for a single larger request.
    """

    server: str
    size_bytes: int
    held_bytes: int
    max_bytes: int


@fact("kuafu.rpc_started", canonical=False, detail=True)
class RpcStarted(Fact):
    """A call of an rpc load has started. Its deadline is ``until_ns``."""

    load: str
    number: int
    until_ns: int


@fact("kuafu.rpc_ended", canonical=False, detail=True)
class RpcEnded(Fact):
    """A call of an rpc load has ended at its caller, with an error or a reply.

    ``answered``: the request number in the reply.

    ``late_ns``: time since its deadline; negative if it ended before.
    """

    load: str
    number: int
    error: str
    answered: int
    late_ns: int


@fact("kuafu.server_held", canonical=False)
class ServerHeld(Fact):
    """End-of-run totals of an rpc load's server: peak bytes of unanswered requests, and calls served."""

    load: str
    server: str
    max_bytes: int
    served: int


@fact("kuafu.server_moved")
class ServerMoved(Fact):
    """A server of an rpc load stopped on one machine, and another started on the next."""

    load: str
    origin: str
    target: str


@fact("kuafu.connections_counted")
class ConnectionsCounted(Fact):
    """Connections that the calls of an rpc load need, in total and at the busiest machine; no message was sent."""

    load: str
    total: int
    maximum: int
