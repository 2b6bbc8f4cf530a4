"""Weighted fair sharing of a disk or a network link between small requests and bulk transfers, by traffic class.

Small requests are the requests in a disk's queue (:mod:`.disk.queue`), and messages (:class:`SharedNetworkLink`). A bulk
transfer is served in pieces, which are not preempted. The rule is a deficit round robin (Shreedhar and Varghese, SIGCOMM
1995) in which small requests go first:

- A small request waits only for the piece in service, as long as small requests take no more than their share. The time
  that they take adds to the deficit of the bulk transfers, in proportion to the weights.
- When the deficit reaches a whole piece, that piece is served before the next small request. So on a contended disk,
  each gets its weight / (sum of the weights).
- A small request has the weight of its class (messages and syncs: ``online``), and all bulk transfers of a class together
  have the weight of that class. So users do not wait longer because a job has more transfers in flight.
- After small requests have interrupted the bulk transfers of a hard disk, the head must return to their data: the next
  piece takes one positioning longer. A flow that stands for seeks has paid for that already.
- Bulk transfers share the remaining capacity: each has the weight of its class, as each process has that of its IO
  priority in Linux.
- Without classes all weights are equal and there is one FIFO queue: on a saturated disk a small request waits for a piece
  of every bulk transfer.

The pieces are computed, never simulated: a bulk transfer stays one flow (:mod:`.flows.engine`). Its rate determines the
interval between its pieces. Bulk transfers stall for the time that small requests take. If they do not saturate a disk or
link, its idle time is used up first. The stalls of a transfer on several disks add up, but leave it the rate that its
class is guaranteed on the worst of them, and the rate of using one disk after the other (:class:`StallBudget`).

Approximations: while a transfer stalls, no other gets the capacity that it frees on other links. A change of rates moves
the boundaries of pieces. A transfer that is smaller than a piece is one shorter piece; where pieces of several lengths
share a link, all count with their mean length, weighted by rate.
"""

from collections.abc import Iterable
from itertools import chain
from typing import TYPE_CHECKING, Annotated, Literal

from pydantic import Field

from feitian_sim.hardware.flows.arrays import NEVER
from feitian_sim.hardware.turns import (
    FULL,
    NOT_LEFT_NS,
    compute_pipeline_guarantee,
    compute_stage_slowdown,
    compute_wait,
    grant_stall,
    limit_segment_bytes,
    read_bulk_clock_ns,
    rescale_time,
    rescale_turns,
    take_turn,
)
from feitian_sim.kernel import SECOND, Size, StrictModel
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.kernel.settings.marks import Acts

if TYPE_CHECKING:
    from feitian_sim.hardware.flows.engine import FlowEngine

#: Class of a transfer: users wait for it; it is ordinary work; it can wait (repairs, moves).
TrafficClass = Literal["online", "normal", "background"]
#: The default of ``disk_quantum``, which also divides small requests from bulk transfers where nothing is shared.
DISK_PIECE_BYTES = 1280 << 10
#: Idle time, in pieces, that transfers on an unsaturated link can make up for later; models their buffers.
SPARE_PIECES = 10
#: Unused capacity that a network link can make up for later: the largest message by default, but only for a short time.
BURST_BYTES, _BURST_S = 256 << 10, 0.01


