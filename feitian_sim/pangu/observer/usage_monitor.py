"""Measures what is in use during the repairs and moves of the explicit model."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from functools import partial

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.absences import Absences
from feitian_sim.hardware.utilization import measure_link_busy_s
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.facts.moves import CopyUsage
from feitian_sim.pangu.master.moves import Reason
from feitian_sim.pangu.master.repair.backfills import BackfillScheduler
from feitian_sim.pangu.observer.masters import Masters
from feitian_sim.pangu.recovery.copy_meter import CopyMeter, emit_copy_usage
from feitian_sim.pangu.recovery.repair_limits import CLUSTER_SLOTS, NONE, SERVER_SLOTS, STARTS

_REASONS: tuple[Reason, ...] = ("drain", "balance")


class UsageMonitor:
    """Follows the master's slots, and reads the hardware whenever an activity starts or stops."""

    def __init__(self, datacenter: DataCenter, masters: Masters) -> None:
        self._datacenter = datacenter
        self._sim = datacenter.sim
        self._masters = masters
        self._meter = CopyMeter()
        # The activities in progress since ``_since_ns``, each with the limit for which its copies wait.
        self._waits: dict[str, int] = {}
        self._since_ns = 0
        self._waited_ns: defaultdict[str, Counter[int]] = defaultdict(Counter)
        self._absences = {
            activity: Absences(datacenter, partial(self._measure_active_ns, activity))
            for activity in ("repair", *_REASONS)
        }
        self._sim.final_probes.append(self._emit)

    def _measure_active_ns(self, activity: str) -> int:
        ended_ns = self._waited_ns[activity].total() if activity in self._waited_ns else 0
        return ended_ns + (self._sim.now - self._since_ns if activity in self._waits else 0)

    def update(self) -> None:
        """Record the present state. Call after each master decision and when a term starts or ends."""
        if self._sim.facts.wants(CopyUsage):
            self._set_waits(dict(self._list_waits()))

    def _list_waits(self) -> Iterator[tuple[str, int]]:
        if (core := self._masters.core) is None:
            return
        running, waits_for = core.get_repair_state()
        if running or waits_for == STARTS:
            yield "repair", waits_for
        planner = core.context.repair
        for reason in _REASONS:
            is_running = core.moves.count(reason) > 0
            has_no_starts = reason == "drain" and (planner.slots.starts.blocked_until_ns or 0) > self._sim.now
            if has_no_starts and (is_running or reason in self._waits):
                yield reason, STARTS
            elif not is_running:
                continue
            elif isinstance(planner, BackfillScheduler):
                yield reason, planner.awaited_slots
            elif core.moves.is_full(reason):
                yield reason, CLUSTER_SLOTS
            else:
                yield reason, SERVER_SLOTS if core.moves.has_full_server(reason) else NONE

    def _set_waits(self, waits: dict[str, int]) -> None:
        for activity, limit in self._waits.items():
            self._waited_ns[activity][limit] += self._sim.now - self._since_ns
        if waits.keys() != self._waits.keys():
            active_ns = {activity: waited_ns.total() for activity, waited_ns in self._waited_ns.items()}
            disks = [disk for machine in self._datacenter.machines for disk in machine.disks]
            self._meter.sample(
                measure_link_busy_s(self._datacenter),
                self._sim.now,
                active_ns,
                copy_commit_s=sum(disk.bulk_commit_ns for disk in disks) / SECOND,
                client_commit_s=sum(disk.queue.commit_ns for disk in disks) / SECOND,
            )
        self._waits = waits
        self._since_ns = self._sim.now

    def _emit(self) -> None:
        self._set_waits({})
        for activity, waited_ns in self._waited_ns.items():
            emit_copy_usage(
                self._datacenter, activity, waited_ns.total(), waited_ns, [self._meter], self._absences[activity]
            )
