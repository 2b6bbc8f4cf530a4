"""Figure ``redundancy``: the number of chunks missing one, two or more replicas, over time."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel.metric import Tables
from feitian_sim.report.axis_units import Scale
from feitian_sim.report.figure_builder import Drawing, Omitted, Panel, Sheet
from feitian_sim.report.figures.throughput import runs_words
from feitian_sim.report.run_data import Evidence
from feitian_sim.report.series import Floats, Series, held, over_runs
from feitian_sim.report.style import BLUE, DASHED, DOTTED, ORANGE, SOLID, VERMILLION, Look, paper_style
from feitian_sim.report.timeline import draw_timeline, time_scale

_LOOKS = {1: Look(BLUE, SOLID), 2: Look(ORANGE, DASHED, 1.3), 3: Look(VERMILLION, DOTTED, 1.6)}
#: If levels differ by more than this factor, the scale is linear up to 1 and logarithmic above.
_LOG_RANGE = 50.0


def draw(evidence: Evidence, width_in: float, with_twin: bool = True) -> Drawing | Omitted:
    """Chunks by number of missing replicas."""
    if not levels(evidence):
        return Omitted("no chunk was under-replicated in any sample")
    sheet = Sheet([2.3], width_in)
    with paper_style():
        redundancy_panel(sheet, evidence)
    draw_timeline(sheet, evidence)
    title = "Stripes by missing pieces" if _is_coded(evidence) else "Chunks by missing replicas"
    return sheet.finish("redundancy", title, caption(evidence))


def redundancy_panel(sheet: Sheet, evidence: Evidence) -> Panel:
    """The panel of chunks by missing replicas."""
    shown = {level: _chunks(evidence, level) for level in levels(evidence)}
    groups, part = ("stripes", "piece") if _is_coded(evidence) else ("chunks", "replica")
    panel = sheet.panel("redundancy", time_scale(evidence), Scale(1.0, ""), groups)
    panel.least_named = 1
    for level, series in shown.items():
        panel.line(_label(level, part), series, _LOOKS.get(level, _LOOKS[3]), steps=True)
    peaks = [series.largest for series in shown.values()]
    if max(peaks) > _LOG_RANGE * min(peaks):
        panel.counts_by_decade(max(peaks))
    else:
        panel.axes.set_ylim(bottom=0)
    return panel


def levels(evidence: Evidence) -> tuple[int, ...]:
    """The numbers of missing replicas that occurred for any chunk, ascending."""
    seen = set()
    for run in evidence.runs:
        columns = run.columns("pangu.redundancy")
        if columns:
            seen |= set(columns["missing"][(columns["missing"] > 0) & (columns["chunks"] > 0)].tolist())
    return tuple(sorted(seen))


def caption(evidence: Evidence) -> str:
    """Text below the figure."""
    if _is_coded(evidence):
        return (
            "Stripes that miss that many of their pieces on disks that work and can be reached, sampled through the run. "
            "A chunk that is still replicated counts as a stripe of its replicas." + runs_words(evidence)
        )
    return (
        "Chunks that miss that many of their replicas on disks that work and can be reached, sampled through the "
        "run. A chunk that misses all of them cannot be read while it does." + runs_words(evidence)
    )


def _is_coded(evidence: Evidence) -> bool:
    return any(run.last("pangu.space", "coded_bytes") for run in evidence.runs)


def _chunks(evidence: Evidence, level: int) -> Series:
    times_s = _sample_times(evidence.runs[0])
    return over_runs(times_s, [held(*_samples(run, level), times_s) for run in evidence.runs])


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
