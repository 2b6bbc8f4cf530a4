"""Loops that put pieces on disks, and keep the index of the groups on each disk."""

import numpy as np

from feitian_sim.kernel.jit.compiled import compiled, inlined, prefetch
from feitian_sim.pangu.batched.arrays import Floats, Ints, Numbers
from feitian_sim.pangu.batched.table.pieces import (
    compute_piece_bytes,
    get_row_weight,
    holds_piece,
    round_to_units,
)
from feitian_sim.pangu.batched.table.state import GONE, PAGE, Table
from feitian_sim.pangu.placement.disks import ATTEMPTS, compute_retry_rank
from feitian_sim.pangu.placement.disks import compute_position as disk_position

_LINE_BYTES = 64


@inlined
def _enter(table: Table, disk: int, group: int) -> None:
    offset = table.entries[disk] & PAGE - 1
    if not offset:
        table.counts.free_pages -= 1
        page = table.free_pages[table.counts.free_pages]
        if table.entries[disk]:
            table.next_page[table.last_page[disk]] = page
        else:
            table.first_page[disk] = page
        table.last_page[disk] = page
    table.pages[table.last_page[disk], offset] = group
    table.entries[disk] += 1


@inlined
def _clear(table: Table, disk: int) -> None:
    page = table.first_page[disk]
    for _ in range(-(-table.entries[disk] // PAGE)):
        table.free_pages[table.counts.free_pages] = page
        table.counts.free_pages += 1
        page = table.next_page[page]
    table.entries[disk] = 0


@inlined
def put_piece(table: Table, group: int, piece: int, disk: int, size_bytes: int) -> None:
    """Record that ``disk`` stores a piece, of ``size_bytes`` in each real group."""
    table.disks[group, piece] = disk
    table.held_rows[disk] += 1
    table.held[disk] += get_row_weight(table, group)
    table.used_bytes[disk] += get_row_weight(table, group) * round_to_units(table, size_bytes)
    _enter(table, disk, group)


@inlined
def take_piece(table: Table, group: int, disk: int, size_bytes: int) -> None:
    """Free the space of a piece. Its index entry stays until the disk is empty."""
    table.held_rows[disk] -= 1
    table.held[disk] -= get_row_weight(table, group)
    table.used_bytes[disk] -= get_row_weight(table, group) * round_to_units(table, size_bytes)
    if not table.held_rows[disk]:
        _clear(table, disk)


@compiled(lambda *_: 20)
def index_row(table: Table, group: int) -> None:
    """Add a row to the index of each of its disks. Their pieces and bytes already include it."""
    for piece in range(table.disks.shape[1]):
        disk = table.disks[group, piece]
        if table.disk_states[disk] != GONE:
            table.held_rows[disk] += 1
            _enter(table, disk, group)


@compiled(lambda _table, _disk, found: 0.1 * len(found))
def read_index(table: Table, disk: int, found: Numbers) -> None:
    """Fill ``found`` with the chunk or stripe ids in a disk's index."""
    page = table.first_page[disk]
    for first in range(0, len(found), PAGE):
        following = table.next_page[page]
        prefetch(table.next_page, following)
        for offset in range(0, PAGE, _LINE_BYTES // 4):
            prefetch(table.pages, following, offset)
        target = found[first : first + PAGE]
        for offset in range(len(target)):
            target[offset] = table.pages[page, offset]
        page = following


@compiled(lambda _table, _disk, groups: len(groups))
def write_index(table: Table, disk: int, groups: Numbers) -> None:
    """Replace a disk's index entries with ``groups``."""
    _clear(table, disk)
    for group in groups:
        _enter(table, disk, group)


@inlined
def _locate_disk(point: float, lowest: int, count: int, ends: Floats) -> int:
    """Return the disk, of ``count`` from ``lowest`` on, whose share of [0, 1) contains ``point``."""
    disk = lowest + int(point * count)
    while ends[disk] <= point:
        disk += 1
    while disk > lowest and ends[disk - 1] > point:
        disk -= 1
    return disk


@compiled(lambda _table, _first, servers, *_: 5 * servers.size)
def deal(
    table: Table,
    first: int,
    servers: Numbers,
    given: Numbers,
    first_disk: Numbers,
    ends: Floats,
    room_bytes: Ints,
    dealt: Ints,
) -> int:
    """Assign disks to replicas or fragments, from table row ``first`` on, as in :mod:`..placement.disks`.

    ``given``: each piece's disk in its server, or -1; or empty. ``ends``: the upper end of each disk's share of [0, 1).
    ``dealt``: the assignments per server so far. Returns a server that ran out of space, or -1 on success.
    """
    for row in range(len(servers)):
        for piece in range(servers.shape[1]):
            server = servers[row, piece]
            piece_bytes = compute_piece_bytes(table, first + row, piece)
            size_bytes = get_row_weight(table, first + row) * round_to_units(table, piece_bytes)
            rank = dealt[server]
            dealt[server] += 1
            lowest = first_disk[server]
            count = first_disk[server + 1] - first_disk[server]
            if not count:
                return int(server)
            is_first = True
            for earlier in range(piece):
                is_first &= servers[row, earlier] != server
            disk = lowest
            before = 0 if is_first else piece
            is_given = len(given) > 0 and given[row, piece] >= 0
            if is_given:
                disk = lowest + given[row, piece]
            for attempt in range(0 if is_given else ATTEMPTS + count):
                point = disk_position(server, rank if is_first else compute_retry_rank(rank, attempt, count), count)
                disk = _locate_disk(point, lowest, count, ends) if attempt < ATTEMPTS else lowest + attempt - ATTEMPTS
                if not holds_piece(table, first + row, disk, before):
                    break
            if table.used_bytes[disk] + size_bytes > room_bytes[disk] or holds_piece(table, first + row, disk, before):
                disk = -1
                soonest = np.inf
                for candidate in range(first_disk[server], first_disk[server + 1]):
                    turn = (table.held_rows[candidate] + 0.5) / room_bytes[candidate] if room_bytes[candidate] else np.inf
                    fits = table.used_bytes[candidate] + size_bytes <= room_bytes[candidate]
                    if turn < soonest and fits and not holds_piece(table, first + row, candidate, before):
                        disk = candidate
                        soonest = turn
                if disk < 0:
                    return int(server)
            put_piece(table, first + row, piece, disk, piece_bytes)
    return -1
