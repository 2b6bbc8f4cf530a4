"""Measures for how long machines, disks and racks were out of service, so that utilisation can leave that time out."""

from collections import Counter
from collections.abc import Callable
from typing import TYPE_CHECKING

from feitian_sim.hardware.facts import (
    DiskFailed,
    DiskReplaced,
    MachineCrashed,
    MachineRestarted,
    MachineSwitchedOff,
    MachineSwitchedOn,
)

if TYPE_CHECKING:
    from feitian_sim.hardware.datacenter import DataCenter


class Absences:
    """The time out of service of each device, on the clock that ``read_clock_ns`` reads.

    A machine is absent while it is down or switched off, as it is before an operator adds it. A disk is absent with its
    machine, and while it has failed. A rack is absent while all of its machines are.
    """

    def __init__(self, datacenter: DataCenter, read_clock_ns: Callable[[], int]) -> None:
        self._read_clock_ns = read_clock_ns
        self._machines = {machine.name: machine for machine in datacenter.machines}
        self._rack_sizes = Counter(machine.rack_name for machine in datacenter.machines)
        self._down_counts: Counter[str] = Counter()
        self._failed_disks: dict[str, None] = {}
        # By device: the start of its present absence, and the sum of those that have ended.
        self._since_ns: dict[str, int] = {}
        self._ended_ns: Counter[str] = Counter()
        for machine in datacenter.machines:
            if not machine.up:
                self._note_machine(machine.name, is_down=True)
        facts = datacenter.sim.facts
        facts.subscribe(MachineCrashed, lambda _, fact: self._note_machine(fact.machine, is_down=True))
        facts.subscribe(MachineSwitchedOff, lambda _, fact: self._note_machine(fact.machine, is_down=True))
        facts.subscribe(MachineRestarted, lambda _, fact: self._note_machine(fact.machine, is_down=False))
        facts.subscribe(MachineSwitchedOn, lambda _, fact: self._note_machine(fact.machine, is_down=False))
        facts.subscribe(DiskFailed, lambda _, fact: self._note_disk(fact.disk, has_failed=True))
        facts.subscribe(DiskReplaced, lambda _, fact: self._note_disk(fact.disk, has_failed=False))

    def measure_ns(self, clock_ns: int) -> dict[str, int]:
        """Return the time out of service until ``clock_ns``, by the name of each device that has been absent."""
        absent_ns = dict(self._ended_ns)
        for name, since_ns in self._since_ns.items():
            absent_ns[name] = absent_ns.get(name, 0) + max(0, clock_ns - since_ns)
        return absent_ns

    def _note_machine(self, name: str, *, is_down: bool) -> None:
        if name not in self._machines or is_down == (name in self._since_ns):
            return
        machine = self._machines[name]
        clock_ns = self._read_clock_ns()
        self._set(name, clock_ns, is_absent=is_down)
        for disk in machine.disks:
            self._set(disk.name, clock_ns, is_absent=is_down or disk.name in self._failed_disks)
        rack = machine.rack_name
        self._down_counts[rack] += 1 if is_down else -1
        self._set(rack, clock_ns, is_absent=self._down_counts[rack] == self._rack_sizes[rack])

    def _note_disk(self, name: str, *, has_failed: bool) -> None:
        if has_failed:
            self._failed_disks[name] = None
        else:
            self._failed_disks.pop(name, None)
        machine = name.rpartition("/")[0]
        self._set(name, self._read_clock_ns(), is_absent=has_failed or machine in self._since_ns)

    def _set(self, name: str, clock_ns: int, *, is_absent: bool) -> None:
        if is_absent:
            self._since_ns.setdefault(name, clock_ns)
        elif name in self._since_ns:
            self._ended_ns[name] += clock_ns - self._since_ns.pop(name)
