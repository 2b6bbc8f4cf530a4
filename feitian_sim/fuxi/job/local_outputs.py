"""The outputs that instances leave on their machines' own disks for later tasks (OSDI 2004, sec. 3.1).

They take up disk space, which is freed when the job ends. A machine that goes down loses all of them, because the
directory is emptied at the next start. A disk that fails loses the outputs on it. They are also cached in free memory
(:mod:`.output_cache`).
"""

from collections.abc import Iterable

from feitian_sim.fuxi.config.jobs import ShuffleConfig
from feitian_sim.fuxi.job.data_program import Content
from feitian_sim.fuxi.job.output_cache import OutputCache
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.hardware.disk.disk import Deposit, Disk, DiskRejected

#: Task and instance.
_Of = tuple[int, int]
#: The disk that it is on, its bytes, and its content if the job runs on data.
_Output = tuple[Deposit, int, Content | None]


class LocalOutputs:
    """Tracks the intermediate task outputs stored on the local disks of all machines in the cell."""

    def __init__(self, datacenter: DataCenter, config: ShuffleConfig) -> None:
        self.cache = OutputCache(datacenter, config)
        self._machines = datacenter.machines
        # By machine and application: disk and bytes of each instance's output.
        self._held: dict[int, dict[str, dict[_Of, _Output]]] = {}
        self._apps: dict[str, dict[int, None]] = {}
        self._next_disk: dict[int, int] = {}
        # Machines that have lost outputs.
        self._affected: dict[int, None] = {}
        datacenter.on_change(self._on_machine_changed)

    def choose_disk(self, machine: Machine, size_bytes: int) -> Disk | None:
        """Pick a disk for the next output in round-robin order, skipping disks without ``size_bytes`` free."""
        disks = machine.disks
        turn = self._next_disk.get(machine.index, machine.index)
        for step in range(len(disks)):
            disk = disks[(turn + step) % len(disks)]
            if disk.free_bytes >= size_bytes:
                self._next_disk[machine.index] = turn + step + 1
                return disk
        return None

    def put(
        self, app: str, task: int, instance: int, disk: Disk, size_bytes: int, content: Content | None = None
    ) -> bool:
        """Store an instance's output on a disk. Returns False if the disk does not accept it."""
        machine = disk.machine.index
        held = self._held.setdefault(machine, {}).setdefault(app, {})
        self._release(app, task, held.pop((task, instance), None))
        try:
            disk.allocate(size_bytes)
        except DiskRejected:
            return False
        held[task, instance] = disk.deposit(), size_bytes, content
        self.cache.add(app, task, machine, size_bytes)
        self._apps.setdefault(app, {})[machine] = None
        return True

    def _find_output(self, app: str, machine: int, task: int, instance: int) -> _Output | None:
        there = self._held.get(machine, {}).get(app, {}).get((task, instance))
        return there if there is not None and there[0].is_there else None

    def find_disk(self, app: str, machine: int, task: int, instance: int) -> Disk | None:
        """Return the disk that has an instance's output on a machine; None if the machine does not have it."""
        there = self._find_output(app, machine, task, instance)
        return there[0].disk if there is not None else None

    def find_content(self, app: str, machine: int, task: int, instance: int) -> Content | None:
        """Return the content of an instance's output on a machine; None if the machine does not have it."""
        there = self._find_output(app, machine, task, instance)
        return there[2] if there is not None else None

    def is_affected(self, machine: int) -> bool:
        """Whether the machine has ever lost outputs; if not, they need not be checked."""
        return machine in self._affected or any(disk.incarnation for disk in self._machines[machine].disks)

    def has_all(self, app: str, machine: int, task: int, instances: Iterable[int]) -> bool:
        """Whether the outputs of these instances of a task are on a machine."""
        return all(self.find_disk(app, machine, task, instance) is not None for instance in instances)

    def end(self, app: str) -> None:
        """Delete the outputs of an application that has ended."""
        for machine in self._apps.pop(app, ()):
            for (task, _), there in self._held.get(machine, {}).pop(app, {}).items():
                self._release(app, task, there)

    def _on_machine_changed(self, _machine: Machine | None) -> None:
        for machine in [machine for machine in self._held if not self._machines[machine].up]:
            self._affected[machine] = None
            for app, held in self._held.pop(machine).items():
                for (task, _), there in held.items():
                    self._release(app, task, there)

    def _release(self, app: str, task: int, there: _Output | None) -> None:
        if there is None:
            return
        deposit, size_bytes, _ = there
        self.cache.remove(app, task, deposit.disk.machine.index, size_bytes)
        if deposit.is_kept:
            deposit.disk.release(size_bytes)
