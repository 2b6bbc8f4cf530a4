"""Emits each change of the configuration database as a fact, once, when the first master applies it.

Controllers do not emit these facts, because a controller may die between committing a change and reporting it.
"""

from collections.abc import Mapping

from feitian_sim.dayu.database import Database
from feitian_sim.dayu.facts import BatchStarted, NodeBack, NodeOffline, PauseChanged, RolloutEnded, RolloutStarted
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.names import join_names
from feitian_sim.runtime.command_facts import CommandApplied, RequestDecided


class DatabaseHistory:
    """Emits each database change once, on behalf of all masters."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        # Up to which command it is published.
        self._revision = 0
        # The last rollouts, and the last batch, that were published.
        self._started = self._ended = 0
        self._ordered = (0, -1)
        self._is_paused = False
        # Machines that are away, and since when.
        self._away: dict[str, int] = {}
        # The number of the open rollout among the unfinished work of the simulation.
        self._open: int | None = None

    def check(self, database: Database) -> None:
        """Emit facts for the command that a master just applied, ignoring commands replayed after a restart."""
        if database.revision <= self._revision:
            return
        self._revision = database.revision
        if order := database.decided_order:
            self._sim.trace(CommandApplied, "dayu", order, 0)
            self._sim.trace(RequestDecided, "dayu", order, is_rejected=bool(database.command_results.get(order)))
        rollout, ended = database.rollout, database.ended
        if rollout is not None and rollout.number > self._started:
            self._started = rollout.number
            versions = format_text(dict(rollout.versions))
            self._sim.emit(RolloutStarted(rollout.number, rollout.what, versions, len(rollout.batches)))
            self._open = self._sim.unfinished.start(rollout.started_ns, RolloutEnded.kind, rollout.what)
        if rollout is not None and rollout.ordered and (rollout.number, rollout.place) > self._ordered:
            self._ordered = rollout.number, rollout.place
            batch, machines, is_rollback = rollout.batch, join_names(rollout.ordered), bool(rollout.rollback_reason)
            what = batch.role, batch.version, machines, batch.is_canary, is_rollback
            self._sim.emit(BatchStarted(rollout.number, rollout.place, *what))
        is_paused = rollout is not None and rollout.is_paused
        if is_paused != self._is_paused:
            self._is_paused = is_paused
            if rollout is not None:
                self._sim.emit(PauseChanged(rollout.number, is_paused, rollout.is_at_gate))
        if database.away != self._away:
            self._emit_offline(database.away)
        if ended is not None and ended.number > self._ended:
            self._ended = ended.number
            if self._open is not None:
                self._sim.unfinished.end(self._open)
            hit, reason = database.machines_affected, ended.reason
            self._sim.emit(RolloutEnded(ended.number, ended.what, ended.outcome, ended.started_ns, hit, reason))

    def _emit_offline(self, away: Mapping[str, int]) -> None:
        before, self._away = self._away, dict(away)
        for machine, since_ns in away.items():
            if machine not in before:
                self._sim.emit(NodeOffline(machine, since_ns))
        for machine, since_ns in before.items():
            if machine not in away:
                self._sim.emit(NodeBack(machine, self._sim.now - since_ns))


def format_text(versions: Mapping[str, str]) -> str:
    """Format module versions as text, such as ``nuwa 1.1, pangu 1.1``."""
    return ", ".join(f"{module} {version}" for module, version in versions.items())
