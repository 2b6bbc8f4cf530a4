"""The time for which the requests of clients stall a copy, from their mean load.

Each leg of a copy gets what clients leave of its link on average. But a real copy is one flow, which at each instant runs
at the rate of its slowest link, and clients are busy on each link at other times. So it outlasts its slowest leg.
"""

import math

from feitian_sim.hardware.disk.timing import compute_stream_slowdown, compute_work_slowdown
from feitian_sim.hardware.sharing import SPARE_PIECES
from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.arrays import Floats
from feitian_sim.pangu.batched.copies.state import NIC_LINK, TARGET, ClientLoad, Copies, Copy, Leg
from feitian_sim.pangu.batched.table.pieces import count_bits

#: Shares of time stay between these, so that neither an idle nor a saturated link divides by zero.
_MIN_SHARE = 1e-9
MAX_SHARE = 0.99
#: The master's command, the target's request to its source, and their replies each cross two NICs.
_NIC_CROSSINGS = 8


def _compute_overflow(fills: float, drains: float, cycles: float) -> float:
    """Return the mean rate at which an on-off fluid source overflows a copy's buffer (Tucker, IEEE Trans. Commun. 1988).

    ``fills``, ``drains``: the mean rates at which the source would fill and drain the buffer if it had no ends.
    ``cycles``: its on-off cycles per piece of time, divided by ``fills``.
    """
    slack = drains - fills if abs(drains - fills) > 1e-6 else 1e-6
    exponent = SPARE_PIECES * cycles * slack / drains
    # The exponential by squaring, which gives the same bits on every processor.
    growth = 1 + min(abs(exponent), 40.0) / 256
    for _ in range(8):
        growth *= growth
    return slack * fills / ((fills + slack) * (growth if exponent > 0 else 1 / growth) - fills)


@inlined
def compute_interrupted_ratio[Ratio: (float, Floats)](per_piece: Ratio, return_pieces: Ratio) -> Ratio:
    """Return the share of the pieces on a saturated disk that follow a small access, and so need the head to return.

    ``per_piece``: those accesses in the time of a piece. A run of pieces ends with the one in which an access arrives,
    or with the first if one arrives during the return. Poisson arrivals give 1 + exp(-exponent) / per_piece pieces.
    """
    exponent = per_piece * (return_pieces + 0.5)
    arrivals = per_piece * (1 + exponent + exponent * exponent / 2)
    return arrivals / (arrivals + 1.0)


@inlined
def _compute_interrupted_ratio_at_use(clients: ClientLoad, use: float) -> float:
    """Return :func:`compute_interrupted_ratio` for a disk of which bulk transfers want the share ``use``.

    If they leave idle time, the next piece is not yet due when the head returns (:mod:`feitian_sim.hardware.turns`).
    So only the accesses between the starts of two pieces count. With probability exp(-arrivals), there is none.
    """
    if use >= MAX_SHARE:
        return compute_interrupted_ratio(clients.small_per_piece, clients.return_pieces)
    arrivals = clients.small_per_piece / use
    # A series, which gives the same bits on every processor.
    growth = 1 + arrivals + arrivals * arrivals / 2 + arrivals * arrivals * arrivals / 6
    return 1 - 1 / growth


def add_stall(copy: Copy, clients: ClientLoad, use: float) -> None:
    """Add the share of time for which a disk's queue stalls a copy, if bulk transfers want the share ``use``.

    As in :mod:`feitian_sim.hardware.sharing`, a copy makes up for bursts of requests only within its buffer, and stalls
    on its disks add up, except where they overlap by more than that buffer. Bursts are on-off sources with the variance
    of Poisson arrivals, independent between disks. Times are in pieces.
    """
    owed = clients.owed_ratio / use
    returns = _compute_interrupted_ratio_at_use(clients, use) * clients.return_pieces * use
    taken = min(MAX_SHARE, 1 - (1 - clients.queue_ratio) / (1 + returns))
    # The rate at which a burst ends, and with it a stall.
    ends = 2 * (1 - taken) * (1 - taken) * clients.accesses_per_piece / taken
    stalled = _compute_overflow(taken * use, (1 - taken) * (1 - use), ends / use) / use
    # In a burst it keeps the share of its class, which lengthens the burst.
    stalled = max(0.0, min(stalled, min(1.0, taken / (1 - clients.owed_ratio)) * (1 - owed)))
    before = copy.stalled_ratio
    # The overlap grows while this disk and an earlier one both stall the copy, and shrinks while neither does.
    overlap = _compute_overflow(before * stalled, (1 - before) * (1 - stalled), ends * (2 - before - stalled))
    copy.stalled_ratio = min(MAX_SHARE, before + stalled - overlap)
    copy.owed_ratio = min(copy.owed_ratio, owed)


