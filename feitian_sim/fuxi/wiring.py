"""Deploys Fuxi: FuxiMasters in different racks, and a Tubo and a worker runtime on every machine.

The cluster starts in a steady state: at time 0 the first FuxiMaster is the leader and all Tubos are registered with it,
without any messages being sent.
"""

from collections.abc import Generator, Iterator, Mapping
from typing import Any

from feitian_sim.fuxi.appmaster.application import Kinds
from feitian_sim.fuxi.client import FuxiClient
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.job.application import JobApplication
from feitian_sim.fuxi.job.data_program import Content
from feitian_sim.fuxi.machine_host import MachineHost
from feitian_sim.fuxi.master.context import MachineState
from feitian_sim.fuxi.master.hard_records import Recovered
from feitian_sim.fuxi.master.hard_state import APPS, DISABLED, EPOCH, DescriptionStore
from feitian_sim.fuxi.master.master import Master
from feitian_sim.fuxi.master.server import ELECTION, SERVICE, FuxiMasterContext, FuxiMasterServer
from feitian_sim.fuxi.observer.isolation import WorkerIsolation
from feitian_sim.fuxi.observer.losses import LossFilter
from feitian_sim.fuxi.observer.masters import ActiveMaster
from feitian_sim.fuxi.observer.sampling import Sampling
from feitian_sim.fuxi.operator import FuxiOperator
from feitian_sim.fuxi.packages.pangu_source import format_package_path
from feitian_sim.fuxi.ports import APPLICATION_ROLE, ENDED, FIRST_CLIENT_PORT, MASTER_ROLE, TUBO_ROLE, WORKER_ROLE
from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.scheduler.config import build_fairness_policy
from feitian_sim.fuxi.scheduler.scheduler import Place, Scheduler
from feitian_sim.fuxi.service.application import ServiceApplication
from feitian_sim.fuxi.service.shared import ServiceCell
from feitian_sim.fuxi.trace_facts import MachinesStatus
from feitian_sim.fuxi.tubo.environment import TuboContext
from feitian_sim.hardware import Machine
from feitian_sim.kernel import Owner
from feitian_sim.kernel.names import join_names
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.client.initial_file import write_initial_file
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.health import Condition
from feitian_sim.runtime.heartbeats import BeatTimes, Heartbeats
from feitian_sim.runtime.status_facts import WorkersStatus


def create_policies(context: CellContext) -> dict[str, Any]:
    """Create the scheduler's policies that are classes of the user's own; None for the others."""
    return {name: context.policy(f"fuxi.schedule.{name}") for name in ("fairness", "machine_choice", "preemption")}


