"""Loops over groups of the table: losses, availability and repair queues."""

from feitian_sim.kernel.jit.compiled import compiled, prefetch
from feitian_sim.pangu.batched.arrays import Column, Ints, Numbers
from feitian_sim.pangu.batched.table.index_loops import put_piece, take_piece
from feitian_sim.pangu.batched.table.pieces import (
    compute_loss_margin,
    compute_piece_bytes,
    count_bits,
    get_data_count,
    get_row_weight,
    group_ahead,
    group_width,
    is_blocked,
    is_unrecoverable,
    mask_missing,
    set_place,
    tally_loss,
    tally_risk,
)
from feitian_sim.pangu.batched.table.state import (
    DEAD,
    DELAYED,
    DELETED,
    GONE,
    IDLE,
    PLACE_BITS,
    PLANNED,
    QUEUES,
    RETRIED,
    RIPE,
    SILENT,
    STARTED,
    UNAVAILABLE,
    Table,
)


@compiled(lambda table, _disk, groups: 3 * len(groups) * group_width(table))
def destroy(table: Table, disk: int, groups: Numbers) -> None:
    """Destroy the replicas or fragments on ``disk`` of the chunks or stripes ``groups``; update counters."""
    nowhere = len(table.held) - 1
    for row, group in enumerate(groups):
        prefetch(table.disks, group_ahead(groups, row))
        gone = mask_missing(table, group, GONE)
        for piece in range(group_width(table)):
            if table.disks[group, piece] == disk:
                size_bytes = compute_piece_bytes(table, group, piece)
                tally_risk(table, group, -1)
                table.disks[group, piece] = nowhere
                tally_risk(table, group, 1)
                take_piece(table, group, disk, size_bytes)
                table.counts.destroyed_pieces += get_row_weight(table, group)
                table.counts.destroyed_bytes += get_row_weight(table, group) * size_bytes
                tally_loss(table, group, gone, -1)
                tally_loss(table, group, gone | 1 << piece, 1)
    review(table, groups)


@compiled(lambda _table, groups, *_: 10 * len(groups))
def put_pieces(table: Table, groups: Numbers, pieces: Ints, disks: Ints) -> int:
    """Put a piece of each group on a disk, and free its former place. Return how many fit into the index."""
    for row, group in enumerate(groups):
        if not table.counts.free_pages:
            return row
        size_bytes = compute_piece_bytes(table, group, pieces[row])
        old_disk = int(table.disks[group, pieces[row]])
        if table.disk_states[old_disk] != GONE:
            take_piece(table, group, old_disk, size_bytes)
        put_piece(table, group, pieces[row], disks[row], size_bytes)
    return len(groups)


@compiled(lambda table, groups, _: len(groups) * group_width(table))
def tally_risks(table: Table, groups: Numbers, change: int) -> None:
    """Apply :func:`.pieces.tally_risk` to each of ``groups``."""
    for row, group in enumerate(groups):
        prefetch(table.disks, group_ahead(groups, row))
        tally_risk(table, group, change)


@compiled(lambda table, groups: 2 * len(groups) * group_width(table))
def count_unwritten(table: Table, groups: Numbers) -> None:
    """Update the counters for new chunks or stripes that lack some of their pieces."""
    for group in groups:
        gone = mask_missing(table, group, GONE)
        tally_loss(table, group, 0, -1)
        tally_loss(table, group, gone, 1)
        tally_risk(table, group, 1)
        for piece in range(group_width(table)):
            if gone >> piece & 1:
                table.counts.unwritten_pieces += 1
                table.counts.unwritten_bytes += compute_piece_bytes(table, group, piece)


