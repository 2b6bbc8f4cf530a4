"""``rpc`` load: processes call each other, to study connections, flow control, balancing and discovery.

Each caller has its own port. It calls either a fixed random set of servers in round-robin order, or a service by name. A
server has one thread, and answers calls one at a time. With more than ``counted_above`` machines nothing is sent; the
load only counts the connections that the same random choices would open. A test checks that this count matches the
simulation.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from feitian_sim.hardware import Daemon, Machine
from feitian_sim.hardware.release import ORIGINAL
from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import Owner, ScenarioError, Simulation
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall, Need, ServiceCaller
from feitian_sim.kuafu.address import TcpAddress
from feitian_sim.nuwa.discovery import Registration, format_service_directory
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.admission import Admission, AdmissionConfig, Reason
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import OperationDropped
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.rpc.config import Processes, RpcLoad
from feitian_sim.workloads.rpc.facts import (
    Called,
    ConnectionsCounted,
    InboxFilled,
    RpcEnded,
    RpcRun,
    RpcStarted,
    ServerHeld,
    ServerMoved,
    ServerStarted,
    ServerStopped,
)

RPC_ROLE = "rpc.server"
_MAX_SERVERS = 100_000
CALL = Need("read", "pangu://cell/rpc")


@dataclass(frozen=True, slots=True)
class RpcRequest:
    """A request of this size; ``number`` is unique within its load."""

    wire_bytes: int
    number: int = 0


@dataclass(frozen=True, slots=True)
class RpcReply:
    """A reply of this size to the request with this number."""

    wire_bytes: int
    number: int = 0


class RpcServer:
    """A single-threaded RPC server process, across restarts."""

    def __init__(self, load: RpcProcesses, machine: Machine, port: int, name: str) -> None:
        self._load = load
        self.machine = machine
        self.name = name
        self._port = port
        self.address = str(TcpAddress(machine.name, port))
        self._credential = load.identities.issue_for_module(f"rpc.{load.name}", machine.name)
        self.max_bytes = 0
        self.served = 0
        self.registration: Registration | None = None
        self._leaving = False
        self.daemon = Daemon(machine, f"{load.name}/{name}@{machine.name}", RPC_ROLE, self._boot)
        # It is not part of the platform, so no deployment would install it.
        self.daemon.release = ORIGINAL
        self.daemon.start()

    def _boot(self, owner: Owner) -> None:
        self._owner = owner
        admission = self._load.config.admission or AdmissionConfig(drop_expired="never")
        meter = open_meter(self._load.sim, "rpc_server", self.daemon.name, 1, owner)
        self._thread = Admission(self._load.sim, admission, 1, self._start, self._drop, meter)
        self._unanswered_bytes = 0
        self.endpoint: Endpoint = self._load.kuafu.open_endpoint(owner, self.machine, self._port, self._credential)
        self.endpoint.serve(RpcRequest, self._serve, CALL, once=True)
        if self._load.config.discovery is not None and self._load.started:
            self.register()

    def register(self) -> None:
        """Register under the service's name, and re-register with a new session whenever the session ends."""
        self._leaving = False
        self._load.emit_server(self, self._owner)
        self._enter()

    def _enter(self) -> None:
        if self._owner.alive and not self._leaving:
            self.registration = self._load.register(self._owner, self, self._enter)

    def leave(self, after_ns: int) -> None:
        """Deregister from service discovery, and stop the process after ``after_ns``."""
        self.daemon.autostart = False
        if self.registration is None:
            # It has never started: its machine has been down.
            return
        self._leaving = True
        self._load.emit_stopped(self, serves=True)
        self.registration.withdraw()
        self._owner.call_later(after_ns, self.daemon.kill)

    def _serve(self, call: IncomingCall) -> None:
        self._unanswered_bytes += call.request.size_bytes
        self._load.emit_run(self, call, self._unanswered_bytes)
        self.max_bytes = max(self.max_bytes, self.endpoint.held_bytes)
        if self._load.config.service is None:
            self._answer(call)
        else:
            self._thread.submit(call, call.deadline_ns)

    def _start(self, call: IncomingCall) -> None:
        load = self._load
        assert load.config.service is not None, "a queue without a service time"
        self._owner.call_later(load.config.service.sample(load.service_stream), self._on_served, call, load.sim.now)

    def _on_served(self, call: IncomingCall, started_ns: int) -> None:
        self._answer(call)
        self._thread.finish(started_ns)

    def _drop(self, call: IncomingCall, reason: Reason) -> None:
        self._unanswered_bytes -= call.request.size_bytes
        if reason == "expired":
            call.expire()
        else:
            call.shed()
            call.fail("the server is overloaded")

    def _answer(self, call: IncomingCall) -> None:
        self.served += 1
        self._unanswered_bytes -= call.request.size_bytes
        call.reply(RpcReply(self._load.config.reply_size, call.message.number))


