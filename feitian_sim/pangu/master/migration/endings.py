"""The end of a move: its clone is accepted or discarded, and the replica of its source is dropped or kept."""

from enum import Enum, auto

from feitian_sim.pangu.facts.core import Repair
from feitian_sim.pangu.facts.moves import MoveFailed, ReplicaMoved
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit
from feitian_sim.pangu.master.legal_targets import without
from feitian_sim.pangu.master.moves import Running
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.messages.master import CloneChunk, Cloned, CloneFailed
from feitian_sim.pangu.rebalance import Move, keeps_rule


class Outcome(Enum):
    """How a move has ended. Only after ``MOVED`` is the replica gone from where it was."""

    #: The clone has taken the place of the source's replica.
    MOVED = auto()
    #: The clone has replaced a replica that was lost during the move.
    REPAIRED = auto()
    #: The clone has arrived, but the chunk or the cluster has changed so that it is of no use.
    REJECTED = auto()
    #: No clone of the chunk's current version has arrived.
    FAILED = auto()


def keeps_spread(context: MasterContext, move: Move, group: tuple[int, ...]) -> bool:
    """Whether the move leaves the chunk or stripe, which is now on ``group``, at least as well spread."""
    policy, view = context.get_policy(move.chunk), context.view
    if policy.rule is not None:
        return keeps_rule(policy, view, group, (*without(group, move.source), move.target))
    if move.target in group and move.target not in context.locations.list_servers(move.chunk):
        return False
    return keeps_rule(policy, view, group, [move.target if server == move.source else server for server in group])


class MoveFinisher:
    """Applies the results of the moves' clones to the master's replicas."""

    def __init__(self, context: MasterContext, replicas: ReplicaTracker) -> None:
        self._context = context
        self._replicas = replicas

    def release_space(self, running: Running, requested: CloneChunk, reply: object) -> None:
        """Give back the space that was booked on the target, and note if its disk was full."""
        self._context.unbook_copy(running.move.target, running.move.size_bytes, running.started_ns)
        if isinstance(reply, CloneFailed) and reply.is_disk_full:
            self._context.repair.groups.note_full_disk(requested.chunk, running.move.target, requested.disk)

    def is_current(self, requested: CloneChunk) -> bool:
        """Return whether the chunk still exists, in the version that was cloned."""
        table = self._context.state.chunks
        return table.knows(requested.chunk) and int(table.versions[requested.chunk]) == requested.version

    def discard_copy(self, running: Running, reply: object, now_ns: int) -> list[Effect]:
        """End a move whose clone has failed or is out of date."""
        effects = self._context.discard_clone(running.move.target, running.move.chunk, reply, now_ns)
        reason = reply.reason if isinstance(reply, CloneFailed) else "no answer" if reply is None else "out of date"
        return [*effects, self._report_failure(running, reason)]

    def report_damage(self, running: Running, reply: object, now_ns: int) -> list[Effect]:
        """Handle the damage that a failed clone has found in the replica that it read, if any."""
        if not (isinstance(reply, CloneFailed) and reply.source_damaged):
            return []
        target = self._get_name(running.move.target)
        return self._replicas.on_damage_found(running.move.chunk, running.reader, target, now_ns)

    def accept_copy(self, running: Running, reply: Cloned, now_ns: int) -> tuple[Outcome, list[Effect]]:
        """End a move whose clone has arrived."""
        context, move = self._context, running.move
        holders = context.locations.list_servers(move.chunk)
        # If source and target together violate the placement rule, the move continues, and repair finds another place.
        group, policy, wanted = (
            context.list_holders(move.chunk),
            context.get_policy(move.chunk),
            context.count_wanted(move.chunk),
        )
        if policy.rule is not None:
            clones = map(context.repair.slots.running.get, context.list_members(move.chunk))
            group += tuple(clone.target for clone in clones if clone is not None)
        fits = policy.satisfied(context.view, [*group, move.target])
        if len(holders) < wanted and context.view.alive[move.target] and fits:
            return Outcome.REPAIRED, self._replace_lost_replica(running, reply, len(holders), now_ns)
        if move.source == move.target and move.source in holders:
            # The copy has replaced the replica on another disk of its server.
            return Outcome.MOVED, [self._report_move(running, reply)]
        rejection_reason = ""
        if not context.view.alive[move.target]:
            rejection_reason = "the target has died"
        elif move.source not in holders or len(holders) > wanted:
            rejection_reason = "the chunk's replicas have changed"
        elif not keeps_spread(context, move, group):
            rejection_reason = "the placement rule would not hold any more"
        if rejection_reason:
            drop = [] if move.target in holders else [context.drop(move.target, (move.chunk,))]
            return Outcome.REJECTED, [*drop, self._report_failure(running, rejection_reason)]
        context.on_placed("move", move.chunk, (move.target, move.source), ())
        effects = self._replicas.on_replica_restored(move.chunk, move.target, now_ns)
        context.locations.remove(move.chunk, move.source)
        if len(holders) < wanted:
            # The copy counted as a restored replica, but without the source the chunk misses as many as before.
            context.missing_balance += context.state.chunks.is_complete(move.chunk)
        if not context.knows_reservation(move.target, running.started_ns, running.dispatch_ns):
            context.view.used_bytes[move.target] += reply.length_bytes
        context.view.used_bytes[move.source] = max(0, context.view.used_bytes[move.source] - reply.length_bytes)
        return Outcome.MOVED, [*effects, self._report_move(running, reply), context.drop(move.source, (move.chunk,))]

    def _report_move(self, running: Running, reply: Cloned) -> Emit:
        move = running.move
        moved = ReplicaMoved(
            chunk=move.chunk,
            source=self._get_name(move.source),
            target=self._get_name(move.target),
            read_from=self._get_name(running.reader),
            reason=running.reason,
            size_bytes=reply.moved_bytes,
            started_ns=running.started_ns,
        )
        return Emit(moved)

    def _replace_lost_replica(self, running: Running, reply: Cloned, copies: int, now_ns: int) -> list[Effect]:
        """Use a move's clone to replace a replica that was lost during the move; the source keeps its replica."""
        move = running.move
        if move.target in self._context.locations.list_servers(move.chunk):
            return []
        effects = self._replicas.on_replica_restored(move.chunk, move.target, now_ns)
        if not self._context.knows_reservation(move.target, running.started_ns, running.dispatch_ns):
            self._context.view.used_bytes[move.target] += reply.length_bytes
        repaired = Repair(
            chunk=move.chunk,
            chunks=1,
            copies_left=copies,
            source=self._get_name(running.reader),
            target=self._get_name(move.target),
            size_bytes=reply.moved_bytes,
            queued_ns=running.started_ns,
            started_ns=running.started_ns,
        )
        if self._context.locations.count_copies(move.chunk) < self._context.count_wanted(move.chunk):
            self._context.repair.add([move.chunk], now_ns)
        return [*effects, Emit(repaired)]

    def _report_failure(self, running: Running, reason: str) -> Emit:
        move = running.move
        return Emit(
            MoveFailed(move.chunk, self._get_name(move.source), self._get_name(move.target), running.reason, reason)
        )

    def _get_name(self, server: int) -> str:
        return self._context.view.names[server]
