"""Figure ``redundancy``: the number of chunks missing one, two or more replicas, over time."""

import numpy as np

from feitian_sim.report.data.redundancy_levels import THINNED, RedundancyLevels, trace_redundancy
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Series, compute_mean_over_runs, hold_latest
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import (
    BLUE,
    DASHED,
    DOTTED,
    ORANGE,
    SOLID,
    VERMILLION,
    SeriesStyle,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.figures.run.loads import RunVariants

_STYLES = {1: SeriesStyle(BLUE, SOLID), 2: SeriesStyle(ORANGE, DASHED, 1.3), 3: SeriesStyle(VERMILLION, DOTTED, 1.6)}
#: If levels differ by more than this factor, the scale is linear up to 1 and logarithmic above.
_LOG_RANGE = 50.0


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Chunks by number of missing replicas."""
    if not list_missing_levels(data):
        return Omitted("no chunk was degraded")
    builder = FigureBuilder([2.3], width_in)
    with paper_style():
        draw_redundancy_panel(builder, data)
    draw_timeline(builder, data)
    title = "Stripes degraded" if _is_coded(data) else "Chunks degraded"
    return builder.finish("redundancy", title, format_caption(data) + RunVariants(data, False).describe_runs())


def draw_redundancy_panel(builder: FigureBuilder, data: RunData) -> None:
    """Draw the panel that counts chunks by their number of missing replicas."""
    whole = [trace_redundancy(run) for run in data.runs]
    runs = [levels.thin() for levels in whole]
    shown = {level: _trace_chunks(runs, level) for level in list_missing_levels(data)}
    groups, part = ("stripes", "shard") if _is_coded(data) else ("chunks", "replica")
    panel = builder.add_panel("redundancy", choose_time_scale(data), Scale(1.0, ""), f"{groups} degraded")
    panel.min_named = 1
    if any(len(thinned.times_s) < len(levels.times_s) for thinned, levels in zip(runs, whole, strict=True)):
        panel.selection = THINNED
    for level, series in shown.items():
        panel.draw_line(_label(level, part), series, _STYLES.get(level, _STYLES[3]), steps=True)
    peaks = [series.largest for series in shown.values()]
    if max(peaks) > _LOG_RANGE * min(peaks):
        panel.set_symlog_count_axis(max(peaks))
    else:
        panel.axes.set_ylim(bottom=0)


def list_missing_levels(data: RunData) -> tuple[int, ...]:
    """Return the distinct per-chunk counts of missing replicas of any run, in ascending order."""
    return tuple(sorted({level for run in data.runs for level in trace_redundancy(run).chunks}))


def format_caption(data: RunData) -> str:
    """Text below the figure."""
    if _is_coded(data):
        return "Stripes by the number of shards that are lost or unreachable."
    return "Chunks by the number of replicas that are lost or unreachable."


def _is_coded(data: RunData) -> bool:
    # In the batched model, a dataset has fewer groups than chunks if they are stripes.
    is_batched = any(run.total("pangu.placed", "groups") < run.total("pangu.placed", "chunks") for run in data.runs)
    return is_batched or any(run.find_last("pangu.space", "coded_bytes") for run in data.runs)


def _trace_chunks(runs: list[RedundancyLevels], level: int) -> Series:
    times_s = np.unique(np.concatenate([run.times_s for run in runs]))
    chunks = [hold_latest(run.times_s, run.chunks.get(level, np.zeros(len(run.times_s))), times_s) for run in runs]
    return compute_mean_over_runs(times_s, chunks)


def _label(level: int, part: str) -> str:
    return f"{level} {part} missing" if level == 1 else f"{level} {part}s missing"
