"""Placement groups that serve no requests, because they have fewer than ``pangu.min_pieces`` live pieces.

Ceph calls them inactive. Under every policy, a read waits if its own chunk or stripe has too few pieces. A policy that
computes its locations hashes new data to any group with equal probability, and cannot choose another. So each write draws
a number from 0 to 1 once, and waits while that is below the share of inactive groups, which this module computes for both
models. Any other policy places new data on live servers.

A write to an active group leaves out the servers that are down. It is repaired when they return or are out. It also
leaves out a new disk whose backfill has yet to start, and so lengthens that backfill (Ceph, ``last_backfill``). A piece
for which the group has no disk is left out until it has one.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.group_map import GroupMap
from feitian_sim.pangu.placement.policy import Ints, Mask, PlacementPolicy, Servers


class Unfilled(NamedTuple):
    """The backfills that wait for their slots: the group of each, its target, and the disk that it leaves or -1."""

    groups: Ints
    new_disks: Ints
    old_disks: Ints


class GroupWrites(NamedTuple):
    """The placement groups of new chunks or stripes. The other arrays have the shape [writes, width]."""

    groups: Ints
    #: Those that are left out come last, so these are parities. A piece without a disk has -1 here and in ``servers``.
    disks: Servers
    servers: Ints
    is_left_out: Mask
    #: By write: whether a piece is on a disk that its group is yet to leave.
    is_misplaced: Mask


def can_block_writes(policy: PlacementPolicy, config: PanguConfig) -> bool:
    """Return whether new data can be bound to a location that is below the minimum."""
    return config.active_pieces > 0 and (policy.computes or policy.backfills)


class InactiveGroups:
    """The share of the groups of ``policy`` that have fewer than ``minimum`` live pieces.

    A dead server stays in its groups for ``delay_ns`` (it is *down*). Then it is *out*, and others take its place.
    """

    def __init__(self, policy: PlacementPolicy, view: ClusterView, minimum: int, delay_ns: int) -> None:
        self._policy = policy
        self._view = view
        self._minimum = minimum
        self._delay_ns = delay_ns
        self._out_ns = np.zeros(view.count, dtype=np.int64)
        # The masks of the servers for which the groups were counted last, and the result.
        self._counted = b"", 0.0
        # The chunks or stripes below the minimum, and all that there were when that number last rose.
        self._blocked_count = 0
        self._total_count = 1
        # The map in which down servers keep their groups, its active groups, and the masks that these were listed for.
        self._map: GroupMap | None = None
        self._active = np.zeros(0, dtype=np.int64)
        self._listed_for = b""

    def note_dead(self, server: int, now_ns: int) -> None:
        """Record that a server was declared dead."""
        self._out_ns[server] = now_ns + self._delay_ns

    def get_out_ns(self, server: int) -> int:
        """Return the time from which a dead server is out."""
        return int(self._out_ns[server])

    def draw_active(
        self,
        count: int,
        stream: Stream,
        now_ns: int,
        list_unfilled: Callable[[], Unfilled],
        working_disks: Mask | None = None,
    ) -> GroupWrites | None:
        """Draw an active group for each of ``count`` writes.

        A write does not reach a disk for whose backfill its group waits. It goes to the disk that this replaces, if any.
        Returns None if the policy is to place them: it does not backfill, no server is dead and no move waits, or no
        group keeps its rule.
        """
        view = self._view
        if not self._policy.backfills:
            return None
        unfilled = list_unfilled()
        is_move = unfilled.old_disks >= 0
        if not self._out_ns[~view.alive].any() and not is_move.any():
            return None
        self._map = group_map = self._map or self._policy.create_group_map()
        assert group_map is not None, "a policy that backfills has a map"
        server_of = group_map.server_of
        is_down = (~view.alive & (self._out_ns > now_ns))[server_of[:-1]]
        is_up = view.alive[server_of[:-1]] & (True if working_disks is None else working_disks)
        usable = (is_up | is_down) & view.accepting[server_of[:-1]]
        if (key := usable.tobytes() + is_down.tobytes()) != self._listed_for:
            self._listed_for = key
            group_map.remap(usable)
            is_mapped = group_map.disks >= 0
            is_active = (is_mapped & is_up[group_map.disks]).sum(axis=1) >= self._minimum
            if self._policy.rule is not None and (is_whole := is_active & is_mapped.all(axis=1)).any():
                is_active[is_whole] = self._policy.rule.holds(view, server_of[group_map.disks[is_whole]])
            self._active = np.flatnonzero(is_active)
        if not len(self._active):
            return None
        groups = self._active[(stream.uniforms(count) * len(self._active)).astype(np.int64)]
        disks = group_map.disks[groups]
        is_misplaced = self._keep_old_disks(groups, disks, unfilled, is_up)
        repairs = (unfilled.groups * len(usable) + unfilled.new_disks)[~is_move]
        is_unfilled = np.isin(groups[:, np.newaxis] * len(usable) + disks, repairs)
        has_enough = ((disks >= 0) & is_up[disks] & ~is_unfilled).sum(axis=1, keepdims=True) >= self._minimum
        is_left_out = (disks < 0) | is_down[disks] | (is_unfilled & has_enough)
        disks = np.take_along_axis(disks, np.argsort(is_left_out, axis=1, kind="stable"), axis=1)
        servers = server_of[disks].astype(np.int64)
        return GroupWrites(
            groups=groups,
            disks=disks,
            servers=servers,
            is_left_out=np.sort(is_left_out, axis=1),
            is_misplaced=is_misplaced,
        )

    def find_primaries(self, writes: GroupWrites) -> Ints:
        """Return the piece of each of the latest ``writes`` that is on the primary."""
        assert self._map is not None
        return self._map.find_primaries(writes.groups, np.where(writes.is_left_out, -1, writes.disks))

    def _keep_old_disks(self, groups: Ints, disks: Servers, unfilled: Unfilled, is_up: Mask) -> Mask:
        """Undo the waiting moves in the ``disks`` of ``groups`` where the rule allows it, and return the changed rows."""
        assert self._map is not None
        is_move = (unfilled.old_disks >= 0) & is_up[unfilled.old_disks] & np.isin(unfilled.groups, groups)
        if not is_move.any():
            return np.zeros(len(groups), dtype=np.bool_)
        moves, firsts = np.unique((unfilled.groups * len(is_up) + unfilled.new_disks)[is_move], return_index=True)
        keys = groups[:, np.newaxis] * len(is_up) + disks
        places = np.searchsorted(moves, keys).clip(max=len(moves) - 1)
        former = np.where(moves[places] == keys, unfilled.old_disks[is_move][firsts[places]], disks)
        is_changed: Mask = (former != disks).any(axis=1) & np.diff(np.sort(former, axis=1), axis=1).all(axis=1)
        is_changed &= (disks >= 0).all(axis=1)
        if self._policy.rule is not None:
            is_changed &= self._policy.rule.holds(self._view, self._map.server_of[former])
        disks[is_changed] = former[is_changed]
        return is_changed

    def note_data(self, blocked_count: int, total_count: int) -> None:
        """Record how many of all chunks or stripes are below the minimum, lost ones included."""
        if blocked_count > self._blocked_count:
            # Later writes go to active groups only, so they are no sample of all groups.
            self._total_count = total_count
        self._blocked_count = blocked_count

    def find_next_out_ns(self, now_ns: int) -> int | None:
        """Return the next time at which a dead server is out, if there is one."""
        return min(self._out_ns[self._out_ns > now_ns].tolist(), default=None)

    def compute_share(self, silent: Sequence[int], now_ns: int) -> float:
        """Return the share of inactive groups, from 0 to 1. ``silent``: servers that are down and not declared dead.

        A group whose servers are out, or whose disks have failed, is inactive until its data is repaired. The share of
        such groups is that of the data in :meth:`note_data`.
        """
        is_live = self._view.alive.copy()
        is_live[list(silent)] = False
        is_member = self._view.alive | (self._out_ns > now_ns)
        is_member[list(silent)] = True
        key = is_live.tobytes() + is_member.tobytes()
        if key != self._counted[0]:
            self._counted = key, self._measure_down(is_live, is_member)
        return self._counted[1] or self._blocked_count / self._total_count

    def _measure_down(self, is_live: Mask, is_member: Mask) -> float:
        """Return the share of the groups on the servers ``is_member`` that have too few pieces on those ``is_live``."""
        if np.array_equal(is_live, is_member):
            return 0.0
        members = self._view.copy()
        members.alive[:] = is_member
        disks = self._policy.disk_groups(members)
        if disks is None:
            return 0.0
        live_counts = np.r_[is_live[members.disk_list.server], False][disks].sum(axis=1)
        return int(np.count_nonzero(live_counts < self._minimum)) / len(disks)
