"""Figure ``migrations``: memory left to pre-copy over time, and duration and downtime of live migrations."""

from collections.abc import Mapping

import numpy as np
from matplotlib.ticker import LogLocator, NullFormatter

from feitian_sim.kernel.measures.metric import Column, Tables, select_rows
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, Series, downsample_series
from feitian_sim.report.figures.drawing.builder import PLAIN, Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import BLUE, CYCLE, DASHED, SOLID, VERMILLION, SeriesStyle, paper_style
from feitian_sim.report.figures.drawing.units import PERCENT, Scale, choose_byte_scale, run_time
from feitian_sim.report.figures.run.completion import estimate_cdf

_MIGRATED, _ROUND = "ecs.migrated", "ecs.migration_round"
#: Migrations whose rounds are shown.
_SHOWN = 4
_PAUSED, _WHOLE = SeriesStyle(VERMILLION, SOLID), SeriesStyle(BLUE, DASHED)


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the pre-copy rounds of a few migrations in run 0, and downtime and duration CDFs for all runs."""
    moved = [select_rows(run.columns(_MIGRATED), error="") for run in data.runs]
    moved = [migrations for migrations in moved if len(migrations.get("time_s", ()))]
    if not moved:
        return Omitted("no instance was moved while it ran: there is no ecs.migrated without an error")
    builder = FigureBuilder([1.9, 1.7], width_in)
    with paper_style():
        _draw_rounds(builder, data.runs[0], moved[0])
        _draw_durations(
            builder,
            np.concatenate([migrations["downtime_s"] for migrations in moved]),
            np.concatenate([migrations["time_s"] - migrations["start_s"] for migrations in moved]),
        )
    return builder.finish("migrations", "Live migrations", _CAPTION)


def _draw_rounds(builder: FigureBuilder, run: Tables, moved: Mapping[str, Column]) -> None:
    """Memory left to copy at the start of each pre-copy round, by the time since the migration started."""
    took_s = moved["time_s"] - moved["start_s"]
    # From the shortest to the longest, evenly by rank.
    ranks = np.unique(np.linspace(0, len(took_s) - 1, min(_SHOWN, len(took_s))).round().astype(int))
    shown: dict[str, Series] = {}
    for place in np.argsort(took_s, kind="stable")[ranks].tolist():
        migration = {name: column[place] for name, column in moved.items()}
        shown.setdefault(
            _label(int(migration["rounds"]), float(migration["downtime_s"])), _trace_remaining_memory(run, migration)
        )
    curves = list(shown.values())
    scale = run_time(float(took_s.max()))
    panel = builder.add_panel(
        "left to copy", scale, choose_byte_scale(max(curve.largest for curve in curves)), "left to copy"
    )
    if len(curves) < len(took_s):
        panel.selection = f"{len(curves)} of {len(took_s):,} migrations, from the shortest to the longest"
    for (label, curve), series_style in zip(shown.items(), CYCLE, strict=False):
        panel.draw_line(label, curve, SeriesStyle(series_style.colour, series_style.dash, series_style.width, "."))
    for curve, series_style in zip(curves, CYCLE, strict=False):
        panel.open_mark("paused", float(curve.x[-2]), float(curve.y[-2]), series_style.colour)
    panel.min_named = 1
    panel.axes.set_ylim(bottom=0)
    panel.axes.set_xlim(left=0)
    panel.axes.set_xlabel(f"time since the migration started ({scale.unit})")


def _trace_remaining_memory(run: Tables, moved: Mapping[str, Column]) -> Series:
    """Return the memory left to copy over time for one migration, including the final pause of the VM."""
    found = select_rows(run.columns(_ROUND), instance=moved["instance"])
    since_s = found["start_s"]
    chosen = (since_s >= moved["start_s"]) & (since_s <= moved["time_s"])
    end_s, paused_s = moved["time_s"] - moved["start_s"], moved["time_s"] - moved["start_s"] - moved["downtime_s"]
    x = np.concatenate([since_s[chosen] - moved["start_s"], [paused_s, end_s]])
    return Series(x, np.concatenate([found["sent_bytes"][chosen], found["dirty_bytes"][chosen][-1:], [0.0]]))


def _label(rounds: int, down_s: float) -> str:
    return f"{rounds} round{'s' if rounds > 1 else ''}, down {format_seconds(down_s)}"


def _draw_durations(builder: FigureBuilder, down_s: Floats, took_s: Floats) -> None:
    panel = builder.add_panel("durations", Scale(1.0, "s"), PERCENT, "migrations")
    for label, values, series_style in (("downtime", down_s, _PAUSED), ("whole migration", took_s, _WHOLE)):
        panel.draw_line(label, downsample_series(*estimate_cdf(values, np.zeros(0))), series_style, steps=True)
    panel.axes.set_xscale("log")
    panel.axes.xaxis.set_major_locator(LogLocator())
    panel.axes.xaxis.set_major_formatter(PLAIN)
    panel.axes.xaxis.set_minor_formatter(NullFormatter())
    panel.axes.set_ylim(0, 100)
    panel.axes.set_xlabel("duration (s)")


_CAPTION = "Memory left to copy in a few live migrations, and the distributions of downtime and total migration time."
