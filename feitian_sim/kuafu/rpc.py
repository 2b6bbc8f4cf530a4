"""Kuafu in a data centre: all proxies, open ports and connections."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import partial

from feitian_sim.hardware import Daemon, DataCenter, Flow, Machine
from feitian_sim.hardware.network.topology import Station
from feitian_sim.hardware.release import Release
from feitian_sim.kernel import Owner, SimulatedError, Simulation, Unfinished, noop
from feitian_sim.kernel.tracing.causes import CausalSimulation
from feitian_sim.kuafu.address import TcpAddress
from feitian_sim.kuafu.call import CallError, Envelope, ErrorKind, PendingCall, Request, Response
from feitian_sim.kuafu.call_trace import CallTracingEndpoint
from feitian_sim.kuafu.causes import CausalConnectionEnd, CausalEndpoint
from feitian_sim.kuafu.config import KuafuConfig
from feitian_sim.kuafu.connection import Connection, ConnectionEnd
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.kuafu.facts import (
    CallMade,
    CallsAnswered,
    ConnectionClosed,
    ConnectionOpened,
    Connections,
    EnvelopeLeft,
    MessageReceived,
    MessageSent,
    MethodTotals,
    ReleaseTotals,
    ReplySent,
    RequestAdmitted,
    ServiceTotals,
)
from feitian_sim.kuafu.faulty_endpoint import FaultyEndpoint, ReleaseErrors
from feitian_sim.kuafu.guard import Credential, Guard, Need
from feitian_sim.kuafu.keepalive import Keepalive
from feitian_sim.kuafu.measured_endpoint import MeasuredEndpoint
from feitian_sim.kuafu.message_trace import MessageTracingEndpoint
from feitian_sim.kuafu.messages import RESET_BYTES
from feitian_sim.kuafu.method_stats import Method, ServiceCounters, format_method_name
from feitian_sim.kuafu.one_sided import OneSidedConnections
from feitian_sim.kuafu.open_connections import OpenConnections
from feitian_sim.kuafu.proxy import Proxy
from feitian_sim.kuafu.sequence_trace import SequenceTracingEndpoint
from feitian_sim.kuafu.trace import TracedConnectionEnd, TracedEndpoint

PROXY_ROLE = "kuafu.proxy"


class AddressInUse(SimulatedError):
    """A live process already listens at the port."""


def _with_mixin(mixin: type[Endpoint], base: type[Endpoint]) -> type[Endpoint]:
    """Return an endpoint class that adds the behaviour of ``mixin`` to ``base``."""
    if base is Endpoint:
        return mixin
    return type(mixin.__name__.removesuffix("Endpoint") + base.__name__, (mixin, base), {"__slots__": ()})


class Kuafu:
    """The RPC layer of one simulation. ``guard`` authenticates and authorizes every call."""

    def __init__(self, sim: Simulation, datacenter: DataCenter, guard: Guard, config: KuafuConfig | None = None) -> None:
        self.sim = sim
        self.guard = guard
        self.config = config = config or KuafuConfig()
        self._datacenter = datacenter
        self._has_zones = len(datacenter.config.zone_names) > 1
        self.socket_ns = config.socket if config.proxies else 0
        self.bulk_above = config.bulk_above
        self.max_message_size = config.max_message_size
        self.idle_ns = config.idle
        self.inline_ns = config.guard_inline
        self.inbox_bytes = config.inbox
        self.network = datacenter.network
        self.messenger = datacenter.network.messenger
        self.carry = self.messenger.carry
        #: Classes of endpoints and connection ends: traced ones only if their facts have a subscriber.
        self._endpoint_class: type[Endpoint] = TracedEndpoint if sim.facts.wants(RequestAdmitted) else Endpoint
        if datacenter.measured:
            self._endpoint_class = _with_mixin(MeasuredEndpoint, self._endpoint_class)
        self.end_class: type[ConnectionEnd] = TracedConnectionEnd if sim.facts.wants(EnvelopeLeft) else ConnectionEnd
        if isinstance(sim, CausalSimulation):
            self._endpoint_class, self.end_class = _with_mixin(CausalEndpoint, self._endpoint_class), CausalConnectionEnd
            sim.final_probes.append(self._explain_open_calls)
        if sim.facts.wants(MessageSent):
            self._endpoint_class = _with_mixin(SequenceTracingEndpoint, self._endpoint_class)
        if sim.facts.wants(CallMade):
            self._endpoint_class = _with_mixin(CallTracingEndpoint, self._endpoint_class)
        if sim.facts.wants(MessageReceived) or sim.facts.wants(ReplySent):
            self._endpoint_class = _with_mixin(MessageTracingEndpoint, self._endpoint_class)
        self._faulty_class = _with_mixin(FaultyEndpoint, self._endpoint_class)
        datacenter.network.connection_owners.append(self)
        self.keepalive = Keepalive(datacenter.network, config.keepalive)
        datacenter.on_change(self._review)
        #: The permission that each message class needs, as stated by its servers.
        self.needs: dict[type, Need] = {}
        self.proxies_by_address: dict[str, Proxy] = {}
        #: The processes whose replies are lost, once for each fault on them.
        self.losing_replies: list[Daemon] = []
        #: How many replies each of them has lost, by its name.
        self.lost_replies: Counter[str] = Counter()
        #: Faults that see each call as it arrives. One that returns True must deliver the call or turn it away.
        self.interceptors: list[Callable[[Request], bool]] = []
        #: The number of these faults by the name of the machine whose calls they may take.
        self.intercepted: Counter[str] = Counter()
        #: What waits behind a call that a fault has stalled, by the sender's incarnation and the receiver's address.
        self.stalled: dict[tuple[int, str], list[Envelope]] = {}
        #: See :meth:`Endpoint.subscribe`.
        self.disorder_tolerant_classes: set[type] = set()
        self.last_number = 0
        self._incarnations = 0
        self._endpoints: dict[str, Endpoint] = {}
        #: The endpoints that may have calls in progress, by incarnation: each registers itself on its first call.
        self.callers: dict[int, Endpoint] = {}
        self._methods: dict[type, Method] = {}
        #: By class of request, the time that it takes a receiving thread beyond ``cpu_per_message``.
        self.extra_cpu_ns: dict[type, int] = {}
        self._counters: dict[str, ServiceCounters] = {}
        self._errors: dict[Release, ReleaseErrors] = {}
        # Owner of messages on the wire: the death of a process does not cancel what it has sent.
        self.wire = sim.owner("kuafu")
        #: Callbacks for a lost connection and for a note that was denied: notes may be lost without a trace.
        self.on_loss: list[Callable[[], object]] = []
        self.open_connections = OpenConnections(sim, config.idle)
        self.one_sided = OneSidedConnections(datacenter.network)
        machines = (*datacenter.machines, *datacenter.client_machines) if config.proxies else ()
        #: The proxies of all machines by index; without ``config.proxies`` those of all ports.
        self.proxies = [Proxy(self, machine, number, machine.name) for number, machine in enumerate(machines)]
        self.daemons = [
            Daemon(proxy.machine, f"{PROXY_ROLE}@{proxy.machine.name}", PROXY_ROLE, proxy.boot_daemon)
            for proxy in self.proxies
        ]
        for daemon in self.daemons:
            daemon.start()
        sim.probes.append(self._sample)
        sim.final_probes.append(self._emit_totals)

    # Ports

    def open_endpoint(self, owner: Owner, machine: Machine, port: int, credential: Credential) -> Endpoint:
        """Open ``port`` of ``machine`` for a process. Raises :class:`AddressInUse`."""
        address = str(TcpAddress(machine.name, port))
        existing = self._endpoints.get(address)
        if existing is not None and existing.alive:
            raise AddressInUse(f"{address} is held by a live process")
        proxy = self.proxies_by_address.get(address) or self.ensure_proxy(address)
        if not self.config.proxies:
            proxy.boot(owner)
        release = machine.release_of(owner)
        endpoint_class = self._faulty_class if release.mistreats_messages else self._endpoint_class
        endpoint = endpoint_class(self, owner, proxy, address, credential)
        endpoint.release = release
        self._endpoints[address] = proxy.endpoints[address] = endpoint
        owner.on_death(lambda: self._shut(endpoint))
        return endpoint

    def allocate_incarnation(self) -> int:
        """Return a new incarnation number, which distinguishes a process from earlier ones at its address."""
        self._incarnations += 1
        return self._incarnations

    def ensure_proxy(self, address: str) -> Proxy:
        """Return the proxy for an address: one per machine, or one per process if shared proxies are off."""
        proxy = self.proxies_by_address.get(address)
        if proxy is None:
            machine = self._datacenter.machine(TcpAddress.parse(address).machine)
            if self.config.proxies:
                proxy = self.proxies[machine.index]
            else:
                proxy = Proxy(self, machine, len(self.proxies), address)
                self.proxies.append(proxy)
            self.proxies_by_address[address] = proxy
        return proxy

    def select_in_zone(self, machine: Machine, addresses: Sequence[str]) -> Sequence[str]:
        """Return the addresses in the zone of ``machine``; all of them if it has none, or if there are no zones."""
        if not self._has_zones:
            return addresses
        find = self._datacenter.machine
        return [
            address for address in addresses if find(TcpAddress.parse(address).machine).zone == machine.zone
        ] or addresses

    def process_at(self, address: str) -> Endpoint | None:
        """The process that listens at an address now."""
        return self._endpoints.get(address)

    def arrive(self, request: Request) -> None:
        """Deliver what a proxy has received, unless a fault takes it."""
        if self.stalled and (behind := self.stalled.get((request.caller.incarnation, request.address))):
            behind.append(request)
        elif not (self.interceptors and request.number and any(takes(request) for takes in self.interceptors)):
            self.deliver(request)

    def return_answer(self, response: Response) -> None:
        """Deliver an answer that the caller's proxy has received, unless it must wait behind a stalled call."""
        caller = response.request.caller
        if self.stalled and (behind := self.stalled.get((response.incarnation, caller.address))):
            behind.append(response)
        else:
            caller.receive_answer(response)

    def tolerates_disorder(self, envelope: Envelope) -> bool:
        """Return whether a fault of this run may duplicate or reorder a message as if it were a datagram."""
        return self.messenger.injector is not None and type(envelope.message) in self.disorder_tolerant_classes

    def deliver(self, request: Request) -> None:
        """Deliver a request or one-way message to its endpoint; a request fails if no process listens there."""
        endpoint = self._endpoints.get(request.address)
        if endpoint is not None:
            endpoint.receive(request)
        elif request.number:
            self.turn_away(request, "refused")

    def turn_away(self, request: Request, kind: ErrorKind) -> None:
        """Answer a call that has reached no process with an error of this kind."""
        request.end.other.answer(Response(request, None, CallError(kind, request.address), RESET_BYTES))

    def _shut(self, endpoint: Endpoint) -> None:
        if self._endpoints.get(endpoint.address) is endpoint:
            del self._endpoints[endpoint.address], endpoint.proxy.endpoints[endpoint.address]
        self.callers.pop(endpoint.incarnation, None)
        endpoint.die()

    def get_method(self, kind: type) -> Method:
        """The counters of a message class."""
        method = self._methods.get(kind)
        if method is None:
            method = self._methods[kind] = Method(format_method_name(kind))
        return method

    def get_counters(self, service: str) -> ServiceCounters:
        """Return the running totals of a service, such as ``ots``."""
        return self._counters.get(service) or self._counters.setdefault(service, ServiceCounters(service))

    def get_release_errors(self, release: Release) -> ReleaseErrors:
        """Return the error counters of a software release."""
        return self._errors.setdefault(release, ReleaseErrors())

    # Authentication

    def log_in(self, end: ConnectionEnd, endpoint: Endpoint) -> None:
        """At the caller: answer the connection's challenge when a process uses the connection for the first time."""
        proof, cpu_ns = self.guard.answer_challenge(endpoint.credential, end.connection.nonce)
        end.proofs[endpoint.incarnation] = proof
        if cpu_ns:
            # The message waits for the signature, which costs CPU time.
            proxy = end.near
            proxy.free_ns = max(proxy.free_ns, self.sim.now) + cpu_ns

    def authenticate(self, end: ConnectionEnd, caller: Endpoint, proof: bytes, machine: Machine) -> str:
        """At the server: check the caller's proof. Returns the reason for a rejection, or an empty string."""
        subject = caller.credential.subject
        verdict = self.guard.authenticate(subject, end.connection.nonce, proof)
        if not verdict.reason:
            end.proofs[caller.incarnation] = None
        if verdict.cpu_ns:
            machine.cpu.submit(verdict.cpu_ns, self.wire, noop)
        return verdict.reason

    # Connections

    def carry_bulk(self, end: ConnectionEnd, envelope: Envelope) -> None:
        """Send a large message as a separate bulk flow, which ends if the connection is closed."""
        flows = end.connection.flows

        def deliver(flow: Flow) -> None:
            flows.pop(flow, None)
            end.on_arrival(envelope)

        def fail(flow: Flow, _reason: str) -> None:
            flows.pop(flow, None)
            end.on_lost(envelope)

        flow = self._datacenter.network.transfer(
            end.machine,
            end.peer,
            envelope.size_bytes,
            traffic_class="online",
            owner=self.wire,
            on_done=deliver,
            on_fail=fail,
        )
        flows[flow] = None

    def clean_path_ns(self, machine: Machine, peer: Machine) -> int:
        """Return the latency of an empty TCP segment to the peer, or 0 if the path has a fault."""
        if not self.is_path_healthy(machine, peer):
            return 0
        return self._datacenter.network.compute_message_latency_ns(machine, peer, RESET_BYTES)

    def describe_obstacle(self, machine: Machine, peer: Machine) -> str:
        """Return the partition or link that blocks messages to the peer; empty if there is none."""
        return self._datacenter.network.describe_obstacle(machine, peer)

    def is_relaying(self, machine: Machine) -> bool:
        """Whether the machine's proxy passes messages on, or none is needed; ground truth, for measurement only."""
        return not self.config.proxies or self.proxies[machine.index].is_relaying

    def is_path_healthy(self, machine: Machine, peer: Machine) -> bool:
        """Whether the peer is up and the path to it has no fault."""
        network = self._datacenter.network
        return network.reachable(machine, peer) and not network.impaired(machine, peer)

    def on_connected(self, connection: Connection) -> None:
        """Mark a connection as open after a successful handshake."""
        if connection.open:
            # Both ends have sent a SYN.
            return
        connection.open = True
        if connection.ends[0].is_known:
            self.open_connections.add(connection)
        near, far = connection.ends
        self.sim.trace(ConnectionOpened, near.machine.name, far.machine.name)

    def close(self, connection: Connection, reason: str) -> None:
        """Close a connection. The caller is responsible for failing any RPCs still pending on it."""
        if connection.broken:
            return
        connection.broken = True
        connection.plain = False
        self.open_connections.remove(connection)
        self.one_sided.remove(connection)
        while connection.flows:
            flow, _ = connection.flows.popitem()
            flow.cancel()
        for end in connection.ends:
            ends = end.near.ends
            if ends.get(end.far.index) is end:
                del ends[end.far.index]
        if connection.open:
            near, far = connection.ends
            self.sim.trace(ConnectionClosed, near.machine.name, far.machine.name, reason)
        if reason != "idle":
            for callback in self.on_loss:
                callback()

    def abort(self, connection: Connection, reason: ErrorKind) -> None:
        """Close a connection and immediately fail the pending calls at both ends."""
        self.close(connection, reason)
        for end in connection.ends:
            if reason == "refused":
                # An older call went over an earlier connection whose reset is still on its way. It may have run.
                self._fail_calls(end.near, end.far, "reset", connection.since_ns - 1)
            self._fail_calls(end.near, end.far, reason)

    def _abandon(self, end: ConnectionEnd, reason: str) -> None:
        """Close the connection of ``end``; only at this end if the other uses it and cannot learn of that."""
        connection = end.connection
        is_shared = end.ready and end.other.ready and end.is_known and end.other.is_known
        if not is_shared or not self.one_sided.is_separated(end):
            self.close(connection, reason)
            return
        connection.forgotten_by = end
        connection.plain = False
        end.ready = False
        del end.near.ends[end.far.index]
        self.open_connections.remove(connection)
        self.one_sided.add(end.other)
        for callback in self.on_loss:
            callback()

    def _reconcile(self) -> None:
        """Reset or share the one-sided connections of machines that are in contact again."""
        for end in self.one_sided.list_in_contact():
            # If both machines have opened a connection meanwhile, the later one remains.
            if end.connection.forgotten_by is not None or end.near.index in end.far.ends:
                self.close(end.connection, "reset")
                for pending in self._list_pending_calls(end.near, end.far):
                    pending.broken = True
            else:
                self.one_sided.remove(end.connection)
                end.far.ends[end.near.index] = end.other
                end.other.needs_own_syn = not end.connection.open

    def give_up(self, end: ConnectionEnd) -> None:
        """Reset a connection after one end has timed out waiting for the other."""
        was_one_sided = end.connection.is_one_sided
        self._abandon(end, "unreachable")
        self._fail_calls(end.near, end.far, "reset")
        if was_one_sided or end.connection.is_one_sided:
            return
        probe_ns = self.sim.now + self.config.keepalive
        if any(pending.until_ns > probe_ns for pending in self._list_pending_calls(end.far, end.near)):
            # Callers at the other end probe after the keepalive time, and learn that the connection is unknown here.
            self.wire.call_later(self.config.keepalive, self._fail_calls, end.far, end.near, "reset", self.sim.now)

    def cut(self, end: ConnectionEnd) -> None:
        """Handle the death of this end's proxy: local calls fail at once, remote ones when the TCP reset arrives."""
        self._abandon(end, "reset")
        if not end.machine.up:
            return
        self._fail_calls(end.near, end.far, "reset")
        if end.far is not end.near:
            report = partial(self._fail_calls, end.far, end.near, "reset")
            self.carry(end.machine, end.peer, RESET_BYTES, 0, 0, 0, report, ())

    def _fail_calls(self, near: Proxy, far: Proxy, reason: ErrorKind, until_ns: int | None = None) -> None:
        """Fail pending calls from proxy ``near`` to proxy ``far``; with ``until_ns``, only those made by then."""
        for pending in self._list_pending_calls(near, far):
            if until_ns is None or pending.since_ns <= until_ns:
                pending.caller.fail_call(pending.number, CallError(reason, pending.address))

    @staticmethod
    def _list_pending_calls(near: Proxy, far: Proxy) -> Iterator[PendingCall]:
        """The pending calls from one proxy's processes to another's."""
        for endpoint in [source for source in near.endpoints.values() if source.calls]:
            yield from [pending for pending in endpoint.calls.values() if pending.proxy is far]

    # Faults that break connections

    def has_connections(self, over: Callable[[Station, Station], bool]) -> bool:
        """See :class:`feitian_sim.hardware.network.network.ConnectionOwner`."""
        return any(over(connection.ends[0].machine, connection.ends[1].machine) for connection in self._present)

    def break_connections(self, over: Callable[[Station, Station], bool]) -> int:
        """See :class:`feitian_sim.hardware.network.network.ConnectionOwner`."""
        found = [candidate for candidate in self._present if over(candidate.ends[0].machine, candidate.ends[1].machine)]
        for connection in found:
            self.abort(connection, "reset")
        return len(found)

    def forget_connections(self, machine: Station, peers: Callable[[Station], bool]) -> int:
        """See :class:`feitian_sim.hardware.network.network.ConnectionOwner`."""
        ends = [
            end for candidate in self._present for end in candidate.ends if end.machine is machine and peers(end.peer)
        ]
        for end in ends:
            connection = end.connection
            connection.forgotten_by, connection.plain = end, False
            # Messages that wait at this end are never sent.
            end.ready = False
            if end.near.ends.get(end.far.index) is end:
                del end.near.ends[end.far.index]
                self.on_state_lost(end)
            self._fail_calls(end.near, end.far, "reset")
            # Callers at the other end probe after the keepalive time, and learn that the connection is unknown here.
            self.wire.call_later(self.config.keepalive, self._on_reset, end.other)
        return len(ends)

    def on_state_lost(self, end: ConnectionEnd) -> None:
        """Handle ``end`` losing its state: if it opened the connection, stop counting the connection as open."""
        if end is end.connection.ends[0]:
            self.open_connections.remove(end.connection)

    @property
    def _present(self) -> list[Connection]:
        """The open connections between different machines, excluding broken and half-open ones."""
        ends = [end for proxy in self.proxies for end in proxy.ends.values()]
        return [
            end.connection
            for end in ends
            if end.connection.ends[0] is end
            and end.connection.open
            and end.connection.plain
            and end.machine is not end.peer
        ]

    def disown(self, end: ConnectionEnd) -> None:
        """Send a TCP reset to ``end``, whose message reached a peer that has lost the connection's state."""
        self.carry(end.peer, end.machine, RESET_BYTES, 0, 0, 0, self._on_reset, (end,))

    def _on_reset(self, end: ConnectionEnd) -> None:
        """Close a half-open connection and fail the calls of ``end``, which has just detected that state."""
        if end.connection.broken:
            return
        newer = end.near.ends.get(end.far.index)
        until_ns = newer.connection.since_ns if newer is not None and newer is not end else None
        self.close(end.connection, "reset")
        self._fail_calls(end.near, end.far, "reset", until_ns)

    def _review(self, machine: Machine | None) -> None:
        if machine is None or machine.up:
            self._reconcile()
        self.callers = {number: endpoint for number, endpoint in sorted(self.callers.items()) if endpoint.calls}
        callers = list(self.callers.values())
        self.keepalive.review(call for endpoint in callers for call in list(endpoint.calls.values()))

    def _sample(self) -> None:
        if self.sim.facts.wants(Connections):
            self.sim.emit(Connections(len(self.open_connections), self.open_connections.maximum))
        if self.sim.facts.wants(CallsAnswered):
            methods = self._methods.values()
            calls, latency_ns = sum(method.answered for method in methods), sum(method.latency_ns for method in methods)
            self.sim.emit(CallsAnswered(calls, latency_ns))
        for service, totals in self._counters.items():
            self.sim.emit(ServiceTotals(service, totals.operations, totals.retries, totals.shed, totals.abandoned))

    def check(self) -> None:
        """Raise AssertionError if the flow-control credits of any connection do not balance."""
        for proxy in self.proxies:
            for end in proxy.ends.values():
                end.check()

    def _explain_open_calls(self) -> None:
        for endpoint in self._endpoints.values():
            if isinstance(endpoint, CausalEndpoint):
                endpoint.explain_open_calls()

    def _emit_totals(self) -> None:
        for method in sorted(self._methods.values(), key=_name):
            self.sim.emit(
                MethodTotals(
                    method=method.name,
                    calls=method.calls,
                    one_way=method.notes,
                    answered=method.answered,
                    failed=method.failed,
                    expired=method.expired,
                    sent_bytes=method.sent_bytes,
                    latency_ns=method.latency_ns,
                )
            )
        for release, errors in self._errors.items():
            totals = (errors.calls, errors.failed, errors.damaged, errors.unread)
            self.sim.emit(ReleaseTotals(release.module, release.version, *totals))
        for endpoint in self._endpoints.values():
            for call in endpoint.calls.values():
                self.sim.emit(Unfinished(MethodTotals.kind, call.method.name, "", call.since_ns, 1))


def _name(method: Method) -> str:
    return method.name
