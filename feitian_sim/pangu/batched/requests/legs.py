"""The life of a leg: its disks position, its bytes move as a flow or in a reply, and a write is synced."""

from feitian_sim.hardware.network.messages import PACKET_BYTES
from feitian_sim.kernel.jit.compiled import compiled, inlined, prefetch
from feitian_sim.pangu.batched.requests.choice import find_location, get_listed_server
from feitian_sim.pangu.batched.requests.disks import queue_sync, queue_transfer, release
from feitian_sim.pangu.batched.requests.links import (
    add_route,
    call_ns,
    count_bytes,
    find_allowed_rate,
    get_first_hop,
    link_at,
    queue_message,
    review_link,
    set_rate,
    start_flow,
    stop_flow,
    update_copies,
)
from feitian_sim.pangu.batched.requests.sharing import send_message, start_turns
from feitian_sim.pangu.batched.requests.state import (
    BACKGROUND,
    BACKING_OFF,
    BLOCKED,
    CALL_FAILED,
    COMMITTING,
    ENDING,
    FLOWING,
    ONLINE,
    POSITIONING,
    SENDING,
    TIMED_OUT,
    TIMING_OUT,
    UNLIMITED,
    WAITED,
    Leg,
    Request,
    Traffic,
)
from feitian_sim.pangu.batched.requests.timers import (
    allocate_leg,
    compute_age_ns,
    compute_caller_row,
    schedule,
    schedule_timeout,
)
from feitian_sim.pangu.batched.table.pieces import count_bits, get_data_count, group_width
from feitian_sim.pangu.batched.table.state import READABLE, Table


@inlined
def _is_inline(traffic: Traffic, leg: Leg) -> bool:
    is_small = leg.traffic_class == ONLINE and leg.size_bytes <= traffic.settings.inline_bytes
    return is_small and not leg.is_write and leg.hop_count > 0


def block(traffic: Traffic, leg: Leg, caller: int) -> None:
    """Let a leg wait for its silent server, until that answers again or the call fails."""
    delay_ns = traffic.machines[leg.server].fails_after_ns
    leg.state = BLOCKED
    schedule_timeout(traffic, leg, caller, min(delay_ns, traffic.settings.call_deadline_ns) if leg.is_write else delay_ns)


@inlined
def _choose_next_in_pipeline(table: Table, traffic: Traffic, group: int, pieces: int, zone: int) -> int:
    """Return the first of ``pieces`` in ``zone``, or else the first: a pipeline enters each zone once."""
    for piece in range(group_width(table) if pieces & pieces - 1 else 0):
        if pieces >> piece & 1 and traffic.machines[table.server_of[table.disks[group, piece]]].zone == zone:
            return piece
    return count_bits((pieces & -pieces) - 1)


