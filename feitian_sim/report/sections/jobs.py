"""The jobs in the report of a run: a table of where their time went."""

import math
from collections.abc import Iterator, Sequence

from feitian_sim.experiments.results.job_times import MASTER, PHASES, JobTimes, PartTimes
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import choose_scale
from feitian_sim.report.model import Priority, Row, Table

_DATA_PHASES = [PHASES.index(phase) for phase in ("read", "shuffle", "write")]
_PHASE_LABELS = frozendict({"start": "startup"})
_METRICS = ("fuxi.job_completion_s.mean",)
#: With more rows, the screen has only the whole jobs, and the tasks are a detail.
_MAX_ROWS = 12


def describe_jobs(
    groups: Sequence[JobTimes], run: Tables, scope: str, priority: Priority, *, has_cache: bool
) -> Iterator[Table]:
    """Yield the table of the jobs' times. Above ``_MAX_ROWS``, one without the tasks comes first.

    ``has_cache``: whether the shuffle uses the page cache.
    """
    if not groups:
        return
    if groups[1:] and any(group.parts for group in groups) and sum(1 + len(group.parts) for group in groups) > _MAX_ROWS:
        yield _tabulate(groups, run, scope, priority, has_tasks=False, has_cache=has_cache)
        priority = Priority.DETAIL
    yield _tabulate(groups, run, scope, priority, has_tasks=any(group.parts for group in groups), has_cache=has_cache)


def _tabulate(
    groups: Sequence[JobTimes], run: Tables, scope: str, priority: Priority, *, has_tasks: bool, has_cache: bool
) -> Table:
    factor, unit = choose_scale([group.whole.total_s for group in groups], "s")
    has_other = any(part.phases_s[-1] for group in groups for part in (group.whole, *group.parts))
    phases = PHASES if has_other else PHASES[:-1]
    rows = []
    for group in groups:
        # Three significant digits of the whole job.
        decimals = max(0, 2 - math.floor(math.log10(group.whole.total_s / factor or 1)))
        for part in (group.whole, *group.parts) if has_tasks else (group.whole,):
            label = _label_group(group, groups) if part is group.whole else f"  {part.name}"
            times = [f"{time_s / factor:,.{decimals}f}" for time_s in (part.total_s, *part.phases_s[: len(phases)])]
            rows.append(Row([label, *times, _format_waves(part)] if has_tasks else [label, *times], _METRICS))
    labels = [_PHASE_LABELS.get(phase, phase) for phase in phases]
    columns = ["job or task", "total", *labels, "waves"] if has_tasks else ["job", "total", *labels]
    legend = ["Elapsed time is split by what the busy workers were doing. Wait: no worker was busy."]
    if has_other:
        legend.append("Other: failed, stopped or unfinished attempts.")
    if has_tasks:
        legend.append("Waves: task instances per worker.")
    if has_tasks and any(part.name == MASTER for group in groups for part in group.parts):
        legend.append("JobMaster: the process that manages a job.")
    if any(sum(part.total_s for part in group.parts) > group.whole.total_s + 1e-6 for group in groups) and has_tasks:
        legend.append("Tasks overlap, so the job takes less than their sum.")
    if any(group.whole.phases_s[phase] for group in groups for phase in _DATA_PHASES):
        legend += _describe_disks(run)
    if has_cache and any(group.whole.phases_s[PHASES.index("shuffle")] for group in groups):
        legend.append("The shuffle reads from memory where the data fits (fuxi.jobs.shuffle.page_cache).")
    mean = " per job" if any(group.count > 1 for group in groups) else ""
    return Table(
        title=f"Time spent by {'jobs and their tasks' if has_tasks else 'jobs'}{scope} ({unit}{mean})",
        columns=columns,
        rows=rows,
        numeric=range(1, len(columns)),
        legend=" ".join(legend),
        priority=priority,
    )


def _label_group(group: JobTimes, groups: Sequence[JobTimes]) -> str:
    load, name = group.template
    has_siblings = any(other.template.load == load and other.template.name != name for other in groups)
    label = f"{load}.{name}" if has_siblings else load
    if group.outcome != "succeeded":
        return f"{label}, {group.count:,} {group.outcome}"
    return f"{label}, {group.count:,} jobs" if group.count > 1 else label


def _format_waves(part: PartTimes) -> str:
    return f"{max(1, part.instances / part.workers):,.1f}" if part.instances and part.workers else ""


def _describe_disks(run: Tables) -> list[str]:
    busiest = run.lookup("hardware.busiest", "resource_type", "busy_ratio").get("disk")
    mean = run.lookup("hardware.busiest", "resource_type", "mean_ratio").get("disk")
    if not busiest or not mean:
        return []
    return [f"The busiest disk was {100 * busiest:.0f} % busy, {busiest / mean:.1f} times the mean."]
