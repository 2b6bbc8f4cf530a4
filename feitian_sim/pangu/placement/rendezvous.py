"""The ``rendezvous`` policy: places each group of chunks on the disks with the highest hash scores."""

from functools import partial
from typing import Literal, Self

import numpy as np

from feitian_sim.pangu.placement.cluster_map import ClusterMap, Shape
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.hashed_groups import HashedGroupsPlacement
from feitian_sim.pangu.placement.mixing import Rankings, compute_straws, hash_pairs
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers
from feitian_sim.pangu.placement.rule import ILLEGAL, NEVER

#: Disks that are drawn for each piece, after which all are compared.
_DRAWS = 200
#: Groups, and pairs of a group and a disk, that are hashed at once, to bound the memory.
_MAX_GROUPS_PER_BATCH = 1 << 16
_MAX_PAIRS_PER_BATCH = 1 << 21


class RendezvousPlacement(HashedGroupsPlacement):
    """Rendezvous (highest random weight) hashing, with replicas on distinct racks.

    See Thaler and Ravishankar, IEEE/ACM ToN 1998. The disks are ranked once for each placement group, and the best
    ones on distinct racks get the replicas. Weighted by capacity w, the score is ``-w / ln(u)`` (Schindelhauer and
    Schomaker, SPAA 2005). Data movement is minimal, even with distinct racks: a server that leaves moves only its own
    replicas, and a server that joins takes only its share, evenly from all others.

    In one ranking, a new disk would shift the later pieces of a stripe to other positions. So each position has a
    ranking of its own, and stripes move almost as much as under ``crush``. Balance and copysets are those of ``crush``
    without its balancer; hashing each chunk instead of groups would be as even as ``rack-spread``.
    """

    kind: Literal["rendezvous"] = "rendezvous"

    def create_cluster_map(self, view: ClusterView, shape: Shape) -> ClusterMap:
        """Return a map that ranks the disks. It breaks a spread rule rather than leave a group incomplete."""
        return RendezvousMap(view, shape, cost_limit=ILLEGAL if self._spread_rule is None else NEVER)


class RendezvousMap(ClusterMap):
    """Gives each piece the best-ranked disk that keeps the rule, if one costs less than ``cost_limit`` under it."""

    def __init__(self, view: ClusterView, shape: Shape, *, cost_limit: int) -> None:
        super().__init__(view, shape)
        self._cost_limit = cost_limit
        # The disks on the line of :class:`.Rankings`, and their lengths. One that is gone leaves a gap, which is -1.
        self._line = self.order
        self._lengths = self.disk_weight[self.order]

    def inherit_ids(self, previous: Self, successors: Ints) -> Self:
        """See :meth:`.ClusterMap.inherit_ids`. A disk keeps its stretch of the line, unless its size changes."""
        heir = super().inherit_ids(previous, successors)
        shared = np.where(self.disk_weight[successors] == previous.disk_weight, successors, -1)[previous.order]
        added = self.order[~np.isin(self.order, shared)]
        heir._line = np.r_[shared, added]
        heir._lengths = np.r_[previous._lengths, self.disk_weight[added]]
        return heir

    @property
    def max_deviation(self) -> float:
        """The balancer evens the disks out as far as whole groups allow."""
        return 1

    def hash_groups(self, members: Mask, groups: Ints, is_in: Mask) -> Servers:
        """See :meth:`.ClusterMap.hash_groups`."""
        view = self.view.copy()
        view.disks[:] = np.bincount(self.disks.server[is_in], minlength=view.count)
        costs = self.shape.rule.lowest_costs(view, view.disks > 0, self.shape.width, self._cost_limit)
        # The line of weights ends with the last member, so that servers that are yet to join cost no draws.
        ranked = self._line[: np.flatnonzero(np.r_[members, False][self.server_of[self._line]]).max(initial=0) + 1]
        disks = np.full((len(groups), self.shape.width), -1, dtype=np.int32)
        for first in range(0, len(groups) if len(costs) else 0, _MAX_GROUPS_PER_BATCH):
            batch = slice(first, first + _MAX_GROUPS_PER_BATCH)
            self._draw(view, costs, groups[batch], disks[batch], ranked=ranked, is_in=is_in)
        return disks

    def _draw(self, view: ClusterView, costs: Ints, groups: Ints, disks: Servers, *, ranked: Ints, is_in: Mask) -> None:
        """Fill ``disks``. A drawn disk becomes a group's n-th piece if it costs at most ``costs[n]`` under the rule."""
        shape = self.shape
        keys = hash_pairs(np.array([shape.seed]), groups)
        weights = self._lengths[: len(ranked)].astype(np.float64)
        create_rankings = partial(Rankings, ends=np.cumsum(weights))
        rankings = [
            create_rankings(hash_pairs(keys, np.array([place]))) for place in range(shape.width if shape.is_code else 1)
        ]
        counts = np.zeros(len(groups), dtype=np.int64)
        left = np.arange(len(groups))
        for attempt in range(_DRAWS * shape.width):
            if not len(left := left[counts[left] < len(costs)]):
                return
            # The positions of a stripe take turns; a replica takes the first free position.
            place = attempt % len(rankings)
            rows = left[disks[left, place] < 0] if shape.is_code else left
            drawn = ranked[rankings[place].draw(rows)]
            held = disks[rows]
            drawn_costs = shape.rule.costs_on(view, self.server_of[held], self.server_of[drawn])
            is_free = (drawn >= 0) & is_in[drawn] & (held != drawn[:, np.newaxis]).all(axis=1)
            fits = is_free & (drawn_costs <= costs[counts[rows]])
            disks[rows[fits], place if shape.is_code else held[fits].argmin(axis=1)] = drawn[fits]
            counts[rows[fits]] += 1
        step = max(1, _MAX_PAIRS_PER_BATCH // len(ranked))
        for count in range(len(costs)):
            short = left[counts[left] <= count]
            for rows in (short[first : first + step] for first in range(0, len(short), step)):
                hashes = hash_pairs(keys[rows][:, np.newaxis], ~np.arange(len(ranked)))
                lengths = compute_straws(hashes, weights)
                is_best = self._find_best(view, disks[rows], is_in)[:, ranked] & (ranked >= 0)
                disks[rows, disks[rows].argmin(axis=1)] = ranked[np.where(is_best, lengths, -np.inf).argmax(axis=1)]

    def _find_best(self, view: ClusterView, disks: Servers, is_in: Mask) -> Mask:
        """Return the disks that keep the rule best beside rows that lack equally many: bool[rows, all disks]."""
        holders = self.server_of[disks[disks >= 0]].reshape(len(disks), -1)
        costs = np.where(np.r_[is_in, False], self.shape.rule.costs(view, holders)[:, self.server_of], NEVER)
        costs[np.arange(len(disks))[:, np.newaxis], disks] = NEVER
        is_best: Mask = costs[:, :-1] == costs.min(axis=1, keepdims=True)
        return is_best
