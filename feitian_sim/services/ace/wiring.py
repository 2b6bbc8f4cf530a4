"""Assembles ACE: control servers, routers, the guest program of application VMs, and browsers."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND, ScenarioError, noop
from feitian_sim.kernel.names import join_names
from feitian_sim.kuafu import Endpoint, ServiceCaller
from feitian_sim.nuwa.discovery import format_service_directory
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.command_facts import CommandIssued
from feitian_sim.runtime.command_queue import CommandQueue
from feitian_sim.runtime.drain_commands import DrainCommands
from feitian_sim.runtime.health import Condition
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.named_servers import NamedServers
from feitian_sim.runtime.retry import OnError, OnReply
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.services.ace import messages as m
from feitian_sim.services.ace.backends import CellBackends, Content
from feitian_sim.services.ace.client import Browser
from feitian_sim.services.ace.config import AceConfig, ApplicationConfig
from feitian_sim.services.ace.control.fleet import Instances
from feitian_sim.services.ace.control.server import RECORDS, ControlContext, ControlServer
from feitian_sim.services.ace.page_steps import Backends
from feitian_sim.services.ace.ports import (
    CONTROL,
    CONTROL_ROLE,
    PROGRAM,
    ROUTER_PORT,
    ROUTER_ROLE,
    ROUTERS,
    format_pool_service,
)
from feitian_sim.services.ace.program import ApplicationProgram
from feitian_sim.services.ace.router.server import Router
from feitian_sim.services.common.startup import await_health
from feitian_sim.services.ecs.facts import WorkUnfinished
from feitian_sim.services.ecs.ports import HOST_ROLE
from feitian_sim.services.ecs.wiring import EcsCell

_USER = "ace"
_DEVELOPER_PORT = 8020
_CALL_NS = 5 * SECOND
#: Timeout for a router to drain its requests.
_DRAIN_NS = 120 * SECOND


@dataclass(frozen=True, slots=True)
class AceDependencies:
    """Dependencies of ACE: instances of ECS, and the services that pages use."""

    #: Makes a client of ECS for a process.
    ecs: Callable[[ServerProcess], Instances]
    #: Runs a callback as soon as instances can be created.
    when_ready: Callable[[Callable[[], object]], object]
    image: str
    #: vCPUs of each flavour.
    cores: Mapping[str, int]
    backends: Backends


class AceCell:
    """The ACE deployment in one cluster: its control servers, routers and guest program."""

    def __init__(self, context: CellContext, config: AceConfig, dependencies: AceDependencies) -> None:
        self._context = context
        self._sim = sim = context.sim
        self._nuwa = nuwa = context.cell(NuwaCell)
        self.config = config
        self._applications = {application.name: application for application in config.applications}
        # The control server first waits for ECS.
        self._election = context.election(CONTROL, "/ace/control/", config.session, starts_ready=False)
        nuwa.make(RECORDS)
        for application in config.applications:
            nuwa.make(format_service_directory(format_pool_service(application.name)))
        #: What runs in the instances of all applications.
        self.program = ApplicationProgram(self._applications, dependencies.backends, self._election.create_directory)
        parts = ControlContext(
            kuafu=context.kuafu,
            identities=context.identities,
            election=self._election,
            applications=config.applications,
            report_ns=config.report,
            image=dependencies.image,
            ecs=dependencies.ecs,
            when_ready=dependencies.when_ready,
        )
        self.controls = context.servers(
            CONTROL_ROLE,
            lambda machine, _: ControlServer(sim, machine, parts),
            leads=lambda server: server.term is not None,
        )
        cores = {application.name: dependencies.cores[application.flavour] for application in config.applications}
        self._names = NamedServers(nuwa, ROUTERS, config.session)
        self.routers = context.servers(ROUTER_ROLE, lambda machine, _: self._build_router(machine, cores))
        sim.probes.append(self._sample)
        context.at_inspection.append(self._emit_unfinished)
        # Applications that are serving, and callbacks waiting for the rest. An application without instances scales up on
        # its first request.
        self._serving = dict.fromkeys(
            [application.name for application in config.applications if not application.instances]
        )
        self._starting: dict[str, None] = {}
        self._waiting: dict[str, list[Callable[[], object]]] = {}
        #: Whether the objects, tables and databases that pages use are ready.
        self.has_content = True
        context.applications[HOST_ROLE] = self._find_hosts
        context.vacating[ROUTER_ROLE] = DrainCommands(ROUTER_ROLE, _vacate)
        context.at_start.append(self._schedule_releases)

    def _build_router(self, machine: Machine, cores: Mapping[str, int]) -> Router:
        router = Router(
            kuafu=self._context.kuafu,
            identities=self._context.identities,
            machine=machine,
            applications=self.config.applications,
            cores=cores,
            report_ns=self.config.report,
            resolver=self._nuwa.agent(machine).resolver,
            control=self._election.create_directory,
            names=self._names,
            serves=self._on_instance_healthy,
        )
        self._names.add(router.process)
        return router

    def _find_hosts(self) -> dict[str, list[str]]:
        """Return the machines that run instances now, by application."""
        found: dict[str, list[str]] = {}
        for machine, host in self._context.cell(EcsCell).hosts.items():
            for guest in host.guests.values():
                if guest.program is self.program:
                    application, _, _ = guest.settings
                    found.setdefault(application, []).append(machine)
        return found

    def _sample(self) -> None:
        leader = next((server.term for server in self.controls if server.term is not None), None)
        for reconciler in leader.reconcilers.values() if leader is not None else ():
            reconciler.sample()

    def inspect_health(self) -> Iterator[Condition]:
        """No application has lost capacity: instances that are added or replaced on purpose do not count (AC10)."""
        for term in filter(None, [server.term for server in self.controls]):
            for name, reconciler in term.reconcilers.items():
                yield Condition(
                    f"application {name}",
                    "has too few healthy instances",
                    reconciler.has_capacity,
                    code="too-few-instances",
                )

    def _emit_unfinished(self) -> None:
        """Emit, for checkers, work in progress. Any server can hold it up, as a router that finds no instance does."""
        ecs = self._context.cell(EcsCell)
        servers = list[Any]([*self.controls, *self.routers, *ecs.masters, *ecs.hosts.values()])
        machines = join_names([server.process.machine.name for server in servers if server.process.alive])
        for term in filter(None, [server.term for server in self.controls]):
            recorded = {f"i-{it.name}" for each in term.reconcilers.values() for it in each.record.instances}
            guests = [it.id for host in ecs.hosts.values() for it in host.guests.values() if it.record.user == _USER]
            found = [f"{name} runs, and ACE has forgotten it" for name in guests if name not in recorded]
            for text in found + [text for each in term.reconcilers.values() for text in each.list_unfinished()]:
                self._sim.emit(WorkUnfinished("ace", text, machines))

    # Releases

    def _schedule_releases(self) -> None:
        """Schedule the developer's request for each release."""
        machine = self._context.datacenter.setup_machine
        owner, credential = self._sim.owner("ace.developer"), self._context.identities.issue_for_user(_USER)
        if any(application.releases for application in self.config.applications):
            endpoint = self._context.kuafu.open_endpoint(owner, machine, _DEVELOPER_PORT, credential)
            finder = LeaderFinder(endpoint, self._election.create_directory(machine))
            for application in self.config.applications:
                queue = CommandQueue(owner, SECOND)
                for order in application.releases:
                    message = m.ReleaseVersion(application.name, order.version, endpoint.create_token())
                    self._sim.call_at(order.at, self._release, queue, finder, message)

    def _release(self, queue: CommandQueue, finder: LeaderFinder, message: m.ReleaseVersion) -> None:
        self._sim.trace(CommandIssued, f"ace application {message.application}", message.version)
        queue.submit(partial(finder.call, message, _CALL_NS), noop)

    # Interface for other packages

    def _on_instance_healthy(self, application: str) -> None:
        """A router has found a healthy instance of an application: wait for the others."""
        if application not in self._serving and application not in self._starting:
            self._starting[application] = None
            await_health(self._sim, partial(self._is_complete, application), partial(self._mark_serving, application))

    def _is_complete(self, application: str) -> bool:
        """Whether the control server and each running router have all initial instances that are still desired."""
        term = next((server.term for server in self.controls if server.term is not None), None)
        reconciler = None if term is None else term.reconcilers.get(application)
        if reconciler is None or not reconciler.has_capacity:
            return False
        count = min(reconciler.record.wanted, reconciler.config.instances)
        return all(router.pools[application].count_healthy() >= count for router in self.routers if router.process.alive)

    def _mark_serving(self, application: str) -> None:
        if application not in self._serving:
            self._serving[application] = None
            self._notify_ready()

    def on_content_written(self) -> None:
        """Record that the objects, tables and databases that pages use are ready."""
        self.has_content = True
        self._notify_ready()

    def _notify_ready(self) -> None:
        for application in list(self._waiting) if self.has_content else ():
            if application in self._serving:
                for then in self._waiting.pop(application):
                    then()

    def call_when_ready(self, application: str, then: Callable[[], object]) -> None:
        """Call ``then`` as soon as an application serves with all its instances, and its backends are ready."""
        self._waiting.setdefault(application, []).append(then)
        self._notify_ready()

    def get_application(self, name: str) -> ApplicationConfig:
        """An application by its name. Raises ScenarioError if there is none."""
        if name not in self._applications:
            raise ScenarioError(
                f"ace has no application {name} (applications: {', '.join(self._applications) or 'none'})"
            )
        return self._applications[name]

    def create_browser(self, endpoint: Endpoint, application: str, timeout_ns: int, *, name: str, load: str) -> Browser:
        """Create a browser in the process that owns ``endpoint``."""
        stream = self._sim.stream("ace.browser", name, "retry")
        caller = ServiceCaller(endpoint, self._names.prepare_resolver(endpoint.machine), stream)
        writing = self.get_application(application).writing
        return Browser(self._sim, caller, application, writing, timeout_ns, name=name, load=load)


def build(context: CellContext, config: AceConfig) -> AceCell:
    """Build ACE on top of ECS, and schedule the upload of the OSS objects that pages fetch."""
    ecs = context.cell(EcsCell)
    dependencies = AceDependencies(
        ecs=lambda process: ecs.create_client_for(process.endpoint, _USER, name=f"ace@{process.machine.name}"),
        when_ready=ecs.when_ready,
        image=next(iter(ecs.config.images)),
        cores={name: flavour.cores for name, flavour in ecs.config.flavours.items()},
        backends=CellBackends(context),
    )
    cell = AceCell(context, config, dependencies)
    ecs.programs[PROGRAM] = cell.program
    content = Content(context, config)
    cell.has_content = False
    context.at_start.append(lambda: content.prepare(cell.on_content_written))
    return cell


def _vacate(
    operator: Endpoint, machine: str, returns_to_service: bool, epoch: int, on_reply: OnReply, on_error: OnError
) -> None:
    """See :data:`~feitian_sim.runtime.drain_commands.Attempt`."""
    operator.call(
        f"tcp://{machine}:{ROUTER_PORT}", m.DrainRouter(returns_to_service, epoch), _DRAIN_NS, on_reply, on_error
    )