@inlined
def start_leg(
    table: Table,
    traffic: Traffic,
    request: Request,
    group: int,
    pieces: int,
    size_bytes: int,
    caller: int,
    is_relay: bool,
) -> int:
    """Start to read one piece, or to write a pipeline of ``pieces``. Return the time of its calls in nanoseconds.

    The data goes to or from the machine ``caller``. A leg that ``is_relay`` ends in the memory of the piece's server.
    """
    leg = allocate_leg(traffic, request.number)
    load = traffic.loads[request.load]
    settings = traffic.settings
    first_piece = count_bits((pieces & -pieces) - 1)
    now_ns = traffic.progress.now_ns
    leg.pieces = pieces
    leg.server = get_listed_server(table, traffic, request, group, first_piece)
    leg.caller = caller
    leg.size_bytes = size_bytes
    leg.state = POSITIONING
    leg.is_write = load.is_write
    leg.traffic_class = load.traffic_class
    leg.max_rate = UNLIMITED
    leg.is_in_memory = is_relay
    left_ns = settings.deadline_ns - compute_age_ns(traffic.progress, request)
    leg.expires_ns = now_ns + min(left_ns, settings.attempt_timeout_ns or left_ns)
    first_disk = table.disks[group, first_piece]
    if table.disk_states[first_disk] != READABLE or leg.server != table.server_of[first_disk]:
        block(traffic, leg, compute_caller_row(traffic, request))
        return 0
    if size_bytes <= 0:
        leg.state = ENDING
        pieces = 0
    elif not leg.is_write and not is_relay and leg.traffic_class != BACKGROUND:
        # No client reads a parity while its stripe is whole.
        is_data = get_data_count(table) == 1 or first_piece < get_data_count(table)
        leg.is_in_memory = is_data and request.age_bytes < traffic.machines[leg.server].horizon_bytes
        traffic.progress.hits += traffic.progress.weight * leg.is_in_memory
        traffic.progress.misses += traffic.progress.weight * (not leg.is_in_memory)
    previous = traffic.machines[caller]
    path_ns = 0
    primary_ns = 0
    secondaries_ns = 0
    while pieces:
        piece = _choose_next_in_pipeline(table, traffic, group, pieces, previous.zone)
        pieces ^= 1 << piece
        disk = traffic.disks[table.disks[group, piece]]
        server = int(table.server_of[disk.number])
        machine = traffic.machines[server]
        source, target = (previous, machine) if leg.is_write else (machine, previous)
        path_ns += add_route(traffic, leg, source, target, request.draw)
        traffic.leg_disks[leg.number, leg.disk_count] = disk.number
        traffic.leg_ready_ns[leg.number, leg.disk_count] = now_ns
        leg.disk_count += 1
        if not leg.is_in_memory:
            queue_transfer(traffic, leg, disk)
        # A write is opened and committed. Each time, the client calls the primary, and that calls all secondaries.
        # The piece of a stripe takes one call.
        sender = caller if piece == first_piece else leg.server
        calls = 2 if leg.is_write and get_data_count(table) == 1 else 1
        calls_ns = 0
        for call in range(calls):
            calls_ns += call_ns(traffic, sender, server, request.draw + call, has_data=_is_inline(traffic, leg))
            # The primary of a read has had its request before it gathered the pieces.
            if sender != server and (leg.is_write or not is_relay):
                leg.queued_ns = max(leg.queued_ns, queue_message(machine, now_ns))
            # The last reply arrives when the leg ends.
            if sender != server and (piece != first_piece or call < calls - 1):
                leg.queued_ns = max(leg.queued_ns, queue_message(traffic.machines[sender], now_ns))
        if piece == first_piece:
            primary_ns = calls_ns
        else:
            secondaries_ns = max(secondaries_ns, calls_ns)
        previous = machine
    if not _is_inline(traffic, leg):
        leg.ready_ns = max(leg.ready_ns, now_ns + path_ns)
    release(traffic, leg)
    # One way of one of its two calls passes on the clock, since a disk turns back to its bulk transfers in that pause.
    has_commit = leg.is_write and get_data_count(table) == 1 and not leg.is_in_memory
    leg.commit_ns = (primary_ns + secondaries_ns) // 4 if has_commit else 0
    return primary_ns + secondaries_ns - leg.commit_ns


@inlined
def _find_stopped_disk(table: Table, traffic: Traffic, leg: Leg) -> int:
    """Return a disk of a leg that hangs or whose server is silent, or -1."""
    for position in range(leg.disk_count):
        disk: int = traffic.leg_disks[leg.number, position]
        if table.disk_states[disk] != READABLE or traffic.is_hung[disk]:
            return disk
    return -1


