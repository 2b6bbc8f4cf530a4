"""Jobs as a kind of application: creates the JobMaster in a process that a Tubo has started."""

from collections.abc import Mapping, Sequence
from typing import Any

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.config.jobs import JobConfig
from feitian_sim.fuxi.facts import AppEnded, AppStarted, AppSubmitted, QueueSampled
from feitian_sim.fuxi.job.description import JobDescription
from feitian_sim.fuxi.job.facts import JobLaunched, JobStarted
from feitian_sim.fuxi.job.job_server import JobServer
from feitian_sim.fuxi.job.plan import JobPlan, build_plan
from feitian_sim.fuxi.job.shared import JobCell
from feitian_sim.fuxi.job.snapshot import check_snapshot_size
from feitian_sim.fuxi.resources import Vector, fits
from feitian_sim.hardware import DataCenter
from feitian_sim.kernel import ScenarioError, Simulation


class JobApplication:
    """The ``job`` application kind. ``programs`` maps references to user-defined task programs."""

    def __init__(
        self,
        datacenter: DataCenter,
        config: JobConfig,
        machines: Sequence[Vector],
        programs: Mapping[str, object] | None = None,
    ) -> None:
        self.cell = JobCell(datacenter, config)
        self._machines = tuple(dict.fromkeys(machines))
        self._programs = programs if programs is not None else {}
        #: The latest master of each job that has not ended.
        self.servers: dict[str, JobServer] = {}
        datacenter.sim.facts.subscribe(AppEnded, self._on_app_ended)
        QueueSampling(datacenter.sim, self.servers)

    def start(self, host: ApplicationHost) -> None:
        """Start a JobMaster in its new process."""
        plan = self._build_plan(host.start.description, host.config)
        server = self.servers[host.start.app] = JobServer(host, self.cell, plan)
        server.start()

    def _on_app_ended(self, _: int, fact: AppEnded) -> None:
        self.servers.pop(fact.app, None)
        self.cell.checkpoints.pop(fact.app, None)
        self.cell.histories.pop(fact.app, None)

    def explain_rejection(self, description: Any, config: FuxiConfig) -> str:
        """The reason why a job cannot run in this cell; empty if it can."""
        try:
            plan = self._build_plan(description, config)
        except ScenarioError as error:
            return str(error)
        for task in plan.tasks:
            if not any(fits(task.vector, machine) for machine in self._machines):
                return f"task {task.name}: no machine has what a worker needs"
        instances = [task.instances for task in plan.tasks]
        return check_snapshot_size(list(zip(instances, plan.count_snapshot_integers(), strict=True)))

    def _build_plan(self, description: Any, config: FuxiConfig) -> JobPlan:
        if isinstance(description, JobPlan):
            return description
        if not isinstance(description, JobDescription):
            raise ScenarioError(f"a job is a JobDescription or a JobPlan, not a {type(description).__name__}")
        return build_plan(description, config.resources.dimensions, self._machines, programs=self._programs)


class QueueSampling:
    """Samples the numbers of waiting and running jobs and task instances (``fuxi.queue``), without side effects.

    At the end of the run, it emits each unfinished job's progress as known to the last JobMaster that completed startup,
    even if that JobMaster has since died.
    """

    def __init__(self, sim: Simulation, servers: Mapping[str, JobServer]) -> None:
        self._sim = sim
        self._servers = servers
        self._waiting: dict[str, None] = {}
        self._running: dict[str, None] = {}
        self._launched: dict[str, None] = {}
        self._ready: dict[str, JobServer] = {}
        sim.facts.subscribe(AppSubmitted, self._on_app_submitted)
        sim.facts.subscribe(AppStarted, self._on_app_started)
        sim.facts.subscribe(AppEnded, self._on_app_ended)
        sim.facts.subscribe(JobStarted, self._on_job_started)
        sim.facts.subscribe(JobLaunched, self._on_job_launched)
        sim.probes.append(self._sample)
        sim.final_probes.append(self._emit_open)

    def _on_app_submitted(self, _: int, fact: AppSubmitted) -> None:
        if fact.app_kind == "job":
            self._waiting[fact.app] = None

    def _on_app_started(self, _: int, fact: AppStarted) -> None:
        if self._waiting.pop(fact.app, fact) is None:
            self._running[fact.app] = None

    def _on_app_ended(self, _: int, fact: AppEnded) -> None:
        self._waiting.pop(fact.app, None)
        self._running.pop(fact.app, None)
        if server := self._ready.pop(fact.app, None):
            server.emit_stopped()
        self._launched.pop(fact.app, None)

    def _on_job_launched(self, _: int, fact: JobLaunched) -> None:
        if fact.job in self._running or fact.job in self._waiting:
            self._launched[fact.job] = None

    def _on_job_started(self, _: int, fact: JobStarted) -> None:
        server = self._servers.get(fact.job)
        if server is not None and server.core is not None:
            if (previous := self._ready.get(fact.job, server)) is not server:
                previous.emit_replaced()
            self._ready[fact.job] = server

    def _sample(self) -> None:
        if not self._sim.facts.wants(QueueSampled):
            return
        waiting = running = 0
        for app in self._running:
            server = self._servers.get(app)
            core = server.core if server is not None else None
            for task in core.tasks if core is not None else ():
                waiting += task.table.waiting
                running += task.table.running + len(task.backups)
        self._sim.emit(
            QueueSampled(
                len(self._waiting) + len(self._running) - len(self._launched), len(self._launched), waiting, running
            )
        )

    def _emit_open(self) -> None:
        for app, server in self._ready.items():
            # A new FuxiMaster may have found a JobMaster running whose start it has not seen.
            if app in self._running or app in self._waiting:
                server.emit_open()
