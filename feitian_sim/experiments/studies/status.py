"""Finds the folder of a study, finished or not, and reads its status without changing it."""

import fnmatch
import json
import os
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from feitian_sim.experiments.results.confinement import check_tree
from feitian_sim.experiments.results.lock import is_held
from feitian_sim.experiments.results.manifest import PLAN, SCHEMA_VERSION
from feitian_sim.experiments.results.origin import check_format
from feitian_sim.experiments.results.ownership import read_cost
from feitian_sim.experiments.results.store import StagedFolder
from feitian_sim.experiments.runs.run_folder import list_run_folders
from feitian_sim.experiments.studies.request import read_plan, read_plan_entry
from feitian_sim.kernel import EnvironmentFailure


@dataclass(frozen=True, slots=True)
class Status:
    """Progress of a study; ``state`` is running, stopped, incomplete, failed or finished.

    ``runs`` counts the tasks that are known so far: a search may add more. A durability assessment is one task.
    """

    name: str
    state: str
    points: int
    runs: int
    finished: int
    failed: int
    cpu_seconds: float
    left_cpu_seconds: float | None
    directory: Path

    def dump(self) -> dict[str, Any]:
        """The status for a JSON document."""
        return {"schema_version": SCHEMA_VERSION, **asdict(self), "directory": str(self.directory)}


def locate_study(directory: Path) -> Path:
    """Return a study's current folder: the partial, the interrupted or the final one. Raises EnvironmentFailure."""
    # The user may name a link to the folder; the names that are derived from it must not be links.
    directory = Path(os.path.realpath(directory)) if directory.is_symlink() else directory.absolute()
    name = StagedFolder.derive_final_name(directory)
    staged = StagedFolder(directory.with_name(name))
    named_study = read_plan_entry(check_tree(directory), "study")
    for present in (staged.path, staged.interrupted, staged.final):
        # Folders can be renamed, so one with a related name may hold another study.
        if present.is_dir() and (not directory.is_dir() or read_plan_entry(check_tree(present), "study") == named_study):
            return check_format(check_tree(present))
    # A shell finds no match for results/NAME-*-sweep while the result is incomplete, and passes the pattern unchanged.
    matching = fnmatch.filter(list_stopped_studies(directory.parent), name)
    if len(matching) > 1:
        raise EnvironmentFailure(f"{directory}: several were stopped: name one of them: {', '.join(matching)}")
    if matching:
        return locate_study(directory.with_name(matching[0]))
    raise EnvironmentFailure(f"{directory}: there is no such results folder, and no stopped study of that name")


def list_stopped_studies(root: Path) -> list[str]:
    """Names of the studies under ``root`` that were killed or interrupted."""
    plans = (path for pattern in (".*.partial", "*.interrupted") for path in root.glob(f"{pattern}/{PLAN}"))
    return sorted({StagedFolder.derive_final_name(path.parent) for path in plans})


def read_status(directory: Path) -> Status:
    """Return the status of the study for ``directory``. Raises EnvironmentFailure if there is no such study."""
    folder = locate_study(directory)
    plan = read_plan(folder)
    spent_s = [float(read_cost(run).get("cpu_seconds", 0)) for run in list_run_folders(folder / "runs")]
    try:
        manifest = json.loads((folder / "manifest.json").read_text(encoding="utf-8"))
    except OSError, ValueError:
        manifest = {"status": "interrupted"}
    if not folder.is_dir():
        # The study has finished meanwhile, and its folder has its final name.
        return read_status(directory)
    runs = max(int(plan.get("runs_in_all", len(plan["points"]) * int(plan["runs_of_each"]))), len(spent_s))
    is_running = is_held(folder.parent / f".{StagedFolder.derive_final_name(folder)}.lock")
    return Status(
        name=plan["name"],
        state="running" if is_running else str(manifest["status"]).replace("interrupted", "stopped"),
        points=len(plan["points"]),
        runs=runs,
        finished=len(spent_s),
        failed=len(manifest.get("failures", ())),
        cpu_seconds=round(sum(spent_s), 3),
        left_cpu_seconds=round((runs - len(spent_s)) * sum(spent_s) / len(spent_s), 3) if spent_s else None,
        directory=folder,
    )
