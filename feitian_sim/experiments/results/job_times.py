"""Where the time of a run's jobs went, by template and task (``docs/how-to/run-jobs.md`` has the rules)."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple

import numpy as np

from feitian_sim.kernel.measures.metric import Floats, Tables
lazy from feitian_sim.fuxi.job.metrics import list_open_jobs, measure_completions, read_submissions

PHASES = ("wait", "start", "read", "shuffle", "compute", "write", "other")
_WAIT = PHASES.index("wait")
_START = PHASES.index("start")
#: The names of the parts of a job that are not tasks.
WHOLE_JOB = "(whole job)"
MASTER = "(JobMaster)"

Outcome = Literal["succeeded", "failed", "unfinished"]


class Template(NamedTuple):
    """What like jobs are made from: a job or a statement of a load. The jobs of a trace have an empty ``name``."""

    load: str
    name: str


@dataclass(frozen=True, slots=True)
class PartTimes:
    """A task, the start of the master or the whole job, as a mean over the jobs that have it."""

    name: str
    #: The seconds in each of :data:`PHASES`.
    phases_s: Sequence[float]
    #: Of a task: its successful attempts, and the most workers that were busy at once.
    instances: float | None = None
    workers: float | None = None

    @property
    def total_s(self) -> float:
        """The elapsed time."""
        return sum(self.phases_s)


@dataclass(frozen=True, slots=True, kw_only=True)
class JobTimes:
    """The jobs of one template that had the same outcome."""

    template: Template
    outcome: Outcome
    count: int
    whole: PartTimes
    #: The start of the master, and then the tasks in the order of their start. Empty for a trace.
    parts: Sequence[PartTimes]


@dataclass(frozen=True, slots=True, kw_only=True)
class JobDurations:
    """The sample behind ``fuxi.job_completion_s``: seconds since the submission by the client, by the name of the job."""

    #: Until the end of each job that succeeded after the warm-up.
    succeeded_s: dict[str, float]
    #: Until the end of the run.
    unfinished_s: dict[str, float]


def measure_job_durations(tables: Tables) -> JobDurations:
    """Return the duration of each job that succeeded after the warm-up, and the age of each unfinished job."""
    # A run without jobs does not import Fuxi.
    if not tables.count("fuxi.job_sent") and not tables.count("fuxi.app_submitted"):
        return JobDurations(succeeded_s={}, unfinished_s={})
    ages_s = {job: tables.duration_s - submitted_s for job, submitted_s in list_open_jobs(tables).items()}
    return JobDurations(succeeded_s=measure_completions(tables), unfinished_s=ages_s)


def measure_job_times(tables: Tables) -> list[JobTimes]:
    """Return the times of the jobs that had not ended in the warm-up; the group with the most time in all is first."""
    templates = read_templates(tables)
    if not templates:
        return []
    facts = _JobFacts(tables)
    succeeded = tables.lookup("fuxi.app_ended", "app", "ok")
    groups: defaultdict[tuple[Template, Outcome], list[str]] = defaultdict(list)
    for job in facts.submitted_s:
        if job in templates and facts.get_end_s(job) >= tables.warmup_s:
            outcome: Outcome = "unfinished" if job not in succeeded else "succeeded" if succeeded[job] else "failed"
            groups[templates[job], outcome].append(job)
    times = [facts.measure_group(template, outcome, jobs) for (template, outcome), jobs in groups.items()]
    return sorted(times, key=lambda group: -group.count * group.whole.total_s)


def read_templates(tables: Tables) -> dict[str, Template]:
    """Return the template of each job of a load."""
    sent = (tables.read_column("fuxi.job_sent", name).tolist() for name in ("job", "load", "template"))
    templates = {job: Template(load, name) for job, load, name in zip(*sent, strict=True) if load}
    if "job" in tables.columns("odps.query_started"):
        jobs = tables.lookup("odps.query_started", "query", "job")
        sent = (tables.read_column("odps.statement_sent", name).tolist() for name in ("query", "load", "name"))
        templates |= {jobs[query]: Template(load, name) for query, load, name in zip(*sent, strict=True) if query in jobs}
    return templates


class _JobFacts:
    """The facts about the times of jobs. A *period* is the index of a row of ``fuxi.task_phases``."""

    def __init__(self, tables: Tables) -> None:
        self._duration_s = tables.duration_s
        self.submitted_s = read_submissions(tables)
        self._placed_s = _find_first_s(tables, "fuxi.master_placed", "app")
        self._started_s = _find_first_s(tables, "fuxi.job_started", "job")
        self._ended_s = _find_first_s(tables, "fuxi.app_ended", "app")
        kind = "fuxi.task_phases"
        self._phases_s = np.column_stack([tables.read_column(kind, f"{phase}_s") for phase in PHASES])
        self._since_s: list[float] = tables.read_column(kind, "since_s").tolist()
        self._until_s: list[float] = tables.read_column(kind, "time_s").tolist()
        self._tasks = tables.read_column(kind, "task")
        self._instances = tables.read_column(kind, "instances")
        self._workers = tables.read_column(kind, "workers")
        # By job, in the order of their start; of those that start together, the longest is first.
        self._periods: defaultdict[str, list[int]] = defaultdict(list)
        jobs = tables.read_column(kind, "job").tolist()
        for period in np.lexsort((np.negative(self._until_s), self._since_s)).tolist():
            self._periods[jobs[period]].append(period)

    def get_end_s(self, job: str) -> float:
        """Return the end of a job, or else of the run."""
        return self._ended_s.get(job, self._duration_s)

    def measure_group(self, template: Template, outcome: Outcome, jobs: Sequence[str]) -> JobTimes:
        """Return the means over ``jobs``."""
        master_s = self._sum_master_s(jobs)
        weights = {period: weight for job in jobs for period, weight in self._weigh_periods(job)}
        whole_s = master_s + (self._phases_s[list(weights)].T * list(weights.values())).sum(axis=1)
        # Outside its tasks, a job waits for a new master or for its commit.
        whole_s[_WAIT] += max(0.0, sum(self.get_end_s(job) - self.submitted_s[job] for job in jobs) - whole_s.sum())
        master = PartTimes(MASTER, (master_s / len(jobs)).tolist())
        return JobTimes(
            template=template,
            outcome=outcome,
            count=len(jobs),
            whole=PartTimes(WHOLE_JOB, (whole_s / len(jobs)).tolist()),
            parts=[master, *self._measure_tasks(jobs)] if template.name else [],
        )

    def _sum_master_s(self, jobs: Sequence[str]) -> Floats:
        phases_s = np.zeros(len(PHASES))
        for job in jobs:
            started_s = min(self._started_s.get(job, self._duration_s), self.get_end_s(job))
            placed_s = min(self._placed_s.get(job, started_s), started_s)
            phases_s[_WAIT] += placed_s - self.submitted_s[job]
            phases_s[_START] += started_s - placed_s
        return phases_s

    def _weigh_periods(self, job: str) -> Iterator[tuple[int, float]]:
        """Yield the share of each period that counts for its job: where tasks overlap, the earlier one counts."""
        counted_s = 0.0
        for period in self._periods[job]:
            since_s = self._since_s[period]
            until_s = self._until_s[period]
            own_s = min(until_s, self.get_end_s(job)) - max(since_s, counted_s)
            if own_s > 0:
                yield period, own_s / (until_s - since_s)
                counted_s = until_s

    def _measure_tasks(self, jobs: Sequence[str]) -> Iterator[PartTimes]:
        by_task: defaultdict[str, dict[str, list[int]]] = defaultdict(dict)
        for job in jobs:
            for period in self._periods[job]:
                by_task[str(self._tasks[period])].setdefault(job, []).append(period)
        for task, by_job in by_task.items():
            periods = [period for own in by_job.values() for period in own]
            yield PartTimes(
                name=task,
                phases_s=(self._phases_s[periods].sum(axis=0) / len(by_job)).tolist(),
                instances=float(self._instances[periods].sum()) / len(by_job),
                workers=sum(max(map(self._workers.item, own)) for own in by_job.values()) / len(by_job),
            )


def _find_first_s(tables: Tables, kind: str, key: str) -> dict[str, float]:
    """Return the time of the first fact of ``kind`` for each value of the column ``key``."""
    first_s: dict[str, float] = {}
    for name, time_s in zip(
        tables.read_column(kind, key).tolist(), tables.read_column(kind, "time_s").tolist(), strict=True
    ):
        first_s.setdefault(name, time_s)
    return first_s
