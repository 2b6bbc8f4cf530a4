"""Invariants of service discovery: a service name soon resolves to exactly its live servers.

The workload that runs the servers reports when each server registers and ends. A machine's view of a name is the address
list that its resolver last read.
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from feitian_sim.checking import protocols
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import on
from feitian_sim.checking.liveness import BoundedLiveness, Recoverable

if TYPE_CHECKING:
    from feitian_sim.nuwa import facts

#: Minimum calls per server for the load distribution to be checked.
_ENOUGH = 10
#: The spread is uneven if a server has less than the mean over this factor, or more than the mean times it.
_TOLERANCE = 3


class _ServerStarted(Protocol):
    """The fields of the fact ``kuafu.server_started``."""

    service: str
    address: str
    balance: str


class _ServerStopped(Protocol):
    """The fields of the fact ``kuafu.server_stopped``."""

    service: str
    address: str


class _Called(Protocol):
    """The fields of the fact ``kuafu.call``."""

    server: str
    start_ns: int
    error: str


@dataclass(slots=True)
class Server:
    """The times at which a server registered and ended. ``ended_ns`` is -1 while it is alive."""

    since_ns: int
    ended_ns: int = -1


class _Names(BoundedLiveness):
    """Base class of both discovery invariants: tracks the servers and the addresses each machine resolved."""

    needs = ("rpc",)

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__(config, recoverable)
        # By service and address.
        self._servers: dict[tuple[str, str], Server] = {}
        # By machine and service: the addresses that it read last.
        self._known: dict[tuple[str, str], tuple[str, ...]] = {}

    @on("kuafu.server_started")
    def _on_server_started(self, now_ns: int, fact: _ServerStarted) -> None:
        self._servers[fact.service, fact.address] = Server(now_ns)

    @on("kuafu.server_stopped")
    def _on_server_stopped(self, now_ns: int, fact: _ServerStopped) -> None:
        server = self._servers[fact.service, fact.address]
        if server.ended_ns < 0:
            server.ended_ns = now_ns

    @on("nuwa.resolved")
    def _on_service_resolved(self, now_ns: int, fact: facts.ServiceResolved) -> None:
        self._known[fact.machine, fact.service] = tuple(fact.addresses.split(",")) if fact.addresses else ()

    def _in_core(self, address: str) -> bool:
        return address.removeprefix("tcp://").rpartition(":")[0] in self._core


class DeadServersAreUnlisted(_Names):
    """NW16: dead servers are soon removed from their service's address list."""

    id = "NW16"
    name = "nuwa.dead-servers-unlisted"
    claim = "with a healthy core, a server that died or withdrew is soon no longer listed under the name of its service"
    remedy = "give the rpc load servers that are found by a nuwa:// name"

    def at_end(self, now_ns: int) -> None:
        """Check that no healthy machine still lists a dead server after the convergence deadline."""
        for (machine, service), addresses in self._known.items():
            if machine not in self._core:
                continue
            for address in addresses:
                server = self._servers.get((service, address))
                self.evaluated += 1
                if server is None or server.ended_ns < 0 or self._recoverable.explain_rejection():
                    continue
                due_ns = max(server.ended_ns, self._healed_ns) + self._bound_ns
                if due_ns <= now_ns:
                    late_s = (now_ns - server.ended_ns) / 1e9
                    self.violate(now_ns, f"{machine} lists {address} under {service}, {late_s:.1f} s after it was over")


class FoundAgain(_Names):
    """KF7: live servers are discovered and share the load."""

    id = "KF7"
    name = "kuafu.discovery-recovers"
    claim = "with a healthy core, a name leads to all living servers, calls to it succeed, and the servers share the load"
    remedy = "give the rpc load servers that are found by a nuwa:// name"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__(config, recoverable)
        # By server: calls since the last change.
        self._runs: dict[str, int] = {}
        self._even: dict[str, None] = {}
        self._agreed = False

    def _on_server_started(self, now_ns: int, fact: _ServerStarted) -> None:
        super()._on_server_started(now_ns, fact)
        if fact.balance == "round-robin":
            self._even[fact.service] = None
        self._restart(now_ns)

    def _on_server_stopped(self, now_ns: int, fact: _ServerStopped) -> None:
        self._evaluate_spread(now_ns)
        self._evaluate_listed(now_ns, fact.service, fact.address)
        super()._on_server_stopped(now_ns, fact)
        self._restart(now_ns)

    def _on_service_resolved(self, now_ns: int, fact: facts.ServiceResolved) -> None:
        super()._on_service_resolved(now_ns, fact)
        self._restart(now_ns)

    # Calls succeed

    @on("kuafu.call")
    def _on_called(self, now_ns: int, fact: _Called) -> None:
        if fact.start_ns < self._healed_ns + self._bound_ns or not fact.server.startswith("nuwa://"):
            return
        service = fact.server.rpartition("/")[2]
        if not all(self._in_core(address) for (of, address) in self._servers if of == service):
            return
        self.evaluated += 1
        if fact.error and not self._recoverable.explain_rejection():
            self.violate(now_ns, f"a call of {fact.server}, started in a healthy core, ended as {fact.error}")

    # Calls are spread over the servers

    def _restart(self, now_ns: int) -> None:
        self._runs.clear()
        live: dict[str, dict[str, None]] = {}
        for (service, address), server in self._servers.items():
            if server.ended_ns < 0:
                live.setdefault(service, {})[address] = None
        # Only machines of the core that know the name.
        known = [(service, found) for (machine, service), found in self._known.items() if machine in self._core]
        same = all(dict.fromkeys(found) == live.get(service, {}) for service, found in known)
        self._agreed = bool(known) and same and now_ns >= self._healed_ns

    @on("kuafu.rpc_run")
    def _on_rpc_run(self, now_ns: int, fact: protocols.RpcRun) -> None:
        if self._agreed:
            self._runs[fact.server] = self._runs.get(fact.server, 0) + 1

    def _evaluate_spread(self, now_ns: int) -> None:
        if not self._agreed or len(self._even) != 1:
            return
        live = [address for (_, address), server in self._servers.items() if server.ended_ns < 0]
        runs = sum(self._runs.values())
        if len(live) < 2 or runs < _ENOUGH * len(live):
            return
        mean = runs / len(live)
        for address in live:
            self.evaluated += 1
            share = self._runs.get(address, 0)
            if not mean <= share * _TOLERANCE <= mean * _TOLERANCE**2:
                self.violate(now_ns, f"{address} has run {share} of {runs} calls that {len(live)} servers share")

    # All servers are found

    def _evaluate_listed(self, now_ns: int, service: str, address: str) -> None:
        """Check that a server still up at the convergence deadline is listed by all healthy resolvers."""
        server = self._servers[service, address]
        due_ns = max(server.since_ns, self._healed_ns) + self._bound_ns
        if server.ended_ns >= 0 or due_ns > now_ns or not self._in_core(address):
            return
        for (machine, known), addresses in self._known.items():
            if known != service or machine not in self._core:
                continue
            self.evaluated += 1
            if address not in addresses and not self._recoverable.explain_rejection():
                lived_s = (now_ns - server.since_ns) / 1e9
                self.violate(
                    now_ns, f"{machine} does not list {address} under {service}, which has lived {lived_s:.1f} s"
                )

    def at_end(self, now_ns: int) -> None:
        """Check that all live servers are discovered and share the load."""
        self._evaluate_spread(now_ns)
        for service, address in self._servers:
            self._evaluate_listed(now_ns, service, address)
