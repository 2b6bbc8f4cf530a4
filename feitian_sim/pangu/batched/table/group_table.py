"""The group table: the disk of every piece (replica or fragment) of every group (chunk or stripe).

It also keeps a per-disk index and counts of missing pieces. A group of three replicas takes 29 bytes: 13 in the index,
and a 16-byte record with its disks, length, state and queueing time. Reading a record takes one memory access; these
accesses dominate a large run's time. Stale index entries are removed only when their disk's index is next read.
"""

from collections.abc import Sequence
from copy import copy
from dataclasses import dataclass
from typing import Any

import numpy as np

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.jit.compiled import compiled
from feitian_sim.pangu.batched.arrays import Column, Floats, Ints, Numbers, sort_distinct
from feitian_sim.pangu.batched.table import index_loops, table_loops
from feitian_sim.pangu.batched.table.pieces import group_width, round_to_units
from feitian_sim.pangu.batched.table.state import (
    DEAD,
    GONE,
    IDLE,
    PAGE,
    PLACE_BITS,
    READABLE,
    STARTED,
    UNAVAILABLE,
    Table,
    TableCounts,
)
from feitian_sim.pangu.dataset import round_up
from feitian_sim.pangu.redundancy import LocalReconstruction, Redundancy

#: The list of groups that have lost a piece is compacted when it has this many surplus entries.
_SPARE_HITS = 1 << 16
#: Groups are numbered with 32 bits.
MAX_GROUPS = (1 << 31) - 1


@dataclass(frozen=True, slots=True)
class Recount:
    """Full-scan totals: intact, degraded and lost chunks or stripes; destroyed replicas or fragments."""

    whole: int
    degraded: int
    lost: int
    pieces: int
    size_bytes: int


