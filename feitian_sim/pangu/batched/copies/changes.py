"""Changes to running copies: new speeds of links, new shares of the slots, and aborts."""

from feitian_sim.kernel.jit.compiled import compiled, inlined
from feitian_sim.pangu.batched.arrays import Floats
from feitian_sim.pangu.batched.copies.failures import NO_TIMEOUT, find_timeout_ns, start_failing
from feitian_sim.pangu.batched.copies.heap import get_copy_at, move_behind_heap, push
from feitian_sim.pangu.batched.copies.shares import set_rate
from feitian_sim.pangu.batched.copies.slots import (
    choose_sources,
    count_parallel_copies,
    count_readers,
    count_sharing_rows,
    get_read_link,
    release_slots,
    take_slots,
)
from feitian_sim.pangu.batched.copies.state import FAILING, READING, REPAIR, WRITING, Copies, Copy, Lane
from feitian_sim.pangu.batched.copies.transfers import (
    draw_deviation,
    estimate_next_event_ns,
    get_first_leg,
    get_link_time_ns,
    measure_progress_ratio,
    release_legs,
    set_sources,
    start_transfer,
    stop_transfer,
    update_stalls,
)
from feitian_sim.pangu.batched.table.pieces import group_width, mask_missing, set_place
from feitian_sim.pangu.batched.table.state import DEAD, PARKED, READABLE, SILENT, Table
from feitian_sim.pangu.record import Rows
from feitian_sim.pangu.recovery import repair_limits as limits

#: Slots are divided again when a row's share changes by this factor, which bounds the cost of a repair's last rows.
SHARE_STEP = 1.125


@inlined
def count_failing(copies: Copies, copy: Copy, change: int) -> None:
    """If a copy is a failing repair, add it to their count (``change`` 1), or remove it (-1)."""
    if copy.lane == REPAIR and copy.phase == FAILING:
        copies.progress.failing_repairs += change


def end_copy(table: Table, copies: Copies, copy: Copy) -> None:
    """Release all that a running copy holds."""
    count_failing(copies, copy, -1)
    release_legs(copies, copy)
    release_slots(table, copies, copy)


@inlined
def return_group(table: Table, copies: Copies, group: int, has_sources: bool) -> None:
    """Hand a group back to the scheduler, which queues it again, or parks it if it has no sources."""
    set_place(table, group, PARKED)
    copies.returned[copies.progress.returned_count] = group if has_sources else ~group
    copies.progress.returned_count += 1


def _add_traffic(totals: Lane, copy: Copy, ratio: float) -> None:
    totals.read_bytes += int(ratio * copy.read_bytes)
    totals.sent_bytes += int(ratio * copy.sent_bytes)
    totals.cross_rack_bytes += int(ratio * copy.cross_rack_bytes)
    totals.cross_zone_bytes += int(ratio * copy.cross_zone_bytes)


def _rebuild_heap(copies: Copies) -> None:
    """Order the running copies again, since some may end sooner than was expected."""
    count = copies.progress.running_count
    copies.progress.running_count = 0
    for position in range(count):
        push(copies, estimate_next_event_ns(copies, get_copy_at(copies, position)))


def _needs_restart(copies: Copies, copy: Copy) -> bool:
    """Return whether a copy's share of the slots has changed, or its route, or the capacity of one of its links."""
    if copy.slots * SHARE_STEP < copy.parallel or min(copy.slots, copy.remaining) > SHARE_STEP * copy.parallel:
        return True
    if copies.progress.has_network_legs and not copy.has_network_legs:
        return True
    first = get_first_leg(copies, copy)
    has_changed = False
    for number in range(first, first + copy.leg_count):
        has_changed |= copies.links[copies.legs[number].link].has_new_capacity
    return has_changed


def _choose_sources_again(table: Table, copies: Copies, copy: Copy) -> None:
    """Let the real copies of a row that have not started read from the sources that are least busy now."""
    now_ns = get_link_time_ns(copies)
    done_ratio = measure_progress_ratio(copies, copy, now_ns)
    if copy.rounds * (1 - done_ratio) <= 1:
        return
    release_slots(table, copies, copy)
    target = int(table.server_of[copy.target_disk])
    source_mask = choose_sources(table, copies, copy.lane, copy.group, target, copy.piece, True)
    if source_mask > 0 and count_readers(table, copies, copy, source_mask) < count_readers(
        table, copies, copy, copy.source_mask
    ):
        # The copy's totals will be those of its new sources, so the lane takes the difference for the part that is done.
        copied_ratio = 1 - (1 - done_ratio) * copy.remaining / copy.weight
        _add_traffic(copies.lanes[copy.lane], copy, copied_ratio)
        set_sources(table, copies, copy, source_mask)
        _add_traffic(copies.lanes[copy.lane], copy, -copied_ratio)
        copy.done_ratio = done_ratio
    take_slots(table, copies, copy)