@inlined
def _get_leg(copies: Copies, copy: Copy, position: int) -> Leg:
    return copies.legs[copy.number * copies.settings.max_legs + position]


@inlined
def _count_transfers(copies: Copies, leg: Leg) -> float:
    """Return the copies that transfer on a leg's link while it does, itself included."""
    link = copies.links[leg.link]
    return 1 + (link.copy_count - 1) / link.members * copies.progress.transfer_ratio


def compute_fair_ns(copies: Copies, leg: Leg) -> float:
    """Return the time of a leg at an equal share of its link beside the other copies, without clients."""
    link = copies.links[leg.link]
    if link.capacity <= 0:
        return 1.0
    transfers = _count_transfers(copies, leg)
    slowdown = compute_work_slowdown(transfers * leg.seek_streams / leg.streams, link.stream_seek_ns, 1 - leg.seek_ratio)
    return max(1.0, transfers * slowdown * leg.work_bytes * link.members / link.capacity)


@inlined
def compute_moving_ratio(copies: Copies, leg: Leg) -> float:
    """Return the share of :func:`compute_fair_ns` that is not the leg's own seeks."""
    streams = _count_transfers(copies, leg) * leg.seek_streams / leg.streams
    return 1 - leg.seek_ratio / compute_work_slowdown(streams, copies.links[leg.link].stream_seek_ns, 1 - leg.seek_ratio)


@inlined
def compute_flow_ratio(copies: Copies, leg: Leg) -> float:
    """Return the share that the flows of clients take of a leg's link, in the time that its queue leaves."""
    clients = copies.clients[leg.own_link]
    flow_ratio = clients.flow_ratio / (1 - min(MAX_SHARE, clients.queue_ratio))
    return min(flow_ratio, 1 - copies.links[leg.own_link].available_ratio)


def _estimate_bursts(copies: Copies, leg: Leg, use: float) -> tuple[float, float]:
    """Return how often flows of clients slow a copy on a link, and the share of its rate that it then loses.

    Beside permanent flows of weight w, the number of Poisson flows at the load r is negative binomial, and their share of
    the link has a variance of about r (1 - r)² / (w + 1 - r). They count as an on-off source with these moments.
    ``use``: the share of the link that the copies want.
    """
    load = compute_flow_ratio(copies, leg)
    if load <= 0:
        return 0.0, 0.0
    clients = copies.clients[leg.own_link]
    transfers = _count_transfers(copies, leg)
    depth = load + (1 - load) * min(clients.peak_ratio, (1 - load) / (transfers * clients.copy_weight + 1 - load))
    # A disk also seeks between the streams of the copies and those of the clients.
    seek_ns = copies.links[leg.link].stream_seek_ns
    streams = transfers * leg.seek_streams / leg.streams
    flows = max(1.0, transfers * clients.copy_weight * depth / (1 - depth))
    slowdown = compute_stream_slowdown(streams + flows * clients.seek_streams, seek_ns) / compute_stream_slowdown(
        streams, seek_ns
    )
    return load / depth, max(0.0, 1 - (1 - depth) / slowdown / use)


def _find_worst_bursts(copies: Copies, copy: Copy, side: int, flow_ns: float) -> tuple[float, float, int]:
    """Return the worst :func:`_estimate_bursts` on one side of a flow that takes ``flow_ns`` between bursts.

    The third value is the position of that leg. The links of a side carry much the same flows, so their bursts do not
    add up.
    """
    worst_time = 0.0
    worst_loss = 0.0
    worst_position = 0
    for position in range(copy.read_leg_count):
        leg = _get_leg(copies, copy, position)
        if leg.side == side:
            time_ratio, loss = _estimate_bursts(copies, leg, compute_fair_ns(copies, leg) / flow_ns)
            if time_ratio * loss > worst_time * worst_loss:
                worst_time = time_ratio
                worst_loss = loss
                worst_position = position
    return worst_time, worst_loss, worst_position


