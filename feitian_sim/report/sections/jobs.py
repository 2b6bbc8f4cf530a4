"""The jobs in the report of a run: a table of where their time went, and a sentence that sums it up."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from feitian_sim.experiments.results.job_times import PHASES, JobTimes, PartTimes
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import choose_scale, format_seconds
from feitian_sim.report.model import Priority, Row, Table

_ACTIVITIES = {
    "wait": "waiting",
    "start": "starting processes",
    "read": "reading",
    "shuffle": "shuffling",
    "compute": "computing",
    "write": "writing",
    "other": "on discarded attempts",
}
_DATA_PHASES = [PHASES.index(phase) for phase in ("read", "shuffle", "write")]
_METRICS = ("fuxi.job_completion_s.mean",)
#: The sentence names the phases from this share of the time on.
_MIN_NAMED_RATIO = 0.1
#: With more rows, the screen has only the whole jobs, and the tasks are a detail.
_MAX_ROWS = 12


def summarize_jobs(groups: Sequence[JobTimes], scope: str) -> list[str]:
    """Return a sentence on the successful jobs, if all are of one template and they took most of the jobs' time."""
    if len({group.template for group in groups}) != 1 or groups[0].outcome != "succeeded":
        return []
    group = groups[0]
    total_s = group.whole.total_s
    if not total_s:
        return []
    shares = [
        f"{100 * time_s / total_s:.0f} % {_ACTIVITIES[phase]}"
        for time_s, phase in sorted(zip(group.whole.phases_s, PHASES, strict=True), reverse=True)
        if time_s >= _MIN_NAMED_RATIO * total_s
    ]
    subject = "The mean successful job" if group.count > 1 else "The successful job" if groups[1:] else "The job"
    return [f"{subject} took {format_seconds(total_s)}{scope}: {', '.join(shares)}."]


def summarize_failures(groups: Sequence[JobTimes], scope: str) -> list[str]:
    """Return a sentence if any job failed, or else if none finished."""
    total = sum(group.count for group in groups)
    if failed := sum(group.count for group in groups if group.outcome == "failed"):
        return [f"{failed:,} of {total:,} jobs failed{scope}." if total > 1 else f"The job failed{scope}."]
    if {group.outcome for group in groups} == {"unfinished"}:
        return [f"None of {total:,} jobs finished{scope}." if total > 1 else f"The job did not finish{scope}."]
    return []


def describe_jobs(
    groups: Sequence[JobTimes], run: Tables, scope: str, priority: Priority, *, has_cache: bool
) -> Iterator[Table]:
    """Yield the table of the jobs' times. If it is too long for a screen, one without the tasks comes first.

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
    columns = ["", "total", *phases, "waves"] if has_tasks else ["", "total", *phases]
    legend = ["Busy workers share each moment. Wait: none is busy."]
    if has_other:
        legend.append("Other: failed, stopped or open attempts.")
    if any(sum(part.total_s for part in group.parts) > group.whole.total_s + 1e-6 for group in groups) and has_tasks:
        legend.append("Overlapping tasks count once.")
    if any(group.whole.phases_s[phase] for group in groups for phase in _DATA_PHASES):
        legend += _describe_disks(run)
    if has_cache and any(group.whole.phases_s[PHASES.index("shuffle")] for group in groups):
        legend.append("Shuffle: from memory where it fits (fuxi.jobs.shuffle.page_cache).")
    mean = " per job" if any(group.count > 1 for group in groups) else ""
    return Table(
        title=f"Where the time of {'jobs and tasks' if has_tasks else 'jobs'} went{scope}, in {unit}{mean}:",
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
