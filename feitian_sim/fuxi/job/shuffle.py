"""The shuffle: consumers pull outputs from producers' local disks, in single transfers or in merged flows.

A consumer runs a few transfers at a time, each from one producer's disk through both NICs and the inter-rack links. A
large shuffle would need a million transfers, so consumers in one rack that start within a time window share *bundles*:
one network flow per source rack (design rule 5). A bundle carries the bytes of the transfers that it replaces over the
same inter-rack links. It gets their combined bandwidth share, limited by the receivers' NICs. The NICs that send in a
rack are modelled as one link with their total capacity, and so are those that receive, and the disks that hold outputs.
All bundles share these links. A machine counts from its first bundle until no bundle is left. Where the load is uneven, a
consumer also waits until its own NIC, and the NIC and the fullest disk of each source, have had time for their bytes.
These times follow the present speed of each NIC and of each machine's slowest disk, so a slow machine delays the shuffle.

Cached bytes cross only the network (:mod:`.output_cache`). Each consumer reads its part of every output separately, so
the producer's disk seeks for each part that is neither cached nor read ahead (:class:`Parts`).
Seeks are costed at queue depth 1. Seeks between the streams of large parts follow the mean number of transfers per disk.
Fetches also meet at some disks and leave others idle, so a consumer waits for the queues there (:mod:`.disk_queues`).

A machine that does not answer is *silent*, whether it has crashed or is cut off. The consumer notices that after the
stall timeout. Only a machine that answers can report that its outputs are missing.

Bundles are less exact in four ways. The queues at disks are those of the steady state, also while the last fetches end.
Other traffic on a single NIC or disk has no effect. A bundle pays its path latency once, not per transfer. Consumers that
share bundles mostly finish together, and wait for the window to end, which is short against the time of their fetches.
With many small transfers these differences even out; a test compares both forms on 50 machines.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.fuxi.config.jobs import ShuffleConfig
from feitian_sim.fuxi.job.disk_queues import DiskQueues, Readers
from feitian_sim.fuxi.job.facts import JOB_SHUFFLE
from feitian_sim.fuxi.job.local_outputs import LocalOutputs
from feitian_sim.fuxi.job.output_cache import Misses
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.hardware.disk.disk import HEAD_LINK, READ_LINK, Disk
from feitian_sim.hardware.disk.timing import compute_stream_slowdown, compute_work_slowdown, weigh_stream
from feitian_sim.hardware.flows.engine import Flow
from feitian_sim.kernel import SECOND, Owner, noop
from feitian_sim.kernel.portable_math import FloatArray, sum_sequentially
from feitian_sim.kernel.units import convert_to_bytes_per_s

Ints = npt.NDArray[np.int64]
#: Callback that receives the machines whose outputs could not be fetched.
Done = Callable[[tuple[int, ...]], object]
#: Callback that receives a machine that has not answered.
OnSilent = Callable[[int], object]
#: The size of a request for outputs, and of the reply that they are missing.
_REQUEST_BYTES = 128
#: Keeps times within 64 bits.
_MAX_SLOWDOWN = 1e4
#: Fetches pile up at disks that are this much slower than the median. Source: own choice, beyond the usual spread.
_PILE_UP_SLOWDOWN = 2.0
#: A batch waits for more consumers for this share of the least time that its fetches need. Source: own choice, small
#: against the tolerance of 15 % for bundles.
_WINDOW_SHARE = 0.03


class Offer:
    """The outputs of one task that a consumer can fetch: producer instances, their machines, and sizes.

    An offer is immutable, and is shared by all consumers that read the same outputs.
    """

    __slots__ = (
        "_by_machine", "app", "instances", "is_hot", "is_one_to_one", "machines", "mean_bytes", "sizes", "task",
        "total_bytes",
    )  # fmt: skip

    def __init__(self, app: str, task: int, instances: Ints, machines: Ints, sizes: Ints) -> None:
        self.app = app
        self.task = task
        self.instances = instances
        self.machines = machines
        self.sizes = sizes
        self.total_bytes = int(sizes.sum())
        #: Whether the consumer reads far more than the others. It joins no bundle, so that its own NIC limits it.
        self.is_hot = False
        #: Whether the consumer has producers of its own, so that its fetches do not move over the disks of all producers.
        self.is_one_to_one = False
        #: The mean size of the consumer's part of one output.
        self.mean_bytes = max(1, self.total_bytes // max(1, len(sizes)))
        self._by_machine: list[tuple[int, int]] | None = None

    def sum_by_machine(self) -> list[tuple[int, int]]:
        """Return the machines with outputs, and the bytes on each."""
        if self._by_machine is None:
            if not len(self.machines):
                self._by_machine = []
            else:
                sums = np.zeros(int(self.machines.max()) + 1, dtype=np.int64)
                np.add.at(sums, self.machines, self.sizes)
                there = np.flatnonzero(sums)
                self._by_machine = list(zip(there.tolist(), sums[there].tolist(), strict=True))
        return self._by_machine

    @property
    def meets_others(self) -> bool:
        """Whether its fetches meet those of other consumers at random. On a single machine they take turns."""
        return not self.is_one_to_one and len(self.sum_by_machine()) > 1

    def list_instances_on(self, machine: int) -> list[int]:
        """Return instances whose output is on a machine."""
        found: list[int] = self.instances[self.machines == machine].tolist()
        return found


@dataclass(frozen=True, slots=True)
class Parts:
    """The read size and seek cost with which a consumer reads its share of each output."""

    #: The consumer's number: consumers start with different disks of a machine.
    consumer: int
    #: Bytes of a part; 0: all that an output has for the consumer.
    size_bytes: int
    #: Disk seeks per part.
    moves: int
    #: The share of the consumers that run at the same time.
    wave_ratio: float = 1.0

    def count_contiguous_bytes(self, offer: Offer) -> int:
        """Return the size of a part of the outputs in ``offer``."""
        return self.size_bytes or offer.mean_bytes

    def count(self, offer: Offer, size_bytes: int) -> int:
        """Return the number of parts in ``size_bytes`` of the outputs in ``offer``."""
        return -(-size_bytes // self.count_contiguous_bytes(offer))


def estimate_misses(outputs: LocalOutputs, offer: Offer, machine: int, parts: Parts | None) -> Misses:
    """Return what a fetch of the offered outputs on ``machine`` needs of its disks."""
    return outputs.cache.estimate_misses(
        offer.app,
        offer.task,
        machine,
        part_bytes=parts.count_contiguous_bytes(offer) if parts else offer.total_bytes,
        wave_ratio=parts.wave_ratio if parts else 1.0,
    )


class _Read(NamedTuple):
    """One transfer of a fetch."""

    #: None: from the page cache.
    disk: Disk | None
    size_bytes: int
    moves: int = 0


class Shuffles:
    """Runs the shuffle transfers of all jobs in the cell."""

    def __init__(self, datacenter: DataCenter, outputs: LocalOutputs, config: ShuffleConfig) -> None:
        self._datacenter = datacenter
        self.outputs = outputs
        self.config = config
        self._bundles = Bundles(datacenter, outputs, config)
        #: Transfers and bundles started.
        self.transfers = 0

    @property
    def bundles(self) -> int:
        """The number of bundles (merged rack-to-rack shuffle flows) started so far."""
        return self._bundles.started

    def pull(
        self,
        machine: Machine,
        owner: Owner,
        offer: Offer,
        consumers: int,
        done: Done,
        parts: Parts | None = None,
        on_silent: OnSilent = noop,
    ) -> None:
        """Try once to fetch the offered outputs to ``machine``, then call ``done`` with the machines where that failed.

        Before that, ``on_silent`` is called for each of them that has not answered; the others have lost outputs.
        ``consumers`` is the total number of consumers. ``parts`` says how the outputs are read; None means sequentially,
        without seeks.
        """
        sources = offer.sum_by_machine()
        if not sources:
            owner.run(done, ())
        elif len(sources) * consumers > self.config.bundle_above and not offer.is_hot:
            self._bundles.pull(
                machine, owner, offer, lambda: self._end_bundled(machine, owner, offer, done, on_silent), parts
            )
        else:
            _Pull(self, self._datacenter, machine, owner, offer, done=done, parts=parts, on_silent=on_silent).start()
            self.transfers += len(sources)

    def _end_bundled(self, machine: Machine, owner: Owner, offer: Offer, done: Done, on_silent: OnSilent) -> None:
        """End a bundled fetch. Bundles ignore the faults of single machines, so these take effect here."""
        datacenter = self._datacenter
        silent = []
        missing = []
        for index, _ in offer.sum_by_machine():
            if not datacenter.network.can_transfer(datacenter.machines[index], machine):
                silent.append(index)
            elif self.is_missing(offer, index):
                missing.append(index)

        def report() -> None:
            for index in silent:
                on_silent(index)
            done((*missing, *silent))

        if silent:
            owner.call_later(datacenter.config.network.stall_timeout, report)
        else:
            report()

    def is_missing(self, offer: Offer, machine: int) -> bool:
        """Return the answer of a reachable machine: whether it has lost any of its outputs in ``offer``."""
        outputs = self.outputs
        return outputs.is_affected(machine) and not outputs.has_all(
            offer.app, machine, offer.task, offer.list_instances_on(machine)
        )


class _Pull:
    """Fetches one consumer's shuffle input from the producers' machines, a few transfers at a time."""

    __slots__ = (
        "_active", "_datacenter", "_done", "_lost", "_machine", "_offer", "_on_silent", "_owner", "_parts", "_shuffles",
        "_waiting",
    )  # fmt: skip

    def __init__(
        self,
        shuffles: Shuffles,
        datacenter: DataCenter,
        machine: Machine,
        owner: Owner,
        offer: Offer,
        done: Done,
        parts: Parts | None,
        on_silent: OnSilent,
    ) -> None:
        self._shuffles = shuffles
        self._datacenter = datacenter
        self._machine = machine
        self._owner = owner
        self._offer = offer
        self._done = done
        self._parts = parts
        self._on_silent = on_silent
        sources = offer.sum_by_machine()
        # Consumers start with different machines: each with the machine after its own.
        first = next((place for place, (index, _) in enumerate(sources) if index >= machine.index), 0)
        self._waiting = deque(sources[first:] + sources[:first])
        self._active = 0
        self._lost: list[int] = []

    def start(self) -> None:
        """Start as many transfers as may run concurrently."""
        for _ in range(min(self._shuffles.config.fetches, len(self._waiting))):
            self._start_next()

    def _start_next(self) -> None:
        if not self._waiting:
            if not self._active:
                self._done(tuple(self._lost))
            return
        index, size_bytes = self._waiting.popleft()
        self._active += 1
        self._request(self._datacenter.machines[index], size_bytes)

    def _request(self, source: Machine, size_bytes: int) -> None:
        """Request outputs from a machine. Its disks are consulted only once the request has reached it."""
        network = self._datacenter.network
        if not network.can_transfer(source, self._machine):
            network.transfer(
                self._machine,
                source,
                _REQUEST_BYTES,
                owner=self._owner,
                on_done=lambda _: self._request(source, size_bytes),
                on_fail=lambda _flow, _reason: self._on_stalled(source.index),
            )
        elif reads := self._plan_reads(source.index, size_bytes):
            self._fetch(source, reads)
        else:
            # One round trip to the producer's machine, which replies that the output is missing.
            round_trip_ns = 2 * network.compute_message_latency_ns(self._machine, source, _REQUEST_BYTES)
            self._owner.call_later(round_trip_ns, self._on_fetch_ended, source.index)

    def _plan_reads(self, index: int, size_bytes: int) -> list[_Read]:
        """Return the reads that fetch the ``size_bytes`` of machine ``index``; none if its outputs are gone."""
        offer, outputs = self._offer, self._shuffles.outputs
        by_disk: Counter[Disk] = Counter()
        for instance, part_bytes in zip(
            offer.list_instances_on(index), offer.sizes[offer.machines == index].tolist(), strict=True
        ):
            if part_bytes and (disk := outputs.find_disk(offer.app, index, offer.task, instance)) is not None:
                by_disk[disk] += part_bytes
        shares = list(by_disk.items())
        if not shares:
            return []
        misses = estimate_misses(outputs, offer, index, self._parts)
        if not misses.bytes_ratio:
            return [_Read(None, size_bytes)]
        if size_bytes <= len(shares) * self._datacenter.network.disk_piece_bytes:
            # Small parts are not worth a transfer each: one disk stands for all. It is drawn, because consumers that kept
            # to one disk of each machine would never meet, as those that read every disk do.
            disk, _ = self._datacenter.sim.stream("fuxi.shuffle", self._machine.name).choice(shares)
            shares = [(disk, size_bytes)]
        first = self._parts.consumer % len(shares) if self._parts else 0
        reads = [self._draw_read(disk, share_bytes, misses) for disk, share_bytes in shares[first:] + shares[:first]]
        cached_bytes = sum(share_bytes for _, share_bytes in shares) - sum(read.size_bytes for read in reads)
        return [read for read in (_Read(None, cached_bytes), *reads) if read.size_bytes]

    def _draw_read(self, disk: Disk, size_bytes: int, misses: Misses) -> _Read:
        """Return the read of what is not in memory of ``size_bytes`` on a disk; it may be empty."""
        parts = self._parts
        if parts is None:
            return _Read(disk, round(size_bytes * misses.bytes_ratio))
        mean_reads = parts.count(self._offer, size_bytes) * misses.bytes_ratio * misses.reads_ratio
        # Rounding up would charge every fetch a seek on every disk, however little is missing.
        rounding = self._datacenter.sim.stream("fuxi.shuffle.cache", self._machine.name)
        reads = int(mean_reads + rounding.uniform())
        moves = reads * parts.moves
        if misses.wasted_bytes:
            moves += int(reads * misses.count_wasted_moves(disk.config) + rounding.uniform())
        disk_bytes = round(size_bytes * misses.bytes_ratio * reads / mean_reads)
        return _Read(disk, min(size_bytes, disk_bytes), moves)

    def _fetch(self, source: Machine, reads: list[_Read]) -> None:
        """Transfer from the page cache and the disks of a machine, one after the other."""
        (disk, size_bytes, moves), *rest = reads

        def fail(*_: object) -> None:
            self._on_stalled(source.index)

        def transfer() -> None:
            flow = self._datacenter.network.transfer(
                source,
                self._machine,
                size_bytes,
                disks_read=() if disk is None else disk.read_links,
                contiguous_bytes=min(size_bytes, self._parts.count_contiguous_bytes(self._offer)) if self._parts else 1,
                owner=self._owner,
                on_done=lambda _: self._fetch(source, rest) if rest else self._on_fetch_ended(source.index),
                on_fail=fail,
            )
            self._datacenter.transfer_meter.track(flow, JOB_SHUFFLE)

        if disk is None:
            transfer()
        else:
            disk.position(moves - 1, self._owner, transfer, fail)

    def _on_stalled(self, index: int) -> None:
        """Handle a stalled transfer."""
        self._on_silent(index)
        self._lost.append(index)
        self._active -= 1
        self._start_next()

    def _on_fetch_ended(self, index: int) -> None:
        if self._shuffles.is_missing(self._offer, index):
            self._lost.append(index)
        self._active -= 1
        self._start_next()


@dataclass(slots=True)
class _DiskWork:
    """What one consumer of an offer needs of the disks."""

    #: Bytes, by machine.
    machine_bytes: Ints
    #: Bytes and seeks, by rack.
    rack_bytes: Counter[int]
    rack_moves: defaultdict[int, float]


class _Batch:
    """The shuffle consumers in one rack whose fetches are merged into shared rack-to-rack flows."""

    __slots__ = (
        "callbacks", "disk_bytes", "disk_work", "due_ns", "flows", "left", "local_bytes", "local_disk_bytes", "machines",
        "moves", "offers", "readers", "streams", "total_bytes", "work_ns",
    )  # fmt: skip

    def __init__(self) -> None:
        self.callbacks: list[tuple[int, Owner, Callable[[], object]]] = []
        #: Bytes from each rack.
        self.total_bytes: dict[int, int] = {}
        #: Those of them that are on the consumers' own machines, by machine.
        self.local_bytes: Counter[int] = Counter()
        #: The bytes that are not cached: by rack, and on the consumers' own machines.
        self.disk_bytes: Counter[int] = Counter()
        self.local_disk_bytes = 0
        self.disk_work: dict[Offer, _DiskWork] = {}
        #: Seeks on each rack's disks.
        self.moves: dict[int, float] = {}
        #: By consumers' machine: the bytes from other machines.
        self.machines: Counter[int] = Counter()
        #: When the single disks and NICs can have served it, in the shape of ``Bundles._measure_rates``; 0 where it needs
        #: none.
        self.due_ns = np.zeros((3, 0), dtype=np.int64)
        #: The time that it takes of them at their full speed, in the same shape.
        self.work_ns = np.zeros((3, 0))
        self.flows: list[Flow] = []
        #: The streams that its consumers keep on disks.
        self.streams = 0.0
        self.offers: Counter[Offer] = Counter()
        #: Its consumers, by the application and the task whose outputs they read.
        self.readers: defaultdict[tuple[str, int], Readers] = defaultdict(Readers)
        self.left = 0


class Bundles:
    """Merges the fetches of many consumers into one network flow (a bundle) per pair of racks."""

    def __init__(self, datacenter: DataCenter, outputs: LocalOutputs, config: ShuffleConfig) -> None:
        self._local_outputs = outputs
        self._datacenter = datacenter
        self._config = config
        # Data that has left a process is carried by the network; a consumer that dies meanwhile is not notified.
        self._owner = datacenter.sim.owner("fuxi.shuffle")
        self._racks = np.array([machine.rack for machine in datacenter.machines], dtype=np.int64)
        self._gathering: dict[int, _Batch] = {}
        self._links: dict[tuple[int, str], int] = {}
        # By rack: the bandwidth and the seek times of its fastest disk.
        models = [[disk.config for machine in rack.machines for disk in machine.disks] for rack in datacenter.racks]
        self._disk_bps = [max((disk.read_bandwidth for disk in rack), default=0) for rack in models]
        self._seek_ns = [min((disk.seek * disk.half_duplex for disk in rack), default=0) for rack in models]
        self._stream_seek_ns = [min((disk.stream_seek_ns for disk in rack), default=0) for rack in models]
        # Shape (3, machines), for one disk, the NIC outwards and the NIC inwards: bytes per second, and when it is free.
        nics = [convert_to_bytes_per_s(machine.config.nic) for machine in datacenter.machines]
        disks = [
            max((convert_to_bytes_per_s(disk.config.read_bandwidth) for disk in machine.disks), default=np.inf)
            for machine in datacenter.machines
        ]
        self._rates = np.array([disks, nics, nics])
        self._free_ns = np.zeros(self._rates.shape, dtype=np.int64)
        self._slowdowns = np.ones(self._rates.shape)
        self._streams = 0.0
        # By machine: the share of the last batch's disk time that is not the seeks to its parts.
        self._bytes_ratios = np.ones(len(self._racks))
        self._has_slow_disks = False
        # The batches that have started and whose consumers still wait, and the number of those that still fetch.
        self._unfinished: dict[_Batch, None] = {}
        self._batches = 0
        # Since no batch was in flight: the machines that receive, the machine of each output by task and instance (-1 if
        # it is not read), and the number of each machine's disks that hold these outputs.
        self._receives = np.zeros(len(self._racks), dtype=np.bool_)
        self._outputs: dict[tuple[str, int], Ints] = {}
        self._disk_counts = np.array([max(1, len(machine.disks)) for machine in datacenter.machines], dtype=np.int64)
        self._read_disks = np.zeros_like(self._racks)
        # The queues at the disks, by the application and the task whose outputs are read.
        self._queues: dict[tuple[str, int], DiskQueues] = {}
        self.started = 0

    def pull(self, machine: Machine, owner: Owner, offer: Offer, done: Callable[[], object], parts: Parts | None) -> None:
        """Add a consumer's fetch to its rack's next merged flows, which start when the batching window ends."""
        batch = self._gathering.get(machine.rack)
        if batch is None:
            batch = self._gathering[machine.rack] = _Batch()
            self._owner.call_later(0, self._close_window, machine.rack, self._datacenter.sim.now)
        batch.callbacks.append((machine.index, owner, done))
        batch.offers[offer] += 1
        if offer not in batch.disk_work:
            batch.disk_work[offer] = self._estimate_disk_work(offer, parts)
        work = batch.disk_work[offer]
        batch.disk_bytes.update(work.rack_bytes)
        batch.local_disk_bytes += work.machine_bytes.item(machine.index)
        for rack, moves in work.rack_moves.items():
            batch.moves[rack] = batch.moves.get(rack, 0) + moves
        fetches = min(self._config.fetches, len(offer.sum_by_machine()))
        streams = (
            fetches * weigh_stream(parts.count_contiguous_bytes(offer)) if parts is not None and work.rack_bytes else 0.0
        )
        batch.streams += streams
        self._streams += streams
        if offer.meets_others:
            readers = batch.readers[offer.app, offer.task]
            readers.consumers += 1
            readers.fetches += fetches
            readers.streams += streams
        batch.machines[machine.index] += offer.total_bytes
        for index, size_bytes in offer.sum_by_machine():
            rack = int(self._racks[index])
            batch.total_bytes[rack] = batch.total_bytes.get(rack, 0) + size_bytes
            if index == machine.index:
                batch.local_bytes[index] += size_bytes
                batch.machines[index] -= size_bytes

    def _estimate_disk_work(self, offer: Offer, parts: Parts | None) -> _DiskWork:
        work = _DiskWork(machine_bytes=np.zeros_like(self._racks), rack_bytes=Counter(), rack_moves=defaultdict(float))
        for machine, size_bytes in offer.sum_by_machine():
            misses = estimate_misses(self._local_outputs, offer, machine, parts)
            if disk_bytes := round(size_bytes * misses.bytes_ratio):
                rack = self._racks.item(machine)
                work.machine_bytes[machine] = disk_bytes
                work.rack_bytes[rack] += disk_bytes
                if parts is not None:
                    reads = parts.count(offer, size_bytes) * misses.bytes_ratio * misses.reads_ratio
                    disks = self._datacenter.machines[machine].disks
                    wasted_moves = misses.count_wasted_moves(disks[0].config) if disks else 0.0
                    work.rack_moves[rack] += reads * (parts.moves + wasted_moves)
        return work

    def _close_window(self, rack: int, opened_ns: int) -> None:
        """Start a rack's batch if its window has ended. Each consumer that joins adds work, and so extends the window."""
        least_ns = self._compute_least_ns(rack, self._gathering[rack])
        window_ns = min(self._config.window, int(_WINDOW_SHARE * least_ns))
        left_ns = opened_ns + window_ns - self._datacenter.sim.now
        if left_ns > 0:
            self._owner.call_later(left_ns, self._close_window, rack, opened_ns)
        else:
            self._start_batch(rack)

    def _compute_least_ns(self, rack: int, batch: _Batch) -> float:
        """Return the time that a batch needs in an idle cell for its disk reads, its NICs or a link between racks."""
        network = self._datacenter.network
        disks_ns = 0.0
        link_bytes: Counter[int] = Counter()
        for source, size_bytes in batch.total_bytes.items():
            if disk_bps := self._disk_bps[source]:
                disks_ns += batch.disk_bytes[source] * SECOND / convert_to_bytes_per_s(disk_bps)
                disks_ns += batch.moves.get(source, 0) * self._seek_ns[source]
            for link in network.topology.route_between_racks(source, rack, source):
                link_bytes[link] += size_bytes
        times_s = [size_bytes / network.links.get_nominal_bytes_per_s(link) for link, size_bytes in link_bytes.items()]
        times_s += [size_bytes / self._rates.item(2, machine) for machine, size_bytes in batch.machines.items()]
        return max(max(times_s) * SECOND, disks_ns / (len(batch.callbacks) * self._config.fetches))

    def _start_batch(self, rack: int) -> None:
        batch = self._gathering.pop(rack)
        outputs = self._resize_links(batch)
        byte_ns = self._compute_disk_byte_ns(batch)
        np.divide(SECOND / self._rates[0], byte_ns, out=self._bytes_ratios, where=byte_ns > 0)
        if self._update_speeds not in self._datacenter.network.on_speed_change:
            self._datacenter.network.on_speed_change.append(self._update_speeds)
        if not self.started or self._has_slow_disks:
            self._update_speeds()
        self._queue_at_disks(batch, byte_ns)
        self._add_stream_seeks(batch)
        self._reserve_machines(batch, outputs)
        self._unfinished[batch] = None
        batch.offers.clear()
        batch.disk_work.clear()
        self._batches += 1
        self._datacenter.transfer_meter.add(batch.local_bytes.total() - batch.local_disk_bytes, JOB_SHUFFLE)
        # A batch that finds everything cached on its own machines has no flow to end it.
        batch.left += 1
        for source in batch.total_bytes:
            self._start_flows(batch, source, rack)
        self._on_part_ended(batch)

    def _start_flows(self, batch: _Batch, source: int, rack: int) -> None:
        """Start the bundles and the seeks by which a batch in ``rack`` fetches from the rack ``source``."""
        total_bytes = sum(batch.total_bytes.values())
        nics_bps = sum(self._datacenter.machines[machine].config.nic for machine in batch.machines)
        transfers = len(batch.callbacks) * self._config.fetches
        remote_bytes = batch.total_bytes[source] - (batch.local_bytes.total() if source == rack else 0)
        local_disk_bytes = batch.local_disk_bytes if source == rack else 0
        remote_disk_bytes = batch.disk_bytes[source] - local_disk_bytes
        for target, size_bytes, is_cached in (
            (rack, remote_disk_bytes, False),
            (None, local_disk_bytes, False),
            (rack, remote_bytes - remote_disk_bytes, True),
        ):
            if not size_bytes:
                continue
            caps_bps = []
            if not is_cached:
                # Each transfer reads one disk at a time.
                caps_bps.append(transfers * size_bytes / batch.disk_bytes.total() * (self._disk_bps[source] or nics_bps))
            if target is not None:
                caps_bps.append(nics_bps * size_bytes / batch.machines.total())
            # Weights in proportion to the bytes, so that flows that share a bottleneck end together.
            weight = transfers * size_bytes / total_bytes
            batch.left += 1
            self._send(batch, source, target, size_bytes, weight=weight, cap_bps=int(min(caps_bps)), is_cached=is_cached)
        self._simulate_seeks(batch, source, transfers * batch.disk_bytes[source] / total_bytes)

    def _resize_links(self, batch: _Batch) -> Ints:
        """Add a batch's machines and disks to the aggregate links; return how many outputs each machine serves."""
        receives = self._receives.copy()
        if not self._batches:
            receives.fill(False)
            self._outputs.clear()
            self._queues.clear()
        receives[list(batch.machines)] = True
        for offer in batch.offers:
            machines = self._outputs.get((offer.app, offer.task), np.zeros(0, dtype=np.int64))
            if (missing := int(offer.instances.max()) + 1 - len(machines)) > 0:
                machines = self._outputs[offer.app, offer.task] = np.pad(machines, (0, missing), constant_values=-1)
            machines[offer.instances] = offer.machines
        outputs = np.bincount(np.concatenate(list(self._outputs.values())) + 1, minlength=len(receives) + 1)[1:]
        # A machine writes its outputs to its disks in turn.
        read_disks = np.minimum(outputs, self._disk_counts)
        if self._batches:
            read_disks = np.maximum(read_disks, self._read_disks)
        changed = set(self._racks[(receives != self._receives) | (read_disks != self._read_disks)].tolist())
        self._receives, self._read_disks = receives, read_disks
        for (rack, what), link in self._links.items():
            if rack in changed and (rate := self._sum_capacity(rack, what)):
                self._datacenter.network.set_capacity(link, rate)
        return outputs

    def _queue_at_disks(self, batch: _Batch, byte_ns: FloatArray) -> None:
        """Make a batch wait until its fetches have passed through the queues at the producers' disks."""
        for task, readers in batch.readers.items():
            read_bytes = np.zeros_like(self._racks)
            for offer, consumers in batch.offers.items():
                if (offer.app, offer.task) == task and offer.meets_others:
                    read_bytes += batch.disk_work[offer].machine_bytes * consumers
            machines_ns = (read_bytes * byte_ns).astype(np.int64)
            if not machines_ns.any():
                readers.left_share = 0.0
                continue
            readers.bytes_ratio = self._bytes_ratios.item(machines_ns.argmax())
            if task not in self._queues:
                seeks_ns = [self._stream_seek_ns[rack] for rack in self._racks.tolist()]
                self._queues[task] = DiskQueues(self._datacenter.sim, self._disk_counts, seeks_ns)
            batch.left += 1
            self._queues[task].add(
                readers,
                machines_ns=machines_ns,
                outputs=np.bincount(self._outputs[task] + 1, minlength=len(self._racks) + 1)[1:],
                done=lambda: self._on_part_ended(batch),
            )

    def _compute_disk_byte_ns(self, batch: _Batch) -> FloatArray:
        """Return the disk time per byte of a batch on each machine, with the seeks that the batch has so far."""
        seeks_ns = np.zeros(len(self._seek_ns))
        for rack, moves in batch.moves.items():
            seeks_ns[rack] = self._seek_ns[rack] * moves / batch.disk_bytes[rack]
        return np.asarray(SECOND / self._rates[0] + seeks_ns[self._racks])

    def _add_stream_seeks(self, batch: _Batch) -> None:
        streams = self._streams / max(1, int(self._read_disks.sum()))
        for rack in batch.moves:
            if seek_ns := self._stream_seek_ns[rack]:
                read_ns = 8 * batch.disk_bytes[rack] * SECOND / self._disk_bps[rack]
                batch.moves[rack] += int(read_ns * (compute_stream_slowdown(streams, seek_ns) - 1.0) / seek_ns)

    def _update_speeds(self) -> None:
        """Read the slowdowns of disks and NICs, and stretch or shrink the work that is queued on them."""
        network, machines, now_ns = self._datacenter.network, self._datacenter.machines, self._datacenter.sim.now
        disks = [
            max((disk.slow_factor for disk in machine.disks if not disk.failed), default=1.0) for machine in machines
        ]
        nics = [
            1 / (network.links.get_capacity_factor(network.topology.pairs[f"{machine.name}/nic"][0]) or 1)
            for machine in machines
        ]
        self._add_seeks_of_slow_disks(disks)
        before, self._slowdowns = self._slowdowns, np.minimum([disks, nics, nics], _MAX_SLOWDOWN)
        # A disk or NIC that had time to spare has done only the same share of its work as the whole batch.
        busy_until_ns = np.full(before.shape, now_ns)
        for queues in self._queues.values():
            queues.advance()
        for batch in self._unfinished:
            left_bytes = sum(flow.size_bytes - flow.carried_bytes for flow in batch.flows if flow.active)
            left_share = left_bytes / sum(batch.total_bytes.values())
            left_share = max([left_share, *(readers.left_share for readers in batch.readers.values())])
            left_ns = batch.work_ns * before * left_share * (self._slowdowns > before)
            busy_until_ns += left_ns.astype(np.int64)
            batch.due_ns = np.maximum(batch.due_ns, busy_until_ns * (left_ns > 0))
        self._free_ns = np.maximum(self._free_ns, busy_until_ns)
        for times_ns in (self._free_ns, *(batch.due_ns for batch in self._unfinished)):
            times_ns += (np.maximum(times_ns - now_ns, 0) * (self._slowdowns / before - 1.0)).astype(np.int64)
        for batch in [batch for batch in self._unfinished if not batch.left]:
            self._release(batch)

    def _add_seeks_of_slow_disks(self, slowdowns: list[float]) -> None:
        """Raise the machines' ``slowdowns`` where fetches pile up: by Little's law, up to one of each consumer."""
        usual, mean_streams = float(np.median(slowdowns)), self._streams / max(1, int(self._read_disks.sum()))
        slow = [machine for machine, slowdown in enumerate(slowdowns) if slowdown >= _PILE_UP_SLOWDOWN * usual]
        self._has_slow_disks = bool(slow)
        for machine in slow:
            max_streams = self._streams / self._config.fetches / max(1, self._read_disks.item(machine))
            streams = max(mean_streams, min(max_streams, mean_streams * slowdowns[machine] / usual))
            seek_ns = self._stream_seek_ns[self._racks[machine]]
            bytes_ratio = self._bytes_ratios.item(machine)
            usual_slowdown = compute_work_slowdown(mean_streams, seek_ns, bytes_ratio)
            slowdowns[machine] *= compute_work_slowdown(streams, seek_ns, bytes_ratio) / usual_slowdown

    def _reserve_machines(self, batch: _Batch, outputs: Ints) -> None:
        """Queue a batch's bytes on the single NICs and disks, and set its ``due_ns``."""
        read, uncached, local, received = (np.zeros_like(self._racks) for _ in range(4))
        for offer, consumers in batch.offers.items():
            np.add.at(read, offer.machines, offer.sizes * consumers)
            uncached += batch.disk_work[offer].machine_bytes * consumers
        for machine, size_bytes in batch.machines.items():
            received[machine], local[machine] = size_bytes, batch.local_bytes[machine]
        fullest_share = -(-outputs // self._disk_counts) / np.maximum(outputs, 1)
        byte_ns = SECOND / self._rates
        byte_ns[0] = self._compute_disk_byte_ns(batch)
        batch.work_ns = np.stack([uncached * fullest_share, read - local, received]) * byte_ns
        work_ns = (batch.work_ns * self._slowdowns).astype(np.int64)
        self._free_ns = np.maximum(self._free_ns, self._datacenter.sim.now) + work_ns
        batch.due_ns = self._free_ns * (work_ns > 0)

    def _sum_capacity(self, rack: int, what: str) -> float:
        """Return the capacity of an aggregate link, in bytes per second."""
        counts = self._receives if what == "cards-down" else self._read_disks
        machines = [machine for machine in self._datacenter.racks[rack].machines if counts[machine.index]]
        if what.startswith("cards"):
            return sum_sequentially(convert_to_bytes_per_s(machine.config.nic) for machine in machines)
        return sum_sequentially(
            convert_to_bytes_per_s(disk.config.read_bandwidth if what == "disks" else disk.config.head_bandwidth)
            * (int(counts[machine.index]) / len(machine.disks))
            for machine in machines
            for disk in machine.disks
        )

    def _send(
        self,
        batch: _Batch,
        source: int,
        target: int | None,
        size_bytes: int,
        *,
        weight: float,
        cap_bps: int,
        is_cached: bool,
    ) -> None:
        """Start a bundle between two racks; without a ``target``, its bytes stay on their machines."""
        network = self._datacenter.network
        nics: tuple[int, ...] = ()
        if target is not None:
            way = network.topology.route_between_racks(source, target, self.started)
            nics = (self._get_link(source, "cards-up"), *way, self._get_link(target, "cards-down"))
        self.started += 1
        reads_disks = not is_cached and any(machine.disks for machine in self._datacenter.racks[source].machines)
        links = (self._get_link(source, "disks"), *nics) if reads_disks else nics
        if source in batch.moves and reads_disks:
            links = (self._get_link(source, "heads"), *links)

        def resend(_flow: Any, _reason: str) -> None:
            # The flow made no progress for long; there may be another path by now.
            self._send(batch, source, target, size_bytes, weight=weight, cap_bps=cap_bps, is_cached=is_cached)

        flow = network.transfer_over(
            links,
            size_bytes,
            cap_bps=max(8, cap_bps),
            weight=max(weight, 1e-6),
            owner=self._owner,
            on_done=lambda _: self._on_part_ended(batch),
            on_fail=resend,
        )
        batch.flows.append(flow)
        self._datacenter.transfer_meter.track(flow, JOB_SHUFFLE)

    def _simulate_seeks(self, batch: _Batch, source: int, weight: float) -> None:
        """Simulate the disk seeks that a batch of shuffle consumers causes in rack ``source``."""
        moves = round(batch.moves.get(source, 0))
        disks = [disk for machine in self._datacenter.racks[source].machines for disk in machine.disks]
        # Each disk has the same share of the parts. One disk of each model represents all of them.
        disk_by_model = {disk.config: disk for disk in disks}
        counts = Counter(disk.config for disk in disks)
        shares = [(disk_by_model[model], moves * count // len(disks)) for model, count in counts.items()]
        size_bytes = sum(disk.config.compute_positioning_bytes(times) for disk, times in shares)

        def on_seeks_done(_: object) -> None:
            for disk, times in shares:
                disk.add_moves(times)
            self._on_part_ended(batch)

        if size_bytes:
            batch.left += 1
            self._datacenter.network.transfer_over(
                (self._get_link(source, "heads"),),
                size_bytes,
                weight=max(weight, 1e-6),
                owner=self._owner,
                on_done=on_seeks_done,
                on_fail=lambda _flow, _reason: self._on_part_ended(batch),
            )

    def _on_part_ended(self, batch: _Batch) -> None:
        batch.left -= 1
        if not batch.left:
            self._batches -= 1
            self._streams -= batch.streams
            self._release(batch)

    def _release(self, batch: _Batch) -> None:
        """Call back the consumers whose disks and NICs have had their time, and wait for the next of the others."""
        left_ns = np.maximum(batch.due_ns[2], batch.due_ns[:2].max()) - self._datacenter.sim.now
        for machine, owner, done in batch.callbacks:
            if left_ns[machine] <= 0:
                self._owner.call_later(0, owner.run, done)
        batch.callbacks = [callback for callback in batch.callbacks if left_ns[callback[0]] > 0]
        if batch.callbacks:
            self._owner.call_later(int(min(left_ns[machine] for machine, _, _ in batch.callbacks)), self._release, batch)
        else:
            self._unfinished.pop(batch, None)

    def _get_link(self, rack: int, what: str) -> int:
        """One aggregate link for the disks, the disk heads, or the NICs that a rack's bundles use."""
        link = self._links.get((rack, what))
        if link is None:
            network, machines = self._datacenter.network, self._datacenter.racks[rack].machines
            disks = [disk for machine in machines for disk in machine.disks]
            kind, alike = "nic", [network.topology.pairs[f"{machine.name}/nic"][0] for machine in machines]
            if what == "disks":
                kind, alike = READ_LINK, [disk.read_link for disk in disks]
            if what == "heads":
                # The energy of the bytes is counted at the disks, that of the moves by Disk.add_moves.
                kind, alike = HEAD_LINK, []
            name = f"{self._datacenter.racks[rack].name}/shuffle/{what}"
            link = self._links[rack, what] = network.add_link(name, self._sum_capacity(rack, what), kind)
            if alike:
                self._datacenter.energy.price_bundle(link, alike)
        return link
