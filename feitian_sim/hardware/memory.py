"""Main memory of a machine: how much its processes hold, leaks, and the OOM killer.

A process holds what its program reports on demand (:attr:`Daemon.holds`), plus a base and what it has leaked. Nothing
else is computed, so memory costs nothing unless it is read.

Memory becomes full only by leaks, since Fuxi grants no more than exists. Then the operating system kills the largest
process, as Linux does (``mm/oom_kill.c``: ``oom_badness``), and its daemon restarts it. The instant is computed when a
leak starts, and again when half of the time until then is over, since other processes may hold more by then.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from feitian_sim.hardware.facts import OutOfMemory
from feitian_sim.kernel import SECOND, Owner, Timer

if TYPE_CHECKING:
    from feitian_sim.hardware.daemon import Daemon
    from feitian_sim.hardware.machine import Machine

#: Memory of a server process that holds nothing yet: its program, the stacks of its threads, its buffers. Source: own
#: assumption.
BASE_BYTES = 50_000_000


@dataclass(slots=True, eq=False, repr=False)
class Leak:
    """Memory that a process allocates and never frees; it restarts from zero in each incarnation."""

    daemon: Daemon
    bytes_per_s: int
    since_ns: int


class Memory:
    """Main memory of one machine."""

    __slots__ = ("_machine", "_timer", "leaks")

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        #: The leaks of its processes.
        self.leaks: dict[Leak, None] = {}
        self._timer: Timer | None = None

    @property
    def used_bytes(self) -> int:
        """Bytes that all processes hold."""
        return sum([daemon.memory_bytes for daemon in self._machine.daemons if daemon.is_process])

    def leak(self, daemon: Daemon, bytes_per_s: int) -> Callable[[], None]:
        """Start a leak in a process; returns a function that ends it and frees the leaked memory."""
        leak = Leak(daemon, bytes_per_s, self._machine.sim.now)
        self.leaks[leak] = None
        self._check()

        def end() -> None:
            del self.leaks[leak]
            self._check()

        return end

    def compute_leaked_bytes(self, daemon: Daemon) -> int:
        """Bytes that the current incarnation of a process has leaked."""
        now_ns = self._machine.sim.now
        return sum(
            leak.bytes_per_s * (now_ns - max(leak.since_ns, daemon.since_ns)) // SECOND
            for leak in self.leaks
            if leak.daemon is daemon
        )

    def _check(self) -> None:
        """Kill the largest processes while memory is full, and set the timer for the next check."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        speed = sum(leak.bytes_per_s for leak in self.leaks)
        if not speed:
            return
        capacity_bytes = self._machine.config.memory
        while self.used_bytes >= capacity_bytes:
            self._kill_largest()
        left_ns = -((self.used_bytes - capacity_bytes) * SECOND // speed)
        self._timer = self._machine.sim.start_timer(left_ns if left_ns < SECOND else left_ns // 2, self._check)

    def _kill_largest(self) -> None:
        found: list[tuple[int, str, Owner]] = []
        for daemon in self._machine.daemons:
            if daemon.alive and daemon.is_process:
                children = daemon.children()
                found += [(held_bytes, daemon.role, owner) for held_bytes, owner in children]
                own_bytes = daemon.memory_bytes - sum(held_bytes for held_bytes, _ in children)
                found.append((own_bytes, daemon.role, daemon.owner))
        held_bytes, role, owner = max(found, key=lambda candidate: candidate[0])
        self._machine.sim.emit(OutOfMemory(self._machine.name, role, held_bytes))
        self._machine.fail_stop(owner)
