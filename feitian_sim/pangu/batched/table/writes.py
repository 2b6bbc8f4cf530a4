"""Adds written files to the group table. Their servers are drawn in batches by the policy's ``place_many``."""

from collections.abc import Callable
from functools import partial

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.kernel.jit.compiled import compiled
from feitian_sim.pangu.batched.arrays import Column, Floats, Ints, Numbers
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.batched.table import index_loops, table_loops
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.layout import find_copyset_policy
from feitian_sim.pangu.batched.table.pieces import compute_piece_bytes, get_data_count, holds_piece, round_to_units
from feitian_sim.pangu.batched.table.row_noise import RowNoise
from feitian_sim.pangu.batched.table.state import DEAD, Table
from feitian_sim.pangu.batched.table.write_history import WriteHistory
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.dataset import cut, round_up
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.disks import BALANCED_RATIO, compute_boundaries
from feitian_sim.pangu.placement.policy import PlacementImpossible, PlacementPolicy, place_checked, place_many_checked
from feitian_sim.pangu.placement.room import compute_headroom
from feitian_sim.pangu.recovery.inactive_groups import GroupWrites

#: Groups that are placed in one step.
_BLOCK = 1 << 20
#: Placements from which the share of a server is estimated, and that a batch of degraded writes repeats.
_SAMPLE = 128
#: The least full of four servers gets up to this multiple of the mean share of new chunks.
_MAX_SHARE_RATIO = 4


@compiled(lambda _table, _first, servers, *_: 10 * servers.size)
def _put_in_turn(
    table: Table, first: int, servers: Numbers, first_disk: Numbers, room_bytes: Ints, noise_bytes: Ints, turns: Ints
) -> int:
    """Put the pieces from row ``first`` on disks, like ``LocalReplicas.choose_disk_in_turn``. Return a full server or -1.

    ``noise_bytes`` of each disk do not count in the comparison of fills.
    """
    for row in range(len(servers)):
        for piece in range(servers.shape[1]):
            server = servers[row, piece]
            size_bytes = round_to_units(table, compute_piece_bytes(table, first + row, piece))
            earlier = piece if get_data_count(table) > 1 else 0
            count = first_disk[server + 1] - first_disk[server]
            lowest = np.inf
            for disk in range(first_disk[server], first_disk[server + 1]):
                fits = table.used_bytes[disk] + size_bytes <= room_bytes[disk]
                if fits and not holds_piece(table, first + row, disk, earlier):
                    lowest = min(lowest, (table.used_bytes[disk] - noise_bytes[disk]) / room_bytes[disk])
            if lowest == np.inf:
                return int(server)
            while True:
                disk = first_disk[server] + turns[server] % count
                turns[server] += 1
                used_bytes = table.used_bytes[disk]
                if (
                    used_bytes + size_bytes <= room_bytes[disk]
                    and (used_bytes - noise_bytes[disk]) / room_bytes[disk] <= lowest + BALANCED_RATIO
                    and not holds_piece(table, first + row, disk, earlier)
                ):
                    break
            index_loops.put_piece(table, first + row, piece, disk, size_bytes)
    return -1


def _limit_weight(view: ClusterView, lengths: Column, width: int, weight: float) -> float:
    """Return by how much to enlarge new groups for the policy: by their weight, unless a server would then seem full."""
    if weight <= 1 or not len(servers := view.candidates()):
        return 1.0
    free_bytes = int((view.capacity_bytes - view.used_bytes)[servers].min())
    # Servers get unequal shares.
    max_pieces = 1 + _MAX_SHARE_RATIO * len(lengths) * width / len(servers)
    return max(1.0, min(weight, free_bytes / (max_pieces * max(1, int(lengths.max())))))


