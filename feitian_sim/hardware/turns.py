"""The rules by which small requests and bulk transfers take turns on a link, as :mod:`.sharing` describes them.

Both models call these functions. The explicit one passes its objects, and the batched one its records, in compiled code.
"""

from typing import Protocol

from feitian_sim.kernel.jit.compiled import inlined

#: Utilisation at which a link counts as saturated; below 1 because rates are rounded.
FULL = 0.999
#: ``left_ns`` while the head has not left the data of the present bulk transfers.
NOT_LEFT_NS = -(1 << 62)
#: The longest time that a slowdown can make of another: 36 years. Sums of such times fit into 64 bits.
_MAX_STRETCHED_NS = float(1 << 60)
#: Linux sizes a TCP segment for about a millisecond at its rate, and to at least two packets (``tcp_tso_autosize``).
_SEGMENT_NS = 1_000_000
_MIN_SEGMENT_BYTES = 2 * 1448


class TurnState(Protocol):
    """How small requests and bulk transfers alternate on one link."""

    has_classes: bool
    #: The share of the link that bulk transfers use, and the time of one of their pieces.
    use: float
    piece_ns: int
    #: The deficit that bulk transfers gain for each nanosecond of a small request of weight 1.
    deficit_ratio: float
    #: Time that small requests took from the bulk transfers, and have not given back yet.
    deficit_ns: float
    #: Small requests: the time that they were served in all, when the last of them ends, and how long it takes.
    served_ns: int
    until_ns: int
    last_ns: int
    #: When the first piece started, by :func:`read_bulk_clock_ns`.
    first_piece_ns: int
    #: When a disk's head last left the data of the bulk transfers, by the same clock, and the time before. That clock is
    #: set back by the time of the head's return, so it reaches this value again when the next piece starts.
    left_ns: int
    left_before_ns: int
    #: The positioning that the last small request has caused the bulk transfers.
    resumed_ns: int


class StallState(Protocol):
    """The stalls of one bulk transfer."""

    #: The time of the last stall.
    stall_at_ns: int
    #: As of then: the stalls that the guarantee still allows, and those that the time passed has not yet covered.
    stall_credit_ns: int
    stall_pending_ns: int
    #: The largest buffer on the links that have stalled it.
    stall_buffer_ns: int


@inlined
def limit_segment_bytes(piece_bytes: float, bytes_per_ns: float) -> float:
    """Return the size of a piece on a network link of that capacity: ``piece_bytes``, or less if the link is slow."""
    return min(float(piece_bytes), max(float(_MIN_SEGMENT_BYTES), bytes_per_ns * _SEGMENT_NS))


@inlined
def read_bulk_clock_ns(turns: TurnState, at_ns: int) -> int:
    """Return the link time that was available to bulk transfers up to ``at_ns``."""
    bulk_ns = at_ns - turns.served_ns
    if turns.until_ns <= at_ns:
        # While the head returns, the next piece has started.
        return bulk_ns if bulk_ns > turns.left_ns else turns.left_ns + (at_ns > turns.until_ns)
    bulk_ns += turns.resumed_ns
    if turns.until_ns - at_ns > turns.last_ns:
        # The last small request still waits for a piece.
        return max(bulk_ns + turns.last_ns, turns.left_before_ns + 1)
    return max(bulk_ns + turns.until_ns - at_ns, turns.left_ns)


@inlined
def compute_wait(turns: TurnState, bulk_ns: int, start_ns: int, transfer_count: int) -> tuple[int, float]:
    """Return how long a small request waits for pieces, and the deficit of the bulk transfers after that wait.

    It arrived when :func:`read_bulk_clock_ns` was ``bulk_ns``, and is first in its queue at ``start_ns``.
    """
    piece_ns = turns.piece_ns
    is_saturated = turns.use >= FULL
    period_ns = piece_ns if is_saturated else int(piece_ns / turns.use)
    phase_ns = (bulk_ns - turns.first_piece_ns) % period_ns
    if is_saturated and not turns.has_classes:
        due_ns = bulk_ns + transfer_count * piece_ns - phase_ns
    else:
        due_ns = bulk_ns + piece_ns - phase_ns if 0 < phase_ns < piece_ns else bulk_ns
    clock_ns = start_ns - turns.served_ns
    wait_ns = due_ns - clock_ns if due_ns > clock_ns and due_ns > turns.left_ns + 1 else 0
    idle_ns = start_ns - turns.until_ns if start_ns > turns.until_ns else 0
    deficit_ns = turns.deficit_ns - idle_ns - wait_ns
    if deficit_ns < 0.0 or not turns.has_classes:
        return wait_ns, 0.0
    if deficit_ns >= piece_ns:
        return_ns = max(0, turns.left_ns - clock_ns - wait_ns)
        if deficit_ns >= return_ns + piece_ns:
            owed_ns = return_ns + int((deficit_ns - return_ns) / piece_ns) * piece_ns
            wait_ns += owed_ns
            deficit_ns -= owed_ns
    return wait_ns, deficit_ns


