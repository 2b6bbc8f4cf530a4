"""The launchers of a Tubo: they fetch the package of a process, start the process, and end it.

An application master whose process is up gets an endpoint and the clients that it may use (:class:`MasterLauncher`). A
start or kill that is in progress when the Tubo dies is restarted by the next Tubo.
"""

from collections.abc import Callable
from functools import partial

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.facts import ProcessEnded, ProcessStarted
from feitian_sim.fuxi.messages import Probe
from feitian_sim.fuxi.permissions import NOTIFY_APPLICATION
from feitian_sim.fuxi.ports import APPLICATION_ROLE, FIRST_APPLICATION_PORT
from feitian_sim.fuxi.prober import answer_probe
from feitian_sim.fuxi.process_table import GONE, STARTING, LocalMaster, Process, ProcessTable, WorkerProcess
from feitian_sim.fuxi.trace_facts import PackageUsed
from feitian_sim.fuxi.tubo.environment import TuboContext
from feitian_sim.hardware import Machine
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.kernel.distributions import Constant, Distribution
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.runtime.packages.cache import PackageCache, Reason


def draw_process_ns(sim: Simulation, distribution: Distribution, what: str, app: str, number: int) -> int:
    """Sample a duration keyed by an application's process, so that it does not depend on which other processes start."""
    if isinstance(distribution, Constant):
        return int(distribution.value)
    return int(distribution.quantile(sim.stream(what, app).at(number)))


class Launcher:
    """The launcher of one incarnation of a Tubo.

    ``up``, ``failed`` and ``gone`` are called when a process runs, could not be started, or has ended.
    """

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        machine: Machine,
        table: ProcessTable,
        packages: PackageCache,
        config: FuxiConfig,
        up: Callable[[Process], object],
        failed: Callable[[Process, str], object],
        gone: Callable[[Process], object],
    ) -> None:
        self._sim = sim
        self._owner = owner
        self._machine = machine
        self._table = table
        self._packages = packages
        self._config = config
        self._up = up
        self._failed = failed
        self._gone = gone

    def start(self, process: Process) -> None:
        """Launch a process: from now on it holds its resources."""
        if process.owner is None:
            kind = "master" if isinstance(process, LocalMaster) else "worker"
            name = f"fuxi.{kind} {process.app.name}/{process.number}@{self._machine.name}"
            self._table.attach_owner(process, self._sim.owner(name))
            self._machine.free_memory.reclaim()
            if self._sim.facts.wants(ProcessStarted):
                self._emit_started(process)
        if self._machine.launch_fails:
            self._machine.launches_failed += 1
            self._owner.call_later(self._config.tubo.launch_timeout, self._fail, process)
            return
        if isinstance(process, WorkerProcess):
            self._packages.fetch(process.spec.package, partial(self._on_package_fetched, process))
        else:
            self._on_package_fetched(process, "")

    def _on_package_fetched(self, process: Process, rejection_reason: Reason) -> None:
        if process.state != STARTING:
            return
        if rejection_reason:
            self._fail(process, rejection_reason if rejection_reason == "no-package" else "launch-failed")
            return
        if isinstance(process, WorkerProcess):
            process.fetched_ns = self._sim.now
            if process.spec.package and self._sim.facts.wants(PackageUsed):
                self._emit_used(process)
            tubo = self._config.tubo
            takes = tubo.thread_start if process.spec.threaded else tubo.process_start
            taken_ns = self._draw_duration_ns(takes, "fuxi.worker_start", process)
        else:
            taken_ns = self._draw_duration_ns(self._config.application_master.start, "fuxi.master_start", process)
        self._machine.cpu.delay(taken_ns, None, self._owner.run, self._up, process)

    def _fail(self, process: Process, reason: str = "launch-failed") -> None:
        if process.state == STARTING:
            assert process.owner is not None, process
            # Its end is reported as a failed launch, not as a crash.
            process.state = GONE
            process.owner.kill()
            process.state = STARTING
            self.emit_ended(process, reason)
            self._failed(process, reason)

    def kill(self, process: Process) -> None:
        """End a process: its resources are free when it is gone."""
        taken_ns = self._draw_duration_ns(self._config.tubo.kill, "fuxi.kill", process)
        self._owner.call_later(taken_ns, self._finish_kill, process)

    def _finish_kill(self, process: Process) -> None:
        assert process.owner is not None, process
        process.owner.kill()
        self.emit_ended(process, process.reason)
        self._gone(process)

    def _draw_duration_ns(self, distribution: Distribution, what: str, process: Process) -> int:
        return draw_process_ns(self._sim, distribution, what, process.app.name, process.number)

    def _emit_used(self, process: WorkerProcess) -> None:
        name, unit = process.app.name, process.unit.number
        self._sim.emit(PackageUsed(self._machine.name, name, unit, process.number, process.spec.package))

    def _emit_started(self, process: Process) -> None:
        unit = process.unit
        vector = ",".join(map(str, unit.vector))
        self._sim.emit(ProcessStarted(self._machine.name, process.app.name, unit.number, process.number, vector))

    def emit_ended(self, process: Process, reason: str) -> None:
        """Emit the end of a process, for checkers."""
        if self._sim.facts.wants(ProcessEnded):
            unit = process.unit
            self._sim.emit(ProcessEnded(self._machine.name, process.app.name, unit.number, process.number, reason))


def _step_down(process: Owner, work: Owner, client: NuwaClient) -> None:
    """See :attr:`ApplicationHost.step_down`."""
    if not work.alive:
        return
    work.forget_death(process.kill)
    work.kill()
    client.on_closed.append(process.kill)
    if client.is_connected:
        client.close()
    else:
        client.give_up()


class MasterLauncher:
    """LaunchHistory the application masters of one machine, each of which has a port of its own."""

    def __init__(self, sim: Simulation, machine: Machine, parts: TuboContext) -> None:
        self._sim = sim
        self._machine = machine
        self._parts = parts
        self._ports = 0

    def start(self, process: LocalMaster) -> None:
        """Create an application master's endpoint and host, and start the code for its kind of application."""
        parts = self._parts
        machine = self._machine
        whole = process.owner
        assert whole is not None, process
        # All work of the process but its sessions in Nuwa, which it may still have to close after it has stepped down.
        owner = whole.create_part(whole.name)
        owner.on_death(whole.kill)
        self._ports += 1
        credential = parts.identities.issue_for_module(APPLICATION_ROLE, machine.name)
        endpoint = parts.kuafu.open_endpoint(owner, machine, FIRST_APPLICATION_PORT + self._ports, credential)
        endpoint.serve(Probe, answer_probe, NOTIFY_APPLICATION)
        process.address = endpoint.address
        pangu = parts.pangu
        host = ApplicationHost(
            sim=self._sim,
            datacenter=parts.datacenter,
            owner=owner,
            endpoint=endpoint,
            machine=machine,
            start=process.start,
            directory=parts.directory(machine),
            nuwa=partial(parts.nuwa, whole, machine),
            step_down=partial(_step_down, whole, owner),
            pangu=(lambda name: pangu(owner, machine, name)) if pangu is not None else None,
            config=parts.config,
        )
        # Not before the Tubo has reported that it runs.
        owner.call_later(0, parts.kinds[process.start.kind].start, host)