class Ingest:
    """Stores new files on the servers that serve and accept data. ``on_added(groups)`` is called after each batch.

    ``view`` is the one that ``scheduler`` keeps up to date. Create it before any disk has failed.
    """

    def __init__(
        self,
        table: GroupTable,
        view: ClusterView,
        policy: PlacementPolicy,
        scheduler: Scheduler,
        config: PanguConfig,
        stream: Stream,
        on_added: Callable[[Numbers], object],
    ) -> None:
        self._table = table
        self._view = view
        self._policy = policy
        self._scheduler = scheduler
        self._config = config
        self._stream = stream
        self._on_added = on_added
        self._capacity_bytes = scheduler.copies.room_bytes.copy()
        self._headroom_bytes = compute_headroom(self._capacity_bytes, config.full_at.writes)
        self._noise = RowNoise(table, self._capacity_bytes, scheduler)
        copy_bytes = int(table.arrays.lengths[:_SAMPLE].max(initial=0)) or config.chunk_size
        self._history = WriteHistory(view.count, copy_bytes, has_weighted_rows=self._noise.has_weighted_rows)
        # By disk: the deleted files that still count when a server chooses among its disks.
        self._kept_bytes = np.zeros(len(self._capacity_bytes), dtype=np.int64)
        self._ends = np.zeros(0)
        # By server: the disk whose turn is next, and its use when it last served.
        self._turns = np.arange(view.count)
        self._last_used_bytes = table.sum_by_server(table.arrays.used_bytes)
        #: Data chunks that have been added and not deleted, and chunks or stripes that have been added.
        self.chunks = 0
        self.groups = 0
        #: Returns the placement groups of so many writes, or None if the policy is to place them.
        self.draw_groups: Callable[[int, Stream], GroupWrites | None] = lambda *_: None
        #: Called with the rows that were stored in such groups.
        self.on_grouped: Callable[[Numbers, GroupWrites], object] = lambda *_: None

    def place(self, sizes: Ints, writer: int | None = None, *, weight: float = 1.0) -> Numbers:
        """Store files of ``sizes`` bytes, int64[n], and return the new chunks or stripes: int32[m], consecutive.

        Under a code each file has stripes of its own. A group gets fewer pieces where ``pangu.min_pieces`` allows it.
        If the cluster has no room for a group, it and all later ones are left out.
        ``table.arrays`` is a new object afterwards.

        ``writer``: the server on which the client runs, if any. ``weight``: the files for which each one counts when
        later ones are placed; 0 for a file between two windows (:mod:`.write_history`).
        """
        table = self._table
        k = self._table.scheme.data_count
        first = len(table)
        if len(sizes):
            chunks = cut(np.maximum(sizes, 1), self._config.chunk_size, k).lengths
            self._store_until_stopped(chunks.reshape(-1, k), writer, weight)
        groups = np.arange(first, len(table), dtype=np.int32)
        if len(groups):
            self.chunks += int(np.count_nonzero(table.arrays.lengths[first:]))
            self.groups += len(groups)
            self._on_added(groups)
        return groups

    def delete(self, groups: Numbers) -> int:
        """Delete written chunks or stripes without a planned or running copy. Return how many pieces they lacked."""
        arrays = self._table.arrays
        before_bytes = arrays.used_bytes[:-1].copy()
        chunks, missing_count = table_loops.delete(arrays, groups)
        self._noise.written_bytes += arrays.used_bytes[:-1] - before_bytes
        self.chunks -= chunks
        return missing_count

    def keep_in_history(self, groups: Numbers) -> None:
        """Let written chunks or stripes that are about to be deleted steer later writes as if they had stayed."""
        table = self._table
        disks = table.arrays.disks[groups].ravel().astype(np.int64)
        kept_bytes = np.bincount(disks, table.measure_pieces(groups).ravel(), len(table.arrays.held)).astype(np.int64)
        # The last entry is for pieces that are gone.
        kept_bytes[-1] = 0
        self._kept_bytes += kept_bytes[:-1]
        self._history.add(table.sum_by_server(kept_bytes).astype(np.float64))

    def estimate_shares(self, silent: Ints) -> Floats:
        """Return the share of new chunks that each ``silent`` server gets from a master that takes it to be alive."""
        self._scheduler.refresh_view()
        view = self._view.copy()
        sizes = np.zeros(_SAMPLE, dtype=np.int64)
        view.alive[silent], view.capacity_bytes[silent] = (
            True,
            self._table.sum_by_server(np.r_[self._capacity_bytes, 0])[silent],
        )
        view.used_bytes[silent] = self._last_used_bytes[silent]
        try:
            drawn = place_many_checked(self._policy, view, _SAMPLE, self._table.scheme.width, self._stream, sizes)
        except PlacementImpossible:
            return np.zeros(len(silent))
        return np.bincount(drawn.ravel(), minlength=view.count)[silent] / _SAMPLE

    def compute_copyset_shares(self) -> Floats | None:
        """Return the share of new chunks that each server gets as a member of copysets; None if no copysets take them."""
        policy = find_copyset_policy(self._policy)
        if policy is None:
            return None
        self._scheduler.refresh_view()
        sets, shares = policy.list_shares(self._view)
        if not len(sets):
            return None
        return np.bincount(sets.ravel(), np.repeat(shares, sets.shape[1]), self._view.count).astype(np.float64)

    def _list_widths(self, view: ClusterView, size_bytes: int) -> range:
        """Return the numbers of pieces to try for a new group, in descending order."""
        config = self._config
        scheme = self._table.scheme
        rule = self._policy.rule
        fewest = config.min_pieces or scheme.width
        if scheme.is_code and not config.codes_on_write:
            # Pangu would write replicas, so the stripe only has to hold the data while those have a place.
            fewest = scheme.data_count if len(view.candidates()) >= config.min_replicas else scheme.width
        if rule is not None and (fewest < scheme.width or config.codes_on_write):
            legal = rule.room(view, rule.slots(view, size_bytes), scheme.width)
            # Replicas that have too few legal places take the most even ones.
            if legal >= fewest or config.codes_on_write:
                return range(legal, fewest - 1, -1)
        return range(scheme.width, fewest - 1, -1)

    def _draw_servers(self, view: ClusterView, width: int, sizes: Ints, writer: int | None) -> Numbers:
        if writer is not None and not self._policy.computes:
            place = partial(place_checked, self._policy, view, width, self._stream, writer=writer)
            return np.array([place(size_bytes=size_bytes) for size_bytes in sizes.tolist()])
        if width == self._table.scheme.width:
            return place_many_checked(self._policy, view, len(sizes), width, self._stream, sizes)
        # Policies are fast only at the full width. These groups use every domain that is left, so a sample will do.
        sample = sizes[:_SAMPLE]
        drawn = PlacementPolicy.place_many(self._policy, view, len(sample), width, self._stream, sample)
        return np.resize(drawn, (len(sizes), width))

    def _store_in_groups(self, lengths: Column, room_bytes: Ints) -> bool:
        """Store rows on the live disks of groups from ``draw_groups``. Return False if there are none, or no room."""
        table = self._table
        if (writes := self.draw_groups(len(lengths), self._stream)) is None:
            return False
        positions, pieces = np.nonzero(~writes.is_left_out)
        disks = writes.disks[positions, pieces].astype(np.int64)
        sizes = round_up(lengths.max(axis=1), self._config.allocation_unit)[positions]
        if (np.bincount(disks, sizes)[disks] > room_bytes[disks] - table.arrays.used_bytes[disks]).any():
            return False
        rows = np.arange(len(table), len(table) + len(lengths), dtype=np.int32)
        table.append(lengths)
        table.put_pieces(rows[positions], np.ascontiguousarray(pieces), disks)
        self.on_grouped(rows, writes)
        return True

    def count_unstopped(self) -> float:
        """Return how many more chunks or stripes are written at least, before a full disk stops all writes."""
        if not self._config.full_at.stops_all_writes:
            return np.inf
        table = self._table.arrays
        is_working = (self._scheduler.copies.room_bytes > 0) & (table.disk_states[:-1] < DEAD)
        room_bytes = self._capacity_bytes - self._headroom_bytes - table.used_bytes[:-1]
        return max(0, int(room_bytes[is_working].min()) // self._config.chunk_size) if is_working.any() else np.inf

    def _store_until_stopped(self, lengths: Column, writer: int | None, weight: float) -> None:
        while count := int(min(len(lengths), self.count_unstopped())):
            first = len(self._table)
            before_bytes = self._table.arrays.used_bytes.copy()
            self._store(lengths[:count], writer, weight)
            added_bytes = self._table.arrays.used_bytes - before_bytes
            self._noise.written_bytes += added_bytes[:-1]
            self._history.add((weight - 1) * self._table.sum_by_server(added_bytes).astype(np.float64))
            if len(self._table) < first + count:
                return
            lengths = lengths[count:]

    def _store(self, lengths: Column, writer: int | None, weight: float) -> None:
        table = self._table
        copies = self._scheduler.copies
        if not len(self._ends):
            by_server = np.split(self._capacity_bytes, table.first_disk[1:-1])
            self._ends = np.concatenate([compute_boundaries(sizes.tolist()) for sizes in by_server])
        # A failed disk does not even take an empty chunk.
        room_bytes = np.where(copies.room_bytes > 0, copies.room_bytes - self._headroom_bytes - copies.reserved_bytes, -1)
        self._scheduler.refresh_view()
        view = self._view.copy()
        # A server without room for a copy may have room for a write.
        view.accepting[:] = self._scheduler.accepting
        step = _BLOCK
        # A server's free bytes may be scattered over its disks in parts that are too small.
        free_bytes = np.r_[room_bytes - table.arrays.used_bytes[:-1], 0]
        view.accepting &= np.maximum.reduceat(free_bytes, table.first_disk[:-1]) >= lengths.max(axis=1).min()
        is_working = (copies.room_bytes > 0) & view.alive[table.arrays.server_of[:-1]]
        server_noise_bytes, disk_noise_bytes = self._noise.estimate_bytes(is_working)
        disk_noise_bytes -= self._kept_bytes
        view.used_bytes[:] -= server_noise_bytes
        offset_bytes = -server_noise_bytes
        if weight:
            written_bytes = table.sum_by_server(np.r_[self._noise.written_bytes, 0])
            copied_bytes = (view.used_bytes - written_bytes).astype(np.float64)
            self._history.follow_copies(copied_bytes, view.alive, copies.incoming.sum(axis=0), weight)
            history_bytes = self._history.estimate_excess_bytes(view, weight, int(lengths.max()))
            view.used_bytes[:] += history_bytes
            offset_bytes += history_bytes
        size_factor = _limit_weight(view, lengths, table.scheme.width, weight)
        self._last_used_bytes[view.alive] = view.used_bytes[view.alive]
        if self._store_in_groups(lengths, room_bytes):
            return
        max_width = table.scheme.width
        while len(lengths):
            if not step:
                max_width = max_width - 1
                step = _BLOCK
            first = len(table)
            longest = lengths[:step].max(axis=1).astype(np.int64)
            width = next((width for width in self._list_widths(view, int(longest[0])) if width <= max_width), 0)
            if not width:
                break
            max_width = width
            counted_bytes = (longest * size_factor).astype(np.int64)
            try:
                servers = np.ascontiguousarray(self._draw_servers(view, width, counted_bytes, writer), dtype=np.int32)
            except PlacementImpossible:
                step = len(longest) // 2
                continue
            given = self._policy.group_disks(view, servers, first) if width == table.scheme.width else None
            given = servers[:0] if given is None else np.ascontiguousarray(given, dtype=np.int32)
            table.append(lengths[: len(servers)])
            if len(given):
                dealt = table.sum_by_server(table.arrays.held)
                full = index_loops.deal(
                    table.arrays, first, servers, given, table.first_disk, self._ends, room_bytes, dealt
                )
            else:
                full = _put_in_turn(
                    table.arrays, first, servers, table.first_disk, room_bytes, disk_noise_bytes, self._turns
                )
            if full >= 0:
                table.drop_unplaced(first, width)
                # A policy that ignores ``accepting`` would choose the same server for ever.
                step = step if view.accepting[full] else step // 2
                view.accepting[full] = False
            lengths = lengths[len(table) - first :]
            view.used_bytes[:] = table.sum_by_server(table.arrays.used_bytes) + offset_bytes
