"""Gives the four kinds of moves their turns, and notifies them of the ends of moves."""

from collections.abc import Callable

from feitian_sim.kernel import Stream
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.facts.moves import BalancePlanned
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, WakeAt
from feitian_sim.pangu.master.legal_targets import prefers_rack_source
from feitian_sim.pangu.master.migration.balance import Balancer
from feitian_sim.pangu.master.migration.drain import Drains
from feitian_sim.pangu.master.migration.drain_rounds import DrainRounds
from feitian_sim.pangu.master.migration.endings import MoveFinisher, Outcome
from feitian_sim.pangu.master.migration.misplaced import MisplacedChunks
from feitian_sim.pangu.master.migration.remapped import RemappedGroups
from feitian_sim.pangu.master.migration.starts import MoveStarter
from feitian_sim.pangu.master.moves import Moves
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.messages.master import CloneChunk, Cloned
from feitian_sim.pangu.rebalance import Rebalancer
from feitian_sim.pangu.rebalance.remapping import Remapping


class Migration:
    """Schedules and tracks one master's replica moves."""

    def __init__(
        self,
        context: MasterContext,
        rebalancer: Rebalancer,
        replicas: ReplicaTracker,
        stream: Stream,
        is_being_written: Callable[[int, int], bool],
        now_ns: int,
        remapping: Remapping | None = None,
    ) -> None:
        self._context = context
        balancing = Throttle.for_rebalancer(context.config.compute_rebalance_limits(rebalancer), context.view)
        draining = Throttle.for_view(context.config.drain_limits, context.view)
        self.moves = Moves(
            context.view,
            {"balance": balancing, "drain": draining, "misplaced": draining},
            senders_only=context.config.repair.senders_only,
            prefers_rack=prefers_rack_source(context.config.repair, context.policy),
        )
        starter = MoveStarter(context, self.moves, stream.child("dispatch"))
        self._finisher = MoveFinisher(context, replicas)
        self._remapped = RemappedGroups(context, starter)
        self._balancer = Balancer(context, rebalancer, remapping, self.moves, starter, self._remapped, stream, now_ns)
        self._drains = Drains(context, self.moves, stream, is_being_written, context.config.drain.retry_after)
        self._drain_rounds = DrainRounds(context, self._drains, self.moves, starter, replicas, self.on_roster_changed)
        has_rule = (
            context.policy.rule is not None or context.stripe_policy.rule is not None or bool(context.repair.chunks.homes)
        )
        self._misplaced = MisplacedChunks(context, self.moves, starter, stream, is_being_written) if has_rule else None
        # Whether something has changed that may let a move start.
        self._changed = False
        self.on_roster_changed()

    def on_roster_changed(self) -> None:
        """Update the drains and the set of servers that accept replicas after a membership change."""
        view = self._context.view
        view.accepting[:] = self._context.state.roster.find_accepting(view.count)
        self._drains.sync()
        self._changed = True

    def on_slots_changed(self) -> None:
        """Record that servers may have free transfer slots again, so that waiting moves are rechecked."""
        self._changed = True

    def is_moving(self, chunk: int) -> bool:
        """Return whether a replica of the chunk is being moved, or waits for the backfill of its group to move it."""
        return chunk in self.moves or self._remapped.will_move(chunk)

    def advance(self, now_ns: int) -> list[Effect]:
        """Run the rebalancer if it is due, start eligible moves, and set the next wake-up.

        Called after every input, once every chunk server has registered with this master or been declared dead.
        """
        effects = self._remapped.advance(now_ns)
        if self._misplaced is not None:
            effects += self._misplaced.advance(now_ns, have_slots_changed=self._changed)
        balancer, rounds = self._balancer, self._drain_rounds
        if balancer.next_plan_ns is None and not self._changed and not self._drains.any:
            return effects
        if balancer.next_plan_ns is not None and now_ns >= balancer.next_plan_ns:
            self._changed = True
            effects += balancer.plan(now_ns)
        drains_ns = rounds.find_due_ns()
        if self._changed or (drains_ns is not None and drains_ns <= now_ns):
            self._changed = False
            effects += rounds.advance(now_ns)
            effects += balancer.start_planned(now_ns)
        times = [time_ns for time_ns in (balancer.next_plan_ns, rounds.find_due_ns()) if time_ns is not None]
        if times:
            effects.append(WakeAt(min(times)))
        return effects

    def on_move_ended(self, requested: CloneChunk, reply: object, now_ns: int) -> list[Effect]:
        """Handle the result of a move's clone; ``reply`` is None if there was no answer."""
        running = self.moves.end(requested.chunk)
        if running is None:
            return []
        self._finisher.release_space(running, requested, reply)
        self._changed = True
        if self._misplaced is not None:
            # If the move has failed, no replica changes, and nothing else would bring up its chunk again.
            self._misplaced.retry(now_ns)
        if isinstance(reply, Cloned) and self._finisher.is_current(requested):
            outcome, effects = self._finisher.accept_copy(running, reply, now_ns)
        else:
            outcome, effects = Outcome.FAILED, self._finisher.discard_copy(running, reply, now_ns)
            if running.reason == "drain":
                self._drains.on_move_failed(running.move.source, requested.chunk, now_ns)
            effects += self._finisher.report_damage(running, reply, now_ns)
        self._remapped.on_move_ended(requested.chunk, outcome, now_ns)
        return effects

    def conclude(self) -> list[BalancePlanned]:
        """Return the state of the rebalancer at the end of the run, if there is one."""
        return self._balancer.conclude()
