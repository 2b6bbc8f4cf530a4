"""The slots of copies, and the choice of a starting copy's sources, target and disk."""

from __future__ import annotations

from feitian_sim.kernel.compiled import inlined
from feitian_sim.pangu.backfill import Step
from feitian_sim.pangu.batched.copies.state import (
    ANY_SOURCE,
    BALANCE,
    HEAD,
    READ,
    REPAIR,
    SAME_RACK,
    Copies,
    Copy,
    Lane,
    Link,
    RackSlots,
)
from feitian_sim.pangu.batched.table.pieces import (
    count_bits,
    data_count,
    fixed_sources,
    group_width,
    has_local_groups,
    holds_piece,
    is_local,
    loss_margin,
    missing_mask,
)
from feitian_sim.pangu.batched.table.state import DEAD, GONE, READABLE, Table

#: Results of :func:`choose_sources` other than a mask.
SOURCES_BUSY = 0
SOURCES_UNREADABLE = -1
# Penalties in the score of a source, each above all that follow.
_OTHER_ZONE = 1 << 61
_OTHER_RACK = 1 << 60


@inlined
def get_read_link(copies: Copies, disk: int) -> Link:
    """Return the link of a disk that all its reads cross."""
    return copies.links[int(max(copies.disk_links[disk, READ], copies.disk_links[disk, HEAD]))]


@inlined
def _works(copies: Copies, disk: int) -> bool:
    return get_read_link(copies, disk).capacity > 0


@inlined
def _is_busy(copies: Copies, lane: int, server: int) -> bool:
    """Return whether a server has no free slot as a copy source or for a move. Repairs block all its moves."""
    is_repairing = lane != REPAIR and copies.taken_slots[REPAIR, server] + copies.incoming_repairs[server] > 0
    return bool(is_repairing or copies.taken_slots[lane, server] >= copies.server_slots[lane, server])


@inlined
def count_sharing_rows(lane: Lane) -> int:
    """Return the number of rows among which a lane's slots are divided, at most one for each slot."""
    if lane.wants_more:
        return lane.total_slots
    return min(lane.total_slots, lane.active + lane.end - lane.next)


@inlined
def _get_rack_slots(copies: Copies, lane: int, server: int) -> RackSlots:
    return copies.rack_slots[int(copies.rack[server]) * len(copies.lanes) + lane]


@inlined
def _count_rack_copies(rack: RackSlots, lane: int, is_target: bool) -> int:
    """Return the copies that share a rack's slots. Repairs have separate ones for sources and targets."""
    if lane != REPAIR:
        return rack.incoming + rack.outgoing
    return rack.incoming if is_target else rack.outgoing


@inlined
def _measure_load(copies: Copies, lane: int, server: int) -> int:
    """Return the running copies by which a source counts as busy. A few scattered rows read from whole racks."""
    has_few_rows = count_sharing_rows(copies.lanes[lane]) < copies.lanes[lane].total_slots
    if copies.lanes[lane].is_scattered and has_few_rows:
        return _count_rack_copies(_get_rack_slots(copies, lane, server), lane, is_target=False)
    return int(copies.taken_slots[lane, server])


def count_readers(table: Table, copies: Copies, copy: Copy, source_mask: int) -> int:
    """Return how busy the pieces ``source_mask`` of a copy's group are, in running copies."""
    readers = 0
    for piece in range(group_width(table)):
        if source_mask >> piece & 1:
            readers += _measure_load(copies, copy.lane, int(table.server_of[table.disks[copy.group, piece]]))
    return readers


def _choose_least_busy(table: Table, copies: Copies, lane: int, group: int, target: int, free_mask: int) -> int:
    """Choose as many pieces of ``free_mask`` as a copy reads: those in the target's zone first, then by the rule."""
    servers = len(copies.rack)
    rule = copies.settings.source_rule
    first_turn = group % servers
    source_mask = 0
    for _ in range(data_count(table)):
        best = 0
        lowest = 1 << 62
        for piece in range(group_width(table)):
            if not (free_mask & ~source_mask) >> piece & 1:
                continue
            server = int(table.server_of[table.disks[group, piece]])
            rack = int(copies.rack[server])
            if rule == ANY_SOURCE:
                # Knuth's multiplicative hash.
                score = ((((group + 1) * (server + 1)) & 0x7FFFFFFF) * 2654435761 >> 8) & 0xFFFFFF
            else:
                load = _measure_load(copies, lane, server)
                turn = server + first_turn
                score = load * servers + (turn if turn < servers else turn - servers)
                score += _OTHER_RACK if rule == SAME_RACK and rack != copies.rack[target] else 0
            score += _OTHER_ZONE if copies.zone[server] != copies.zone[target] else 0
            if score < lowest:
                best = piece
                lowest = score
        source_mask |= 1 << best
    return source_mask


