"""The parts of the report of a run that only ``--all`` and the page show."""

from collections.abc import Iterator, Sequence
from itertools import groupby
from operator import attrgetter

from feitian_sim.experiments.answer.goals import parse_subsystem
from feitian_sim.experiments.results.rollout_history import (
    BatchHistory,
    RolloutHistory,
    format_upgraded_count,
    list_rollouts,
)
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import format_quantity, format_row, format_seconds, pluralize
from feitian_sim.report.data.run_data import Quantity, RunData
from feitian_sim.report.model import Priority, Row, Section, Table
from feitian_sim.report.sections.estimates import add_coverage
from feitian_sim.report.sections.summary import format_value_and_interval

INTERVAL_LEGEND = "Values are means over the runs, with the 95 % confidence interval in parentheses."


def describe_details(data: RunData, run: Tables, run_count: int, scope: str) -> Iterator[Section]:
    """Yield the rollouts and traces of ``run``, all metrics, the conditions of the runs, and the definitions."""
    for rollout in list_rollouts(run):
        yield _tabulate_rollout(rollout, scope)
    yield _tabulate_traces(run)
    quantities = [quantity for quantity in data.quantities if not quantity.is_idle]
    yield Table(
        title="All metrics",
        columns=("", ""),
        rows=[Row((quantity.metric, format_estimate(quantity)), [quantity.metric]) for quantity in quantities],
        numeric=[1],
        legend=INTERVAL_LEGEND
        if run_count > 1
        else "One run shows what happened under its seed, not how much that varies.",
        priority=Priority.DETAIL,
    )
    yield _tabulate_conditions(data, run, run_count)
    # The statistics of a metric share its definition.
    groups = groupby(quantities, key=lambda quantity: (parse_subsystem(quantity.metric), quantity.definition))
    firsts = [next(group) for _, group in groups]
    yield Table(
        title="Definitions of the metrics",
        columns=("metric", "label", "definition"),
        rows=[Row((quantity.metric, quantity.label, quantity.definition)) for quantity in firsts],
        legend="A value with > is a lower bound: something that it measures had not ended when the run did.",
        priority=Priority.APPENDIX,
    )


def format_estimate(quantity: Quantity) -> str:
    """Format a value, followed by its confidence interval if the runs differ, and by its coverage."""
    value, interval = format_value_and_interval(quantity)
    return add_coverage(f"{value} ({interval})" if interval else value, quantity.coverage)


def describe_outcome(rollout: RolloutHistory) -> str:
    """Return how a rollout ended, as it follows "was"."""
    if rollout.paused_s is not None:
        outcome = f"paused at {format_seconds(rollout.paused_s)}"
    elif rollout.ended_s is None:
        outcome = "in progress at the end of the run"
    else:
        outcome = f"{rollout.outcome.replace('-', ' ')} after {format_seconds(rollout.ended_s - rollout.started_s)}"
    return f"{outcome}, because of {rollout.reason}" if rollout.reason else outcome


def _tabulate_conditions(data: RunData, run: Tables, run_count: int) -> Table:
    rows = [Row(("simulated", f"{pluralize(run_count, 'run')} of {format_seconds(run.duration_s)}"))]
    if run.warmup_s:
        rows.append(Row(("warm-up", f"the first {format_seconds(run.warmup_s)} are left out of the metrics")))
    if data.baseline is not None:
        rows.append(Row(("baseline", "the same scenario and seed without its faults, drawn in grey")))
    if data.answer.fill_ratio:
        rows.append(Row(("disks", f"{format_quantity(data.answer.fill_ratio, 'ratio')} full at the end")))
    rows += [Row(("seed", str(data.seed))), Row(("digest", data.digest))]
    return Table(title="Conditions", columns=("", ""), rows=rows, priority=Priority.DETAIL)


def _tabulate_traces(run: Tables) -> Table:
    columns = run.columns("faults.trace_read")
    names = [name for name in ("fault", "file", "rows", "kept", "dropped", "reason") if name in columns]
    return Table(
        title="Traces: what was kept and what was dropped",
        columns=names,
        rows=[Row(list(map(str, cells))) for cells in zip(*(columns[name].tolist() for name in names), strict=True)],
        priority=Priority.DETAIL,
    )


def _tabulate_rollout(rollout: RolloutHistory, scope: str) -> Table:
    steps = [list(batches) for _, batches in groupby(rollout.batches, attrgetter("role", "version", "is_rollback"))]
    starts = format_row([batches[0].ordered_s for batches in steps], "s")
    durations = format_row(list(map(_measure_step_s, steps)), "s")
    rows = []
    for batches, start, duration in zip(steps, starts, durations, strict=True):
        counts = str(format_upgraded_count(batches)), str(len(batches))
        rows.append(Row((batches[0].role, batches[0].version, *counts, start, duration, _describe_gates(batches))))
    return Table(
        title=f"Rollout of {rollout.what}{scope}: {describe_outcome(rollout)}",
        columns=("role", "version", "processes", "batches", "start", "duration", "gates"),
        rows=rows,
        numeric=(2, 3, 4, 5),
        legend=f"{pluralize(rollout.machines_affected, 'machine')} ran a new version."
        if rollout.machines_affected
        else "",
        priority=Priority.DETAIL,
    )


def _measure_step_s(batches: Sequence[BatchHistory]) -> float | None:
    installed_s = [batch.installed_s for batch in batches if batch.installed_s is not None]
    return max(installed_s) - batches[0].ordered_s if installed_s else None


def _describe_gates(batches: Sequence[BatchHistory]) -> str:
    if batches[0].is_rollback:
        return "rollback"
    if failed := [batch for batch in batches if batch.verdict not in ("", "go")]:
        return f"{failed[-1].verdict}: {failed[-1].found}"
    passed = sum(batch.verdict == "go" for batch in batches)
    return f"{passed} passed" if passed else "none"
