"""The moves of placement groups that were mapped to other disks.

:mod:`feitian_sim.pangu.master.repair.backfills` chooses and limits them; here they are started and published.
"""

from enum import Enum

from feitian_sim.pangu.facts.moves import BalancePlanned, GroupsRemapped
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit, Log
from feitian_sim.pangu.master.migration.endings import Outcome
from feitian_sim.pangu.master.migration.starts import MoveStarter
from feitian_sim.pangu.master.repair.backfills import BackfillScheduler


class RemapState(Enum):
    """Whether remapped groups move, as last published by any master. The values are those of ``BalancePlanned.state``."""

    #: No group moves, except off a server that is being drained.
    BALANCED = "balanced"
    #: Groups are about to change the fill of the servers, so the rebalancer makes no plan.
    MOVING = "moving"


class RemappedGroups:
    """Starts the moves of the groups that hold their slots. Without placement groups it stays ``BALANCED``."""

    def __init__(self, context: MasterContext, starter: MoveStarter) -> None:
        self._backfills = context.repair if isinstance(context.repair, BackfillScheduler) else None
        self._starter = starter
        self.state = RemapState.MOVING if context.state.groups.misplaced else RemapState.BALANCED

    def will_move(self, chunk: int) -> bool:
        """Return whether a replica of the chunk waits for the backfill of its group to move it."""
        return self._backfills is not None and self._backfills.will_move(chunk)

    def advance(self, now_ns: int) -> list[Effect]:
        """Start the moves that are due, and publish when groups begin and cease to move."""
        if (backfills := self._backfills) is None:
            return []
        effects: list[Effect] = [Log(record, ()) for record in backfills.take_records()]
        if backfills.remapped_count:
            effects.append(Emit(GroupsRemapped(backfills.remapped_count)))
            backfills.remapped_count = 0
        state = RemapState.MOVING if backfills.balancing_count > 0 else RemapState.BALANCED
        if state is not self.state:
            self.state = state
            effects.append(Emit(BalancePlanned(backfills.balancing_count, state.value)))
        while backfills.due_moves:
            effects.append(self._starter.start_backfill_step(backfills.due_moves.popleft(), now_ns))
        return effects

    def on_move_ended(self, chunk: int, outcome: Outcome, now_ns: int) -> None:
        """Record the end of a move of any kind."""
        if self._backfills is not None:
            self._backfills.end_move(chunk, now_ns, has_moved=outcome is Outcome.MOVED)