@inlined
def _count_arrivals(copies: Copies, leg: Leg, span_ns: float) -> float:
    """Return the mean number of flows of clients that start on a leg's link in ``span_ns``."""
    clients = copies.clients[leg.own_link]
    return span_ns * clients.flow_ratio * copies.links[leg.own_link].capacity / max(1.0, clients.flow_bytes)


def _estimate_excess_ratio(copies: Copies, leg: Leg, lost_ratio: float, round_ns: float) -> float:
    """Return the share by which a copy outlasts ``round_ns``, its time at the mean rate that flows of clients leave it.

    A copy stays longer on a link that is busy when it starts. ``lost_ratio``: the mean share of its rate that it loses.
    The excess is that of discriminatory processor sharing, between its limits for long copies (Avrachenkov et al.,
    INFOCOM 2005) and for short ones, which keep the flows that they find. It is 0 if copies weigh as much as clients.
    It assumes independent flows, and so counts only for reads (``ClientLoad.read_ratio``).
    """
    if lost_ratio <= 0:
        return 0.0
    clients = copies.clients[leg.own_link]
    odds = lost_ratio / (1 - lost_ratio)
    long_inverse = 2 * _count_arrivals(copies, leg, round_ns) / (odds * odds)
    short_inverse = _count_transfers(copies, leg) * clients.copy_weight / lost_ratio
    return clients.read_ratio * max(0.0, 1 - clients.copy_weight) / (long_inverse + short_inverse)


def _estimate_with_bursts(copies: Copies, copy: Copy, source: int, between_ns: float) -> tuple[float, float]:
    """Return the mean time of the flow from ``source``, if it would take ``between_ns`` at its rate between bursts.

    The second value is the relative standard deviation of that time, by the bursts at the source.
    """
    source_time, source_loss, source_position = _find_worst_bursts(copies, copy, source, between_ns)
    target_time, target_loss, target_position = _find_worst_bursts(copies, copy, TARGET, between_ns)
    source_leg = _get_leg(copies, copy, source_position)
    target_leg = _get_leg(copies, copy, target_position)
    # While both sides have a burst, only the larger loss counts.
    overlap = source_time * target_time * min(source_loss, target_loss)
    left_ratio = 1 - source_time * source_loss - target_time * target_loss + overlap
    round_ns = between_ns / left_ratio / max(1.0, copy.rounds)
    excess_ratio = _estimate_excess_ratio(copies, source_leg, source_time * source_loss, round_ns)
    excess_ratio += _estimate_excess_ratio(copies, target_leg, target_time * target_loss, round_ns)
    # The clients' flows that it meets are a Poisson count.
    meetings = max(1.0, _count_arrivals(copies, source_leg, round_ns))
    # Near saturation, the time in a processor-sharing queue is exponential: its deviation equals its mean.
    deviation_ratio = min(1.0, source_time * source_loss / left_ratio / math.sqrt(meetings))
    return between_ns / left_ratio * (1 + excess_ratio), deviation_ratio


def _estimate_beside_flows_ns(copies: Copies, copy: Copy, source: int, unloaded_ns: float) -> float:
    """Return the time of the flow from ``source`` beside the flows of clients. It takes ``unloaded_ns`` without them."""
    source_time, source_loss, _ = _find_worst_bursts(copies, copy, source, unloaded_ns)
    target_time, target_loss, _ = _find_worst_bursts(copies, copy, TARGET, unloaded_ns)
    if not source_loss and not target_loss:
        return unloaded_ns
    # Between its bursts, it takes what its rivals leave while they have a burst on their other side.
    between_ns = float(copy.min_ns)
    for position in range(copy.read_leg_count):
        leg = _get_leg(copies, copy, position)
        if leg.side in (source, TARGET):
            rivals_loss = source_time * source_loss if leg.side == TARGET else target_time * target_loss
            # On the way to the target, the other reads of the same rebuild are rivals too.
            flows = _count_transfers(copies, leg) * (count_bits(copy.source_mask) if leg.side == TARGET else 1)
            freed_ratio = rivals_loss * (1 - 1 / flows)
            between_ns = max(between_ns, compute_fair_ns(copies, leg) * (1 - freed_ratio))
    flow_ns, deviation_ratio = _estimate_with_bursts(copies, copy, source, between_ns)
    # A rebuild waits for the last of its k flows, which is up to (k - 1) / sqrt(2 k - 1) standard deviations late
    # (Hartley and David, Ann. Math. Statist. 1954).
    sources = count_bits(copy.source_mask)
    copy.present_late_ratio = deviation_ratio * (sources - 1) / math.sqrt(2 * sources - 1)
    return flow_ns


