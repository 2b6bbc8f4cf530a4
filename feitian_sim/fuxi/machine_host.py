"""Fuxi's processes on one machine: its process table, its Tubo, its worker runtime, its application masters.

The process table belongs to the operating system, and lasts while the machine is up. For fault injection, one placeholder
daemon represents all application masters on the machine: killing it kills them all.
"""

from functools import partial

from feitian_sim.fuxi.ports import APPLICATION_ROLE
from feitian_sim.fuxi.process_table import LocalMaster, Process, ProcessTable, WorkerProcess
from feitian_sim.fuxi.tubo.environment import TuboContext
from feitian_sim.fuxi.tubo.server import TuboServer
from feitian_sim.fuxi.worker.runtime import WorkerRuntime
from feitian_sim.hardware import Daemon, Machine
from feitian_sim.kernel import Owner, Simulation

_TABLE_ROLE = "fuxi.processes"


class MachineHost:
    """Fuxi on one machine."""

    def __init__(self, sim: Simulation, machine: Machine, parts: TuboContext) -> None:
        self.machine = machine
        self.table = ProcessTable()
        self._table_daemon = Daemon(
            machine, f"{_TABLE_ROLE}@{machine.name}", _TABLE_ROLE, self._boot_table, is_process=False
        )
        self.runtime = WorkerRuntime(
            sim=sim,
            datacenter=parts.datacenter,
            kuafu=parts.kuafu,
            machine=machine,
            table=self.table,
            identities=parts.identities,
            config=parts.config,
            pangu=parts.pangu,
        )
        self._applications = Daemon(
            machine, f"{APPLICATION_ROLE}@{machine.name}", APPLICATION_ROLE, self._boot_applications
        )
        self.tubo = TuboServer(sim, machine, self.table, self.runtime, parts)
        self._gpu = parts.config.resources.dimensions.gpu
        machine.free_memory.reserved_bytes = parts.config.resources.reserved_memory
        machine.occupied.append(self._sum_resources)
        if machine.on_occupied is not None:
            self.table.observers.append(machine.on_occupied)
        hosts = self.table.hosts = {LocalMaster: self._applications, WorkerProcess: self.runtime.daemon}
        for kind, daemon in hosts.items():
            daemon.children = partial(self._list_children, kind)
            daemon.on_next_child = []

    def _sum_resources(self) -> tuple[int, int, int]:
        """Return the resources of all application processes here: (millicores, memory bytes, milli-GPUs)."""
        units = [unit for app in self.table.live for unit in app.units.values() if unit.held]
        cores, memory = (sum(unit.vector[place] * unit.held for unit in units) for place in (0, 1))
        return cores, memory, sum(unit.vector[self._gpu] * unit.held for unit in units) if self._gpu >= 0 else 0

    def _list_children(self, kind: type[Process]) -> list[tuple[int, Owner]]:
        """Return (granted memory, owner) for each live process of ``kind``: application masters or workers."""
        found: list[Process | None] = []
        for app in self.table.live:
            found += app.workers.values() if kind is WorkerProcess else (app.master,)
        return [
            (process.unit.vector[1], process.owner)
            for process in found
            if process and process.owner is not None and process.owner.alive
        ]

    @property
    def daemons(self) -> tuple[Daemon, ...]:
        """The daemons on this machine that faults can target."""
        return (self.tubo.daemon, self.runtime.daemon, self._applications)

    def start(self) -> None:
        """Start this machine's Fuxi daemons in boot order."""
        for daemon in (self._table_daemon, self.runtime.daemon, self._applications, self.tubo.daemon):
            daemon.start()

    def _boot_table(self, owner: Owner) -> None:
        owner.on_death(self.table.clear)

    def _boot_applications(self, owner: Owner) -> None:
        owner.on_death(self._kill_masters)

    def _kill_masters(self) -> None:
        for app in list(self.table.apps.values()):
            if app.master is not None and app.master.owner is not None:
                app.master.owner.kill()
