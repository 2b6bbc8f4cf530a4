"""Migration: moves replicas to rebalance, grow or shrink the cluster (P6).

A move is a clone and then a drop. When the clone has arrived, the chunk has one replica too many, and that of the source
is dropped. If a replica was lost meanwhile, the clone replaces it and nothing is dropped. So a chunk never has fewer
replicas than before the move. The rebalancer (:mod:`feitian_sim.pangu.rebalance`), the drains (:mod:`.drain`) and
:mod:`.misplaced` decide which replicas move; this module starts the moves within their concurrency limits. Under a
spread rule, a stripe has one move at a time, and none starts while one of its pieces is being repaired. The moves of
remapped placement groups are chosen and limited by :mod:`.repair.backfills`, and only started and ended here.
"""

from collections import deque
from collections.abc import Callable

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.facts.core import Repair
from feitian_sim.pangu.facts.moves import (
    BalancePlanned,
    DrainBlocked,
    GroupsRemapped,
    Misplaced,
    MoveFailed,
    ReplicaMoved,
    ServerDrained,
)
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.drain import Drain, Drains
from feitian_sim.pangu.master.effects import Effect, Emit, Log, Reply, Send, WakeAt
from feitian_sim.pangu.master.legal_targets import find_best_targets, prefers_rack_source, without
from feitian_sim.pangu.master.log_records import ServerModeSet
from feitian_sim.pangu.master.misplaced import MisplacedChunks
from feitian_sim.pangu.master.moves import Moves, Reason, Running
from feitian_sim.pangu.master.repair.backfills import BackfillScheduler
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.messages.master import CloneChunk, Cloned, CloneFailed, Done
from feitian_sim.pangu.placement.cluster_view import Ints
from feitian_sim.pangu.rebalance import Move, Rebalancer, Situation, keeps_rule
from feitian_sim.pangu.rebalance.planner import Planner
from feitian_sim.pangu.rebalance.remapping import Remapping

#: The timeout of a move, as a multiple of the time that its bytes take at its rate.
_TIMEOUT = 10
#: Maximum number of a target's planned moves that are examined to find one whose source is free.
_MAX_CHECKS = 8


