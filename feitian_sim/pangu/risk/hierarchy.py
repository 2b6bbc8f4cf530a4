"""What a spread rule allows on a tree of failure domains, from the disks up to the zones.

A domain takes at most its limit of a group's pieces, and no more than its children take; a disk takes one. This is a
laminar matroid, so a group has a legal place exactly if the root takes all its pieces, and the surviving pieces of a
legal group can then stay where they are. The same sum, in bytes, gives the most data that legal places can hold.
"""

from collections.abc import Mapping
from copy import deepcopy

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.placement import rule
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, PlacementPolicy, find_repair_choice

Floats = npt.NDArray[np.float64]
#: The most pieces in one domain, by level. A level that is missing has no limit.
Limits = Mapping[str, int]
#: For each number of lost domains from 0: the fewest pieces that a subtree still takes, and those domains.
_Worst = list[tuple[int, tuple[int, ...]]]


class Hierarchy:
    """The tree in which the domains of ``level`` are lost.

    ``domains``: for zone, power_domain, rack, machine and disk, the domain of each disk, numbered from 0 without gaps.
    Where zones and power domains overlap without nesting, one is split along the other, which loosens its limit.
    """

    def __init__(self, domains: Mapping[str, Ints], level: str) -> None:
        zone, power = domains["zone"], domains["power_domain"]
        cells = len(np.unique(zone * len(zone) + power))
        is_power_outer = cells == zone.max() + 1 or (cells > power.max() + 1 and level == "power_domain")
        outer = ("zone", "power_domain") if is_power_outer else ("power_domain", "zone")
        self._levels = ("disk", "machine", "rack", *outer)
        self._depth = self._levels.index(level)
        # From the disks up: the node of each disk, and the parent of each node.
        self._nodes: list[Ints] = []
        self._parents: list[Ints] = []
        above = np.zeros(len(zone), dtype=np.int64)
        for name in reversed(self._levels):
            _, first, nodes = np.unique(above * len(zone) + domains[name], return_index=True, return_inverse=True)
            self._nodes.insert(0, nodes)
            self._parents.insert(0, above[first])
            above = nodes

    def _compute_node_loads(self, limits: Limits, capacity: Floats, each: float) -> list[Floats]:
        """What each node takes, by level, if a disk takes ``each`` at most, and a domain its limit times that."""
        taken = [np.minimum(capacity, each)]
        for name, parents in zip(self._levels[1:], self._parents, strict=False):
            taken.append(np.minimum(np.bincount(parents, taken[-1]), limits.get(name, np.inf) * each))
        return taken

    def _sum_by_node(self, of_disks: Floats) -> Floats:
        return np.bincount(self._nodes[0], of_disks).astype(np.float64)

    def share_evenly(self, limits: Limits, width: int, capacity_bytes: Ints) -> Floats:
        """Return each disk's share of the stored bytes: by capacity, except that no domain exceeds its limit."""
        capacity = capacity_bytes.astype(np.float64)
        piece_bytes = self._compute_max_stored_bytes(limits, width, capacity) / width
        taken = self._compute_node_loads(limits, self._sum_by_node(capacity), piece_bytes or float(capacity.sum()))
        shares = np.ones(1)
        for of_nodes, parents in zip(reversed(taken), reversed(self._parents), strict=True):
            shares = shares[parents] * of_nodes / np.bincount(parents, of_nodes)[parents]
        return shares[self._nodes[0]]

    def _compute_max_stored_bytes(self, limits: Limits, width: int, capacity: Floats) -> float:
        """The most stored bytes in legal groups of ``width`` pieces, to one part in a million of the capacity."""
        capacity = self._sum_by_node(capacity)
        if self._compute_node_loads(limits, capacity, 1.0)[-1].sum() < width:
            return 0.0
        low, high = 1.0, float(capacity.sum()) / width
        piece_bytes = high
        for _ in range(24):
            if self._compute_node_loads(limits, capacity, piece_bytes)[-1].sum() >= width * piece_bytes * (1 - 1e-9):
                low = piece_bytes
            else:
                high = piece_bytes
            if low >= high:
                break
            piece_bytes = (low + high) / 2
        return low * width

    def find_blocking_losses(self, limits: Limits, width: int, most: int) -> list[tuple[int, npt.NDArray[np.bool_]]]:
        """For 1 to ``most`` lost domains, the worst choice if it leaves no legal place: its size and its disks."""
        taken = self._compute_node_loads(limits, np.ones(len(self._nodes[0])), 1.0)
        if taken[-1].sum() - most * taken[self._depth].max() >= width:
            return []
        worst: list[_Worst] = [[(int(pieces), ()), (0, (node,))] for node, pieces in enumerate(taken[self._depth])]
        for parents, name in zip(self._parents[self._depth :], (*self._levels[self._depth + 1 :], ""), strict=True):
            merged: list[_Worst] = [[(0, ())] for _ in range(int(parents.max()) + 1)]
            for parent, child in zip(parents.tolist(), worst, strict=True):
                merged[parent] = _divide_losses(merged[parent], child, most)
            worst = [[(min(pieces, limits.get(name, width)), lost) for pieces, lost in node] for node in merged]
        return [(len(lost), np.isin(self._nodes[self._depth], lost)) for pieces, lost in worst[0][1:] if pieces < width]


