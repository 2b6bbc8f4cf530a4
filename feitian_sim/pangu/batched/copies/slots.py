"""The slots of copies, and the choice of a starting copy's sources and disk."""

from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.copies.state import (
    BALANCE,
    HEAD,
    MAX_FREED,
    READ,
    REPAIR,
    SOURCE_BITS,
    Copies,
    Copy,
    Lane,
    Link,
    RackSlots,
)
from feitian_sim.pangu.batched.table.pieces import (
    compute_loss_margin,
    count_bits,
    get_data_count,
    group_width,
    has_local_groups,
    holds_piece,
    is_local,
    mask_fixed_sources,
    mask_missing,
)
from feitian_sim.pangu.batched.table.state import DEAD, GONE, READABLE, Table
from feitian_sim.pangu.recovery.backfill import Step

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
def _yields_to_repair(copies: Copies, lane: int, server: int) -> bool:
    return bool(lane != REPAIR and copies.outgoing[REPAIR, server] + copies.incoming[REPAIR, server] > 0)


@inlined
def has_spare_sources(lane: Lane) -> bool:
    """Return whether the sending racks have slots for all scattered rows, so that none waits for its own servers."""
    return shares_rack_slots(lane) and count_sharing_rows(lane) * lane.sources_per_copy <= lane.source_slots


@inlined
def can_send(copies: Copies, lane: int, server: int) -> bool:
    """Return whether a server has a free slot as a source. Repairs block all its moves."""
    has_slot = copies.outgoing[lane, server] < copies.server_slots[lane, server] or has_spare_sources(copies.lanes[lane])
    return bool(has_slot and not _yields_to_repair(copies, lane, server))


@inlined
def can_receive(copies: Copies, lane: int, server: int) -> bool:
    """Return whether a server has a free slot as a target. Repairs block all its moves."""
    has_slot = copies.incoming[lane, server] < copies.server_slots[lane, server] or copies.lanes[lane].senders_only
    return bool(has_slot and not _yields_to_repair(copies, lane, server))


def mask_busy_sources(table: Table, copies: Copies, lane: int, group: int) -> int:
    """Return the bits of ``Copies.planned_waits`` for the servers of a group that have no free slot as a source."""
    bits = 0
    for piece in range(group_width(table)):
        disk = table.disks[group, piece]
        if table.disk_states[disk] < DEAD and not can_send(copies, lane, int(table.server_of[disk])):
            bits |= 1 << int(table.server_of[disk]) % SOURCE_BITS
    return bits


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
def shares_rack_slots(lane: Lane) -> bool:
    """Return whether a lane's rows are scattered, and so few that each takes several slots of its racks."""
    return lane.is_scattered and count_sharing_rows(lane) < lane.total_slots


@inlined
def _measure_load(copies: Copies, lane: int, server: int) -> int:
    """Return the running copies by which a source counts as busy. A few scattered rows read from whole racks."""
    if shares_rack_slots(copies.lanes[lane]):
        return _get_rack_slots(copies, lane, server).outgoing
    return int(copies.outgoing[lane, server])


@inlined
def measure_target_load(copies: Copies, lane: int, server: int) -> float:
    """Return the share of a server's slots that receive copies, plus that share of its rack."""
    rack = _get_rack_slots(copies, lane, server)
    server_ratio: float = copies.incoming[lane, server] / copies.server_slots[lane, server]
    return server_ratio + rack.incoming / max(1, rack.total)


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
    first_turn = group % servers
    source_mask = 0
    for _ in range(get_data_count(table)):
        best = 0
        lowest = 1 << 62
        for piece in range(group_width(table)):
            if not (free_mask & ~source_mask) >> piece & 1:
                continue
            server = int(table.server_of[table.disks[group, piece]])
            rack = int(copies.rack[server])
            if copies.settings.draws_sources:
                # Knuth's multiplicative hash.
                score = ((((group + 1) * (server + 1)) & 0x7FFFFFFF) * 2654435761 >> 8) & 0xFFFFFF
            else:
                load = _measure_load(copies, lane, server)
                turn = server + first_turn
                score = load * servers + (turn if turn < servers else turn - servers)
            score += _OTHER_RACK if copies.settings.prefers_rack_source and rack != copies.rack[target] else 0
            for other in range(group_width(table) if copies.settings.shares_servers else 0):
                # The pieces on one server share its rate, so each adds to its load.
                if source_mask >> other & 1 and table.server_of[table.disks[group, other]] == server:
                    score += servers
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
        elif can_send(copies, lane, int(table.server_of[disk])):
            free_mask |= 1 << source
    if lane == BALANCE or (lane != REPAIR and get_data_count(table) > 1):
        return SOURCES_UNREADABLE if unreadable_mask >> piece & 1 else free_mask & (1 << piece)
    if has_local_groups(table):
        source_mask = mask_fixed_sources(table, piece, unreadable_mask)
        if not source_mask:
            return SOURCES_UNREADABLE
        return SOURCES_BUSY if source_mask & ~free_mask else source_mask
    if compute_loss_margin(table, unreadable_mask) < 0:
        return SOURCES_UNREADABLE
    if count_bits(free_mask) < get_data_count(table):
        return SOURCES_BUSY
    return _choose_least_busy(table, copies, lane, group, target, free_mask)


