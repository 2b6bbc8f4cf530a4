"""Program for checkers: it uses every disk of its instance, and emits a history of its reads and writes.

It reads a disk as soon as it is attached, and after each boot. Then it reads, writes and flushes a few blocks, one after
the other, and computes in between. Every value is written once, so a read identifies the write that it observed.
Now and then it rests, and then writes to a segment that it has not used: a superseded boot meets no fence until then.
"""

from itertools import cycle
from typing import Any

from feitian_sim.kernel import MILLISECOND, SimulatedError, Steps, Stream
from feitian_sim.pangu.facts.trace import format_block_values
from feitian_sim.services.ecs import facts
from feitian_sim.services.ecs.host.guest import Guest
from feitian_sim.services.ecs.host.layered_disk import LayeredDisk
from feitian_sim.services.ecs.programs import IdleProgram

#: Runs of blocks that it uses: (first, count). With chunks of 1 MiB the second run is in two files of Pangu.
_RUNS = ((0, 3), (255, 2))
#: Interval at which it polls for new disks.
_CHECK_NS = 50 * MILLISECOND
#: Longest computation between two operations.
_THINK_NS = 150 * MILLISECOND
#: Length of a rest, and the share of operations that follow one.
_REST_NS = 700 * MILLISECOND
_REST_SHARE = 0.05
#: The blocks that it writes after its rests, in turn. With chunks of 1 MiB each is in a file of its own.
_DISTANT_BLOCKS = range(512, 8192, 256)


class HistoryProgram(IdleProgram):
    """Instance program that reads and writes its disks and emits a history for the checkers.

    ``is_live``: whether the instance can be live-migrated.
    """

    def __init__(self, is_live: bool) -> None:
        self.is_live = is_live

    def start(self, instance: Any) -> None:
        """Start to use the disks."""
        # Some pages are always dirty, so that a migration has more than one round.
        instance.memory.write_steadily(instance.memory.size_bytes // 4, instance.memory.size_bytes // 8)
        instance.owner.process(self._check(instance))

    def _check(self, instance: Guest) -> Steps:
        used: dict[str, LayeredDisk] = {}
        count = 0
        while True:
            for device, disk in list(instance.disks.items()):
                if used.get(device) is not disk:
                    used[device] = disk
                    count += 1
                    instance.owner.process(_DiskUser(instance, disk, f"{instance.id}#{instance.boot}/{count}").run())
            yield instance.sim.timeout(_CHECK_NS)


class _DiskUser:
    """A guest process that randomly reads, writes and flushes one disk."""

    def __init__(self, instance: Guest, disk: LayeredDisk, name: str) -> None:
        self._instance = instance
        self._sim = instance.sim
        self._disk = disk
        self._name = name
        self._writes = 0
        self._distant_blocks = cycle(_DISTANT_BLOCKS)

    def run(self) -> Steps:
        """Use the disk until it fails."""
        draw = self._sim.stream("ecs.history", self._name, "choice")
        self._sim.trace(facts.DiskOpened, self._name, self._disk.path, False, self._disk.fence)
        # After a clean stop, migration or detachment, no crash excuses a lost write.
        self._disk.on_release = lambda: self._sim.trace(facts.DiskFlushed, self._name, self._disk.path, self._sim.now)
        try:
            for first, count in _RUNS:
                yield from self._read(first, count)
            while True:
                computed: Any = self._sim.event()
                self._instance.compute(int(draw.uniform() * _THINK_NS), computed.succeed)
                yield computed
                yield from self._run_next_operation(draw)
        except SimulatedError:
            # The host ends an instance whose disk fails.
            return

    def _run_next_operation(self, draw: Stream) -> Steps:
        choice, (first, count) = draw.uniform(), _RUNS[draw.integer(len(_RUNS))]
        if choice < _REST_SHARE:
            yield self._sim.timeout(_REST_NS)
            yield from self._write(next(self._distant_blocks))
        elif choice < 0.5:
            yield from self._write(first + draw.integer(count))
        elif choice < 0.8:
            yield from self._read(first, count)
        else:
            started_ns = self._sim.now
            yield from self._disk.flush()
            self._sim.trace(facts.DiskFlushed, self._name, self._disk.path, started_ns)

    def _read(self, first: int, count: int) -> Steps:
        disk, started_ns = self._disk, self._sim.now
        values = yield from disk.read(first * disk.block_bytes, count * disk.block_bytes)
        self._sim.trace(facts.DiskRead, self._name, disk.path, started_ns, first, format_block_values(values))

    def _write(self, place: int) -> Steps:
        disk = self._disk
        self._writes += 1
        value = f"{self._name}.{self._writes}".encode()
        self._sim.trace(facts.DiskSent, self._name, disk.path, self._writes, place, format_block_values([value]))
        yield from disk.write(place * disk.block_bytes, disk.block_bytes, [value])
        self._sim.trace(facts.DiskWritten, self._name, disk.path, self._writes)