class SharingConfig(StrictModel):
    """The weights and time-slice sizes by which traffic classes share disks and NICs."""

    classes: bool = Field(
        default=True,
        description="Whether traffic has classes; without them all weights are equal, and a small request waits for a "
        "piece of every transfer (no unit); default true. Source: the IO priorities of Linux (ionice).",
    )
    online: float = Field(
        default=8.0,
        gt=0,
        le=1000,
        description="Weight of a transfer of the class online, and of all writes to journals, syncs and messages "
        "together (ratio); default 8. Source: Linux, BFQ: 80 for the highest best-effort IO priority.",
    )
    normal: float = Field(
        default=4.0,
        gt=0,
        le=1000,
        description="Weight of a transfer of the class normal: jobs, reads and writes of clients (ratio); default 4. "
        "Source: Linux, BFQ: 40 for the default IO priority.",
    )
    background: Annotated[float, Acts.THROTTLE] = Field(
        default=1.0,
        gt=0,
        le=1000,
        description="Weight of a transfer of the class background: repairs and moves (ratio); default 1. Source: Linux, "
        "BFQ: 10 for the lowest best-effort IO priority.",
    )
    disk_quantum: Size = Field(
        default="1280KiB",
        validate_default=True,
        gt=0,
        description="Bytes of a bulk transfer that a disk serves without interruption, in size units; a transfer up to "
        "this size is one request in the disk's queue; default 1280KiB. Source: Linux 4.3 to 6.17, max_sectors_kb.",
    )
    nic_quantum: Size = Field(
        default="64KiB",
        validate_default=True,
        gt=0,
        description="The most bytes of a bulk transfer that a NIC sends without interruption, in size units; a slow link "
        "sends only 1 ms of its rate, but at least 2,896 bytes; default 64KiB. Source: the segments that Linux hands to "
        "a NIC (GSO_MAX_SIZE, tcp_tso_autosize).",
    )

    def compute_weight(self, traffic_class: TrafficClass) -> float:
        """Return a traffic class's weight relative to ``normal``; 1 if traffic classes are disabled."""
        return float(getattr(self, traffic_class)) / self.normal if self.classes else 1.0


class StallBudget:
    """Bounds the sum of the stalls on several links of one transfer, which has been moving since ``start_ns``.

    It is a :class:`.turns.StallState`.
    """

    __slots__ = (
        "_guaranteed", "_requested_ns", "_start_ns", "stall_at_ns", "stall_buffer_ns", "stall_credit_ns",
        "stall_pending_ns",
    )  # fmt: skip

    def __init__(self, start_ns: int) -> None:
        # By link that has stalled the transfer: the share of its rate that the link guarantees.
        self._guaranteed: dict[int, float] = {}
        # By the same links: the sum of their stalls before any was cut.
        self._requested_ns: dict[int, int] = {}
        self._start_ns = start_ns
        self.stall_at_ns = start_ns
        self.stall_credit_ns = self.stall_pending_ns = self.stall_buffer_ns = 0

    def grant(self, link: int, duration_ns: int, until_ns: int, guaranteed: float, buffer_ns: int) -> int:
        """Return how much applies of a stall of ``duration_ns`` on ``link`` that ends at ``until_ns``."""
        self._guaranteed[link] = guaranteed
        self._requested_ns[link] = self._requested_ns.get(link, 0) + duration_ns
        has_several_links = len(self._guaranteed) > 1
        if has_several_links:
            slowdowns = 0.0
            for requested_ns in self._requested_ns.values():
                slowdowns += compute_stage_slowdown(requested_ns, until_ns - self._start_ns)
            guaranteed = compute_pipeline_guarantee(min(self._guaranteed.values()), slowdowns)
        return grant_stall(self, duration_ns, until_ns, guaranteed, buffer_ns, has_several_links)


