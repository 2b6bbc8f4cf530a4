"""The queue of a disk, and the one cost model that every request goes through.

- **Positioning.** A request pays a random time with the mean ``seek`` (:mod:`.timing`), unless it is a read that
  continues the previous request. Writes never continue: each is followed by a sync, which writes the file system's
  commit record elsewhere.
- **Queue depth.** Positioning gets shorter as the queue gets deeper (:meth:`DiskConfig.compute_positioning_ns`). Small
  random reads then overtake each other, which lengthens the tail. The other requests of a class keep their order.
- **Small requests**, up to ``sharing.disk_quantum``, occupy the disk for positioning and transfer. Their data streams
  over the network meanwhile, so latency is positioning + size / min(disk, network bandwidth).
- **Bulk transfers** occupy the queue for positioning and their first piece, and are fluid flows over the disk's links.
  They pay positioning again after a small request has interrupted them (:mod:`feitian_sim.hardware.sharing`). Interleaved
  bulk transfers lose bandwidth to seeks (:mod:`.timing`). On a solid-state disk they only start ``seek`` later.
- **Classes** of traffic share the queue by their weights (self-clocked fair queueing: Golestani, INFOCOM 1994).
- **Cancellation.** A read with a :class:`DiskTicket` can be withdrawn at no cost until the disk starts to position for
  it, also while it waits for the piece of a bulk transfer.
- **Slowdowns** apply to the rest of the request in service from the instant at which they start or end.

A bulk transfer that starts on a solid-state disk, or that has waited for another disk, can overlap with the one small
request then in service. A disk has no read cache: Pangu and the services have their own.
"""

from bisect import insort
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cached_property, partial
from operator import attrgetter
from typing import TYPE_CHECKING, Any, NamedTuple

from feitian_sim.hardware.disk.models import DiskConfig
from feitian_sim.hardware.disk.timing import QUANTILES, compute_reordered_share, tabulate_shifts
from feitian_sim.hardware.service_queue import Job, ServiceQueue
from feitian_sim.hardware.turns import read_bulk_clock_ns, rescale_time
from feitian_sim.kernel import Owner

if TYPE_CHECKING:
    from feitian_sim.hardware.accounts import DiskAccount
    from feitian_sim.hardware.network.network import Network
    from feitian_sim.hardware.sharing import TrafficClass

#: Where a read starts: a file or chunk, and the offset in it in bytes.
Place = tuple[int, int]
_RANK = attrgetter("rank")


class Access(NamedTuple):
    """The size and service time of one disk request on a healthy disk."""

    #: Its bytes, and the time for which their transfer occupies the queue.
    size_bytes: int
    transfer_ns: int
    #: None: it needs positioning in any case.
    place: Place | None = None
    #: Time in addition to positioning and transfer. A request that transfers nothing and has such a time does not seek.
    extra_ns: int = 0
    #: The job ends this long before the disk is free: the rest of the transfer overlaps with sending its data.
    overlap_ns: int = 0
    #: Whether this is the start of a bulk transfer.
    is_bulk: bool = False
    #: Called when its turn has come, with the time in nanoseconds until its first byte.
    on_turn: Callable[[int], object] | None = None
    is_read: bool = False
    #: The time of the seeks to a log, which a sync adds.
    commit_ns: int = 0


class DiskTicket:
    """A handle to a read that can be withdrawn until its service starts."""

    __slots__ = ("has_started", "on_start", "on_withdraw")

    def __init__(self) -> None:
        self.has_started = False
        #: Callbacks for the start of the service, and those that release what a withdrawn read holds.
        self.on_start: list[Callable[[], object]] = []
        self.on_withdraw: list[Callable[[], object]] = []

    def start(self) -> None:
        """Record that the service has started."""
        self.has_started = True
        self.on_withdraw.clear()
        while self.on_start:
            self.on_start.pop()()

    def withdraw(self) -> bool:
        """Remove the read without calling back, and return True; return False if its service has started."""
        while self.on_withdraw:
            self.on_withdraw.pop()()
        return not self.has_started


