"""Fair sharing of disks and links among copies: each link is a processor-sharing queue.

The streams of a link advance at equal rates, so one virtual clock per link, which counts the bytes of a stream, gives the
progress of all (Parekh and Gallager, IEEE/ACM Trans. Netw. 1993). Legs end in the order of a sorted list. A copy that
starts thus delays the others without touching them; each finds out when it is due. The speed of the clock follows the
link's capacity, the share of the clients, and the seeks between the streams of a disk.

A pool of m equal links with n streams at random carries n / (n + m - 1) of its capacity (the balanced closed network;
Zahorjan et al., CACM 25(2), 1982). A single link is the case m = 1.

A leg is added when its copy is dispatched, so the links run ahead of the loop's clock by ``CopySettings.lead_ns``.
"""

from feitian_sim.hardware.disk.timing import compute_work_slowdown
from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.copies.state import Leg, Link
from feitian_sim.pangu.record import Rows

#: Legs that are visited for the estimate of one leg's end.
_MAX_WALK = 16
#: Legs that a shortcut skips: about the square root of the legs on the busy uplink of a rack.
_SHORTCUT_LEGS = 16
#: The duration of work on a link without capacity: 9 years, so that sums of times stay within 64 bits.
STALLED_NS = 1 << 58


@inlined
def compute_duration_ns(size_bytes: float, bytes_per_ns: float) -> int:
    """Return the time for ``size_bytes``, at most :data:`STALLED_NS`."""
    if size_bytes >= bytes_per_ns * STALLED_NS:
        return STALLED_NS
    return int(size_bytes / bytes_per_ns)


@inlined
def _compute_stream_rate(link: Link, streams: float, seek_streams: float, seeking_streams: float) -> float:
    """Return the bytes per ns of each of ``streams``, which must be positive."""
    sharers = streams + link.members - 1
    if not link.stream_seek_ns:
        return link.rate / sharers
    on_same_disk = seek_streams * sharers / (streams * link.members)
    return link.rate / (sharers * compute_work_slowdown(on_same_disk, link.stream_seek_ns, 1 - seeking_streams / streams))


@inlined
def _advance(link: Link, until_ns: int, served_bytes: float) -> None:
    """Move the clocks of a link with active legs."""
    moving_streams = link.streams - link.stalled_streams
    link.busy_ns += (until_ns - link.updated_ns) * link.time_ratio * moving_streams / (link.streams + link.members - 1)
    link.updated_ns = until_ns
    link.virtual_bytes += served_bytes
    link.backlog_bytes -= served_bytes * link.streams


@inlined
def _remove(link: Link, leg: Leg) -> None:
    link.leg_count -= 1
    link.streams -= leg.streams
    link.stalled_streams -= leg.streams - leg.streams / leg.stretch
    link.seek_streams -= leg.seek_streams
    link.seeking_streams -= leg.streams * leg.seek_ratio
    if link.leg_count:
        link.stream_rate = _compute_stream_rate(link, link.streams, link.seek_streams, link.seeking_streams)


def serve_link(link: Link, legs: Rows[Leg], until_ns: int) -> None:
    """Set ``end_ns`` of the legs that end by ``until_ns``. Further calls for earlier times change no result."""
    while link.leg_count:
        leg = legs[link.first]
        left_bytes = max(0.0, leg.virtual_end_bytes - link.virtual_bytes)
        end_ns = link.updated_ns + compute_duration_ns(left_bytes, link.stream_rate)
        if end_ns > until_ns or not link.stream_rate:
            return
        _advance(link, end_ns, left_bytes)
        leg.end_ns = end_ns
        link.first = leg.after
        _remove(link, leg)


@inlined
def _synchronize(link: Link, legs: Rows[Leg], now_ns: int) -> None:
    """Bring a link up to ``now_ns``, before a change of its speed."""
    serve_link(link, legs, now_ns)
    if link.leg_count:
        _advance(link, now_ns, (now_ns - link.updated_ns) * link.stream_rate)


def set_rate(link: Link, legs: Rows[Leg], now_ns: int) -> None:
    """Let a link's ``capacity`` and ``available_ratio`` apply from ``now_ns`` on. Its legs keep their bytes."""
    _synchronize(link, legs, now_ns)
    link.rate = link.capacity * link.available_ratio
    link.time_ratio = link.available_ratio if link.capacity > 0 else 0.0
    if link.leg_count:
        link.stream_rate = _compute_stream_rate(link, link.streams, link.seek_streams, link.seeking_streams)


def _find_successor(link: Link, legs: Rows[Leg], leg: Leg) -> int:
    """Return the first active leg that ends after ``leg``, or -1. A long search leaves shortcuts for the next ones."""
    end_bytes = leg.virtual_end_bytes
    if not link.leg_count or legs[link.last].virtual_end_bytes <= end_bytes:
        return -1
    successor = link.last
    anchor = successor
    steps = 0
    while successor != link.first and legs[legs[successor].before].virtual_end_bytes > end_bytes:
        current = legs[successor]
        far = legs[current.shortcut]
        if far.link == leg.link and not far.end_ns and end_bytes < far.virtual_end_bytes < current.virtual_end_bytes:
            successor = current.shortcut
        else:
            successor = current.before
            steps += 1
            if steps < _SHORTCUT_LEGS:
                continue
            legs[anchor].shortcut = successor
        anchor = successor
        steps = 0
    return successor