class SharedLink:
    """The link of a disk, shared by small requests and bulk transfers. It is a :class:`.turns.TurnState`."""

    __slots__ = (
        "_data_ratio", "_engine", "_link", "_online", "_only_class", "_piece_bytes", "_short", "_since_ns", "_solves",
        "_spare_ns",
        "deficit_ns", "deficit_ratio", "first_piece_ns", "flows", "has_classes", "last_ns", "left_before_ns", "left_ns",
        "piece_ns", "resumed_ns", "served_ns", "until_ns", "use",
    )  # fmt: skip

    def __init__(self, engine: FlowEngine, link: int, piece_bytes: int, config: SharingConfig) -> None:
        self._engine = engine
        self._link = link
        self._piece_bytes = piece_bytes
        self.has_classes = config.classes
        self._online = config.compute_weight("online")
        #: Classes of the bulk transfers on the link, by slot. While it is empty, small requests never wait here.
        self.flows: dict[int, TrafficClass] = {}
        # Sizes of the transfers that are smaller than a piece, by slot.
        self._short: dict[int, int] = {}
        # The class of all bulk transfers since the link was last idle; None if they had several.
        self._only_class: TrafficClass | None = None
        # The solve from which ``use``, ``deficit_ratio`` and ``piece_ns`` were computed.
        self._solves = -1
        self.use = self.deficit_ratio = self.deficit_ns = 0.0
        self.piece_ns = 1
        # From the same solve: the share of ``use`` that moves data, rather than stands for seeks.
        self._data_ratio = 1.0
        self.served_ns = self.until_ns = self.last_ns = self.first_piece_ns = self.resumed_ns = 0
        self.left_ns = self.left_before_ns = NOT_LEFT_NS
        # Until when small requests have been charged to the flows.
        self._since_ns = 0
        # Free time of the link that small requests have not used.
        self._spare_ns = 0.0

    def enter(self, slot: int, traffic_class: TrafficClass, size_bytes: int, now_ns: int) -> None:
        """Register a started bulk transfer on this link; if the link was idle, a new time slice starts."""
        if not self.flows:
            self.left_ns = self.left_before_ns = NOT_LEFT_NS
            self._spare_ns = 0.0
            self.first_piece_ns = read_bulk_clock_ns(self, now_ns)
            self._since_ns = now_ns
            self._only_class = traffic_class
        elif traffic_class != self._only_class:
            self._only_class = None
        self.flows[slot] = traffic_class
        if size_bytes < self._piece_bytes:
            self._short[slot] = size_bytes

    def leave(self, slot: int, sent_bytes: float) -> None:
        """Remove a bulk transfer that has ended after ``sent_bytes``."""
        self.flows.pop(slot, None)
        if self._short:
            self._short.pop(slot, None)

    def end_ns(self) -> int:
        """When the last of the bulk transfers ends, if nothing changes."""
        return self._engine.estimate_last_finish_ns(self._link, self.flows)

    def predict_wait_ns(self, bulk_ns: int, start_ns: int, end_ns: int = NEVER) -> int:
        """Return what :meth:`wait_ns` would, and record nothing."""
        if self._solves != self._engine.solves:
            self._check()
        if not self.use:
            return 0
        wait_ns, _ = compute_wait(self, bulk_ns, start_ns, len(self.flows))
        return max(0, min(wait_ns, end_ns - start_ns))

    def wait_ns(self, bulk_ns: int, start_ns: int, service_ns: int, resume_ns: int, weight: float, end_ns: int) -> int:
        """Record a small request, stall the bulk transfers for it, and return how long it waits for them.

        The arguments are those of :func:`.turns.take_turn`, with ``weight`` relative to ``online``.
        """
        if self._solves != self._engine.solves:
            self._check()
        if not self.use:
            self.resumed_ns = 0
            return 0
        resume_ns = int(resume_ns * self._data_ratio)
        wait_ns = take_turn(self, bulk_ns, start_ns, len(self.flows), service_ns, resume_ns, weight, end_ns)
        if start_ns + wait_ns < end_ns:
            self._take(service_ns + self.resumed_ns, weight, resume_ns)
        return wait_ns

    def charge_rest(self, start_ns: int, end_ns: int, weight: float) -> None:
        """Charge what is left of a small request, unless :meth:`wait_ns` has done so; ``weight`` is as there."""
        if end_ns <= max(start_ns, self.until_ns):
            return
        self._check()
        if self.use:
            self.last_ns, self.until_ns = end_ns - start_ns, end_ns
            self.served_ns += self.last_ns
            self.deficit_ns += self.last_ns * self.deficit_ratio / weight
            self._take(self.last_ns, weight, 0)

    def rescale(self, now_ns: int, ratio: float) -> None:
        """Let what small requests and bulk transfers still owe each other take ``ratio`` times as long."""
        rescale_turns(self, now_ns, ratio)
        self._since_ns = rescale_time(self._since_ns, now_ns, ratio)
        self._spare_ns *= ratio

    def _list_crossings(self) -> Iterable[int]:
        return self.flows

    def _sum_weights(self) -> float:
        """Return the total weight of the transfers' classes, relative to ``online``."""
        weights = self._engine.weights
        if self._only_class is not None:
            return weights[self._only_class] / self._online
        return sum_sequentially(map(weights.__getitem__, dict.fromkeys(self.flows.values()))) / self._online

    def _check(self) -> None:
        engine = self._engine
        self._solves = engine.solves
        rate, capacity = engine.load_of(self._link, self._list_crossings())
        self.use = use = min(1.0, rate / capacity) if capacity else 0.0
        if use:
            share = self._sum_weights()
            self.deficit_ratio = share if use >= FULL else min(share, use / (1.0 - use))
            self._data_ratio = max(0.0, 1.0 - engine.sum_seek_rates(self._link) / rate)
            piece_bytes: float = self._piece_bytes
            for slot, size_bytes in self._short.items():
                piece_bytes -= (self._piece_bytes - size_bytes) * (engine.get_rate(slot) / rate)
            self.piece_ns = max(1, int(self._limit_piece_bytes(piece_bytes, capacity) / capacity * SECOND))

    def _limit_piece_bytes(self, piece_bytes: float, capacity: float) -> float:
        return piece_bytes

    def _take(self, taken_ns: int, weight: float, resume_ns: int) -> None:
        """Stall the bulk transfers for the time that small requests took beyond the link's idle time."""
        use, excess_ns = self.use, float(taken_ns)
        if use < FULL:
            excess_ns -= self._spare_ns + (1.0 - use) * (self.until_ns - self._since_ns)
        if excess_ns > 0.0:
            # Transfers that use only a share of the link lose proportionally more time.
            stall_ns, piece_ns = min(taken_ns, int(excess_ns / use)), self.piece_ns
            # The deficit gives them this share of the link's time, and each piece may first need the head to return.
            share = self.deficit_ratio / (self.deficit_ratio + weight) if self.has_classes else 0.0
            guaranteed = min(1.0, share * piece_ns / (piece_ns + resume_ns) / use)
            engine, buffer_ns = self._engine, SPARE_PIECES * piece_ns
            for slot in self.flows:
                budget = engine.stall_budget(slot)
                engine.set_back(slot, budget.grant(self._link, stall_ns, self.until_ns, guaranteed, buffer_ns))
        self._spare_ns = min(max(0.0, -excess_ns), SPARE_PIECES * self.piece_ns)
        self._since_ns = self.until_ns


