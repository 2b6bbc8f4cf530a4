"""Figure ``cdf``: each distribution that the scenario's ``show`` names, with the values of all runs pooled.

Unlike a mean of percentiles, this also works where a run has only one value, such as the time of one election.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import numpy as np

from feitian_sim.experiments.answer.requests import find_distribution
from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel.measures.metric import Durations, Metric
from feitian_sim.kernel.measures.shortfall import find_shortfall
from feitian_sim.report.data.curves import SHARES
from feitian_sim.report.data.run_data import read_scenario
from feitian_sim.report.data.series import Floats, Series, describe_downsampling, downsample_curve
from feitian_sim.report.data.variants import Variants
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Layout, Omitted
from feitian_sim.report.figures.drawing.style import paper_style
from feitian_sim.report.figures.drawing.units import LOG_RANGE, PERCENT, scale_of
from feitian_sim.report.figures.study.overlays import with_few_variants

#: The markers of a line are at these shares of its height. At its ends, the axes would cut them in half.
_MARKED_SHARES = np.array([0.1, 0.3, 0.5, 0.7, 0.9])


@dataclass(frozen=True, slots=True)
class _Sample:
    """Sorted values, the number of observations that each stands for, and the number with those that did not end."""

    values: Floats
    counts: Floats
    total_count: int


@with_few_variants
def draw(variants: Variants, layout: Layout) -> Drawing | Omitted:
    """Draw a panel for each shown distribution, with a line for each variant."""
    metrics = _list_distributions(variants)
    if not metrics:
        return Omitted("show names no distribution, or its values are withheld")
    samples = {name: pooled for name, metric in metrics.items() if (pooled := _read_samples(variants, metric))}
    if not samples:
        return Omitted("each distribution that show names has under two values, or is in latency-cdf or a similar figure")
    names = layout.select(list(samples))
    builder = layout.create_builder(len(names), 2.1 if len(names) == 1 else 1.5)
    builder.legend_title = variants.format_keys()
    builder.label_break = " "
    with paper_style():
        for name in names:
            _draw_panel(builder, variants, metrics[name], samples[name])
    count = sum(sample.total_count for name in names for sample in samples[name].values())
    caption = f"{count:,} values from all runs. A line leaves out the share that failed or did not finish."
    return builder.finish("cdf", "Distributions over all runs", caption)


def _list_distributions(variants: Variants) -> dict[str, Metric]:
    metrics = {}
    for name in read_scenario(variants.folder).get("show") or ():
        if (metric := find_distribution(name)) is not None:
            metrics[metric.id] = metric
    shortfalls = [shortfall for point in variants.shown for shortfall in variants.read_shortfalls(point)]
    return {name: metric for name, metric in metrics.items() if find_shortfall(shortfalls, f"{name}.p50") is None}


def _read_samples(variants: Variants, metric: Metric) -> dict[Point, _Sample]:
    """Return the pooled sample of each variant; nothing if none has two values, or another figure has them all."""
    samples = {}
    is_drawn = True
    for point in variants.shown:
        runs = []
        for number, run in enumerate(variants.open_runs(point)):
            if (measured := metric.compute(run)) is not None:
                values = measured if isinstance(measured, Durations) else Durations(np.asarray(measured, np.float64))
                is_drawn = is_drawn and _is_drawn_elsewhere(variants, point, number, values)
                runs.append(_reduce(values))
        if any(len(run.values) for run in runs):
            samples[point] = _pool_samples(runs)
    return samples if not is_drawn and any(sample.counts.sum() > 1 for sample in samples.values()) else {}


def _is_drawn_elsewhere(variants: Variants, point: Point, run: int, values: Durations) -> bool:
    """Return whether the values of a run are a line in ``latency-cdf``, ``completion`` or ``recovery-curves``."""
    if len(values) < 2:
        return False
    curves = variants.read_runs(point)[run]
    # Only a study has ``recovery-curves``.
    durations = [drawn for name, drawn in curves.durations.items() if variants.axes or name == "fuxi.job_completion_s"]
    own_s, _ = values.quantiles(SHARES)
    return any(np.allclose(drawn.values_s, own_s) for drawn in (*curves.latencies.values(), *durations))


def _reduce(values: Durations) -> _Sample:
    counts = np.ones(len(values.ended)) if values.weights is None else values.weights.astype(np.float64)
    return _sort_and_thin(values.ended, counts, len(values))


def _pool_samples(runs: Sequence[_Sample]) -> _Sample:
    values = np.concatenate([run.values for run in runs])
    counts = np.concatenate([run.counts for run in runs])
    return _sort_and_thin(values, counts, sum(run.total_count for run in runs))


def _sort_and_thin(values: Floats, counts: Floats, total_count: int) -> _Sample:
    order = np.argsort(values, kind="stable")
    kept, cumulative = downsample_curve(values[order], np.cumsum(counts[order]))
    return _Sample(kept, np.diff(cumulative, prepend=0.0), total_count)


def _draw_panel(builder: FigureBuilder, variants: Variants, metric: Metric, samples: Mapping[Point, _Sample]) -> None:
    low = min(float(sample.values[0]) for sample in samples.values())
    high = max(float(sample.values[-1]) for sample in samples.values())
    is_logarithmic = low > 0 and high > LOG_RANGE * low
    scale = scale_of(metric.unit, (low * high) ** 0.5 if is_logarithmic else high)
    panel = builder.add_panel(metric.id, scale, PERCENT, "cumulative share")
    panel.min_named = 1 if variants.axes else 2
    for point, sample in samples.items():
        shares = np.cumsum(sample.counts) / sample.total_count
        selection = describe_downsampling(len(sample.values), round(float(sample.counts.sum())))
        series = Series(np.append(sample.values[0], sample.values), np.append(0.0, shares), selection=selection)
        line = panel.draw_line(variants.format_values(point), series, variants.get_style(point), steps=True)
        line.set_markevery(np.searchsorted(series.y, _MARKED_SHARES * shares[-1]).tolist())
    if is_logarithmic:
        panel.set_logarithmic("x", low / scale.factor / 1.3, high / scale.factor * 1.3)
    else:
        panel.axes.set_xlim(min(0.0, low / scale.factor), 1.05 * high / scale.factor or 1)
    panel.axes.set(xlabel=f"{metric.label} ({scale.unit})" if scale.unit else metric.label, ylim=(0, 100))
