"""The disk balancer of one server (P6): it moves replicas from the fullest disk to the emptiest, one at a time.

New replicas go to the emptiest disk anyway, so disks differ after one was replaced, or when replicas are of different
sizes. The master takes no part: it does not know on which disk of a server a replica lies. A replica is checked, copied
at most at the bandwidth allowed, and synced. Only then does the copy replace the original; if the replica has changed
meanwhile, the copy is dropped. Source: the disk balancer of HDFS (HDFS-1312).
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import islice

from feitian_sim.hardware import DataCenter, Disk
from feitian_sim.kernel import Owner, SimulatedError, Simulation
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.replica_store import Replica
from feitian_sim.pangu.facts.moves import DiskMoved
from feitian_sim.pangu.rebalance.rebalancer import DiskBalance

#: Maximum number of replicas of the fullest disk that are scanned for one that can move.
_MAX_CHECKS = 32


def find_fullest_and_emptiest(
    used_bytes: Sequence[int], capacity_bytes: Sequence[int], threshold: float
) -> tuple[int, int, int] | None:
    """Return the indexes of the fullest and emptiest disks and the most bytes to move, or None if balanced.

    The disks are balanced if all usage ratios are within ``threshold`` of the mean. Moving more bytes would make the
    emptier disk the fuller one.
    """
    if len(used_bytes) < 2:
        return None
    mean = sum(used_bytes) / max(1, sum(capacity_bytes))
    ratios = [used / max(1, capacity) for used, capacity in zip(used_bytes, capacity_bytes, strict=True)]
    fullest, emptiest = ratios.index(max(ratios)), ratios.index(min(ratios))
    if max(ratios[fullest] - mean, mean - ratios[emptiest]) <= threshold:
        return None
    difference = ratios[fullest] - ratios[emptiest]
    max_bytes = int(difference / (1 / max(1, capacity_bytes[fullest]) + 1 / max(1, capacity_bytes[emptiest])))
    return fullest, emptiest, max_bytes


@dataclass(frozen=True, slots=True)
class _Job:
    chunk: int
    replica: Replica
    source: Disk
    target: Disk
    started_ns: int
    #: Its number in :class:`~feitian_sim.kernel.measures.unfinished.UnfinishedWork`.
    number: int


class DiskBalancer:
    """The disk balancer of one chunk-server process."""

    def __init__(
        self,
        sim: Simulation,
        datacenter: DataCenter,
        owner: Owner,
        replicas: LocalReplicas,
        is_writing: Callable[[int], bool],
        config: DiskBalance,
    ) -> None:
        self._sim = sim
        self._network = datacenter.network
        self._owner = owner
        self._replicas = replicas
        # Whether something is being added to a chunk here.
        self._is_writing = is_writing
        self._config = config
        self._job: _Job | None = None
        owner.on_death(self._release)
        phase = sim.stream("pangu.disk_balance", replicas.machine.name).at(0)
        owner.call_later(int(phase * config.interval), self._check)

    def _check(self) -> None:
        self._owner.call_later(self._config.interval, self._check)
        if self._job is None:
            self._start_next_copy()

    def _start_next_copy(self) -> None:
        disks = [disk for disk in self._replicas.machine.disks if not disk.failed]
        found = find_fullest_and_emptiest(
            [disk.used_bytes for disk in disks], [disk.capacity_bytes for disk in disks], self._config.threshold
        )
        if found is None:
            return
        source, target = disks[found[0]], disks[found[1]]
        chosen = self._choose(source, target, found[2])
        if chosen is None:
            return
        chunk, replica = chosen
        try:
            self._replicas.allocate(target, replica.length_bytes, is_copy=True)
        except SimulatedError:
            return
        number = self._sim.unfinished.start(self._sim.now, DiskMoved.kind, "")
        job = self._job = _Job(chunk, replica, source, target, self._sim.now, number)
        machine = self._replicas.machine
        self._network.transfer(
            machine,
            machine,
            replica.length_bytes,
            disks_read=source.read_links,
            disks_write=target.write_links,
            cap_bps=self._config.bandwidth,
            traffic_class="background",
            owner=self._owner,
            on_done=partial(self._on_copied, job),
            on_fail=partial(self._on_copy_failed, job),
        )

    def _choose(self, source: Disk, target: Disk, max_bytes: int) -> tuple[int, Replica] | None:
        """Return the disk's first replica that is undamaged, at most ``max_bytes`` and not being written.

        A piece never goes to a disk that holds another piece of its stripe.
        """
        chunks = map(int, self._replicas.store.on_disk(source.index))
        for chunk in islice(
            (chunk for chunk in chunks if target not in self._replicas.list_stripe_disks(chunk)), _MAX_CHECKS
        ):
            replica = self._replicas.store.get(chunk)
            if replica is None or not self._replicas.is_intact(chunk, replica.version) or self._is_writing(chunk):
                continue
            if replica.blocks is not None:
                # It may be overwritten at any time.
                continue
            if 0 < replica.length_bytes <= max_bytes:
                return chunk, replica
        return None

    def _on_copied(self, job: _Job, _: object) -> None:
        if self._job is job:
            job.target.sync(self._owner, self._on_synced, job)

    def _on_synced(self, job: _Job) -> None:
        if self._job is not job:
            return
        self._end_job(job)
        unchanged = self._replicas.store.get(job.chunk) == job.replica and not self._is_writing(job.chunk)
        if not unchanged or job.target in self._replicas.list_stripe_disks(job.chunk):
            job.target.release(job.replica.length_bytes)
            return
        self._replicas.change_disk(job.chunk, job.target)
        size_bytes = job.replica.length_bytes
        server = self._replicas.machine.name
        self._sim.emit(DiskMoved(job.chunk, server, job.source.name, job.target.name, size_bytes, job.started_ns))
        self._start_next_copy()

    def _on_copy_failed(self, job: _Job, *_: object) -> None:
        if self._job is job:
            self._release()

    def on_disk_lost(self, disk: Disk) -> None:
        """Abort the current copy if it reads from or writes to the failed disk."""
        if self._job is not None and disk in (self._job.source, self._job.target):
            self._release()

    def _release(self) -> None:
        if self._job is not None:
            self._job.target.release(self._job.replica.length_bytes)
            self._end_job(self._job)

    def _end_job(self, job: _Job) -> None:
        self._job = None
        self._sim.unfinished.end(job.number)
