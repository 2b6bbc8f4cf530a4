"""The ``critical-path`` fairness policy: the task with the longest path to its job's end goes first."""

import math
from typing import ClassVar, Literal

from feitian_sim.fuxi.scheduler.fairness.policy import Among, FairnessPolicy, Party


class CriticalPathFairness(FairnessPolicy):
    """Highest level first (HLFET: Adam, Chandy and Dickson, CACM 1974), over the tasks of all jobs.

    It aims at a short makespan. Short jobs wait for long ones, so the mean completion time is high. Services go first.
    """

    kind: Literal["critical-path"] = "critical-path"
    compares: ClassVar[Among] = "task"
    uses_run_times: ClassVar[bool] = True

    def key(self, party: Party) -> float:
        """The negated length of the longest remaining path from the task; for a master, from any task of its job."""
        if party.job is None:
            return -math.inf
        return -(max(party.job.paths_s) if party.task is None else party.job.paths_s[party.task])
