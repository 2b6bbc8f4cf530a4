"""The machines of the batched model: which are slow, down or cut off, and when the FuxiMaster notices."""

from collections.abc import Callable
from functools import partial
from typing import Any, Protocol

from feitian_sim.fuxi.config import FuxiBeatConfig
from feitian_sim.fuxi.facts import MachineBack, MachineLost
from feitian_sim.fuxi.ports import TUBO_ROLE
from feitian_sim.hardware import Daemon, Machine
from feitian_sim.kernel import Owner, Timer
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.heartbeats import BeatTimes


class MachineEvents(Protocol):
    """What happens to a machine, by its index."""

    def on_machine_disturbed(self, machine: int) -> None:
        """Its speed has changed, or it has crashed, or it was cut off or connected again."""

    def on_machine_lost(self, machine: int) -> None:
        """The FuxiMaster has declared it lost."""

    def on_machine_joined(self, machine: int) -> None:
        """It has registered with the FuxiMaster, without any processes."""


class Machines:
    """Tracks the state of all machines. A machine that is silent is declared lost at the explicit model's time."""

    def __init__(self, context: CellContext, beat: FuxiBeatConfig, events: MachineEvents) -> None:
        self._sim = context.sim
        self._beat = beat
        self._events = events
        self._network = context.datacenter.network
        self._times = BeatTimes(context.sim, beat.every, beat.scan, "fuxi.heartbeat")
        self.hardware = context.datacenter.machines
        #: Changes when the processes of a machine die.
        self.incarnations = [0] * len(self.hardware)
        #: Machines that are slow, down or cut off.
        self.irregular: dict[int, None] = {}
        #: Machines that have crashed, of which the scheduler still counts the processes.
        self.crashed: dict[int, None] = {}
        #: Machines that are cut off, with the reports that wait there.
        self.cut_off: dict[int, list[Callable[[], object]]] = {}
        self._timeouts: dict[int, Timer] = {}
        self._last_seen_ns: dict[int, int] = {}
        self._lost: dict[int, None] = {}
        self._probes = [rack.machines[0] for rack in context.datacenter.racks[:3]]
        for machine in self.hardware:
            context.host(Daemon(machine, f"{TUBO_ROLE}@{machine.name}", TUBO_ROLE, partial(self._boot, machine)))
            machine.cpu.on_pace(partial(self._update, machine))
            if machine.slow_factor != 1:
                self.irregular[machine.index] = None
        context.datacenter.on_change(self._check_network)

    def report(self, machine: int, incarnation: int, callback: Callable[..., object], *args: Any) -> None:
        """Deliver a report of a machine's processes: never if they have died, and later if the machine is cut off."""
        if incarnation != self.incarnations[machine] or machine in self.crashed:
            return
        if machine in self.cut_off:
            self.cut_off[machine].append(partial(self.report, machine, incarnation, callback, *args))
        else:
            callback(*args)

    def is_silent(self, machine: int) -> bool:
        """Whether a machine is down or cut off."""
        return machine in self.crashed or machine in self.cut_off

    def _boot(self, machine: Machine, owner: Owner) -> None:
        owner.on_death(partial(self._crash, machine))
        if machine.index not in self.cut_off:
            self._return(machine)

    def _crash(self, machine: Machine) -> None:
        if machine.index not in self._lost:
            self.crashed[machine.index] = None
        self._silence(machine)

    def _check_network(self, changed: Machine | None) -> None:
        if changed is not None:
            return
        # The FuxiMaster is on the larger side of a partition.
        sides = [[self._network.connected(machine, probe) for machine in self.hardware] for probe in self._probes]
        for machine, is_connected in zip(self.hardware, max(sides, key=sum), strict=True):
            if not is_connected and machine.index not in self.cut_off:
                self.cut_off[machine.index] = []
                self._silence(machine)
            elif is_connected and machine.index in self.cut_off:
                reports = self.cut_off.pop(machine.index)
                if machine.up:
                    self._return(machine)
                for report in reports:
                    report()

    def _silence(self, machine: Machine) -> None:
        index = machine.index
        beat = self._beat
        now_ns = self._sim.now
        if index not in self._timeouts and index not in self._lost:
            self._last_seen_ns[index] = seen_ns = max(0, self._times.compute_last_arrival_ns(machine.name, now_ns))
            due_ns = -(-(seen_ns + beat.timeout) // beat.scan) * beat.scan
            self._timeouts[index] = self._sim.start_timer(due_ns - now_ns, self._lose, machine)
        self._update(machine)

    def _lose(self, machine: Machine) -> None:
        index = machine.index
        self._timeouts.pop(index).cancel()
        self._lost[index] = None
        self.incarnations[index] += 1
        self._sim.emit(MachineLost(machine.name, self._sim.now - self._last_seen_ns.pop(index)))
        self._events.on_machine_lost(index)
        self.crashed.pop(index, None)

    def _return(self, machine: Machine) -> None:
        index = machine.index
        if index in self.crashed:
            self._lose(machine)
        elif index in self._timeouts:
            self._timeouts.pop(index).cancel()
        elif index not in self._lost:
            return
        self._update(machine)
        if self._lost.pop(index, index) is None:
            self._sim.emit(MachineBack(machine.name))
            self._events.on_machine_joined(index)

    def _update(self, machine: Machine) -> None:
        if machine.slow_factor != 1 or self.is_silent(machine.index):
            self.irregular[machine.index] = None
        else:
            self.irregular.pop(machine.index, None)
        self._events.on_machine_disturbed(machine.index)
