"""The inner loops of the batched model: the group table, its index, and the schedule of single copies.

Plain loops over arrays: numba compiles them (no fast-math, so the bits are those of the uncompiled form, which
``NUMBA_DISABLE_JIT=1`` runs). They are in one file because numba's cache notices changes of this file only. They
allocate nothing, so they are compiled without reference counting, which would cost more than their work.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar, cast

import numpy as np
from llvmlite import ir
from numba import njit, types
from numba.extending import intrinsic, overload

from feitian_sim.hardware.sharing import SPARE_PIECES
from feitian_sim.pangu import repair_limits as limits
from feitian_sim.pangu.batched import arrays as a
from feitian_sim.pangu.batched.arrays import Column, Copies, Floats, Ints, Numbers, Table
from feitian_sim.pangu.placement.disks import ATTEMPTS, other_rank
from feitian_sim.pangu.placement.disks import position as disk_position

F = TypeVar("F", bound=Callable[..., Any])
#: Maximum number of planned copies scanned for one that can start, as in the explicit planner.
_MAX_CHECKS = 64
#: Copies share a row of the log if their recovery times differ by less than 1 / _LOG_PARTS.
_LOG_PARTS = 100
#: Number of log rows scanned for one to merge with.
_LOG_CHECK = 12
#: Prefetch distance in groups; about the number of cache misses that a core can have in flight.
_AHEAD = 32
_LINE_BYTES = 64
_STARTED, _BUSY, _RETURNED = range(3)
_OPTIONS: dict[str, Any] = {"_nrt": False, "error_model": "numpy", "no_cfunc_wrapper": True}


def _compiled(function: F) -> F:
    return cast(F, njit(cache=True, **_OPTIONS)(function))


def _inlined(function: F) -> F:
    """Compile a function for inlining into other compiled functions, skipping the slow-to-build Python wrapper."""
    options: dict[str, Any] = {**_OPTIONS, "no_cpython_wrapper": True}
    return cast(F, njit(forceinline=True, **options)(function))


_disk_position = _inlined(disk_position)
_other_rank = _inlined(other_rank)
_copy_limits = _inlined(limits.copy_limits)


# Prefetching. The groups of a disk lie anywhere in a table of gigabytes, so loops over them mostly wait for memory.


def _prefetch(column: Any, row: int) -> None:
    """Prefetch a row into the CPU cache. It changes no result, and does nothing where not compiled."""


@intrinsic
def _prefetch_address(_context: Any, address: Any) -> Any:
    def generate(_context: Any, builder: Any, _signature: Any, arguments: Any) -> None:
        pointer, number = ir.IntType(8).as_pointer(), ir.IntType(32)
        kind = ir.FunctionType(ir.VoidType(), [pointer, number, number, number])
        # LLVM's arguments: for reading, into all caches, of data.
        hints = [number(0), number(3), number(1)]
        prefetch = builder.module.declare_intrinsic("llvm.prefetch", [pointer], kind)
        builder.call(prefetch, [builder.inttoptr(arguments[0], pointer), *hints])

    return types.void(types.intp), generate


@overload(_prefetch, jit_options=cast(Any, {"_nrt": False, "forceinline": True}))
def _compiled_prefetch(column: Any, row: int) -> Any:
    def prefetch(column: Any, row: int) -> None:
        _prefetch_address(np.intp(column.ctypes.data) + row * column.strides[0])  # type: ignore[call-arg]

    return prefetch


@_inlined
def _ahead(groups: Numbers, row: int) -> int:
    """Return the chunk or stripe to prefetch while a loop processes ``groups[row]``."""
    return int(groups[min(row + _AHEAD, len(groups) - 1)])


# Rules of the redundancy scheme, as in feitian_sim.pangu.redundancy


@_inlined
def _width(t: Table) -> int:
    return len(t.replicas) or int(t.disks.shape[1])


@_inlined
def _data_count(t: Table) -> int:
    return 1 if len(t.replicas) else int(t.lengths.shape[1])


@_inlined
def _has_local_groups(t: Table) -> bool:
    return not len(t.replicas) and bool(t.local[0])


@_inlined
def _bits(mask: int) -> int:
    """The number of bits that are set, without a branch (Warren, Hacker's Delight, ch. 5)."""
    mask -= mask >> 1 & 0x5555555555555555
    mask = (mask & 0x3333333333333333) + (mask >> 2 & 0x3333333333333333)
    mask = mask + (mask >> 4) & 0x0F0F0F0F0F0F0F0F
    mask += mask >> 8
    mask += mask >> 16
    return mask + (mask >> 32) & 0x7F


@_inlined
def _margin(t: Table, missing: int) -> int:
    """Return how many more replicas or fragments can safely be lost; negative if data is already lost."""
    spare: int = t.spare[0] - _bits(missing)
    if not _has_local_groups(t):
        return spare
    is_exposed = False
    for parity in range(_data_count(t), t.spare[1]):
        hit = missing & t.local[parity]
        spare += 1 if hit else 0
        is_exposed |= hit != 0 and hit != t.local[parity]
    is_exposed |= t.spare[0] - _bits(missing >> t.spare[1]) > spare
    return spare if spare < 0 or is_exposed else spare + 1


@_inlined
def _is_local(t: Table, piece: int, missing: int) -> bool:
    """Whether a fragment can be rebuilt locally: the rest of its local parity group is present."""
    return not len(t.replicas) and bool(t.local[piece] & (missing | 1 << piece) == 1 << piece)


@_inlined
def _missing(t: Table, group: int, state: int) -> int:
    """Return the bit mask of a chunk's replicas or stripe's fragments on disks in ``state`` or worse."""
    mask = 0
    for piece in range(_width(t)):
        mask |= int(t.disk_states[t.disks[group, piece]] >= state) << piece
    return mask


@_inlined
def _size(t: Table, group: int, piece: int) -> int:
    if piece < _data_count(t):
        return int(t.lengths[group, piece])
    longest = 0
    for chunk in range(_data_count(t)):
        longest = max(longest, int(t.lengths[group, chunk]))
    return longest


@_inlined
def _is_unrecoverable(t: Table, group: int, chunk: int, missing: int) -> bool:
    """Whether a data chunk can be neither read nor decoded, assuming the mask ``missing`` loses data."""
    return bool(missing >> chunk & 1 and t.lengths[group, chunk] > 0 and not _is_local(t, chunk, missing))


@_inlined
def _tally(t: Table, group: int, gone: int, by: int) -> None:
    """Add ``by`` (1 or -1) to the loss counters for a chunk or stripe with the loss bit mask ``gone``."""
    if _margin(t, gone) >= 0:
        t.by_gone[_bits(gone)] += by
        return
    t.counts[a.LOST_GROUPS] += by
    for chunk in range(_data_count(t)):
        if _is_unrecoverable(t, group, chunk, gone):
            t.counts[a.LOST_CHUNKS] += by
            t.counts[a.LOST_BYTES] += by * int(t.lengths[group, chunk])


@_inlined
def _set_place(t: Table, group: int, place: int) -> None:
    state = int(t.states[group])
    t.by_place[state & a.PLACE_BITS] -= 1
    t.by_place[place] += 1
    t.states[group] = state & ~a.PLACE_BITS | place


# The index


@_inlined
def _enter(t: Table, disk: int, group: int) -> None:
    offset = t.entries[disk] & a.PAGE - 1
    if not offset:
        t.counts[a.FREE_PAGES] -= 1
        page = t.free_pages[t.counts[a.FREE_PAGES]]
        if t.entries[disk]:
            t.next_page[t.last_page[disk]] = page
        else:
            t.first_page[disk] = page
        t.last_page[disk] = page
    t.pages[t.last_page[disk], offset] = group
    t.entries[disk] += 1


@_inlined
def _clear(t: Table, disk: int) -> None:
    page = t.first_page[disk]
    for _ in range(-(-t.entries[disk] // a.PAGE)):
        t.free_pages[t.counts[a.FREE_PAGES]] = page
        t.counts[a.FREE_PAGES] += 1
        page = t.next_page[page]
    t.entries[disk] = 0


@_inlined
def _put(t: Table, group: int, piece: int, disk: int, size_bytes: int) -> None:
    t.disks[group, piece] = disk
    t.held[disk] += 1
    t.used_bytes[disk] += size_bytes
    _enter(t, disk, group)


@_inlined
def _take(t: Table, disk: int, size_bytes: int) -> None:
    t.held[disk] -= 1
    t.used_bytes[disk] -= size_bytes
    if not t.held[disk]:
        _clear(t, disk)


@_compiled
def read_index(t: Table, disk: int, found: Numbers) -> None:
    """Fill ``found`` with the chunk or stripe ids in a disk's index."""
    page = t.first_page[disk]
    for first in range(0, len(found), a.PAGE):
        following = t.next_page[page]
        _prefetch(t.next_page, following)
        for offset in range(0, a.PAGE, _LINE_BYTES // 4):
            _prefetch(t.pages[following], offset)
        source, target = t.pages[page], found[first : first + a.PAGE]
        for offset in range(len(target)):
            target[offset] = source[offset]
        page = following


@_compiled
def write_index(t: Table, disk: int, groups: Numbers) -> None:
    """Replace a disk's index entries with ``groups``."""
    _clear(t, disk)
    for group in groups:
        _enter(t, disk, group)


@_inlined
def _disk_at(point: float, lowest: int, count: int, ends: Floats) -> int:
    """Return the disk, of ``count`` from ``lowest`` on, whose share of [0, 1) contains ``point``."""
    disk = lowest + int(point * count)
    while ends[disk] <= point:
        disk += 1
    while disk > lowest and ends[disk - 1] > point:
        disk -= 1
    return disk


@_compiled
def deal(
    t: Table,
    first: int,
    servers: Numbers,
    ranks: Numbers,
    first_disk: Numbers,
    ends: Floats,
    room_bytes: Ints,
    dealt: Ints,
) -> int:
    """Assign disks to replicas or fragments, from table row ``first`` on, as in :mod:`..placement.disks`.

    ``ranks``: the placement group ranks, or an empty array. ``ends``: the upper end of each disk's share of [0, 1).
    ``dealt``: the assignments per server so far. Returns a server that ran out of space, or -1 on success.
    """
    for row in range(len(servers)):
        for piece in range(servers.shape[1]):
            server, size_bytes = servers[row, piece], _size(t, first + row, piece)
            rank = ranks[row, piece] if len(ranks) and ranks[row, piece] >= 0 else dealt[server]
            dealt[server] += 1
            lowest, count = first_disk[server], first_disk[server + 1] - first_disk[server]
            if not count:
                return int(server)
            is_first = True
            for earlier in range(piece):
                is_first &= servers[row, earlier] != server
            disk, before = lowest, 0 if is_first else piece
            for attempt in range(ATTEMPTS + count):
                point = _disk_position(server, rank if is_first else _other_rank(rank, attempt, count), count)
                disk = _disk_at(point, lowest, count, ends) if attempt < ATTEMPTS else lowest + attempt - ATTEMPTS
                if not _holds(t, first + row, disk, before):
                    break
            if t.used_bytes[disk] + size_bytes > room_bytes[disk] or _holds(t, first + row, disk, before):
                disk, soonest = -1, np.inf
                for candidate in range(first_disk[server], first_disk[server + 1]):
                    turn = (t.held[candidate] + 0.5) / room_bytes[candidate]
                    fits = t.used_bytes[candidate] + size_bytes <= room_bytes[candidate]
                    if turn < soonest and fits and not _holds(t, first + row, candidate, before):
                        disk, soonest = candidate, turn
                if disk < 0:
                    return int(server)
            _put(t, first + row, piece, disk, size_bytes)
    return -1


# Losses


@_compiled
def destroy(t: Table, disk: int, groups: Numbers) -> None:
    """Destroy the replicas or fragments on ``disk`` of the chunks or stripes ``groups``; update counters."""
    nowhere = len(t.held) - 1
    for row, group in enumerate(groups):
        _prefetch(t.disks, _ahead(groups, row))
        gone = _missing(t, group, a.GONE)
        for piece in range(_width(t)):
            if t.disks[group, piece] == disk:
                size_bytes = _size(t, group, piece)
                t.disks[group, piece] = nowhere
                _take(t, disk, size_bytes)
                t.counts[a.DESTROYED_PIECES] += 1
                t.counts[a.DESTROYED_BYTES] += size_bytes
                _tally(t, group, gone, -1)
                _tally(t, group, gone | 1 << piece, 1)
    review(t, groups)


@_compiled
def review(t: Table, groups: Numbers) -> None:
    """Update the ``UNAVAILABLE`` flag of the chunks or stripes ``groups``, and the unavailable count."""
    for row, group in enumerate(groups):
        _prefetch(t.disks, _ahead(groups, row))
        is_out = _margin(t, _missing(t, group, a.SILENT)) < 0 and _margin(t, _missing(t, group, a.GONE)) >= 0
        if (is_out or t.counts[a.UNAVAILABLE_GROUPS]) and is_out != bool(t.states[group] & a.UNAVAILABLE):
            t.states[group] ^= a.UNAVAILABLE
            t.counts[a.UNAVAILABLE_GROUPS] += 1 if is_out else -1


@_compiled
def keep_degraded(t: Table, groups: Numbers) -> int:
    """Move chunks or stripes with a destroyed replica or fragment to the front; return their number."""
    count = 0
    for row, group in enumerate(groups):
        _prefetch(t.disks, _ahead(groups, row))
        if _missing(t, group, a.GONE):
            groups[count] = group
            count += 1
    return count


@_compiled
def count_unreadable(t: Table, disk: int, groups: Numbers, by_missing: Ints) -> None:
    """Update the histogram ``by_missing`` for the chunks or stripes ``groups`` on an unreadable disk.

    Each moves from the bin for its destroyed replicas or fragments to the bin for all its unreadable ones, only once.
    """
    for row, group in enumerate(groups):
        _prefetch(t.disks, _ahead(groups, row))
        gone, unreadable = _missing(t, group, a.GONE), _missing(t, group, a.SILENT)
        first = 0
        while not (unreadable & ~gone) >> first & 1:
            first += 1
        if t.disks[group, first] == disk and _margin(t, gone) >= 0:
            by_missing[_bits(gone)] -= 1
            by_missing[_bits(unreadable) if _margin(t, unreadable) >= 0 else len(by_missing) - 1] += 1


@_compiled
def count_unavailable_chunks(t: Table, groups: Numbers) -> int:
    """Count the data chunks in ``groups`` that can currently be neither read nor decoded, but are not lost."""
    count = 0
    for row, group in enumerate(groups):
        _prefetch(t.disks, _ahead(groups, row))
        unreadable = _missing(t, group, a.SILENT)
        if _margin(t, unreadable) < 0:
            gone = _missing(t, group, a.GONE)
            for chunk in range(_data_count(t)):
                is_lost = _margin(t, gone) < 0 and _is_unrecoverable(t, group, chunk, gone)
                count += 1 if _is_unrecoverable(t, group, chunk, unreadable) and not is_lost else 0
    return count


@_compiled
def recount(t: Table) -> tuple[int, int, int, int, int]:
    """Count intact, degraded and lost chunks or stripes, and destroyed replicas or fragments and bytes."""
    nowhere = len(t.held) - 1
    whole = degraded = lost = pieces = size_bytes = 0
    for group in range(len(t.disks)):
        gone = 0
        for piece in range(_width(t)):
            if t.disks[group, piece] == nowhere:
                gone |= 1 << piece
                pieces += 1
                size_bytes += _size(t, group, piece)
        if not gone:
            whole += 1
        elif _margin(t, gone) < 0:
            lost += 1
        else:
            degraded += 1
    return whole, degraded, lost, pieces, size_bytes


# Queues


@_compiled
def assign(t: Table, c: Copies, groups: Numbers, places: Column, ticket: int, rules: tuple[bool, int, int]) -> None:
    """Choose a repair queue for each chunk or stripe and write it to ``places``; IDLE means no new entry.

    ``ticket``: the index of the enqueue time for new entries, BACK to requeue, or RIPE to requeue only those whose repair
    delay is over. ``rules``: whether those closest to data loss go first; the configured ``lazy_below`` or 0; and a
    cutoff time, after which entries are still delayed.
    """
    by_priority, lazy_below, due_ns = rules
    for row in range(len(groups)):
        _prefetch(t.disks, _ahead(groups, row))
        group = groups[row]
        was = t.states[group] & a.PLACE_BITS
        places[row] = a.IDLE
        if ticket == a.RIPE and (was != a.DELAYED or c.ticket_ns[t.tickets[group]] > due_ns):
            continue
        if was >= a.PLANNED or (ticket < 0 and was == a.IDLE):
            continue
        missing = _missing(t, group, a.DEAD)
        left = _margin(t, missing)
        is_lazy = 0 < lazy_below <= left + 1 and not t.states[group] & a.STARTED
        if not missing or is_lazy or (left < 0 and _margin(t, _missing(t, group, a.GONE)) < 0):
            t.states[group] &= 255 - a.STARTED
            _set_place(t, group, a.IDLE)
            continue
        place = min(max(left, 0) + 1, a.QUEUES) if by_priority else 1
        if was == a.IDLE:
            t.tickets[group] = ticket
        if left > 0 and c.ticket_ns[t.tickets[group]] > due_ns:
            place = a.DELAYED
        elif lazy_below:
            t.states[group] |= a.STARTED
        if place != was:
            _set_place(t, group, place)
            places[row] = place


@_compiled
def shift(t: Table, groups: Numbers, was: int, place: int) -> int:
    """Set chunks or stripes in queue state ``was`` to ``place``; move them to the front, return their count."""
    count = 0
    for row, group in enumerate(groups):
        _prefetch(t.states, _ahead(groups, row))
        if t.states[group] & a.PLACE_BITS == was:
            _set_place(t, group, place)
            groups[count] = group
            count += 1
    return count


@_compiled
def describe(t: Table, groups: Numbers, leaving: Ints, holders: Ints, found: Ints) -> None:
    """Fill ``holders`` with the live servers that store each chunk or stripe, once for each piece.

    One piece on the server ``leaving`` is left out.

    ``found``, [n, 4], receives the number of those servers, the largest replica or fragment size, the index of the one on
    ``leaving`` (or -1), and the number of further losses that can be tolerated.
    """
    for row in range(len(groups)):
        _prefetch(t.disks, _ahead(groups, row))
        group, count, moving, missing = groups[row], 0, -1, 0
        for piece in range(_width(t)):
            disk = t.disks[group, piece]
            if t.disk_states[disk] >= a.DEAD:
                missing |= 1 << piece
            elif t.server_of[disk] == leaving[row] and moving < 0:
                moving = piece
            else:
                holders[row, count] = t.server_of[disk]
                count += 1
        found[row, 0], found[row, 1] = count, _size(t, group, _width(t))
        found[row, 2], found[row, 3] = moving, _margin(t, missing)


# Copies


@_inlined
def _is_busy(c: Copies, lane: int, server: int) -> bool:
    """Return whether a server has no free slot as a copy source or for a move. Repairs block all its moves."""
    is_repairing = lane != a.REPAIR and c.taken[a.REPAIR, server] + c.clones_in[server] > 0
    return bool(is_repairing or c.taken[lane, server] >= c.maximum[lane, server])


@_inlined
def _fixed_sources(t: Table, piece: int, unreadable: int) -> int:
    """Return the bit mask of fragments that a local reconstruction code reads for a rebuild; 0 if too few."""
    if _is_local(t, piece, unreadable):
        return int(t.local[piece] & ~(1 << piece))
    if _margin(t, unreadable) < 0:
        return 0
    k, sources = _data_count(t), 0
    for source in range(_width(t)):
        is_useless = k <= source < t.spare[1] and not t.local[source] & unreadable
        if not unreadable >> source & 1 and not is_useless and _bits(sources) < k:
            sources |= 1 << source
    return sources


@_inlined
def _best_sources(t: Table, c: Copies, lane: int, group: int, target: int, free: int, wanted: int) -> int:
    """Choose ``wanted`` replicas or fragments from the bit mask ``free`` to read: the target's zone first."""
    servers, rule, sources = len(c.rack), c.counts[a.SOURCE_RULE], 0
    first_turn = int(group) % servers
    for _ in range(wanted):
        best, lowest = 0, 1 << 62
        for piece in range(_width(t)):
            if (free & ~sources) >> piece & 1:
                server = t.server_of[t.disks[group, piece]]
                if rule == a.ANY_SOURCE:
                    # Knuth's multiplicative hash.
                    score = ((int(group) + 1) * (int(server) + 1) & 0x7FFFFFFF) * 2654435761 >> 8 & 0xFFFFFF
                else:
                    turn = int(server) + first_turn
                    score = int(c.taken[lane, server]) * servers + (turn if turn < servers else turn - servers)
                    score += 1 << 60 if rule == a.SAME_RACK and c.rack[server] != c.rack[target] else 0
                score += 1 << 61 if c.zone[server] != c.zone[target] else 0
                if score < lowest:
                    best, lowest = piece, score
        sources |= 1 << best
    return sources


@_inlined
def _next_piece(t: Table, group: int, missing: int, unreadable: int) -> int:
    """Pick the replica or fragment to rebuild: locally repairable first, then destroyed, then lowest index."""
    best, lowest = -1, 4
    for piece in range(_width(t)):
        if missing >> piece & 1:
            score = 0 if _is_local(t, piece, unreadable) else 2
            score += 0 if t.disk_states[t.disks[group, piece]] == a.GONE else 1
            if score < lowest:
                best, lowest = piece, score
    return best


@_inlined
def _holds(t: Table, group: int, disk: int, pieces: int) -> bool:
    """Whether one of the first ``pieces`` replicas or fragments of a chunk or stripe is on ``disk``."""
    found = False
    for piece in range(pieces):
        found |= t.disks[group, piece] == disk
    return found


@_inlined
def _emptiest_disk(t: Table, c: Copies, server: int, group: int, size_bytes: int) -> int:
    """Return the server's emptiest working disk with room and no piece of ``group``, or -1. Ties go to the first."""
    pieces = _width(t) if c.counts[a.SHARES_SERVERS] else 0
    for may_hang in range(2):
        emptiest, maximum = -1, 0.0
        for disk in range(c.first_disk[server], c.first_disk[server + 1]):
            free_bytes = c.room_bytes[disk] - t.used_bytes[disk] - c.reserved_bytes[disk]
            share = (free_bytes >= size_bytes) * free_bytes / max(c.room_bytes[disk], 1)
            if (may_hang and not _works(c, disk)) or _holds(t, group, disk, pieces):
                continue
            emptiest, maximum = disk if share > maximum else emptiest, max(share, maximum)
        if emptiest < 0 or _works(c, emptiest):
            break
    return emptiest


@_inlined
def _works(c: Copies, disk: int) -> bool:
    return bool(c.capacity[max(c.disk_links[disk, 0], c.disk_links[disk, 2])] > 0)


@_inlined
def _overflow(fills: float, drains: float, cycles: float) -> float:
    """Return the mean rate at which an on-off fluid source overflows a copy's buffer (Tucker, IEEE Trans. Commun. 1988).

    ``fills``, ``drains``: the mean rates at which the source would fill and drain the buffer if it had no ends.
    ``cycles``: its on-off cycles per piece of time, divided by ``fills``.
    """
    slack = drains - fills if abs(drains - fills) > 1e-6 else 1e-6
    exponent = SPARE_PIECES * cycles * slack / drains
    # The exponential by squaring, which gives the same bits on every processor.
    growth = 1 + min(abs(exponent), 40.0) / 256
    for _ in range(8):
        growth *= growth
    return slack * fills / ((fills + slack) * (growth if exponent > 0 else 1 / growth) - fills)


@_inlined
def _stall(c: Copies, link: np.int32, use: float) -> None:
    """Add the share of time for which clients stall a copy on a disk of which copies want the share ``use``.

    As in :mod:`feitian_sim.hardware.sharing`, a copy makes up for bursts of requests only within its buffer, and stalls
    on its disks add up, except where they overlap by more than that buffer. Bursts are on-off sources with the variance
    of Poisson arrivals, independent between disks. Times are in pieces.
    """
    per_piece, owed = c.clients[link, a.PER_PIECE], c.clients[link, a.OWED] / use
    returns = min(1.0, per_piece / (use + per_piece / 2)) * c.clients[link, a.RETURN_PIECES] * use
    taken = min(0.99, 1 - (1 - c.clients[link, a.CLIENT_BUSY]) / (1 + returns))
    # The rate at which a burst ends, and with it a stall.
    ends = 2 * (1 - taken) * (1 - taken) * per_piece / taken
    stalled = _overflow(taken * use, (1 - taken) * (1 - use), ends / use) / use
    stalled, before = max(0.0, min(stalled, taken * (1 - owed))), c.stalls[a.STALLED]
    # The overlap grows while this disk and an earlier one both stall the copy, and shrinks while neither does.
    overlap = _overflow(before * stalled, (1 - before) * (1 - stalled), ends * (2 - before - stalled))
    c.stalls[a.STALLED] = min(0.99, before + stalled - overlap)
    c.stalls[a.OWED_RATE] = min(c.stalls[a.OWED_RATE], owed)


@_inlined
def _stalled_ns(c: Copies, row: int, alone_ns: int, takes_ns: int) -> int:
    """Return the time of a transfer with the stalls on the links that it has reserved so far."""
    c.running[row, a.UNSTALLED_NS] = takes_ns
    stalled_ns = int(alone_ns / max(1 - c.stalls[a.STALLED], c.stalls[a.OWED_RATE]))
    if c.stalls[a.STALLED] and stalled_ns > takes_ns:
        c.counts[a.SHARED_NS], c.counts[a.BUSIEST], takes_ns = stalled_ns, limits.CLIENTS, stalled_ns
    c.stalls[a.TRANSFERRING] = takes_ns / (takes_ns + c.counts[a.DISPATCH_NS])
    return takes_ns


@_inlined
def _carry(c: Copies, row: int, link: np.int32, size_bytes: int, alone_ns: int, limit: np.int64) -> int:
    """Reserve a link for a copy and return the copy's duration on that link.

    ``alone_ns``: the duration at the copy's own rate limit. Copies that are transferring data share equally what clients
    leave of the link. A copy cannot finish before the link has carried all earlier copies, so no link exceeds its
    capacity. A disk head also seeks once per replica or fragment, as for a bulk transfer in the explicit model.
    ``limit``: the bottleneck to record if this link is the copy's slowest or busiest.
    """
    if link < 0 or c.capacity[link] <= 0:
        return 0
    dispatch_ns = c.counts[a.DISPATCH_NS]
    from_ns, whole_ns = (
        c.counts[a.CLOCK_NS] + dispatch_ns,
        (size_bytes + c.positioning_bytes[link]) * 1e9 / c.capacity[link],
    )
    c.carried_ns[link] += whole_ns
    if whole_ns > c.counts[a.ALONE_NS]:
        c.counts[a.ALONE_NS], c.counts[a.SLOWEST] = int(whole_ns), limit
    whole_ns /= c.left[link]
    c.taken_until_ns[link] = max(c.taken_until_ns[link], from_ns) + int(whole_ns)
    takes_ns: int = c.taken_until_ns[link] - from_ns
    others = c.on_link[link]
    if len(c.clients) and c.clients[link, a.CLIENT_BUSY] > 0:
        _stall(c, link, min(0.99, (1 + others * c.stalls[a.TRANSFERRING]) * whole_ns * c.left[link] / alone_ns))
    c.on_link[link] += 1
    c.links[row, c.running[row, a.LINKS]] = link
    c.running[row, a.LINKS] += 1
    if (others + 1) * whole_ns > alone_ns:
        # The solution of t = whole (1 + others t / (t + dispatch)).
        half = ((others + 1) * whole_ns - dispatch_ns) / 2
        takes_ns = max(takes_ns, int(half + np.sqrt(half * half + whole_ns * dispatch_ns)))
    if takes_ns > c.counts[a.SHARED_NS]:
        c.counts[a.SHARED_NS], c.counts[a.BUSIEST] = takes_ns, _contended(c, link, limit)
    return takes_ns


@_inlined
def _contended(c: Copies, link: np.int32, limit: np.int64) -> np.int64:
    """Return the limit to name for a wait on a link: the clients if they take more of it than other copies do."""
    return np.int64(limits.CLIENTS) if c.left[link] * c.on_link[link] < 1 else limit


@_inlined
def _uplink(c: Copies, rack: int, turn: int, direction: int) -> np.int32:
    count = c.rack_links.shape[1]
    link: np.int32 = c.rack_links[rack, 0, direction]
    for step in range(count if count > 1 else 0):
        link = c.rack_links[rack, (turn + step) % count, direction]
        if c.capacity[link] > 0:
            break
    return link


@_inlined
def _transfer(t: Table, c: Copies, row: int) -> int:
    """Reserve the links of a starting copy, record its bottleneck, and return its transfer time."""
    group, disk, size_bytes = c.running[row, a.GROUP], c.running[row, a.TARGET], c.running[row, a.SIZE]
    target, read_bytes, sent, crossing, from_zones = t.server_of[disk], 0, 0, 0, 0
    for piece in range(_width(t)):
        read_bytes += _size(t, group, piece) if c.running[row, a.SOURCES] >> piece & 1 else 0
    takes_ns = alone_ns = int(c.seek_ns[disk]) + max(
        1, int(read_bytes * 8e9 / c.lanes[c.running[row, a.LANE], a.RATE_BPS])
    )
    c.running[row, a.LINKS], c.stalls[a.STALLED], c.stalls[a.OWED_RATE] = 0, 0.0, 1.0
    c.counts[a.ALONE_NS] = c.counts[a.SHARED_NS] = alone_ns
    c.counts[a.SLOWEST] = c.counts[a.BUSIEST] = limits.RATE
    disks, nics, uplinks = np.int64(limits.DISKS), np.int64(limits.NICS), c.counts[a.UPLINK_LIMIT]
    zones = np.int64(limits.ZONE_LINKS)
    for piece in range(_width(t)):
        if c.running[row, a.SOURCES] >> piece & 1:
            source, piece_bytes = c.read_from[row, piece], _size(t, group, piece)
            server = t.server_of[source]
            is_far, is_abroad = c.rack[server] != c.rack[target], c.zone[server] != c.zone[target]
            sent += piece_bytes if server != target else 0
            crossing += piece_bytes if is_far else 0
            from_zones += piece_bytes if is_abroad else 0
            for link in (c.disk_links[source, 0], c.disk_links[source, 2]):
                takes_ns = max(takes_ns, _carry(c, row, link, piece_bytes, alone_ns, disks))
            if c.counts[a.NETWORK_LIMITS] and server != target:
                zone_link = c.zone_links[c.zone[server], 0] if is_abroad else np.int32(-1)
                uplink = _uplink(c, c.rack[server], group, 0) if is_far else np.int32(-1)
                for link, limit in ((c.nic_links[server, 0], nics), (uplink, uplinks), (zone_link, zones)):
                    takes_ns = max(takes_ns, _carry(c, row, link, piece_bytes, alone_ns, limit))
    c.running[row, a.CROSSING], c.running[row, a.READ] = crossing, read_bytes
    c.running[row, a.FROM_ZONES], c.running[row, a.SENT] = from_zones, sent
    if c.counts[a.NETWORK_LIMITS]:
        core, uplink = np.int32(c.counts[a.CORE_LINK]), _uplink(c, c.rack[target], group, 1)
        for link, carried_bytes, limit in (
            (core, crossing, np.int64(limits.CORE)),
            (uplink, crossing, uplinks),
            (c.zone_links[c.zone[target], 1], from_zones, zones),
            (c.nic_links[target, 1], sent, nics),
        ):
            if carried_bytes:
                takes_ns = max(takes_ns, _carry(c, row, link, carried_bytes, alone_ns, limit))
    # A piece of a code is written when all its sources have been read.
    is_serial = c.running[row, a.SOURCES] & c.running[row, a.SOURCES] - 1 != 0
    if is_serial:
        takes_ns = _stalled_ns(c, row, alone_ns, takes_ns)
    read_ns, slowest, busiest = c.counts[a.ALONE_NS], c.counts[a.SLOWEST], c.counts[a.BUSIEST]
    if is_serial:
        c.counts[a.ALONE_NS] = 0
    write_ns = 0
    for link in (c.disk_links[disk, 1], c.disk_links[disk, 2]):
        write_ns = max(write_ns, _carry(c, row, link, size_bytes, alone_ns, disks))
    if not is_serial:
        takes_ns = _stalled_ns(c, row, alone_ns, max(takes_ns, write_ns))
    alone_ns = c.counts[a.ALONE_NS]
    if is_serial:
        slowest = disks if alone_ns > read_ns else slowest
        if write_ns - alone_ns > takes_ns - read_ns:
            busiest = _contended(c, max(c.disk_links[disk, 1], c.disk_links[disk, 2]), disks)
        takes_ns, alone_ns = takes_ns + write_ns, alone_ns + read_ns
    else:
        slowest, busiest = c.counts[a.SLOWEST], c.counts[a.BUSIEST]
    bound_by = _copy_limits(c.counts[a.DISPATCH_NS], takes_ns, alone_ns, read_bytes, slowest, busiest)
    c.running[row, a.BOUND_BY], c.running[row, a.BOUND_BY_QUEUED] = bound_by
    c.running[row, a.WRITE_NS] = write_ns if is_serial else 0
    return takes_ns


@_inlined
def _use_slots(t: Table, c: Copies, row: int, by: int) -> None:
    lane, disk = c.running[row, a.LANE], c.running[row, a.TARGET]
    c.lanes[lane, a.ACTIVE] += by
    c.reserved_bytes[disk] += by * c.running[row, a.SIZE]
    if lane == a.REPAIR:
        c.clones_in[t.server_of[disk]] += by
        c.bound[0, c.running[row, a.BOUND_BY]] += by
        c.bound[1, c.running[row, a.BOUND_BY_QUEUED]] += by
    else:
        c.taken[lane, t.server_of[disk]] += by
    for piece in range(_width(t)):
        if c.running[row, a.SOURCES] >> piece & 1:
            c.taken[lane, t.server_of[c.read_from[row, piece]]] += by
    for place in range(c.running[row, a.LINKS] if by < 0 else 0):
        c.on_link[c.links[row, place]] -= 1


@_inlined
def _release(t: Table, c: Copies, group: int) -> None:
    _set_place(t, group, a.PARKED)
    c.returned[c.counts[a.RETURNED]] = group
    c.counts[a.RETURNED] += 1


@_inlined
def _sources(t: Table, c: Copies, lane: int, group: int, target: int, piece: int) -> int:
    """Return the bit mask of replicas or fragments that a copy reads; 0 if busy, -1 if unreadable."""
    unreadable = free = 0
    for source in range(_width(t)):
        disk = t.disks[group, source]
        if t.disk_states[disk] != a.READABLE or not _works(c, disk):
            unreadable |= 1 << source
        elif not _is_busy(c, lane, t.server_of[disk]):
            free |= 1 << source
    k = _data_count(t)
    if lane == a.BALANCE or (lane != a.REPAIR and k > 1):
        return -1 if unreadable >> piece & 1 else free & 1 << piece
    if _has_local_groups(t):
        fixed = _fixed_sources(t, piece, unreadable)
        return -1 if not fixed else 0 if fixed & ~free else fixed
    if _margin(t, unreadable) < 0:
        return -1
    return _best_sources(t, c, lane, group, target, free, k) if _bits(free) >= k else 0


@_inlined
def _free_target(c: Copies, lane: int, place: int) -> int:
    """The first of a planned copy's targets that has a free slot; -1 if none has."""
    for column in range(a.TARGET, a.TARGET + a.CHOICES):
        target: int = c.planned[lane, place, column]
        if target < 0:
            break
        if c.clones_in[target] < c.maximum[lane, target] if lane == a.REPAIR else not _is_busy(c, lane, target):
            return target
    return -1


@_inlined
def _prefetch_starts(t: Table, c: Copies, lane: int, place: int) -> None:
    """Prefetch for later copies of a batch, in three stages: each reads what the previous one prefetched."""
    if place + 12 >= c.lanes[lane, a.END]:
        return
    _prefetch(t.disks, c.planned[lane, place + 12, a.GROUP])
    for piece in range(min(_width(t), 4)):
        disk = t.disks[c.planned[lane, place + 4, a.GROUP], piece]
        _prefetch(t.server_of, disk)
        _prefetch(c.disk_links, disk)
        disk = t.disks[c.planned[lane, place + 2, a.GROUP], piece]
        if t.disk_states[disk] == a.READABLE:
            _prefetch_link(c, max(c.disk_links[disk, 0], c.disk_links[disk, 2]))
    target = c.planned[lane, place + 2, a.TARGET]
    for disk in range(c.first_disk[target], c.first_disk[target + 1] + 4, 5):
        _prefetch(c.room_bytes, disk)
        _prefetch(c.reserved_bytes, disk)
        _prefetch(t.used_bytes, disk)
        _prefetch(c.disk_links, disk)


@_inlined
def _prefetch_link(c: Copies, link: int) -> None:
    _prefetch(c.capacity, link)
    _prefetch(c.on_link, link)
    _prefetch(c.taken_until_ns, link)
    _prefetch(c.left, link)
    _prefetch(c.carried_ns, link)


@_inlined
def _prefetch_ends(t: Table, c: Copies) -> None:
    """Prefetch data for the copy that ends next, and for the two candidates to end after it."""
    for position in range(min(c.counts[a.HEAP], 3)):
        row = c.heap_rows[position]
        disk = c.running[row, a.TARGET]
        _prefetch(t.disks, c.running[row, a.GROUP])
        _prefetch(t.last_page, disk)
        _prefetch(t.entries, disk)
        _prefetch(c.links, row)
        _prefetch(c.read_from, row)
        if not position:
            _prefetch(t.pages[t.last_page[disk]], t.entries[disk] & a.PAGE - 1)
            _prefetch(t.held, disk)
            _prefetch(t.used_bytes, disk)
            _prefetch(c.reserved_bytes, disk)
            for place in range(min(c.running[row, a.LINKS], 4)):
                _prefetch(c.on_link, c.links[row, place])


@_inlined
def _start(t: Table, c: Copies, lane: int, place: int) -> int:
    """Start planned copy ``place`` of a lane (repair, drain or balance), if its servers have free slots."""
    group, piece, missing = c.planned[lane, place, a.GROUP], c.planned[lane, place, a.PIECE], 0
    target = _free_target(c, lane, place)
    if target < 0:
        return _BUSY
    if lane == a.REPAIR:
        missing = _missing(t, group, a.DEAD)
        piece = _next_piece(t, group, missing, _missing(t, group, a.SILENT))
    sources = _sources(t, c, lane, group, target, piece)
    if not sources:
        return _BUSY
    size_bytes = _size(t, group, piece)
    disk = _emptiest_disk(t, c, target, group, size_bytes)
    if sources < 0 or disk < 0:
        c.is_full[target] |= disk < 0
        _release(t, c, group)
        c.returned[c.counts[a.RETURNED] - 1] = ~group if sources < 0 else group
        return _RETURNED
    now_ns, position = c.counts[a.CLOCK_NS], c.counts[a.HEAP]
    row = c.heap_rows[position]
    c.running[row, a.GROUP], c.running[row, a.TARGET], c.running[row, a.PIECE] = group, disk, piece
    c.running[row, a.LANE], c.running[row, a.SOURCES], c.running[row, a.SIZE] = lane, sources, size_bytes
    c.running[row, a.STARTED_NS], c.running[row, a.LEFT] = now_ns, _width(t) - _bits(missing)
    for source in range(_width(t)):
        c.read_from[row, source] = t.disks[group, source]
    takes_ns = _transfer(t, c, row)
    _use_slots(t, c, row, 1)
    _set_place(t, group, a.RUNNING)
    _prefetch_starts(t, c, lane, place)
    c.counts[a.HEAP] += 1
    _rise(c, position, row, now_ns + c.counts[a.DISPATCH_NS] + takes_ns)
    return _STARTED


@_inlined
def _rise(c: Copies, position: int, row: int, end_ns: int) -> None:
    while position and c.heap_ns[position - 1 >> 1] > end_ns:
        parent = position - 1 >> 1
        c.heap_ns[position], c.heap_rows[position] = c.heap_ns[parent], c.heap_rows[parent]
        position = parent
    c.heap_ns[position], c.heap_rows[position] = end_ns, row


@_inlined
def _pop(c: Copies) -> int:
    """Take the copy that ends first off the heap; returns its row."""
    c.counts[a.HEAP] -= 1
    size, first, position = c.counts[a.HEAP], c.heap_rows[0], 0
    while 2 * position + 1 < size:
        child = 2 * position + 1
        child += int(c.heap_ns[min(child + 1, size - 1)] < c.heap_ns[child])
        c.heap_ns[position], c.heap_rows[position] = c.heap_ns[child], c.heap_rows[child]
        position = child
    _rise(c, position, c.heap_rows[size], c.heap_ns[size])
    c.heap_rows[size] = first
    return int(first)


@_inlined
def _log(c: Copies, row: int, queued_ns: int) -> None:
    now_ns, lane, count = c.counts[a.CLOCK_NS], c.running[row, a.LANE], c.counts[a.LOGGED]
    within_ns = (now_ns - queued_ns) // _LOG_PARTS
    line = count
    for other in range(count - 1, max(count - _LOG_CHECK * c.counts[a.MERGES], 0) - 1, -1):
        apart_ns = now_ns - c.log[other, a.LOG_FIRST_NS] + abs(queued_ns - c.log[other, a.LOG_QUEUED_NS])
        is_alike = c.log[other, a.LOG_LANE] == lane and c.log[other, a.LOG_LEFT] == c.running[row, a.LEFT]
        if is_alike and apart_ns <= within_ns:
            line = other
            break
    if line == count:
        c.counts[a.LOGGED] += 1
        c.log[line, a.LOG_LANE], c.log[line, a.LOG_GROUP] = lane, c.running[row, a.GROUP]
        c.log[line, a.LOG_LEFT], c.log[line, a.LOG_STARTED_NS] = c.running[row, a.LEFT], c.running[row, a.STARTED_NS]
        c.log[line, a.LOG_QUEUED_NS], c.log[line, a.LOG_FIRST_NS] = queued_ns, now_ns
        c.log[line, a.LOG_PIECES] = c.log[line, a.LOG_BYTES] = 0
    c.log[line, a.LOG_QUEUED_NS] = min(c.log[line, a.LOG_QUEUED_NS], queued_ns)
    c.log[line, a.LOG_LAST_NS] = now_ns
    c.log[line, a.LOG_PIECES] += 1
    c.log[line, a.LOG_BYTES] += c.running[row, a.SIZE]


@_inlined
def _finish(t: Table, c: Copies, row: int) -> None:
    """Complete a copy: replace the old replica or fragment with the new one and update the counters."""
    group, piece, lane = c.running[row, a.GROUP], c.running[row, a.PIECE], c.running[row, a.LANE]
    size_bytes, now_ns = c.running[row, a.SIZE], c.counts[a.CLOCK_NS]
    _use_slots(t, c, row, -1)
    old = t.disks[group, piece]
    if t.disk_states[old] == a.GONE:
        gone = _missing(t, group, a.GONE)
        _tally(t, group, gone, -1)
        _tally(t, group, gone & ~(1 << piece), 1)
        c.counts[a.REFILLED_PIECES] += 1
        c.counts[a.REFILLED_BYTES] += size_bytes
    else:
        _take(t, old, size_bytes)
    _put(t, group, piece, c.running[row, a.TARGET], size_bytes)
    if len(c.rebuilt) and lane == a.REPAIR:
        line = group % len(c.rebuilt)
        c.rebuilt[line, 0], c.rebuilt[line, 1], c.rebuilt[line, 2] = group, piece, now_ns
    queued_ns = c.ticket_ns[t.tickets[group]]
    c.lanes[lane, a.PIECES] += 1
    c.lanes[lane, a.BYTES] += size_bytes
    c.lanes[lane, a.READ_BYTES] += c.running[row, a.READ]
    c.lanes[lane, a.CROSS_RACK_BYTES] += c.running[row, a.CROSSING]
    c.lanes[lane, a.CROSS_ZONE_BYTES] += c.running[row, a.FROM_ZONES]
    c.lanes[lane, a.SENT_BYTES] += c.running[row, a.SENT]
    c.lanes[lane, a.LONGEST_NS] = max(c.lanes[lane, a.LONGEST_NS], now_ns - queued_ns)
    c.lanes[lane, a.LAST_NS] = now_ns
    c.waited_s[lane] += (now_ns - queued_ns) / 1e9
    if len(c.log):
        _log(c, row, queued_ns)
    if not _missing(t, group, a.DEAD):
        t.states[group] &= 255 - a.STARTED
        _set_place(t, group, a.IDLE)
        return
    # A group under repair keeps its ticket until it is whole. One that was being moved enters the queue now.
    if lane != a.REPAIR:
        if c.ticket_ns[c.counts[a.TICKETS] - 1] != now_ns:
            c.ticket_ns[c.counts[a.TICKETS]] = now_ns
            c.counts[a.TICKETS] += 1
        t.tickets[group] = c.counts[a.TICKETS] - 1
    _release(t, c, group)


@_inlined
def _dispatch(t: Table, c: Copies, lane: int) -> None:
    """Start a lane's (repair, drain, balance) copies while slots are free; blocked ones stay queued."""
    first = place = c.lanes[lane, a.NEXT]
    while c.lanes[lane, a.ACTIVE] < c.lanes[lane, a.LIMIT] and place < min(c.lanes[lane, a.END], first + _MAX_CHECKS):
        if _start(t, c, lane, place) != _BUSY:
            for skipped in range(place, first, -1):
                for column in range(a.TARGET + a.CHOICES):
                    c.planned[lane, skipped, column] = c.planned[lane, skipped - 1, column]
            first += 1
        place += 1
    c.lanes[lane, a.NEXT] = first


@_compiled
def account(counts: Ints, bound: Ints, limit_ns: Floats, active: int) -> None:
    """Attribute the time since the last call to the limits that constrained the ``active`` running repairs."""
    span_ns, waits_for = counts[a.CLOCK_NS] - counts[a.ACCOUNTED_NS], counts[a.WAITS_FOR]
    counts[a.ACCOUNTED_NS] = counts[a.CLOCK_NS]
    is_queued = waits_for != limits.NONE
    if not active:
        if is_queued:
            limit_ns[waits_for] += span_ns
    elif is_queued and bound[1, limits.SLOTS] == active:
        limit_ns[waits_for] += span_ns
    elif span_ns:
        row, each_ns = 1 if is_queued else 0, span_ns / active
        if is_queued:
            limit_ns[waits_for] += each_ns * bound[1, limits.SLOTS]
        for limit in range(limits.RATE, limits.NO_TARGET):
            limit_ns[limit] += each_ns * bound[row, limit]


@_inlined
def _waits_for(c: Copies) -> int:
    """Return the limit that blocks queued repairs, once all repairs that can start have started."""
    active = c.lanes[a.REPAIR, a.ACTIVE]
    if not active:
        return int(c.counts[a.IDLE_WAITS_FOR])
    is_planned = c.lanes[a.REPAIR, a.END] > c.lanes[a.REPAIR, a.NEXT]
    if not (is_planned or c.lanes[a.REPAIR, a.WANTS_MORE] or c.counts[a.RETURNED]):
        return limits.NONE
    return limits.CLUSTER_SLOTS if active >= c.lanes[a.REPAIR, a.LIMIT] else limits.SERVER_SLOTS


@_compiled
def advance(t: Table, c: Copies, until_ns: int) -> int:
    """Advance the clock to just before ``until_ns``, starting and ending copies. Return the stop reason."""
    account(c.counts, c.bound, c.limit_ns, c.lanes[a.REPAIR, a.ACTIVE])
    while True:
        for lane in range(len(c.lanes)):
            if c.lanes[lane, a.ACTIVE] < c.lanes[lane, a.LIMIT]:
                _dispatch(t, c, lane)
                wants_more = c.lanes[lane, a.WANTS_MORE] or (lane == a.REPAIR and c.counts[a.RETURNED])
                is_low = c.lanes[lane, a.END] - c.lanes[lane, a.NEXT] < _MAX_CHECKS
                if wants_more and is_low and c.lanes[lane, a.ACTIVE] < c.lanes[lane, a.LIMIT]:
                    return lane
        c.counts[a.WAITS_FOR] = _waits_for(c)
        if not c.counts[a.HEAP] or c.heap_ns[0] >= until_ns:
            return a.REACHED
        c.counts[a.CLOCK_NS] = max(c.counts[a.CLOCK_NS], c.heap_ns[0])
        account(c.counts, c.bound, c.limit_ns, c.lanes[a.REPAIR, a.ACTIVE])
        while c.counts[a.HEAP] and c.heap_ns[0] <= c.counts[a.CLOCK_NS]:
            is_log_full = 0 < len(c.log) <= c.counts[a.LOGGED]
            if is_log_full or not t.counts[a.FREE_PAGES] or c.counts[a.TICKETS] == len(c.ticket_ns):
                return a.NO_ROOM
            row = _pop(c)
            _prefetch_ends(t, c)
            _finish(t, c, row)


@_compiled
def abort(t: Table, c: Copies) -> None:
    """Abort running copies that lost a source or their target, or whose missing data is back online."""
    account(c.counts, c.bound, c.limit_ns, c.lanes[a.REPAIR, a.ACTIVE])
    count, c.counts[a.HEAP] = c.counts[a.HEAP], 0
    for position in range(count):
        row, end_ns = c.heap_rows[position], c.heap_ns[position]
        group, disk = c.running[row, a.GROUP], c.running[row, a.TARGET]
        continues = t.disk_states[disk] == a.READABLE and c.room_bytes[disk] > 0
        continues &= not _missing(t, group, a.SILENT) & c.running[row, a.SOURCES]
        is_missing = t.disk_states[t.disks[group, c.running[row, a.PIECE]]] >= a.DEAD
        if continues and is_missing == (c.running[row, a.LANE] == a.REPAIR):
            c.heap_rows[position] = c.heap_rows[c.counts[a.HEAP]]
            _rise(c, c.counts[a.HEAP], row, end_ns)
            c.counts[a.HEAP] += 1
        else:
            _use_slots(t, c, row, -1)
            _release(t, c, group)
