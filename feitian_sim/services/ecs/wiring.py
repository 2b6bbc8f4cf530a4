"""Wiring of ECS: masters on different racks, a host process on every machine, and Fuxi, which picks hosts."""

from collections.abc import Generator, Iterator
from functools import cached_property, partial
from typing import Any

from feitian_sim.fuxi.job.description import ResourceConfig
from feitian_sim.fuxi.messages import Submitted
from feitian_sim.fuxi.service.description import ServiceDescription
from feitian_sim.fuxi.service.pins import encode_pins
from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.fuxi.worker.work import WorkContext
from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kuafu import Credential, Endpoint
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.client.initial_file import write_initial_file
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.drain_commands import DrainCommands
from feitian_sim.runtime.heartbeats import BeatTimes, Heartbeats
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry import OnError, OnReply
from feitian_sim.services.common.startup import Latch
from feitian_sim.services.ecs.client import InstanceClient
from feitian_sim.services.ecs.config import EcsConfig
from feitian_sim.services.ecs.history_program import HistoryProgram
from feitian_sim.services.ecs.host.guest import GuestNetwork
from feitian_sim.services.ecs.host.server import EcsHost, HostContext
from feitian_sim.services.ecs.master.host_pins import PINS_PATH
from feitian_sim.services.ecs.master.server import ELECTION, SERVICE, EcsMaster, MasterContext
from feitian_sim.services.ecs.messages import VacateHost
from feitian_sim.services.ecs.observer import ActiveMaster, HostObserver
from feitian_sim.services.ecs.paths import format_image_path
from feitian_sim.services.ecs.placement import resolve_policy
from feitian_sim.services.ecs.ports import FIRST_CLIENT_PORT, HOST_ROLE, MASTER_ROLE
from feitian_sim.services.ecs.program import InstanceProgram
from feitian_sim.services.ecs.programs import IdleProgram, LoadProgram

_USER = "ecs"
_HOSTS = "ecs-hosts"
_SCAN_NS = SECOND
#: After this time, loads start with the hosts that are available.
_GATHER_NS = 20 * SECOND


