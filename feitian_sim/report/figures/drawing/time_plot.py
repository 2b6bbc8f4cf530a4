"""The record of a figure over time, from which the page draws the same figure with hover and zoom.

Times are in seconds, and values in base units (seconds, bytes, ratios), as in the figure's CSV file.
"""

from dataclasses import dataclass
from enum import StrEnum
from typing import Literal

from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.style import SeriesStyle
from feitian_sim.report.figures.drawing.units import Scale


@dataclass(frozen=True, slots=True, kw_only=True)
class TimeLine:
    """One line of a panel. Its series has the band and the lower bounds, and NaN in a gap."""

    label: str
    series: Series
    style: SeriesStyle
    #: Whether each value holds until the next time.
    steps: bool
    #: Whether each point is one event, such as a request.
    is_dots: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class TimePanel:
    """One panel of a figure. ``name`` is its name in the CSV file."""

    name: str
    label: str
    scale: Scale
    #: ``symlog`` is linear up to 1 and logarithmic above.
    axis: Literal["linear", "log", "symlog"]
    #: The lower and the upper end of the y axis.
    limits: tuple[float, float]
    lines: tuple[TimeLine, ...]


class SpanKind(StrEnum):
    """How an interval of time is shown."""

    #: Named above the top panel, and shaded in all panels: a fault that ends, or a repair.
    SHADED = "shaded"
    #: A named vertical line at its start: a permanent fault, or an instant.
    LINE = "line"
    #: A tick above the top panel, for one of many faults. Ticks of one label share a row and a legend entry.
    TICK = "tick"
    #: A bar in a labelled row above the panels: a state of a system. Bars of one label share a row.
    STRIP = "strip"
    #: Shaded in grey: the time that is not measured, or the start-up.
    WARMUP = "warm-up"


@dataclass(frozen=True, slots=True, kw_only=True)
class Span:
    """A marked interval of time. An instant ends where it starts."""

    kind: SpanKind
    label: str
    start_s: float
    end_s: float
    #: False for a shade that a strip of the same figure names.
    is_named: bool = True
    #: For a strip of one variant: its label without the variant's name, and the line of the variant.
    state: str = ""
    style: SeriesStyle | None = None
    #: The colour of a shade, which its name or its strip repeats; empty for the default.
    colour: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class TimePlot:
    """Panels from top to bottom, which share a time axis."""

    #: The unit of the time axis, and the range that it shows at first. Lines may continue beyond that range.
    time_scale: Scale
    start_s: float
    end_s: float
    panels: tuple[TimePanel, ...]
    spans: tuple[Span, ...]