class SharedNetworkLink(SharedLink):
    """A NIC or a link between switches, shared by messages and bulk transfers.

    Messages are too many to be charged one by one, and a short transfer can come and go during one of them. So a token
    bucket compares the bytes of both with the capacity, after each piece's worth of messages. Any excess is taken back
    from the transfers, down to the share of their classes, and the next messages wait for the rest. The bucket reads the
    transfers' actual progress, so a stall on one link counts on all others. It compares after each burst's worth of
    messages if that is less than a piece.

    Pieces are TCP segments, which are smaller on a slow link (:func:`.turns.limit_segment_bytes`).
    """

    __slots__ = ("_excess_bytes", "_is_new", "_message_bytes", "_offset_bytes", "_repeated", "_settled_ns", "is_metered")

    def __init__(self, engine: FlowEngine, link: int, piece_bytes: int, config: SharingConfig) -> None:
        super().__init__(engine, link, piece_bytes, config)
        #: Whether messages must be charged: from the start of a transfer until none is left and the bucket is full.
        self.is_metered = self._is_new = False
        # The slots of pipelines that cross the link again, once for each further crossing.
        self._repeated: list[int] = []
        # The time of the last comparison, and its result; negative if capacity was left.
        self._settled_ns, self._excess_bytes = 0, 0.0
        # Since then: the bytes of messages, and those of transfers less the total progress of the present ones.
        self._message_bytes, self._offset_bytes = 0, 0.0

    def enter(self, slot: int, traffic_class: TrafficClass, size_bytes: int, now_ns: int) -> None:
        """See :class:`SharedLink`; called once for each crossing."""
        if not self.is_metered:
            self.restart(now_ns)
        if slot in self.flows:
            self._repeated.append(slot)
        SharedLink.enter(self, slot, traffic_class, size_bytes, now_ns)

    def leave(self, slot: int, sent_bytes: float) -> None:
        """See :class:`SharedLink`; called once for each crossing."""
        self._offset_bytes += sent_bytes
        if slot not in self.flows:
            self._repeated.remove(slot)
        SharedLink.leave(self, slot, sent_bytes)

    def restart(self, now_ns: int) -> None:
        """Restart metering, as after a change of the capacity or of a moving transfer's path."""
        self.is_metered = self._is_new = True
        self._settled_ns, self._excess_bytes, self._message_bytes = now_ns, 0.0, 0
        self._offset_bytes = -self._engine.sum_progress(self._list_crossings()) if self.flows else 0.0

    @property
    def is_saturated(self) -> bool:
        """Whether the rates of the bulk transfers add up to the link's capacity."""
        if self._solves != self._engine.solves:
            self._check()
        return self.use >= FULL

    def is_apart(self, other: SharedLink) -> bool:
        """Whether no bulk transfer crosses both links."""
        return self.flows.keys().isdisjoint(other.flows)

    def compute_piece_wait_ns(self, arrival_ns: int, start_ns: int) -> int:
        """Return how long a message waits for pieces beyond ``start_ns``, when the messages before it have ended."""
        if arrival_ns < self.first_piece_ns or (start_ns > arrival_ns and self.has_classes):
            return 0
        return self.predict_wait_ns(arrival_ns, start_ns)

    def charge(self, size_bytes: int, now_ns: int, capacity: float) -> int:
        """Record a message that has crossed at ``capacity`` (bytes per second); return the next one's wait, in ns."""
        self._message_bytes += size_bytes
        is_due = self._message_bytes >= self._piece_bytes or self._message_bytes >= capacity * _BURST_S
        if not is_due or not capacity:
            return 0
        engine, room_bytes = self._engine, capacity * (now_ns - self._settled_ns) / SECOND
        if self._is_new:
            # The message may have started before the first transfer.
            room_bytes = max(room_bytes, size_bytes)
        progress_bytes = engine.sum_progress(self._list_crossings())
        bulk_bytes = progress_bytes + self._offset_bytes
        excess_bytes = self._excess_bytes + self._message_bytes + bulk_bytes - room_bytes
        if excess_bytes > 0.0 and (rate := engine.load_of(self._link, self._list_crossings())[0]):
            weight = self._sum_weights()
            taken_bytes = min(excess_bytes, bulk_bytes - room_bytes * weight / (1.0 + weight))
            # A slow transfer does not stall for long in place of fast ones that have ended.
            taken_bytes = min(taken_bytes, (excess_bytes + self._message_bytes) * rate / capacity)
            if taken_bytes > 0.0:
                for slot in self.flows:
                    engine.set_back(slot, int(taken_bytes / rate * SECOND))
                excess_bytes -= taken_bytes
                progress_bytes -= taken_bytes
        burst_bytes = min(BURST_BYTES, capacity * _BURST_S)
        self.is_metered, self._is_new = bool(self.flows) or excess_bytes > -burst_bytes, False
        self._settled_ns, self._excess_bytes = now_ns, max(excess_bytes, -burst_bytes)
        self._message_bytes, self._offset_bytes = 0, -progress_bytes
        return max(0, int(excess_bytes / capacity * SECOND))

    def _list_crossings(self) -> Iterable[int]:
        return chain(self.flows, self._repeated)

    def _limit_piece_bytes(self, piece_bytes: float, capacity: float) -> float:
        return limit_segment_bytes(piece_bytes, capacity / SECOND)