def add_leg(link: Link, legs: Rows[Leg], number: int, start_ns: int) -> None:
    """Start leg ``number``, whose work and streams are set. Legs must be added in the order of their starts."""
    _insert_leg(link, legs, number, start_ns, legs[number].work_bytes)


def _insert_leg(link: Link, legs: Rows[Leg], number: int, start_ns: int, left_bytes: float) -> None:
    """Put a leg on its link, where each of its streams has ``left_bytes`` to move."""
    set_rate(link, legs, start_ns)
    if not link.leg_count:
        link.updated_ns = start_ns
        link.virtual_bytes = 0.0
        link.backlog_bytes = 0.0
        link.stalled_streams = 0.0
        link.seeking_streams = 0.0
    leg = legs[number]
    leg.end_ns = 0
    leg.virtual_end_bytes = link.virtual_bytes + leg.stretch * left_bytes
    after = _find_successor(link, legs, leg)
    before = link.last if after < 0 else legs[after].before
    leg.before = before
    leg.after = after
    if link.leg_count and after != link.first:
        legs[before].after = number
    else:
        link.first = number
    if after >= 0:
        legs[after].before = number
    else:
        link.last = number
    link.leg_count += 1
    link.streams += leg.streams
    link.stalled_streams += leg.streams - leg.streams / leg.stretch
    link.seek_streams += leg.seek_streams
    link.seeking_streams += leg.streams * leg.seek_ratio
    link.backlog_bytes += leg.stretch * left_bytes * leg.streams
    link.stream_rate = _compute_stream_rate(link, link.streams, link.seek_streams, link.seeking_streams)


def cancel_leg(link: Link, legs: Rows[Leg], number: int, now_ns: int) -> None:
    """Remove a leg from its link, unless it has ended by ``now_ns``."""
    leg = legs[number]
    _synchronize(link, legs, now_ns)
    if leg.end_ns:
        return
    if link.first == number:
        link.first = leg.after
    else:
        legs[leg.before].after = leg.after
    if leg.after >= 0:
        legs[leg.after].before = leg.before
    else:
        link.last = leg.before
    link.backlog_bytes -= (leg.virtual_end_bytes - link.virtual_bytes) * leg.streams
    # No search takes a shortcut to it any more.
    leg.virtual_end_bytes = 0.0
    _remove(link, leg)


def stretch_leg(link: Link, legs: Rows[Leg], number: int, now_ns: int, stretch: float) -> None:
    """Set the ``stretch`` of a leg for the bytes that it has left at ``now_ns``, if it has any."""
    leg = legs[number]
    _synchronize(link, legs, now_ns)
    if leg.end_ns:
        return
    left_bytes = max(0.0, leg.virtual_end_bytes - link.virtual_bytes) / leg.stretch
    cancel_leg(link, legs, number, now_ns)
    leg.stretch = stretch
    _insert_leg(link, legs, number, now_ns, left_bytes)


def measure_served_ratio(link: Link, legs: Rows[Leg], number: int, now_ns: int) -> float:
    """Return the share of a leg's bytes that its link has served by ``now_ns``."""
    leg = legs[number]
    serve_link(link, legs, now_ns)
    if leg.end_ns:
        return 1.0
    virtual_bytes = link.virtual_bytes + (now_ns - link.updated_ns) * link.stream_rate
    return max(0.0, 1.0 - (leg.virtual_end_bytes - virtual_bytes) / (leg.stretch * leg.work_bytes))


def estimate_end_ns(link: Link, legs: Rows[Leg], number: int, now_ns: int) -> int:
    """Return when a leg ends if nothing changes after ``now_ns``; an earlier time if it is deep in a long list."""
    leg = legs[number]
    if not leg.end_ns:
        serve_link(link, legs, now_ns)
    if leg.end_ns:
        return leg.end_ns
    if not link.stream_rate:
        return now_ns + STALLED_NS
    left_bytes = leg.virtual_end_bytes - link.virtual_bytes
    # Without seeks, the last leg ends after all the work.
    drained_ns = link.updated_ns + compute_duration_ns(link.backlog_bytes + (link.members - 1) * left_bytes, link.rate)
    if leg.after < 0 and link.leg_count > 1 and not link.stream_seek_ns:
        return max(now_ns + 1, drained_ns)
    end_ns = link.updated_ns
    virtual_bytes = link.virtual_bytes
    streams = link.streams
    seek_streams = link.seek_streams
    seeking_streams = link.seeking_streams
    stream_rate = link.stream_rate
    earlier = legs[link.first]
    for _ in range(_MAX_WALK):
        end_ns += compute_duration_ns(max(0.0, earlier.virtual_end_bytes - virtual_bytes), stream_rate)
        virtual_bytes = earlier.virtual_end_bytes
        if virtual_bytes >= leg.virtual_end_bytes or end_ns - now_ns >= STALLED_NS:
            return min(end_ns, now_ns + STALLED_NS)
        streams -= earlier.streams
        seek_streams -= earlier.seek_streams
        seeking_streams -= earlier.streams * earlier.seek_ratio
        stream_rate = _compute_stream_rate(link, streams, seek_streams, seeking_streams)
        earlier = legs[earlier.after]
    if leg.after < 0:
        return max(end_ns, drained_ns)
    # Evenly staggered legs leave half of them active on average. A quarter is safely early.
    sharers = max(leg.streams, streams / 4) + link.members - 1
    end_ns_if_staggered = end_ns + compute_duration_ns((leg.virtual_end_bytes - virtual_bytes) * sharers, link.rate)
    return max(end_ns, min(drained_ns, end_ns_if_staggered))
