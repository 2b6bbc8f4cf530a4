"""Metrics of jobs: their duration, their overhead, and the decisions of their JobMasters.

A job that is unfinished at the end of the run counts with its duration so far (:class:`Durations`). All times count
from the submission by the client, so they include the wait for a FuxiMaster. Load generators also report their
outstanding jobs, even those that no FuxiMaster has answered.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from operator import itemgetter

import numpy as np

from feitian_sim.fuxi.job.attempts import mark_reruns, read_attempts
from feitian_sim.hardware.facts import RACK_UNKNOWN
from feitian_sim.hardware.metrics import JOULES_PER_KWH
from feitian_sim.kernel.measures.metric import (
    AtLeast,
    Column,
    Durations,
    Measured,
    Metric,
    Tables,
    compute_ratio,
    select_rows,
)

_JOB, _OPEN, _DECISIONS, _PHASES = "fuxi.job_ended", "fuxi.job_open", "fuxi.job_decisions", "fuxi.task_phases"
_ENDED, _SUBMITTED, _STARTED = "fuxi.app_ended", "fuxi.app_submitted", "fuxi.app_started"
_INTERRUPTED = "fuxi.job_interrupted"
_SENT = "fuxi.job_sent"
#: The threshold of the bounded slowdown. Source: Feitelson et al., Theory and practice in parallel job scheduling, 1997.
_SHORT_JOB_S = 10.0


# Selecting jobs


def _read_acceptances(tables: Tables) -> dict[str, float]:
    """Return the time at which a FuxiMaster accepted each job, by name; applications of other kinds are left out."""
    jobs = select_rows(tables.columns(_SUBMITTED), app_kind="job")
    return dict(zip(jobs["app"].tolist(), jobs["time_s"].tolist(), strict=True)) if jobs else {}


def read_submissions(tables: Tables) -> dict[str, float]:
    """Return the time in seconds at which its client first submitted each job, by name. Rejected jobs are left out."""
    sent_s: dict[str, float] = {}
    for job, time_s in zip(
        tables.read_column(_SENT, "job").tolist(), tables.read_column(_SENT, "time_s").tolist(), strict=True
    ):
        sent_s.setdefault(job, time_s)
    # A FuxiMaster may die after it has stored a job, and before it reports that.
    ended = {job: sent_s[job] for job in tables.read_column(_ENDED, "app").tolist() if job in sent_s}
    known_s = {**_read_acceptances(tables), **_list_outstanding(tables), **ended}
    return {job: sent_s.get(job, time_s) for job, time_s in known_s.items()}


def measure_completions(tables: Tables) -> dict[str, float]:
    """Return the seconds from submission to end of each job that succeeded after the warm-up, by name."""
    submitted_s = read_submissions(tables)
    ended = select_rows(tables.select_after_warmup(_ENDED), ok=True, app=tuple(submitted_s))
    ends = zip(ended["app"].tolist(), ended["time_s"].tolist(), strict=True) if ended else ()
    return {job: end_s - submitted_s[job] for job, end_s in ends}


def _select_ended(tables: Tables, *, ok: bool, settled: bool = False) -> Mapping[str, Column]:
    columns = tables.select_after_warmup(_ENDED) if settled else tables.columns(_ENDED)
    return select_rows(columns, ok=ok, app=tuple(read_submissions(tables)))


def list_failure_reasons(tables: Tables) -> list[str]:
    """Return the reason of each job that failed, in order of time."""
    return [str(reason) for reason in _select_ended(tables, ok=False).get("reason", ())]


def list_open_jobs(tables: Tables) -> dict[str, float]:
    """Return the submission time of each unfinished job, including jobs that no FuxiMaster has answered."""
    ended = dict.fromkeys(tables.read_column(_ENDED, "app").tolist())
    return {job: since_s for job, since_s in read_submissions(tables).items() if job not in ended}


def _list_outstanding(tables: Tables, *, steady: bool = False) -> dict[str, float]:
    """Return the start times of the load generators' outstanding jobs; ``steady`` skips loads that have ended."""
    jobs = select_rows(tables.columns("run.unfinished"), ends_as=_ENDED)
    if not jobs:
        return {}
    over = ["", *tables.read_column("run.load_complete", "load").tolist()] if steady else []
    found = zip(jobs["what"].tolist(), jobs["start_s"].tolist(), jobs["load"].tolist(), strict=True)
    return {job: since_s for job, since_s, load in found if load not in over}


