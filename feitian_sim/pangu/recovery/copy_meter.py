"""Measures the utilisation of disks and links while repairs or moves are in progress, in both models."""

from collections.abc import Mapping, Sequence
from functools import reduce

import numpy as np

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.absences import Absences
from feitian_sim.hardware.utilization import summarize_links
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import Floats
from feitian_sim.pangu.facts.moves import CommitTime, CopyUsage
from feitian_sim.pangu.recovery.repair_limits import CLUSTER_SLOTS, LIMITS, SERVER_SLOTS, STARTS

#: The limits for which copies wait while others are in progress.
QUEUES = (CLUSTER_SLOTS, SERVER_SLOTS, STARTS)


class CopyMeter:
    """Sums the busy time of each link over the time in which each activity (repair, drain, balance) is in progress."""

    def __init__(self) -> None:
        #: By activity: float64[links].
        self.busy_s: dict[str, Floats] = {}
        #: By activity: the seconds of the disks' commits for copies and for clients.
        self.commits_s: dict[str, Floats] = {}
        self._total_s: Floats = np.zeros(0)
        self._total_commits_s: Floats = np.zeros(2)
        self._clock_ns = 0
        self._active_ns: Mapping[str, int] = {}

    def sample(
        self,
        total_s: Floats,
        clock_ns: int,
        active_ns: Mapping[str, int],
        *,
        copy_commit_s: float = 0.0,
        client_commit_s: float = 0.0,
    ) -> None:
        """Take a reading of the links' busy seconds, the activities' times and the commits, all from the run's start.

        An activity that was in progress for a part of the time since the last reading gets that part of the work.
        """
        if clock_ns <= self._clock_ns:
            return
        commits_s = np.array([copy_commit_s, client_commit_s])
        for activity, time_ns in active_ns.items():
            ratio = min(1.0, (time_ns - self._active_ns.get(activity, 0)) / (clock_ns - self._clock_ns))
            if ratio > 0:
                work_s = ratio * _add(total_s, -self._total_s)
                self.busy_s[activity] = _add(work_s, self.busy_s.get(activity, np.zeros(0)))
                more_s = ratio * (commits_s - self._total_commits_s)
                self.commits_s[activity] = more_s + self.commits_s.get(activity, 0.0)
        self._total_s = total_s
        self._total_commits_s = commits_s
        self._clock_ns = clock_ns
        self._active_ns = dict(active_ns)


def _add(first: Floats, second: Floats) -> Floats:
    """Add two values for each link. Links can be created during a run, so either may lack the last ones."""
    total = np.zeros(max(len(first), len(second)))
    total[: len(first)] = first
    total[: len(second)] += second
    return total


def emit_copy_usage(
    datacenter: DataCenter,
    activity: str,
    active_ns: int,
    waited_ns: Mapping[int, int],
    meters: Sequence[CopyMeter],
    absences: Absences,
) -> None:
    """Emit what an activity has used. ``waited_ns``: by each of ``QUEUES``. The ``meters`` cover different traffic.

    The clock of ``absences`` is the time for which the activity has been in progress.
    """
    if not active_ns:
        return
    for limit in QUEUES:
        ratio = waited_ns.get(limit, 0) / active_ns
        datacenter.sim.emit(CopyUsage(activity, LIMITS[limit].name, ratio, ratio))
    if parts_s := [meter.busy_s[activity] for meter in meters if activity in meter.busy_s]:
        # Work is counted when it is queued, so some of it is served after the measurement.
        ratios = (reduce(_add, parts_s) * SECOND / active_ns).clip(0.0, 1.0)
        absent_ratios = {name: absent_ns / active_ns for name, absent_ns in absences.measure_ns(active_ns).items()}
        for resource_type, mean_ratio, busiest_ratio in summarize_links(datacenter, ratios, absent_ratios):
            datacenter.sim.emit(CopyUsage(activity, resource_type, mean_ratio, busiest_ratio))
        copies_s, clients_s = reduce(_add, (meter.commits_s[activity] for meter in meters if activity in meter.commits_s))
        if copies_s or clients_s:
            disks = (disk for machine in datacenter.machines for disk in machine.disks)
            disk_count = sum(1 - absent_ratios.get(disk.name, 0.0) for disk in disks)
            ratio = float(copies_s + clients_s) * SECOND / active_ns / max(1.0, disk_count)
            datacenter.sim.emit(CommitTime(activity, copies_ns=round(copies_s * SECOND), mean_ratio=min(1.0, ratio)))