class EcsCell:
    """The ECS deployment in one cluster: its masters, hosts and guest programs."""

    #: See :class:`~feitian_sim.fuxi.service.pins.PinsWorkers`.
    pins_path = PINS_PATH

    def __init__(self, context: CellContext, config: EcsConfig) -> None:
        self._context = context
        self.config = config
        self._sim = sim = context.sim
        self._pangu, self._fuxi, nuwa = context.cell(PanguCell), context.cell(FuxiCell), context.cell(NuwaCell)
        #: Programs of instances by name; other subsystems add theirs.
        self.programs: dict[str, InstanceProgram] = {
            "idle": IdleProgram(),
            "load": LoadProgram(),
            "history": HistoryProgram(is_live=True),
            "fixed-history": HistoryProgram(is_live=False),
        }
        datacenter = context.datacenter
        self._election = context.election(SERVICE, ELECTION, config.session)
        nuwa.make(PINS_PATH, encode_pins({}))
        self._clients = 0
        network = GuestNetwork(context.kuafu, context.identities, nuwa)
        master_parts = MasterContext(
            kuafu=context.kuafu,
            identities=context.identities,
            election=self._election,
            config=config,
            policy=context.policy("ecs.placement", lambda: resolve_policy(config.placement)),
            machines={machine.name: machine for machine in datacenter.machines},
            host_resources=self._resources.compute_amounts(),
            programs=self,
            disk_zones=tuple(self._pangu.homes),
            pangu=lambda process, name: self._pangu.client_of(process.owner, process.machine, name),
            stream=lambda purpose: sim.stream("ecs.placement", "", purpose),
            on_term_change=lambda: self._heartbeats.review(),
            on_hosts_change=lambda: self.active_master.sample(sim),
        )
        self.masters = context.servers(
            MASTER_ROLE,
            lambda machine, _: EcsMaster(sim, machine, master_parts),
            leads=lambda master: master.term is not None,
        )
        self.active_master = ActiveMaster(datacenter, self.masters)
        host_parts = HostContext(
            datacenter=datacenter,
            kuafu=context.kuafu,
            identities=context.identities,
            config=config,
            leader=self.active_master,
            directory=self._election.create_directory,
            network=network,
            program=self.programs.__getitem__,
            pangu=lambda owner, machine, name: self._pangu.client_of(owner, machine, name),
        )
        self.hosts = {machine.name: EcsHost(sim, machine, host_parts) for machine in context.machines(HOST_ROLE)}
        times = BeatTimes(sim, config.hosts.heartbeat, _SCAN_NS, "ecs.heartbeat")
        self._heartbeats = Heartbeats(sim, times, self.active_master, context.machines(MASTER_ROLE), elide=True)
        datacenter.on_change(self._heartbeats.review)
        for host in self.hosts.values():
            host.heartbeats = self._heartbeats
            context.host(host.daemon)
        # The machines that are hosts or have been.
        self._opened: dict[str, EcsHost] = {}
        sim.probes.append(lambda: self.active_master.sample(sim))
        observer = HostObserver(datacenter, context.kuafu, self._opened)
        for host in self.hosts.values():
            # A restart ends a pause.
            host.process.on_start.append(partial(observer.check_reachability, host.machine))
        sim.final_probes.append(lambda: self.active_master.emit_places(sim))
        context.at_inspection.append(lambda: self.active_master.emit_hosts(sim, self.hosts.values(), config.hosts))
        context.at_inspection.append(lambda: self.active_master.emit_unfinished(sim, self.hosts.values()))
        self._ready = Latch()
        #: Calls its callback as soon as instances can be created.
        self.when_ready = self._ready.call_when_open
        self._has_images = False
        self._workers_started = 0
        self._fuxi.services.programs[HOST_ROLE] = self
        context.vacating[HOST_ROLE] = self.drains = DrainCommands(HOST_ROLE, self._vacate)
        self._finders: dict[Endpoint, LeaderFinder] = {}
        context.at_start.append(self._start)

    # Programs

    def is_live(self, program: str) -> bool:
        """See :class:`~.master.controller.Programs`."""
        return self.programs[program].is_live

    def list_names(self) -> Iterator[str]:
        """See :class:`~.master.controller.Programs`."""
        return iter(self.programs)

    # Hosts

    def _start(self) -> None:
        """Request hosts from Fuxi, and write the images to Pangu."""
        machine = self._context.datacenter.setup_machine
        owner = self._sim.owner("ecs.setup")
        self._count = self.config.hosts.count or len(self.hosts)
        role = {"instances": self._count, "resources": self._resources, "program": HOST_ROLE}
        service = ServiceDescription.model_validate({"name": _HOSTS, "user": _USER, "roles": {"host": role}})
        self._fuxi.client(machine, _USER, owner).submit_service(_HOSTS, service, self._on_submitted)
        self._sim.process(self._write_images(machine))

    @cached_property
    def _resources(self) -> ResourceConfig:
        """Resources of a host."""
        return self.config.hosts.resolve_resources(self._context.datacenter.config)

    def _on_submitted(self, answer: object) -> None:
        if not isinstance(answer, Submitted):
            raise ScenarioError(f"ecs: Fuxi rejects the hosts: {answer}")

    def run(self, context: WorkContext) -> None:
        """Make the machine of a newly started Fuxi worker an ECS host.

        See :class:`~feitian_sim.fuxi.service.program.WorkerProgram`.
        """
        amounts = self._resources.compute_amounts()
        host = self._opened[context.machine.name] = self.hosts[context.machine.name]
        host.open(context.owner, amounts["cpu"], amounts["memory"])
        self._workers_started += 1
        self._check_if_ready()

    def _write_images(self, machine: Machine) -> Generator[Any, Any]:
        pangu = self._pangu.client(machine, "ecs.images")
        for name, image in self.config.images.items():
            yield from write_initial_file(self._sim, pangu, format_image_path(name), image.size)
        self._has_images = True
        self._check_if_ready()
        self._sim.call_later(_GATHER_NS, self._check_if_ready, 1)

    def _check_if_ready(self, needed: int = 0) -> None:
        """Run the waiting callbacks once the images and the hosts are ready."""
        needed = needed or self._count
        if self._ready.is_open or not self._has_images or self._workers_started < needed:
            return
        # After a failure Fuxi may put two workers on one machine.
        if sum([host.held[0] for host in self._opened.values()]) < needed * self._resources.compute_amounts()["cpu"]:
            return
        # The hosts that have just come up must register first.
        self._ready.open(partial(self._sim.call_later, SECOND))

    def _vacate(
        self, operator: Endpoint, machine: str, returns_to_service: bool, epoch: int, on_reply: OnReply, on_error: OnError
    ) -> None:
        """See :data:`~feitian_sim.runtime.drain_commands.Attempt`."""
        finder = self._finders.get(operator)
        if finder is None:
            finder = self._finders[operator] = LeaderFinder(operator, self._election.create_directory(operator.machine))
        order = VacateHost(machine, returns_to_service, epoch)
        finder.call(order, 2 * self.config.hosts.evacuation_timeout, on_reply, on_error)

    # Interface for other packages

    def client(
        self, machine: Machine, user: str, *, name: str = "", load: str = "", credential: Credential | None = None
    ) -> InstanceClient:
        """A client process on a machine, which acts for a user. ``credential``: by default that of the user."""
        self._clients += 1
        name = name or f"{user}-{self._clients}"
        endpoint = self._context.kuafu.open_endpoint(
            self._sim.owner(f"ecs.client.{name}"),
            machine,
            FIRST_CLIENT_PORT + self._clients,
            credential or self._context.identities.issue_for_user(user),
        )
        return self.create_client_for(endpoint, user, name=name, load=load)

    def create_client_for(self, endpoint: Endpoint, user: str, *, name: str, load: str = "") -> InstanceClient:
        """Create a client that acts for ``user`` in the process that owns ``endpoint``."""
        directory = self._election.create_directory(endpoint.machine)
        return InstanceClient(self._sim, endpoint, directory, self.config, user=user, name=name, load=load)