def _add_open_jobs(tables: Tables, ended: Column | None, so_far: Mapping[str, float]) -> Durations | None:
    """Combine the final values of finished jobs with ``so_far``, the partial values of unfinished jobs.

    Partial values are lower bounds. Jobs of a load that keeps submitting are listed separately, since some are always in
    flight; that exception does not apply if no job has finished at all.
    """
    if ended is None and not so_far:
        return None
    known = np.asarray(() if ended is None else ended, dtype=np.float64)
    steady = _list_outstanding(tables, steady=True) if len(known) else {}
    recurs = np.array([job in steady for job in so_far], dtype=bool)
    lasted = np.array(list(so_far.values()), dtype=np.float64)
    jobs = select_rows(tables.columns("run.unfinished"), ends_as=_ENDED)
    closed = jobs["what"][tables.are_closed(jobs["load"])].tolist() if jobs else []
    closed_count = sum(job in steady and job in so_far for job in closed)
    return Durations(known, lasted[~recurs], lasted[recurs], closed_count=closed_count)


# Counts


def _has_jobs(tables: Tables) -> bool:
    return bool(tables.count(_SUBMITTED) or tables.count("fuxi.load_account"))


def _count_submitted(tables: Tables) -> Measured:
    return float(len(_read_acceptances(tables))) if _has_jobs(tables) else None


def _count_ended(ok: bool, tables: Tables) -> Measured:
    return float(len(_select_ended(tables, ok=ok).get("time_s", ()))) if _has_jobs(tables) else None


def _count_open(tables: Tables) -> Measured:
    return float(len(list_open_jobs(tables))) if _has_jobs(tables) else None


# Durations


def _measure_completion(tables: Tables) -> Durations | None:
    took_s = measure_completions(tables)
    lasted = {job: tables.duration_s - since_s for job, since_s in list_open_jobs(tables).items()}
    return _add_open_jobs(tables, np.array(list(took_s.values())) if took_s else None, lasted)


def _measure_slowdown(tables: Tables) -> Measured:
    took_s = measure_completions(tables)
    critical_s = tables.lookup(_JOB, "job", "critical_s")
    # The critical path of a job is known when it has ended; no job is faster than that.
    minimum = dict.fromkeys(list_open_jobs(tables), 1.0)
    if not took_s or not critical_s:
        return _add_open_jobs(tables, None, minimum)
    slowdowns = [time_s / critical_s[job] for job, time_s in took_s.items() if critical_s.get(job, 0.0) > 0]
    return _add_open_jobs(tables, np.array(slowdowns), minimum)


def _measure_bounded_slowdown(tables: Tables) -> Measured:
    critical_s = tables.lookup(_JOB, "job", "critical_s")
    slowdowns = [
        max(1.0, time_s / max(critical_s.get(job, 0.0), _SHORT_JOB_S))
        for job, time_s in measure_completions(tables).items()
    ]
    return _add_open_jobs(tables, np.array(slowdowns) if slowdowns else None, dict.fromkeys(list_open_jobs(tables), 1.0))


def measure_busy_span_s(tables: Tables) -> float | None:
    """Return the time from the first submission, or the end of the warm-up, until the last job ended or the run did."""
    accepted = _read_acceptances(tables)
    if not accepted or len(accepted) < tables.count(_SUBMITTED):
        # Services run until the end.
        return tables.duration_s - tables.warmup_s if tables.count(_SUBMITTED) else None
    end_s = tables.duration_s if list_open_jobs(tables) else float(np.max(tables.read_column(_ENDED, "time_s")))
    return max(0.0, end_s - max(tables.warmup_s, min(read_submissions(tables).values())))


def _measure_makespan(tables: Tables) -> Measured:
    since = read_submissions(tables)
    if not since:
        return None
    if list_open_jobs(tables):
        return AtLeast(tables.duration_s - min(since.values()))
    return float(np.max(select_rows(tables.columns(_ENDED), app=tuple(since))["time_s"])) - min(since.values())


