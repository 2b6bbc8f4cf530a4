"""The bytes on each real disk, given those in the table of a run.

They differ for three reasons. Weighted rows have more sampling noise than the chunks for which they stand. An import
may have several pools, of which the table only has the largest. And it may have been taken during a backfill.
"""

import math
from functools import cached_property

import numpy as np

from feitian_sim.kernel.portable_math import log
from feitian_sim.pangu.batched.aftermath import Aftermath
from feitian_sim.pangu.batched.arrays import Floats, Ints, Mask
from feitian_sim.pangu.batched.table.layout import Layout, find_copyset_policy
from feitian_sim.pangu.placement.cluster_map import compute_piece_shares, sum_by_disk

#: Scatter counts as systematic if it exceeds the noise by this many standard errors.
_SIGNIFICANT = 4.0


class FillEstimator:
    """Estimates the real disks of one layout. All arrays are by disk, as in ``layout.view.disk_list``."""

    def __init__(self, layout: Layout) -> None:
        self._layout = layout
        listed = layout.view.disk_list
        self._server_of = listed.server
        self.capacity_bytes: Ints = listed.capacity_bytes
        #: The disks that are in service at the start.
        self.is_present: Mask = layout.view.alive[listed.server]
        self.stored_bytes = int(layout.used_bytes.sum())
        group_map = layout.policy.create_group_map()
        self._cluster_map = None if group_map is None else group_map.cluster
        #: The pieces of all placement groups; 0 unless a map says where they go.
        self.mapped_pieces = 0 if group_map is None else group_map.disks.size
        self._copysets = find_copyset_policy(layout.policy)
        #: The pieces of all placement groups or copysets; 0 if :meth:`predict_gains` cannot say where they go.
        self.predicted_pieces = self.mapped_pieces if self._copysets is None else self._copysets.copysets.size
        self._disk_groups = layout.policy.disk_groups(layout.view)
        self._is_listed = listed.initial_bytes is not None or (
            bool(layout.view.initial_bytes.any()) and not layout.policy.has_fixed_groups
        )
        sample = layout.lengths[: 1 << 20].max(axis=1).astype(np.float64)
        #: Equal rows of this size cause as much variance as the real ones.
        self.row_bytes = layout.weight * math.fsum(sample * sample) / math.fsum(sample)
        self._mapped_bytes = self._compute_mapped_bytes()

    @property
    def is_mapped(self) -> bool:
        """Whether the bytes follow from the map of an import, and not from the table."""
        return self._mapped_bytes is not None

    @property
    def has_disk_groups(self) -> bool:
        """Whether the policy keeps its chunks in placement groups of disks."""
        return self._disk_groups is not None

    @property
    def is_proportional(self) -> bool:
        """Whether each disk holds the same share of a dataset of any size, before and after a loss."""
        is_noisy = self._layout.weight == 1 and not self._is_listed and not (self.is_mapped or self.is_backfilling)
        return self._cluster_map is not None and not is_noisy

    @property
    def is_backfilling(self) -> bool:
        """Whether the import was taken during a backfill, which the runs do not continue."""
        return self._cluster_map is not None and self._cluster_map.settled is not self._cluster_map

    def _compute_mapped_bytes(self) -> Floats | None:
        """Return the bytes of all pools if the table has only one of several; otherwise None."""
        shares = None if self._cluster_map is None else self._cluster_map.compute_pool_shares()
        return None if shares is None else shares * self.stored_bytes

    def predict_gains(self, is_lost: Mask) -> Floats:
        """Return the bytes that each disk gains from all pools if the disks ``is_lost`` are out.

        It needs a map of placement groups, or copysets: see ``predicted_pieces``.
        """
        if self._cluster_map is not None:
            return self._cluster_map.compute_gains(is_lost) * self.stored_bytes
        view = self._layout.view.copy()
        left_bytes = self.capacity_bytes * (self.is_present & ~is_lost)
        view.capacity_bytes[:] = np.bincount(self._server_of, left_bytes, view.count)
        view.alive &= view.capacity_bytes > 0
        placed_bytes = np.bincount(self._server_of, self._layout.used_bytes, view.count)
        lost_bytes = np.bincount(self._server_of, self._layout.used_bytes * is_lost, view.count).astype(np.float64)
        view.used_bytes[:] = placed_bytes - lost_bytes
        assert self._copysets is not None
        gained_bytes = self._copysets.predict_gains(view, lost_bytes)
        # A server fills its disks equally.
        gains: Floats = (gained_bytes / np.maximum(view.capacity_bytes, 1))[self._server_of] * left_bytes
        return gains

    def estimate_settled_bytes(self, is_working: Mask) -> Floats:
        """With a map, return the bytes once the backfill of the import has ended, and only these disks work."""
        assert self._cluster_map is not None
        settled = self._cluster_map.settled
        shares = settled.compute_pool_shares()
        if shares is None:
            table = settled.start.table
            shares = sum_by_disk(table.disks, compute_piece_shares(table.disks, table.slots), len(is_working))
        if (is_lost := self.is_present & ~is_working).any():
            shares = shares + settled.compute_gains(is_lost)
        estimate: Floats = shares * self.stored_bytes * is_working
        return estimate

    def estimate_bytes(self, aftermath: Aftermath | None = None) -> Floats:
        """Return the bytes as placed, or at the end of a run."""
        layout = self._layout
        is_working = self.is_present if aftermath is None else aftermath.is_working
        used_bytes = (layout.used_bytes if aftermath is None else aftermath.used_bytes).astype(np.float64)
        if self._mapped_bytes is not None:
            is_lost = self.is_present & ~is_working
            used_bytes = self._mapped_bytes + (self.predict_gains(is_lost) if is_lost.any() else 0.0)
        elif layout.weight > 1 and self._disk_groups is None:
            used_bytes = self._remove_noise(used_bytes, is_working)
        elif layout.weight > 1 and not self._is_listed:
            # The groups have taken the rows in turn, so only their lengths are random.
            held_pieces = layout.held if aftermath is None else aftermath.held_pieces
            used_bytes = (held_pieces - self._surplus_pieces) * (self.stored_bytes / int(layout.held.sum()))
        estimate: Floats = np.maximum(used_bytes, 0.0) * is_working
        return estimate

    @cached_property
    def _surplus_pieces(self) -> Floats:
        """The pieces above each disk's share, since the rows run out before all groups have had their last turn."""
        layout = self._layout
        groups = self._disk_groups
        assert groups is not None
        if not np.array_equal(layout.disks[: len(groups)], groups):
            return np.zeros(len(layout.held))
        served_count = len(layout.disks) % len(groups)
        surplus_rows = (np.arange(len(groups)) < served_count).astype(np.float64) - served_count / len(groups)
        return sum_by_disk(groups, layout.weight * surplus_rows, len(layout.held))

    @cached_property
    def _placed_noise_bytes(self) -> Floats:
        """What the rows of the layout put on each disk beyond its real chunks."""
        placed_bytes = self._layout.used_bytes.astype(np.float64)
        return placed_bytes - self._remove_noise(placed_bytes, self.is_present)

    @cached_property
    def _pool_noise_bytes(self) -> Floats:
        """By server: the noise that it shares with its pool, because all pieces of a row go to one pool."""
        layout = self._layout
        noise_bytes = np.zeros(layout.view.count)
        pools = layout.policy.pools(layout.view)
        if pools is None or self._is_listed:
            return noise_bytes
        servers = np.flatnonzero(layout.view.alive & (pools >= 0))
        _, pool_of, sizes = np.unique(pools[servers], return_inverse=True, return_counts=True)
        placed_bytes = np.bincount(self._server_of, layout.used_bytes, layout.view.count)
        mean_bytes = np.bincount(pool_of, placed_bytes[servers]) / sizes
        # One piece of each row of an average pool is a ball in a bin.
        scale = len(servers) / len(sizes) / layout.scheme.width
        noise_bytes[servers] = (mean_bytes - self._shrink(scale * mean_bytes) / scale)[pool_of]
        return noise_bytes

    def _remove_noise(self, used_bytes: Floats, is_working: Mask) -> Floats:
        """Reduce the scatter that chance explains to that of the real chunks. Listed fills are no matter of chance."""
        view = self._layout.view
        exact_bytes = self._layout.used_bytes * self._is_listed
        random_bytes = (used_bytes - exact_bytes) * is_working
        room_bytes = np.bincount(self._server_of, self.capacity_bytes * is_working, view.count).astype(np.float64)
        server_bytes = np.bincount(self._server_of, random_bytes, view.count).astype(np.float64)
        real_bytes = server_bytes
        if not self._layout.has_real_scatter:
            real_bytes = self._estimate_server_bytes(server_bytes, room_bytes, is_working)
        if not self._is_listed:
            # A server fills its equal disks equally.
            keys = np.column_stack([self._server_of, self.capacity_bytes * is_working])
            peers = np.unique(keys, axis=0, return_inverse=True)[1].ravel()
            mean_bytes = (np.bincount(peers, random_bytes) / np.bincount(peers))[peers]
            random_bytes = mean_bytes + (random_bytes - mean_bytes) / math.sqrt(self._layout.weight)
        correction_ratios = (real_bytes - server_bytes) / np.maximum(room_bytes, 1)
        estimate: Floats = exact_bytes + random_bytes + correction_ratios[self._server_of] * self.capacity_bytes
        return np.minimum(estimate, self.capacity_bytes)

    def _estimate_server_bytes(self, server_bytes: Floats, room_bytes: Floats, is_working: Mask) -> Floats:
        """Return the real bytes of each server, by comparison with its peers.

        Peers have equally much room in all their domains, and had so at the start. A server that has lost a disk takes
        more copies than one that never had the disk, since it holds no other replica of the lost chunks.
        """
        view = self._layout.view
        servers = np.flatnonzero(room_bytes)
        start_room_bytes = np.bincount(self._server_of, self.capacity_bytes * self.is_present, view.count)
        domains = (np.arange(view.count), view.rack, view.power_domain, view.zone)
        traits = np.column_stack(
            [np.bincount(domain, room)[domain] for room in (room_bytes, start_room_bytes) for domain in domains]
        )
        kinds = np.unique(traits[servers], axis=0, return_inverse=True)[1].ravel()
        pool_noise_bytes = self._pool_noise_bytes * (room_bytes > 0)
        server_bytes = server_bytes - pool_noise_bytes
        real_bytes = server_bytes.copy()
        # A loss leaves some servers with few peers or none, so the mean of a kind has noise too. That of the layout is
        # known from the peers as placed.
        known_bytes = np.zeros(view.count)
        if (is_working != self.is_present).any():
            placed_noise_bytes = np.bincount(self._server_of, self._placed_noise_bytes * is_working, view.count)
            known_bytes = placed_noise_bytes - pool_noise_bytes
        for kind in range(int(kinds.max(initial=-1)) + 1):
            members = servers[kinds == kind]
            real_bytes[members] = self._shrink(server_bytes[members]) - math.fsum(known_bytes[members]) / len(members)
        return real_bytes

    def _shrink(self, server_bytes: Floats) -> Floats:
        """Return the real bytes of similar servers, whose rows scatter by chance as balls in bins do."""
        count = len(server_bytes)
        mean_bytes = math.fsum(server_bytes) / count
        deviations = server_bytes - mean_bytes
        if not deviations.any():
            return server_bytes
        noise = max(mean_bytes, self.row_bytes) * self.row_bytes
        # Chance puts hardly any server this far out. The few that repair a copyset are.
        is_outlier = np.abs(deviations) > (math.sqrt(2 * log(count)) + 1.5) * math.sqrt(noise)
        variance = math.fsum(deviations * deviations) / (count - 1)
        # The chi-squared test of the variance, in the approximation of Wilson and Hilferty (PNAS 1931).
        term = 2 / (9 * (count - 1))
        root = 1 - term + _SIGNIFICANT * math.sqrt(term)
        systematic_ratio = 1 - noise / variance if variance > noise * root * root * root else 0.0
        kept_ratio = math.sqrt(systematic_ratio + (1 - systematic_ratio) / self._layout.weight)
        estimate: Floats = mean_bytes + np.where(is_outlier, 1.0, kept_ratio) * deviations
        return estimate
