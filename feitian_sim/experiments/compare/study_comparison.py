"""Adds to a comparison what only its study knows: the conditions, and values from the facts of its runs."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from pathlib import Path

from feitian_sim.experiments.compare.clients import StoredRun, measure_clients
from feitian_sim.experiments.compare.comparison import Comparison, Condition
from feitian_sim.experiments.runs.run_folder import run_folder
from feitian_sim.experiments.studies.study import Point, Study, is_condition_axis
from feitian_sim.experiments.sweep.sweep import Outcomes
from feitian_sim.kernel.number_format import counted


def add_conditions(comparison: Comparison, study: Study) -> Comparison:
    """Return the comparison with the study's conditions."""
    points = study.points
    comparison = replace(comparison, names={point.label: point.name for point in points})
    if not any(point.condition for point in points):
        return comparison
    if len({point.variant for point in points}) == 1:
        return replace(comparison, is_choice=False)
    baseline = next(point.variant for point in points if point.label == comparison.baseline)
    by_condition: dict[str, list[Point]] = {}
    for point in points:
        by_condition.setdefault(point.condition, []).append(point)
    conditions = []
    for name, own in by_condition.items():
        finished = [point for point in own if point.label in comparison.finished] or own
        conditions.append(
            Condition(
                name=name,
                labels={point.variant: point.label for point in own},
                baseline=next((point for point in finished if point.variant == baseline), finished[0]).label,
            )
        )
    return replace(
        comparison,
        conditions=tuple(conditions),
        names={point.label: point.choice.name for point in points},
        axes=tuple(key for key in study.axes if not is_condition_axis(key)),
    )


def add_measurements(comparison: Comparison, study: Study, outcomes: Outcomes, folder: Path) -> Comparison:
    """Return the comparison with what the loads got during the incident, and with more specific labels."""
    by_condition: dict[str, list[StoredRun]] = {}
    for point, record in outcomes.records:
        path = run_folder(study.folder_of(folder, point), record.run)
        run = StoredRun(label=point.label, record=record, folder=path, scenario=study.variants[point].scenario)
        by_condition.setdefault(point.condition, []).append(run)
    return measure_runs(comparison, by_condition.values())


def measure_runs(comparison: Comparison, groups: Collection[list[StoredRun]]) -> Comparison:
    """The same as :func:`add_measurements`, given the runs under each condition."""
    runs = {label: {number: dict(values) for number, values in own.items()} for label, own in comparison.runs.items()}
    units = dict(comparison.units)
    derived = {}
    burst_sizes = set()
    for group in groups:
        for run, measurements in zip(
            group, measure_clients(group, has_throughput=comparison.has_throughput), strict=True
        ):
            burst_sizes.update(run.read_tables().column("pangu.burst_surveyed", "failures")[:1].tolist())
            for measurement in measurements:
                name = measurement.goal.metric
                runs[run.label][run.record.run][name] = measurement.value
                units[name] = measurement.unit
                derived[name] = measurement.goal
    labels = {}
    if len(burst_sizes) == 1:
        (size,) = burst_sizes
        labels["pangu.burst_loss_ratio"] = f"risk of loss if {counted(size, 'server')} {'fails' if size == 1 else 'fail'}"
    return replace(comparison, runs=runs, units=units, derived=derived, metric_labels=labels)