def number_domains(view: ClusterView, server: Ints) -> dict[str, Ints]:
    """Return the ``domains`` of a :class:`Hierarchy`, the largest first, given the ``server`` of each disk."""
    domains = {level: np.unique(rule.get_domains(view, level)[server], return_inverse=True)[1] for level in rule.LEVELS}
    return {**domains, "disk": np.arange(len(server))}


def infer_domain_limits(policy: PlacementPolicy, view: ClusterView, width: int) -> dict[str, int]:
    """Return the most pieces of a group in one domain, by level, that the prepared ``policy`` accepts.

    A policy without a spread rule, which may be the user's, is asked to place a group on too few racks.
    """
    if policy.rule is not None:
        return {
            name: max_pieces
            for name in ("zone", "power_domain", "rack", "machine")
            if (max_pieces := getattr(policy.rule, name))
        }
    sizes = np.bincount(view.rack, view.alive & (view.capacity_bytes > 0))
    for racks, max_pieces in ((width - 1, 1), (1, width - 1)):
        largest = np.argsort(-sizes, kind="stable")[:racks]
        if sizes[largest].sum() >= width and not can_place(policy, view, view.disks * np.isin(view.rack, largest), width):
            return {"rack": max_pieces, "machine": 1}
    return {"machine": 1}


def find_move_limits(policy: PlacementPolicy, view: ClusterView, width: int) -> Limits:
    """Return the most pieces of a row that a move may leave in one domain, by level."""
    limits = infer_domain_limits(policy, view, width)
    preferred = find_repair_choice(policy).rule
    if policy.rule is None and preferred.room(view, view.alive * view.disks, width) >= width:
        return limits | preferred.limits
    return limits


def can_place(policy: PlacementPolicy, view: ClusterView, disks: Ints, width: int) -> bool:
    """Whether ``policy`` places a new group when each server has only this many ``disks`` left."""
    left = view.copy()
    left.alive &= disks > 0
    left.used_bytes[:] = 0
    if policy.rule is not None and policy.rule.machine > 1:
        left.disks[:] = disks
    try:
        servers = deepcopy(policy).place(left, width, Simulation(seed=1).stream("pangu.survey"))
    except Exception:  # A user's policy may fail in any way when servers run out.
        return False
    return bool(left.alive[list(servers)].all())


def _divide_losses(one: _Worst, other: _Worst, most: int) -> _Worst:
    """Divide each number of losses between two subtrees in the worst way."""
    return [
        min(
            (one[own][0] + other[count - own][0], one[own][1] + other[count - own][1])
            for own in range(max(0, count - len(other) + 1), min(count, len(one) - 1) + 1)
        )
        for count in range(min(most, len(one) + len(other) - 2) + 1)
    ]
