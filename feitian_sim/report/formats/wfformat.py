"""Exports a simulated job as WfFormat 1.5 (WfCommons), using only the recorded facts.

Each task instance becomes a workflow task. It depends on every instance of the tasks that its own task depends on, as in
a shuffle. If that would create more than a million edges, each task becomes a single workflow task with its wall time.
Facts do not record data sizes, so the workflow has no files. Simulated time 0 is the Unix epoch.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import numpy as np

from feitian_sim.experiments.results.confinement import child, output_file
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import natural_order
from feitian_sim.report.figures.run.jobs import STARTED, ShownTask, attempts_of, most_eventful_job, tasks_of

VERSION = "1.5"
_MAX_EDGES = 1_000_000
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


def export_job(folder: Path, job: str | None = None) -> tuple[str, dict[str, Any]]:
    """Return the name and the WfFormat document of a job of run 0.

    The default is the job with the most failed and backup attempts. Raises ScenarioError if there is no such job.
    """
    data = RunData(folder)
    run = data.runs[0] if data.runs else None
    columns = run.columns(STARTED) if run is not None else {}
    if run is None or not columns:
        raise ScenarioError(f"{folder} has no jobs: there is no fuxi.task_started")
    chosen = job or most_eventful_job(run)
    names = columns["job"].astype(str)
    if chosen is None or chosen not in names:
        known = ", ".join(sorted(np.unique(names).tolist(), key=natural_order)[:10])
        raise ScenarioError(f"{folder} has no job {chosen!r} (jobs: {known}, ...)")
    return chosen, _document(chosen, run, data)


def write_job(folder: Path, job: str | None, path: Path | None) -> Path:
    """Write the document of a job; by default into the results folder, under the job's name."""
    name, document = export_job(folder, job)
    path = path or child(folder, f"{_id(name)}.wfformat.json")
    with output_file(path) as file:
        file.write(f"{json.dumps(document, indent=1)}\n".encode())
    return path


def _document(job: str, run: Tables, data: RunData) -> dict[str, Any]:
    tasks = tasks_of(run, job)
    good = _good_attempts(run, job)
    edges = sum(
        task.instances * tasks[other].instances for task in tasks.values() for other in task.after if other in tasks
    )
    members = _instances(tasks, good) if edges <= _MAX_EDGES else _whole_tasks(tasks)
    ids = {name: [entry["id"] for entry in ones] for name, ones in members.items()}
    children: dict[str, list[str]] = {}
    for name, task in tasks.items():
        for other in task.after:
            children.setdefault(other, []).extend(ids[name])
    specification = [
        {
            "name": entry["id"],
            "id": entry["id"],
            "parents": [parent for other in tasks[name].after for parent in ids.get(other, ())],
            "children": children.get(name, []),
        }
        for name, ones in members.items()
        for entry in ones
    ]
    starts = [task.start_s for task in tasks.values()]
    ends = [task.end_s for task in tasks.values() if task.end_s == task.end_s]
    return {
        "name": job,
        "description": f"A job of the simulated scenario {data.name}, seed {data.seed}",
        "createdAt": _instant(0.0),
        "schemaVersion": VERSION,
        "runtimeSystem": {"name": "feitian-sim Fuxi", "version": str(data.manifest.get("version", "unknown"))},
        "workflow": {
            "specification": {"tasks": specification, "files": []},
            "execution": {
                "makespanInSeconds": max([*ends, *starts]) - min(starts),
                "executedAt": _instant(min(starts)),
                "tasks": [entry for ones in members.values() for entry in ones],
                "machines": _machines(members, data),
            },
        },
    }


def _good_attempts(run: Tables, job: str) -> dict[tuple[str, int], tuple[float, float, str]]:
    """Return the start time, end time and machine of each task instance that succeeded."""
    columns = attempts_of(run, job)
    if not columns:
        return {}
    rows = zip(
        *(columns[name].tolist() for name in ("task", "instance", "started_s", "time_s", "machine", "ok")), strict=True
    )
    return {
        (str(task), int(instance)): (started, ended, str(machine))
        for task, instance, started, ended, machine, ok in rows
        if ok
    }


def _instances(
    tasks: Mapping[str, ShownTask], good: Mapping[tuple[str, int], tuple[float, float, str]]
) -> dict[str, list[dict[str, Any]]]:
    members: dict[str, list[dict[str, Any]]] = {}
    for name, task in tasks.items():
        for number in range(task.instances):
            reported = good.get((name, number))
            entry: dict[str, Any] = {"id": f"{_id(name)}.{number}", "runtimeInSeconds": 0.0}
            if reported is not None:
                started_s, ended_s, machine = reported
                entry |= {
                    "runtimeInSeconds": ended_s - started_s,
                    "executedAt": _instant(started_s),
                    "machines": [_node(machine)],
                }
            members.setdefault(name, []).append(entry)
    return members


def _whole_tasks(tasks: Mapping[str, ShownTask]) -> dict[str, list[dict[str, Any]]]:
    return {
        name: [{"id": _id(name), "runtimeInSeconds": task.took_s, "executedAt": _instant(task.start_s)}]
        for name, task in tasks.items()
    }


def _machines(members: Mapping[str, list[dict[str, Any]]], data: RunData) -> list[dict[str, Any]]:
    used = {name for ones in members.values() for entry in ones for name in entry.get("machines", ())}
    cores = data.scenario.get("cluster", {}).get("machine", {}).get("cores")
    cpu = {"cpu": {"coreCount": cores}} if isinstance(cores, int) else {}
    return [{"nodeName": name, "system": "linux", **cpu} for name in sorted(used, key=natural_order)] or [
        {"nodeName": "fuxi"}
    ]


def _id(name: str) -> str:
    """An id with only the characters that the schema allows."""
    return re.sub(r"[^0-9a-zA-Z_.#-]", "_", name)


def _node(machine: str) -> str:
    return machine.replace("/", "-")


def _instant(seconds: float) -> str:
    return (_EPOCH + timedelta(microseconds=round(seconds * 1e6))).isoformat()