def _measure_energy(tables: Tables) -> Measured:
    used = tables.columns("hardware.work_energy")
    if not used:
        return None
    kwh = dict(zip(used["work"].tolist(), (used["joules"] / JOULES_PER_KWH).tolist(), strict=True))
    ended = _select_ended(tables, ok=True, settled=True)
    found = np.array([kwh.get(job, 0.0) for job in ended["app"].tolist()]) if ended else None
    return _add_open_jobs(tables, found, {job: kwh.get(job, 0.0) for job in list_open_jobs(tables)})


def _measure_master_starts(tables: Tables) -> Durations | None:
    # After a failover the FuxiMaster may find a JobMaster whose start it has not seen.
    return _measure_time_until(tables, _STARTED, "app", tables.read_column("fuxi.job_started", "job").tolist())


def _measure_time_until(tables: Tables, kind: str, name: str, also_past: Iterable[str] = ()) -> Durations | None:
    """The times from each job's submission until its first fact of ``kind``, whose column ``name`` names the job."""
    since, first = read_submissions(tables), dict[str, float]()
    started = tables.columns(kind)
    for app, time_s in zip(started[name].tolist(), started["time_s"].tolist(), strict=True) if started else ():
        first.setdefault(app, time_s)
    waits = [time_s - since[app] for app, time_s in first.items() if app in since and time_s >= tables.warmup_s]
    known = {**first, **dict.fromkeys(also_past)}
    lasted = {job: tables.duration_s - since_s for job, since_s in list_open_jobs(tables).items() if job not in known}
    return _add_open_jobs(tables, np.array(waits) if started and since else None, lasted)


def _list_totals(tables: Tables, *, with_open: bool = True) -> list[Mapping[str, Column]]:
    """Return the totals of all JobMasters of the jobs that ended after the warm-up, and optionally of the open jobs."""
    last = [
        columns for columns in (tables.select_after_warmup(_JOB), tables.columns(_OPEN) if with_open else {}) if columns
    ]
    earlier = select_rows(
        tables.columns(_INTERRUPTED), job=tuple(job for columns in last for job in columns["job"].tolist())
    )
    return [*last, earlier] if earlier else last


def _make_weighted_mean(column: str, weight: str, *, with_open: bool = True) -> Callable[[Tables], float | None]:
    """Return a metric that averages the JobMasters' means in ``column``, weighted by the counts in ``weight``."""

    def measure_mean(tables: Tables) -> float | None:
        found = _list_totals(tables, with_open=with_open)
        total = sum(float(np.sum(columns[weight])) for columns in found)
        summed = sum(float(np.sum(columns[column] * columns[weight])) for columns in found)
        return compute_ratio(summed, total)

    return measure_mean


def _measure_worker_start(tables: Tables) -> Measured:
    """Return the mean worker startup time, including still-starting workers if they would raise the mean."""
    mean, still = _make_weighted_mean("worker_start_s", "workers")(tables), tables.columns(_OPEN)
    starting = float(np.sum(still["starting"])) if still else 0.0
    if not starting:
        return mean
    lasted_s = float(np.sum(still["starting_s"]))
    if mean is None:
        return AtLeast(lasted_s / starting)
    if lasted_s <= mean * starting:
        return mean
    up = sum(float(np.sum(columns["workers"])) for columns in _list_totals(tables))
    return AtLeast((mean * up + lasted_s) / (up + starting))


def _measure_overhead(tables: Tables) -> Measured:
    """Return the sum of the three mean overheads (Fuxi paper, table 2) divided by the mean job duration."""
    took, masters = _measure_completion(tables), _measure_master_starts(tables)
    workers = _make_weighted_mean("worker_start_s", "workers", with_open=False)(tables)
    instances = _make_weighted_mean("instance_overhead_s", "attempts", with_open=False)(tables)
    if took is None or masters is None or workers is None or instances is None:
        return None
    if not len(took.ended) or not len(masters.ended):
        return None
    return (float(np.mean(masters.ended)) + workers + instances) / float(np.mean(took.ended))