@inlined
def _add_use(copies: Copies, leg: Leg, flow_ns: float) -> float:
    """Count a leg whose flow takes ``flow_ns`` in the use of its disk, and return that use. Its rivals may be faster."""
    link = copies.links[leg.link]
    at_same_rate = compute_fair_ns(copies, leg) / flow_ns
    link.use -= leg.streams * leg.use
    leg.use = min(1.0, at_same_rate) / _count_transfers(copies, leg)
    link.use += leg.streams * leg.use
    return max(at_same_rate, leg.use + (link.use - leg.use) / link.members * copies.progress.transfer_ratio)


def estimate_message_wait_ns(copies: Copies, copy: Copy) -> float:
    """Return how long the messages of a copy wait for flows of clients, if all NICs are as busy as those of its legs."""
    total_ns = 0.0
    nics = 0
    for position in range(copy.read_leg_count):
        total_ns += copies.clients[_get_leg(copies, copy, position).own_link].message_wait_ns
        nics += int(_get_leg(copies, copy, position).link_kind == NIC_LINK)
    return _NIC_CROSSINGS * total_ns / max(1, nics)


def estimate_stalls(copies: Copies, copy: Copy) -> None:
    """Set the present stretches and ``present_late_ratio`` of a copy, from the clients and rivals on its reading legs."""
    copy.present_late_ratio = 0.0
    source = TARGET
    source_ns = 0.0
    slowest_leg_ns = float(copy.min_ns)
    for position in range(copy.read_leg_count):
        leg = _get_leg(copies, copy, position)
        leg_ns = compute_fair_ns(copies, leg) / copies.links[leg.link].available_ratio
        slowest_leg_ns = max(slowest_leg_ns, leg_ns)
        if leg.side != TARGET and leg_ns > source_ns:
            source = leg.side
            source_ns = leg_ns
    unloaded_ns = float(copy.min_ns)
    for position in range(copy.read_leg_count):
        if _get_leg(copies, copy, position).side in (source, TARGET):
            unloaded_ns = max(unloaded_ns, compute_fair_ns(copies, _get_leg(copies, copy, position)))
    copy.stalled_ratio = 0.0
    copy.owed_ratio = 1.0
    disks_ns = 0.0
    for position in range(copy.read_leg_count):
        leg = _get_leg(copies, copy, position)
        clients = copies.clients[leg.own_link]
        if clients.queue_ratio > _MIN_SHARE:
            use = _add_use(copies, leg, unloaded_ns)
            if leg.side in (source, TARGET):
                add_stall(copy, clients, min(MAX_SHARE, use + clients.flow_ratio))
                disks_ns += compute_fair_ns(copies, leg) / copies.links[leg.link].available_ratio
    flow_ns = _estimate_beside_flows_ns(copies, copy, source, unloaded_ns)
    stalled_ns = flow_ns / max(1 - copy.stalled_ratio, copy.owed_ratio)
    # A pipeline is no slower than its stages in turn: reading the copy, sending it, and writing it.
    copy.present_stretch = max(1.0, min(stalled_ns, disks_ns + flow_ns) / slowest_leg_ns)
    # What rivals leave is of no use above the rate limit, at which the copy cannot make up for the bursts.
    limited_ns, _ = _estimate_with_bursts(copies, copy, source, float(copy.min_ns))
    added_stretch = max(0.0, limited_ns / copy.min_ns - copy.present_stretch)
    read_ratio = copies.clients[_get_leg(copies, copy, 0).own_link].read_ratio
    copy.present_limit_stretch = copy.present_stretch + read_ratio * added_stretch