def _divide_slots(table: Table, copies: Copies) -> None:
    """Give each weighted row its share of the slots."""
    for number in range(len(copies.lanes)):
        copies.lanes[number].sharing_rows = count_sharing_rows(copies.lanes[number])
        copies.lanes[number].rows_wait_for = limits.NONE
    for position in range(copies.progress.running_count):
        copy = get_copy_at(copies, position)
        if (
            copy.rounds > 1
            and copy.phase != WRITING
            and copy.step < 0
            and copies.lanes[copy.lane].sharing_rows < copies.lanes[copy.lane].total_slots
        ):
            _choose_sources_again(table, copies, copy)
    for position in range(copies.progress.running_count):
        copy = get_copy_at(copies, position)
        lane = copies.lanes[copy.lane]
        if copy.phase == FAILING or copy.step >= 0:
            continue
        if copy.weight > 1:
            copy.slots = count_parallel_copies(table, copies, copy, lane.sharing_rows)
        if copy.remaining > copy.slots:
            has_cluster_share = copy.slots * SHARE_STEP * lane.sharing_rows >= lane.max_active
            lane.rows_wait_for = limits.CLUSTER_SLOTS if has_cluster_share else limits.SERVER_SLOTS


def update_transfers(table: Table, copies: Copies, divides_slots: bool) -> None:
    """Apply the present speeds and stalls. With ``divides_slots``, also divide each lane's slots among its rows.

    The legs of a copy can be ahead of it, so one that crosses a changed link gets new legs for what it has left.
    """
    now_ns = get_link_time_ns(copies)
    for position in range(copies.progress.running_count):
        get_copy_at(copies, position).done_ratio = 1.0
    if divides_slots:
        _divide_slots(table, copies)
    # All copies stop before any starts again, so that their progress is measured at the former speeds.
    for position in range(copies.progress.running_count):
        copy = get_copy_at(copies, position)
        if copy.phase not in (WRITING, FAILING) and _needs_restart(copies, copy):
            copy.done_ratio = measure_progress_ratio(copies, copy, now_ns)
    for position in range(copies.progress.running_count):
        copy = get_copy_at(copies, position)
        if copy.done_ratio < 1:
            stop_transfer(copies, copy, copy.done_ratio)
    for position in range(copies.progress.running_count):
        copy = get_copy_at(copies, position)
        if copy.done_ratio < 1:
            start_transfer(table, copies, copy)
        else:
            update_stalls(copies, copy)
        first = get_first_leg(copies, copy)
        for number in range(first, first + copy.leg_count):
            set_rate(copies.links[copies.legs[number].link], copies.legs, now_ns)
    _rebuild_heap(copies)


def _has_timed_out(table: Table, copies: Copies, copy: Copy) -> bool:
    """Return whether a copy's target, or a source that it still reads, has hung for the stall timeout."""
    latest_ns = copies.progress.clock_ns - copies.settings.stall_timeout_ns
    link = get_read_link(copies, copy.target_disk)
    has_timed_out = link.capacity <= 0 and link.stopped_ns <= latest_ns
    for piece in range(group_width(table) if copy.phase != WRITING else 0):
        if copy.source_mask >> piece & 1:
            link = get_read_link(copies, int(copies.source_disks[copy.number, piece]))
            has_timed_out |= link.capacity <= 0 and link.stopped_ns <= latest_ns
    return has_timed_out and (copy.phase == READING or copy.transfer_end_ns > get_link_time_ns(copies))


@inlined
def _is_needed(table: Table, copy: Copy) -> bool:
    is_missing = table.disk_states[table.disks[copy.group, copy.piece]] >= DEAD
    return bool(is_missing == (copy.lane == REPAIR))


def _is_broken(table: Table, copies: Copies, copy: Copy) -> bool:
    """Return whether a copy has lost a source or its target."""
    if table.disk_states[copy.target_disk] != READABLE or copies.room_bytes[copy.target_disk] <= 0:
        return True
    return mask_missing(table, copy.group, SILENT) & copy.source_mask != 0


