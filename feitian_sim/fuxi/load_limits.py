"""Where the jobs and services of Fuxi spend their time, for the limit of a load."""

from __future__ import annotations

from feitian_sim.kernel import SECOND
from feitian_sim.runtime.load_limits import RelatedKeys, ServiceCost, Wait
from feitian_sim.runtime.measured_run import MeasuredRun


def _list_task_keys(name: str) -> list[str]:
    return [f"load.jobs.job.{task}.{name}" for task in ("tasks", "map", "reduce")]


def _measure_capped_tasks(run: MeasuredRun) -> float:
    """Return the share of the jobs' time in which instances wait for their task's maximum of workers."""
    capped = run.tables.columns("fuxi.task_capped")
    # More workers would only wait, too.
    if not capped or run.read_meter("fuxi.waiting") > run.read_meter("measured") / 2:
        return 0.0
    ended = run.tables.columns("fuxi.task_ended")
    ends_s = dict(zip(zip(ended["job"], ended["task"], strict=True), ended["time_s"], strict=True)) if ended else {}
    job_ends_s = run.tables.lookup("fuxi.job_ended", "job", "time_s")
    waited_s = 0.0
    for job, task, start_s, ratio in zip(
        *(capped[name] for name in ("job", "task", "time_s", "waiting_ratio")), strict=True
    ):
        end_s = ends_s.get((job, task), job_ends_s.get(job, run.tables.duration_s))
        waited_s += ratio * max(0.0, end_s - max(start_s, run.tables.warmup_s))
    return run.divide_by_requests(waited_s)


def _measure_master_starts(run: MeasuredRun) -> float:
    jobs = len(run.tables.settled("fuxi.job_started").get("job", ()))
    return run.divide_by_requests(jobs * run.scenario.fuxi.application_master.start.expected() / SECOND)


def _measure_worker_starts_s(run: MeasuredRun) -> float:
    jobs = run.tables.settled("fuxi.job_ended")
    if not jobs:
        return 0.0
    # The rest of a start is the download of a package.
    start_s = jobs["worker_start_s"].clip(max=run.scenario.fuxi.tubo.process_start.expected() / SECOND)
    return float((jobs["workers"] * start_s).sum())


def _measure_downloads_s(run: MeasuredRun) -> float:
    jobs = run.tables.settled("fuxi.job_ended")
    if not jobs or not run.scenario.fuxi.packages:
        return 0.0
    return float((jobs["workers"] * jobs["worker_start_s"]).sum()) - _measure_worker_starts_s(run)


def _scale_to_elapsed_s(run: MeasuredRun, start_s: float) -> float:
    """Return the part of the tasks' elapsed time that stands for ``start_s`` of all workers' start times."""
    if not start_s:
        return 0.0
    all_s = _measure_worker_starts_s(run) + _measure_downloads_s(run)
    return run.tables.settled_total("fuxi.task_phases", "start_s") * start_s / all_s


def _has_few_fetches(run: MeasuredRun) -> bool:
    """Whether most of the time for input is that of shuffles whose fetches together cannot reach all their producers."""
    started = run.tables.columns("fuxi.task_started")
    phases = run.tables.settled("fuxi.task_phases")
    if not started or not phases:
        return False
    tasks = list(zip(started["job"], started["task"], strict=True))
    instances = dict(zip(tasks, started["instances"], strict=True))
    sources = dict(zip(tasks, started["after"], strict=True))
    machines = sum(kind.count for kind in run.scenario.cluster.kinds)
    capped_s = 0.0
    for job, task, shuffle_s in zip(phases["job"], phases["task"], phases["shuffle_s"], strict=True):
        producers = sum(instances.get((job, source), 0) for source in sources.get((job, task), "").split(","))
        fetches = instances.get((job, task), 0) * run.scenario.fuxi.jobs.shuffle.fetches
        if fetches < min(producers, machines):
            capped_s += shuffle_s
    return bool(capped_s > (phases["read_s"] + phases["shuffle_s"]).sum() / 2)


LOAD_LIMITS = (
    Wait(
        "the maximum of workers",
        (*_list_task_keys("workers"), "load.jobs.job.sort.map_workers", "load.jobs.job.sort.reduce_workers"),
        _measure_capped_tasks,
    ),
    Wait("the start of JobMasters", ("fuxi.application_master.start",), _measure_master_starts, is_contention=False),
    ServiceCost(
        "fuxi.compute",
        "the instances' computation",
        (
            *_list_task_keys("time"),
            "load.jobs.job.time",
            *_list_task_keys("rate"),
            "load.jobs.job.sort.map_rate",
            "load.jobs.job.sort.reduce_rate",
        ),
        measure=lambda run: run.tables.settled_total("fuxi.task_phases", "work_s"),
        elapsed=lambda run, _: run.tables.settled_total("fuxi.task_phases", "compute_s"),
    ),
    ServiceCost(
        "fuxi.start",
        "the start of workers",
        ("fuxi.tubo.process_start",),
        measure=_measure_worker_starts_s,
        elapsed=_scale_to_elapsed_s,
    ),
    ServiceCost(
        "fuxi.download",
        "the installation of packages",
        ("fuxi.packages.size",),
        measure=_measure_downloads_s,
        elapsed=_scale_to_elapsed_s,
    ),
    ServiceCost("fuxi.assign", "the JobMasters' decisions", ("fuxi.jobs.decision_cost",), "cpu"),
    ServiceCost("fuxi.decision", "the FuxiMaster's decisions", ("fuxi.decision",), "scheduler"),
    ServiceCost("fuxi.offer", "the FuxiMaster's offers", ("fuxi.offer",), "scheduler"),
    ServiceCost("fuxi.message", "the FuxiMaster's messages", ("fuxi.message",), "scheduler", is_per_message=True),
    ServiceCost("worker", "the workers' computation", ("load.service.roles.service",), "worker"),
    RelatedKeys(("disk",), ("fuxi.jobs.shuffle.fetches",), _has_few_fetches),
)
