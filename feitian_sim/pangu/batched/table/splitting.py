"""Splits the weighted rows of a lost disk or machine into as many as its repair needs (:mod:`.weights`).

Without fixed groups, the chunks of one disk have their other pieces all over the cluster. Its few hundred rows cannot
stand for that: chance crowds them into some racks, and they cannot fill the slots one by one. So a row gives most of its
weight to new rows, which miss the same piece. Each takes its other disks from a *donor*: a random row that has this piece
in the same rack and power domain, and so follows the same policy. Requests still read the original rows.

With fixed groups of servers, the chunks of one disk have their other pieces on all disks of a few servers. Chance would
crowd its rows on some of those disks. A donor then has its piece on the same server, so the groups stay the same.

With placement groups of disks, each group has a few rows, whose copies would all start at once. A donor then has its
piece on the same disk. Only the loss of one disk is split, since a machine has a part in too many groups.
"""

from dataclasses import dataclass
from enum import Enum, auto
from itertools import pairwise

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.batched.arrays import Ints, Mask, Numbers, sort_distinct
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.state import DEAD, IDLE, READABLE
from feitian_sim.pangu.batched.table.weights import MIN_COPIED_ROWS
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import PlacementPolicy

#: A split gives this many times the rows that a repair needs at least. Its last rows still add half their own duration,
#: which is then 3 % of the repair.
_SURPLUS = 2


class DonorLevel(Enum):
    """What the piece of a donor has in common with the lost piece."""

    RACK = auto()
    SERVER = auto()
    DISK = auto()


def choose_donor_level(policy: PlacementPolicy, view: ClusterView, config: PanguConfig) -> DonorLevel | None:
    """Return the largest unit within which the policy treats all disks alike; None if rows cannot be split.

    Backfills need no split: they copy the chunks of a group one after the other, as a row does.
    """
    shares_servers = policy.rule is not None and policy.rule.machine > 1
    if shares_servers or config.scheme.fewest_fatal == 1 or policy.backfills:
        return None
    if not policy.has_fixed_groups:
        return DonorLevel.RACK
    if "group_disks" in policy.overridden or policy.disk_groups(view) is not None:
        return DonorLevel.DISK
    return None if policy.computes else DonorLevel.SERVER


@dataclass(frozen=True, slots=True)
class Split:
    """The ``new_rows`` of a split, and for each the row that it was a part of."""

    new_rows: Numbers
    parents: Numbers