def _measure_decision_time(tables: Tables) -> Measured:
    earlier_s: defaultdict[str, float] = defaultdict(float)
    for job, time_s in zip(
        tables.read_column(_INTERRUPTED, "job"), tables.read_column(_INTERRUPTED, "deciding_s"), strict=True
    ):
        earlier_s[job] += time_s
    ended = tables.select_after_warmup(_DECISIONS)
    ended_s = ended["deciding_s"] + [earlier_s[job] for job in ended["job"]] if ended else None
    so_far = {job: time_s + earlier_s[job] for job, time_s in tables.lookup(_OPEN, "job", "deciding_s").items()}
    return _add_open_jobs(tables, ended_s, so_far)


# Sums over instances


def _count_instances(tables: Tables) -> float | None:
    instances = tables.lookup("fuxi.job_started", "job", "instances")
    return float(sum(instances.values())) if instances else None


def _count_attempts(select: Callable[[Mapping[str, Column]], Column | slice], tables: Tables) -> float | None:
    """Count the attempts in the rows that ``select`` chooses; no value if no JobMaster has started."""
    if attempts := read_attempts(tables):
        return float(np.sum(attempts["count"][select(attempts)]))
    return 0.0 if tables.count("fuxi.job_started") else None


def _measure_work(total: Callable[[Tables], float | None], tables: Tables) -> Measured:
    """Return the metric ``total``, as a lower bound if a load that stopped submitting has unfinished jobs."""
    found, steady = total(tables), _list_outstanding(tables, steady=True)
    return AtLeast(found) if found is not None and any(job not in steady for job in list_open_jobs(tables)) else found


def _count_preempted(tables: Tables) -> Measured:
    if not _has_jobs(tables):
        return None
    return _count_attempts(lambda attempts: attempts["reason"] == "taken back", tables) or 0.0


def _measure_locality(columns: tuple[str, ...], tables: Tables) -> Measured:
    places = ("on_machine_bytes", "in_rack_bytes", "off_rack_bytes")
    attempts = tables.columns("fuxi.instance_ended")
    if not attempts:
        return None
    early = {job for job, time_s in tables.lookup(_JOB, "job", "time_s").items() if time_s < tables.warmup_s}
    is_counted = ~attempts["is_repeat"]
    if early:
        is_counted &= [job not in early for job in attempts["job"].tolist()]
    counts = {place: int(np.sum(attempts[place], where=is_counted)) for place in places}
    return compute_ratio(sum(counts[place] for place in columns), sum(counts.values()))


def _measure_phase(column: str, tables: Tables) -> Measured:
    """Return the fraction of the tasks' elapsed time that went to one phase."""
    columns = tables.select_after_warmup(_PHASES)
    if not columns:
        return None
    total = float(sum(np.sum(columns[f"{phase}_s"]) for phase in _PARTS))
    return compute_ratio(float(np.sum(columns[column])), total)


def _count_scheduled(tables: Tables) -> float | None:
    if not any(tables.count(kind) for kind in (_DECISIONS, _OPEN, _INTERRUPTED)):
        return None
    last = tables.total(_DECISIONS, "instances") + tables.total(_OPEN, "scheduled")
    return last + tables.total(_INTERRUPTED, "scheduled")


_PARTS = {
    "wait": "waiting without a busy worker",
    "start": "starting workers",
    "read": "reading files",
    "shuffle": "fetching and sorting the outputs of earlier tasks",
    "compute": "computing",
    "write": "writing output",
    "other": "attempts that failed, were stopped or had not ended",
}

