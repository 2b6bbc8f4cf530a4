"""The life of a request, and the event loop.

A read locates its file, unless that is cached, and transfers chunk after chunk. A write has the master allocate each
chunk and lease it to its primary, transfers it, and at the end has the last chunk sealed. A striped file is
transferred stripe after stripe, with the pieces of each in parallel; the master allocates and commits each new stripe.

With ``via_primary``, a write and a striped read take two stages in each step. One leg, the *relay*, moves the data
between the client and the primary, and one leg for each piece between the primary and its disk.
"""

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.jit.compiled import compiled, inlined, prefetch
from feitian_sim.pangu.batched.requests.choice import (
    choose_nearest,
    choose_to_read,
    choose_to_write,
    draw_silent_server,
    find_location,
    get_listed_server,
    note_lookup,
    use_cache,
    waits_for_group,
)
from feitian_sim.pangu.batched.requests.clients import take_request, think
from feitian_sim.pangu.batched.requests.disks import serve_disk
from feitian_sim.pangu.batched.requests.legs import block, continue_leg, start_leg
from feitian_sim.pangu.batched.requests.links import call_ns, queue_call, queue_message, share_links
from feitian_sim.pangu.batched.requests.master_log import (
    advance_log,
    append_record,
    await_log,
    charge_lookup,
    compute_lookup_wait_ns,
    continue_log_leg,
    pop_committed,
)
from feitian_sim.pangu.batched.requests.state import (
    ALLOCATE,
    BACKING_OFF,
    CALL_FAILED,
    DEGRADED,
    DROPPED,
    FINISH,
    FULL,
    LEASE,
    LOCATE,
    NEVER,
    NEXT_DRAW,
    NO_ROOM,
    OK,
    SEAL,
    THINKING,
    TIMED_OUT,
    TRANSFER,
    UNAVAILABLE,
    Arrival,
    Leg,
    Progress,
    Request,
    Traffic,
)
from feitian_sim.pangu.batched.requests.timers import allocate_leg, compute_age_ns, derive_draw, free_leg, pop_timer, wait
from feitian_sim.pangu.batched.table.pieces import (
    compute_piece_bytes,
    count_bits,
    find_primary,
    get_data_count,
    group_width,
)
from feitian_sim.pangu.batched.table.state import READABLE, Table
from feitian_sim.pangu.content.stripe_units import count_bytes_before
from feitian_sim.pangu.record import Rows

#: The rows of the table are prefetched this many arrivals ahead.
_AHEAD = 8


@inlined
def _stretch_ns(progress: Progress) -> int:
    """Return the real time that the present one stands for, when the window is stretched over its whole segment."""
    return progress.segment_start_ns + int((progress.now_ns - progress.window_start_ns) * progress.weight)


@inlined
def _log(
    traffic: Traffic, load: int, outcome: int, start_ns: int, latency_ns: int, size_bytes: int, weight: float
) -> None:
    ending = traffic.endings[traffic.progress.endings]
    traffic.progress.endings += 1
    ending.load = load
    ending.outcome = outcome
    # The calls of a last request may outlast the run.
    ending.start_ns = max(0, min(start_ns, traffic.settings.duration_ns - latency_ns))
    ending.latency_ns = latency_ns
    ending.size_bytes = size_bytes
    ending.weight = weight


@inlined
def _admit(traffic: Traffic, arrival: Arrival) -> int:
    """Turn an arrival into a request and return that, or -1 if too many of its load are in flight."""
    load = traffic.loads[arrival.load]
    if load.in_flight >= load.max_in_flight:
        _log(traffic, arrival.load, DROPPED, _stretch_ns(traffic.progress), 0, 0, traffic.progress.weight)
        return -1
    load.in_flight += 1
    traffic.progress.free_requests -= 1
    request: Request = traffic.requests[traffic.free_requests[traffic.progress.free_requests]]
    request.start_ns = arrival.start_ns
    request.real_start_ns = _stretch_ns(traffic.progress)
    request.load = arrival.load
    request.client = arrival.client
    request.file = arrival.file
    request.chunk = arrival.chunk
    request.offset_bytes = arrival.offset_bytes
    request.size_bytes = arrival.size_bytes
    request.left_bytes = arrival.size_bytes
    request.age_bytes = arrival.age_bytes
    request.worker = arrival.worker
    request.think_ns = arrival.think_ns
    request.failed_pieces = 0
    request.read_pieces = 0
    request.is_at_primary = False
    request.replied_ns = 0
    request.setback = 0
    request.failures = 0
    request.excluded_server = -1
    request.skipped_ns = 0
    request.draw = arrival.draw
    request.first_draw = arrival.draw
    request.outcome = OK
    request.extra_ns = 0
    request.credit_ns = 0
    request.weight = 0.0
    request.backoff_ns = traffic.settings.first_backoff_ns
    request.located_ns = NEVER
    request.phase = ALLOCATE if load.is_write else TRANSFER if use_cache(traffic, request) else LOCATE
    return request.number


