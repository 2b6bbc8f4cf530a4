"""A supervised server process inside a VM, which faults can hit without harming the VM or its host."""

from collections.abc import Callable
from functools import partial
from typing import Any

from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.hardware import Daemon
from feitian_sim.hardware.disk.disk import SyncPoint, SyncWatch
from feitian_sim.hardware.facts import OutOfMemory
from feitian_sim.hardware.memory import BASE_BYTES
from feitian_sim.hardware.release import ORIGINAL, Release
from feitian_sim.kernel import SECOND, Owner, Timer
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.services.ecs.facts import GuestPaused
from feitian_sim.services.ecs.program import RunningInstance


class Incarnation:
    """What a guest process has of its VM from one start until it dies. See :class:`RunningInstance` for the members."""

    def __init__(self, process: GuestProcess) -> None:
        self.process = process
        self.vm = process.vm
        self.sim = self.vm.sim
        self.id = self.vm.id
        self.machine = self.vm.machine
        self.owner = process.owner
        self.is_restart = process.incarnation > 1
        #: Distinguishes it from all other incarnations in any boot of the instance.
        self.label = f"{self.vm.boot}-{process.incarnation}" if self.is_restart else str(self.vm.boot)

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Use ``duration_ns`` of one vCPU, or more while the process is slowed, then call ``then(*args)``."""
        self.vm.compute(round(duration_ns * self.process.slow_factor), self.owner.run, then, *args)

    def open_endpoint(self, port: int) -> Endpoint:
        """Open a port, which closes when the process dies."""
        return self.vm.open_endpoint(port, self.owner)

    def create_nuwa_client(self, name: str, timeout_ns: int) -> NuwaClient:
        """Create a client of Nuwa that pauses and dies with the process."""
        return self.vm.create_nuwa_client(name, timeout_ns, self.owner)

    def notify_sync(self, point: SyncPoint) -> None:
        """Let faults act just before or after a flush of a disk."""
        for watch in tuple(self.process.sync_watches):
            watch(point, self.owner)


class GuestProcess(Daemon):
    """A daemon of one boot of a VM that is not live-migrated. ``boot(incarnation)`` runs at each of its starts."""

    def __init__(self, vm: RunningInstance, role: str, boot: Callable[[Incarnation], object]) -> None:
        super().__init__(vm.machine, f"{role}@{vm.machine.name}", role, lambda _: boot(Incarnation(self)))
        self.vm = vm
        self.release = ORIGINAL
        self.sync_watches: list[SyncWatch] = []
        self._is_killed = False
        self._is_paused = False
        self._leak_bytes_per_s = 0
        self._out_of_memory: Timer | None = None

    def _register(self) -> None:
        """Leave the host unaware of the process: it starts and ends with its VM."""

    def start(self) -> None:
        """Start a new incarnation, unless it runs or its VM has ended."""
        self.vm.owner.run(super().start)

    def _start(self, release: Release) -> None:
        self.incarnation += 1
        self.since_ns = self.vm.sim.now
        self._is_killed = False
        self._owner = self.vm.owner.create_part(f"{self.vm.owner.name}.{self.incarnation}")
        self._owner.on_death(self._handle_exit)
        if self.runaway_cores:
            self._run_away()
        self._change_leak(0)
        self._boot(self._owner)

    def _handle_exit(self) -> None:
        self._set_paused(is_paused=False)
        if self.vm.owner.alive and self.runaway_cores:
            self.vm.keep_busy(0)
        if self.vm.owner.alive and not self._is_killed:
            self.start_again()

    def kill(self) -> None:
        """End the process until :meth:`start`. After any other death its supervisor restarts it."""
        self._is_killed = True
        super().kill()

    def pause(self) -> None:
        """See :meth:`Daemon.pause`."""
        self._set_paused(is_paused=True)
        super().pause()

    def resume(self) -> None:
        """Resume the process, as soon as its VM runs."""
        self._set_paused(is_paused=False)
        self.vm.owner.run(super().resume)

    def _set_paused(self, *, is_paused: bool) -> None:
        if is_paused != self._is_paused:
            self._is_paused = is_paused
            self.vm.sim.emit(GuestPaused(self.role, self.vm.boot, is_paused))

    def hosts(self, owner: Owner) -> bool:
        """Whether ``owner`` is its latest incarnation."""
        return self.is_current_incarnation(owner)

    def list_sync_watches(self) -> list[list[SyncWatch]]:
        """Return the watches of the flushes of its virtual disks."""
        return [self.sync_watches]

    def _change_speed(self, ratio: float) -> None:
        super()._change_speed(ratio)
        self.vm.rescale_work(self.owner.run, ratio)

    def _run_away(self) -> None:
        self.vm.keep_busy(self.runaway_cores * MILLICORES)

    def leak(self, bytes_per_s: int) -> Callable[[], None]:
        """Leak until the VM's memory is full. When overlapping leaks change, the count starts again."""
        self._change_leak(bytes_per_s)
        return partial(self._change_leak, -bytes_per_s)

    def _change_leak(self, more_bytes_per_s: int) -> None:
        self._leak_bytes_per_s += more_bytes_per_s
        if self._out_of_memory is not None:
            self._out_of_memory.cancel()
        if self._leak_bytes_per_s:
            free_bytes = max(0, self.vm.memory_bytes - BASE_BYTES - self.holds())
            self._out_of_memory = self.owner.start_timer(
                free_bytes * SECOND // self._leak_bytes_per_s, self._kill_for_memory
            )

    def _kill_for_memory(self) -> None:
        self.vm.sim.emit(OutOfMemory(self.machine.name, self.role, self.vm.memory_bytes))
        self.owner.kill()
