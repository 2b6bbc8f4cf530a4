"""Figure ``conflict``: the operations that show that a history is not linearizable, in a row for each client."""

from dataclasses import dataclass
from typing import Any

import numpy as np
from matplotlib.patches import Patch

from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import BLUE, LABEL_POINTS, VERMILLION, WARMUP_FILL, paper_style
from feitian_sim.report.figures.drawing.units import Scale

_CONFLICT = "workloads.conflict"
_LANE_IN = 0.3
#: The room for the labels of the axes: beside the panel, and below it.
_LEFT_IN, _BOTTOM_IN = 0.75, 0.75
#: A generous width of a character of a label.
_CHARACTER_IN = 0.6 * LABEL_POINTS / 72
_MAX_CLIENT_CHARACTERS = 12
_STYLES: dict[str, dict[str, Any]] = {
    "returned": {"facecolor": BLUE, "edgecolor": BLUE},
    "outcome unknown": {"facecolor": "white", "edgecolor": BLUE, "hatch": "//////"},
    "impossible": {"facecolor": VERMILLION, "edgecolor": "black"},
}


@dataclass(frozen=True, slots=True, kw_only=True)
class _Bar:
    """An operation. Its positions are places in the order of calls and returns."""

    client: str
    text: str
    style: str
    left: float
    right: float
    text_left: float
    #: What the bar and its text take up together.
    extent: tuple[float, float]
    times_s: tuple[float, float]


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw a bar for each operation of the conflict that has stopped a run."""
    run = next((run for run in data.runs if run.count(_CONFLICT)), None)
    if run is None:
        return Omitted(f"no history was found to violate its model: there is no {_CONFLICT}")
    names = ("client", "operation", "called_s", "returned_s", "call_rank", "return_rank", "is_impossible")
    columns = run.columns(_CONFLICT)
    rows = list(zip(*(columns[name].tolist() for name in names), strict=True))
    # Operations of microseconds may lie seconds apart, and only their order matters.
    times_s = {rank: time_s for row in rows for time_s, rank in zip(row[2:4], row[4:6], strict=True) if rank >= 0}
    places = {rank: place for place, rank in enumerate(sorted(times_s))}
    low, high = -0.5, len(places) - 0.5 + 0.5 * any(row[5] < 0 for row in rows)
    character = _CHARACTER_IN * (high - low) / max(width_in - _LEFT_IN, 1.0)
    bars = []
    for client, operation, called_s, returned_s, call_rank, return_rank, is_impossible in rows:
        text = _cut(operation, int((high - low) / character))
        left, right = places[call_rank], places.get(return_rank, high)
        text_left = max(low, min(left, high - character * len(text)))
        bars.append(
            _Bar(
                client=client,
                text=text,
                style="impossible" if is_impossible else "returned" if return_rank >= 0 else "outcome unknown",
                left=left,
                right=right,
                text_left=text_left,
                extent=(text_left, max(right, text_left + character * len(text))),
                times_s=(called_s, returned_s if return_rank >= 0 else np.nan),
            )
        )
    lanes_by_client = _assign_lanes(bars)
    builder = FigureBuilder([_BOTTOM_IN + _LANE_IN * max(2, sum(map(len, lanes_by_client.values())))], width_in)
    with paper_style():
        panel = builder.add_panel("operations", Scale(1.0, "s"), Scale(1.0, ""), "client")
        axes = panel.axes
        top, middles = 0, []
        for number, lanes in enumerate(lanes_by_client.values()):
            if number % 2:
                axes.axhspan(top, top + len(lanes), color=WARMUP_FILL, alpha=0.5, linewidth=0, zorder=0)
            for y, lane in enumerate(lanes, top):
                for bar in lane:
                    axes.barh(
                        y + 0.72, bar.right - bar.left, 0.3, bar.left, linewidth=0.6, zorder=3, **_STYLES[bar.style]
                    )
                    axes.text(bar.text_left, y + 0.5, bar.text, fontsize=LABEL_POINTS, va="bottom", in_layout=False)
                    builder.mark(bar.style, Patch(linewidth=0.6, **_STYLES[bar.style]))
                    series = Series(np.array(bar.times_s), np.full(2, float(number)))
                    builder.note(panel, f"client {bar.client}: {bar.text}", series)
            middles.append(top + len(lanes) / 2)
            top += len(lanes)
        axes.set_yticks(middles, [_cut(client, _MAX_CLIENT_CHARACTERS) for client in lanes_by_client])
        axes.set_xticks(range(len(places)), [f"{times_s[rank]:.6f}" for rank in places], rotation=90)
        axes.set(xlim=(low, high), ylim=(top, 0), xlabel="calls and returns in order, not to scale (s)")
        axes.grid(visible=False, axis="y")
        axes.grid(visible=True, axis="x")
        axes.tick_params(axis="y", length=0)
    load, key = columns["workload"][0], columns["key"][0]
    where = load if key == "None" else f"{load} on key {key}"
    caption = (
        f"Operations of {where}, each from its call to its return. No order explains the result of the one that is "
        "marked as impossible. One with an unknown outcome may take effect at any later time, or never."
    )
    return builder.finish("conflict", "Operations that conflict", caption)


def _cut(text: str, length: int) -> str:
    """Shorten a text in its middle, so that both an operation's name and its result remain."""
    half = (length - 1) // 2
    return text if len(text) <= length else f"{text[:half]}\N{HORIZONTAL ELLIPSIS}{text[-half:]}"


def _assign_lanes(bars: list[_Bar]) -> dict[str, list[list[_Bar]]]:
    """Divide the row of each client into lanes, in which neither bars nor their texts overlap."""
    lanes_by_client: dict[str, list[list[_Bar]]] = {}
    for bar in bars:
        lanes = lanes_by_client.setdefault(bar.client, [])
        if (free := next((lane for lane in lanes if lane[-1].extent[1] < bar.extent[0]), None)) is None:
            lanes.append([bar])
        else:
            free.append(bar)
    return lanes_by_client
