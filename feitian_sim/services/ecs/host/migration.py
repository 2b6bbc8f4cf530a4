"""Live migration by pre-copy (Clark and others, "Live migration of virtual machines", NSDI 2005).

The memory of an instance is sent while it runs; then, in rounds, the pages dirtied meanwhile. When the remainder is
expected to take no longer than the allowed downtime, the instance is paused and the remainder is sent. Its disks are
closed on the source and opened on the target. The master decides: once its log names the target, the instance resumes
there and nowhere else.

With auto-converge, an instance that writes too much is slowed down in steps, by the rule of QEMU's
``migration_trigger_throttle`` (migration/ram.c).
"""

from feitian_sim.hardware import Machine
from feitian_sim.hardware.network.network import Network
from feitian_sim.kernel import SECOND, Simulation, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.ecs.config import AutoConvergeConfig, MigrationConfig
from feitian_sim.services.ecs.facts import InstanceMigrated, MigrationRound
from feitian_sim.services.ecs.host.guest import Guest


class MigrationFailed(Exception):
    """Raised when the memory could not be sent; the instance stays on the source host."""


class AutoConverge:
    """Decides which share of its time, ``throttle``, is taken from a migrating instance. Pure."""

    def __init__(self, config: AutoConvergeConfig) -> None:
        self._config = config
        self.throttle = 0.0
        self._period_ns = self._sent_bytes = self._dirty_bytes = self._high_periods = 0

    @property
    def is_at_max(self) -> bool:
        """Whether the throttle cannot rise further."""
        return self.throttle >= self._config.max

    def add_round(self, took_ns: int, sent_bytes: int, dirty_bytes: int) -> None:
        """Account for a round; rounds are evaluated together until they have taken more than a second."""
        config = self._config
        self._period_ns += took_ns
        self._sent_bytes += sent_bytes
        self._dirty_bytes += dirty_bytes
        if self._period_ns <= SECOND:
            return
        self._high_periods += self._dirty_bytes > config.threshold * self._sent_bytes
        self._period_ns = self._sent_bytes = self._dirty_bytes = 0
        if self._high_periods == 2:
            self._high_periods = 0
            self.throttle = min(
                config.max, round(self.throttle + config.increment, 9) if self.throttle else config.initial
            )


class PreCopy:
    """Pre-copy transfer of one VM's memory to the target machine of a live migration."""

    def __init__(self, sim: Simulation, network: Network, config: MigrationConfig, guest: Guest, target: Machine) -> None:
        self._sim = sim
        self._network = network
        self._config = config
        self._guest = guest
        self._target = target
        self._start_ns = sim.now
        self._paused_ns = 0
        self._rounds = 0
        self._sent_bytes = 0
        self._throttle = 0.0

    def run(self) -> Steps:
        """Copy the memory in rounds, then pause the instance, send the remainder and close the disks.

        Raises :class:`MigrationFailed`.
        """
        guest, config = self._guest, self._config
        max_bytes = config.max_transfer_ratio * guest.memory.size_bytes
        converge = None if config.auto_converge is None else AutoConverge(config.auto_converge)
        # Rounds and bytes that do not count against the limits.
        free_rounds = free_bytes = 0
        guest.memory.take_dirty_bytes()
        left_bytes = guest.memory.size_bytes
        while True:
            started_ns = self._sim.now
            yield from self._send(left_bytes)
            took_ns, self._rounds = max(1, self._sim.now - started_ns), self._rounds + 1
            dirty_bytes = guest.memory.dirty_bytes
            self._sim.emit(MigrationRound(guest.id, self._rounds, started_ns, left_bytes, dirty_bytes, self._throttle))
            is_short = dirty_bytes * took_ns <= config.downtime * max(1, left_bytes)
            if converge is not None and not converge.is_at_max:
                converge.add_round(took_ns, left_bytes, dirty_bytes)
                free_rounds, free_bytes = self._rounds, self._sent_bytes
            if is_short or self._rounds - free_rounds >= config.rounds or self._sent_bytes - free_bytes >= max_bytes:
                break
            left_bytes = guest.memory.take_dirty_bytes()
            if converge is not None:
                self._set_throttle(converge.throttle)
        self._paused_ns = self._sim.now
        guest.owner.pause()
        guest.cores.pause()
        left_bytes = guest.memory.take_dirty_bytes()
        self._set_throttle(0.0)
        yield from self._send(left_bytes)
        for disk in tuple(guest.disks.values()):
            yield from disk.close()

    def _set_throttle(self, throttle: float) -> None:
        if throttle != self._throttle:
            self._throttle = throttle
            self._guest.cores.throttle(1.0 - throttle)
            self._guest.memory.throttle(1.0 - throttle)

    def _send(self, size_bytes: int) -> Steps:
        self._sent_bytes += size_bytes
        ended = CallEvent(self._sim)
        self._network.transfer(
            self._guest.machine,
            self._target,
            size_bytes,
            cap_bps=self._config.rate,
            owner=self._guest.owner.whole,
            on_done=lambda _: ended.arrived(""),
            on_fail=lambda _, reason: ended.arrived(reason),
        )
        failure = yield ended
        if failure:
            self._set_throttle(0.0)
            raise MigrationFailed(failure)

    def notify(self, source: str, error: str = "") -> None:
        """Emit the outcome of the migration."""
        down_ns = self._sim.now - self._paused_ns if self._paused_ns else 0
        row = source, self._target.name, self._start_ns, self._rounds, self._sent_bytes, down_ns, error
        self._sim.emit(InstanceMigrated(self._guest.id, *row))
