"""Exports a simulated job as WfFormat 1.5 (WfCommons), using only the recorded facts.

Each task instance becomes a workflow task. It depends on every instance of the tasks that its own task depends on, as in
a shuffle. If that would create more than a million edges, each task becomes a single workflow task with its wall time.
Facts do not record data sizes, so the workflow has no files. Simulated time 0 is the Unix epoch.
"""

import json
import re
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import numpy as np

from feitian_sim.experiments.results.confinement import join_child, open_output_file
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import compute_natural_key
from feitian_sim.report.figures.run.jobs import (
    STARTED,
    ShownTask,
    find_most_eventful_job,
    read_reported_attempts,
    read_tasks,
)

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
    chosen = job or find_most_eventful_job(run)
    names = columns["job"].astype(str)
    if chosen is None or chosen not in names:
        known = ", ".join(sorted(np.unique(names).tolist(), key=compute_natural_key)[:10])
        raise ScenarioError(f"{folder} has no job {chosen!r} (jobs: {known}, ...)")
    return chosen, _build_document(chosen, run, data)


def write_job(folder: Path, job: str | None, path: Path | None) -> Path:
    """Write the document of a job; by default into the results folder, under the job's name."""
    name, document = export_job(folder, job)
    path = path or join_child(folder, f"{_sanitize_id(name)}.wfformat.json")
    with open_output_file(path) as file:
        file.write(f"{json.dumps(document, indent=1)}\n".encode())
    return path


def _build_document(job: str, run: Tables, data: RunData) -> dict[str, Any]:
    tasks = read_tasks(run, job)
    succeeded = _read_successful_attempts(run, job)
    edges = sum(
        task.instances * tasks[other].instances for task in tasks.values() for other in task.after if other in tasks
    )
    members = _build_instance_entries(tasks, succeeded) if edges <= _MAX_EDGES else _build_task_entries(tasks)
    ids = {name: [entry["id"] for entry in entries] for name, entries in members.items()}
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
        for name, entries in members.items()
        for entry in entries
    ]
    starts = [task.start_s for task in tasks.values()]
    ends = [task.end_s for task in tasks.values() if task.end_s == task.end_s]
    return {
        "name": job,
        "description": f"A job of the simulated scenario {data.name}, seed {data.seed}",
        "createdAt": _format_timestamp(0.0),
        "schemaVersion": VERSION,
        "runtimeSystem": {"name": "feitian-sim Fuxi", "version": str(data.manifest.get("version", "unknown"))},
        "workflow": {
            "specification": {"tasks": specification, "files": []},
            "execution": {
                "makespanInSeconds": max([*ends, *starts]) - min(starts),
                "executedAt": _format_timestamp(min(starts)),
                "tasks": [entry for entries in members.values() for entry in entries],
                "machines": _build_machine_entries(members, data),
            },
        },
    }


def _read_successful_attempts(run: Tables, job: str) -> dict[tuple[str, int], tuple[float, float, str]]:
    """Return the start time, end time and machine of each task instance that succeeded."""
    columns = read_reported_attempts(run, job)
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


def _build_instance_entries(
    tasks: Mapping[str, ShownTask], good: Mapping[tuple[str, int], tuple[float, float, str]]
) -> dict[str, list[dict[str, Any]]]:
    members: dict[str, list[dict[str, Any]]] = {}
    for name, task in tasks.items():
        for number in range(task.instances):
            reported = good.get((name, number))
            entry: dict[str, Any] = {"id": f"{_sanitize_id(name)}.{number}", "runtimeInSeconds": 0.0}
            if reported is not None:
                started_s, ended_s, machine = reported
                entry |= {
                    "runtimeInSeconds": ended_s - started_s,
                    "executedAt": _format_timestamp(started_s),
                    "machines": [_format_node_name(machine)],
                }
            members.setdefault(name, []).append(entry)
    return members


def _build_task_entries(tasks: Mapping[str, ShownTask]) -> dict[str, list[dict[str, Any]]]:
    return {
        name: [{"id": _sanitize_id(name), "runtimeInSeconds": task.took_s, "executedAt": _format_timestamp(task.start_s)}]
        for name, task in tasks.items()
    }


def _build_machine_entries(members: Mapping[str, list[dict[str, Any]]], data: RunData) -> list[dict[str, Any]]:
    used = {name for entries in members.values() for entry in entries for name in entry.get("machines", ())}
    cores = data.scenario.get("cluster", {}).get("machine", {}).get("cores")
    cpu = {"cpu": {"coreCount": cores}} if isinstance(cores, int) else {}
    return [{"nodeName": name, "system": "linux", **cpu} for name in sorted(used, key=compute_natural_key)] or [
        {"nodeName": "fuxi"}
    ]


def _sanitize_id(name: str) -> str:
    """An id with only the characters that the schema allows."""
    return re.sub(r"[^0-9a-zA-Z_.#-]", "_", name)


def _format_node_name(machine: str) -> str:
    return machine.replace("/", "-")


def _format_timestamp(seconds: float) -> str:
    return (_EPOCH + timedelta(microseconds=round(seconds * 1e6))).isoformat()
