"""Helpers that all loops share: the state of a group's pieces, and the rules of :mod:`feitian_sim.pangu.redundancy`."""

from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.arrays import Numbers
from feitian_sim.pangu.batched.table.state import DEAD, IDLE, PLACE_BITS, SILENT, Table

#: Prefetch distance in groups; about the number of cache misses that a core can have in flight. The groups of a disk lie
#: anywhere in a table of gigabytes, so loops over them mostly wait for memory.
_AHEAD = 32


@inlined
def group_ahead(groups: Numbers, row: int) -> int:
    """Return the chunk or stripe to prefetch while a loop processes ``groups[row]``."""
    return int(groups[min(row + _AHEAD, len(groups) - 1)])


@inlined
def group_width(table: Table) -> int:
    """Return the number of pieces in a group."""
    return int(table.disks.shape[1])


@inlined
def get_data_count(table: Table) -> int:
    """Return the number of data chunks in a group."""
    return int(table.lengths.shape[1])


@inlined
def has_local_groups(table: Table) -> bool:
    """Whether the scheme is a local reconstruction code."""
    return bool(table.local[0])


@inlined
def count_bits(mask: int) -> int:
    """The number of bits that are set, without a branch (Warren, Hacker's Delight, ch. 5)."""
    mask -= mask >> 1 & 0x5555555555555555
    mask = (mask & 0x3333333333333333) + (mask >> 2 & 0x3333333333333333)
    mask = mask + (mask >> 4) & 0x0F0F0F0F0F0F0F0F
    mask += mask >> 8
    mask += mask >> 16
    return mask + (mask >> 32) & 0x7F


@inlined
def compute_loss_margin(table: Table, missing: int) -> int:
    """Return how many more replicas or fragments can safely be lost; negative if data is already lost."""
    spare: int = table.counts.global_parities - count_bits(missing)
    if not has_local_groups(table):
        return spare
    is_exposed = False
    for parity in range(get_data_count(table), table.counts.first_global_parity):
        hit = missing & table.local[parity]
        spare += 1 if hit else 0
        is_exposed |= hit != 0 and hit != table.local[parity]
    is_exposed |= table.counts.global_parities - count_bits(missing >> table.counts.first_global_parity) > spare
    return spare if spare < 0 or is_exposed else spare + 1


@inlined
def is_blocked(table: Table, missing: int) -> bool:
    """Whether a group without the pieces in the mask ``missing`` is below the minimum for serving requests."""
    return bool(group_width(table) - count_bits(missing) < table.counts.active_pieces)


@inlined
def is_local(table: Table, piece: int, missing: int) -> bool:
    """Whether a fragment can be rebuilt locally: the rest of its local parity group is present."""
    return bool(table.local[piece] & (missing | 1 << piece) == 1 << piece)


@inlined
def mask_missing(table: Table, group: int, state: int) -> int:
    """Return the bit mask of a chunk's replicas or stripe's fragments on disks in ``state`` or worse."""
    mask = 0
    for piece in range(group_width(table)):
        mask |= int(table.disk_states[table.disks[group, piece]] >= state) << piece
    return mask


@inlined
def round_to_units(table: Table, size_bytes: int) -> int:
    """Return the disk space of a piece of ``size_bytes``."""
    unit_bytes = int(table.counts.allocation_unit_bytes)
    return size_bytes + -size_bytes % unit_bytes if unit_bytes > 1 else size_bytes


@inlined
def get_row_weight(table: Table, group: int) -> int:
    """Return the number of real chunks or stripes for which a row stands."""
    return int(table.weights[group]) if len(table.weights) else 1


@inlined
def compute_piece_bytes(table: Table, group: int, piece: int) -> int:
    """Return the bytes of one real piece. One that is not a data chunk is as long as the longest."""
    if piece < get_data_count(table):
        return int(table.lengths[group, piece])
    longest = 0
    for chunk in range(get_data_count(table)):
        longest = max(longest, int(table.lengths[group, chunk]))
    return longest


