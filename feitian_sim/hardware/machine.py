"""Machine: cores, disks and a NIC, up or down as a whole.

It is up when it is switched on, its rack has power and it has not crashed by itself. So a machine that crashed during a
power loss stays down when the power returns, until it is restarted. Going down, it first stops answering and computing,
then loses its disks' unsynced data, then its processes die, all at one instant and without a message. Coming up, it boots
its daemons in the order in which they were registered.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING

from feitian_sim.hardware.clock import MachineClock
from feitian_sim.hardware.cpu import Cpu
from feitian_sim.hardware.disk.disk import Disk
from feitian_sim.hardware.facts import MachineCrashed, MachineRestarted, MachineSwitchedOff, MachineSwitchedOn
from feitian_sim.hardware.free_memory import FreeMemory
from feitian_sim.hardware.memory import Memory
from feitian_sim.hardware.release import ORIGINAL, Release
from feitian_sim.kernel import Fact, Owner, Simulation, noop

if TYPE_CHECKING:
    from feitian_sim.hardware.accounts import MachineAccount
    from feitian_sim.hardware.daemon import Daemon
    from feitian_sim.hardware.inventory import Kind

#: The power domain of machines that are in none.
NO_POWER_DOMAIN = -1


class Machine:
    """Machine: ``r3/m12``, or ``clients/m0``."""

    __slots__ = (
        "_changed",
        "_daemons",
        "_off",
        "_on_use",
        "_stopped",
        "_unfed",
        "account",
        "clock",
        "config",
        "cpu",
        "disks",
        "free_memory",
        "index",
        "initial_bytes",
        "initial_disk_fill",
        "is_added",
        "is_bare",
        "kind",
        "launch_fails",
        "launches_failed",
        "memory",
        "name",
        "occupied",
        "on_disks",
        "on_occupied",
        "power_domain",
        "powered",
        "rack",
        "rack_name",
        "sim",
        "storage_role",
        "up",
        "used_bytes",
        "zone",
    )

    def __init__(
        self,
        sim: Simulation,
        name: str,
        index: int,
        rack: int,
        rack_name: str,
        kind: Kind,
        power_domain: int,
        changed: Callable[[Machine], None],
        zone: int = 0,
    ) -> None:
        self.sim = sim
        self.name = name
        #: Position among all machines, counted through the racks; clients come last.
        self.index = index
        #: Index of its rack.
        self.rack = rack
        self.rack_name = rack_name
        #: Index of its zone in ``ClusterConfig.zone_names``; 0 if the cluster has no zones.
        self.zone = zone
        #: Index of its power domain; :data:`NO_POWER_DOMAIN` for client machines.
        self.power_domain = power_domain
        #: What it is made of, and the name of its kind (empty where the scenario names none).
        self.config = kind.machine
        self.kind = kind.name
        #: Why no process of an application can be launched (its files cannot be read); empty when it can.
        self.launch_fails = ""
        #: How many launches have failed for that reason.
        self.launches_failed = 0
        #: Bytes allocated on its working disks, which keep this sum.
        self.used_bytes = 0
        self.up = True
        #: Whether it came without software: its daemons run only when something was installed.
        self.is_bare = False
        #: Raw bytes in use at the start, according to the machine list; 0 if it does not say.
        self.initial_bytes = 0
        #: Whether it is one of ``cluster.added``.
        self.is_added = False
        #: The used share of each disk at the start; empty unless the dataset follows the list disk by disk.
        self.initial_disk_fill: tuple[float, ...] = ()
        self.powered = True
        self.cpu = Cpu(sim, kind.machine.cores)
        self.memory = Memory(self)
        self.free_memory = FreeMemory(self)
        self.disks: tuple[Disk, ...] = ()
        #: To be called after one of its disks has failed or was replaced; None unless a process watches them.
        self.on_disks: Callable[[], object] | None = None
        #: Resources that application processes hold here now: functions that return thousandths of cores, bytes of
        #: memory, and thousandths of GPUs.
        self.occupied: list[Callable[[], tuple[int, int, int]]] = []
        #: To be called when the result of one of ``occupied`` may have changed; None unless the machine is sampled.
        self.on_occupied: Callable[[], None] | None = None
        #: The account of its processes, disks and NIC, where one is kept.
        self.account: MachineAccount | None = None
        #: The role of the process that keeps data on its disks for others.
        self.storage_role = ""
        self._daemons: list[Daemon] = []
        self._stopped = False
        self._off = False
        self._on_use: Callable[[], object] = noop
        # The reasons why it has no power.
        self._unfed: dict[str, None] = {}
        self._changed = changed
        self.clock = MachineClock(sim, name, self.announce)

    def __repr__(self) -> str:
        return f"<Machine {self.name} {'up' if self.up else 'down'}>"

    @property
    def daemons(self) -> tuple[Daemon, ...]:
        """The daemons of this machine, in the order in which they were registered."""
        return tuple(self._daemons)

    @property
    def power_domain_name(self) -> str:
        """The name of the machine's power domain, such as ``p0``; empty for a client machine."""
        return "" if self.power_domain == NO_POWER_DOMAIN else f"p{self.power_domain}"

    @property
    def slow_factor(self) -> float:
        """Factor by which its cores take longer than healthy ones."""
        return self.cpu.slow_factor

    @slow_factor.setter
    def slow_factor(self, factor: float) -> None:
        self.cpu.slow_factor = factor
        self.announce()

    def host(self, daemon: Daemon) -> None:
        """Register ``daemon``, which then dies and boots with the machine. Registering twice does no harm."""
        if daemon not in self._daemons:
            self._daemons.append(daemon)

    def release_of(self, owner: Owner) -> Release:
        """Return the software release run by the process to which ``owner`` belongs."""
        whole = owner.whole or owner
        for daemon in self._daemons:
            if daemon.is_current_incarnation(whole):
                return daemon.running
        return ORIGINAL

    def use(self, more_bytes: int) -> None:
        """Add ``more_bytes`` to :attr:`used_bytes`, the space allocated on its disks."""
        self.used_bytes += more_bytes
        self._on_use()

    def on_use(self, callback: Callable[[], object]) -> None:
        """Set the only callback that is called after each change of ``used_bytes`` or of its disks."""
        self._on_use = callback

    def announce(self) -> None:
        """Notify listeners of a process change that affects whether the simulator may skip heartbeats."""
        self._changed(self)

    def crash(self, cause: str) -> None:
        """Take the machine down until :meth:`restart` is called."""
        self._stopped = True
        self._settle(cause)

    def restart(self) -> None:
        """Bring the machine back up after a crash, as soon as it has power."""
        self._stopped = False
        self._settle("")

    def lose_power(self, cause: str) -> None:
        """The rack has no power: go down until :meth:`restore_power`."""
        self._cut_feed("rack", cause)

    def lose_feed(self, cause: str) -> None:
        """Cut the machine's own power strip, independently of the rack's power, until :meth:`restore_feed`."""
        self._cut_feed("feed", cause)

    def restore_feed(self) -> None:
        """Restore the machine's own power strip; the machine has power again if its rack does."""
        self._connect_feed("feed")

    def _cut_feed(self, where: str, cause: str) -> None:
        self._unfed[where] = None
        self.powered = False
        self._settle(cause)

    def restore_power(self) -> None:
        """Restore rack power to the machine, which boots unless it has crashed or its own power strip is off."""
        self._connect_feed("rack")

    def _connect_feed(self, where: str) -> None:
        self._unfed.pop(where, None)
        self.powered = not self._unfed
        self._settle("")

    def fail_stop(self, owner: Owner) -> None:
        """End a process that cannot continue; if it is a daemon, it is restarted a little later."""
        owner.kill()
        for daemon in self._daemons:
            if daemon.is_current_incarnation(owner):
                daemon.start_again()

    @property
    def is_switched_off(self) -> bool:
        """Whether an operator has taken the machine out of service."""
        return self._off

    def switch_off(self, reason: str) -> None:
        """An operator takes the machine out of service until :meth:`switch_on`: on purpose, so this is no crash."""
        if self._off:
            return
        self._off = True
        if self.up:
            self._halt(MachineSwitchedOff(self.name, reason))
        else:
            self.sim.emit(MachineSwitchedOff(self.name, reason))

    def switch_on(self) -> None:
        """An operator puts the machine into service; it boots if it has power and has not crashed."""
        if self._off:
            self._off = False
            self.sim.emit(MachineSwitchedOn(self.name))
            self._settle("", planned=True)

    def _settle_power(self) -> None:
        if self.cpu.power is not None:
            self.cpu.power.turn(self.up, has_power=self.powered)
        for disk in self.disks:
            disk.settle_power()

    def _settle(self, cause: str, *, planned: bool = False) -> None:
        up = self.powered and not self._stopped and not self._off
        if up == self.up:
            self._settle_power()
            return
        if up:
            self._come_up(planned=planned)
        else:
            self._go_down(cause)

    def _go_down(self, cause: str) -> None:
        self._halt(MachineCrashed(self.name, cause))

    def _halt(self, what: Fact) -> None:
        self.sim.note_condition_start(f"{self.name} is down")
        self.up = False
        self.cpu.halt()
        for disk in self.disks:
            disk.crash()
        self._settle_power()
        self.sim.emit(what)
        for daemon in self._daemons:
            daemon.kill()
        for disk in self.disks:
            disk.settle_down()
        self._changed(self)

    def _come_up(self, *, planned: bool) -> None:
        self.up = True
        self.cpu.resume()
        self._settle_power()
        if not planned:
            self.sim.emit(MachineRestarted(self.name))
        self._changed(self)
        for daemon in self._daemons:
            if daemon.autostart:
                daemon.start()
