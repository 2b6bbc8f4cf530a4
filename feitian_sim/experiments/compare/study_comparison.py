"""Adds to a comparison what only its study knows: the conditions, and values from the facts of its runs."""

from collections.abc import Sequence
from dataclasses import replace

from feitian_sim.experiments.compare.comparison import Comparison, Condition
from feitian_sim.experiments.studies.study import Point, Study, is_condition_axis
from feitian_sim.experiments.sweep.measurements import Measurements, StoredRun
from feitian_sim.experiments.sweep.table_rows import list_table_rows
from feitian_sim.kernel.number_format import pluralize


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


def add_measurements(comparison: Comparison, stored: Sequence[StoredRun], measurements: Measurements) -> Comparison:
    """Return the comparison with the values from the facts of its runs, the rows of its table, and specific labels."""
    runs = {
        label: {number: {**values, **measurements.values[label][number]} for number, values in own.items()}
        for label, own in comparison.runs.items()
    }
    # Look up each name: the units of filtered and plug-in metrics are derived on demand, and a copy would lack them.
    units = {name: comparison.units.get(name, "") for name in comparison.metrics}
    units |= {name: quantity.unit for name, quantity in measurements.quantities.items()}
    burst_sizes = set()
    for run in stored:
        burst_sizes.update(run.read_tables().read_column("pangu.burst_surveyed", "failures")[:1].tolist())
    labels = {}
    if len(burst_sizes) == 1:
        (size,) = burst_sizes
        labels["pangu.burst_loss_ratio"] = (
            f"risk of loss if {pluralize(size, 'server')} {'fails' if size == 1 else 'fail'}"
        )
    return replace(
        comparison,
        runs=runs,
        units=units,
        derived={name: quantity.goal for name, quantity in measurements.quantities.items()},
        metric_labels=labels,
        rows=list_table_rows(stored, measurements, comparison.requested),
    )
