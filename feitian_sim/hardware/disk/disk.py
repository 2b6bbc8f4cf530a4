"""Disk: a queue of requests, a write cache, links for bulk transfers, and its failures.

Every read, write, sync and transfer goes through the queue, whose module has the cost model (:mod:`.queue`). A write
that fits into the cache is accepted at once, and is lost if the machine crashes before a sync. A write that does not fit
goes to the medium together with the whole cache. A sync writes the cache back and adds ``sync_latency``. Everything
written before the sync's turn came is durable when it ends. A non-volatile cache is written back in the background
instead, and a sync waits only for writes that did not fit into it.

Bulk transfers are fluid flows over links of the network (:mod:`feitian_sim.hardware.network.network`): ``read``,
``write`` and, where one head serves both, ``head``, whose capacity is the larger bandwidth. The queue shares them with
the flows as described in :mod:`feitian_sim.hardware.sharing`. If ``cluster.sharing`` is null, the queue and the links do
not slow each other, and where small requests are a large share of a disk's time, the disk is too fast by that share.

Failures: permanent (:meth:`Disk.fail`), slow (``slow_factor``, for queue and links alike), a crash of the machine, and
damage to stored data, which :class:`~feitian_sim.kernel.DiskContents` applies, because only it knows what is stored
where. IO on a failed disk never ends, as on a controller that retries forever; allocations on it are rejected; a daemon
that has its journal there stops until the disk is replaced (:class:`~feitian_sim.hardware.daemon.Daemon`).

A working disk may have faults, too (:class:`DiskFaults`): it hangs, fails single IOs or syncs, is read-only or full of
other data, and tears or loses unsynced writes in a crash. A process whose sync or small IO has failed stops
(:meth:`Disk.stop`): after a failed sync the data that was not durable counts as clean and is lost, so a process that
continued would mistake lost data for durable (Rebello et al., "Can applications recover from fsync failures?", USENIX ATC
2020).
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, Literal

from feitian_sim.hardware.disk.faults import DiskFaults
from feitian_sim.hardware.disk.journal import Journal
from feitian_sim.hardware.disk.models import DiskConfig
from feitian_sim.hardware.disk.queue import Access, DiskQueue, DiskTicket, Place
from feitian_sim.hardware.facts import DiskAccessed, DiskDamaged, DiskFailed, DiskReplaced, IoFailed
from feitian_sim.hardware.power.draw import PowerDraw
from feitian_sim.hardware.service_queue import Job, ServiceQueue
from feitian_sim.kernel import MICROSECOND, SECOND, DiskContents, Owner, SimulatedError, Simulation
from feitian_sim.kernel.units import convert_to_bytes_per_s

if TYPE_CHECKING:
    from feitian_sim.hardware.accounts import DiskAccount
    from feitian_sim.hardware.daemon import Daemon
    from feitian_sim.hardware.flows.engine import Flow
    from feitian_sim.hardware.machine import Machine
    from feitian_sim.hardware.network.network import Network
    from feitian_sim.hardware.sharing import TrafficClass

#: The two moments at which a watch is called: right before written data is durable, and right after.
SyncPoint = Literal["before-sync", "after-sync"]
SyncWatch = Callable[[SyncPoint, Owner], object]
#: For each journal, how far a sync reaches: the number of records, and the generation of their numbers.
Covered = dict[str, tuple[int, int]]

#: Classes of a disk's links; the head carries the sum of the other two.
READ_LINK = "disk-read"
WRITE_LINK = "disk-write"
HEAD_LINK = "disk-head"
#: Time of a sync to a non-volatile cache: a command to a RAID controller and its completion.
CACHE_SYNC_NS = 100 * MICROSECOND


class DiskRejected(SimulatedError):
    """The disk rejects a write or an allocation."""


class DiskFull(DiskRejected):
    """The disk has less free space than was requested."""


class DiskBroken(DiskRejected):
    """The disk has failed permanently."""


class DiskReadOnly(DiskRejected):
    """The disk takes no writes at present."""


@dataclass(frozen=True, slots=True)
class Deposit:
    """A handle to data stored on a disk, for checking later whether the disk still has it."""

    disk: Disk
    incarnation: int

    @property
    def is_kept(self) -> bool:
        """Whether the disk still has the data."""
        return self.incarnation == self.disk.incarnation

    @property
    def is_there(self) -> bool:
        """Whether the data can be read now."""
        return self.is_kept and self.disk.works


class Disk:
    """Disk of a machine: ``r3/m12/d0``."""

    _fault_factor = _variation = 1.0
    #: The share of its time that scrubbing takes from all other work.
    scrub_share = 0.0
    #: The time of the seeks to a log that went through :meth:`position`. The caller adds it.
    bulk_commit_ns = 0
    # The time of the seeks for bulk transfers. The power meter has it, but as busy time it belongs to the head's link.
    _bulk_seek_ns = 0
    # When the last commit to a log started.
    _committed_ns = -1

    def __init__(self, sim: Simulation, network: Network, machine: Machine, index: int, config: DiskConfig) -> None:
        self._sim = sim
        self.network = network
        self.machine = machine
        self.index = index
        self.name = f"{machine.name}/d{index}"
        self.config = config
        #: The data stored here, set by the process that stores it; called when data is damaged or lost.
        self.contents: DiskContents | None = None
        self.failed = False
        #: How often the disk has lost everything.
        self.incarnation = 0
        #: Faults of the disk while it works.
        self.trouble = DiskFaults(self._set_hung)
        #: Capacity, and what is taken of it.
        self.capacity_bytes: int = config.capacity
        self.used_bytes = 0
        #: Bytes in the cache that are not on the medium yet.
        self.unsynced_bytes = 0
        self._queue = DiskQueue(network, config, self.name)
        # Transfers that wait for their turn, each with the link that it needs.
        self._held: dict[tuple[Flow, int], None] = {}
        # With a non-volatile cache: the syncs that it answers, the bytes of writes for the next write-back, and the last
        # write that did not fit.
        self._cache_syncs = ServiceQueue(sim, 1) if config.nonvolatile_cache else None
        self._destage_bytes = 0
        self._overflow: Job | None = None
        #: Called right before a sync is durable and right after, before its own callback: for faults that kill on the
        #: spot.
        self.sync_watches: list[SyncWatch] = []
        #: The account of its small reads, writes and syncs, where one is kept.
        self.account: DiskAccount | None = None
        #: Reads, writes and syncs that have failed so far.
        self.errors = 0
        #: Daemons that cannot run without this disk.
        self.daemons: list[Daemon] = []
        self._journals: dict[str, Journal] = {}
        self._link_rates = self._add_links()

    def _add_links(self) -> dict[int, float]:
        config, network, name = self.config, self.network, self.name
        read, write = convert_to_bytes_per_s(config.read_bandwidth), convert_to_bytes_per_s(config.write_bandwidth)
        add = network.links.add
        self.read_link = read_link = add(f"{name}/read", read, READ_LINK)
        self.write_link = write_link = add(f"{name}/write", write, WRITE_LINK)
        network.disks[read_link] = network.disks[write_link] = self
        rates = {read_link: read, write_link: write}
        shared: tuple[int, ...] = ()
        if config.half_duplex:
            faster = read if read >= write else write
            shared = (add(f"{name}/head", faster, HEAD_LINK),)
            rates[shared[0]] = faster
            network.links.heads.add(shared[0])
            if config.stream_seek_ns:
                network.links.stream_seek_ns[shared[0]] = config.stream_seek_ns
                if read != write:
                    network.links.stream_seek_ns[read_link if read < write else write_link] = config.stream_seek_ns
        #: The links that a flow from this disk crosses.
        self.read_links: tuple[int, ...] = (read_link, *shared)
        #: The links that a flow to this disk crosses.
        self.write_links: tuple[int, ...] = (write_link, *shared)
        if network.sharing is not None:
            pieces = network.links.piece_bytes
            pieces[self.read_links[-1]] = pieces[self.write_links[-1]] = network.sharing.disk_quantum
        return rates

    # Space

    @property
    def free_bytes(self) -> int:
        """Bytes that can still be written; 0 when the disk has failed or is read-only."""
        trouble = self.trouble
        if self.failed or trouble.read_only:
            return 0
        free_bytes = self.capacity_bytes - self.used_bytes - trouble.occupied_bytes
        return free_bytes if free_bytes > 0 else 0

    @property
    def works(self) -> bool:
        """Whether it serves requests: it has not failed and its machine is up."""
        return not self.failed and self.machine.up

    def allocate(self, size_bytes: int) -> None:
        """Allocate space. Raises :class:`DiskRejected` and then allocates nothing."""
        if self.failed:
            raise DiskBroken(f"{self.name} has failed")
        if self.trouble.read_only:
            raise DiskReadOnly(f"{self.name} is read-only")
        if size_bytes > self.free_bytes:
            raise DiskFull(f"{self.name} has {self.free_bytes} bytes left, not {size_bytes}")
        self.used_bytes += size_bytes
        self.machine.use(size_bytes)

    def adjust_use(self, change_bytes: int) -> None:
        """Take or free the padding of data that is stored already. It is never rejected."""
        if change_bytes and not self.failed:
            self.used_bytes += change_bytes
            self.machine.use(change_bytes)

    def deposit(self) -> Deposit:
        """A handle to data stored now, for checking later whether the disk still has it."""
        return Deposit(self, self.incarnation)

    def release(self, size_bytes: int) -> None:
        """Free space; on a failed disk this does nothing."""
        if not self.failed:
            assert size_bytes <= self.used_bytes, f"{self.name}: {size_bytes} of {self.used_bytes} bytes released"
            self.used_bytes -= size_bytes
            self.machine.use(-size_bytes)

    def admit(self, size_bytes: int) -> None:
        """Raises :class:`DiskRejected` if a write of ``size_bytes`` is rejected now.

        Journals have their space reserved; only a ``disk-full`` fault takes it away.
        """
        if self.trouble.read_only:
            raise DiskReadOnly(f"{self.name} is read-only")
        if self.trouble.occupied_bytes and size_bytes > self.free_bytes:
            raise DiskFull(f"{self.name} has {self.free_bytes} bytes left, not {size_bytes}")

    # Reads and writes

    def read(
        self,
        size_bytes: int,
        owner: Owner,
        callback: Callable[..., object],
        *args: Any,
        place: Place | None = None,
        send_bps: int = 0,
        ticket: DiskTicket | None = None,
    ) -> None:
        """Read ``size_bytes`` in one request, then call ``callback(*args)``.

        ``place``: the start position; a sequential read needs no seek. ``send_bps``: the rate at which the caller
        forwards the data, in bits per second. Forwarding overlaps with reading, so the callback runs earlier.
        ``ticket``: the handle by which the read can be withdrawn.
        """
        if self.works:
            if self.account is not None and ticket is not None:
                ticket.on_start.append(partial(self.account.record_bytes, owner, size_bytes))
            elif self.account is not None:
                self.account.record_bytes(owner, size_bytes)
            transfer_ns = _transfer_ns(size_bytes, self.config.read_bandwidth)
            overlap_ns = min(transfer_ns, _transfer_ns(size_bytes, send_bps)) if send_bps else 0
            access = Access(size_bytes, transfer_ns, place, 0, overlap_ns, is_read=True)
            on_ended = (access, self._sim.now, owner, callback, args)
            self._queue.request(
                self.read_links[-1], "online", transfer_ns, lambda: access, owner, self._end_read, *on_ended,
                ticket=ticket, may_reorder=self._queue.note_read(place, size_bytes),
            )  # fmt: skip

    def _end_read(
        self, access: Access, start_ns: int, owner: Owner, callback: Callable[..., object], args: tuple[Any, ...]
    ) -> None:
        self.network.count_bytes(READ_LINK, access.size_bytes)
        if self.network.is_traced:
            self.trace(self.read_link, access.size_bytes, access.place, start_ns, ahead_ns=access.overlap_ns)
        self._end_io("read", owner, callback, args)

    def write(self, size_bytes: int, owner: Owner, callback: Callable[..., object] | None = None, *args: Any) -> None:
        """Write, into the cache while it has room; ``callback(*args)`` is called when the disk has accepted it."""
        if self.failed or not self.machine.up or not owner.alive:
            return
        if self.account is not None:
            self.account.record_bytes(owner, size_bytes)
        if self.unsynced_bytes + size_bytes <= self.config.cache:
            self.unsynced_bytes += size_bytes
            if self._cache_syncs is not None and size_bytes:
                self._destage(size_bytes)
            if callback is not None:
                owner.call_later(0, callback, *args)
        else:
            access, on_ended = (
                partial(self._write_back, size_bytes),
                ("write", owner, callback or _ignore_completion, args),
            )
            transfer_ns = _transfer_ns(size_bytes, self.config.write_bandwidth)
            job = self._queue.request(self.write_links[-1], "online", transfer_ns, access, owner, self._end_io, *on_ended)
            self._overflow = job

    def _write_back(self, size_bytes: int, extra_ns: int = 0) -> Access:
        """Build the disk access that writes ``size_bytes`` and flushes the volatile cache, if there is one."""
        if self._cache_syncs is None:
            size_bytes += self.unsynced_bytes
            self.unsynced_bytes = 0
        self.network.count_bytes(WRITE_LINK, size_bytes)
        return Access(size_bytes, _transfer_ns(size_bytes, self.config.write_bandwidth), None, extra_ns)

    def _destage(self, size_bytes: int) -> None:
        """Queue a background write-back of the non-volatile cache; later writes join it until it starts."""
        is_queued = self._destage_bytes > 0
        self._destage_bytes += size_bytes
        if is_queued:
            return

        def create_access() -> Access:
            nonlocal size_bytes
            size_bytes, self._destage_bytes = self._destage_bytes, 0
            return self._write_back(size_bytes)

        def on_written() -> None:
            self.unsynced_bytes -= size_bytes

        self._queue.request(self.write_links[-1], "background", 0, create_access, self.network.disk_owner, on_written)

    # Transfers

    @property
    def is_serving(self) -> bool:
        """Whether the disk is serving requests: it has not failed, is not hung, and its machine is up."""
        return not self.failed and self.machine.up and not self.trouble.hung

    @property
    def has_full_speed(self) -> bool:
        """Whether it is serving requests, and no fault slows it. A server can infer that from its service times."""
        return self.is_serving and self.slow_factor <= 1 and ("sync", self.machine.name) not in self._sim.delays

    def links_with(self, link: int) -> tuple[int, ...]:
        """All links that a transfer over ``read_link`` or ``write_link`` crosses."""
        return self.read_links if link == self.read_link else self.write_links

    def bytes_per_s(self, link: int) -> float:
        """The present bandwidth of one of its links."""
        return self._link_rates[link] / self.slow_factor

    def serve(self, flow: Flow, link: int, ticket: DiskTicket | None = None) -> None:
        """Queue the seek for a transfer, and let its flow start once the disk has reached the data.

        ``link`` is ``read_link`` for a read and ``write_link`` for a write.
        """
        network, config = self.network, self.config
        size_bytes, is_read = min(flow.size_bytes, network.disk_piece_bytes), link == self.read_link
        is_bulk = size_bytes < flow.size_bytes
        if is_bulk and not config.half_duplex:
            seek_ns = int(self._queue.draw_positioning_ns(1) * self.slow_factor)
            network.release(flow, link, seek_ns)
            if ticket is not None:
                ticket.start()
            return
        fits = self.unsynced_bytes + size_bytes <= config.cache
        is_cached = self._cache_syncs is not None and fits and not is_read and not is_bulk
        transfer_ns = _transfer_ns(size_bytes, config.read_bandwidth if is_read else config.write_bandwidth)
        has_started = is_cached

        def create_access() -> Access | None:
            nonlocal has_started
            if is_cached:
                return Access(size_bytes, transfer_ns)
            has_started = self._held.pop((flow, link), False) is None and flow.active
            if not has_started:
                return None
            place = flow.place if is_read else None
            return Access(flow.size_bytes, transfer_ns, place, 0, 0, is_bulk, release, is_read)

        def release(delay_ns: int) -> None:
            network.release(flow, link, delay_ns)
            if network.is_traced and not is_bulk:
                self.trace(link, size_bytes, flow.place, flow.start_ns, ahead_ns=delay_ns + transfer_ns)

        def on_ended() -> None:
            if has_started and not is_bulk:
                network.count_bytes(READ_LINK if is_read else WRITE_LINK, size_bytes)
                if self.account is not None:
                    self.account.record_transfer(flow.owner, size_bytes)
            if is_cached:
                self.unsynced_bytes -= size_bytes

        if is_cached:
            self.unsynced_bytes += size_bytes
            network.release(flow, link, 0)
        else:
            self._held[flow, link] = None
            if ticket is not None:
                ticket.on_withdraw.append(partial(self._held.pop, (flow, link), None))
        traffic_class = "background" if is_cached else flow.traffic_class
        self._queue.request(
            self.links_with(link)[-1], traffic_class, transfer_ns, create_access, network.disk_owner, on_ended,
            ticket=ticket, may_reorder=is_read and not is_bulk and self._queue.note_read(flow.place, size_bytes),
        )  # fmt: skip

    def _release_held(self) -> None:
        """Move the transfers waiting in the queue of a hung or stopped disk onto its links, where they stall."""
        held, self._held = self._held, {}
        for flow, link in held:
            self.network.release(flow, link, 0, () if link in flow.path else self.links_with(link))

    def trace(
        self, link: int, size_bytes: int, place: Place | None, start_ns: int, *, is_bulk: bool = False, ahead_ns: int = 0
    ) -> None:
        """Emit a fact for a disk access that ends ``ahead_ns`` from now, for the hardware-limit invariants."""
        config = self.config
        # Bulk transfers share no time with the queue where nothing is shared, and none for positioning on an SSD.
        channel = self.network.links.names[self.links_with(link)[-1]] + " (bulk)" * (is_bulk and not self.network.sharing)
        min_ns = int(int(config.seek / config.max_queue_gain) * config.seek_factors[0])
        positioning_ns = min_ns if config.half_duplex or not is_bulk else 0
        is_read = link == self.read_link
        chunk, offset_bytes = place if place is not None and is_read else (-1, 0)
        figures = (
            start_ns,
            self._sim.now + ahead_ns,
            positioning_ns,
            self._link_rates[link],
            self.network.disk_piece_bytes,
        )
        self._sim.emit(DiskAccessed(channel, is_read, is_bulk, chunk, offset_bytes, size_bytes, *figures))

    def position(
        self,
        times: int,
        owner: Owner,
        on_done: Callable[[], object],
        on_fail: Callable[[str], object],
        *,
        weight: float = 1.0,
        traffic_class: TrafficClass = "normal",
    ) -> None:
        """Perform ``times`` extra seeks for a transfer of several parts; the first seek is not included.

        The seeks share the head with bulk transfers, so the total time equals the head's busy time. A solid-state disk
        has no head and serves many parts at once, so the seeks take no time there. ``on_fail(reason)`` is called as for
        transfers.
        """
        size_bytes = self.config.compute_positioning_bytes(max(0, times))
        if not size_bytes:
            owner.run(on_done)
            return

        def on_moved(_: object) -> None:
            self.add_moves(times)
            on_done()

        self.network.transfer(
            self.machine,
            self.machine,
            size_bytes,
            disks_read=self.read_links[1:],
            is_seeking=True,
            weight=weight,
            traffic_class=traffic_class,
            owner=owner,
            on_done=on_moved,
            on_fail=lambda _flow, reason: on_fail(reason),
        )

    def sync(self, owner: Owner, callback: Callable[..., object], *args: Any, commit_seeks: int = 0) -> Job | None:
        """Make everything written before durable, then call ``callback(*args)``.

        If that fails, the data that it would have made durable is lost, and the process of ``owner`` stops. Writes made
        after the returned job has started need another sync. ``commit_seeks``: the seeks of a commit to a log on this
        disk. A commit does not overtake the queued writes, and serves all syncs that are waiting when it starts.
        """
        if self.failed or not self.machine.up:
            return None
        covered: Covered = {}
        on_ended = (self._on_synced, covered, owner, callback, args)
        overflow = self._overflow
        if self._cache_syncs is not None and (overflow is None or not self._queue.has(overflow)):
            job = self._cache_syncs.submit(partial(self._cache_sync_ns, covered), owner, *on_ended)
        else:
            commit_ns = commit_seeks * self.config.commit_seek_ns
            access = partial(self._sync, covered, commit_ns, self._sim.now)
            job = self._queue.request(
                self.write_links[-1], "normal" if commit_ns else "online", 0, access, owner, *on_ended
            )
        if job is not None:
            # A paused process is notified later; the data is on the disk already.
            job.at_once = True
        return job

    def sync_nvram(self, journal: Journal, owner: Owner, callback: Callable[..., object], *args: Any) -> None:
        """Like :meth:`sync`, for one journal on a fast device that fails together with the disk."""
        if self.works:
            covered = {journal.name: (journal.appended_count, journal.generation)}
            owner.call_later(CACHE_SYNC_NS, self._on_synced, covered, owner, callback, args)

    def write_through(
        self, journal: Journal, size_bytes: int, owner: Owner, callback: Callable[..., object], *args: Any
    ) -> None:
        """Make a journal's last record durable by an access of its own, as an overwrite with forced unit access does.

        That needs no commit record, so ``sync_latency`` is not paid. A non-volatile cache answers while it has room, and
        the access follows in the background.
        """
        if self.account is not None:
            self.account.record_bytes(owner, size_bytes)
        transfer_ns = _transfer_ns(size_bytes, self.config.write_bandwidth)
        on_ended = (self._on_synced, {journal.name: (journal.appended_count, journal.generation)}, owner, callback, args)
        cache = self._cache_syncs if self.unsynced_bytes + size_bytes <= self.config.cache else None

        def create_access() -> Access:
            self.network.count_bytes(WRITE_LINK, size_bytes)
            return Access(
                size_bytes, transfer_ns, None, self._compute_sync_delay_ns() if cache is None and self._sim.delays else 0
            )

        def on_written() -> None:
            self.unsynced_bytes -= size_bytes

        if cache is None:
            job = self._queue.request(self.write_links[-1], "online", transfer_ns, create_access, owner, *on_ended)
        else:
            self.unsynced_bytes += size_bytes
            self._queue.request(
                self.write_links[-1], "background", transfer_ns, create_access, self.network.disk_owner, on_written
            )
            job = cache.submit(partial(self._cache_sync_ns, {}), owner, *on_ended)
        if job is not None:
            job.at_once = True

    def journal(self, name: str) -> Journal:
        """Return the journal called ``name``, creating an empty one if it does not exist."""
        if name not in self._journals:
            self._journals[name] = Journal(self, name)
        return self._journals[name]

    def _sync(self, covered: Covered, commit_ns: int, queued_ns: int) -> Access | None:
        self._cover(covered)
        extra_ns = self.config.sync_latency + (self._compute_sync_delay_ns() if self._sim.delays else 0)
        if commit_ns and queued_ns > self._committed_ns:
            self._committed_ns = self._sim.now
            return self._write_back(0, extra_ns)._replace(commit_ns=commit_ns)
        return self._write_back(0, extra_ns) if self.unsynced_bytes or extra_ns else None

    def _cache_sync_ns(self, covered: Covered) -> int:
        self._cover(covered)
        return CACHE_SYNC_NS + self._compute_sync_delay_ns()

    def _compute_sync_delay_ns(self) -> int:
        """The injected delay of a sync that starts now, before the disk's slowdown, which must not multiply it."""
        return int(self._sim.get_injected_delay_ns("sync", self.machine.name, self._sim.now) / self.slow_factor)

    def _cover(self, covered: Covered) -> None:
        for name, journal in self._journals.items():
            if not journal.is_settled:
                covered[name] = (journal.appended_count, journal.generation)

    def _on_synced(self, covered: Covered, owner: Owner, callback: Callable[..., object], args: tuple[Any, ...]) -> None:
        if self.trouble.active and self.trouble.sync_fails():
            for name, (count, generation) in covered.items():
                self._journals[name].lose_unsynced(count, generation)
            self.stop(owner, "sync")
            return
        for watch in tuple(self.sync_watches):
            watch("before-sync", owner)
            if not self.works:
                return
        for name, (count, generation) in covered.items():
            self._journals[name].settle(count, generation)
        for watch in tuple(self.sync_watches):
            watch("after-sync", owner)
        owner.run(callback, *args)

    def _end_io(self, what: str, owner: Owner, callback: Callable[..., object], args: tuple[Any, ...]) -> None:
        if self.trouble.active and self.trouble.io_fails():
            self.stop(owner, what)
        else:
            callback(*args)

    def read_fails(self) -> bool:
        """Whether a bulk read that starts now fails with an error."""
        fails = self.trouble.active and self.trouble.io_fails()
        self.errors += fails
        return fails

    def stop(self, owner: Owner, what: str) -> None:
        """Handle a failed IO by killing the process of ``owner``, which restarts from its durable state."""
        self.errors += 1
        self._sim.emit(IoFailed(self.name, what, owner.name))
        self.machine.fail_stop(owner)

    # Power

    def measure(self, power: PowerDraw) -> None:
        """Attach a power meter that tracks the disk's state and its small reads and writes."""
        self._queue.power = power

    def book(self, account: DiskAccount) -> None:
        """Attach usage counters that record the small reads, writes and syncs."""
        self.account = self._queue.account = account

    @property
    def waited_ns(self) -> int:
        """The age of the oldest unfinished small request, or 0 if there is none. Requires usage accounting."""
        oldest = self._queue.oldest
        return self._sim.now - oldest.since_ns if oldest is not None else 0

    @property
    def queue(self) -> DiskQueue:
        """Its queue, for reading the meters."""
        return self._queue

    @property
    def queue_busy_ns(self) -> int:
        """The total time that the disk has spent on small requests, and on the first seek of each transfer."""
        return 0 if self._queue.power is None else self._queue.power.busy_ns - self._bulk_seek_ns

    def transfer_ns(self, link: int, size_bytes: int) -> int:
        """Disk busy time for ``size_bytes`` of a bulk transfer over one of its links."""
        return int(size_bytes / self._link_rates[link] * self.slow_factor * SECOND)

    def add_moves(self, times: int) -> None:
        """Add the energy of ``times`` seeks for bulk transfers: full power while the head moves."""
        if self._queue.power is not None and self.config.half_duplex:
            self._queue.power.add_busy(times * self.config.seek)
            self._bulk_seek_ns += times * self.config.seek

    def settle_power(self) -> None:
        """Update the power draw after the disk started or stopped working: it draws power only while it works."""
        if self._queue.power is not None:
            self._queue.power.turn(self.works)

    # Faults

    @property
    def slow_factor(self) -> float:
        """Factor by which work takes longer than nominal. An assigned value, that of faults, multiplies other causes."""
        return self._queue.slowdown

    @slow_factor.setter
    def slow_factor(self, factor: float) -> None:
        assert factor > 0, f"{self.name} cannot be {factor} times slower"
        self._fault_factor = factor
        self._update_speed()

    def set_variation(self, factor: float) -> None:
        """Set the slowdown that its machine has without faults (:mod:`feitian_sim.hardware.variation`)."""
        self._variation = factor
        self._update_speed()

    def set_scrub_share(self, share: float) -> None:
        """Set :attr:`scrub_share`, which must be below 1."""
        self.scrub_share = share
        self._update_speed()

    def _update_speed(self) -> None:
        slowdown = self._fault_factor * self._variation / (1.0 - self.scrub_share)
        if slowdown != self.slow_factor:
            ratio = slowdown / self.slow_factor
            self._queue.set_slowdown(slowdown)
            if self._cache_syncs is not None:
                self._cache_syncs.set_slow_factor(slowdown)
            self.network.rescale_disk(self, ratio)
        self._set_links()
        self.network.note_speed_change()

    def crash(self) -> None:
        """The machine went down: drop waiting requests, the cache and the unsynced tails of journals."""
        self._drop_requests()
        for name, journal in self._journals.items():
            if self.trouble.tears and journal.count > journal.durable_count:
                self.trouble.torn_tails += 1
            journal.crash(self.trouble.tear(name))

    def _drop_requests(self) -> None:
        self._queue.clear()
        if self._cache_syncs is not None:
            self._cache_syncs.clear()
        self.unsynced_bytes = self._destage_bytes = 0
        self._release_held()

    def settle_down(self) -> None:
        """Apply a pending wipe fault, once the machine is down and its processes are dead."""
        if self.trouble.wipes:
            self.trouble.wipes = False
            self._wipe()

    def wipe(self) -> None:
        """Lose all data, now if the machine is down, otherwise at its next crash; the disk keeps working."""
        if self.machine.up:
            self.trouble.wipes = True
        else:
            self._wipe()

    def _wipe(self) -> None:
        if self.failed:
            return
        self._erase_contents()
        self._report_damage("wiped", "everything")
        if self.contents is not None:
            self.contents.discard_all()

    def _erase_contents(self) -> None:
        self.incarnation += 1
        self.machine.use(-self.used_bytes)
        self.used_bytes = 0
        self.unsynced_bytes = 0
        for journal in self._journals.values():
            journal.wipe()

    def fail(self, cause: str) -> None:
        """Fail the disk permanently, losing all its data. Idempotent."""
        if self.failed:
            return
        self.failed = True
        self._erase_contents()
        self._drop_requests()
        self._set_links()
        self.settle_power()
        self._sim.emit(DiskFailed(self.name, self.machine.name, self.machine.rack_name, cause))
        for daemon in self.daemons:
            daemon.disk_failed()
        if self.contents is not None:
            self.contents.discard_all()
        if self.machine.on_disks is not None:
            self.machine.on_disks()

    def replace(self) -> None:
        """Replace a failed disk by a new, empty one of the same model."""
        if self.failed:
            self.failed = False
            self.machine.use(0)
            self.slow_factor = 1.0
            self.settle_power()
            self._sim.emit(DiskReplaced(self.name))
            for daemon in self.daemons:
                daemon.disk_replaced()
            if self.machine.on_disks is not None:
                self.machine.on_disks()

    def rot(self, uniform: float) -> str | None:
        """Silently corrupt data chosen by the random number ``uniform``; describe it, or return None if empty."""
        what = None if self.contents is None or self.failed else self.contents.rot(uniform)
        return self._report_damage("rot", what)

    def sector_error(self, uniform: float) -> str | None:
        """Make data chosen by the random number ``uniform`` unreadable; describe it, or return None if empty."""
        what = None if self.contents is None or self.failed else self.contents.sector_error(uniform)
        return self._report_damage("sector-error", what)

    def durable_records(self) -> list[tuple[Journal, int]]:
        """List every durable record as a (journal, position) pair."""
        journals = self._journals.values()
        return [(journal, position) for journal in journals for position in range(journal.durable_count)]

    def lose_record(self, uniform: float) -> str | None:
        """Lose a durable journal record chosen by the random number ``uniform``; describe it, or return None."""
        records = [] if self.failed else self.durable_records()
        if not records:
            return None
        journal, position = records[int(uniform * len(records))]
        journal.lose(position)
        return self._report_damage("lost-write", f"record {journal.cut_count + position} of {journal.name}")

    def damaged(self, damage: str, what: str | None) -> str | None:
        """Publish a fact that the stored data ``what`` was damaged; does nothing if ``what`` is None."""
        return self._report_damage(damage, what)

    def _report_damage(self, damage: str, what: str | None) -> str | None:
        if what is not None:
            self.trouble.damage_counts[damage] = self.trouble.damage_counts.get(damage, 0) + 1
            self._sim.emit(DiskDamaged(self.name, damage, what))
        return what

    def _set_links(self) -> None:
        still = self.failed or self.trouble.hung
        for link, rate in self._link_rates.items():
            self.network.set_capacity(link, 0.0 if still else rate / self.slow_factor)

    def _set_hung(self, hung: bool) -> None:
        self._queue.hold(hung)
        if self._cache_syncs is not None:
            self._cache_syncs.hold(hung)
        if hung:
            self._release_held()
        self._set_links()


def _ignore_completion() -> None:
    """The default callback of a write that no process waits for."""


def _transfer_ns(size_bytes: int, rate_bps: int) -> int:
    return size_bytes * 8 * SECOND // rate_bps
