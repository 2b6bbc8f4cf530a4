"""Data of one job for figures: its tasks, edges and attempts, and the choice of the job to show."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import numpy as np
lazy import networkx as nx

from feitian_sim.kernel.measures.columns import is_among, peek
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.tables import Column

STARTED, ENDED, ATTEMPTS = "fuxi.task_started", "fuxi.task_ended", "fuxi.instance_ended"
OPEN = "fuxi.instance_open"
_ABANDONED = "fuxi.instance_abandoned"
_PLANNED = "fuxi.task_planned"
#: The facts with which a machine goes down, and comes up again.
_MACHINE_OUTAGES = (
    ("hardware.machine_crashed", "hardware.machine_restarted"),
    ("hardware.machine_switched_off", "hardware.machine_switched_on"),
)
#: A figure of a job with more attempts than this is a grey area, so smaller jobs are preferred.
_READABLE = 5000


@dataclass(frozen=True, slots=True)
class ShownTask:
    """One task of a job as it ran; ``end_s`` is NaN if the task had not ended."""

    name: str
    instances: int
    after: tuple[str, ...]
    start_s: float
    end_s: float

    @property
    def has_ended(self) -> bool:
        """Whether all instances of the task had ended by the end of the run."""
        return self.end_s == self.end_s

    @property
    def took_s(self) -> float:
        """The task's duration, or 0 if the task had not ended."""
        return self.end_s - self.start_s if self.has_ended else 0.0


def read_tasks(run: Tables, job: str) -> dict[str, ShownTask]:
    """The tasks of a job that were started, by name, in the order of their start."""
    started, ended = _select_job_rows(run, STARTED, job), _select_job_rows(run, ENDED, job)
    ends = dict(zip(_read_texts(ended, "task"), ended["time_s"].tolist(), strict=True)) if ended else {}
    tasks: dict[str, ShownTask] = {}
    rows = (
        _read_texts(started, "task"),
        started["instances"].tolist(),
        _read_texts(started, "after"),
        started["time_s"].tolist(),
    )
    for name, instances, after, time_s in zip(*rows, strict=True):
        # After a failover a task is started again: the first start counts.
        if name not in tasks:
            others = tuple(other for other in after.split(",") if other)
            tasks[name] = ShownTask(name, int(instances), others, float(time_s), float(ends.get(name, np.nan)))
    return tasks


def read_reported_attempts(run: Tables, job: str) -> dict[str, Column]:
    """Return the attempts of the job's task instances whose end a JobMaster saw, each once."""
    ended = _select_job_rows(run, ATTEMPTS, job)
    return _expand_attempts({name: column[~ended["is_repeat"]] for name, column in ended.items()})


def read_all_attempts(run: Tables, job: str) -> dict[str, Column]:
    """Return all task attempts of the job; ``is_open`` marks those still running when the run ended.

    An attempt ends when its machine or its worker dies, although its JobMaster learns of that later.
    """
    abandoned = _expand_attempts(_select_job_rows(run, _ABANDONED, job))
    if abandoned:
        abandoned |= {"time_s": abandoned["ended_s"], "ok": np.zeros_like(abandoned["backup"])}
    unfinished = _expand_attempts(_select_job_rows(run, OPEN, job))
    count = len(unfinished["time_s"]) if unfinished else 0
    if unfinished:
        unfinished = unfinished | {"ok": np.zeros(count, dtype=np.bool_), "reason": np.full(count, "", dtype=object)}
    parts = [part for part in (read_reported_attempts(run, job), abandoned, unfinished) if part]
    names = ("time_s", "task", "instance", "attempt", "machine", "started_s", "ok", "backup", "reason")
    attempts = {name: np.concatenate([part[name] for part in parts]) for name in names}
    attempts["is_open"] = np.arange(len(attempts["time_s"])) >= len(attempts["time_s"]) - count
    _end_with_machines(run, attempts)
    _end_with_workers(run, job, attempts)
    return attempts


def _end_with_machines(run: Tables, attempts: dict[str, Column]) -> None:
    """End each unsuccessful attempt when its machine went down, or at its start if the machine was down by then."""
    for down_kind, up_kind in _MACHINE_OUTAGES:
        up_s = run.read_column(up_kind, "time_s")
        up_machines = run.read_column(up_kind, "machine")
        for machine, down_s in zip(
            run.read_column(down_kind, "machine"), run.read_column(down_kind, "time_s"), strict=True
        ):
            back_s = up_s[(up_machines == machine) & (up_s >= down_s)].min(initial=np.inf)
            is_hit = (attempts["machine"] == machine) & (attempts["started_s"] < back_s)
            _end_attempts(attempts, is_hit, down_s, "machine lost")


