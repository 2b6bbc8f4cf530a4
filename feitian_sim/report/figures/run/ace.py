"""Figure ``pages``: the instances of web applications over time."""

from collections.abc import Mapping
from itertools import cycle

import numpy as np

from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, hold_over_runs
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import (
    BLACK,
    BLUE,
    DASHED,
    DOTTED,
    GREEN,
    ORANGE,
    PURPLE,
    SKY,
    SOLID,
    VERMILLION,
    SeriesStyle,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import Scale

_SAMPLED = "ace.sampled"
#: Lines of healthy instances, one for each version, and of those in other states, all versions together.
_VERSIONS = (BLUE, GREEN, PURPLE, ORANGE)
_STATES: Mapping[str, SeriesStyle] = frozendict(
    {
        "starting": SeriesStyle(SKY, DASHED),
        "unhealthy": SeriesStyle(VERMILLION, SOLID),
        "leaving": SeriesStyle(BLACK, DOTTED),
    }
)


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the instances of web applications: healthy ones by version, and the others by state."""
    if not any(run.count(_SAMPLED) for run in data.runs):
        return Omitted("there is no web application: there is no ace.sampled")
    runs = [run for run in data.runs if run.count(_SAMPLED)]
    lines = [
        (f"{application} {version}", "healthy", {"application": application, "version": version}, SeriesStyle(colour))
        for (application, version), colour in zip(_list_versions(runs), cycle(_VERSIONS), strict=False)
    ]
    builder = FigureBuilder([2.0], width_in)
    with paper_style():
        panel = builder.add_panel("instances", choose_time_scale(data), Scale(1.0, ""), "instances")
        largest = 1.0
        for name, state, chosen, series_style in (
            *lines,
            *[(state, state, {}, series_style) for state, series_style in _STATES.items()],
        ):
            series = hold_over_runs([_trace_instances(run, chosen, state) for run in runs])
            if series.largest:
                panel.draw_line(name, series, series_style, steps=True)
                largest = max(largest, series.largest)
        panel.axes.set_ylim(0, 1.15 * largest)
    draw_timeline(builder, data)
    caption = "Healthy instances of each version, and instances in other states."
    return builder.finish("pages", "Instances of web applications", caption + format_runs(data))


def _list_versions(runs: list[Tables]) -> dict[tuple[str, str], None]:
    """The versions of all applications, in order of first appearance."""
    versions: dict[tuple[str, str], None] = {}
    for run in runs:
        names = (run.read_column(_SAMPLED, name).tolist() for name in ("application", "version"))
        versions |= dict.fromkeys(zip(*names, strict=True))
    return versions


def _trace_instances(run: Tables, chosen: Mapping[str, str], state: str) -> tuple[Floats, Floats]:
    """Return the sample times, and the number of instances in ``state`` at each. Missing rows count as 0."""
    samples = select_rows(run.columns(_SAMPLED), **chosen)
    sampled_s = np.unique(run.read_column(_SAMPLED, "time_s"))
    places = np.searchsorted(sampled_s, samples["time_s"])
    return sampled_s, np.bincount(places, weights=samples[state], minlength=len(sampled_s)).astype(np.float64)