@compiled(lambda table, groups: 3 * len(groups) * group_width(table))
def delete(table: Table, groups: Numbers) -> tuple[int, int]:
    """Delete written chunks or stripes without a planned or running copy. Lost ones stay lost.

    Returns the number of their data chunks, and of their pieces that were gone or on dead servers.
    """
    nowhere = len(table.held) - 1
    chunks = 0
    missing = 0
    for group in groups:
        gone = mask_missing(table, group, GONE)
        if compute_loss_margin(table, gone) < 0:
            continue
        tally_loss(table, group, gone, -1)
        tally_risk(table, group, -1)
        missing += count_bits(mask_missing(table, group, DEAD))
        for piece in range(group_width(table)):
            size_bytes = compute_piece_bytes(table, group, piece)
            chunks += int(piece < get_data_count(table) and size_bytes > 0)
            if gone >> piece & 1:
                table.counts.unwritten_pieces -= 1
                table.counts.unwritten_bytes -= size_bytes
            else:
                take_piece(table, group, table.disks[group, piece], size_bytes)
                table.disks[group, piece] = nowhere
        set_place(table, group, IDLE)
        table.counts.unavailable_groups -= int(table.states[group] & UNAVAILABLE > 0)
        table.counts.deleted_groups += 1
        table.states[group] = DELETED
    return chunks, missing


@compiled(lambda table, groups: len(groups) * group_width(table))
def review(table: Table, groups: Numbers) -> None:
    """Update the ``UNAVAILABLE`` flag of the chunks or stripes ``groups``, and the unavailable count."""
    for row, group in enumerate(groups):
        prefetch(table.disks, group_ahead(groups, row))
        unreadable = mask_missing(table, group, SILENT)
        is_out = compute_loss_margin(table, unreadable) < 0 or is_blocked(table, unreadable)
        is_out = is_out and compute_loss_margin(table, mask_missing(table, group, GONE)) >= 0
        if (is_out or table.counts.unavailable_groups) and is_out != bool(table.states[group] & UNAVAILABLE):
            table.states[group] ^= UNAVAILABLE
            table.counts.unavailable_groups += get_row_weight(table, group) * (1 if is_out else -1)


@compiled(lambda table, groups: len(groups) * group_width(table))
def keep_degraded(table: Table, groups: Numbers) -> int:
    """Move chunks or stripes with a destroyed replica or fragment to the front; return their number."""
    count = 0
    for row, group in enumerate(groups):
        prefetch(table.disks, group_ahead(groups, row))
        if mask_missing(table, group, GONE) and table.states[group] != DELETED:
            groups[count] = group
            count += 1
    return count


@compiled(lambda table, _disk, groups, _: 2 * len(groups) * group_width(table))
def count_unreadable(table: Table, disk: int, groups: Numbers, by_missing: Ints) -> None:
    """Update the histogram ``by_missing`` for the chunks or stripes ``groups`` on an unreadable disk.

    Each moves from the bin for its destroyed replicas or fragments to the bin for all its unreadable ones, only once.
    """
    for row, group in enumerate(groups):
        prefetch(table.disks, group_ahead(groups, row))
        gone = mask_missing(table, group, GONE)
        unreadable = mask_missing(table, group, SILENT)
        first = 0
        while not (unreadable & ~gone) >> first & 1:
            first += 1
        if table.disks[group, first] == disk and compute_loss_margin(table, gone) >= 0:
            weight = get_row_weight(table, group)
            by_missing[count_bits(gone)] -= weight
            by_missing[
                count_bits(unreadable) if compute_loss_margin(table, unreadable) >= 0 else len(by_missing) - 1
            ] += weight


@compiled(lambda table, groups: len(groups) * group_width(table))
def count_unavailable_chunks(table: Table, groups: Numbers) -> int:
    """Count the data chunks in ``groups`` that are blocked or can be neither read nor decoded, but are not lost."""
    count = 0
    for row, group in enumerate(groups):
        prefetch(table.disks, group_ahead(groups, row))
        unreadable = mask_missing(table, group, SILENT)
        blocks = is_blocked(table, unreadable)
        if blocks or compute_loss_margin(table, unreadable) < 0:
            gone = mask_missing(table, group, GONE)
            for chunk in range(get_data_count(table)):
                is_lost = compute_loss_margin(table, gone) < 0 and is_unrecoverable(table, group, chunk, gone)
                is_out = (blocks and table.lengths[group, chunk] > 0) or is_unrecoverable(table, group, chunk, unreadable)
                count += get_row_weight(table, group) if is_out and not is_lost else 0
    return count


