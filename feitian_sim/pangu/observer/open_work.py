"""Reports a Pangu cluster's unfinished work at the end of the run (:mod:`feitian_sim.kernel.measures.unfinished`).

A master knows its own repairs and moves, but by the end it may be down, or replaced by a master that does not know them.
So this observer remembers the work that the last master had in progress.
"""

from collections.abc import Iterable, Iterator

from feitian_sim.hardware.facts import MachineCrashed, MachineRestarted, Traffic
from feitian_sim.kernel import Simulation, Unfinished
from feitian_sim.pangu.facts.core import (
    CorruptionFound,
    CorruptionRepaired,
    MasterReady,
    MasterStopped,
    Repair,
    ServerDead,
)
from feitian_sim.pangu.facts.moves import ReplicaMoved, ServerDrained
from feitian_sim.pangu.facts.stripes import StripeCoded
from feitian_sim.pangu.master.master import Master
from feitian_sim.pangu.observer.ground_truth import GroundTruth
from feitian_sim.pangu.observer.masters import Masters
from feitian_sim.pangu.observer.risk import RiskObserver

_TRANSFERS = {Repair.kind: "repair", ServerDrained.kind: "drain", StripeCoded.kind: "coding"}


def with_open_traffic(work: Iterable[Unfinished], undetected_ns: int | None) -> Iterator[Unfinished]:
    """Yield ``work``, plus a ``hardware.traffic`` entry for each activity that still has data to transfer.

    The activities are repair, drain, balance and coding; their traffic totals are lower bounds. If ``undetected_ns`` is
    not None, chunks were at risk at that time from a failure that the master had not yet detected, so repair also counts
    as unfinished.
    """
    starts_ns = {} if undetected_ns is None else {"repair": undetected_ns}
    for entry in work:
        yield entry
        if activity := entry.what if entry.ends_as == ReplicaMoved.kind else _TRANSFERS.get(entry.ends_as):
            starts_ns[activity] = min(entry.start_ns, starts_ns.get(activity, entry.start_ns))
    for activity, start_ns in starts_ns.items():
        yield Unfinished(Traffic.kind, activity, "", start_ns, 1)


class OpenWork:
    """Tracks the unfinished work of one Pangu cluster. ``servers``: the machines of its chunk servers."""

    def __init__(
        self,
        sim: Simulation,
        truth: GroundTruth,
        risk: RiskObserver,
        masters: Masters,
        servers: Iterable[str],
        replicas: int,
    ) -> None:
        self._sim = sim
        self._truth = truth
        self._risk = risk
        self._masters = masters
        self._replicas = replicas
        # Machines that are down and that the master has not declared dead yet: since when.
        self._silent: dict[str, int] = {}
        # The active master, and the moves that the last settled one before it had in progress when its term ended.
        self._core: Master | None = None
        self._left_moves: list[Unfinished] = []
        # By chunk: when corrupt replicas were found, unless the master that found them has reported the repair.
        self._corrupt: dict[int, list[int]] = {}
        self._servers = dict.fromkeys(servers)
        sim.facts.subscribe(MachineCrashed, self._note_silent)
        sim.facts.subscribe(MachineRestarted, self._note_known)
        sim.facts.subscribe(ServerDead, self._note_known)
        sim.facts.subscribe(MasterReady, self._note_moves)
        sim.facts.subscribe(MasterStopped, self._note_moves)
        sim.facts.subscribe(CorruptionFound, self._note_corrupt)
        sim.facts.subscribe(CorruptionRepaired, self._note_repaired)

    def _note_silent(self, time_ns: int, crashed: MachineCrashed) -> None:
        if crashed.machine in self._servers:
            self._silent[crashed.machine] = time_ns

    def _note_known(self, _time_ns: int, fact: MachineRestarted | ServerDead) -> None:
        self._silent.pop(fact.server if isinstance(fact, ServerDead) else fact.machine, None)

    def _note_moves(self, _time_ns: int, _fact: MasterReady | MasterStopped) -> None:
        """On a change of the active master, save the moves that the previous master had in progress."""
        core, before = self._masters.core, self._core
        if before is not None and before is not core and before.context.settled:
            self._left_moves = list(before.list_open_moves())
        self._core = core

    def _note_corrupt(self, time_ns: int, found: CorruptionFound) -> None:
        self._corrupt.setdefault(found.chunk, []).append(time_ns)

    def _note_repaired(self, _time_ns: int, repaired: CorruptionRepaired) -> None:
        self._corrupt.pop(repaired.chunk, None)

    def publish(self) -> None:
        """Publish what is unfinished, at the end of the run."""
        if self._sim.facts.wants(Unfinished):
            work = (*self._list_master_work(), *self._open_corruptions())
            for entry in with_open_traffic(work, self._sim.now if self._has_undetected_failure() else None):
                self._sim.emit(entry)
            if (core := self._masters.core) is not None and core.context.settled:
                for fact in core.conclude_balancing():
                    self._sim.emit(fact)

    def _has_undetected_failure(self) -> bool:
        """Return whether chunks are at risk while no master is ready or a registered server is not serving."""
        core = self._masters.core
        if not self._risk.at_risk:
            return False
        return core is None or not core.context.settled or not all(map(self._risk.is_serving, core.context.registered))

    def _list_master_work(self) -> Iterator[Unfinished]:
        """Yield the undetected failures and the unfinished failovers, drains, repairs and moves.

        A master tracks repairs and moves only once all chunk servers have registered or been declared dead. Until then,
        missing replicas count as repairs yet to be queued, and the moves are those of the last master that got that far.
        """
        for since_ns in self._silent.values():
            yield Unfinished(ServerDead.kind, "", "", since_ns, 1)
        if self._masters.recovering_since_ns is not None:
            yield Unfinished(MasterReady.kind, "", "", self._masters.recovering_since_ns, 1)
        roster = self._truth.read_state().roster
        for server in roster.list_leaving():
            yield Unfinished(ServerDrained.kind, roster.get_mode(server), "", roster.get_mode_since_ns(server), 1)
        core = self._masters.core
        if core is not None and core.context.settled:
            yield from core.list_open_repairs()
            yield from core.list_open_moves()
            return
        if missing := self._truth.compute_shortfall().missing:
            yield Unfinished(Repair.kind, "", "", self._sim.now, missing)
        yield from self._left_moves

    def _open_corruptions(self) -> Iterator[Unfinished]:
        """Yield the detected corrupt replicas whose chunks are still under-replicated.

        After a failover, the new master does not know which replicas were corrupt, and does not report their repair.
        """
        if not self._corrupt:
            return
        state = self._truth.read_state()
        good = self._truth.count_intact_replicas(state)
        for chunk, found_ns in self._corrupt.items():
            wanted = 1 if state.chunks.is_coded(chunk) else self._replicas
            missing = wanted - int(good[chunk]) if state.chunks.knows(chunk) else 0
            for since_ns in found_ns[-missing:] if missing > 0 else ():
                yield Unfinished(CorruptionRepaired.kind, "", "", since_ns, 1)