@inlined
def _finish(traffic: Traffic, request: Request, outcome: int) -> None:
    load = request.load
    weight = request.weight or traffic.progress.weight
    latency_ns = compute_age_ns(traffic.progress, request)
    if latency_ns > traffic.settings.deadline_ns:
        # Its client gave up while it was waiting for a disk.
        latency_ns = traffic.settings.deadline_ns
        outcome = TIMED_OUT if outcome <= DEGRADED else outcome
    # A request belongs to the segment whose weight it has: that of its start if it has waited for a timer, else this one.
    start_ns = request.real_start_ns
    if not request.weight:
        start_ns = _stretch_ns(traffic.progress) - (traffic.progress.now_ns - request.start_ns)
    _log(traffic, load, outcome, start_ns, latency_ns, request.size_bytes, weight)
    traffic.loads[load].in_flight -= 1
    end_ns = traffic.progress.now_ns + max(0, request.extra_ns - request.skipped_ns)
    traffic.loads[load].last_end_ns = max(traffic.loads[load].last_end_ns, end_ns)
    if traffic.loads[load].deletes and outcome == OK:
        append_record(traffic)
    if traffic.loads[load].is_closed:
        traffic.loads[load].ended += 1
        # The client also waits for the latency that is not on the clock. Instant errors must not stop the clock.
        pause_ns = max(0, request.extra_ns - request.skipped_ns) + max(request.think_ns, 0 if latency_ns else SECOND)
        think(traffic, load, request.worker, traffic.progress.now_ns + pause_ns)
    request.load = -1
    traffic.free_requests[traffic.progress.free_requests] = request.number
    traffic.progress.free_requests += 1