def choose_step_sources(table: Table, step: Step) -> int:
    """Return the mask of the pieces that a step of a backfill reads: the primary's, or as few as a code needs."""
    if get_data_count(table) == 1:
        return 1 << step.primary_piece
    if step.lane != REPAIR:
        return 1 << step.piece
    return mask_fixed_sources(table, step.piece, mask_missing(table, step.row, DEAD))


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
def measure_copy_room(table: Table, copies: Copies, disk: int) -> int:
    """Return the bytes that further copies may bring to a disk (:mod:`feitian_sim.pangu.placement.room`)."""
    taken_bytes = table.used_bytes[disk] + copies.reserved_bytes[disk]
    return int(copies.room_bytes[disk] - copies.headroom_bytes[disk] - taken_bytes)


def choose_disk(table: Table, copies: Copies, server: int, group: int, size_bytes: int) -> int:
    """Return the server's emptiest working disk with room and no piece of ``group``, or -1. Ties go to the first."""
    pieces = group_width(table) if copies.settings.shares_servers else 0
    emptiest = -1
    max_ratio = 0.0
    for disk in range(int(copies.first_disk[server]), int(copies.first_disk[server + 1])):
        free_bytes = measure_copy_room(table, copies, disk)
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


@inlined
def _note_source(copies: Copies, number: int, server: int, change: int) -> None:
    """Set a source's bit in ``Lane.freed_sources`` when it gains a slot, and clear it when that is taken again."""
    lane = copies.lanes[number]
    position = server % SOURCE_BITS
    is_alone = copies.freed_source_of[number, position] == server
    if change < 0:
        is_alone |= not lane.freed_sources >> position & 1
        copies.freed_source_of[number, position] = server if is_alone else -1
        lane.freed_sources |= 1 << position
    elif is_alone and lane.freed_sources > 0 and not can_send(copies, number, server):
        lane.freed_sources &= ~(1 << position)


def _count_slots(table: Table, copies: Copies, copy: Copy, change: int) -> None:
    target = table.server_of[copy.target_disk]
    copies.lanes[copy.lane].active += change
    copies.reserved_bytes[copy.target_disk] += change * copy.written_bytes
    copies.incoming[copy.lane, target] += change
    rack = _get_rack_slots(copies, copy.lane, int(target))
    rack.incoming += change
    copies.lanes[copy.lane].target_slots += 0 if rack.has_received else rack.total
    rack.has_received = True
    for piece in range(group_width(table)):
        if copy.source_mask >> piece & 1 and _is_first_on_server(table, copies, copy, piece):
            server = table.server_of[copies.source_disks[copy.number, piece]]
            copies.outgoing[copy.lane, server] += change
            _note_source(copies, copy.lane, int(server), change)
            rack = _get_rack_slots(copies, copy.lane, int(server))
            rack.outgoing += change
            copies.lanes[copy.lane].source_slots += 0 if rack.has_sent else rack.total
            rack.has_sent = True


@inlined
def take_slots(table: Table, copies: Copies, copy: Copy) -> None:
    """Take a slot of the lane and of each server of a starting copy, and reserve the space on its disk."""
    _count_slots(table, copies, copy, 1)


def release_slots(table: Table, copies: Copies, copy: Copy) -> None:
    """Undo :func:`take_slots`, and note the freed slots for the planned copies that wait."""
    _count_slots(table, copies, copy, -1)
    lane = copies.lanes[copy.lane]
    if lane.freed_count < MAX_FREED:
        copies.freed_targets[copy.lane, lane.freed_count] = table.server_of[copy.target_disk]
    lane.freed_count += 1
    if copy.lane == REPAIR:
        # Its servers may take part in moves again.
        for number in range(REPAIR + 1, len(copies.lanes)):
            copies.lanes[number].freed_sources = -1


def count_parallel_copies(table: Table, copies: Copies, copy: Copy, sharing_rows: int) -> float:
    """Return how many real copies of a running row get a slot: an equal share of those of its lane and of its servers.

    The real groups of a scattered row are not on its own servers or racks, where a few rows crowd by chance. So it shares
    the slots of all racks that take part.
    """
    lane = copies.lanes[copy.lane]
    parallel = lane.total_slots / sharing_rows
    if parallel <= 1:
        return 1.0
    target = table.server_of[copy.target_disk]
    own_share: float = copies.server_slots[copy.lane, target] / copies.incoming[copy.lane, target]
    target_slots = lane.target_slots
    if lane.senders_only:
        own_share = parallel
        target_slots = lane.total_slots
    sources = 0
    for piece in range(group_width(table)):
        if copy.source_mask >> piece & 1 and _is_first_on_server(table, copies, copy, piece):
            server = table.server_of[copies.source_disks[copy.number, piece]]
            own_share = min(own_share, copies.server_slots[copy.lane, server] / copies.outgoing[copy.lane, server])
            sources += 1
    if not lane.is_scattered:
        return min(parallel, own_share)
    return max(1.0, min(parallel, min(target_slots, lane.source_slots / sources) / sharing_rows))