@compiled(lambda table: 0.2 * table.disks.size)
def recount(table: Table) -> tuple[int, int, int, int, int]:
    """Count intact, degraded and lost chunks or stripes, and destroyed replicas or fragments and bytes."""
    nowhere = len(table.held) - 1
    whole = degraded = lost = pieces = size_bytes = 0
    for group in range(len(table.disks)):
        if table.states[group] == DELETED:
            continue
        gone = 0
        weight = get_row_weight(table, group)
        for piece in range(group_width(table)):
            if table.disks[group, piece] == nowhere:
                gone |= 1 << piece
                pieces += weight
                size_bytes += weight * compute_piece_bytes(table, group, piece)
        if not gone:
            whole += weight
        elif compute_loss_margin(table, gone) < 0:
            lost += weight
        else:
            degraded += weight
    return whole, degraded, lost, pieces, size_bytes


@compiled(lambda table, _ticket_ns, groups, *_: 2 * len(groups) * group_width(table))
def assign(
    table: Table, ticket_ns: Ints, groups: Numbers, places: Column, ticket: int, rules: tuple[bool, int, int, bool]
) -> None:
    """Choose a repair queue for each chunk or stripe and write it to ``places``; IDLE means no new entry.

    ``ticket``: the index of the enqueue time for new entries, BACK to requeue, or RIPE to requeue only those whose repair
    delay is over. ``rules``: whether those closest to data loss go first; the configured ``lazy_below`` or 0; a
    cutoff time, after which entries are still delayed; and whether that includes those that can lose no further piece.
    """
    by_priority, lazy_below, due_ns, delays_last_copy = rules
    for row in range(len(groups)):
        prefetch(table.disks, group_ahead(groups, row))
        group = groups[row]
        was = table.states[group] & PLACE_BITS
        places[row] = IDLE
        if ticket == RIPE and (was != DELAYED or ticket_ns[table.tickets[group]] > due_ns):
            continue
        if was >= PLANNED or (ticket < 0 and was == IDLE):
            continue
        missing = mask_missing(table, group, DEAD)
        left = compute_loss_margin(table, missing)
        is_lazy = 0 < lazy_below <= left + 1 and not table.states[group] & STARTED
        if not missing or is_lazy or (left < 0 and compute_loss_margin(table, mask_missing(table, group, GONE)) < 0):
            table.states[group] &= 255 - STARTED - RETRIED
            set_place(table, group, IDLE)
            continue
        place = min(max(left, 0) + 1, QUEUES) if by_priority else 1
        if was == IDLE:
            table.tickets[group] = ticket
        may_wait = lazy_below > 0 or not table.states[group] & STARTED
        if may_wait and (left > 0 or delays_last_copy) and ticket_ns[table.tickets[group]] > due_ns:
            place = DELAYED
        elif lazy_below:
            table.states[group] |= STARTED
        if place != was:
            set_place(table, group, place)
            places[row] = place


@compiled(lambda _table, groups, *_: len(groups))
def shift(table: Table, groups: Numbers, was: int, place: int) -> int:
    """Set chunks or stripes in queue state ``was`` to ``place``; move them to the front, return their count."""
    count = 0
    for row, group in enumerate(groups):
        prefetch(table.states, group_ahead(groups, row))
        if table.states[group] & PLACE_BITS == was:
            set_place(table, group, place)
            groups[count] = group
            count += 1
    return count


@compiled(lambda table, groups, *_: 2 * len(groups) * group_width(table))
def describe(table: Table, groups: Numbers, leaving: Ints, holders: Ints, found: Ints) -> None:
    """Fill ``holders`` with the live servers that store each chunk or stripe, once for each piece.

    One piece on the server ``leaving`` is left out.

    ``found``, [n, 4], receives the number of those servers, the bytes of the row's largest piece, the index of the one on
    ``leaving`` (or -1), and the number of further losses that can be tolerated.
    """
    for row in range(len(groups)):
        prefetch(table.disks, group_ahead(groups, row))
        group = groups[row]
        count = 0
        moving = -1
        missing = 0
        for piece in range(group_width(table)):
            disk = table.disks[group, piece]
            if table.disk_states[disk] >= DEAD:
                missing |= 1 << piece
            elif table.server_of[disk] == leaving[row] and moving < 0:
                moving = piece
            else:
                holders[row, count] = table.server_of[disk]
                count += 1
        found[row, 0] = count
        found[row, 1] = get_row_weight(table, group) * compute_piece_bytes(table, group, group_width(table))
        found[row, 2] = moving
        found[row, 3] = compute_loss_margin(table, missing)
