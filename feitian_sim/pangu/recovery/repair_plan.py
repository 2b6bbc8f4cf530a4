"""Repair plans: the routes over which the data for a missing piece of a stripe reaches the server that stores it.

The code decides what is read (:meth:`.Redundancy.repair_reads`), the master decides when and where a piece is rebuilt,
and the plan decides how the data moves. :mod:`feitian_sim.pangu.chunkserver.repair_transfers` executes it.
"""

from abc import abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import StrictModel
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import place_of
from feitian_sim.pangu.placement.cluster_view import ClusterView

#: In a tree, the server that stores the rebuilt piece.
TARGET = -1
#: For each helper, the helper to which it sends, or ``TARGET``.
Tree = Mapping[int, int]


@dataclass(frozen=True, slots=True)
class PieceRepair:
    """The repair of one piece of a stripe. A *helper* is a piece that is read, named by its number in the stripe."""

    #: The size of the missing piece.
    length_bytes: int
    #: The server of each helper, by ascending helper. Several may be on one server (``pangu.spread.machine``).
    helpers: Mapping[int, int]
    #: The server that stores the rebuilt piece.
    target: int
    #: Racks, zones and running repairs, by server.
    view: ClusterView


class RepairPlan(StrictModel):
    """The base class of repair plans; its fields are the options. Subclasses define :meth:`route`."""

    def rank_servers(self, view: ClusterView, target: int) -> npt.NDArray[np.integer]:
        """Return a cost for each server. Where the code leaves a choice, the cheapest free servers are read from.

        By default these are the servers in the zone of ``target``, and then those that send the fewest repairs.
        """
        # Each further piece that is read from a server adds 1 to its cost.
        remote_cost = view.clones_out.max() + view.disks.max() + 1
        costs: npt.NDArray[np.integer] = view.clones_out + (view.zone != view.zone[target]) * remote_cost
        return costs

    @abstractmethod
    def route(self, repair: PieceRepair) -> Sequence[Tree]:
        """Return one tree for each of the equal slices in which the piece is rebuilt, in order.

        A tree maps every helper to the helper that it sends to, or to ``TARGET``. A helper that receives data combines it
        with its own, and sends the result, which is at most as large as the slice. Consecutive slices are pipelined.
        """


class DirectRepair(RepairPlan):
    """Conventional repair: every helper sends its data to the target, which decodes the piece.

    Expected: with a Reed-Solomon code, the link of the target carries k pieces for each that is rebuilt.
    """

    kind: Literal["direct"] = "direct"

    def route(self, repair: PieceRepair) -> Sequence[Tree]:
        """One slice, in which all helpers are leaves."""
        return [dict.fromkeys(repair.helpers, TARGET)]


REPAIR_PLANS: Mapping[str, type[RepairPlan]] = frozendict({"direct": DirectRepair})


def find_height(tree: Tree) -> int:
    """Return the number of hops on the longest route to ``TARGET``; -1 if that of some helper does not end there."""
    level, height, reached = [TARGET], -1, -1
    while level:
        height, reached = height + 1, reached + len(level)
        level = [helper for helper, receiver in tree.items() if receiver in level]
    return height if reached == len(tree) else -1


def route_and_check(plan: RepairPlan, repair: PieceRepair) -> tuple[Tree, ...]:
    """Return the trees of ``plan`` for a repair. Raises ScenarioError if they are invalid."""
    trees = plan.route(repair)
    where = f"{place_of(plan, 'route')}: pangu.coding.repair_plan: {type(plan).__name__}.route returned"
    if not isinstance(trees, Sequence) or not trees:
        raise PluginError(f"{where} {trees!r}: return a list with a tree for each slice, at least one")
    for number, tree in enumerate(trees):
        if number and tree is trees[number - 1]:
            continue
        if not isinstance(tree, Mapping) or tree.keys() != repair.helpers.keys() or find_height(tree) < 0:
            raise PluginError(
                f"{where} the tree {tree!r}: map each of the helpers {list(repair.helpers)} to another one or to "
                "TARGET, without a cycle"
            )
    return tuple({int(helper): int(tree[helper]) for helper in repair.helpers} for tree in trees)
