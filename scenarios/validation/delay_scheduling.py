"""Jobs for ``delay-scheduling.yaml``: a background that frees its machines one at a time, and scans of one file each."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from feitian_sim.fuxi.job.program import JobView

#: Each machine has one slot.
_SLOT = {"cpu": 0.1, "memory": "100MB", "virtual": {"slot": 1}}


@dataclass
class Background:
    """Many tasks of one instance each: a worker that has ended its instance has nothing more to do, and ends."""

    tasks: int = 200
    mean: str = "4s"

    def describe(self, job: JobView) -> Mapping[str, Any]:
        """All tasks are alike, and wait for nothing."""
        task = {"instances": 1, "time": {"kind": "exponential", "mean": self.mean}, "resources": _SLOT}
        return {"tasks": {f"t{number}": task for number in range(self.tasks)}}


@dataclass
class Scan:
    """A job of high priority that reads one file, another one each time."""

    mean: str = "4s"

    def describe(self, job: JobView) -> Mapping[str, Any]:
        """One instance for each chunk."""
        time = {"kind": "exponential", "mean": self.mean}
        files = f"/dataset/{job.number:09d}"
        return {"priority": 5, "tasks": {"scan": {"input": {"files": files}, "time": time, "resources": _SLOT}}}
