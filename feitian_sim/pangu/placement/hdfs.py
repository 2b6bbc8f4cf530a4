"""``hdfs``: one replica near the writer, two on one other rack, and stripes on as many racks as possible."""

from collections.abc import Sequence
from typing import ClassVar, Literal

import numpy as np
import numpy.typing as npt
from pydantic import PrivateAttr

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import draw_fitting, draw_within, mask_not_taken, place_in_blocks
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import (
    Ints,
    Mask,
    PlacementPolicy,
    RepairChoice,
    Sampling,
    Servers,
    distinct,
    free_servers,
    mask_all_distinct,
)
from feitian_sim.pangu.placement.rule import SpreadRule

#: Pairs of a chunk and a server that are examined at once.
_MASK_CELLS = 1 << 20
#: The replicas whose racks the pattern decides.
_PATTERN = 3


class HdfsPlacement(PlacementPolicy):
    """Places one replica on the writer's machine and two on one other rack, and a stripe on as many racks as possible.

    If the writer's machine cannot take the first replica, any server does. Further replicas go to random servers, with
    at most ``2 + (n - 1) // r`` of n replicas on one of r racks, and never all. Source: Shvachko et al., HDFS, MSST 2010,
    section 3.3, and BlockPlacementPolicyDefault. Each write of three replicas crosses racks once, and the loss of two
    racks can lose a chunk. If the two survivors of a chunk are on different racks, its repair stays within the rack of
    its source (``chooseTargetInOrder``). So a third of a lost server's bytes cross racks.

    The first piece of a stripe goes to the writer's machine too, and each further one to a random server on the racks
    with the fewest pieces. So racks differ by at most one piece, unless one has too few servers. Source:
    BlockPlacementPolicyRackFaultTolerant, the default of ``dfs.block.placement.ec.classname``.

    Writes, repairs and drains accept fewer racks rather than fail. A cluster that has only ever had one rack needs only
    distinct servers (``verifyBlockPlacement``). Assumes equal servers: small ones fill first, until HDFS's Balancer evens
    out the utilization.
    """

    has_fixed_groups: ClassVar[bool] = False
    spreads_over: ClassVar[tuple[str, ...]] = ("zone",)

    kind: Literal["hdfs"] = "hdfs"

    _places_stripes: bool = PrivateAttr(default=False)
    #: The replicas of a chunk; the racks at the start, and with those that join later.
    _width: int = PrivateAttr(default=0)
    _first_rack_count: int = PrivateAttr(default=0)
    _last_rack_count: int = PrivateAttr(default=0)

    def for_stripes(self) -> HdfsPlacement:
        """Return a copy that spreads over as many racks as possible."""
        policy = self.model_copy()
        policy._places_stripes = True
        return policy

    def evens_racks(self, width: int, *, is_code: bool) -> bool:
        """Return True for stripes, and for replicas beyond the pattern, which could otherwise crowd a rack."""
        return is_code or width > _PATTERN

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Record what the limit of replicas in a rack depends on."""
        self._width = replicas
        self._first_rack_count = len(np.unique(view.rack[(view.capacity_bytes > 0) & ~view.joins_later]))
        self._last_rack_count = len(np.unique(view.rack[view.capacity_bytes > 0]))

    def next_server(
        self,
        view: ClusterView,
        chosen: Sequence[int],
        stream: Stream,
        writer: int | None,
        exclude: Sequence[int],
        size_bytes: int,
        relaxed: bool,
    ) -> int:
        """Choose the writer's machine first, and then a random server of the best racks."""
        free = free_servers(view, chosen, exclude, size_bytes)
        if not len(chosen):
            return writer if writer is not None and writer in free else int(stream.choice(free))
        (costs,) = self._rate_racks(view, np.array([chosen]), view.rack[np.newaxis, free], is_repair=relaxed)
        return int(stream.choice(free[costs == costs.min()]))

    def sampling(self) -> Sampling:
        """Under a spread rule, choose replicas by the HDFS pattern as far as it is legal."""
        return Sampling(pairs=not self._places_stripes)

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Place chunks or stripes in bulk, with the first piece on a random server."""
        return place_in_blocks(self, view, replicas, stream, sizes, self._draw_next_replicas)

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """See :meth:`satisfied_many`."""
        if distinct(view, servers, view.rack):
            return True
        if len(servers) <= _PATTERN and not self._places_stripes:
            is_spread = len({*map(view.rack.item, servers)}) > 1 or self._has_one_rack(view)
            return is_spread and super().satisfied(view, servers)
        return bool(self._check_rows(view, np.array([servers]))[0])

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """For each row of servers, return whether they are distinct, and spread as the policy would place them.

        Replicas span two racks and keep the limit in each, unless the cluster has one rack. A stripe is as even as it can
        be on the servers that are alive and not being drained (HDFS-16456), so that a rack can be drained even if no
        other is to spare.
        """
        return self._check_rows(view, rows)

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw a repair target for each row of ``holders``, as ``next_server`` does."""
        if self._places_stripes or holders.shape[1] != 2:
            return self._draw(view, free, holders, stream, is_repair=True)
        racks = view.rack[holders]
        spare = np.bincount(view.rack[free], minlength=view.rack.max() + 1)[racks] - np.isin(holders, free)
        is_near = (racks[:, 0] != racks[:, 1]) & spare.any(axis=1)
        targets = np.empty(len(holders), dtype=np.int64)
        targets[~is_near] = self._draw(view, free, holders[~is_near], stream, is_repair=True)
        rows = np.flatnonzero(is_near)
        is_second = stream.uniforms(len(rows)) * spare[rows].sum(axis=1) >= spare[rows, 0]
        sources = holders[rows, is_second.astype(np.int64)]
        targets[rows] = draw_within(free, view.rack, sources, holders[rows], stream, mask_not_taken)
        return targets

    def describe_repair(self) -> RepairChoice:
        """Repairs restore the HDFS pattern, or go to the rack with the fewest pieces of a stripe."""
        if self._last_rack_count == 1:
            return RepairChoice(sampling=self.sampling())
        if self._places_stripes:
            return RepairChoice(rule=SpreadRule(rack=1), sampling=self.sampling())
        if self._width > _PATTERN:
            rule = SpreadRule(rack=_compute_rack_limit(self._width, self._first_rack_count))
            return RepairChoice(rule=rule, sampling=self.sampling())
        return RepairChoice(needs_two_racks=True, sampling=self.sampling())

    @property
    def repairs_in_rack(self) -> bool:
        """True for replicas, as in HDFS."""
        return not self._places_stripes

    def _has_one_rack(self, view: ClusterView) -> bool:
        """Return whether the cluster has started with one rack, and no other is in service. A lost rack still counts."""
        if not self._first_rack_count:
            return len(np.unique(view.rack[view.disks > 0])) == 1
        return self._first_rack_count == 1 and _count_open_racks(view) <= 1

    def _rate_racks(self, view: ClusterView, chosen: Ints, racks: Servers, *, is_repair: bool) -> Ints:
        """Return the cost of one more piece in ``racks``, int32[n or 1, k], beside each row of ``chosen``: int64[n, k].

        The best racks have the lowest cost, which is 0 if there is nothing against them.
        """
        placed = chosen.shape[1]
        held = np.zeros((len(chosen), racks.shape[1]), dtype=np.int64)
        for column in chosen.T:
            held += view.rack[column, np.newaxis] == racks
        if self._places_stripes:
            return held
        if placed >= _PATTERN:
            limit = min(placed, _compute_rack_limit(max(self._width, placed + 1), _count_open_racks(view)))
            excess: Ints = np.maximum(held + 1 - limit, 0)
            return excess
        is_good = held == placed - 1
        if placed == 2:
            first, second = view.rack[chosen.T][:, :, np.newaxis]
            # A repair may read from either replica.
            is_good = np.where(first == second, held == 0, is_good if is_repair else racks == second)
        costs: Ints = (~is_good).astype(np.int64)
        return costs

    def _check_rows(self, view: ClusterView, rows: Ints) -> Mask:
        if self._has_one_rack(view):
            return mask_all_distinct(rows)
        width = rows.shape[1]
        racks = view.rack[rows]
        # For each piece, the earlier ones on its rack.
        earlier = np.zeros(rows.shape, dtype=np.int64)
        for place in range(1, width):
            earlier[:, place] = (racks[:, :place] == racks[:, place, np.newaxis]).sum(axis=1)
        if self._places_stripes:
            # No spread has fewer pairs that share a rack than the one that fills the racks in rounds.
            open_racks = np.sort(view.rack[_are_open(view)])
            rounds = np.sort(np.arange(len(open_racks)) - np.searchsorted(open_racks, open_racks))
            is_spread = (earlier.sum(axis=1) <= rounds[:width].sum()) | (len(rounds) < width)
        else:
            limit = min(width - 1, _compute_rack_limit(max(self._width, width), _count_open_racks(view)))
            is_spread = (earlier < max(1, limit)).all(axis=1)
        is_satisfied: Mask = mask_all_distinct(rows) & is_spread
        return is_satisfied

    def _draw_next_replicas(self, view: ClusterView, free: Ints, chosen: Ints, stream: Stream) -> Ints:
        if not chosen.shape[1]:
            return draw_fitting(free, chosen, stream, mask_not_taken)
        if self._places_stripes or chosen.shape[1] != 2:
            return self._draw(view, free, chosen, stream, is_repair=False)
        drawn = draw_within(free, view.rack, chosen[:, 1], chosen, stream, mask_not_taken)
        # With one server in each rack, no row finds its third server that way.
        failed = np.flatnonzero(drawn < 0)
        drawn[failed] = self._draw_exactly(view, free, chosen[failed], stream, is_repair=False)
        return drawn

    def _draw(self, view: ClusterView, free: Ints, chosen: Ints, stream: Stream, *, is_repair: bool) -> Ints:
        """Return what ``next_server`` draws for each row of ``chosen``, or -1. Tries random servers first."""
        if not len(free):
            return np.full(len(chosen), -1)
        if self._places_stripes and len(np.unique(view.rack[free])) <= 2 * chosen.shape[1]:
            # Most tries would fail.
            return self._draw_exactly(view, free, chosen, stream, is_repair=is_repair)

        def fits(servers: Ints, beside: Ints) -> Mask:
            costs = self._rate_racks(view, beside, view.rack[servers, np.newaxis], is_repair=is_repair)
            is_best: Mask = mask_not_taken(servers, beside) & (costs[:, 0] == 0)
            return is_best

        drawn = draw_fitting(free, chosen, stream, fits)
        failed = np.flatnonzero(drawn < 0)
        drawn[failed] = self._draw_exactly(view, free, chosen[failed], stream, is_repair=is_repair)
        return drawn

    def _draw_exactly(self, view: ClusterView, free: Ints, chosen: Ints, stream: Stream, *, is_repair: bool) -> Ints:
        """Like ``_draw``, but rates every rack: draws one of the best by its unused servers, and then one of these."""
        racks, sizes = np.unique(view.rack[free], return_counts=True)
        by_rack = free[np.argsort(view.rack[free], kind="stable")]
        positions = np.full(view.count, view.count)
        positions[by_rack] = np.arange(len(free))
        drawn = np.full(len(chosen), -1)
        block_rows = max(1, _MASK_CELLS // len(racks))
        for first in range(0, len(chosen), block_rows):
            block = chosen[first : first + block_rows]
            rows = np.arange(len(block))
            taken = np.sort(positions[block], axis=1)
            taken[:, 1:][taken[:, 1:] == taken[:, :-1]] = view.count
            # The last column counts the holders that are not free.
            unused = np.tile(np.append(sizes, 0), (len(block), 1))
            for column in np.searchsorted(sizes.cumsum(), taken.T, side="right"):
                unused[rows, column] -= 1
            unused = unused[:, :-1]
            costs = self._rate_racks(view, block, racks[np.newaxis], is_repair=is_repair)
            costs[unused == 0] = np.iinfo(np.int64).max
            counts = (unused * (costs == costs.min(axis=1, keepdims=True))).cumsum(axis=1)
            ranks = (stream.uniforms(len(block)) * counts[:, -1]).astype(np.int64)
            rack = (counts > ranks[:, np.newaxis]).argmax(axis=1)
            # The rank among all unused servers becomes a position by skipping the taken ones.
            position = unused.cumsum(axis=1)[rows, rack] - (counts[rows, rack] - ranks)
            for column in taken.T:
                position += column <= position
            has_server = counts[:, -1] > 0
            drawn[first + rows[has_server]] = by_rack[position[has_server]]
        return drawn


def _compute_rack_limit(replicas: int, racks: int) -> int:
    """Return the most replicas of a chunk in one rack."""
    return min(2 + (replicas - 1) // max(1, racks), replicas - 1)


def _are_open(view: ClusterView) -> Mask:
    is_open: Mask = view.alive & view.accepting & (view.capacity_bytes > 0)
    return is_open


def _count_open_racks(view: ClusterView) -> int:
    return int(np.count_nonzero(np.bincount(view.rack[_are_open(view)])))
