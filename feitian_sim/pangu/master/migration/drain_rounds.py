"""Takes each drain from round to round until its server is empty; :mod:`.drain` chooses the moves of a round."""

from collections.abc import Callable
from enum import Enum, auto

from feitian_sim.pangu.facts.moves import DrainBlocked, ServerDrained
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit, Reply
from feitian_sim.pangu.master.log_records import ServerModeSet
from feitian_sim.pangu.master.migration.drain import Drain, Drains
from feitian_sim.pangu.master.migration.starts import MoveStarter
from feitian_sim.pangu.master.moves import Moves
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.messages.master import Done


class DrainState(Enum):
    """What a drain waits for. It follows from the drain's round and from the cluster, so a new master needs no record."""

    #: Its round has chunks left to examine; their moves start as slots become free.
    SCANNING = auto()
    #: Its round is over, but copies from or to its server still run.
    COPYING = auto()
    #: Replicas are left, and the last round has started a move or is ``drain.retry_after`` old: the next round starts.
    RETRYING = auto()
    #: The last round has started no move, or one has failed: the drain waits until ``Drain.next_ns``.
    PAUSED = auto()
    #: Its server holds nothing and may be removed: the drain ends.
    EMPTY = auto()


class DrainRounds:
    """Starts the rounds and the moves of all drains, and ends the drains. ``on_roster_changed`` is called at each end."""

    def __init__(
        self,
        context: MasterContext,
        drains: Drains,
        moves: Moves,
        starter: MoveStarter,
        replicas: ReplicaTracker,
        on_roster_changed: Callable[[], None],
    ) -> None:
        self._context = context
        self._drains = drains
        self._moves = moves
        self._starter = starter
        self._replicas = replicas
        self._on_roster_changed = on_roster_changed
        # When the drains may start moves again, if they have used up the starts of an interval.
        self._starts_due_ns: int | None = None

    def find_due_ns(self) -> int | None:
        """Return the time by which :meth:`advance` must be called, or None if nothing waits for a time."""
        return self._drains.find_next_check_ns() if self._starts_due_ns is None else self._starts_due_ns

    def advance(self, now_ns: int) -> list[Effect]:
        """Take each drain one step further, and start the moves for which there are slots."""
        effects: list[Effect] = []
        for drain in self._drains.sync():
            match self._find_state(drain, now_ns):
                case DrainState.SCANNING:
                    pass
                case DrainState.COPYING:
                    # The ends of these copies wake the drain; the time covers the case that none ends.
                    drain.next_ns = now_ns + self._context.config.drain.retry_after
                case DrainState.RETRYING:
                    effects += self._report_block(drain)
                    self._drains.start_round(drain, now_ns)
                case DrainState.PAUSED:
                    effects += self._report_block(drain)
                case DrainState.EMPTY:
                    effects += self._on_drained(drain.server, now_ns)
        return effects + self._start_moves(now_ns)

    def _find_state(self, drain: Drain, now_ns: int) -> DrainState:
        if drain.round:
            return DrainState.SCANNING
        is_moving = any(drain.server in (each.move.source, each.move.target) for each in self._moves.list_running())
        if is_moving or self._context.repair.slots.list_incoming(drain.server):
            return DrainState.COPYING
        if self._drains.is_empty(drain) and self._may_go(drain.server):
            return DrainState.EMPTY
        return DrainState.RETRYING if drain.progress or now_ns >= drain.next_ns else DrainState.PAUSED

    def _start_moves(self, now_ns: int) -> list[Effect]:
        effects: list[Effect] = []
        repair = self._context.repair
        self._starts_due_ns = None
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
                    effects.append(self._starter.start(found[0], "drain", found[1], now_ns))
            going = still
        return effects

    def _report_block(self, drain: Drain) -> list[Effect]:
        """Publish why the last round found no targets, unless that is known."""
        reason = next(iter(drain.blocked), "")
        if not reason or reason == drain.said:
            return []
        drain.said = reason
        return [Emit(DrainBlocked(self._context.view.names[drain.server], sum(drain.blocked.values()), reason))]

    def _may_go(self, server: int) -> bool:
        """Whether the server may be removed. An unresponsive one may hold the last replica of some chunk."""
        if self._context.view.alive[server]:
            return True
        leaving_for_good = self._context.state.roster.get_mode(server) == "decommissioning"
        return leaving_for_good and self._replicas.can_do_without(server)

    def _on_drained(self, server: int, now_ns: int) -> list[Effect]:
        context, roster = self._context, self._context.state.roster
        goal = "decommission" if roster.get_mode(server) == "decommissioning" else "drain"
        fact = ServerDrained(context.view.names[server], goal, roster.get_mode_since_ns(server))
        effects = context.log(ServerModeSet(server, "retired" if goal == "decommission" else "drained", now_ns))
        self._on_roster_changed()
        effects.append(Emit(fact))
        effects += [Reply(ticket, Done()) for ticket in context.awaited.pop(server, ())]
        return effects