def choose_sources(
    table: Table, copies: Copies, lane: int, group: int, target: int, piece: int, avoids_silent: bool
) -> int:
    """Return the mask of the pieces that a copy of ``piece`` reads, ``SOURCES_BUSY`` or ``SOURCES_UNREADABLE``.

    Without ``avoids_silent``, every piece that the master counts may be chosen, also one that does not answer.
    """
    unreadable_mask = 0
    free_mask = 0
    for source in range(group_width(table)):
        disk = int(table.disks[group, source])
        is_silent = table.disk_states[disk] != READABLE or not _works(copies, disk)
        if table.disk_states[disk] >= DEAD or (is_silent and avoids_silent):
            unreadable_mask |= 1 << source
        elif not _is_busy(copies, lane, int(table.server_of[disk])):
            free_mask |= 1 << source
    if lane == BALANCE or (lane != REPAIR and data_count(table) > 1):
        return SOURCES_UNREADABLE if unreadable_mask >> piece & 1 else free_mask & (1 << piece)
    if has_local_groups(table):
        source_mask = fixed_sources(table, piece, unreadable_mask)
        if not source_mask:
            return SOURCES_UNREADABLE
        return SOURCES_BUSY if source_mask & ~free_mask else source_mask
    if loss_margin(table, unreadable_mask) < 0:
        return SOURCES_UNREADABLE
    if count_bits(free_mask) < data_count(table):
        return SOURCES_BUSY
    return _choose_least_busy(table, copies, lane, group, target, free_mask)


def choose_step_sources(table: Table, step: Step) -> int:
    """Return the mask of the pieces that a step of a backfill reads: the primary's, or as few as a code needs."""
    if data_count(table) == 1:
        return 1 << step.primary_piece
    if step.lane != REPAIR:
        return 1 << step.piece
    return fixed_sources(table, step.piece, missing_mask(table, step.row, DEAD))


def find_gatherer(table: Table, step: Step, source_mask: int) -> int:
    """Return the server that rebuilds the piece of a step: the primary, or the first source if that is not one."""
    piece = step.primary_piece if source_mask >> step.primary_piece & 1 else count_bits((source_mask - 1) & ~source_mask)
    return int(table.server_of[table.disks[step.row, piece]])


def can_move(table: Table, copies: Copies, step: Step, source_mask: int) -> bool:
    """Return whether the source and the target of a step that reads one piece answer."""
    source = int(table.disks[step.row, count_bits(source_mask - 1)])
    is_readable = table.disk_states[source] == READABLE and table.disk_states[step.target_disk] == READABLE
    return bool(is_readable and _works(copies, source) and _works(copies, step.target_disk))


def choose_piece(table: Table, group: int, missing_mask: int, unreadable_mask: int) -> int:
    """Choose the piece to rebuild: locally repairable first, then destroyed, then lowest index."""
    best = -1
    lowest = 4
    for piece in range(group_width(table)):
        if missing_mask >> piece & 1:
            score = 0 if is_local(table, piece, unreadable_mask) else 2
            score += 0 if table.disk_states[table.disks[group, piece]] == GONE else 1
            if score < lowest:
                best = piece
                lowest = score
    return best


@inlined
def choose_target(copies: Copies, lane: int, place: int, choices: int) -> int:
    """Return the first of a planned copy's first ``choices`` targets that has a free slot; -1 if none has."""
    for choice in range(choices):
        target: int = copies.planned_targets[lane, place, choice]
        if target < 0:
            break
        if lane == REPAIR:
            if copies.incoming_repairs[target] < copies.server_slots[lane, target]:
                return target
        elif not _is_busy(copies, lane, target):
            return target
    return -1