class FuxiCell:
    """A Fuxi deployment. ``kinds``: the kinds of applications that it runs; by default jobs and services."""

    def __init__(self, context: CellContext, config: FuxiConfig, kinds: Kinds | None = None) -> None:
        config = config.adapt_to_cluster(context.datacenter.config)
        self._sim = sim = context.sim
        self._datacenter = datacenter = context.datacenter
        self._kuafu = context.kuafu
        self._pangu = context.find(PanguCell)
        self._identities = context.identities
        self.config = config
        #: What all services share; other subsystems add their programs to it.
        self.services = ServiceCell(config.services, context.programs, has_files=self._pangu is not None)
        #: The content of files of Pangu, by path, for jobs that run on data.
        self.contents: dict[str, Content] = {}
        self._policies = create_policies(context)
        self._kinds = kinds if kinds is not None else self._create_kinds(context)
        self._clients = 0
        self._heartbeats: list[Heartbeats] = []
        self._places = tuple(Place(machine.name, machine.rack_name) for machine in datacenter.machines)
        self._election = context.election(SERVICE, ELECTION, config.session)
        nuwa = context.cell(NuwaCell)
        self._prepare_nuwa(nuwa)
        parts = FuxiMasterContext(
            kuafu=self._kuafu,
            identities=self._identities,
            config=config,
            election=self._election,
            shelf=DescriptionStore(),
            core_of=self._create_core,
            on_turn=self._turn,
            on_change=self._observe,
            emit=LossFilter(sim).emit,
            pangu=self._pangu.client_of if self._pangu is not None else None,
        )
        self.masters = context.servers(MASTER_ROLE, lambda machine, number: FuxiMasterServer(sim, machine, number, parts))
        self.active_master = ActiveMaster(datacenter, self.masters)
        self.machines = tuple(self._create_host(machine, nuwa) for machine in datacenter.machines)
        beat = config.heartbeat
        times = BeatTimes(sim, beat.every, beat.scan, "fuxi.heartbeat")
        heartbeats = Heartbeats(sim, times, self.active_master, context.machines(MASTER_ROLE), elide=beat.elide)
        self._heartbeats.append(heartbeats)
        for host in self.machines:
            host.tubo.heartbeats = heartbeats
        datacenter.on_change(heartbeats.review)
        context.daemons += [daemon for host in self.machines for daemon in host.daemons]
        context.leaders[MASTER_ROLE] = lambda: self.serving_machine
        context.applications[WORKER_ROLE] = self._list_worker_machines
        context.applications[APPLICATION_ROLE] = self._find_master_machines
        names = config.resources.dimensions.names
        capacities = [self.compute_capacity(host.machine) for host in self.machines]
        self._sampling = sampling = Sampling(sim, self.active_master, self.machines, capacities, names)
        WorkerIsolation(datacenter, self._kuafu, nuwa.group, self.machines)
        self._start()
        sim.probes.append(sampling.sample)
        sim.final_probes += (sampling.emit_accounting, sampling.emit_open)
        context.at_inspection.append(self._emit_status)

    def _emit_status(self) -> None:
        term, config = self.active_master.term, self.config
        known = term.core.context.machines if term is not None else ()
        up = join_names([machine.name for machine in known if machine.standing == "up"])
        self._sim.emit(WorkersStatus(TUBO_ROLE, MASTER_ROLE, up, config.heartbeat.every, config.heartbeat.timeout))
        disabled = join_names(
            [
                disabled_machine.name
                for disabled_machine in known
                if disabled_machine.reason == "marks" or self._has_launch_failures(disabled_machine)
            ]
        )
        drained = join_names([drained_machine.name for drained_machine in known if drained_machine.drained])
        self._sim.emit(MachinesStatus(disabled, drained, config.disable.reenable_after, config.drain + config.grace))

    def inspect_health(self) -> Iterator[Condition]:
        """The scheduler uses each machine that is up and not disabled."""
        if (term := self.active_master.term) is not None:
            for machine in term.core.context.machines:
                if machine.standing == "up" and not machine.disabled:
                    is_open = term.core.context.scheduler.is_open(machine.index)
                    yield Condition(
                        f"{TUBO_ROLE} on {machine.name}", "gets no work", is_open, (machine.name,), code="server-excluded"
                    )

    def measure_cost(self) -> dict[str, int]:
        """Count the units that the FuxiMaster has granted, and the worker processes."""
        term, indexes = self.active_master.term, [host.machine.index for host in self.machines]
        granted = [] if term is None else map(term.core.context.scheduler.list_allocations, indexes)
        grants = sum(held + returning for units in granted for *_, held, returning in units)
        return {"grants": grants, "workers": sum(len(app.workers) for host in self.machines for app in host.table.live)}

    def _has_launch_failures(self, machine: MachineState) -> bool:
        disks = self._datacenter.machine(machine.name).disks
        return machine.reason == "health" and all(disk.works and not disk.failed for disk in disks)

    def _create_kinds(self, context: CellContext) -> Kinds:
        config = self.config
        capacities = [config.resources.compute_capacity(kind.machine) for kind in context.datacenter.config.kinds]
        jobs = JobApplication(context.datacenter, config.jobs, capacities, context.programs)
        self.contents = jobs.cell.files
        fairness = self._policies["fairness"] or build_fairness_policy(config.schedule.fairness)
        jobs.cell.reports_progress = config.jobs.track_instances or fairness.needs_progress
        return {
            "job": jobs,
            "service": ServiceApplication(self.services, capacities),
        }

    def _prepare_nuwa(self, nuwa: NuwaCell) -> None:
        for directory in (APPS, ENDED):
            nuwa.make(directory)
        nuwa.make(EPOCH, b"1")
        nuwa.make(DISABLED)

    def _list_worker_machines(self) -> dict[str, list[str]]:
        machines_by_app: dict[str, list[str]] = {}
        for host in self.machines:
            for app in host.table.apps.values():
                if any(worker.owner is not None for worker in app.workers.values()):
                    machines_by_app.setdefault(app.name, []).append(host.machine.name)
        return machines_by_app

    def _find_master_machines(self) -> dict[str, list[str]]:
        found: dict[str, list[str]] = {}
        for host in self.machines:
            for app in host.table.apps.values():
                if app.master is not None and app.master.owner is not None and app.master.owner.alive:
                    found.setdefault(app.name, []).append(host.machine.name)
        return found

    def _create_host(self, machine: Machine, nuwa: NuwaCell) -> MachineHost:
        pangu = self._pangu
        parts = TuboContext(
            datacenter=self._datacenter,
            kuafu=self._kuafu,
            identities=self._identities,
            config=self.config,
            kinds=self._kinds,
            capacity_of=self.compute_capacity,
            directory=self._election.create_directory,
            nuwa=nuwa.client,
            pangu=pangu.client_of if pangu is not None else None,
            leader=self.active_master,
        )
        return MachineHost(self._sim, machine, parts)

    def _start(self) -> None:
        for master in self.masters:
            master.daemon.start()
        for host in self.machines:
            host.start()
        term = self.active_master.term
        if term is not None:
            hosts = [host for host in self.machines if host.tubo.process.alive]
            known = {host.machine.index: host.tubo.incarnation_and_boot for host in hosts}
            term.run(term.core.adopt(known, self._sim.now))
        if self._pangu is not None and self.config.packages:
            self._sim.process(self._upload(self._pangu))

    def _upload(self, pangu: PanguCell) -> Generator[Any, Any]:
        """Put the declared packages into Pangu, as an operator would."""
        client = pangu.client(self._datacenter.setup_machine, "fuxi.packages")
        for name, package in self.config.packages.items():
            for copy in range(package.copies):
                yield from write_initial_file(
                    self._sim, client, format_package_path(name, copy), package.size, self.config.retry
                )

    # Making masters

    def compute_capacity(self, machine: Machine) -> Vector:
        """The resources that a machine offers."""
        return self.config.resources.compute_capacity(machine.config)

    def _create_scheduler(self) -> Scheduler:
        return Scheduler(
            self._places,
            self.config.resources.dimensions,
            self.config.schedule,
            stream=self._sim.stream("fuxi.scheduler"),
            has_reports=self.config.jobs.track_instances,
            **self._policies,
        )

    def _create_core(self, recovered: Recovered, epoch: int, now_ns: int) -> Master:
        capacities = [self.compute_capacity(machine) for machine in self._datacenter.machines]
        return Master(
            config=self.config,
            places=self._places,
            capacities=capacities,
            scheduler=self._create_scheduler(),
            kinds=self._kinds,
            recovered=recovered,
            epoch=epoch,
            now_ns=now_ns,
        )

    def _turn(self) -> None:
        for heartbeats in self._heartbeats:
            heartbeats.review()
        self._observe()

    def _observe(self) -> None:
        self._sampling.update()

    # For other subsystems and loads

    def client(self, machine: Machine, user: str, owner: Owner | None = None) -> FuxiClient:
        """Create a user's client on a machine, which submits applications and is notified when they end."""
        self._clients += 1
        name = f"fuxi.client.{user}#{self._clients}"
        owner = owner or self._sim.owner(name)
        endpoint = self._kuafu.open_endpoint(
            owner, machine, FIRST_CLIENT_PORT + self._clients, self._identities.issue_for_user(user)
        )
        return FuxiClient(endpoint, self._election.create_directory(machine), user, self.config)

    def create_operator(self, endpoint: Endpoint, epoch: int = 0) -> FuxiOperator:
        """Create an operator client that uses ``endpoint``, whose credential must permit operator calls."""
        return FuxiOperator(endpoint, self._election.create_directory(endpoint.machine), self.config, epoch)

    def get_known_apps(self) -> Mapping[str, object] | None:
        """Every application that the serving FuxiMaster knows, also ended ones; None while none serves."""
        term = self.active_master.term
        return {**term.core.context.apps, **term.core.context.outcomes} if term is not None else None

    @property
    def serving_machine(self) -> str | None:
        """The machine of the elected FuxiMaster, if there is one."""
        serving = self.active_master.serving
        return serving.machine.name if serving is not None else None