class Migration:
    """Schedules and tracks one master's replica moves for rebalancing and drains."""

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
        self._rebalancer = rebalancer
        self._planner = Planner.create(rebalancer)
        self._planner.follow(remapping)
        self._replicas = replicas
        self._stream = stream
        self._dispatch_stream = stream.child("dispatch")
        drain = context.config.drain
        balancing = Throttle.for_rebalancer(context.config.compute_rebalance_limits(rebalancer), context.view)
        draining = Throttle.for_view(context.config.drain_limits, context.view)
        self.moves = Moves(
            context.view,
            {"balance": balancing, "drain": draining, "misplaced": draining},
            senders_only=context.config.repair.senders_only,
            prefers_rack=prefers_rack_source(context.config.repair, context.policy),
        )
        self._drains = Drains(context, self.moves, stream, is_being_written, drain.retry_after)
        has_rule = (
            context.policy.rule is not None or context.stripe_policy.rule is not None or bool(context.repair.chunks.homes)
        )
        self._misplaced = MisplacedChunks(context, self.moves, stream, is_being_written) if has_rule else None
        self._backfills = context.repair if isinstance(context.repair, BackfillScheduler) else None
        # Whether remapped groups move for another reason than a drain, as last published by any master.
        self._is_backfilling = bool(context.state.groups.misplaced)
        # When the drains may start moves again, if they have used up the starts of an interval.
        self._starts_due_ns: int | None = None
        # The last number of misplaced chunks that was published.
        self._published: int | None = None
        # Moves of the rebalancer that wait for slots, by target.
        self._planned: dict[int, deque[Move]] = {}
        self._plans_ns = self._compute_next_plan_ns(now_ns) if self._planner.is_active else None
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
        return chunk in self.moves or (self._backfills is not None and self._backfills.will_move(chunk))

    def _compute_next_plan_ns(self, now_ns: int) -> int:
        return (now_ns // self._rebalancer.interval + 1) * self._rebalancer.interval

    # Starting moves

    def advance(self, now_ns: int) -> list[Effect]:
        """Run the rebalancer if it is due, start eligible moves, and set the next wake-up.

        Called after every input, once every chunk server has registered with this master or been declared dead.
        """
        effects = [] if self._backfills is None else self._backfill(self._backfills, now_ns)
        effects += [] if self._misplaced is None else self._move_back(self._misplaced, now_ns)
        if self._plans_ns is None and not self._changed and not self._drains.any:
            return effects
        if self._plans_ns is not None and now_ns >= self._plans_ns:
            self._plans_ns = self._compute_next_plan_ns(now_ns)
            self._changed = True
            effects += self._plan(now_ns)
        drains_ns = self._find_drains_due_ns()
        if self._changed or (drains_ns is not None and drains_ns <= now_ns):
            self._changed = False
            effects += self._continue_draining(now_ns)
            effects += self._start_planned(now_ns)
        times = [time_ns for time_ns in (self._plans_ns, self._find_drains_due_ns()) if time_ns is not None]
        if times:
            effects.append(WakeAt(min(times)))
        return effects

    def _backfill(self, planner: BackfillScheduler, now_ns: int) -> list[Effect]:
        """Start the moves of groups that hold their slots, and publish when groups begin and cease to move."""
        effects: list[Effect] = [Log(record, ()) for record in planner.take_records()]
        if planner.remapped_count:
            effects.append(Emit(GroupsRemapped(planner.remapped_count)))
            planner.remapped_count = 0
        if self._is_backfilling != (planner.balancing_count > 0):
            self._is_backfilling = planner.balancing_count > 0
            state = "moving" if self._is_backfilling else "balanced"
            effects.append(Emit(BalancePlanned(planner.balancing_count, state)))
        while planner.due_moves:
            due = planner.due_moves.popleft()
            effects.append(self._start(due.move, due.reason, due.reader, now_ns, due.disk, due.wait_ns))
        return effects

    def _plan(self, now_ns: int) -> list[Effect]:
        if self._is_backfilling:
            # Remapped groups are about to change the fill of the servers.
            return []
        waiting = sum(map(len, self._planned.values()))
        if not self._planner.is_due(now_ns, self._context.view, self._count_degraded(), waiting, len(self.moves)):
            return []
        moves, planned = self._planner.plan(self.describe_situation(), self.moves.count("balance"))
        self._planned = {}
        for move in moves:
            self._planned.setdefault(move.target, deque()).append(move)
        return [Emit(planned)]

    def conclude(self) -> list[BalancePlanned]:
        """Return the state of the rebalancer at the end of the run, if there is one."""
        is_active = self._planner.is_active
        balancing = self.moves.count("balance") + self._is_backfilling
        return [self._planner.conclude(self.describe_situation(), balancing)] if is_active else []

    def _count_degraded(self) -> int:
        return self._context.repair.open_count

    def _move_back(self, misplaced: MisplacedChunks, now_ns: int) -> list[Effect]:
        """Publish the number of misplaced chunks if it has changed, and start the moves that reduce it."""
        effects: list[Effect] = []
        if misplaced.update(now_ns) or self._changed:
            while (found := misplaced.choose_next_move(now_ns)) is not None:
                effects.append(self._start(found[0], "misplaced", found[1], now_ns))
        if len(misplaced) != self._published:
            self._published = len(misplaced)
            effects.append(Emit(Misplaced(len(misplaced))))
        return effects if misplaced.next_ns is None else [*effects, WakeAt(misplaced.next_ns)]

    def describe_situation(self) -> Situation:
        """Return the rebalancer's input: the cluster as it will be once the running moves have finished."""
        context = self._context
        ahead = context.view.copy()
        in_flight = [running.move for running in self.moves.list_running()]
        for move, running in zip(in_flight, self.moves.list_running(), strict=True):
            ahead.used_bytes[move.source] -= move.size_bytes
            is_booked = context.is_booked(move.target, running.started_ns)
            if not is_booked and not context.knows_reservation(move.target, running.started_ns, running.dispatch_ns):
                ahead.used_bytes[move.target] += move.size_bytes
        table = context.state.chunks
        return Situation(
            view=ahead,
            policy=context.policy,
            # The table's dtype is as narrow as its values; sums and products of a user's rebalancer need the whole range.
            lengths=table.lengths.astype(np.int64),
            chunks_on=self._create_movable_lister(),
            holders=context.list_holders,
            policy_of=context.get_policy,
            members=context.list_members,
            moves=tuple(in_flight),
            degraded=self._count_degraded(),
            stream=self._stream,
            throttle=self.moves.throttles["balance"],
        )

    def _create_movable_lister(self) -> Callable[[int], Ints]:
        """Return a function that lists the movable chunks of a server; its first call indexes all servers."""
        groups: list[Ints] = []

        def list_movable(server: int) -> Ints:
            if not groups:
                context, table = self._context, self._context.state.chunks
                whole = context.count_missing() == 0
                wanted = table.sealed & table.present & whole
                wanted[[running.move.chunk for running in self.moves.list_running()]] = False
                groups.extend(context.locations.group_by_server(wanted, context.view.count))
            return groups[server]

        return list_movable

    def _start_planned(self, now_ns: int) -> list[Effect]:
        """Start planned moves. Each target first gets an equal share of the cluster's slots, and then what is left."""
        if not self._planned:
            return []
        throttle = self.moves.throttles["balance"]
        share = max(1, throttle.cluster_slots // len(self._planned))
        effects = self._fill_targets(now_ns, share)
        if share < throttle.server_slots.max():
            effects += self._fill_targets(now_ns, throttle.cluster_slots)
        return effects

    def _fill_targets(self, now_ns: int, max_moves: int) -> list[Effect]:
        """Start planned moves until each target receives ``max_moves``, or slots are lacking."""
        effects: list[Effect] = []
        busy_sources = self.moves.find_busy_sources("balance").tolist()
        busy_targets = self.moves.find_busy_targets("balance").tolist()
        for target, queue in list(self._planned.items()):
            checked = 0
            while queue and not busy_targets[target] and checked < _MAX_CHECKS and not self.moves.is_full("balance"):
                if self.moves.count_incoming("balance", target) >= max_moves:
                    break
                move = queue.popleft()
                if busy_sources[move.source]:
                    queue.append(move)
                    checked += 1
                elif self._is_still_right(move):
                    effects.append(self._start(move, "balance", move.source, now_ns))
                    busy_sources = self.moves.find_busy_sources("balance").tolist()
                    busy_targets = self.moves.find_busy_targets("balance").tolist()
            if not queue:
                del self._planned[target]
        return effects

    def _is_still_right(self, move: Move) -> bool:
        context, view = self._context, self._context.view
        holders = context.locations.list_servers(move.chunk)
        if not context.state.chunks.knows(move.chunk) or context.is_copied(move.chunk):
            return False
        usable = view.alive[move.target] and view.accepting[move.target] and view.alive[move.source]
        if not usable or move.source not in holders or len(holders) != context.count_wanted(move.chunk):
            return False
        group, rule = context.list_holders(move.chunk), context.get_policy(move.chunk).rule
        if rule is None:
            return move.target not in group
        best = find_best_targets(rule, view, without(group, move.source), move.size_bytes, holders)
        return bool(best[move.target]) and self._keeps_rule(move, group)

    def _keeps_rule(self, move: Move, group: tuple[int, ...]) -> bool:
        """Whether the move leaves the chunk or stripe, which is now on ``group``, at least as well spread."""
        policy, view = self._context.get_policy(move.chunk), self._context.view
        if policy.rule is not None:
            return keeps_rule(policy, view, group, (*without(group, move.source), move.target))
        if move.target in group and move.target not in self._context.locations.list_servers(move.chunk):
            return False
        return keeps_rule(policy, view, group, [move.target if server == move.source else server for server in group])

    def _start(self, move: Move, reason: Reason, reader: int, now_ns: int, disk: int = -1, wait_ns: int = 0) -> Send:
        """Start a move. With a ``disk`` of its target it is a step of a backfill, which has the rate of repairs."""
        config = self._context.config
        throttle = self.moves.throttles[reason] if disk < 0 else self._context.repair.slots.throttle
        min_rate_bps = throttle.compute_min_rate_bps((reader, move.target))
        version = int(self._context.state.chunks.versions[move.chunk])
        data_count = config.scheme.data_count if self._context.state.chunks.is_coded(move.chunk) else 1
        dispatch_ns = wait_ns + config.repair.draw_dispatch_ns(
            self._dispatch_stream, move.size_bytes, data_count, server=reader, now_ns=now_ns
        )
        self._context.book_copy(move.target, move.size_bytes)
        self.moves.start(Running(move, reason, reader, now_ns, dispatch_ns))
        epoch, members = self._context.incarnation, self._context.list_members(move.chunk)
        apart = tuple(members) if self._context.per_machine > 1 and len(members) > 1 else ()
        command = CloneChunk(
            chunk=move.chunk,
            version=version,
            length_bytes=move.size_bytes,
            source=reader,
            rate_bps=throttle.get_rate_bps((reader, move.target)),
            moving=True,
            epoch=epoch,
            members=apart,
            disk=disk,
            data_count=data_count,
            shared_bps=throttle.shared_bps,
            min_rate_bps=min_rate_bps,
        )
        moving_ns = move.size_bytes * 8 * 1_000_000_000 // min_rate_bps
        deadline_ns = config.client.data_deadline + _TIMEOUT * moving_ns
        return Send(move.target, command, deadline_ns, hold_ns=dispatch_ns)

    # Drains

    def _find_drains_due_ns(self) -> int | None:
        return self._drains.find_next_check_ns() if self._starts_due_ns is None else self._starts_due_ns

    def _continue_draining(self, now_ns: int) -> list[Effect]:
        effects: list[Effect] = []
        repair = self._context.repair
        self._starts_due_ns = None
        for drain in self._drains.sync():
            if not drain.round:
                effects += self._end_round(drain, now_ns)
        # Round robin: each drain starts one move before any starts a second.
        going = [drain for drain in self._drains.sync() if drain.round]
        while going:
            still = []
            for drain in going:
                if not repair.slots.may_start(now_ns):
                    self._starts_due_ns = repair.slots.starts.blocked_until_ns
                    return effects
                found = self._drains.choose_next_move(drain, now_ns)
                if found is not None:
                    repair.slots.starts.record_start()
                    still.append(drain)
                    effects.append(self._start(found[0], "drain", found[1], now_ns))
            going = still
        return effects

    def _end_round(self, drain: Drain, now_ns: int) -> list[Effect]:
        """End a drain's pass over its replicas: the drain is done, is blocked, or starts another pass."""
        is_moving = any(drain.server in (each.move.source, each.move.target) for each in self.moves.list_running())
        if is_moving or self._context.repair.slots.list_incoming(drain.server):
            # The ends of these copies wake the drain; the time covers the case that none ends.
            drain.next_ns = now_ns + self._context.config.drain.retry_after
            return []
        if self._drains.is_empty(drain) and self._may_go(drain.server):
            return self._on_drained(drain.server, now_ns)
        effects: list[Effect] = []
        reason = next(iter(drain.blocked), "")
        if reason and reason != drain.said:
            drain.said = reason
            effects.append(Emit(DrainBlocked(self._get_name(drain.server), sum(drain.blocked.values()), reason)))
        if drain.progress or now_ns >= drain.next_ns:
            self._drains.start_round(drain, now_ns)
        return effects

    def _may_go(self, server: int) -> bool:
        """Whether the server may be removed. An unresponsive one may hold the last replica of some chunk."""
        if self._context.view.alive[server]:
            return True
        leaving_for_good = self._context.state.roster.get_mode(server) == "decommissioning"
        return leaving_for_good and self._replicas.can_do_without(server)

    def _on_drained(self, server: int, now_ns: int) -> list[Effect]:
        context, roster = self._context, self._context.state.roster
        goal = "decommission" if roster.get_mode(server) == "decommissioning" else "drain"
        fact = ServerDrained(self._get_name(server), goal, roster.get_mode_since_ns(server))
        effects = context.log(ServerModeSet(server, "retired" if goal == "decommission" else "drained", now_ns))
        self.on_roster_changed()
        effects.append(Emit(fact))
        effects += [Reply(ticket, Done()) for ticket in context.awaited.pop(server, ())]
        return effects

    # Ending moves

    def on_move_ended(self, requested: CloneChunk, reply: object, now_ns: int) -> list[Effect]:
        """Handle the result of a move's clone; ``reply`` is None if there was no answer."""
        running = self.moves.end(requested.chunk)
        if running is None:
            return []
        self._context.unbook_copy(running.move.target, running.move.size_bytes, running.started_ns)
        if isinstance(reply, CloneFailed) and reply.is_disk_full:
            self._context.repair.groups.note_full_disk(requested.chunk, running.move.target, requested.disk)
        effects = self._conclude_move(running, requested, reply, now_ns)
        if self._backfills is not None:
            has_moved = any(isinstance(effect, Emit) and isinstance(effect.fact, ReplicaMoved) for effect in effects)
            self._backfills.end_move(requested.chunk, now_ns, has_moved=has_moved)
        return effects

    def _conclude_move(self, running: Running, requested: CloneChunk, reply: object, now_ns: int) -> list[Effect]:
        self._changed = True
        if self._misplaced is not None:
            # If the move has failed, no replica changes, and nothing else would bring up its chunk again.
            self._misplaced.retry(now_ns)
        table = self._context.state.chunks
        current = table.knows(requested.chunk) and int(table.versions[requested.chunk]) == requested.version
        if isinstance(reply, Cloned) and current:
            return self._accept_copy(running, reply, now_ns)
        effects = self._context.discard_clone(running.move.target, requested.chunk, reply, now_ns)
        reason = reply.reason if isinstance(reply, CloneFailed) else "no answer" if reply is None else "out of date"
        effects.append(self._report_failure(running, reason))
        if running.reason == "drain":
            self._drains.on_move_failed(running.move.source, requested.chunk, now_ns)
        if isinstance(reply, CloneFailed) and reply.source_damaged:
            target = self._get_name(running.move.target)
            effects += self._replicas.on_damage_found(requested.chunk, running.reader, target, now_ns)
        return effects

    def _accept_copy(self, running: Running, reply: Cloned, now_ns: int) -> list[Effect]:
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
            return self._replace_lost_replica(running, reply, len(holders), now_ns)
        if move.source == move.target and move.source in holders:
            # The copy has replaced the replica on another disk of its server.
            return [self._report_move(running, reply)]
        rejection_reason = ""
        if not context.view.alive[move.target]:
            rejection_reason = "the target has died"
        elif move.source not in holders or len(holders) > wanted:
            rejection_reason = "the chunk's replicas have changed"
        elif not self._keeps_rule(move, group):
            rejection_reason = "the placement rule would not hold any more"
        if rejection_reason:
            drop = [] if move.target in holders else [context.drop(move.target, (move.chunk,))]
            return [*drop, self._report_failure(running, rejection_reason)]
        context.on_placed("move", move.chunk, (move.target, move.source), ())
        effects = self._replicas.on_replica_restored(move.chunk, move.target, now_ns)
        context.locations.remove(move.chunk, move.source)
        if len(holders) < wanted:
            # The copy counted as a restored replica, but without the source the chunk misses as many as before.
            context.missing_balance += context.state.chunks.is_complete(move.chunk)
        if not context.knows_reservation(move.target, running.started_ns, running.dispatch_ns):
            context.view.used_bytes[move.target] += reply.length_bytes
        context.view.used_bytes[move.source] = max(0, context.view.used_bytes[move.source] - reply.length_bytes)
        return [*effects, self._report_move(running, reply), context.drop(move.source, (move.chunk,))]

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
