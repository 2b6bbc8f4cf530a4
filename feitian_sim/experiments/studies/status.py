"""Status of a sweep or a comparison, read from its folder without changing it."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from feitian_sim.experiments.results.confinement import folders_with
from feitian_sim.experiments.results.lock import is_held
from feitian_sim.experiments.results.manifest import SCHEMA_VERSION
from feitian_sim.experiments.runs.run_folder import ASSESSMENT, finished_runs, read_assessment, read_record
from feitian_sim.experiments.studies.study import read_plan
from feitian_sim.experiments.studies.sweep import unfinished


@dataclass(frozen=True, slots=True)
class Status:
    """Progress of a sweep or comparison; ``state`` is running, stopped, incomplete or finished."""

    name: str
    state: str
    points: int
    runs: int
    finished: int
    failed: int
    cpu_seconds: float
    left_cpu_seconds: float | None
    directory: Path

    def document(self) -> dict[str, Any]:
        """The status for a JSON document."""
        return {"schema_version": SCHEMA_VERSION, **asdict(self), "directory": str(self.directory)}


def status_of(directory: Path) -> Status:
    """Return the status of the study for ``directory``, also if it is still partial or was interrupted.

    Raises EnvironmentFailure if there is no such study.
    """
    root, name, present = unfinished(directory)
    plan = read_plan(present)
    if plan["kind"] in ("durability", "plan"):
        # An assessment with all its runs is one unit of work, and a search does not know how many it will need.
        plan["runs_of_each"] = 1
    found = [read_assessment(folder) for folder in folders_with(present / "runs", ASSESSMENT)]
    spent_s = [document["cpu_seconds"] for document in found if document is not None]
    spent_s += [record.cpu_seconds for record in map(read_record, finished_runs(present)) if record is not None]
    if not present.is_dir():
        # The study has finished meanwhile, and its folder has its final name.
        return status_of(directory)
    runs = max(int(plan.get("runs_in_all", len(plan["points"]) * int(plan["runs_of_each"]))), len(spent_s))
    left = runs - len(spent_s)
    pace_s = sum(spent_s) / len(spent_s) if spent_s else None
    return Status(
        name=plan["name"],
        state="running" if is_held(root / f".{name}.lock") else _state(present),
        points=len(plan["points"]),
        runs=runs,
        finished=len(spent_s),
        failed=_failed(present / ("durability.json" if plan["kind"] == "durability" else "summary.json")),
        cpu_seconds=round(sum(spent_s), 3),
        left_cpu_seconds=None if pace_s is None or plan["kind"] == "plan" else round(left * pace_s, 3),
        directory=present,
    )


def _state(folder: Path) -> str:
    try:
        status = json.loads((folder / "manifest.json").read_text(encoding="utf-8"))["status"]
    except (OSError, ValueError, KeyError):
        return "stopped"
    return "stopped" if status == "interrupted" else str(status)


def _failed(file: Path) -> int:
    try:
        return len(json.loads(file.read_text(encoding="utf-8"))["failed"])
    except (OSError, ValueError, KeyError):
        return 0
