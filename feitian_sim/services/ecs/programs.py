"""Built-in guest programs for ECS VMs: one that does nothing, and one that generates a steady load."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.kernel import SECOND, SimulatedError, Steps
from feitian_sim.services.ecs.facts import DiskCompared
from feitian_sim.services.ecs.host.guest import Guest


class IdleProgram:
    """Program that waits for ever."""

    is_live = True

    def start(self, instance: Any) -> None:
        """Do nothing."""

    def prepare_stop(self, instance: Any, done: Callable[[], object]) -> None:
        """Call ``done()`` immediately; the program can be stopped at any time."""
        done()


class LoadProgram(IdleProgram):
    """Program that generates CPU, memory and disk load according to its settings.

    - ``cores``: the number of cores that are always busy.
    - ``demand``: instead of ``cores``, pairs of (nanoseconds after boot, millicores from then on).
    - ``memory_write``: bytes written per second, over ``working_set`` bytes.
    - ``disk_writes``: flushed single-block writes to the system disk per second.

    After a reboot the program verifies the blocks that it had flushed.
    """

    def __init__(self) -> None:
        # The blocks that each instance has flushed. Kept outside the instances, only for verification.
        self._flushed: dict[str, dict[int, bytes]] = {}

    def start(self, instance: Any) -> None:
        """Start the load."""
        settings: Mapping[str, Any] = instance.settings or {}
        instance.cores.keep_busy(round(settings.get("cores", 0) * MILLICORES))
        if settings.get("demand"):
            self._follow(instance, tuple(settings["demand"]), 0, instance.sim.now)
        if settings.get("memory_write"):
            working_set = settings.get("working_set", instance.memory.size_bytes)
            instance.memory.write_steadily(int(settings["memory_write"]), int(working_set))
        if settings.get("disk_writes"):
            instance.owner.process(self._write(instance, float(settings["disk_writes"])))

    def _follow(self, instance: Guest, demand: Sequence[tuple[int, int]], number: int, start_ns: int) -> None:
        """Replay the CPU ``demand`` trace, starting at row ``number``."""
        after_ns, millicores = demand[number]
        if start_ns + after_ns > instance.sim.now:
            delay_ns = start_ns + after_ns - instance.sim.now
            instance.owner.call_later(delay_ns, self._follow, instance, demand, number, start_ns)
            return
        instance.cores.keep_busy(millicores)
        if number + 1 < len(demand):
            self._follow(instance, demand, number + 1, start_ns)

    def _write(self, instance: Guest, per_s: float) -> Steps:
        disk, sim = instance.get_disk("vda"), instance.sim
        blocks, number = disk.size_bytes // disk.block_bytes, 0
        places = sim.stream("ecs.load", f"{instance.id}#{instance.boot}", "blocks")
        flushed = self._flushed.setdefault(instance.id, {})
        try:
            if flushed:
                yield from self._compare(instance, flushed)
            while True:
                yield sim.timeout(int(SECOND / per_s))
                number += 1
                place, value = places.integer(blocks), f"{instance.boot}.{number}".encode()
                # Until the flush has ended, either content may be there.
                flushed.pop(place, None)
                yield from disk.write(place * disk.block_bytes, disk.block_bytes, [value])
                yield from disk.flush()
                flushed[place] = value
        except SimulatedError:
            # The host ends an instance whose disk fails.
            return

    def _compare(self, instance: Guest, flushed: Mapping[int, bytes]) -> Steps:
        disk, lost = instance.get_disk("vda"), 0
        for place, value in flushed.items():
            (found,) = yield from disk.read(place * disk.block_bytes, disk.block_bytes)
            lost += found != value
        instance.sim.emit(DiskCompared(instance.id, instance.boot, len(flushed), lost))