JOB_METRICS: tuple[Metric, ...] = (
    Metric(
        "fuxi.jobs_submitted_count",
        "",
        "Jobs that the FuxiMaster accepted (fuxi.app_submitted).",
        _count_submitted,
        label="jobs accepted",
        category="total",
    ),
    Metric(
        "fuxi.jobs_finished_count",
        "",
        "Jobs that succeeded (fuxi.app_ended with ok=true).",
        partial(_count_ended, True),
        label="jobs succeeded",
        category="total",
        better="higher",
    ),
    Metric(
        "fuxi.jobs_failed_count",
        "",
        "Jobs that failed (fuxi.app_ended with ok=false).",
        partial(_count_ended, False),
        label="failed jobs",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "fuxi.jobs_open_count",
        "",
        "Jobs that were submitted and had not ended when the run did, also those that no FuxiMaster has answered.",
        _count_open,
        label="jobs unfinished at the end",
        category="level",
        better="lower",
    ),
    Metric(
        "fuxi.job_completion_s",
        "s",
        "Time from the submission by its client to the end of each job that succeeded after the warm-up (fuxi.job_sent, "
        "fuxi.app_ended), the wait for a FuxiMaster included. A job that had not ended counts with the time until the "
        "end of the run, also if no FuxiMaster has answered its load yet.",
        _measure_completion,
        label="job completion time",
        category="duration",
        better="lower",
        headline=("mean", "p95"),
        statistics=True,
    ),
    Metric(
        "fuxi.job_slowdown_ratio",
        "",
        "fuxi.job_completion_s over the job's critical path (fuxi.job_ended: the longest path through its graph, each "
        "task as long as its longest instance computes). A job that had not ended counts with 1, the minimum.",
        _measure_slowdown,
        label="job slowdown",
        category="level",
        better="lower",
        headline=("p95",),
        statistics=True,
    ),
    Metric(
        "fuxi.job_wait_s",
        "s",
        "Time from a job's submission until its first instance starts (fuxi.job_launched less fuxi.job_sent), after "
        "the warm-up; it includes the wait for a FuxiMaster, and the start of its master and of a worker. A job that "
        "had not started counts with the time until the end of the run.",
        partial(_measure_time_until, kind="fuxi.job_launched", name="job"),
        label="job wait and start time",
        category="duration",
        better="lower",
        headline=("mean",),
        statistics=True,
    ),
    Metric(
        "fuxi.job_bounded_slowdown_ratio",
        "",
        "As fuxi.job_slowdown_ratio, but a critical path below 10 s counts as 10 s, so that the shortest jobs do not "
        "dominate the mean; at least 1 (Feitelson et al., JSSPP 1997).",
        _measure_bounded_slowdown,
        label="bounded slowdown of jobs",
        category="level",
        better="lower",
        statistics=True,
    ),
    Metric(
        "fuxi.makespan_s",
        "s",
        "Time from the first submission of a job until the last has ended (fuxi.job_sent, fuxi.app_ended); a lower "
        "bound if some had not ended.",
        _measure_makespan,
        label="makespan of all jobs",
        category="duration",
        better="lower",
    ),
    Metric(
        "fuxi.job_energy_kwh",
        "kWh",
        "Energy of the computing of each job that succeeded after the warm-up, backup and failed instances included "
        "(hardware.work_energy): for each core and second, a core's part of the power of a fully loaded machine, "
        "without GPUs. A job that had not ended counts with its energy so far.",
        _measure_energy,
        label="energy per job",
        category="level",
        better="lower",
        statistics=True,
    ),
    Metric(
        "fuxi.job_master_start_s",
        "s",
        "Time from a job's submission until its first JobMaster runs (fuxi.app_started less fuxi.job_sent), after "
        "the warm-up. A job without a JobMaster counts with the time until the end of the run.",
        _measure_master_starts,
        label="JobMaster start time",
        category="duration",
        better="lower",
        statistics=True,
    ),
    Metric(
        "fuxi.worker_start_s",
        "s",
        "Mean time from a worker's start command until it is ready, over all workers of jobs that ended after the "
        "warm-up or had not ended (fuxi.job_ended, fuxi.job_open). Workers that were not ready at the end of the run "
        "count once they have taken longer than that mean; it is then a lower bound.",
        _measure_worker_start,
        label="worker start time",
        category="duration",
        better="lower",
    ),
    Metric(
        "fuxi.instance_overhead_s",
        "s",
        "Mean difference between the time of an attempt as its JobMaster saw it and its time on the worker, over "
        "attempts that ended (fuxi.job_ended, fuxi.job_open).",
        _make_weighted_mean("instance_overhead_s", "attempts"),
        label="overhead per task instance",
        category="duration",
        better="lower",
    ),
    Metric(
        "fuxi.overhead_ratio",
        "ratio",
        "The sum of the means of fuxi.job_master_start_s, fuxi.worker_start_s and fuxi.instance_overhead_s over the mean "
        "of fuxi.job_completion_s, as in table 2 of the Fuxi paper. Only over what had ended: a ratio of two lower "
        "bounds is no bound.",
        _measure_overhead,
        label="scheduling overhead of jobs",
        category="level",
        better="lower",
    ),
    Metric(
        "fuxi.instances_count",
        "",
        "Instances of all jobs whose JobMaster has started (fuxi.job_started).",
        _count_instances,
        label="task instances",
        category="total",
    ),
    Metric(
        "fuxi.attempts_count",
        "",
        "Attempts to run task instances under any JobMaster, reruns and backups included (fuxi.instance_ended, "
        "fuxi.instance_abandoned, fuxi.instance_open).",
        partial(_measure_work, partial(_count_attempts, lambda _: slice(None))),
        label="task attempts",
        category="total",
        better="lower",
    ),
    Metric(
        "fuxi.reruns_count",
        "",
        "Attempts beyond the first of each task instance, backups not counted (fuxi.attempts_count).",
        partial(_measure_work, partial(_count_attempts, mark_reruns)),
        label="task reruns",
        category="total",
        better="lower",
    ),
    Metric(
        "fuxi.attempts_preempted_count",
        "",
        "Attempts that were stopped because the FuxiMaster took their resources back, for a higher priority, a quota or "
        "a drain (fuxi.instance_ended).",
        _count_preempted,
        label="preempted task attempts",
        category="total",
        better="lower",
        headline=True,
    ),
    Metric(
        "fuxi.attempts_failed_count",
        "",
        "Attempts whose program failed or whose worker died, also while the job had no JobMaster (fuxi.attempts_count). "
        "Attempts that were stopped, or lost their machine or their input, do not count.",
        partial(_count_attempts, itemgetter("failed")),
        label="failed task attempts",
        category="failure",
        better="lower",
    ),
    Metric(
        "fuxi.backups_count",
        "",
        "Attempts that were started as backups of slow task instances (fuxi.attempts_count).",
        partial(_measure_work, partial(_count_attempts, itemgetter("backup"))),
        label="backup task instances",
        category="total",
        headline=True,
    ),
    Metric(
        "fuxi.machine_local_ratio",
        "ratio",
        "Share of the bytes that finished instances read from files which did not cross the network "
        "(fuxi.instance_ended), without the jobs that ended during the warm-up.",
        partial(_measure_locality, ("on_machine_bytes",)),
        label="machine-local input bytes",
        category="share",
        better="higher",
        headline=True,
    ),
    Metric(
        "fuxi.rack_local_ratio",
        "ratio",
        "Share of the bytes that finished instances read from files which did not leave their rack "
        "(fuxi.instance_ended), without the jobs that ended during the warm-up.",
        partial(_measure_locality, ("on_machine_bytes", "in_rack_bytes")),
        label="rack-local input bytes",
        unknown_with=(RACK_UNKNOWN,),
        category="share",
        better="higher",
    ),
    *(
        Metric(
            f"fuxi.task_{phase}_ratio",
            "ratio",
            f"Share of the tasks' elapsed time that went to {description}. Each moment is shared equally among a task's "
            "busy workers. Over tasks that ended after the warm-up or had not ended (fuxi.task_phases).",
            partial(_measure_phase, f"{phase}_s"),
            label=f"task time in {phase} phase",
            category="share",
        )
        for phase, description in _PARTS.items()
    ),
    Metric(
        "fuxi.job_decision_s",
        "s",
        "Simulated time that the JobMasters of each job spent deciding which worker gets which instance, waiting for a "
        "core included; simultaneous decisions count once (fuxi.job_decisions). Over jobs that ended after the warm-up; "
        "a job that had not ended counts with its time so far (fuxi.job_open).",
        _measure_decision_time,
        label="JobMaster scheduling time",
        category="duration",
        better="lower",
        statistics=True,
    ),
    Metric(
        "fuxi.instances_scheduled_count",
        "",
        "Instances that JobMasters gave to workers, backups and reruns included (fuxi.job_decisions, fuxi.job_open).",
        partial(_measure_work, _count_scheduled),
        label="task instances scheduled",
        category="total",
    ),
)