def _measure_done_ratio(copies: Copies, copy: Copy) -> float:
    """Return the share of a running row's real copies that it has moved so far."""
    progress_ratio = measure_progress_ratio(copies, copy, copies.progress.clock_ns)
    return 1 - (1 - progress_ratio) * copy.remaining / copy.weight


def _add_moved_bytes(copies: Copies, copy: Copy, totals: Lane) -> None:
    """Add what a running copy has moved so far. A single decoded piece is written after it has been read."""
    if copy.phase == FAILING:
        return
    done_ratio = _measure_done_ratio(copies, copy)
    is_single = copy.weight == 1
    read_ratio = 1.0 if is_single and copy.phase == WRITING else done_ratio
    totals.written_bytes += 0 if is_single and copy.phase == READING else int(done_ratio * copy.written_bytes)
    _add_traffic(totals, copy, read_ratio)


@compiled(lambda copies, _: 60 * copies.progress.running_count)
def measure_running(copies: Copies, totals: Rows[Lane]) -> None:
    """Add the bytes that the running copies have moved to the ``totals`` of their lanes."""
    for position in range(copies.progress.running_count):
        copy = get_copy_at(copies, position)
        _add_moved_bytes(copies, copy, totals[copy.lane])


@compiled(lambda _, copies, *__: 60 * copies.progress.running_count)
def measure_arrived(table: Table, copies: Copies, arrived_bytes: Floats) -> None:
    """Add the bytes of running copies that already count for placement to the ``arrived_bytes`` of their targets.

    A weighted row counts as far as it has come. A single copy counts in full from a random point of its transfer, as
    the explicit master learns of it from a heartbeat. Its end would not do: copies run at their mean speed, so those that
    start together stay in lockstep, and all servers would gain their chunks at the same time.
    """
    for position in range(copies.progress.running_count):
        copy = get_copy_at(copies, position)
        if copy.phase == FAILING:
            continue
        arrived_ratio = _measure_done_ratio(copies, copy)
        if copy.weight == 1:
            reported_ratio = (1 + draw_deviation(copies.settings.dispatch_key + 2, copy.group, copy.piece)) / 2
            arrived_ratio = 1.0 if arrived_ratio > reported_ratio else 0.0
        arrived_bytes[table.server_of[copy.target_disk]] += arrived_ratio * copy.written_bytes


def _fail_repair(table: Table, copies: Copies, copy: Copy, has_timed_out: bool) -> None:
    """Stop the transfer of a repair, which keeps its slots until the master learns of its failure."""
    _add_moved_bytes(copies, copy, copies.aborted[REPAIR])
    count_failing(copies, copy, -1)
    release_legs(copies, copy)
    copy.is_reset = has_timed_out
    timeout_ns = max(0, find_timeout_ns(table, copies, copy))
    sent_ns = max(copies.progress.clock_ns, copy.started_ns + copy.dispatch_ns)
    start_failing(copy, copies.progress.clock_ns if has_timed_out else sent_ns + timeout_ns)
    count_failing(copies, copy, 1)


def abort_copies(table: Table, copies: Copies) -> bool:
    """Abort the copies that cannot continue, and return whether there were any. Their bytes go to ``copies.aborted``.

    An aborted repair becomes a failing one. If its outage ends in time and has broken nothing, it starts again.
    """
    count = copies.progress.running_count
    copies.progress.running_count = 0
    has_aborted = False
    for position in range(count):
        copy = get_copy_at(copies, position)
        due_ns = copies.heap_ns[position]
        if copy.phase == FAILING:
            is_ending = find_timeout_ns(table, copies, copy) == NO_TIMEOUT
            if is_ending and copy.is_reset:
                is_ending = False
                due_ns = min(due_ns, copies.progress.clock_ns)
                copy.transfer_end_ns = due_ns
        else:
            has_timed_out = _has_timed_out(table, copies, copy)
            is_ending = has_timed_out or _is_broken(table, copies, copy) or not _is_needed(table, copy)
            if is_ending and copy.lane == REPAIR and _is_needed(table, copy):
                _fail_repair(table, copies, copy, has_timed_out)
                has_aborted = True
                is_ending = False
                due_ns = copy.transfer_end_ns
        if is_ending:
            _add_moved_bytes(copies, copy, copies.aborted[copy.lane])
            end_copy(table, copies, copy)
            return_group(table, copies, copy.group, True)
            has_aborted = True
        else:
            move_behind_heap(copies, position)
            push(copies, due_ns)
    return has_aborted