@inlined
def take_turn(
    turns: TurnState,
    bulk_ns: int,
    start_ns: int,
    transfer_count: int,
    service_ns: int,
    resume_ns: int,
    weight: float,
    end_ns: int,
) -> int:
    """Record a small request, and return its wait. The first arguments are those of :func:`compute_wait`.

    ``resume_ns``: the time that bulk transfers need to resume if it interrupts them. ``weight``: that of its class.
    ``end_ns``: when the last bulk transfer ends. A request that starts then or later takes no time from them.
    """
    wait_ns, deficit_ns = compute_wait(turns, bulk_ns, start_ns, transfer_count)
    turns.resumed_ns = 0
    if start_ns + wait_ns >= end_ns:
        turns.deficit_ns = 0.0
        return max(0, end_ns - start_ns)
    turns.deficit_ns = deficit_ns + service_ns * turns.deficit_ratio / weight
    turns.left_before_ns = turns.left_ns
    if resume_ns:
        period_ns = turns.piece_ns if turns.use >= FULL else int(turns.piece_ns / turns.use)
        clock_ns = start_ns + wait_ns - turns.served_ns
        if clock_ns > turns.left_ns + (turns.first_piece_ns - turns.left_ns) % period_ns:
            # A piece has been served since the head last left.
            turns.left_ns = clock_ns
            turns.resumed_ns = resume_ns
    turns.served_ns += service_ns + turns.resumed_ns
    turns.last_ns = service_ns
    turns.until_ns = start_ns + wait_ns + service_ns
    return wait_ns


@inlined
def rescale_time(time_ns: int, now_ns: int, ratio: float) -> int:
    """Return when work that would end at ``time_ns`` ends, if from ``now_ns`` on it takes ``ratio`` times as long."""
    if time_ns <= now_ns:
        return time_ns
    return now_ns + int(min((time_ns - now_ns) * ratio, _MAX_STRETCHED_NS))


@inlined
def rescale_turns(turns: TurnState, now_ns: int, ratio: float) -> None:
    """Let the rest of the last request, and the time owed to bulk transfers, take ``ratio`` times as long.

    :func:`read_bulk_clock_ns` keeps its present value, so the readings of waiting requests stay valid.
    """
    clock_ns = read_bulk_clock_ns(turns, now_ns)
    charged_ahead_ns = clock_ns - (now_ns - turns.served_ns)
    turns.served_ns += rescale_time(charged_ahead_ns, 0, ratio) - charged_ahead_ns
    # The next request takes the idle time since the last one off the deficit.
    idle_ns = max(0, now_ns - turns.until_ns)
    turns.deficit_ns = idle_ns + max(0.0, turns.deficit_ns - idle_ns) * ratio
    turns.until_ns = rescale_time(turns.until_ns, now_ns, ratio)
    turns.last_ns = rescale_time(turns.last_ns, 0, ratio)
    turns.resumed_ns = rescale_time(turns.resumed_ns, 0, ratio)
    turns.left_ns = rescale_time(turns.left_ns, clock_ns, ratio)


@inlined
def compute_stage_slowdown(stalled_ns: int, elapsed_ns: int) -> float:
    """Return by which factor a disk alone would slow a transfer that it has stalled for this part of ``elapsed_ns``."""
    return max(1, elapsed_ns) / max(1, elapsed_ns - stalled_ns)


@inlined
def compute_pipeline_guarantee(class_guarantee: float, stage_slowdowns: float) -> float:
    """Return the share of its rate that a transfer keeps, however many disks stall it.

    ``class_guarantee``: the lowest share that one of these disks guarantees to its class. Links in series guarantee the
    lowest of their rates (Stiliadis and Varma, "Latency-rate servers", IEEE/ACM Trans. Netw. 1998).
    ``stage_slowdowns``: the sum of :func:`compute_stage_slowdown` over these disks. A pipeline is no slower than its
    stages in turn, which are each of these disks, and the rest of its path.
    """
    return max(class_guarantee, 1.0 / (1.0 + stage_slowdowns))


@inlined
def grant_stall(
    stalls: StallState, duration_ns: int, until_ns: int, guarantee: float, buffer_ns: int, has_several_links: bool
) -> int:
    """Return how much applies of a stall that ends at ``until_ns``; ``guarantee`` is the share of the rate to keep.

    That share (:func:`compute_pipeline_guarantee`) counts from the start of the transfer. And in no interval does a
    transfer stall for longer than that interval. Both hold to within its buffer. Stalls by a single link are never cut:
    that link keeps its own guarantee.
    """
    buffer_ns = max(stalls.stall_buffer_ns, buffer_ns)
    stalls.stall_buffer_ns = buffer_ns
    passed_ns = max(0, until_ns - stalls.stall_at_ns)
    stalls.stall_at_ns += passed_ns
    credit_ns = stalls.stall_credit_ns + int(passed_ns * (1.0 - guarantee))
    pending_ns = stalls.stall_pending_ns - passed_ns
    if has_several_links:
        duration_ns = min(duration_ns, buffer_ns + credit_ns, buffer_ns - pending_ns)
    stalls.stall_credit_ns = max(-buffer_ns, credit_ns - duration_ns)
    stalls.stall_pending_ns = max(0, min(buffer_ns, pending_ns + duration_ns))
    return duration_ns
