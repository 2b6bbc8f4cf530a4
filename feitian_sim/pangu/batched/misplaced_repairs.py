"""Publishes, at the end of a run without a spread rule, how many repaired chunks break their policy's own rule."""

import numpy as np

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.batched.arrays import Ints, Numbers
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.batched.copies.state import REPAIR
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.state import DELETED
from feitian_sim.pangu.facts.moves import Misplaced
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.own_rule import count_misplaced
from feitian_sim.pangu.placement.policy import PlacementPolicy


class MisplacedRepairs:
    """Remembers the rows that were queued for repair, and checks them in the final table."""

    def __init__(
        self, sim: Simulation, table: GroupTable, view: ClusterView, policy: PlacementPolicy, scheduler: Scheduler
    ) -> None:
        self._sim = sim
        self._table = table
        self._view = view
        self._policy = policy
        self._scheduler = scheduler
        self._was_queued = np.zeros(0, dtype=np.bool_)
        scheduler.on_queued = self._note

    def _note(self, groups: Numbers) -> None:
        if len(self._was_queued) < len(self._table):
            self._was_queued = np.pad(self._was_queued, (0, len(self._table) * 5 // 4 - len(self._was_queued)))
        self._was_queued[groups] = True

    def count(self) -> int:
        """Return the real chunks or stripes that were repaired, and break the rule now."""
        if not self._scheduler.lanes[REPAIR].pieces:
            return 0
        return count_misplaced(self._policy, self._view, np.flatnonzero(self._was_queued), self._locate)

    def emit(self) -> None:
        """Publish the count, unless it is zero."""
        if count := self.count():
            self._sim.emit(Misplaced(count))

    def _locate(self, groups: Ints) -> tuple[Ints, Ints]:
        groups = groups[self._table.arrays.states[groups] != DELETED]
        holders, details = self._scheduler.describe_rows(groups.astype(np.int32), np.full(len(groups), -2))
        is_whole = details[:, 0] == self._table.scheme.width
        return holders[is_whole], self._table.get_weights(groups[is_whole])