def _end_with_workers(run: Tables, job: str, attempts: dict[str, Column]) -> None:
    is_own = run.read_column(_PLANNED, "app") == job
    task_names = dict(
        zip(run.read_column(_PLANNED, "number")[is_own], run.read_column(_PLANNED, "task")[is_own], strict=True)
    )
    deaths = (run.read_column("fuxi.work_interrupted", name) for name in ("app", "piece", "machine", "time_s"))
    for app, piece, machine, death_s in zip(*deaths, strict=True):
        if app == job:
            task_number, instance, attempt = map(int, piece.split("/"))
            is_hit = (attempts["instance"] == instance) & (attempts["attempt"] == attempt)
            is_hit &= attempts["task"] == task_names.get(task_number)
            is_hit &= (attempts["machine"] == machine) & (attempts["started_s"] <= death_s)
            _end_attempts(attempts, is_hit, death_s, "worker lost")


def _end_attempts(attempts: dict[str, Column], is_hit: Column, time_s: float, reason: str) -> None:
    """End the chosen attempts that seem to last beyond ``time_s`` without success."""
    is_cut = is_hit & ~attempts["ok"].astype(bool) & (attempts["time_s"] > time_s)
    attempts["time_s"] = np.where(is_cut, np.maximum(attempts["started_s"], time_s), attempts["time_s"])
    attempts["reason"] = np.where(is_cut, reason, attempts["reason"].astype(object))
    attempts["is_open"] = attempts["is_open"] & ~is_cut


def find_most_eventful_job(run: Tables) -> str | None:
    """Return the job with the most failed and backup attempts, preferring jobs small enough to draw legibly.

    Ties go to the job with the most attempts.
    """
    columns = run.columns(ATTEMPTS)
    if not columns:
        open_jobs = run.read_column(OPEN, "job").astype(str)
        return str(open_jobs[0]) if len(open_jobs) else None
    names, where = np.unique(columns["job"].astype(str), return_inverse=True)
    counts = np.bincount(where, weights=columns.get("count"))
    eventful = np.bincount(where, weights=~columns["ok"].astype(bool) | columns["backup"].astype(bool))
    readable = counts <= _READABLE
    order = np.lexsort((names, -counts, -eventful, ~readable))
    return str(names[order[0]])


def build_task_graph(tasks: Mapping[str, ShownTask]) -> nx.DiGraph[str]:
    """The graph of the tasks, with edges from each task to those that depend on it."""
    graph: nx.DiGraph[str] = nx.DiGraph()
    graph.add_nodes_from(tasks)
    graph.add_edges_from((other, task.name) for task in tasks.values() for other in task.after if other in tasks)
    return graph


def find_critical_path(after: Mapping[str, Sequence[str]], took_s: Mapping[str, float]) -> tuple[float, list[str]]:
    """The length of the critical path and its tasks, with a given duration for each task."""
    graph: nx.DiGraph[str] = nx.DiGraph()
    graph.add_nodes_from(after)
    graph.add_edges_from((other, name) for name, others in after.items() for other in others if other in after)
    until: dict[str, float] = {}
    before: dict[str, str | None] = {}
    for name in nx.topological_sort(graph):
        last = max(graph.predecessors(name), key=lambda other: until[other], default=None)
        before[name] = last
        until[name] = took_s[name] + (until[last] if last is not None else 0.0)
    if not until:
        return 0.0, []
    path = [max(until, key=lambda other: until[other])]
    length_s = until[path[0]]
    while (earlier := before[path[-1]]) is not None:
        path.append(earlier)
    return length_s, path[::-1]


def _select_job_rows(run: Tables, kind: str, job: str) -> dict[str, Column]:
    columns = run.columns(kind)
    if not columns:
        return {}
    chosen = is_among(peek(columns, "job"), (job,))
    return {name: values[chosen] for name, values in columns.items()}


def _expand_attempts(attempts: dict[str, Column]) -> dict[str, Column]:
    """Return a row for each attempt, where a row of the batched model stands for ``count`` of them."""
    counts = attempts.pop("count", None)
    if counts is None or not (counts > 1).any():
        return attempts
    rows = {name: np.repeat(column, counts) for name, column in attempts.items()}
    return rows | {"instance": rows["instance"] + np.arange(counts.sum()) - np.repeat(np.cumsum(counts) - counts, counts)}


def _read_texts(columns: Mapping[str, Column], name: str) -> list[str]:
    return [str(value) for value in columns[name].tolist()] if columns else []
