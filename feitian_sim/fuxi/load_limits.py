"""What limits the jobs and services of Fuxi, for the utilisation of a run."""

from feitian_sim.runtime.load_limits import RelatedKeys, Wait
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


def _has_few_fetches(run: MeasuredRun) -> bool:
    """Whether most of the time for input is that of shuffles whose fetches together cannot reach all their producers."""
    started = run.tables.columns("fuxi.task_started")
    phases = run.tables.select_after_warmup("fuxi.task_phases")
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
        "Limit of workers per task",
        (*_list_task_keys("workers"), "load.jobs.job.sort.map_workers", "load.jobs.job.sort.reduce_workers"),
        _measure_capped_tasks,
    ),
    RelatedKeys(("disk",), ("fuxi.jobs.shuffle.fetches",), _has_few_fetches),
)
