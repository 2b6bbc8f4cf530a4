"""The servers from which a policy builds its fixed groups."""

from collections.abc import Sequence
from dataclasses import dataclass, field

import numpy as np

from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, Mask
from feitian_sim.pangu.placement.rule import SpreadRule


@dataclass
class Members:
    """The servers with disks that have joined, dead or alive, and those that are still to join."""

    joined: set[int] = field(default_factory=set)
    waiting: set[int] = field(default_factory=set)

    @classmethod
    def from_initial_view(cls, view: ClusterView, width: int, rule: SpreadRule | None = None) -> Members:
        """Return the members for ``prepare``. Later servers count at once if no group can be formed without them."""
        has_disks = view.capacity_bytes > 0
        joined = has_disks & ~view.joins_later
        if view.joins_later.any() and not can_hold(view, joined, width, rule) and can_hold(view, has_disks, width, rule):
            joined = has_disks
        return cls(set(np.flatnonzero(joined).tolist()), set(np.flatnonzero(has_disks & ~joined).tolist()))

    def add(self, servers: Sequence[int]) -> Ints:
        """Record that ``servers`` have joined, and return those that are new, in ascending order."""
        new = sorted(self.waiting.intersection(servers))
        self.waiting.difference_update(new)
        self.joined.update(new)
        return np.array(new, dtype=np.int64)

    def restrict(self, view: ClusterView) -> ClusterView:
        """Return a copy of ``view`` in which exactly the joined servers have capacity, even if they report none."""
        restricted = view.copy()
        is_joined = np.isin(np.arange(view.count), sorted(self.joined))
        restricted.capacity_bytes[:] = is_joined * np.maximum(view.capacity_bytes, 1)
        return restricted


def can_hold(view: ClusterView, servers: Mask, width: int, rule: SpreadRule | None) -> bool:
    """Return whether ``width`` pieces fit on ``servers`` under ``rule`` or, without one, on distinct racks."""
    return (rule or SpreadRule(rack=1)).room(view, servers * width, width) >= width