class RowSplitter:
    """Gives each repair at least ``repair_rows`` rows, until the new rows of a run would outnumber the dataset's.

    With fixed groups, a repair needs only the share of those rows for the servers that take part in it.
    """

    def __init__(
        self,
        table: GroupTable,
        view: ClusterView,
        scheduler: Scheduler,
        stream: Stream,
        *,
        repair_rows: int,
        donor_level: DonorLevel,
    ) -> None:
        self._table = table
        self._view = view
        self._scheduler = scheduler
        self._stream = stream
        self._repair_rows = repair_rows
        self._donor_level = donor_level
        self._dataset_rows = len(table)
        self._spare_rows = len(table)
        self._row_bytes = int(table.arrays.weights.max()) * int(table.arrays.lengths[:, 0].max())
        self._headroom_bytes = scheduler.copies.headroom_bytes.copy()
        # By disk: how much more its rows take than its real pieces would.
        self._excess_bytes = np.zeros(len(self._headroom_bytes), dtype=np.int64)
        self._is_levelled = False
        scheduler.after_run.append(self._end_levelling)

    def split(self, server: int, rows: Numbers) -> Split | None:
        """Split those of the ``rows`` that miss only their piece on ``server``. Call this before they are queued.

        Returns None if they are fine enough, if the run has too few spare rows, or if the disks have little room. Also if
        they are too few to estimate the lost bytes: a split would hide that from the check of the sample.
        """
        table = self._table
        arrays = table.arrays
        has_lost_several_disks = not self._view.alive[server] and self._view.disks[server] > 1
        if not len(rows) or (self._donor_level is DonorLevel.DISK and has_lost_several_disks):
            return None
        missing_count, repair_rows = self._measure_repair(rows)
        if not MIN_COPIED_ROWS <= missing_count // int(arrays.weights[rows].max()) < repair_rows:
            return None
        max_weight = max(1, missing_count // (_SURPLUS * repair_rows))
        rows = sort_distinct(rows[(arrays.weights[rows] > max_weight) & (arrays.states[rows] == IDLE)])
        if not len(rows):
            return None
        is_missing = arrays.disk_states[arrays.disks[rows]] >= DEAD
        is_open = self._find_open_disks(server)
        is_single = is_missing.any(axis=1) & (is_open[arrays.disks[rows]].sum(axis=1) == table.scheme.width - 1)
        rows = rows[is_single]
        pieces = is_missing[is_single].argmax(axis=1)
        weights = table.get_weights(rows)
        new_counts = (weights - 1) // max_weight
        if not 0 < new_counts.sum() <= self._spare_rows:
            return None
        origins = np.repeat(np.arange(len(rows)), new_counts)
        ranks = np.arange(len(origins)) - (np.cumsum(new_counts) - new_counts)[origins]
        # These add up to all but the last of n nearly equal parts, which the parent keeps.
        new_weights = (weights[origins] + ranks) // (new_counts[origins] + 1)
        parents = rows[origins]
        disks = self._draw_disks(server, rows, pieces, origins, is_open)
        if not self._has_room(parents, new_weights, disks, is_open):
            return None
        self._spare_rows -= len(parents)
        self._note_uneven_disks()
        self._excess_bytes -= arrays.used_bytes[:-1]
        new_rows = table.split_rows(parents, new_weights, disks)
        self._excess_bytes += table.arrays.used_bytes[:-1]
        self._level_disks()
        return Split(new_rows=new_rows, parents=parents)

    def _measure_repair(self, rows: Numbers) -> tuple[int, int]:
        """Return the missing pieces that compete with those of ``rows`` for servers, and the rows that they all need."""
        table = self._table
        arrays = table.arrays
        if self._donor_level is DonorLevel.RACK:
            return table.degraded_count + int(arrays.held[arrays.disk_states != READABLE].sum()), self._repair_rows
        disks = arrays.disks[rows]
        source_count = len(np.unique(arrays.server_of[disks[arrays.disk_states[disks] == READABLE]]))
        return table.weigh(rows), self._repair_rows * source_count // int(np.count_nonzero(self._view.disks))

    def _find_open_disks(self, server: int) -> Mask:
        """Return whether each disk may hold a piece of a new row: bool[disks + 1]."""
        arrays = self._table.arrays
        is_open: Mask = (arrays.disk_states == READABLE) & self._scheduler.accepting[arrays.server_of]
        is_open[arrays.server_of == server] = False
        return is_open

    def _find_peers(self, server: int) -> Mask:
        """Return the servers whose rows are donors, in addition to the lost rows themselves."""
        view = self._view
        if self._donor_level is DonorLevel.RACK:
            is_peer: Mask = (view.rack == view.rack[server]) & (view.power_domain == view.power_domain[server])
            return is_peer
        is_peer = np.zeros(view.count, dtype=np.bool_)
        is_peer[server] = self._donor_level is DonorLevel.SERVER
        return is_peer

    def _draw_disks(self, server: int, rows: Numbers, pieces: Ints, origins: Ints, is_open: Mask) -> Numbers:
        """Return the disks of new rows, [len(origins), width]. Each misses the same piece as its one of ``rows``."""
        arrays = self._table.arrays
        is_peer = self._find_peers(server)
        candidates = sort_distinct(rows, *map(self._table.list_piece_groups, np.flatnonzero(is_peer).tolist()))
        candidates = candidates[candidates < self._dataset_rows]
        candidate_disks = arrays.disks[candidates]
        is_on_peer = np.r_[is_peer, False][arrays.server_of[candidate_disks]]
        is_closed = ~is_open[candidate_disks]
        closed_counts = is_closed.sum(axis=1)
        disks = np.empty((len(origins), self._table.scheme.width), dtype=np.int32)
        for piece in np.unique(pieces).tolist():
            is_donor = is_on_peer[:, piece] & (closed_counts == is_closed[:, piece])
            donors = sort_distinct(candidates[is_donor], rows[pieces == piece])
            wanted = np.flatnonzero(pieces[origins] == piece)
            # No donor is used twice before all are used once.
            turns, positions = np.divmod(np.arange(len(wanted)), len(donors))
            donors = donors[self._stream.permutation(len(donors))]
            disks[wanted] = arrays.disks[donors[positions]]
            if self._donor_level is DonorLevel.RACK:
                disks[wanted] = self._rotate_racks(disks[wanted], turns, is_open)
            elif self._donor_level is DonorLevel.SERVER:
                disks[wanted] = self._rotate_disks(disks[wanted], turns, is_open)
            disks[wanted, piece] = arrays.disks[rows[origins[wanted]], piece]
        return disks

    def _rotate_racks(self, disks: Numbers, turns: Ints, is_open: Mask) -> Numbers:
        """Move each row of ``disks`` on by its ``turns`` among the racks that are alike, which breaks no spread rule.

        A donor that was simply used again would multiply the chance by which the donors crowd some racks.
        """
        if not turns.any():
            return disks
        rotated = disks.copy()
        for racks in self._group_alike_racks(is_open):
            # By disk: its rack's row in ``racks``, and its column.
            ranks = np.full(len(is_open), -1)
            columns = np.zeros(len(is_open), dtype=np.int64)
            ranks[racks] = np.arange(len(racks))[:, np.newaxis]
            columns[racks] = np.arange(racks.shape[1])
            rows, pieces = np.nonzero(ranks[disks] >= 0)
            old_disks = disks[rows, pieces]
            rotated[rows, pieces] = racks[(ranks[old_disks] + turns[rows]) % len(racks), columns[old_disks]]
        return rotated

    def _rotate_disks(self, disks: Numbers, turns: Ints, is_open: Mask) -> Numbers:
        """Move each row of ``disks`` on by its ``turns`` among the equal disks of each of its servers."""
        arrays = self._table.arrays
        usable = np.flatnonzero(is_open & (arrays.held > 0))
        keys = np.column_stack([arrays.server_of[usable], self._scheduler.copies.room_bytes[usable]])
        # In this order, the equal disks of a server follow each other.
        order = np.lexsort(keys.T[::-1])
        usable = usable[order]
        is_first = np.r_[True, np.diff(keys[order], axis=0).any(axis=1)]
        kinds = np.cumsum(is_first) - 1
        starts = np.flatnonzero(is_first)[kinds]
        sizes = np.bincount(kinds)[kinds]
        positions = np.full(len(is_open), -1)
        positions[usable] = np.arange(len(usable))
        rows, pieces = np.nonzero(positions[disks] >= 0)
        old = positions[disks[rows, pieces]]
        rotated = disks.copy()
        rotated[rows, pieces] = usable[starts[old] + (old - starts[old] + turns[rows]) % sizes[old]]
        return rotated

    def _group_alike_racks(self, is_open: Mask) -> list[Ints]:
        """Return the disks, [racks, disks of a rack], of each kind of rack that has data and only open disks."""
        view = self._view
        arrays = self._table.arrays
        first_disks = self._table.first_disk[self._scheduler.copies.rack_starts].tolist()
        domain_sizes = np.bincount(view.power_domain)
        kinds: dict[bytes, list[Ints]] = {}
        for first, end in pairwise(first_disks):
            disks = np.arange(first, end)
            if not is_open[disks].all() or not arrays.held[disks].any():
                continue
            servers = arrays.server_of[disks]
            domains = view.power_domain[servers]
            is_own_domain = (domains == domains[0]).all() and domain_sizes[domains[0]] == servers[-1] + 1 - servers[0]
            features = (
                servers - servers[0],
                view.zone[servers],
                np.where(is_own_domain, -1, domains),
                self._scheduler.copies.room_bytes[disks],
            )
            kinds.setdefault(np.concatenate(features).tobytes(), []).append(disks)
        return [np.array(racks) for racks in kinds.values()]

    def _has_room(self, parents: Numbers, weights: Ints, disks: Numbers, is_open: Mask) -> bool:
        """Return whether the new rows fit on their disks, and room will not decide the repair, even after levelling."""
        table = self._table
        copies = self._scheduler.copies
        sizes = weights[:, np.newaxis] * table.measure_pieces(parents)
        added_bytes = np.bincount(disks.ravel(), sizes.ravel(), len(is_open))[:-1]
        free_bytes = copies.room_bytes - self._headroom_bytes - copies.reserved_bytes - table.arrays.used_bytes[:-1]
        is_working = is_open[:-1] & (copies.room_bytes > 0)
        is_overfull = is_working & (added_bytes > 0) & (added_bytes > free_bytes)
        # Levelling takes up to a row for the disk's own error, one for the fullest disk's, and one for a parent.
        spare_bytes = np.maximum(0, free_bytes[is_working] - 3 * self._row_bytes)
        return not is_overfull.any() and int(spare_bytes.sum()) >= int(sizes.max(axis=1).sum())

    # The disks of a server differ by whole rows, where real ones differ by single chunks. A copy goes to the emptiest, so
    # all the fine rows would be written to one disk. During their repair, the difference is hidden in the headroom.

    def _note_uneven_disks(self) -> None:
        """Attribute up to one row of each disk's distance from the fill of its server to the weights."""
        table = self._table
        room_bytes = self._scheduler.copies.room_bytes
        servers = table.arrays.server_of[:-1]
        self._excess_bytes[table.arrays.used_bytes[:-1] == 0] = 0
        real_bytes = table.arrays.used_bytes[:-1] - self._excess_bytes
        fill_ratios = table.sum_by_server(np.r_[real_bytes, 0]) / np.maximum(1, table.sum_by_server(np.r_[room_bytes, 0]))
        distance_bytes = real_bytes - (fill_ratios[servers] * room_bytes).astype(np.int64)
        self._excess_bytes += np.clip(distance_bytes, -self._row_bytes, self._row_bytes)

    def _level_disks(self) -> None:
        servers = self._table.arrays.server_of[:-1]
        max_excess_bytes = np.zeros(self._view.count, dtype=np.int64)
        np.maximum.at(max_excess_bytes, servers, self._excess_bytes)
        self._scheduler.copies.headroom_bytes[:] = self._headroom_bytes + max_excess_bytes[servers] - self._excess_bytes
        self._is_levelled = True

    def _end_levelling(self) -> None:
        if self._is_levelled and not self._scheduler.open_count:
            self._scheduler.copies.headroom_bytes[:] = self._headroom_bytes
            self._is_levelled = False