def _call_master(table: Table, traffic: Traffic, request: Request) -> bool:
    """Perform the master's part of a request's phase, and enter the next. Return whether the request has to wait."""
    phase = request.phase
    peer = request.client
    request.phase = LEASE if phase == ALLOCATE else TRANSFER
    if phase == SEAL:
        request.phase = ALLOCATE if request.left_bytes else FINISH
    elif phase == LEASE:
        server, caller = draw_silent_server(table, traffic, request)
        if server >= 0:
            request.excluded_server = -1 if traffic.settings.avoid_ns else server
            leg = allocate_leg(traffic, request.number)
            leg.server = server
            leg.is_write = True
            block(traffic, leg, caller)
            return True
        if get_data_count(table) > 1:
            # A stripe has no primary.
            return False
        peer = max(0, get_listed_server(table, traffic, request, request.chunk // get_data_count(table), piece=0))
    charge_lookup(traffic, peer)
    # The messages between two machines stay in order, so the call does not overtake their data.
    alone_ns = call_ns(traffic, peer, traffic.log.leader, request.draw + 2 + phase, has_data=False)
    request.extra_ns += compute_lookup_wait_ns(traffic, request, alone_ns)
    request.extra_ns += max(alone_ns, traffic.machines[peer].master_free_ns - traffic.progress.now_ns)
    request.extra_ns += queue_call(traffic, peer, traffic.log.leader)
    if phase == LOCATE:
        note_lookup(traffic, request)
    return await_log(traffic, request, appends=phase in (ALLOCATE, SEAL))


def _back_off(traffic: Traffic, request: Request) -> bool:
    """Pause a request before it asks the master again. Return False if its deadline leaves no time for that."""
    request.draw = derive_draw(request.draw, NEXT_DRAW)
    delay_ns = int(request.backoff_ns * (0.5 + request.draw / (1 << 31)))
    if compute_age_ns(traffic.progress, request) + delay_ns >= traffic.settings.deadline_ns:
        return False
    request.backoff_ns = min(2 * request.backoff_ns, traffic.settings.max_backoff_ns)
    request.phase = ALLOCATE if traffic.loads[request.load].is_write else LOCATE
    request.located_ns = NEVER
    leg = allocate_leg(traffic, request.number)
    leg.state = BACKING_OFF
    wait(traffic, leg, delay_ns)
    return True


def _find_units(request: Request, piece: int, data_pieces: int, unit_bytes: int) -> tuple[int, int]:
    """Return the range of offsets in a data piece that a step covers, if the pieces take units in turn."""
    start = request.stripe_offset_bytes
    return (
        count_bytes_before(start, piece, request.stripe_bytes, data_pieces, unit_bytes),
        count_bytes_before(start + request.step_bytes, piece, request.stripe_bytes, data_pieces, unit_bytes),
    )


@inlined
def _plan_step(table: Table, traffic: Traffic, request: Request, group: int, own: int) -> None:
    """Set the bytes and the data chunks of a request's next step, which starts in chunk ``own`` of ``group``."""
    load = traffic.loads[request.load]
    offset_bytes = request.offset_bytes
    max_bytes = min(request.left_bytes, load.max_step_bytes)
    request.step_bytes = 0
    request.wanted_pieces = 0
    for piece in range(own, get_data_count(table) if load.is_striped else own + 1):
        part_bytes = min(max_bytes - request.step_bytes, int(table.lengths[group, piece]) - offset_bytes)
        request.wanted_pieces |= int(part_bytes > 0) << piece
        request.step_bytes = request.step_bytes + part_bytes
        offset_bytes = 0
    if not load.unit_bytes:
        return
    request.stripe_bytes = 0
    request.stripe_offset_bytes = request.offset_bytes
    for piece in range(get_data_count(table)):
        request.stripe_bytes += int(table.lengths[group, piece])
        request.stripe_offset_bytes += int(table.lengths[group, piece]) * int(piece < own)
    request.wanted_pieces = 0
    for piece in range(get_data_count(table)):
        low, high = _find_units(request, piece, get_data_count(table), load.unit_bytes)
        request.wanted_pieces |= int(low < high) << piece


@inlined
def _find_range(table: Table, request: Request, group: int, own: int, pieces: int, unit_bytes: int) -> tuple[int, int]:
    """Return the smallest range of offsets that includes the step's part of each of ``pieces``; (0, 0) for none."""
    start = request.offset_bytes
    end = request.offset_bytes + request.step_bytes
    low = NEVER
    high = 0
    if unit_bytes:
        for piece in range(get_data_count(table)):
            if pieces >> piece & 1:
                start, end = _find_units(request, piece, get_data_count(table), unit_bytes)
                low = min(low, start)
                high = max(high, end)
        return min(low, high), high
    for piece in range(own, get_data_count(table) if pieces else own):
        length = int(table.lengths[group, piece])
        if pieces >> piece & 1:
            low = min(low, start)
            high = max(high, min(end, length))
        start = 0
        end = end - length
    return min(low, high), high


@inlined
def _is_forwarded(traffic: Traffic, request: Request) -> bool:
    load = traffic.loads[request.load]
    return traffic.settings.via_primary and (load.is_write or load.is_striped)


@inlined
def _start_step(table: Table, traffic: Traffic, request: Request, group: int, own: int, pieces: int) -> None:
    load = traffic.loads[request.load]
    data_pieces = get_data_count(table)
    calls_ns = 0
    decoded = 0 if data_pieces == 1 or load.is_write else request.wanted_pieces & ~pieces & ~request.read_pieces
    caller = request.client
    is_relay = False
    is_forwarded = _is_forwarded(traffic, request)
    if is_forwarded:
        if not request.is_at_primary:
            usable = pieces if load.is_write else choose_nearest(table, traffic, request, group, request.failed_pieces)
            request.primary_piece = find_primary(table, group, usable)
        primary_disk = table.disks[group, request.primary_piece]
        # A primary that is silent calls no other server.
        is_relay = load.is_write != request.is_at_primary or table.disk_states[primary_disk] != READABLE
        if is_relay:
            pieces = 1 << request.primary_piece
        else:
            caller = int(table.server_of[primary_disk])
            request.extra_ns += 0 if load.is_write else queue_message(traffic.machines[caller], traffic.progress.now_ns)
    while pieces:
        piece = count_bits((pieces & -pieces) - 1)
        size_bytes = -(-request.step_bytes // data_pieces)
        taken = pieces if data_pieces == 1 and not is_forwarded else 1 << piece
        if is_relay:
            size_bytes = request.step_bytes
        elif data_pieces > 1 and not load.is_write:
            # Its own part and the range to decode, as one range. It may be shorter than the chunk to decode.
            start, end = _find_range(table, request, group, own, request.wanted_pieces & taken | decoded, load.unit_bytes)
            size_bytes = min(end, compute_piece_bytes(table, group, piece)) - start
        calls_ns = max(calls_ns, start_leg(table, traffic, request, group, taken, size_bytes, caller, is_relay))
        pieces ^= taken
    request.extra_ns += calls_ns + (0 if is_relay else load.step_ns)


@inlined
def _continue_request(table: Table, traffic: Traffic, request: Request) -> int:
    """Run a request until it has to wait, and return -1; or until it ends, and return its outcome."""
    while request.phase < TRANSFER and request.chunk >= 0:
        if request.phase == ALLOCATE and waits_for_group(traffic, request):
            break
        if _call_master(table, traffic, request):
            return -1
    if request.phase == FINISH:
        return DEGRADED if request.outcome == DEGRADED else OK
    if request.chunk == NO_ROOM:
        return FULL
    settings = traffic.settings
    is_write = traffic.loads[request.load].is_write
    group = request.chunk // get_data_count(table)
    own = request.chunk % get_data_count(table)
    pieces = 0
    if request.chunk >= 0 and request.phase == TRANSFER:
        _plan_step(table, traffic, request, group, own)
        if is_write:
            pieces = choose_to_write(table, request, group)
        elif request.is_at_primary:
            pieces = 1 << request.primary_piece
        else:
            pieces = choose_to_read(table, traffic, request, group)
    has_failed = request.setback == CALL_FAILED
    request.setback = 0
    request.failures += int(has_failed or not pieces)
    failure = TIMED_OUT if pieces or request.outcome == TIMED_OUT else UNAVAILABLE
    if compute_age_ns(traffic.progress, request) >= settings.deadline_ns or 0 < settings.max_attempts <= request.failures:
        return failure
    if not pieces:
        request.failed_pieces = 0
        request.read_pieces = 0
        request.is_at_primary = False
    if not pieces or (is_write and has_failed):
        return -1 if _back_off(traffic, request) else failure
    _start_step(table, traffic, request, group, own, pieces)
    return -1


@inlined
def _charge_coding(traffic: Traffic, request: Request, size_bytes: int) -> None:
    """Add the time in which a request's client codes ``size_bytes``. It waits only if all cores have work."""
    client = traffic.machines[request.client]
    work_ns = int(size_bytes / traffic.settings.coding_rate)
    client.coded_ns = max(client.coded_ns, traffic.progress.now_ns) + work_ns // client.cores
    request.extra_ns += max(work_ns, client.coded_ns - traffic.progress.now_ns)


@inlined
def _end_leg(table: Table, traffic: Traffic, leg: Leg) -> int:
    """Free a leg. Return its request if that was the last leg of a step, otherwise -1."""
    request = traffic.requests[leg.request]
    free_leg(traffic, leg)
    request.open_legs -= 1
    if request.open_legs:
        return -1
    request.extra_ns += max(0, request.replied_ns - traffic.progress.now_ns)
    request.replied_ns = 0
    if request.setback and request.is_at_primary:
        request.read_pieces = 0
    request.is_at_primary = _is_forwarded(traffic, request) and not request.is_at_primary and not request.setback
    if not request.setback and not request.is_at_primary:
        is_write = traffic.loads[request.load].is_write
        data_pieces = get_data_count(table)
        group = request.chunk // data_pieces
        chunk = request.chunk
        decoded = request.wanted_pieces & ~request.read_pieces
        if data_pieces > 1 and is_write:
            _charge_coding(traffic, request, request.step_bytes)
        elif data_pieces > 1 and decoded:
            low, high = _find_range(
                table, request, group, chunk % data_pieces, decoded, traffic.loads[request.load].unit_bytes
            )
            _charge_coding(traffic, request, (high - low) * min(data_pieces, count_bits(request.read_pieces)))
        request.left_bytes -= request.step_bytes
        request.offset_bytes += request.step_bytes
        request.read_pieces = 0
        request.backoff_ns = traffic.settings.first_backoff_ns
        request.draw = derive_draw(request.draw, NEXT_DRAW)
        while request.left_bytes and request.chunk // data_pieces == group:
            length = int(table.lengths[group, request.chunk % data_pieces])
            if request.offset_bytes < length:
                break
            request.chunk = request.chunk + 1
            request.offset_bytes = request.offset_bytes - length
        if not request.left_bytes:
            request.phase = SEAL if is_write else FINISH
        elif is_write and request.chunk // data_pieces != group:
            request.phase = SEAL if data_pieces > 1 else ALLOCATE
            request.failed_pieces = 0
        elif not is_write and request.chunk != chunk:
            request.failed_pieces = 0
    return request.number


@inlined
def _prefetch_arrivals(table: Table, traffic: Traffic, arrivals: Rows[Arrival], admitted: int) -> None:
    later = arrivals[min(admitted + _AHEAD, len(arrivals) - 1)]
    sooner = arrivals[min(admitted + 1, len(arrivals) - 1)]
    prefetch(table.disks, later.chunk // get_data_count(table))
    prefetch(table.lengths, later.chunk // get_data_count(table))
    prefetch(traffic.locations, find_location(traffic, sooner)[1])
    for piece in range(group_width(table) if sooner.chunk >= 0 and get_data_count(table) == 1 else 0):
        prefetch(traffic.disks, table.disks[sooner.chunk, piece], lines=2)
        prefetch(traffic.last_ranks, table.disks[sooner.chunk, piece])


@inlined
def _prefetch_timer(traffic: Traffic, owner: int) -> None:
    if owner < 0:
        prefetch(traffic.disks, ~owner, lines=2)
    else:
        prefetch(traffic.legs, owner, lines=4)
        prefetch(traffic.hops, owner * traffic.settings.max_hops, lines=3)
        prefetch(traffic.leg_disks, owner)


@inlined
def _handle_timer(table: Table, traffic: Traffic) -> int:
    """Advance the clock to the earliest timer and handle it. Return a request that can continue, or -1."""
    traffic.progress.now_ns = traffic.timers[0].time_ns
    owner = pop_timer(traffic)
    _prefetch_timer(traffic, traffic.timers[0].owner)
    if owner < 0:
        traffic.disks[~owner].next_due = traffic.progress.first_due_disk
        traffic.progress.first_due_disk = ~owner
    elif traffic.legs[owner].state == THINKING:
        row = take_request(traffic, traffic.legs[owner])
        return _admit(traffic, traffic.supply[row]) if row >= 0 else -1
    elif traffic.legs[owner].request < 0:
        continue_log_leg(traffic, traffic.legs[owner])
    elif continue_leg(table, traffic, traffic.legs[owner]):
        return _end_leg(table, traffic, traffic.legs[owner])
    return -1


def _estimate_advance_us(_table: Table, traffic: Traffic, arrivals: Rows[Arrival], _until_ns: int) -> float:
    supplied = [
        traffic.supply[first:end] for first, end in zip(traffic.loads["next_row"], traffic.loads["end_row"], strict=True)
    ]
    return float(sum(400 * len(rows) + int(rows["size_bytes"].sum()) // 33_000 for rows in (arrivals, *supplied)))


@compiled(_estimate_advance_us, steady=True)
def advance(table: Table, traffic: Traffic, arrivals: Rows[Arrival], until_ns: int) -> int:
    """Admit ``arrivals``, which are sorted by time, and run up to ``until_ns``.

    Returns -1, or the number of admitted arrivals if it has stopped early for lack of free rows, for a
    ``starved_load``, or because ``endings`` is full.
    """
    progress = traffic.progress
    admitted = 0
    reserve = group_width(table) + len(traffic.members)
    while min(progress.free_requests, progress.free_legs, progress.free_accesses) > reserve and progress.starved_load < 0:
        if progress.endings == len(traffic.endings):
            break
        # First the consequences of the last event. They are deferred to here so that each is compiled only once.
        if traffic.log.is_due:
            advance_log(traffic)
        while progress.first_due_disk >= 0:
            disk = traffic.disks[progress.first_due_disk]
            progress.first_due_disk = disk.next_due
            serve_disk(table, traffic, disk)
        share_links(traffic)
        request = pop_committed(traffic)
        if request < 0:
            next_ns = arrivals[admitted].start_ns if admitted < len(arrivals) else until_ns
            if progress.timers and traffic.timers[0].time_ns <= next_ns:
                request = _handle_timer(table, traffic)
            else:
                progress.now_ns = next_ns
                if admitted == len(arrivals):
                    return -1
                _prefetch_arrivals(table, traffic, arrivals, admitted)
                request = _admit(traffic, arrivals[admitted])
                admitted += 1
        outcome = _continue_request(table, traffic, traffic.requests[request]) if request >= 0 else -1
        if outcome >= 0:
            _finish(traffic, traffic.requests[request], outcome)
    return admitted
