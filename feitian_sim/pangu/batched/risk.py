"""Publishes the table's counts of degraded and critical groups as the series ``pangu.at_risk``."""

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.batched.copies.state import REPAIR
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.facts.core import AtRisk, RedundancyChanged


class RiskSeries:
    """Emits a step at each change of the cluster, and when no group is at risk any more.

    The repairs of critical groups in between are one step at their mean time, which keeps the integral exact.
    Create it before any server is down.
    """

    def __init__(self, sim: Simulation, table: GroupTable, scheduler: Scheduler) -> None:
        self._sim = sim
        self._table = table
        self._scheduler = scheduler
        self._last = AtRisk(since_ns=0, groups=0, critical_groups=0)
        table.counts.tracks_risk = sim.facts.wants(AtRisk)
        if table.counts.tracks_risk:
            scheduler.after_run.append(self._emit_if_restored)
            sim.final_probes.append(self.emit)

    def _emit_if_restored(self) -> None:
        if self._last.groups and not self._table.counts.degraded_groups:
            self.emit()

    def emit(self) -> None:
        """Emit the steps since the last call. Call it after each change of the table other than a copy."""
        progress = self._scheduler.copies.progress
        counts = self._table.counts
        # The scheduler runs ahead of the simulation, so the last repair may end later than now.
        now_ns = max(self._sim.now, self._scheduler.lanes[REPAIR].last_ns)
        if progress.critical_repairs:
            mean_ns = min(now_ns, round(progress.critical_repair_ends_ns / progress.critical_repairs))
            self._emit_step(mean_ns, self._last.groups, max(0, self._last.critical_groups - progress.critical_repairs))
            progress.critical_repairs = 0
            progress.critical_repair_ends_ns = 0.0
        self._emit_step(now_ns, counts.degraded_groups, counts.critical_groups)

    def emit_levels(self) -> None:
        """Emit the groups by their number of missing pieces. Call it after each change of the cluster."""
        counts = self._table.counts
        if counts.tracks_risk and self._last.groups:
            whole_groups = self._table.group_count - counts.deleted_groups - counts.degraded_groups
            for missing, groups in enumerate([whole_groups, *self._table.arrays.by_unreadable[1:].tolist()]):
                self._sim.emit(RedundancyChanged(self._sim.now, missing, groups))

    def _emit_step(self, since_ns: int, groups: int, critical_groups: int) -> None:
        if (groups, critical_groups) != (self._last.groups, self._last.critical_groups):
            self._last = AtRisk(max(since_ns, self._last.since_ns), groups, critical_groups)
            self._sim.emit(self._last)
