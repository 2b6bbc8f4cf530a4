"""The queues of a bundled shuffle at its producers' disks.

A consumer starts a fetch when another has ended, so a fixed number of fetches moves from disk to disk: a closed queueing
network. Fetches meet at some disks and leave others idle. A hard disk also gets slower with each stream, so a queue that
has formed there tends to grow. Both effects make a shuffle slower than the sum of its disks.

The queue lengths have the product form of such a network (Gordon and Newell, Operations Research 1967). The disks are
taken as independent, at the load at which their queues hold all fetches on average (Whitt, "Open and closed models for
networks of queues", AT&T Bell Laboratories Technical Journal 1984). The result holds for fetches that are out of step.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware.disk.timing import compute_work_slowdown
from feitian_sim.kernel import Simulation, Timer
from feitian_sim.kernel.portable_math import FloatArray, sum_sequentially

#: Longer queues are cut to this length, at which a disk is neither idle nor gets any slower.
_MAX_QUEUE = 64
#: Disks are grouped by their work, in this many steps up to that of the busiest.
_LEVELS = 32
#: The search for the load covers 0 to this many times the capacity of the busiest disk, and halves its range this often.
_MAX_LOAD = 16.0
_HALVINGS = 16


@lru_cache(maxsize=1024)
def compute_busiest_speed(
    disks_by_level: tuple[int, ...],
    *,
    fetches: int,
    consumers: int,
    stream_weight: float,
    seek_ns: int,
    bytes_ratio: float,
) -> float:
    """Return the share of its bandwidth that the disk with the most work delivers.

    ``disks_by_level`` counts the disks by their work, in equal steps from none to the most. Each of the ``consumers`` has
    at most one of the ``fetches`` at a disk. A fetch counts as ``stream_weight`` streams, between which the disk seeks
    for ``seek_ns``. It transfers for ``bytes_ratio`` of its time, and seeks to its own parts for the rest.
    """
    lengths = np.arange(1, min(consumers, _MAX_QUEUE) + 1)
    slowdowns = np.array(
        [compute_work_slowdown(length * stream_weight, seek_ns, bytes_ratio) for length in lengths.tolist()]
    )
    levels = np.flatnonzero(disks_by_level)
    disks = np.array(disks_by_level)[levels]
    low = 0.0
    high = _MAX_LOAD
    for _ in range(_HALVINGS):
        load = (low + high) / 2
        # By level and queue length: the probability, relative to that of an empty queue.
        odds = np.cumprod(np.outer(load * levels / levels[-1], slowdowns), axis=1)
        # Unlike np.sum, np.cumsum adds in the same order on every processor.
        totals = 1.0 + np.cumsum(odds, axis=1)[:, -1]
        mean_lengths = np.cumsum(odds * lengths, axis=1)[:, -1] / totals
        if sum_sequentially((mean_lengths * disks).tolist()) < fetches:
            low = load
        else:
            high = load
    return sum_sequentially((odds[-1] / totals[-1] / slowdowns).tolist())


@dataclass(eq=False, slots=True)
class Readers:
    """Consumers that start to read the outputs of one task together."""

    consumers: int = 0
    #: The fetches that they run at once, and the streams that these count as.
    fetches: int = 0
    streams: float = 0.0
    #: The share of their disk time that is not the seeks to their parts.
    bytes_ratio: float = 1.0
    #: The share of their work that is still to do.
    left_share: float = 1.0


@dataclass(slots=True)
class _Work:
    """The reads of one group of :class:`Readers`."""

    #: By machine: the disk time, without seeks between streams. Also the sum of these.
    machines_ns: npt.NDArray[np.int64]
    total_ns: int
    done: Callable[[], object]
    #: The time that all of it takes at its present speed.
    duration_ns: float = 1.0


class DiskQueues:
    """Tracks the progress of all fetches of one task's outputs. Each fetch gets an equal share of the disks' work."""

    def __init__(self, sim: Simulation, disk_counts: npt.NDArray[np.int64], seeks_ns: list[int]) -> None:
        """``disk_counts`` and ``seeks_ns`` give each machine's number of disks and their seek time between streams."""
        self._sim = sim
        self._disk_counts = disk_counts
        self._seeks_ns = seeks_ns
        self._work: dict[Readers, _Work] = {}
        self._machines_ns = np.zeros_like(disk_counts)
        self._outputs = np.zeros_like(disk_counts)
        self._updated_ns = sim.now
        self._timer: Timer | None = None

    def add(
        self,
        readers: Readers,
        *,
        machines_ns: npt.NDArray[np.int64],
        outputs: npt.NDArray[np.int64],
        done: Callable[[], object],
    ) -> None:
        """Start reads that take ``machines_ns`` of the disks of machines that hold these numbers of ``outputs``."""
        self.advance()
        self._work[readers] = _Work(machines_ns, int(machines_ns.sum()), done)
        self._machines_ns += machines_ns
        self._outputs = outputs
        self._schedule()

    def advance(self) -> None:
        """Bring the ``left_share`` of all readers up to date."""
        for readers, work in self._work.items():
            readers.left_share = max(0.0, readers.left_share - (self._sim.now - self._updated_ns) / work.duration_ns)
        self._updated_ns = self._sim.now

    def _schedule(self) -> None:
        """Share out the disks, and set the timer for the readers that end next."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if not self._work:
            return
        fetches = sum(readers.fetches for readers in self._work)
        disks_per_fetch = self._count_working_disks(fetches) / fetches
        for readers, work in self._work.items():
            work.duration_ns = work.total_ns / (disks_per_fetch * readers.fetches)
        left_ns = {readers: int(readers.left_share * work.duration_ns) for readers, work in self._work.items()}
        first = min(left_ns, key=left_ns.__getitem__)
        self._timer = self._sim.start_timer(left_ns[first], self._end, first)

    def _end(self, readers: Readers) -> None:
        self._timer = None
        self.advance()
        work = self._work.pop(readers)
        self._machines_ns -= work.machines_ns
        self._schedule()
        work.done()

    def _count_working_disks(self, fetches: int) -> float:
        """Return the disk time that the fetches get per unit of time."""
        # A machine writes its outputs to its disks in turn, so some disks hold one more than the others.
        outputs = np.maximum(self._outputs, 1)
        per_disk, fuller_disks = np.divmod(outputs, self._disk_counts)
        output_ns = self._machines_ns / outputs
        disks = np.concatenate([fuller_disks, self._disk_counts - fuller_disks])
        disk_ns: FloatArray = np.concatenate([(per_disk + 1) * output_ns, per_disk * output_ns]) * (disks > 0)
        busiest = int(disk_ns.argmax())
        levels = np.rint(_LEVELS * disk_ns / disk_ns[busiest]).astype(np.int64)
        bytes_ratio = sum_sequentially(readers.bytes_ratio * readers.fetches for readers in self._work) / fetches
        speed = compute_busiest_speed(
            tuple(np.bincount(np.repeat(levels, disks)).tolist()),
            fetches=fetches,
            consumers=sum(readers.consumers for readers in self._work),
            stream_weight=sum_sequentially(readers.streams for readers in self._work) / fetches,
            seek_ns=self._seeks_ns[busiest % len(outputs)],
            # Rounded, so that the cache finds it again.
            bytes_ratio=round(bytes_ratio, 2),
        )
        return speed * int(self._machines_ns.sum()) / float(disk_ns[busiest])