class RpcProcesses:
    """One load of callers and servers."""

    def __init__(self, config: RpcLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._context = context
        self.sim: Simulation = context.sim
        self.kuafu, self.identities = context.kuafu, context.identities
        self.service_stream = context.stream(self.name, "servers", "service")
        self._datacenter = context.datacenter
        config = self.config
        self._server_places = self._place_processes(config.servers, self._datacenter.machines)
        caller_machines = self._datacenter.machines if config.clients_on is None else context.client_machines
        self._caller_places = self._place_processes(config.callers, caller_machines)
        self._servers: list[RpcServer] = []
        self.started = False
        self._requested = 0
        self._driver: LoadDriver | None = None
        above = config.counted_above
        self.counted = above is not None and len(context.datacenter.machines) > above
        if self.counted:
            return
        if config.discovery is not None:
            self._nuwa = context.cell(NuwaCell)
            self._nuwa.make(format_service_directory(config.discovery.service))
        # Each server that moves gets a port of its own.
        self._port = context.ports(_MAX_SERVERS)
        self._caller_port = context.ports(len(self._caller_places))
        for number, machine in enumerate(self._server_places):
            self._servers.append(self._make_server(machine, number))
        self._callers = [self._make_caller(machine, number) for number, machine in enumerate(self._caller_places)]
        self._targets = [self._choose_targets(number) for number in range(len(self._callers))]
        self._turns = [0] * len(self._callers)
        outstanding = config.outstanding
        self._driver = LoadDriver(
            context,
            self.name,
            self._start,
            workers=None if outstanding is None else outstanding * len(self._callers),
            arrival=config.arrival,
            curve=context.curve(config),
            think=config.think,
            stop_ns=config.stop,
        )
        self.sim.final_probes += (self._emit_servers, self._driver.emit_account)

    def _place_processes(self, processes: Processes, default: tuple[Machine, ...]) -> list[Machine]:
        names = processes.machines
        machines = default if names is None else [self._datacenter.machine(name) for name in names]
        return [machine for machine in machines for _ in range(processes.per_machine)]

    def _make_server(self, machine: Machine, number: int) -> RpcServer:
        return RpcServer(self, machine, self._port + number, f"server-{number}")

    def _make_caller(self, machine: Machine, number: int) -> ServiceCaller:
        owner = self.sim.owner(f"load.{self.name}.caller-{number}")
        credential = self.identities.issue_for_user(f"{self.name}-{number}")
        endpoint = self.kuafu.open_endpoint(owner, machine, self._caller_port + number, credential)
        discovery = self.config.discovery
        return ServiceCaller(
            endpoint,
            self._nuwa.agent(machine).resolver if discovery is not None else None,
            self._context.stream(self.name, f"caller-{number}", "retry"),
            balance="round-robin" if discovery is None else discovery.balance,
            prefers_own_zone=False,
            retry=self.kuafu.config.retry,
        )

    def _draw_servers(self, number: int) -> list[int]:
        """Return a random set of distinct server numbers for a caller, excluding servers on its own machine."""
        here = self._caller_places[number]
        others = [server_number for server_number, machine in enumerate(self._server_places) if machine is not here]
        if not others:
            raise ScenarioError(f"load {self.name!r}: the caller on {here.name} finds no server on another machine")
        stream = self._context.stream(self.name, f"caller-{number}", "servers")
        chosen: list[int] = []
        for _ in range(min(self.config.fanout, len(others))):
            position = int(stream.uniform() * len(others))
            # The last element replaces the drawn one, so each is drawn at most once at the cost of one move.
            others[position], others[-1] = others[-1], others[position]
            chosen.append(others.pop())
        return chosen

    def _choose_targets(self, number: int) -> Sequence[str]:
        if self.config.discovery is not None:
            return (f"nuwa://cell/{self.config.discovery.service}",)
        return tuple(self._servers[server_number].address for server_number in self._draw_servers(number))

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        if self.counted:
            self._count()
            return
        assert self._driver is not None, "it was set up"
        if self.config.discovery is not None:
            self.started = True
            self._oldest = 0
            for server in self._servers:
                # A server whose machine is down registers when it boots.
                if server.daemon.alive:
                    server.register()
            if self.config.discovery.move_every is not None:
                self.sim.call_later(self.config.discovery.move_every, self._move)
        self.sim.call_at(self.config.start, self._driver.start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return [] if self._driver is None else self._driver.check()

    # Calls

    def _start(self, worker: int, ended: Ended) -> None:
        number = worker % len(self._callers)
        targets = self._targets[number]
        target = targets[self._turns[number] % len(targets)]
        self._turns[number] += 1
        config = self.config
        assert self._driver is not None, "only the load driver starts calls"
        started_ns = self.sim.now
        if not self._caller_places[number].up:
            # The caller's machine is down.
            self.sim.emit(OperationDropped(self.name, worker, "call", "the caller's machine is down"))
            ended(False)
            return
        ended = self._driver.track_unfinished(Called.kind, "measured" if config.measured else "background", ended)
        self._requested += 1
        is_large = config.large is not None and self._requested % config.large.every == 0
        requested = RpcRequest(config.large.size if is_large else config.request_size, self._requested)  # type: ignore[union-attr]
        self.sim.trace(RpcStarted, self.name, requested.number, started_ns + config.deadline)
        self._callers[number].call(
            target,
            requested,
            config.deadline,
            partial(self._on_reply, target, requested.number, started_ns, ended),
            partial(self._on_error, target, requested.number, started_ns, ended),
            repeatable=config.idempotent,
        )

    def emit_run(self, server: RpcServer, call: IncomingCall, held_bytes: int) -> None:
        """Report to checkers that a request is being served. ``held_bytes``: the server's unanswered bytes."""
        if self.sim.facts.wants(RpcRun):
            self.sim.emit(RpcRun(self.name, call.message.number, server.address, self.config.idempotent))
        if self.sim.facts.wants(InboxFilled):
            max_bytes = self.kuafu.config.inbox
            self.sim.emit(InboxFilled(server.address, call.request.size_bytes, held_bytes, max_bytes))

    def _emit_end(self, number: int, started_ns: int, error: str, answered: int) -> None:
        if self.sim.facts.wants(RpcEnded):
            late_ns = self.sim.now - started_ns - self.config.deadline
            self.sim.emit(RpcEnded(self.name, number, error, answered, late_ns))

    def _on_reply(self, target: str, number: int, started_ns: int, ended: Ended, reply: RpcReply) -> None:
        self._emit_end(number, started_ns, "", reply.number)
        self.sim.emit(Called(self.name, target, started_ns, "", self.config.measured))
        ended(True)

    def _on_error(self, target: str, number: int, started_ns: int, ended: Ended, error: CallError) -> None:
        self._emit_end(number, started_ns, error.kind, 0)
        self.sim.emit(Called(self.name, target, started_ns, error.kind, self.config.measured))
        ended(False)

    def _emit_servers(self) -> None:
        for server in self._servers:
            self.sim.emit(ServerHeld(self.name, f"{server.machine.name}/{server.name}", server.max_bytes, server.served))

    # Discovery

    def emit_server(self, server: RpcServer, owner: Owner) -> None:
        """Report to checkers that a server is registering, and arrange to report its death."""
        if self.sim.facts.wants(ServerStarted):
            assert self.config.discovery is not None, "a server registers only with service discovery"
            discovery = self.config.discovery
            self.sim.emit(ServerStarted(discovery.service, server.address, discovery.balance))
            owner.on_death(lambda: self.emit_stopped(server, serves=False))

    def emit_stopped(self, server: RpcServer, *, serves: bool) -> None:
        """Report to checkers that a server left service discovery; ``serves``: whether it still answers."""
        if self.sim.facts.wants(ServerStopped):
            assert self.config.discovery is not None, "only who was found by name can be found no more"
            self.sim.emit(ServerStopped(self.config.discovery.service, server.address, serves))

    def register(self, owner: Owner, server: RpcServer, again: Callable[[], object]) -> Registration:
        """Open a session for a server process and register it; ``again()`` is called when the session is over."""
        assert self.config.discovery is not None, "a server registers only with service discovery"
        client = self._nuwa.client(owner, server.machine, f"{self.name}/{server.name}", is_of_workload=True)
        registration = Registration(client, self.config.discovery.service, server.name, server.address)
        client.on_session_end.append(again)
        client.open(registration.register)
        return registration

    def _move(self) -> None:
        """Stop the oldest server, and start another on the next machine that is in service."""
        discovery = self.config.discovery
        assert discovery is not None, "only servers that are found by name move"
        assert discovery.move_every is not None, "they move at intervals"
        old = self._servers[self._oldest]
        self._oldest += 1
        machines = self._datacenter.machines
        following = (machines[(old.machine.index + step) % len(machines)] for step in range(1, len(machines)))
        target = next((machine for machine in following if not machine.is_switched_off), old.machine)
        self._servers.append(self._make_server(target, len(self._servers)))
        self.sim.emit(ServerMoved(self.name, old.machine.name, target.name))
        old.leave(discovery.grace_period)
        self.sim.call_later(discovery.move_every, self._move)

    # Counting

    def _count(self) -> None:
        """Count the connections that the calls need: per process pair, or per machine pair with proxies."""
        proxies = self.kuafu.config.proxies
        pairs: dict[tuple[int, int], None] = {}
        here: dict[int, int] = {}
        for number, machine in enumerate(self._caller_places):
            for server in self._draw_servers(number):
                peer = self._server_places[server]
                low, high = sorted((machine.index, peer.index))
                pair = (low, high) if proxies else (number, server)
                if pair not in pairs:
                    pairs[pair] = None
                    for end in (machine.index, peer.index):
                        here[end] = here.get(end, 0) + 1
        self.sim.emit(ConnectionsCounted(self.name, len(pairs), max(here.values(), default=0)))