def _fail(table: Table, traffic: Traffic, leg: Leg, disk: int) -> None:
    """Let a leg time out because ``disk`` has stopped or, if that is -1, fail it now."""
    request = traffic.requests[leg.request]
    delay_ns = 0
    leg.state = TIMING_OUT
    if disk >= 0:
        leg.server = table.server_of[disk]
        for piece in range(group_width(table) if leg.is_write else 0):
            if table.disks[request.chunk // get_data_count(table), piece] != disk:
                leg.pieces &= ~(1 << piece)
        if table.disk_states[disk] != READABLE:
            block(traffic, leg, compute_caller_row(traffic, request))
            return
        if leg.rate or leg.finish_ns != traffic.progress.now_ns:
            # It has not spent this time as a stalled flow.
            leg.state = BLOCKED
            delay_ns = traffic.settings.stall_ns
    elif request.open_legs == 1:
        # The latency counts an attempt only up to its timeout, which may have passed in a queue.
        request.extra_ns -= max(0, traffic.progress.now_ns - leg.expires_ns)
    request.outcome = TIMED_OUT
    schedule_timeout(traffic, leg, compute_caller_row(traffic, request), delay_ns)


@inlined
def _start_moving(traffic: Traffic, leg: Leg) -> None:
    now_ns = traffic.progress.now_ns
    first = get_first_hop(traffic, leg)
    if _is_inline(traffic, leg):
        # The reply overlaps with the end of the disk's transfer, and its last packet crosses both NICs in turn.
        sender = traffic.hops[first].link
        receiver = traffic.hops[first + leg.hop_count - 1].link
        rates = traffic.links[sender].capacity or UNLIMITED, traffic.links[receiver].capacity or UNLIMITED
        lead_ns = max(0.0, leg.size_bytes / leg.max_rate - leg.size_bytes / min(rates))
        leg.state = SENDING
        leg.hops_done = 0
        leg.behind = -1
        leg.finish_ns = now_ns
        leg.expires_ns = min(leg.expires_ns, now_ns + traffic.settings.data_deadline_ns)
        schedule(traffic, leg.number, now_ns + int(lead_ns + min(leg.size_bytes, PACKET_BYTES) / max(rates)))
        return
    meets_small = traffic.settings.inline_bytes > 0 or leg.size_bytes > traffic.settings.disk_piece_bytes
    for row in range(first, first + leg.hop_count * meets_small):
        link = link_at(traffic, row)
        if not link.flows and not link.copy_rate:
            start_turns(traffic.turns[link.number], now_ns)
    start_flow(traffic, leg)


@inlined
def continue_leg(table: Table, traffic: Traffic, leg: Leg) -> bool:
    """Handle the timer of a request's leg. Return whether the leg has ended."""
    now_ns = traffic.progress.now_ns
    state = leg.state
    request = traffic.requests[leg.request]
    prefetch(traffic.requests, leg.request, lines=3)
    if state == BACKING_OFF:
        request.setback = request.setback or WAITED
        return True
    if state >= BLOCKED:
        request.failed_pieces |= leg.pieces
        request.setback = CALL_FAILED
        traffic.locations[find_location(traffic, request)[1]].key = -1
        return True
    if state == FLOWING:
        if now_ns < min(leg.finish_ns, leg.expires_ns):
            schedule(traffic, leg.number, min(leg.finish_ns, leg.expires_ns))
            return False
        stop_flow(traffic, leg)
    stopped = _find_stopped_disk(table, traffic, leg)
    if stopped >= 0 or now_ns >= leg.expires_ns or (state == FLOWING and not leg.rate):
        _fail(table, traffic, leg, stopped)
    elif state == POSITIONING:
        _start_moving(traffic, leg)
    elif state == SENDING and leg.hops_done < leg.hop_count:
        send_message(traffic, leg)
    elif state == FLOWING and leg.commit_ns:
        leg.state = COMMITTING
        schedule(traffic, leg.number, now_ns + leg.commit_ns)
    elif state in (FLOWING, COMMITTING) and leg.is_write and not leg.is_in_memory:
        leg.state = ENDING
        leg.ready_ns = now_ns
        for position in range(leg.disk_count):
            queue_sync(traffic, leg, traffic.disks[traffic.leg_disks[leg.number, position]], has_records=False)
        release(traffic, leg)
    else:
        if state == SENDING:
            leg.rate = 0.0
            leg.left_bytes = 0.0
            leg.counted_bytes = 0
            count_bytes(traffic, leg)
        if leg.caller != leg.server:
            request.replied_ns = max(request.replied_ns, now_ns + queue_message(traffic.machines[leg.caller], now_ns))
        request.read_pieces |= leg.pieces
        return True
    return False


@compiled(lambda _, traffic: 20 * traffic.progress.timers)
def review_legs(table: Table, traffic: Traffic) -> None:
    """Apply changes of servers, speeds and copies: adjust or break off flows, and repeat calls that can succeed now."""
    now_ns = traffic.progress.now_ns
    # Timers only move towards the top of the heap, so each is visited once.
    for position in range(traffic.progress.timers):
        if traffic.timers[position].owner < 0:
            continue
        leg = traffic.legs[traffic.timers[position].owner]
        stopped = _find_stopped_disk(table, traffic, leg)
        if leg.state == BLOCKED and stopped < 0 and not traffic.machines[leg.server].is_silent:
            leg.state = BACKING_OFF
            traffic.requests[leg.request].credit_ns = 0
            for caller in (compute_caller_row(traffic, traffic.requests[leg.request]), len(traffic.noticed_ns) - 1):
                traffic.noticed_ns[caller, leg.server] = 0
            schedule(traffic, leg.number, now_ns)
        elif leg.state == FLOWING:
            for row in range(get_first_hop(traffic, leg), get_first_hop(traffic, leg) + leg.hop_count):
                update_copies(traffic, link_at(traffic, row))
                review_link(traffic, link_at(traffic, row))
            if stopped >= 0 and traffic.machines[table.server_of[stopped]].is_cut_off:
                leg.expires_ns = now_ns
                schedule(traffic, leg.number, now_ns)
            elif find_allowed_rate(traffic, leg) != leg.rate:
                set_rate(traffic, leg, find_allowed_rate(traffic, leg))
