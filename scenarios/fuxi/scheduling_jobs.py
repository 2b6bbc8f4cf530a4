"""Random jobs for ``scheduling-policies.yaml``: most are small, and the few large ones have much of the work.

The numbers are assumptions. They are not fitted to a trace.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from feitian_sim.fuxi.job.program import JobView
from feitian_sim.kernel.portable_math import exp, log

#: Half of the jobs are limited by cores, and half by memory.
_WORKERS = ({"cpu": 4, "memory": "8GB"}, {"cpu": 2, "memory": "12GB"})


@dataclass
class RandomDag:
    """Jobs of 1 to ``max_tasks`` tasks, each of which depends on one or two earlier ones.

    The instances of the first task follow a Pareto distribution with shape 1, and the others have 10 to 100 % as many.
    All instances of a task take the same time, which is log-uniform. With the defaults, a job has on average 265
    instances and 47,000 core-seconds of work.
    """

    max_tasks: int = 5
    min_instances: int = 20
    max_instances: int = 4000
    min_time_s: float = 10
    max_time_s: float = 180

    def describe(self, job: JobView) -> Mapping[str, Any]:
        """Draw one job."""
        draws = job.draws
        width = min(self.max_instances, self.min_instances / (1 - draws.uniform()))
        resources = draws.choice(_WORKERS)
        tasks = {}
        for number in range(1 + draws.integer(self.max_tasks)):
            share = 0.1 + 0.9 * draws.uniform() if number else 1
            time_s = self.min_time_s * exp(draws.uniform() * log(self.max_time_s / self.min_time_s))
            parents = sorted({f"t{draws.integer(number)}" for _ in range(min(2, number))})
            instances = max(1, round(width * share))
            tasks[f"t{number}"] = {
                "instances": instances,
                "time": f"{time_s:.3f}s",
                "after": parents,
                "resources": resources,
            }
        return {"name": "dag", "tasks": tasks}
