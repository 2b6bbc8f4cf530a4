"""Daemon: a server process that a machine runs and boots again after a crash.

Each start is a new incarnation with a new :class:`~feitian_sim.kernel.Owner` and empty memory; its ``boot`` function
recovers from what is on the machine's disks. A kill ends the process alone: the machine's operating system keeps running,
keeps what was handed to it, and answers for the dead process. If a process stops by itself because it cannot continue,
the system restarts it with exponential backoff, as process supervisors do: the delay doubles after each short-lived
incarnation.

A daemon whose journal is on a disk is bound to that disk. The system stops it when the disk fails permanently, and starts
it when the disk is replaced, as systemd does by ``BindsTo=`` and the mount unit (systemd.unit(5)). Otherwise a process
that can make nothing durable would keep sending messages.

A daemon runs the installed release (:mod:`.release`); a new release takes effect at its next start. On a bare machine
nothing is installed, so it does not start.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING

from feitian_sim.hardware.facts import ProcessEnded, ProcessStarted, RolePlaced
from feitian_sim.hardware.memory import BASE_BYTES
from feitian_sim.hardware.release import ORIGINAL, Release
from feitian_sim.kernel import MILLISECOND, MINUTE, YEAR, Owner, Simulation, noop, portable_math
from feitian_sim.kernel.names import join_names

if TYPE_CHECKING:
    from feitian_sim.hardware.disk.disk import Disk, SyncWatch
    from feitian_sim.hardware.machine import Machine


#: Delay before a process that stopped is restarted. Source: RestartSec of systemd.service(5), 100 ms.
_RESTART_NS = 100 * MILLISECOND
#: Maximum restart delay; an uptime longer than twice this resets the delay. Source: own assumption, after the backoff of
#: Kubernetes for containers (doubles up to a bound, reset after an uptime of twice the bound).
_LONGEST_RESTART_NS = MINUTE


_NO_NUMBERS: Mapping[str, Callable[[], float]] = frozendict()
#: Longer than any run.
_ENDLESS_NS = 1000 * YEAR


class Daemon:
    """A server process on a machine, across all its restarts.

    ``role`` is the name by which fault targets select it (``pangu.chunkserver``); ``boot(owner)`` starts an incarnation.
    With ``autostart`` it starts whenever its machine does. It runs only while ``disk``, which holds its journal, has not
    failed. The constructor registers it with the machine; :meth:`start` starts its first incarnation.
    """

    __slots__ = (
        "_attempts", "_awaits_disk", "_boot", "_disk", "_is_starting", "_owner", "_restart_ns", "_runaway",
        "_runaway_cores", "_slow_factor", "autostart", "children", "holds", "incarnation", "is_process", "machine",
        "name", "numbers", "on_next_child", "release", "role", "running", "serves", "since_ns",
    )  # fmt: skip

    def __init__(
        self,
        machine: Machine,
        name: str,
        role: str,
        boot: Callable[[Owner], object],
        *,
        autostart: bool = True,
        is_process: bool = True,
        disk: Disk | None = None,
    ) -> None:
        self.machine = machine
        self.name = name
        self.role = role
        self.autostart = autostart
        #: Whether it is a process, and not a part of the operating system.
        self.is_process = is_process
        #: Starts so far.
        self.incarnation = 0
        self._boot = boot
        self._owner: Owner | None = None
        self._restart_ns = 0
        #: When its latest incarnation started.
        self.since_ns = 0
        self._slow_factor = 1.0
        self._runaway_cores = 0
        self._runaway: Owner | None = None
        #: Returns the bytes of memory that it holds now, besides the base and its children's.
        self.holds: Callable[[], int] = _get_zero_bytes
        #: Returns the processes that run under it and can be killed alone, each with its bytes of memory.
        self.children: Callable[[], Sequence[tuple[int, Owner]]] = tuple
        #: If it only stands for its children: callbacks that get the time at which the next one starts. Otherwise None.
        self.on_next_child: list[Callable[[int], object]] | None = None
        #: Readiness: whether it serves, and not only runs. It has recovered, and its users know of it.
        self.serves: Callable[[], bool] = _always
        #: Gauges that it exports (:meth:`export`), by name.
        self.numbers: Mapping[str, Callable[[], float]] = _NO_NUMBERS
        #: What its next incarnation runs; None while nothing is installed.
        self.release: Release | None = None if machine.is_bare and is_process else ORIGINAL
        #: What its latest incarnation runs.
        self.running = ORIGINAL
        # Whether a start is in progress, and the number of start attempts.
        self._is_starting = False
        self._attempts = 0
        self._disk = disk
        # Whether it starts when its disk has been replaced.
        self._awaits_disk = False
        self._register()

    def _register(self) -> None:
        self.machine.host(self)
        if self._disk is not None:
            self._disk.daemons.append(self)

    @property
    def alive(self) -> bool:
        """Whether the daemon is running."""
        return self._owner is not None and self._owner.alive

    @property
    def owner(self) -> Owner:
        """The :class:`~feitian_sim.kernel.Owner` (process handle) of the latest incarnation, alive or dead."""
        assert self._owner is not None, f"{self.name} has not been started"
        return self._owner

    def start(self) -> None:
        """Start a new incarnation, unless it runs, its machine is down, or nothing is installed.

        If its disk has failed, wait for a replacement.
        """
        if self.alive or self._is_starting or not self.machine.up or self.release is None:
            return
        if self.release.start_ns:
            self._is_starting = True
            self._attempts += 1
            self.machine.sim.call_later(self.release.start_ns, self._on_started, self._attempts, self.release)
        else:
            self._start(self.release)

    def _on_started(self, attempt: int, release: Release) -> None:
        if self._is_starting and self._attempts == attempt:
            self._is_starting = False
            self._start(release)

    def _start(self, release: Release) -> None:
        self._awaits_disk = self._disk is not None and self._disk.failed
        if self._awaits_disk:
            return
        self.incarnation += 1
        self.running = release
        sim = self.machine.sim
        self.since_ns = sim.now
        self._owner = sim.owner(f"{self.name}#{self.incarnation}")
        if sim.facts.wants(ProcessStarted):
            self._emit_incarnation(sim)
        if self._slow_factor != 1.0:
            self.machine.cpu.slow_down(self._owner, self._slow_factor)
        if self._runaway_cores:
            self._run_away()
        if release.crashes_after_ns:
            uniform = sim.stream("release.crash", self.name).uniform()
            lifetimes_ns = int(-portable_math.log(1.0 - uniform) * release.crashes_after_ns)
            self._owner.call_later(lifetimes_ns, self.machine.fail_stop, self._owner)
        self._boot(self._owner)

    def disk_failed(self) -> None:
        """Stop the daemon after a permanent failure of its disk, until the disk is replaced."""
        if self.alive:
            self.kill()
            self.start()

    def disk_replaced(self) -> None:
        """Start the daemon if it was waiting for its failed disk to be replaced."""
        if self._awaits_disk:
            self.start()

    def is_current_incarnation(self, owner: Owner) -> bool:
        """Whether ``owner`` is its latest incarnation."""
        return owner is self._owner

    def hosts(self, owner: Owner) -> bool:
        """Whether ``owner`` is its latest incarnation, a live process that runs under it, or a part of either."""
        process = owner.whole or owner
        return process is self._owner or any(child is process for _, child in self.children())

    def adopt(self, child: Owner) -> None:
        """Make a new process one of its :attr:`children`, which are paused and slowed with it."""
        child.whole = self.owner
        if self.paused:
            child.pause()
        while self.on_next_child:
            self.on_next_child.pop()(self.machine.sim.now)

    def start_again(self) -> None:
        """Restart the daemon with exponential backoff after it stopped itself, unless it is started earlier."""
        sim = self.machine.sim
        lived_ns = sim.now - self.since_ns
        again = self._restart_ns and lived_ns <= 2 * _LONGEST_RESTART_NS
        self._restart_ns = min(2 * self._restart_ns, _LONGEST_RESTART_NS) if again else _RESTART_NS
        sim.call_later(self._restart_ns, self._start_after, self.incarnation)

    def _start_after(self, incarnation: int) -> None:
        if self.incarnation == incarnation:
            self.start()

    def _emit_incarnation(self, sim: Simulation) -> None:
        place, role, incarnation = self.machine.name, self.role, self.incarnation
        sim.emit(ProcessStarted(place, role, incarnation, self.running.version))
        self.owner.on_death(lambda: sim.emit(ProcessEnded(place, role, incarnation)))

    @property
    def paused(self) -> bool:
        """Whether the daemon is paused; a paused daemon keeps its memory and other resources."""
        return self._owner is not None and self._owner.paused

    def pause(self) -> None:
        """Pause the daemon and its children, as SIGSTOP, a long garbage collection or a live migration would."""
        if self._owner is not None:
            self._owner.pause()
            for _, child in self.children():
                child.pause()
            self.machine.announce()

    def resume(self) -> None:
        """Resume a paused daemon."""
        if self._owner is not None:
            self._owner.resume()
            for _, child in self.children():
                child.resume()
            self.machine.announce()

    @property
    def slow_factor(self) -> float:
        """The daemon's CPU slowdown factor relative to other processes on the machine; persists across restarts."""
        return self._slow_factor

    @slow_factor.setter
    def slow_factor(self, factor: float) -> None:
        ratio = factor / self._slow_factor
        self._slow_factor = factor
        if self.alive:
            self._change_speed(ratio)

    def _change_speed(self, ratio: float) -> None:
        """Apply a new ``slow_factor``, which is ``ratio`` times the last one, to the running process."""
        self.machine.cpu.slow_down(self.owner, self._slow_factor)
        self.machine.announce()

    def export(self, name: str, number: Callable[[], float]) -> None:
        """Export a gauge to monitoring: ``number()`` is called on each read, only while the daemon runs.

        It returns NaN if there is currently no value. The name is listed in ``numbers`` of the subsystem's declaration.
        """
        self.numbers = {**self.numbers, name: number}

    @property
    def runaway_cores(self) -> int:
        """The number of cores on which the daemon spins in an endless loop; persists across restarts."""
        return self._runaway_cores

    @runaway_cores.setter
    def runaway_cores(self, cores: int) -> None:
        self._runaway_cores = cores
        if self.alive:
            self._run_away()

    def _run_away(self) -> None:
        if self._runaway is not None:
            self._runaway.kill()
        cpu = self.machine.cpu
        self._runaway = runaway = self.owner.create_part(f"{self.owner.name} runaway")
        # A scheduler gives each process its turn. Jobs here keep their core to the end, so one core is left to others.
        for _ in range(min(self._runaway_cores, cpu.cores - 1)):
            cpu.submit(_ENDLESS_NS, runaway, noop)

    @property
    def memory_bytes(self) -> int:
        """Bytes of memory that it and its children hold; 0 while it does not run."""
        if self._owner is None or not self._owner.alive or not self.is_process:
            return 0
        memory = self.machine.memory
        held_bytes = BASE_BYTES + self.running.memory_bytes + self.holds()
        held_bytes += memory.compute_leaked_bytes(self) if memory.leaks else 0
        children = self.children()
        return held_bytes + sum([of_child for of_child, _ in children]) if children else held_bytes

    def leak(self, bytes_per_s: int) -> Callable[[], None]:
        """Start a memory leak, which persists across restarts. Return a function that ends it."""
        return self.machine.memory.leak(self, bytes_per_s)

    def list_sync_watches(self) -> list[list[SyncWatch]]:
        """Return the watches of each disk that the daemon can sync."""
        return [disk.sync_watches for disk in self.machine.disks]

    def kill(self) -> None:
        """End the process at once, with all its work in progress. Killing twice does no harm."""
        self._awaits_disk = self._is_starting = False
        if self._owner is not None:
            self._owner.kill()


def emit_roles(sim: Simulation, daemons: Sequence[Daemon]) -> None:
    """Publish the machines of each role, if there is a subscriber."""
    if not sim.facts.wants(RolePlaced):
        return
    machines: dict[str, dict[str, None]] = {}
    for daemon in daemons:
        machines.setdefault(daemon.role, {})[daemon.machine.name] = None
    for role, names in machines.items():
        sim.emit(RolePlaced(role, join_names(names)))


def _always() -> bool:
    """Default readiness check: a process serves as soon as it runs."""
    return True


def _get_zero_bytes() -> int:
    """Default memory callback: the process uses no memory beyond the fixed per-process amount."""
    return 0
