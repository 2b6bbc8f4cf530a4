"""Figure ``redundancy``: the number of chunks missing one, two or more replicas, over time."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.metric import Tables
from feitian_sim.report.axis_units import Scale
from feitian_sim.report.figure_builder import Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.throughput import format_runs
from feitian_sim.report.run_data import RunData
from feitian_sim.report.series import Floats, Series, held, over_runs
from feitian_sim.report.style import BLUE, DASHED, DOTTED, ORANGE, SOLID, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

_STYLES = {1: SeriesStyle(BLUE, SOLID), 2: SeriesStyle(ORANGE, DASHED, 1.3), 3: SeriesStyle(VERMILLION, DOTTED, 1.6)}
#: If levels differ by more than this factor, the scale is linear up to 1 and logarithmic above.
_LOG_RANGE = 50.0


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Chunks by number of missing replicas."""
    if not levels(data):
        return Omitted("no chunk was under-replicated in any sample")
    builder = FigureBuilder([2.3], width_in)
    with paper_style():
        redundancy_panel(builder, data)
    draw_timeline(builder, data)
    title = "Stripes by missing pieces" if _is_coded(data) else "Chunks by missing replicas"
    return builder.finish("redundancy", title, caption(data))


def redundancy_panel(builder: FigureBuilder, data: RunData) -> Panel:
    """Draw the panel that counts chunks by their number of missing replicas."""
    shown = {level: _chunks(data, level) for level in levels(data)}
    groups, part = ("stripes", "piece") if _is_coded(data) else ("chunks", "replica")
    panel = builder.panel("redundancy", time_scale(data), Scale(1.0, ""), groups)
    panel.min_named = 1
    for level, series in shown.items():
        panel.line(_label(level, part), series, _STYLES.get(level, _STYLES[3]), steps=True)
    peaks = [series.largest for series in shown.values()]
    if max(peaks) > _LOG_RANGE * min(peaks):
        panel.counts_by_decade(max(peaks))
    else:
        panel.axes.set_ylim(bottom=0)
    return panel


def levels(data: RunData) -> tuple[int, ...]:
    """Return the distinct per-chunk counts of missing replicas seen in any sample, in ascending order."""
    seen = set()
    for run in data.runs:
        columns = run.columns("pangu.redundancy")
        if columns:
            seen |= set(columns["missing"][(columns["missing"] > 0) & (columns["chunks"] > 0)].tolist())
    return tuple(sorted(seen))


def caption(data: RunData) -> str:
    """Text below the figure."""
    if _is_coded(data):
        return (
            "Stripes that miss that many of their pieces on disks that work and can be reached, sampled through the run. "
            "A chunk that is still replicated counts as a stripe of its replicas." + format_runs(data)
        )
    return (
        "Chunks that miss that many of their replicas on disks that work and can be reached, sampled through the "
        "run. A chunk that misses all of them cannot be read while it does." + format_runs(data)
    )


def _is_coded(data: RunData) -> bool:
    # In the batched model, a dataset has fewer groups than chunks if they are stripes.
    is_batched = any(run.total("pangu.placed", "groups") < run.total("pangu.placed", "chunks") for run in data.runs)
    return is_batched or any(run.last("pangu.space", "coded_bytes") for run in data.runs)


def _chunks(data: RunData, level: int) -> Series:
    times_s = _sample_times(data.runs[0])
    return over_runs(times_s, [held(*_samples(run, level), times_s) for run in data.runs])


def _samples(run: Tables, level: int) -> tuple[Floats, Floats]:
    columns = run.columns("pangu.redundancy")
    times_s = _sample_times(run)
    chunks = np.zeros(len(times_s))
    if columns:
        chosen = columns["missing"] == level
        chunks[np.searchsorted(times_s, columns["time_s"][chosen])] = columns["chunks"][chosen]
    return times_s, chunks


def _sample_times(run: Tables) -> Floats:
    columns = run.columns("pangu.redundancy")
    return np.unique(columns["time_s"].astype(np.float64)) if columns else np.zeros(1)


def _label(level: int, part: str) -> str:
    return f"{level} {part} missing" if level == 1 else f"{level} {part}s missing"
