"""Builder of a figure, which records every number that it draws.

A figure gets panels from its :class:`FigureBuilder` and draws series on them. The builder also stores each series as
table rows, so the CSV file beside a figure has exactly the figure's data. Legends are drawn here, so that they are
the same in every figure.
"""

import io
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, replace
from pathlib import Path
from textwrap import fill
from typing import Any, Literal, cast

import matplotlib
import numpy as np
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.axis import Axis
from matplotlib.figure import Figure
from matplotlib.layout_engine import LayoutEngine
from matplotlib.lines import Line2D
from matplotlib.ticker import (
    FuncFormatter,
    LogFormatterSciNotation,
    LogLocator,
    MaxNLocator,
    NullFormatter,
    ScalarFormatter,
    SymmetricalLogLocator,
)
lazy import pandas as pd

from feitian_sim.experiments.results.confinement import make_folder, write_file
from feitian_sim.experiments.results.csv_tables import write_rows
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import Column
from feitian_sim.kernel.units import parse_numbers
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.edits import (
    DecadeLocator,
    PointLocator,
    ViewFitter,
    escape_formulas,
    escape_names,
    measure_text,
    read_texts,
)
from feitian_sim.report.figures.drawing.fonts import enable_fallbacks
from feitian_sim.report.figures.drawing.style import (
    BASELINE_GREY,
    COLUMN_IN,
    FORMATS,
    LABEL_POINTS,
    MARK_GREY,
    PAGE_IN,
    SOLID,
    SeriesStyle,
    paper_style,
    render_image,
)
from feitian_sim.report.figures.drawing.time_plot import Span, TimeLine, TimePanel, TimePlot
from feitian_sim.report.figures.drawing.units import CHOSEN_WINDOW_S, REQUESTS_PER_S, Scale

#: Height of one row of a legend.
_LEGEND_ROW_IN = 0.135
#: Width of a legend's handle with the space around it, by ``paper.mplstyle``.
_HANDLE_POINTS = 29.0
#: Longer labels of a legend are wrapped.
_LEGEND_CHARACTERS = 48
#: Width of the ticks and the label of a y axis.
_LABELS_IN = 0.7
#: The most that the ticks and the label of a time axis take from the height of a panel.
_TIME_AXIS_IN = 0.35
#: The length of a line of the label of a panel that is one of several.
_LABEL_CHARACTERS = 18
#: The hollow markers of a step curve are limited to one in each of so many parts of the axis.
_MAX_BOUND_MARKERS = 80

#: Ticks of a logarithmic axis as plain numbers: 0.01, 1, 1000.
PLAIN = FuncFormatter(lambda value, _: f"{value:g}")

#: The marker around a point on a Pareto front.
RING: Mapping[str, Any] = {"marker": "o", "markersize": 9, "markerfacecolor": "none", "markeredgecolor": "#555555"}

CSV_HEADER = ("panel", "series", "x", "x_unit", "y", "y_unit", "low", "high")
Row = tuple[str, str, float, str, float | None, str, float | None, float | None]


@dataclass(frozen=True)
class Omitted:
    """Placeholder for a figure that has no data, with the reason."""

    reason: str


def _count_visible_ticks(axis: Axis) -> int:
    low, high = sorted(axis.get_view_interval())
    return sum(low <= tick <= high for tick in axis.get_majorticklocs())