class GroupTable:
    """Disk locations of all chunks or stripes. ``first_disk``, int32[servers + 1]: each server's first disk.

    ``shares_servers``: whether a server may hold several pieces of a stripe, each on its own disk.
    """

    def __init__(
        self, scheme: Redundancy, first_disk: Numbers, table: Table, records: Column, shares_servers: bool
    ) -> None:
        self.shares_servers = shares_servers
        self.scheme = scheme
        self.first_disk = first_disk
        self.arrays = table
        self._records = records
        # ``table.weights`` with room for more rows.
        self._weights = table.weights
        # The real groups less the rows.
        self._surplus = int(table.weights.sum(dtype=np.int64)) - len(table.weights)
        self._fewest_fatal = scheme.fewest_fatal
        self._has_disks = np.diff(first_disk) > 0
        # Servers whose disks are not readable and may hold pieces.
        self._down: dict[int, None] = {}
        # Groups that have lost a piece for good; some are repeated, and some are whole again.
        self._hit: list[Numbers] = []
        self._hit_count = 0
        # For each row up to the last that :meth:`split_rows` has added: the first row that it was a part of, or itself.
        self._origins = np.zeros(0, dtype=np.int32)

    @classmethod
    def empty(
        cls, scheme: Redundancy, first_disk: Numbers, lengths: Column, shares_servers: bool = False, weight: int = 1
    ) -> GroupTable:
        """Create a table with nothing placed yet. ``lengths``: chunk lengths, [rows, k]; ``weight``: of every row."""
        groups = len(lengths)
        disks = int(first_disk[-1])
        pages = _count_pages(groups * scheme.width, disks)
        is_local = isinstance(scheme, LocalReconstruction)
        local = scheme.local_groups if isinstance(scheme, LocalReconstruction) else ()
        first_global = scheme.data_count + (len(local) if is_local else 0)
        fields = [
            ("lengths", lengths.dtype, lengths.shape[1:]),
            ("tickets", np.int32),
            ("disks", np.uint16 if disks < 1 << 16 else np.int32, (scheme.width,)),
            ("states", np.uint8),
        ]
        records = np.zeros(groups, dtype=np.dtype(fields, align=True))
        records["lengths"] = lengths
        table = Table(
            **_split_columns(records),
            weights=np.full(groups if weight > 1 else 0, weight, dtype=np.int32),
            local=np.array([sum(mask for mask in local if mask >> piece & 1) for piece in range(scheme.width)], np.int64),
            placement_groups=np.zeros(0, dtype=np.int32),
            mapped_disks=np.zeros((0, scheme.width), dtype=np.int32),
            server_of=np.r_[np.repeat(np.arange(len(first_disk) - 1), np.diff(first_disk)), -1].astype(np.int32),
            disk_states=np.r_[np.full(disks, READABLE), GONE].astype(np.uint8),
            held=np.zeros(disks + 1, dtype=np.int64),
            used_bytes=np.zeros(disks + 1, dtype=np.int64),
            held_rows=np.zeros(disks + 1, dtype=np.int64),
            entries=np.zeros(disks + 1, dtype=np.int64),
            first_page=np.zeros(disks + 1, dtype=np.int32),
            last_page=np.zeros(disks + 1, dtype=np.int32),
            pages=np.empty((pages, PAGE), dtype=np.int32),
            next_page=np.zeros(pages, dtype=np.int32),
            free_pages=np.arange(pages, dtype=np.int32)[::-1].copy(),
            by_gone=np.zeros(scheme.width + 1, dtype=np.int64),
            by_unreadable=np.zeros(scheme.width + 1, dtype=np.int64),
            by_place=np.zeros(PLACE_BITS + 1, dtype=np.int64),
            counts=TableCounts.allocate(1, global_parities=scheme.width - first_global, first_global_parity=first_global)[
                0
            ],
        )
        table.counts.is_interleaved = scheme.is_interleaved
        table.counts.free_pages = pages
        table.by_gone[0] = weight * groups
        table.by_place[IDLE] = groups
        return cls(scheme, first_disk, table, records, shares_servers)

    def copy(self) -> GroupTable:
        """An independent copy."""
        # As bytes: numpy copies records field by field.
        records = self._records[: len(self)].view(np.uint8).copy().view(self._records.dtype)
        columns = _split_columns(records)
        others = {name: copy(array) for name, array in self.arrays._asdict().items() if name not in columns}
        duplicate = GroupTable(self.scheme, self.first_disk, Table(**columns, **others), records, self.shares_servers)
        duplicate._hit = list(self._hit)
        duplicate._hit_count = self._hit_count
        duplicate._origins = self._origins
        return duplicate

    def append(self, lengths: Column) -> None:
        """Add rows of weight 1 and ``lengths``, [n, k], for :func:`.index_loops.deal` to place. Replaces ``arrays``.

        Storage grows by a quarter at least, so the cost for each group is constant. Raises ScenarioError if there would
        be more than ``MAX_GROUPS``.
        """
        first = len(self)
        disks = int(self.first_disk[-1])
        width = self.scheme.width
        end = first + len(lengths)
        if end > MAX_GROUPS:
            raise ScenarioError(f"at most {MAX_GROUPS:,} chunks or stripes can be simulated: write fewer or larger files")
        if end > len(self._records):
            self._records = _enlarge(self._records[:first], end + end // 4)
        if 0 < len(self._weights) < end:
            self._weights = _enlarge(self._weights[:first], end + end // 4)
        self._weights[first:end] = 1
        new = self._records[first:end]
        new["lengths"] = lengths
        new["disks"] = disks
        self._resize(end)
        table = self.arrays
        free = self.counts.free_pages
        had = len(table.pages)
        needed = max(_count_pages(end * width, disks), had - free + _count_pages(len(lengths) * width, disks))
        if needed > had:
            pages = needed + needed // 4
            free_pages = _enlarge(table.free_pages[:free], pages)
            free_pages[free : free + pages - had] = np.arange(had, pages)[::-1]
            table.counts.free_pages += pages - had
            self.arrays = table._replace(
                pages=_enlarge(table.pages, pages), next_page=_enlarge(table.next_page, pages), free_pages=free_pages
            )

    def split(self, group: int) -> int:
        """Move one real chunk or stripe of a weighted row to a new, idle row, and return that. Replaces ``arrays``."""
        self.append(self.arrays.lengths[group : group + 1].copy())
        table = self.arrays
        new = len(self) - 1
        table.weights[group] -= 1
        table.by_gone[0] -= 1
        self._surplus -= 1
        table.counts.open_groups -= int(table.states[group] & PLACE_BITS != IDLE)
        table.disks[new] = table.disks[group]
        table.states[new] = table.states[group] & (UNAVAILABLE | STARTED)
        index_loops.index_row(table, new)
        self._note_hit(np.array([new], dtype=np.int32))
        return new

    def split_rows(self, parents: Numbers, weights: Ints, disks: Numbers) -> Numbers:
        """Move ``weights`` real groups of each of the idle ``parents`` to a new row; return these. Replaces ``arrays``.

        ``disks``, [len(parents), width], must have the same states as those of the parents, so that no total changes.
        """
        first = len(self)
        self.append(self.arrays.lengths[parents])
        table = self.arrays
        new = np.arange(first, len(self), dtype=np.int32)
        table.weights[new] = weights
        np.subtract.at(table.weights, parents, weights.astype(np.int32))
        table.by_gone[0] -= len(new)
        self._surplus -= len(new)
        rows, pieces = np.nonzero(table.disk_states[disks] != GONE)
        old_disks = table.disks[parents[rows], pieces]
        np.subtract.at(table.held, old_disks, weights[rows])
        np.subtract.at(table.used_bytes, old_disks, weights[rows] * self.measure_pieces(parents)[rows, pieces])
        self.put_pieces(new[rows], np.ascontiguousarray(pieces), disks[rows, pieces].astype(np.int64))
        self._note_hit(new)
        origins = np.r_[self._origins, np.arange(len(self._origins), first, dtype=np.int32)]
        self._origins = np.r_[origins, origins[parents]]
        return new

    def sort_rows(self, groups: Numbers) -> Numbers:
        """Return the rows in ascending order, but each of :meth:`split_rows` right after the row that it was part of.

        Requests read only the latter, so these must be repaired neither sooner nor later than the others.
        """
        groups = np.sort(groups)
        if not len(self._origins):
            return groups
        origins = np.where(groups < len(self._origins), self._origins.take(groups, mode="clip"), groups)
        return groups[np.argsort(origins, kind="stable")]

    def measure_pieces(self, groups: Numbers) -> Ints:
        """Return the disk space of one real piece at each position of these rows, in bytes: [len(groups), width]."""
        lengths = self.arrays.lengths[groups].astype(np.int64)
        sizes = np.repeat(lengths.max(axis=1, keepdims=True), self.scheme.width, axis=1)
        sizes[:, : lengths.shape[1]] = lengths
        return round_up(sizes, self.counts.allocation_unit_bytes or 1)

    def get_weights(self, groups: Column) -> Ints:
        """Return the number of real chunks or stripes for which each of these rows stands."""
        weights = self.arrays.weights
        return weights[groups].astype(np.int64) if len(weights) else np.ones(len(groups), dtype=np.int64)

    def weigh(self, groups: Column) -> int:
        """Return the number of real chunks or stripes in these rows."""
        return int(self.arrays.weights[groups].sum(dtype=np.int64)) if len(self._weights) else len(groups)

    @property
    def group_count(self) -> int:
        """The number of real chunks or stripes, deleted ones included."""
        return len(self) + self._surplus

    def drop_unplaced(self, first: int, pieces: int) -> None:
        """Remove the first group from ``first`` on that got fewer than ``pieces`` pieces, and all later ones."""
        table = self.arrays
        nowhere = int(self.first_disk[-1])
        group = first + int(np.argmax(table.disks[first:, pieces - 1] == nowhere))
        disks = table.disks[group].tolist()
        lengths = table.lengths[group].tolist()
        table.disks[group] = nowhere
        for piece, disk in enumerate(disks[: disks.index(nowhere)]):
            table.held[disk] -= 1
            table.held_rows[disk] -= 1
            table.used_bytes[disk] -= round_to_units(table, lengths[piece] if piece < len(lengths) else max(lengths))
            self.on_disk(disk)
        self._resize(group)

    def _resize(self, groups: int) -> None:
        self.arrays.by_gone[0] += groups - len(self)
        self.arrays.by_place[IDLE] += groups - len(self)
        self.arrays = self.arrays._replace(weights=self._weights[:groups], **_split_columns(self._records[:groups]))

    def __len__(self) -> int:
        return len(self.arrays.disks)

    @property
    def degraded_count(self) -> int:
        """The number of chunks or stripes that lack a piece for good, lost ones included."""
        return self.group_count - self.counts.deleted_groups - int(self.arrays.by_gone[0])

    @property
    def counts(self) -> TableCounts:
        """The running totals."""
        return self.arrays.counts

    def get_server_disks(self, server: int) -> range:
        """The disks of a server."""
        return range(self.first_disk[server], self.first_disk[server + 1])

    def sum_by_server(self, by_disk: Ints) -> Ints:
        """Sum a per-disk column by server. ``by_disk`` must include the final sentinel row that means no disk."""
        # The sum for a server without disks is that of the next disk.
        sums: Ints = np.add.reduceat(by_disk, self.first_disk[:-1]) * self._has_disks
        return sums

    def on_disk(self, disk: int) -> Numbers:
        """Return the sorted ids of the chunks or stripes that have a replica or fragment on ``disk``."""
        table = self.arrays
        groups = np.empty(table.entries[disk], dtype=np.int32)
        if len(groups):
            index_loops.read_index(table, disk, groups)
        if len(groups) != table.held_rows[disk]:
            groups = np.unique(groups[(table.disks[groups] == disk).any(axis=1)])
            index_loops.write_index(table, disk, groups)
        else:
            groups.sort()
        return groups

    def on_server(self, server: int) -> Numbers:
        """Return the chunks or stripes that have a replica or fragment on ``server``, each once, in ascending order."""
        groups = self.list_piece_groups(server)
        return sort_distinct(groups) if self.shares_servers else groups

    def list_piece_groups(self, server: int) -> Numbers:
        """Return the chunk or stripe of each replica or fragment on ``server``, in ascending order.

        That is the explicit master's order. In the order of the disks, a queue would work on one disk at a time.
        """
        return np.sort(np.concatenate([np.zeros(0, dtype=np.int32), *map(self.on_disk, self.get_server_disks(server))]))

    def list_movable(self, server: int) -> Ints:
        """Return those of :meth:`on_server` that have all their pieces and no pending copy."""
        table = self.arrays
        parts = [np.zeros(0, dtype=np.int32)]
        for disk in self.get_server_disks(server):
            if table.entries[disk] > 2 * table.held_rows[disk]:
                parts.append(self.on_disk(disk))
            elif table.entries[disk]:
                # Skipping the entries of pieces that have left is faster than compacting the index after each move.
                parts.append(np.empty(table.entries[disk], dtype=np.int32))
                index_loops.read_index(table, disk, parts[-1])
        return self.filter_movable(server, np.sort(np.concatenate(parts)))

    def filter_movable(self, server: int, groups: Ints | Numbers) -> Ints:
        """Return those of ``groups`` that :meth:`list_movable` has, in their order and without adjacent repeats."""
        numbers = groups.astype(np.int32)
        return numbers[: _keep_movable(self.arrays, server, numbers)].astype(np.int64)

    def tidy(self) -> None:
        """Compact the per-disk index by removing entries for data that has left the disk."""
        for disk in np.flatnonzero(self.arrays.entries != self.arrays.held_rows).tolist():
            self.on_disk(disk)

    def set_state(self, server: int, state: int) -> None:
        """Set the state of a server's disks."""
        states = self.arrays.disk_states[self.first_disk[server] : self.first_disk[server + 1]]
        if self.counts.tracks_risk and self.count_pieces_on(server) and READABLE in (state, states[0]):
            groups = self.on_server(server)
            table_loops.tally_risks(self.arrays, groups, -1)
            states[:] = state
            table_loops.tally_risks(self.arrays, groups, 1)
        else:
            states[:] = state
        if state == READABLE:
            self._down.pop(server, None)
        else:
            self._down[server] = None

    def count_pieces_on(self, server: int) -> int:
        """Return the number of replicas or erasure-coded fragments on a server."""
        return sum(self.arrays.held[self.first_disk[server] : self.first_disk[server + 1]].tolist())

    def _find_down_holders(self) -> list[int]:
        """Return the unreachable and dead servers that still hold data, and stop tracking the empty ones."""
        self._down = {server: None for server in self._down if self.count_pieces_on(server)}
        return list(self._down)

    def destroy(self, disk: int, groups: Numbers) -> None:
        """Mark the replicas or fragments on ``disk`` of the chunks or stripes ``groups`` as destroyed."""
        table_loops.destroy(self.arrays, disk, groups)
        self._note_hit(groups)

    def put_pieces(self, groups: Numbers, pieces: Ints, disks: Ints) -> None:
        """Put a piece of each of ``groups`` on a disk. The counts of degraded groups do not change."""
        done = table_loops.put_pieces(self.arrays, groups, pieces, disks)
        while done < len(groups):
            self.tidy()
            done += table_loops.put_pieces(self.arrays, groups[done:], pieces[done:], disks[done:])

    def move_pieces(self, groups: Numbers, pieces: Ints, disk: int) -> None:
        """Move an existing piece of each of these distinct ``groups`` to ``disk``, without a copy."""
        table_loops.tally_risks(self.arrays, groups, -1)
        self.put_pieces(groups, pieces, np.full(len(groups), disk))
        table_loops.tally_risks(self.arrays, groups, 1)

    def note_unwritten(self, groups: Numbers) -> None:
        """Count new chunks or stripes that were placed without some of their pieces as degraded."""
        table_loops.count_unwritten(self.arrays, groups)
        self._note_hit(groups)

    def _note_hit(self, groups: Numbers) -> None:
        self._hit.append(groups.copy())
        self._hit_count += len(groups)
        if self._hit_count > _SPARE_HITS + 2 * min(self.degraded_count, len(self)):
            self._find_degraded()

    def _find_degraded(self) -> Numbers:
        """Return the chunks or stripes that have a destroyed replica or fragment."""
        groups = np.concatenate([np.zeros(0, dtype=np.int32), *self._hit])
        groups = groups[: table_loops.keep_degraded(self.arrays, groups)]
        if self.weigh(groups) > self.degraded_count:
            groups = sort_distinct(groups)
        self._hit = [groups]
        self._hit_count = len(groups)
        return groups

    def spread_unreadable_bytes(self) -> Floats:
        """Divide the bytes of each group's unreadable pieces evenly among its readable ones; return the sums by disk."""
        groups = sort_distinct(self._find_degraded(), *map(self.on_server, self._find_down_holders()))
        disks = self.arrays.disks[groups]
        is_readable = self.arrays.disk_states[disks] == READABLE
        unreadable_bytes = (self.measure_pieces(groups) * ~is_readable).sum(axis=1) * self.get_weights(groups)
        piece_bytes = unreadable_bytes / np.maximum(is_readable.sum(axis=1), 1)
        by_disk = np.bincount(disks.ravel(), (piece_bytes[:, np.newaxis] * is_readable).ravel(), len(self.arrays.held))
        return by_disk[:-1].astype(np.float64)

    def review(self, silent: Sequence[int], returned: Sequence[int]) -> None:
        """Update which chunks or stripes are unavailable after servers stopped responding or came back."""
        fewest_missing = min(self._fewest_fatal, self.scheme.width - int(self.counts.active_pieces) + 1)
        if self.counts.unavailable_groups:
            servers = [*silent, *returned]
        elif not silent:
            return
        elif (down := len(self._find_down_holders())) >= fewest_missing or self.shares_servers:
            servers = list(silent)
        else:
            # With this few servers down, only groups that have already lost a piece can become unavailable.
            if self.arrays.by_gone[fewest_missing - down :].any():
                table_loops.review(self.arrays, self._find_degraded())
            return
        for server in servers:
            table_loops.review(self.arrays, self.on_server(server))

    def list_unavailable(self) -> Numbers:
        """Return the chunks or stripes that are marked as unavailable, by a scan of the table."""
        return np.flatnonzero(self.arrays.states & UNAVAILABLE).astype(np.int32)

    def count_by_missing(self) -> Ints:
        """Histogram of chunks or stripes by unreadable replicas or fragments; last bin: lost or unavailable."""
        found = self.arrays.by_gone.copy()
        for server in self._find_down_holders():
            for disk in self.get_server_disks(server):
                table_loops.count_unreadable(self.arrays, disk, self.on_disk(disk), found)
        found[-1] += self.counts.lost_groups
        return found

    @property
    def is_at_risk(self) -> bool:
        """Whether any replica or erasure-coded fragment is destroyed or currently unreadable."""
        return bool(self.degraded_count) or any(map(self.count_pieces_on, self._down))

    def count_under_replicated_chunks(self) -> int:
        """Count the data chunks whose replica set or stripe has a destroyed or unreadable member."""
        groups = sort_distinct(self._find_degraded(), *map(self.on_server, self._find_down_holders()))
        chunks = np.count_nonzero(self.arrays.lengths[groups], axis=1) if self.scheme.is_code else 1
        return int((chunks * self.get_weights(groups)).sum())

    def has_blocked(self) -> bool:
        """Return whether some chunk or stripe could be read or decoded, but is below the minimum of its group."""
        if not self.counts.unavailable_groups or self.counts.active_pieces <= self.scheme.data_count:
            return False
        return bool(self.count_by_missing()[self.scheme.width - self.counts.active_pieces + 1 : -1].any())

    def count_unreadable_chunks(self) -> int:
        """Chunks of data that cannot be read or decoded now, lost ones included."""
        unavailable = self.counts.unavailable_groups
        lost = self.counts.lost_chunks
        if not self.scheme.is_code or not unavailable + lost:
            return unavailable + lost
        groups = np.concatenate([np.zeros(0, dtype=np.int32), *map(self.on_server, self._find_down_holders())])
        if self.counts.active_pieces:
            groups = np.concatenate([groups, self._find_degraded()])
        return lost + int(table_loops.count_unavailable_chunks(self.arrays, sort_distinct(groups)))

    def recount(self) -> Recount:
        """Recompute the loss totals by a full table scan, independently of the index and running counters."""
        return Recount(*map(int, table_loops.recount(self.arrays)))


@compiled(lambda table, _server, groups: len(groups) * group_width(table))
def _keep_movable(table: Table, server: int, groups: Numbers) -> int:
    """Move the ``groups`` that are whole, idle and on ``server`` to the front, but no adjacent repeat; count them."""
    count = 0
    for group in groups:
        is_here = False
        is_whole = True
        for piece in range(group_width(table)):
            disk = table.disks[group, piece]
            is_here |= table.server_of[disk] == server
            is_whole &= table.disk_states[disk] < DEAD
        is_repeated = count > 0 and groups[count - 1] == group
        if is_here and is_whole and not is_repeated and table.states[group] & PLACE_BITS == IDLE:
            groups[count] = group
            count += 1
    return count


def _count_pages(pieces: int, disks: int) -> int:
    """The pages of an index: a sixteenth more than needed, for the entries of pieces that have left."""
    return pieces // PAGE * 17 // 16 + disks + 2


def _enlarge(array: Column, rows: int) -> Column:
    """Return a copy with zeros up to ``rows`` rows. The zeros take no memory until they are written."""
    larger = np.zeros((rows, *array.shape[1:]), dtype=array.dtype)
    larger[: len(array)].view(np.uint8)[:] = array.view(np.uint8)
    return larger


def _split_columns(records: Column) -> dict[str, Any]:
    return {name: records[name] for name in records.dtype.names or ()}