def choose_disk(table: Table, copies: Copies, server: int, group: int, size_bytes: int) -> int:
    """Return the server's emptiest working disk with room and no piece of ``group``, or -1. Ties go to the first."""
    pieces = group_width(table) if copies.settings.shares_servers else 0
    emptiest = -1
    max_ratio = 0.0
    for disk in range(int(copies.first_disk[server]), int(copies.first_disk[server + 1])):
        free_bytes = copies.room_bytes[disk] - table.used_bytes[disk] - copies.reserved_bytes[disk]
        free_ratio = free_bytes / max(copies.room_bytes[disk], 1)
        is_better = free_bytes >= size_bytes and free_ratio > max_ratio
        if is_better and _works(copies, disk) and not holds_piece(table, group, disk, pieces):
            emptiest = disk
            max_ratio = free_ratio
    return emptiest


@inlined
def _is_first_on_server(table: Table, copies: Copies, copy: Copy, piece: int) -> bool:
    """Return whether a copy reads no earlier piece from the same server, where it takes only one slot."""
    server = table.server_of[copies.source_disks[copy.number, piece]]
    for earlier in range(piece if copies.settings.shares_servers else 0):
        if copy.source_mask >> earlier & 1 and table.server_of[copies.source_disks[copy.number, earlier]] == server:
            return False
    return True


def _count_slots(table: Table, copies: Copies, copy: Copy, change: int) -> None:
    target = table.server_of[copy.target_disk]
    copies.lanes[copy.lane].active += change
    copies.reserved_bytes[copy.target_disk] += change * copy.written_bytes
    has_rack_slots = copies.lanes[copy.lane].is_scattered
    if copy.lane == REPAIR:
        copies.incoming_repairs[target] += change
    else:
        copies.taken_slots[copy.lane, target] += change
    if has_rack_slots:
        _get_rack_slots(copies, copy.lane, int(target)).incoming += change
    for piece in range(group_width(table)):
        if copy.source_mask >> piece & 1 and _is_first_on_server(table, copies, copy, piece):
            server = table.server_of[copies.source_disks[copy.number, piece]]
            copies.taken_slots[copy.lane, server] += change
            if has_rack_slots:
                _get_rack_slots(copies, copy.lane, int(server)).outgoing += change


@inlined
def take_slots(table: Table, copies: Copies, copy: Copy) -> None:
    """Take a slot of the lane and of each server of a starting copy, and reserve the space on its disk."""
    _count_slots(table, copies, copy, 1)


@inlined
def release_slots(table: Table, copies: Copies, copy: Copy) -> None:
    """Undo :func:`take_slots`."""
    _count_slots(table, copies, copy, -1)


def count_parallel_copies(table: Table, copies: Copies, copy: Copy, sharing_rows: int) -> float:
    """Return how many real copies of a running row get a slot: an equal share of those of its lane and of its servers.

    The real groups of a scattered row are not on its own servers, so it shares the slots of their racks.
    """
    parallel = copies.lanes[copy.lane].total_slots / sharing_rows
    if parallel <= 1:
        return 1.0
    has_rack_slots = copies.lanes[copy.lane].is_scattered
    target = table.server_of[copy.target_disk]
    if has_rack_slots:
        rack = _get_rack_slots(copies, copy.lane, int(target))
        parallel = min(parallel, rack.total / _count_rack_copies(rack, copy.lane, is_target=True))
    elif copy.lane == REPAIR:
        parallel = min(parallel, copies.server_slots[REPAIR, target] / copies.incoming_repairs[target])
    else:
        parallel = min(parallel, copies.server_slots[copy.lane, target] / copies.taken_slots[copy.lane, target])
    for piece in range(group_width(table)):
        if copy.source_mask >> piece & 1:
            server = table.server_of[copies.source_disks[copy.number, piece]]
            if has_rack_slots:
                rack = _get_rack_slots(copies, copy.lane, int(server))
                parallel = min(parallel, rack.total / _count_rack_copies(rack, copy.lane, is_target=False))
            else:
                parallel = min(parallel, copies.server_slots[copy.lane, server] / copies.taken_slots[copy.lane, server])
    return parallel