class Drawing(Figure):
    """A matplotlib Figure with a name, a title, a caption and the rows of its data."""

    name = title = caption = ""
    rows: tuple[Row, ...] = ()
    #: By panel and series, if its rows are only some of the data: which ones.
    selections: Mapping[tuple[str, str], str] = frozendict()
    #: What the page draws in place of the image; None if the page shows the image.
    time_plot: TimePlot | None = None
    #: The start and the end of the axis of simulated time; None if the figure has no such axis.
    time_range_s: tuple[float, float] | None = None
    #: The caller's figure, if the panels were drawn into its axes. It is saved and shown in place of this one.
    host: Figure | None = None

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._images: dict[str, bytes] = {}
        self._fitting_engine: LayoutEngine | None = None

    def __repr__(self) -> str:
        return f"Drawing(name={self.name!r}, title={self.title!r})"

    def freeze_layout(self) -> None:
        """Compute the layout once for all formats: one for each took a third of the time. An edit computes it again."""
        self._fitting_engine = self.get_layout_engine()
        assert self._fitting_engine is not None
        self._fitting_engine.execute(self)
        # Not "none", for which matplotlib draws each figure twice when it is saved.
        self.set_layout_engine(None)
        for fitter in self.findobj(ViewFitter):
            fitter.fit()
        self.stale = False

    def subplots_adjust(self, *arguments: Any, **options: Any) -> None:
        """Set the margins, which later edits then leave as they are."""
        self._fitting_engine = None
        super().subplots_adjust(*arguments, **options)

    def savefig(self, *arguments: Any, **options: Any) -> None:
        """Save the figure using the style in which it was drawn. After an edit, its margins are fitted again."""
        with paper_style():
            if self.stale:
                self._images.clear()
                if self._fitting_engine is not None and self.get_layout_engine() is None:
                    # The second pass makes room for the texts that the first one has wrapped.
                    self._fitting_engine.execute(self)
                    self._fitting_engine.execute(self)
            Figure.savefig(self.host or self, *arguments, **options)
        # Saving marks the figure as changed although it is not.
        self.stale = False

    def render_image(self, image_format: str) -> bytes:
        """Render the figure as svg, pdf or png. The result is cached until the figure changes."""
        if self.stale or self.host or image_format not in self._images:
            self._images[image_format] = render_image(self, image_format)
        return self._images[image_format]

    def _tabulate(self) -> tuple[tuple[str, ...], Sequence[tuple[Any, ...]]]:
        """Return the header and the rows of the data. A figure that leaves out data has the column ``selection``."""
        if not self.selections:
            return CSV_HEADER, self.rows
        return (*CSV_HEADER, "selection"), [(*row, self.selections.get(row[:2], "")) for row in self.rows]

    def format_csv(self) -> str:
        """The figure's data, one row per point."""
        text = io.StringIO()
        write_rows(text, *self._tabulate())
        return text.getvalue()

    def data(self) -> pd.DataFrame:
        """The figure's data, with the rows and columns of its CSV file: in seconds, bytes and ratios, NaN where empty."""
        numbers = dict.fromkeys(("x", "y", "low", "high"), np.float64)
        header, rows = self._tabulate()
        return pd.DataFrame(list(rows), columns=list(header)).astype(numbers)

    def save(self, folder: str | Path, formats: Sequence[str] = FORMATS) -> list[Path]:
        """Write the picture in each format, and its data as CSV, into ``folder``; returns the paths."""
        folder = make_folder(Path(folder))
        paths = [
            write_file(folder, f"{self.name}.{image_format}", self.render_image(image_format)) for image_format in formats
        ]
        return [*paths, write_file(folder, f"{self.name}.csv", self.format_csv())]

    def _repr_png_(self) -> tuple[bytes, dict[str, int]]:
        """Return a PNG for notebooks, displayed at 1.5 times the print width."""
        return self.render_image("png"), {"width": round(150 * (self.host or self).get_size_inches()[0])}


