"""The disks on which each placement group belongs now, and the copies that bring a chunk or stripe there.

The disks follow from the :class:`.ClusterMap`, so the groups of a lost disk go back when it is replaced. Disks are
numbered as in ``ClusterView.disk_list``; -1 is no disk.
"""

from typing import NamedTuple

import numpy as np

from feitian_sim.pangu.placement.cluster_map import ClusterMap, GroupTable
from feitian_sim.pangu.placement.listed_map import ListedMap
from feitian_sim.pangu.placement.mixing import hash_pairs, hash_rows
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers
from feitian_sim.pangu.placement.rule import ILLEGAL, get_domains

#: The group of a chunk or stripe that belongs to none.
NO_GROUP = -1


class Route(NamedTuple):
    """Copies of pieces to the disks of their groups. ``depths``: how many copies of the same row precede each."""

    rows: Ints
    pieces: Ints
    targets: Ints
    depths: Ints


class GroupMap:
    """Follows the usable disks of a cluster. ``disks``, int32[groups, width], is where each group belongs."""

    def __init__(self, cluster: ClusterMap) -> None:
        self.cluster = cluster
        self._view = cluster.view
        self._members = cluster.present.copy()
        self._rule = cluster.shape.rule
        self._start = cluster.start.table
        # The groups if all disks of the members were usable.
        self._whole = self._start
        # Those groups or the nearest listed ones, and the groups that differ from them.
        self._base = cluster.start
        self._displaced = np.zeros(0, dtype=np.int64)
        #: The server of each disk, and of disk -1.
        self.server_of = cluster.server_of
        self.disks = self._start.disks.copy()
        #: Mask of the disks that groups may use.
        self.usable: Mask = self._members[self.server_of[:-1]]

    @property
    def start_disks(self) -> Servers:
        """The disks of each group at the start of the run."""
        return self._start.disks

    @property
    def home_disks(self) -> Servers:
        """The disks of each group if all disks of the servers that have joined were usable."""
        return self._whole.disks

    def has_new_servers(self, usable: Mask) -> bool:
        """Return whether some of the ``usable`` disks are on servers that have never been members."""
        return not self._members[self.server_of[:-1][usable]].all()

    def find_groups(self, disks: Servers, numbers: Ints) -> Ints:
        """Return the group of each chunk or stripe that is still on the ``disks`` where it was placed, or ``NO_GROUP``.

        Its number chooses among groups with the same disks.
        """
        groups = _match(self._start, disks, numbers)
        tables = [self._whole]
        if isinstance(self.cluster, ListedMap):
            dealt = self.cluster.listed.deal(numbers)
            groups = np.where((self._start.disks[dealt] == disks).all(axis=1), dealt, groups)
            tables += [state.table for _, state in self.cluster.states]
        for table in tables:
            if table is not self._start:
                unknown = np.flatnonzero(groups == NO_GROUP)
                groups[unknown] = _match(table, disks[unknown], numbers[unknown])
        return groups

    def remap(self, usable: Mask) -> tuple[Ints, Servers]:
        """Set the usable disks. Return the groups whose disks have changed, and their former disks."""
        cluster = self.cluster
        if self.has_new_servers(usable):
            self._members[self.server_of[:-1][usable]] = True
            self._whole = cluster.find_whole(self._members).table
        base = cluster.find_base(self._members, usable)
        displaced, new_disks = cluster.displace(base, usable)
        groups = np.union1d(displaced, self._displaced) if base is self._base else np.arange(len(self.disks))
        self._base = base
        self._displaced = displaced
        self.usable = usable.copy()
        before = self.disks[groups]
        self.disks[groups] = base.table.disks[groups]
        self.disks[displaced] = new_disks
        is_changed = (before != self.disks[groups]).any(axis=1)
        return groups[is_changed], before[is_changed]

    def find_left_disks(self, groups: Ints, before: Servers) -> Servers:
        """Return the result of :meth:`remap`, ``before``, with -1 for each disk that its group still uses."""
        is_kept = (before[:, :, np.newaxis] == self.disks[groups][:, np.newaxis, :]).any(axis=2)
        return np.where(is_kept, -1, before)

    def find_primaries(self, groups: Ints, disks: Servers) -> Ints:
        """Return the piece of each row of ``disks`` that leads its reads, writes and copies."""
        pieces: Ints = self.rank_pieces(groups, disks).argmin(axis=1)
        return pieces

    def rank_pieces(self, groups: Ints, disks: Servers) -> Ints:
        """Return the order in which the pieces on ``disks`` become the primary, lowest first: int64[rows, width].

        That is the order of the group's disks. Pieces on disks that it has left follow, and missing ones come last.
        """
        width = disks.shape[1]
        is_same = disks[:, :, np.newaxis] == self.disks[groups][:, np.newaxis, :]
        ranks: Ints = np.where(is_same.any(axis=2), is_same.argmax(axis=2), width + np.arange(width))
        ranks[disks < 0] = 2 * width
        return ranks

    def route(self, groups: Ints, disks: Servers, may_repair: Mask, may_move: Mask) -> Route:
        """Return the copies that bring the pieces on ``disks`` to the disks of their ``groups``; missing ones first.

        Missing pieces are restored only in the rows ``may_repair``, and others move only in the rows ``may_move``. A
        row's copies end before one that would break the rule more than its group does.
        """
        wanted = self.disks[groups]
        targets = self._pair(disks, wanted)
        targets[~np.where(disks < 0, may_repair[:, np.newaxis], may_move[:, np.newaxis])] = -1
        disks = disks.copy()
        parts = [np.zeros((4, 0), dtype=np.int64)]
        rows = np.arange(len(disks))
        while len(rows := rows[(targets[rows] >= 0).any(axis=1)]):
            pieces = ((targets[rows] >= 0) * (1 + (disks[rows] < 0))).argmax(axis=1)
            target = targets[rows, pieces].astype(np.int64)
            targets[rows, pieces] = -1
            disks[rows, pieces] = target
            is_legal = self._measure_excess(disks[rows], target) <= self._measure_excess(wanted[rows], target)
            parts.append(np.stack([rows, pieces, target, np.full(len(rows), len(parts) - 1)])[:, is_legal])
            rows = rows[is_legal]
        return Route(*np.concatenate(parts, axis=1))

    def can_return(self, groups: Ints, disks: Servers, disk: int) -> Mask:
        """Return whether ``disk`` is a home disk of each group, and keeps the rule as well in its row of ``disks``."""
        home = self.home_disks[groups]
        targets = np.full(len(groups), disk)
        is_home: Mask = (home == disk).any(axis=1)
        return is_home & (self._measure_excess(disks, targets) <= self._measure_excess(home, targets))

    def _measure_excess(self, disks: Servers, targets: Ints) -> Ints:
        """Return how far the piece on each of ``targets`` breaks the rule beside the others of its row."""
        others = self.server_of[np.where(disks == targets[:, np.newaxis], -1, disks)]
        return self._rule.costs_on(self._view, others, self.server_of[targets]) // ILLEGAL

    def _pair(self, disks: Servers, wanted: Servers) -> Servers:
        """Return the ``wanted`` disk to which each piece goes; -1 for one that stays or has no place.

        A new disk replaces a piece in its own failure domain, so that the rule also holds between the copies. The others
        go to the missing pieces first.
        """
        width = disks.shape[1]
        is_same = (disks[:, :, np.newaxis] == wanted[:, np.newaxis, :]) & (disks >= 0)[:, :, np.newaxis]
        is_open = ~is_same.any(axis=2)[:, :, np.newaxis] & (~is_same.any(axis=1) & (wanted >= 0))[:, np.newaxis, :]
        scores = 1 + np.eye(width, dtype=np.int8) + np.int8(2) * (disks < 0)[:, :, np.newaxis]
        for level in self._rule.limits:
            domain = np.append(get_domains(self._view, level), -1)[self.server_of]
            scores += np.int8(4) * (domain[disks][:, :, np.newaxis] == domain[wanted][:, np.newaxis, :])
        scores *= is_open
        targets = np.full_like(disks, -1)
        rows = np.arange(len(disks))
        while len(rows := rows[scores[rows].any(axis=(1, 2))]):
            pieces, places = np.divmod(scores[rows].reshape(len(rows), -1).argmax(axis=1), width)
            targets[rows, pieces] = wanted[rows, places]
            scores[rows, pieces, :] = 0
            scores[rows, :, places] = 0
        return targets


def _match(table: GroupTable, disks: Servers, numbers: Ints) -> Ints:
    hashes, order = table.by_disk_hash
    # Weighted rows are dealt to the groups in turn.
    in_turn = numbers % len(order) if table.slots is None else table.slots[numbers % len(table.slots)]
    groups: Ints = in_turn.astype(np.int64)
    others = np.flatnonzero((table.disks[groups] != disks).any(axis=1))
    wanted = hash_rows(disks[others])
    start = np.searchsorted(hashes, wanted)
    last = len(order) - 1
    counts = (hashes[np.minimum(start, last)] == wanted).astype(np.int64)
    # Few groups have the same disks as another, and only those need a second search.
    shared = np.flatnonzero(hashes[np.minimum(start + 1, last)] == wanted)
    counts[shared] = np.searchsorted(hashes, wanted[shared], "right") - start[shared]
    draws = (hash_pairs(numbers[others], np.zeros(1, dtype=np.int64)) >> np.uint64(1)).astype(np.int64)
    drawn = order[np.minimum(start + draws % np.maximum(counts, 1), last)]
    groups[others] = np.where(counts > 0, drawn, NO_GROUP)
    return groups