@inlined
def is_unrecoverable(table: Table, group: int, chunk: int, missing: int) -> bool:
    """Whether a data chunk is in :meth:`.Redundancy.list_lost` and not empty, assuming that ``missing`` loses data."""
    is_lost = table.counts.is_interleaved or (missing >> chunk & 1 == 1 and not is_local(table, chunk, missing))
    return bool(is_lost and table.lengths[group, chunk] > 0)


@inlined
def rank_piece(table: Table, group: int, piece: int) -> int:
    """Return :meth:`.GroupMap.rank_pieces` for one piece; the primary has the lowest rank.

    A row without a placement group keeps its own order. So does a dead piece, which a client may still take to be there.
    """
    if group >= len(table.placement_groups) or table.placement_groups[group] < 0:
        return piece
    disk = table.disks[group, piece]
    for position in range(group_width(table)):
        if table.mapped_disks[table.placement_groups[group], position] == disk:
            return position
    return piece if table.disk_states[disk] >= DEAD else group_width(table) + piece


@inlined
def find_primary(table: Table, group: int, pieces: int) -> int:
    """Return the piece with the lowest :func:`rank_piece` in the mask ``pieces``, which is not 0."""
    primary = 0
    lowest = 2 * group_width(table)
    for piece in range(group_width(table)):
        if pieces >> piece & 1:
            rank = rank_piece(table, group, piece)
            primary = piece if rank < lowest else primary
            lowest = min(rank, lowest)
    return primary


@inlined
def tally_loss(table: Table, group: int, gone: int, by: int) -> None:
    """Add ``by`` (1 or -1) to the loss counters for a chunk or stripe with the loss bit mask ``gone``."""
    by *= get_row_weight(table, group)
    if compute_loss_margin(table, gone) >= 0:
        table.by_gone[count_bits(gone)] += by
        return
    table.counts.lost_groups += by
    for chunk in range(get_data_count(table)):
        if is_unrecoverable(table, group, chunk, gone):
            table.counts.lost_chunks += by
            table.counts.lost_bytes += by * int(table.lengths[group, chunk])


@inlined
def set_place(table: Table, group: int, place: int) -> None:
    """Set the queue state of a group."""
    state = int(table.states[group])
    table.by_place[state & PLACE_BITS] -= 1
    table.by_place[place] += 1
    if (place == IDLE) != (state & PLACE_BITS == IDLE):
        table.counts.open_groups += get_row_weight(table, group) * (-1 if place == IDLE else 1)
    table.states[group] = state & ~PLACE_BITS | place


@inlined
def holds_piece(table: Table, group: int, disk: int, pieces: int) -> bool:
    """Whether one of the first ``pieces`` replicas or fragments of a chunk or stripe is on ``disk``."""
    found = False
    for piece in range(pieces):
        found |= table.disks[group, piece] == disk
    return found


@inlined
def mask_fixed_sources(table: Table, piece: int, unreadable: int) -> int:
    """Return the bit mask of fragments that a local reconstruction code reads for a rebuild; 0 if too few."""
    if is_local(table, piece, unreadable):
        return int(table.local[piece] & ~(1 << piece))
    if compute_loss_margin(table, unreadable) < 0:
        return 0
    k = get_data_count(table)
    sources = 0
    for source in range(group_width(table)):
        is_useless = k <= source < table.counts.first_global_parity and not table.local[source] & unreadable
        if not unreadable >> source & 1 and not is_useless and count_bits(sources) < k:
            sources |= 1 << source
    return sources


def tally_risk(table: Table, group: int, change: int) -> None:
    """Add a group to the counts of degraded and critical ones (``change`` 1), or remove it before it changes (-1)."""
    unreadable = mask_missing(table, group, SILENT) if table.counts.tracks_risk else 0
    if unreadable:
        groups = change * get_row_weight(table, group)
        margin = compute_loss_margin(table, unreadable)
        table.counts.degraded_groups += groups
        table.by_unreadable[count_bits(unreadable) if margin >= 0 else group_width(table)] += groups
        if margin <= 0:
            table.counts.critical_groups += groups