@dataclass(slots=True)
class _TicketedService:
    """The service of a request with a ticket, and the arguments that give its wait for bulk transfers."""

    service_ns: Callable[[], int]
    ticket: DiskTicket
    link: int
    bulk_ns: int | None

    def __call__(self) -> int:
        service_ns = self.service_ns()
        self.ticket.start()
        return service_ns


class DiskQueue(ServiceQueue):
    """The requests of one disk."""

    account: DiskAccount | None
    #: Factor by which everything takes longer than on a healthy disk.
    slowdown = 1.0
    #: The time spent so far on the transfers of small reads and writes, on syncs, and on the seeks of their commits.
    read_ns = write_ns = sync_ns = commit_ns = 0
    # The request that started last, its positioning on a healthy disk, and the mean slowdown over its work.
    _access: Access | None = None
    _seek_ns = 0
    _mean_slowdown = 1.0
    # When the disk starts and ends its work for that request.
    _work_start_ns = _work_end_ns = 0
    #: The part of an SSD's busy time that used no capacity: with a deeper queue, other accesses would have overlapped.
    spare_ns = 0.0
    # Where the last request ended, if the next can continue there, and when the disk has finished it.
    _head: Place | None = None
    _free_ns = 0
    # The rank of the request that started last: the virtual time of fair queueing.
    _virtual_ns = 0.0
    # The request with a ticket that waits at the head of the queue for a piece of a bulk transfer.
    _parked: Job | None = None
    _parked_until_ns = 0
    # Where the read ends that was queued last.
    _queued_end: Place | None = None

    def __init__(self, network: Network, config: DiskConfig, name: str) -> None:
        super().__init__(network.sim, 1)
        self._name = name
        self._network = network
        self._config = config
        self._min_seek_ns = config.seek / config.max_queue_gain
        self._last_rank: dict[TrafficClass, float] = {}

    @cached_property
    def _draw_seek(self) -> Callable[[], float]:
        return self._sim.stream("hardware.disk", self._name, "seek").uniform

    @cached_property
    def _draw_order(self) -> Callable[[], float]:
        return self._sim.stream("hardware.disk", self._name, "order").uniform

    @cached_property
    def _seek_factors(self) -> Sequence[float]:
        return self._config.seek_factors

    def draw_positioning_ns(self, depth: int) -> int:
        """Draw the positioning time of a request at a queue depth, on a healthy disk."""
        return int(self._config.compute_positioning_ns(depth) * self._seek_factors[int(self._draw_seek() * QUANTILES)])

    def note_read(self, place: Place | None, size_bytes: int) -> bool:
        """Record a small read that is about to be queued. Return whether it may be reordered: it is not sequential."""
        is_random = place is None or place != self._queued_end
        self._queued_end = None if place is None else (place[0], place[1] + size_bytes)
        return is_random

    def request(
        self,
        link: int,
        traffic_class: TrafficClass,
        transfer_ns: int,
        access: Callable[[], Access | None],
        owner: Owner,
        callback: Callable[..., object],
        *args: Any,
        ticket: DiskTicket | None = None,
        may_reorder: bool = False,
    ) -> Job | None:
        """Queue a request that shares ``link`` with bulk transfers; ``callback(*args)`` is called at its end.

        ``access()`` is called when the request reaches the head of the queue, and returns its :class:`Access`, or None if
        it was cancelled. ``transfer_ns`` is an estimate for fair queueing.
        """
        sharing = self._network.sharing
        if sharing is None or not sharing.classes:
            traffic_class = "online"
        weight = self._network.weights[traffic_class] / self._network.weights["online"]
        start_rank = max(self._virtual_ns, self._last_rank.get(traffic_class, 0.0))
        rank = start_rank + (self._config.seek + transfer_ns) / weight
        self._last_rank[traffic_class] = rank
        shared = self._network.shared.get(link)
        bulk_ns = read_bulk_clock_ns(shared, self._sim.now) if shared is not None and shared.flows else None
        depth = len(self._served) + len(self._waiting) + 1
        if may_reorder and depth > 2:
            config = self._config
            share = config.max_reordering * compute_reordered_share(depth, config.max_depth, config.half_duplex)
            rank += (start_rank - self._virtual_ns) * share * tabulate_shifts()[int(self._draw_order() * QUANTILES)]
        service: Callable[[], int] = partial(self._start_service_ns, link, weight, rank, depth, bulk_ns, access)
        if ticket is not None:
            service = _TicketedService(service, ticket, link, bulk_ns)
        job = self.submit(service, owner, callback, *args)
        if job is not None and not job.has_started:
            if ticket is not None:
                ticket.on_withdraw.append(partial(self._withdraw, job))
            job.rank = rank
            if len(self._waiting) > 1 and self._waiting[-2].rank > rank:
                insort(self._waiting, self._waiting.pop(), key=_RANK)
        return job

    def set_slowdown(self, slowdown: float) -> None:
        """Let all work take ``slowdown`` times as long as on a healthy disk from now on."""
        now_ns = self._sim.now
        ratio = slowdown / self.slowdown
        self.slowdown = slowdown
        self._free_ns = rescale_time(self._free_ns, now_ns, ratio)
        if self._parked is not None:
            self._parked_until_ns = rescale_time(self._parked_until_ns, now_ns, ratio)
            self._sim.call_later(self._parked_until_ns - now_ns, self._unpark, self._parked)
        more_held_ns = sum(self._rescale_job(job, ratio) for job in self._served)
        self._add_busy(self._rescale_work(ratio) - more_held_ns)

    def _rescale_work(self, ratio: float) -> int:
        """Multiply the rest of the work for the last request by ``ratio``. Return the time that this adds."""
        now_ns = self._sim.now
        before_ns = self._work_end_ns - self._work_start_ns
        if self._access is None or not before_ns:
            return 0
        self._work_start_ns = rescale_time(self._work_start_ns, now_ns, ratio)
        self._work_end_ns = rescale_time(self._work_end_ns, now_ns, ratio)
        more_ns = self._work_end_ns - self._work_start_ns - before_ns
        more_slowdown = self._mean_slowdown * more_ns / before_ns
        self._mean_slowdown += more_slowdown
        self._update_meters(self._access, self._seek_ns, more_slowdown)
        return more_ns

    def _update_meters(self, access: Access, seek_ns: int, slowdown: float) -> None:
        """Add ``slowdown`` times the parts of a request to the meters. ``seek_ns``: 0 if it needed no positioning."""
        if access.extra_ns:
            self.sync_ns += int(access.extra_ns * slowdown)
        if access.commit_ns:
            self.commit_ns += int(access.commit_ns * slowdown)
        if seek_ns and not self._config.half_duplex:
            self.spare_ns += (seek_ns - self._min_seek_ns) * slowdown
        if access.is_bulk:
            return
        if access.is_read:
            self.read_ns += int(access.transfer_ns * slowdown)
        else:
            self.write_ns += int(access.transfer_ns * slowdown)

    def _add_busy(self, duration_ns: int) -> None:
        """Correct the busy time by the difference between the work for a request and the time that it holds the queue."""
        if self.power is not None:
            self.power.add_busy(duration_ns)
        if self.account is not None:
            self.account.busy.add(duration_ns)

    def _start(self, job: Job) -> None:
        service = job.service
        if isinstance(service, _TicketedService) and (wait_ns := self._compute_bulk_wait_ns(service)):
            # The disk takes no request until the piece ends. Nothing is charged yet, so withdrawal needs no refund.
            self._parked, self.servers = job, 0
            if job.since_ns < 0:
                job.since_ns = self._sim.now
            self._waiting = self._waiting or deque()
            self._waiting.appendleft(job)
            self._parked_until_ns = self._sim.now + wait_ns
            self._sim.call_later(wait_ns, self._unpark, job)
        else:
            ServiceQueue._start(self, job)

    def _compute_bulk_wait_ns(self, service: _TicketedService) -> int:
        shared = self._network.shared.get(service.link)
        if shared is None or not shared.flows:
            return 0
        arrival_ns = shared.first_piece_ns if service.bulk_ns is None else service.bulk_ns
        ready_ns = max(self._free_ns, self._sim.now)
        wait_ns = shared.predict_wait_ns(arrival_ns, ready_ns, shared.end_ns())
        return wait_ns and ready_ns + wait_ns - self._sim.now

    def _unpark(self, job: Job | None) -> None:
        if self._parked is job:
            self._parked, self.servers = None, 1
            self._fill()

    def _withdraw(self, job: Job) -> None:
        if job in self._waiting:
            self._waiting.remove(job)
            self._unpark(job)

    def has(self, job: Job) -> bool:
        """Whether a request waits or is being served."""
        return job in self._served or (not job.has_started and job in self._waiting)

    def clear(self) -> None:
        """Drop every request without calling back."""
        super().clear()
        self._head, self._free_ns = None, 0
        self._access = None
        self._last_rank.clear()
        self._unpark(self._parked)

    def _free(self, owner: Owner) -> None:
        if any(job.owner is owner for job in self._served):
            # Its request is cut off, so no other can continue it.
            self._head = None
        super()._free(owner)

    def _start_service_ns(
        self, link: int, weight: float, rank: float, depth: int, bulk_ns: int | None, work: Callable[[], Access | None]
    ) -> int:
        """Return how long the request that starts now occupies the queue.

        ``depth`` (the queue depth) and ``bulk_ns`` (the link's bulk-transfer time) were recorded when the request
        arrived.
        """
        self._virtual_ns = rank
        access = work()
        if access is None:
            return 0
        size_bytes, transfer_ns, place, lead_ns, overlap_ns, is_bulk, on_turn, _, commit_ns = access
        config, now_ns, slowdown = self._config, self._sim.now, self.slowdown
        shared = self._network.shared.get(link)
        if shared is not None and not shared.flows:
            shared = None
        lead_ns += commit_ns
        seek_ns = 0
        if (size_bytes or not lead_ns) and (place is None or place != self._head or shared is not None):
            # Bulk transfers that have left the queue are still outstanding, and deepen it for the next one.
            flows = len(shared.flows) if is_bulk and shared is not None else 0
            seek_ns = self.draw_positioning_ns(max(depth, len(self._waiting) + 1 + flows))
            lead_ns += seek_ns
        self._update_meters(access, seek_ns, slowdown)
        self._head = None if place is None else (place[0], place[1] + size_bytes)
        resume_ns = config.seek if config.half_duplex and not is_bulk else 0
        if slowdown != 1.0:
            lead_ns, transfer_ns, resume_ns = (int(ns * slowdown) for ns in (lead_ns, transfer_ns, resume_ns))
        # The first piece of a bulk transfer is part of its flow, which has its own time and energy on the link.
        work_ns = lead_ns if is_bulk else lead_ns + transfer_ns
        wait_ns = max(0, self._free_ns - now_ns)
        if shared is not None:
            # A request that was queued before the bulk transfers started does not wait for their pieces.
            arrival_ns = shared.first_piece_ns if bulk_ns is None else bulk_ns
            wait_ns += shared.wait_ns(arrival_ns, now_ns + wait_ns, work_ns, resume_ns, weight, shared.end_ns())
            work_ns += shared.resumed_ns
        self._network.links.last_requests[link] = now_ns + wait_ns, now_ns + wait_ns + work_ns, weight
        self._access = access
        self._seek_ns = seek_ns
        self._mean_slowdown = slowdown
        self._work_start_ns = now_ns + wait_ns
        self._work_end_ns = now_ns + wait_ns + work_ns
        if on_turn is not None:
            on_turn(wait_ns + lead_ns)
        held_ns = wait_ns + lead_ns + transfer_ns - overlap_ns
        self._free_ns = now_ns + held_ns + overlap_ns if overlap_ns else 0
        if work_ns != held_ns:
            self._add_busy(work_ns - held_ns)
        return held_ns