class Panel:
    """One panel of a figure: a pair of axes."""

    def __init__(
        self, builder: FigureBuilder, axes: Axes, name: str, x_scale: Scale, y_scale: Scale, y_label: str
    ) -> None:
        self.builder, self.axes, self.name = builder, axes, name
        self.x_scale, self.y_scale = x_scale, y_scale
        self.fitter = ViewFitter(axes)
        self.entries: dict[str, Artist] = {}
        self.curves: list[Line2D] = []
        self._y_label = y_label
        #: What the record of the figure has of this panel.
        self.lines: list[TimeLine] = []
        #: Minimum number of series for a legend: a single series is explained by the label of its axis.
        self.min_named = 2
        #: If the panel shows only some of the data: which, for the CSV file. Set it before drawing.
        self.selection = ""
        axes.set_ylabel(f"{y_label}{builder.label_break}({y_scale.unit})" if y_scale.unit else y_label)
        axes.yaxis.set_major_locator(MaxNLocator(nbins=5, steps=[1, 2, 2.5, 5, 10], integer=not y_scale.unit))

    def draw_line(
        self,
        label: str,
        series: Series,
        series_style: SeriesStyle,
        *,
        steps: bool = False,
        front: int = 3,
        spread: Literal["band", "x-band", "whiskers"] = "band",
    ) -> Line2D:
        """Draw a series, with a shaded band for its spread across runs, and record its data.

        With ``spread`` as ``x-band``, the spread is that of ``series.x``. With ``whiskers``, each point has its own.
        """
        x, y = series.x / self.x_scale.factor, series.y / self.y_scale.factor
        (line,) = self.axes.plot(
            x,
            y,
            color=series_style.colour,
            linestyle=series_style.dash,
            linewidth=series_style.width,
            marker=series_style.marker or None,
            drawstyle="steps-post" if steps else "default",
            zorder=front,
            label=label,
        )
        self.entries.setdefault(label, line)
        self.curves.append(line)
        self.lines.append(TimeLine(label=label, series=series, style=series_style, steps=steps))
        if series.low is not None and series.high is not None:
            factor = (self.x_scale if spread == "x-band" else self.y_scale).factor
            low, high = series.low / factor, series.high / factor
            step: Literal["post"] | None = "post" if steps else None
            shade: dict[str, Any] = {"color": series_style.colour, "alpha": self.builder.band_alpha, "linewidth": 0}
            shade["zorder"] = front - 1
            if spread == "whiskers":
                self.axes.vlines(x, low, np.fmax(high, y), color=series_style.colour, linewidth=0.6, zorder=front - 1)
            elif spread == "x-band":
                self.axes.fill_betweenx(y, low, high, **shade)
            else:
                self.axes.fill_between(x, low, high, step=step, **shade)
        self.builder.note(self, label, series)
        if series.is_bound is not None and series.is_bound.any():
            hollow: dict[str, Any] = {"marker": "o", "markersize": 2.8, "markerfacecolor": "white", "linestyle": "none"}
            marked = np.flatnonzero(series.is_bound)
            marked_x = x[marked]
            if steps:
                # In the middle of a step. A mean over runs has many narrow steps, whose markers would hide the line.
                marked_x = (marked_x + x[np.minimum(marked + 1, len(x) - 1)]) / 2
                firsts = np.unique(marked_x // (x[-1] / _MAX_BOUND_MARKERS), return_index=True)[1]
                marked = marked[firsts]
                marked_x = marked_x[firsts]
            self.axes.plot(marked_x, y[marked], color=series_style.colour, mew=0.6, zorder=4, **hollow)
            self.builder.mark_hollow("bound: few requests, or failures")
            self.builder.note(self, f"bound of {label}", Series(series.x[series.is_bound], series.y[series.is_bound]))
        return line

    def draw_dots(self, name: str, label: str, series: Series, series_style: SeriesStyle) -> None:
        """Draw a mark for each event, and record it. ``name`` is for the CSV file, and ``label`` for the legend.

        Call it after the y axis has its limits. On a logarithmic axis, a value of 0 is on the lower edge.
        """
        is_plain = series_style.marker == "."
        is_on_axis = (series.y > 0) | (self.axes.get_yscale() != "log")
        look: dict[str, Any] = {
            "color": series_style.colour,
            "linestyle": "none",
            "marker": "o" if is_plain else series_style.marker,
            "markeredgewidth": 0 if is_plain else 0.6,
            "markerfacecolor": series_style.colour if is_plain else "none",
        }
        (line,) = self.axes.plot(
            series.x / self.x_scale.factor,
            np.where(is_on_axis, series.y / self.y_scale.factor, self.axes.get_ylim()[0]),
            markersize=1.7 if is_plain else 3.2,
            alpha=0.55 if is_plain else 0.9,
            zorder=3 if is_plain else 4,
            label=name,
            **look,
        )
        self.entries.setdefault(label, Line2D([], [], markersize=3.2, **look))
        self.min_named = 1
        self.curves.append(line)
        self.lines.append(TimeLine(label=label, series=series, style=series_style, steps=False, is_dots=True))
        self.builder.note(self, name, series)

    def relabel(self, label: str, shown: str) -> None:
        """Give a line another label in the legend. It keeps its name in the CSV file."""
        self.entries = {shown if old == label else old: artist for old, artist in self.entries.items()}
        self.lines = [replace(line, label=shown) if line.label == label else line for line in self.lines]

    def record(self) -> TimePanel:
        """Return the lines that were drawn, with the label, unit and scale of the y axis."""
        low, high = self.axes.get_ylim()
        return TimePanel(
            name=self.name,
            label=self._y_label.replace("\n", " "),
            scale=self.y_scale,
            axis=cast('Literal["linear", "log", "symlog"]', self.axes.get_yscale()),
            limits=(low * self.y_scale.factor, high * self.y_scale.factor),
            lines=tuple(self.lines),
        )

    def wrap_label(self) -> None:
        """Break the label of the y axis into lines that fit beside one of several panels."""
        if len(self.builder.heights_in) > 1 and "\n" not in self._y_label:
            text = f"{self._y_label} ({self.y_scale.unit})" if self.y_scale.unit else self._y_label
            room_points = 72 * (min(self.builder.heights_in) - _TIME_AXIS_IN)
            if measure_text(text, float(self.axes.yaxis.label.get_fontsize())) > room_points:
                text = fill(text, _LABEL_CHARACTERS, break_long_words=False, break_on_hyphens=False)
            self.axes.set_ylabel(text)

    def mark_bounds(self, line: Line2D, is_bound: Column) -> None:
        """Draw hollow markers on the points of a line that are lower bounds."""
        if is_bound.any():
            x, y = (np.asarray(column)[is_bound] for column in line.get_data())
            marker = "o" if line.get_marker() == "None" else line.get_marker()
            series_style: dict[str, Any] = {"marker": marker, "markersize": 4, "markerfacecolor": "white"}
            self.axes.plot(x, y, color=line.get_color(), linestyle="none", zorder=4, **series_style)
            self.builder.mark_hollow()

    def add_footnotes(self, footnotes: Sequence[str], x: float, y: float) -> None:
        """Put the signs with which the footnotes start above a point, which is in the units of the axes."""
        signs = "".join(footnote[0] for footnote in footnotes)
        self.axes.annotate(signs, (x, y), xytext=(1.5, 5), textcoords="offset points", fontsize=8)
        for footnote in footnotes:
            self.builder.mark_footnote(footnote)

    def set_logarithmic(self, which: Literal["x", "y"], low: float, high: float) -> None:
        """Make an axis logarithmic from ``low`` to ``high``, in its unit, with plain numbers as ticks."""
        self.axes.set(**{f"{which}scale": "log", f"{which}lim": (low, high)})
        axis = self.axes.xaxis if which == "x" else self.axes.yaxis
        axis.set_major_locator(DecadeLocator())
        axis.set_major_formatter(PLAIN)
        axis.set_minor_formatter(NullFormatter())

    def open_mark(self, label: str, x: float, y: float, colour: str) -> None:
        """Draw a hollow triangle that marks a lower bound, such as the age of an operation that has not ended."""
        series_style: dict[str, Any] = {"marker": "^", "markersize": 5, "markerfacecolor": "white", "linestyle": "none"}
        (mark,) = self.axes.plot(
            [x / self.x_scale.factor], [y / self.y_scale.factor], color=colour, clip_on=False, zorder=4, **series_style
        )
        self.entries.setdefault(label, mark)
        self.min_named = 1
        series = Series(np.array([x]), np.array([y]))
        self.lines.append(
            TimeLine(label=label, series=series, style=SeriesStyle(colour, "none", marker="^"), steps=False)
        )
        self.builder.note(self, label, series)

    def set_symlog_count_axis(self, largest: float) -> None:
        """Use a y axis that is linear up to 1 and logarithmic above, so that 1 and 100,000 chunks are both visible."""
        decades = [float(10**power) for power in range(len(str(max(1, int(largest)))))]
        kept = decades[:: -(-len(decades) // 4)]
        self.axes.set_yscale("symlog", linthresh=1, linscale=0.4)
        limits = self.axes.set_ylim(0, 1.6 * max(1.0, largest))
        axis = self.axes.yaxis
        axis.set_major_locator(PointLocator([0, *kept], limits, axis.get_major_locator()))
        axis.set_major_formatter(FuncFormatter(lambda value, _: format_short_count(value)))
        axis.set_minor_locator(SymmetricalLogLocator(linthresh=1, base=10))

    def limit_axes(self, rows: Sequence[Row]) -> None:
        """Cap percentage axes at 100 % unless ``rows`` has a larger value; start a linear y axis at 0."""
        axes = self.axes
        if axes.get_yscale() == "linear" and 0 < axes.get_ylim()[0] < axes.get_ylim()[1]:
            axes.set_ylim(0, max(axes.get_ylim()[1], 1.05 * axes.dataLim.y1))
        is_cut = False
        if self.x_scale.unit == "%" and axes.get_xlim()[1] > 100 and not any(row[2] > 1 + 1e-9 for row in rows):
            axes.set_xlim(right=100)
            is_cut = True
        if self.y_scale.unit == "%" and axes.get_ylim()[1] > 100 and not any((row[4] or 0) > 1 + 1e-9 for row in rows):
            axes.set_ylim(top=100)
            is_cut = True
        for line in axes.lines if is_cut else ():
            # A point or a line at 100 % is drawn whole.
            if line.get_transform() is axes.transData:
                line.set_clip_on(False)

    def fit_whole_lines(self) -> None:
        """Clip each line that is drawn whole as soon as one of its points lies outside the limits."""
        lines = [line for line in self.axes.lines if line.get_transform() is self.axes.transData]
        self.fitter.whole_lines = [line for line in lines if not line.get_clip_on()]

    def label_narrow_log_axes(self) -> None:
        """Give finer ticks to a logarithmic axis that shows fewer than two: its values could not be read."""
        for axis in (self.axes.xaxis, self.axes.yaxis):
            if not isinstance(axis.get_major_locator(), LogLocator) or _count_visible_ticks(axis) >= 2:
                continue
            # Where even these are too few, matplotlib uses the ticks of a linear axis.
            axis.set_major_locator(DecadeLocator())
            if isinstance(axis.get_major_formatter(), LogFormatterSciNotation):
                axis.set_major_formatter(PLAIN)
            axis.set_minor_formatter(NullFormatter())

    def abbreviate_millions(self) -> None:
        """Write 1.5M on the ticks of a linear y axis. Otherwise a factor would stand above it, where the legend is."""
        axis = self.axes.yaxis
        if isinstance(axis.get_major_formatter(), ScalarFormatter) and max(np.abs(axis.get_view_interval())) >= 1e6:
            axis.set_major_formatter(FuncFormatter(lambda value, _: format_short_count(value)))

    def make_single_curve_solid(self) -> None:
        """Remove the dashes of the only curve and of its fault-free baseline: there is nothing to tell apart."""
        lines = [curve for curve in self.curves if curve.get_linestyle() != "None"]
        if sum(line.get_color() != BASELINE_GREY for line in lines) == 1:
            for line in lines:
                line.set_linestyle(SOLID)
            self.lines = [
                line if line.style.dash == "none" else replace(line, style=replace(line.style, dash=SOLID))
                for line in self.lines
            ]

    def draw_legend(self, lift_points: float) -> int:
        """Draw the legend ``lift_points`` above the panel; returns the number of its rows."""
        above = self.builder.panels[self.builder.panels.index(self) - 1] if self is not self.builder.panels[0] else None
        if len(self.entries) < self.min_named or (above is not None and above.entries.keys() == self.entries.keys()):
            return 0
        columns = count_legend_columns(self.entries, self.builder.width_in - _LABELS_IN)
        self.axes.legend(
            list(self.entries.values()),
            [fill(label, _LEGEND_CHARACTERS) for label in self.entries],
            loc="lower left",
            bbox_to_anchor=(-0.02, 1.0),
            borderaxespad=lift_points / LABEL_POINTS,
            ncols=columns,
            title=self.builder.legend_title or None,
            alignment="left",
        )
        return -(-len(self.entries) // columns) + bool(self.builder.legend_title)


class FigureBuilder:
    """A figure under construction: its panels from top to bottom, its legend entries and its data so far."""

    def __init__(
        self, heights: Sequence[float], width_in: float = COLUMN_IN, columns: int = 1, axes: Sequence[Axes] | None = None
    ) -> None:
        """Create a grid of panels, filled row by row. ``heights`` holds the height of each row in inches.

        If the caller's ``axes`` are given, they take the place of the grid, and their figure keeps its layout. A figure
        that passes none draws all its panels, and the builder keeps those of the active :class:`Layout`.
        """
        self._layout = _ACTIVE_LAYOUT.get(Layout()) if axes is None else Layout()
        self._names: list[str] = []
        axes = axes or self._layout.axes
        width_in = self._layout.width_in or width_in
        if self._layout.panels:
            heights = [max(heights)] * len(self._layout.panels)
            columns = 1
        self.width_in = width_in
        self.heights_in = list(heights)
        self.label_break = " " if len(heights) == 1 else "\n"
        with paper_style():
            self.figure = Drawing(figsize=(width_in, sum(heights)))
            grid = self.figure.add_gridspec(len(heights), columns, height_ratios=self.heights_in)
            self._free = list(axes) or [
                self.figure.add_subplot(grid[row, column]) for row in range(len(heights)) for column in range(columns)
            ]
        self.figure.set_layout_engine("constrained", h_pad=0.03, w_pad=0.02, hspace=0.02)
        if axes:
            self.figure.host = axes[0].figure.figure
            # A layout engine has yet to widen the axes.
            self.width_in = 1.15 * axes[0].bbox.width / axes[0].figure.dpi + _LABELS_IN
        enable_fallbacks(self.figure.host or self.figure)
        # What the caller has put into its axes may have formulas.
        self._callers_texts = {text: written for own in axes for text, written in read_texts(own).items()}
        self._callers_artists = [
            artist
            for own in axes
            for artist in (*own.lines, own.xaxis.get_major_formatter(), own.yaxis.get_major_formatter())
        ]
        self.panels: list[Panel] = []
        #: What the series in the legend are values of.
        self.legend_title = ""
        #: If the figure leaves out panels: which it has, for the CSV file. Set it before drawing.
        self.selection = ""
        self.band_alpha = 0.18
        #: The height of the names and ticks above the top panel.
        self.marks_points = 0.0
        #: The time axis extends at least to this time, even if all lines are at zero.
        self.active_until_s = 0.0
        self._marks: dict[str, Artist] = {}
        self._rows: list[Row] = []
        self._selections: dict[tuple[str, str], str] = {}
        #: Whether the page draws the figure from its record, and the marked intervals of that record.
        self.is_time_plot = False
        self.spans: list[Span] = []

    def add_panel(self, name: str, x_scale: Scale, y_scale: Scale, y_label: str) -> Panel:
        """Create the next panel, filling the grid row by row from the top."""
        self._names.append(name)
        if self._layout.has_choice and (not self._free or name not in (self._layout.panels or [name])):
            return Panel(self, Figure().add_subplot(), name, x_scale, y_scale, y_label)
        panel = Panel(self, self._free.pop(0), name, x_scale, y_scale, y_label)
        self.panels.append(panel)
        return panel

    @property
    def has_room(self) -> bool:
        """Whether there is space for another panel."""
        return bool(self._free)

    def heighten(self, panel: Panel, extra_in: float) -> None:
        """Make a panel of a figure with one column higher. The caller's own axes keep their size."""
        if self.figure.host is None and (cell := panel.axes.get_subplotspec()) is not None:
            self.heights_in[cell.rowspan.start] += extra_in
            cell.get_gridspec().set_height_ratios(self.heights_in)

    def leave_empty(self) -> None:
        """Leave the next panel's space empty."""
        if not self._layout.has_choice:
            self._free.pop(0).set_axis_off()

    def mark(self, label: str, artist: Artist) -> None:
        """Add a legend entry below the panels, such as that of a marker, once per label."""
        self._marks.setdefault(label, artist)

    def mark_hollow(self, label: str = "hollow: lower bound") -> None:
        """Explain hollow markers in the legend."""
        self.mark(label, Line2D([], [], color=MARK_GREY, ls="none", marker="o", markersize=4, markerfacecolor="white"))

    def mark_footnote(self, footnote: str) -> None:
        """Add a footnote, which starts with its sign, to the legend."""
        self.mark(footnote, Line2D([], [], linestyle="none"))

    def mark_ring(self) -> None:
        """Explain the rings of a Pareto front in the legend."""
        self.mark("Pareto-optimal", Line2D([], [], linestyle="none", **{**RING, "markersize": 7}))

    def mark_series(self, label: str, series_style: SeriesStyle) -> None:
        """Add a series of points to the legend, with a filled marker even if some of its points are hollow."""
        self.mark(
            label, Line2D([], [], color=series_style.colour, linestyle="none", marker=series_style.marker, markersize=4)
        )

    def note(self, panel: Panel, label: str, series: Series) -> None:
        """Record the data of a series for the figure's CSV file."""
        if panel not in self.panels:
            return
        if selection := "; ".join(filter(None, (self.selection, panel.selection, series.selection))):
            self._selections[panel.name, label] = selection
        empty: list[float | None] = [None] * len(series.x)
        low = empty if series.low is None else series.low.tolist()
        high = empty if series.high is None else series.high.tolist()
        x_unit, y_unit = find_base_unit(panel.x_scale.unit), find_base_unit(panel.y_scale.unit)
        rows = zip(series.x.tolist(), series.y.tolist(), low, high, strict=True)
        self._rows += [(panel.name, label, x, x_unit, y, y_unit, bottom, top) for x, y, bottom, top in rows]

    def note_span(self, label: str, start_s: float, end_s: float) -> None:
        """Record a marked interval as a CSV row: x and low are its start, high is its end."""
        self._rows.append(("marks", label, start_s, "s", None, "s", start_s, end_s))

    def check_choice(self) -> None:
        """Raise ScenarioError if the chosen panels or axes do not match the panels that were drawn."""
        self._layout.select(self._names)

    def _record(self) -> TimePlot:
        top = self.panels[0]
        start, end = top.axes.get_xlim()
        return TimePlot(
            time_scale=top.x_scale,
            start_s=start * top.x_scale.factor,
            end_s=end * top.x_scale.factor,
            panels=tuple(panel.record() for panel in self.panels if panel.curves),
            spans=tuple(self.spans),
        )

    def finish(self, name: str, title: str, caption: str) -> Drawing:
        """Place the legends outside the axes, where they cover no data, and make room for them."""
        self.check_choice()
        drawing = self.figure
        drawing.name, drawing.title, drawing.caption, drawing.rows = name, title, caption, tuple(self._rows)
        drawing.selections = self._selections
        with paper_style():
            for panel in self.panels:
                if not any(curve.get_label() in self._marks for curve in panel.curves):
                    panel.make_single_curve_solid()
                panel.limit_axes([row for row in self._rows if row[0] == panel.name])
                panel.label_narrow_log_axes()
                panel.abbreviate_millions()
                panel.fit_whole_lines()
            if self.is_time_plot and any(panel.curves for panel in self.panels):
                drawing.time_plot = self._record()
            for panel in self.panels if drawing.host else ():
                panel.entries = (panel.entries if len(panel.entries) >= panel.min_named else {}) | self._marks
                panel.min_named = 1
            rows = [panel.draw_legend(2 + self.marks_points * (panel is self.panels[0])) for panel in self.panels]
            for panel in self.panels:
                escape_formulas(panel.axes, self._callers_texts)
                escape_names(panel.axes, self._callers_artists)
            if drawing.host:
                return drawing
            if self._marks:
                columns, heading = (
                    count_legend_columns(self._marks, self.width_in),
                    "" if any(rows) else self.legend_title,
                )
                rows.append(-(-len(self._marks) // columns) + bool(heading))
                legend = self.figure.legend(
                    list(self._marks.values()),
                    list(self._marks),
                    loc="outside lower center",
                    ncols=columns,
                    title=heading,
                )
                escape_formulas(legend, {})
            self.figure.align_ylabels([panel.axes for panel in self.panels])
            height_in = sum(self.heights_in) + _LEGEND_ROW_IN * sum(rows) + self.marks_points / 72
            self.figure.set_size_inches(self.width_in, height_in)
            self.figure.freeze_layout()
        return drawing


@dataclass(frozen=True)
class Layout:
    """What the caller chooses of a figure: its width, the axes to draw into, its panels, its bins and its time range."""

    width_in: float | None = None
    axes: Sequence[Axes] = ()
    panels: Sequence[str] = ()
    bin_s: float | None = None
    start_s: float | None = None
    end_s: float | None = None

    @property
    def has_choice(self) -> bool:
        """Whether only some panels may be wanted."""
        return bool(self.axes or self.panels)

    @contextmanager
    def activate(self) -> Iterator[None]:
        """Apply the layout to the figures that are drawn in the block, which thus need not pass it on."""
        layout_token = _ACTIVE_LAYOUT.set(self)
        window_token = CHOSEN_WINDOW_S.set(self.bin_s)
        try:
            yield
        finally:
            CHOSEN_WINDOW_S.reset(window_token)
            _ACTIVE_LAYOUT.reset(layout_token)

    def select(self, names: Sequence[str], limit: int | None = None) -> list[str]:
        """Return the chosen panels among ``names``; by default the first ones. Raises ScenarioError."""
        if unknown := [name for name in self.panels if name not in names]:
            raise ScenarioError(f"the figure has no panel {unknown[0]!r} (panels: {', '.join(names)})")
        chosen = list(self.panels or names[: len(self.axes) or limit])
        if self.axes and len(self.axes) != len(chosen):
            raise ScenarioError(f"ax has {len(self.axes)} axes: give one for each panel ({', '.join(chosen)})")
        return chosen

    def create_builder(self, count: int, height_in: float, columns: int = 1) -> FigureBuilder:
        """Return a builder for ``count`` panels of that height, in ``columns`` columns if the width allows it."""
        width_in = self.width_in or (PAGE_IN if columns > 1 else COLUMN_IN)
        columns = columns if width_in > 1.5 * COLUMN_IN else 1
        return FigureBuilder([height_in] * -(-count // columns), width_in, columns, self.axes)


_ACTIVE_LAYOUT: ContextVar[Layout] = ContextVar("active_layout")


def get_active_layout() -> Layout:
    """Return the layout that the caller of a run's figure has chosen."""
    return _ACTIVE_LAYOUT.get(Layout())


def draw_named(figures: Mapping[str, Callable[..., Drawing | Omitted]], name: str, *arguments: object) -> Drawing:
    """Draw the figure ``name``. Raises ScenarioError for an unknown name, and with the reason if it has no data."""
    if name not in figures:
        raise ScenarioError(f"there is no figure {name!r} (figures: {', '.join(figures)})")
    drawn = figures[name](*arguments)
    if isinstance(drawn, Omitted):
        raise ScenarioError(f"no figure {name!r}: {drawn.reason}")
    return drawn


def count_legend_columns(entries: Mapping[str, Artist], width_in: float) -> int:
    """The maximum number of columns (up to 5) in which a legend of these entries fits into ``width_in``.

    The order is that of the legend: down the first column, then down the next. Each column is as wide as its longest
    label.
    """
    widths = [measure_text(label, matplotlib.rcParams["legend.fontsize"]) for label in entries]
    for count in range(min(5, len(entries)), 1, -1):
        if sum(_HANDLE_POINTS + max(column) for column in np.array_split(widths, count)) <= 72 * width_in:
            return count
    return 1


def format_short_count(value: float) -> str:
    """A count for an axis: 0, 10, 1k, 100k, 10M."""
    for factor, letter in ((1e6, "M"), (1e3, "k")):
        if abs(value) >= factor:
            return f"{value / factor:g}{letter}"
    return f"{value:g}"


def find_base_unit(unit: str) -> str:
    """Return the base unit in which data for an axis ``unit`` is recorded: seconds, bytes, bytes/s or ratio."""
    if unit == REQUESTS_PER_S.unit:
        return "1/s"
    parsed = parse_numbers([f"1{unit.removeprefix('1')}"])
    return unit if parsed is None else parsed[0]
