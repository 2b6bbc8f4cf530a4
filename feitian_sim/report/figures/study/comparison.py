"""Figures that only a comparison has: pairs of metrics, and detection.

They are drawn from the files in the comparison's folder: ``comparison.json`` and the facts of each run.
"""

from collections.abc import Mapping, Sequence
from functools import cached_property
from pathlib import Path
from textwrap import fill
from typing import Any, Literal

import numpy as np
from matplotlib.axes import Axes
from matplotlib.lines import Line2D
from matplotlib.ticker import NullFormatter

from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.studies.study import Point, is_condition_axis
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import MIN_BAND_RUNS, Floats, Series
from feitian_sim.report.data.variants import SweepAxis, Variants
from feitian_sim.report.figures.drawing.builder import PLAIN, Drawing, FigureBuilder, Layout, Omitted, Panel
from feitian_sim.report.figures.drawing.style import (
    MARK_GREY,
    PAGE_IN,
    VARIANTS,
    SeriesStyle,
    choose_styles,
    paper_style,
)
from feitian_sim.report.figures.drawing.units import Scale, scale_of
from feitian_sim.report.figures.run import detection

Part = Mapping[str, Any]
PARTIAL_FOOTNOTE = "* mean of only the runs that have a value"
_PANELS = 4
#: Its product with the chance of a loss is the same under every placement, so a plot of the two shows nothing.
_BURST_SIZE = "pangu.burst_incident_chunks"


class Compared(Variants):
    """A comparison's results folder, read to draw figures. Raises EnvironmentFailure for any other folder.

    If the comparison has conditions, its variants are those under one of them, so that no figure mixes two.
    """

    #: None for the default of :attr:`condition`.
    chosen_condition: str | None = None

    @cached_property
    def document(self) -> Mapping[str, Any]:
        """Content of comparison.json."""
        if not self.is_comparison:
            raise EnvironmentFailure(f"{self.folder} is not the folder of a comparison: it has no comparison.json")
        return read_document(self.folder / "comparison.json")

    @cached_property
    def is_comparison(self) -> bool:
        """Whether the folder is that of a comparison with results, and not of a sweep."""
        return (self.folder / "comparison.json").is_file()

    @cached_property
    def conditions(self) -> dict[str, Part]:
        """The conditions by name; empty for a sweep."""
        entries = self.document.get("conditions", ()) if self.is_comparison else ()
        return {self._points_by_label[entry["baseline"]].condition: entry for entry in entries}

    @property
    def condition(self) -> str:
        """The chosen condition; by default the first. Empty without conditions."""
        if not self.conditions:
            return ""
        return self.chosen_condition or (self.list_chosen() or self.points)[0].condition

    def choose_condition(self, name: str | None) -> None:
        """Choose a condition by its name. Raises ScenarioError for an unknown one."""
        if name is not None and name not in self.conditions:
            raise ScenarioError(f"there is no condition {name!r} (conditions: {'; '.join(self.conditions) or 'none'})")
        self.chosen_condition = name

    def list_chosen(self) -> list[Point]:
        """Return the finished points of the chosen variants, under all conditions. Raises ScenarioError."""
        variants = dict.fromkeys(point.variant for point in self.points)
        if unknown := [name for name in self.chosen if name not in variants]:
            raise ScenarioError(f"there is no variant {unknown[0]!r} (variants: {'; '.join(variants)})")
        finished = [point for point in self.points if self.document["run_counts"].get(point.label)]
        return [point for point in finished if point.variant in (self.chosen or variants)]

    @property
    def shown(self) -> list[Point]:
        """The chosen variants that have a finished run. Raises ScenarioError for an unknown one."""
        if not (condition := self.condition):
            return super().shown
        return [point for point in self.list_chosen() if point.condition == condition]

    @property
    def axes(self) -> dict[str, SweepAxis]:
        """The keys in which the variants differ."""
        return {key: axis for key, axis in super().axes.items() if not (self.conditions and is_condition_axis(key))}

    def format_values(self, point: Point, without: str = "") -> str:
        """Return a variant's values for a legend, except that of the key ``without``."""
        text = super().format_values(point, without)
        return text if without else text or point.variant or "this scenario"

    def get_style(self, point: Point) -> SeriesStyle:
        """Return the line of a variant, which is the same under all conditions."""
        if not self.conditions:
            return super().get_style(point)
        choices = list(dict.fromkeys(other.choice for other in self.points))
        if self.chosen and len(choices) > len(VARIANTS):
            choices = [choice for choice in choices if choice.label in self.chosen]
        return choose_styles([dict(choice.values) for choice in choices])[choices.index(point.choice)]

    @property
    def labels(self) -> tuple[str, ...]:
        """The labels of the variants, in order."""
        return tuple(point.label for point in self.shown) if self.conditions else tuple(self.document["variants"])

    @cached_property
    def _points_by_label(self) -> dict[str, Point]:
        return {point.label: point for point in self.points}

    def get_label_style(self, label: str) -> SeriesStyle:
        """Colour, dashes and marker of a variant, the same in every figure."""
        return self.get_style(self._points_by_label[label])

    def format_legend(self, label: str) -> str:
        """The text of a variant in a legend."""
        return self.format_values(self._points_by_label[label])

    def read_tables(self, point: Point) -> tuple[Tables, ...]:
        """Open the facts of a point's finished runs."""
        return _Variant(self.folder, point.folder).runs

    def find_row(self, metric: str) -> Mapping[str, Any] | None:
        """Return a metric's row of the comparison, or None if no run measured the metric."""
        return next((row for row in self.document["metrics"] if row["name"] == metric), None)

    def read_estimates(self, metric: str) -> dict[str, tuple[float, float, float]]:
        """Return a metric's mean and interval limits by variant. A limit that is not drawn is set to the mean."""
        row = self.find_row(metric)
        estimates = {}
        labels = self.labels if self.conditions else None
        for label, cell in (row or {"variants": {}})["variants"].items():
            if cell["value"] is not None and (labels is None or label in labels):
                low, high = (cell["runs"] >= MIN_BAND_RUNS and cell["interval"]) or (cell["value"], cell["value"])
                estimates[label] = (cell["value"], low, cell["value"] if high is None else high)
        return estimates

    def is_at_least(self, metric: str, label: str) -> bool:
        """Whether a variant's mean for ``metric`` is only a lower bound on the true value."""
        row = self.find_row(metric)
        return bool(row and row["variants"][label]["at_least"])

    def is_partial(self, metric: str, label: str) -> bool:
        """Whether only some runs of a variant have a value of ``metric``."""
        row = self.find_row(metric)
        return bool(row and row["variants"][label]["runs"] < self.document["run_counts"][label])


class _Variant(RunData):
    """The runs of one variant."""

    def __init__(self, folder: Path, path: str) -> None:
        # The base constructor is skipped: the figures are drawn before the manifest and the summary are written.
        self.folder = folder
        self._path = path

    @cached_property
    def runs(self) -> tuple[Tables, ...]:
        """The finished runs of the variant."""
        return self.list_finished_runs(self._path)


def draw_metric_pairs(compared: Compared, layout: Layout) -> Drawing | Omitted:
    """Plot the metrics that the user has named against each other, two in each panel."""
    named = {f"{across['name']} / {up['name']}": (across, up) for across, up in list_metric_pairs(compared)}
    if not named:
        return Omitted("the variants differ in fewer than two metrics that show names")
    pairs = [named[name] for name in layout.select(list(named), _PANELS)]
    builder = layout.create_builder(len(pairs), 2.1 if len(pairs) == 1 else 1.6, min(2, len(pairs)))
    builder.legend_title = compared.format_keys()
    if len(pairs) < len(named):
        builder.selection = f"{len(pairs)} of {len(named)} pairs of metrics"
    with paper_style():
        for label in compared.labels:
            builder.mark_series(compared.format_legend(label), compared.get_label_style(label))
        for across, up in pairs:
            _draw_pair(builder, compared, across, up)
        while builder.has_room:
            builder.leave_empty()
    caption = "Each point is a variant." + compared.describe_runs()
    return builder.finish("pareto", "Metrics against each other", caption)


def list_metric_pairs(compared: Compared) -> list[tuple[Part, Part]]:
    """Pair the named metrics in which the variants differ, in the order of the table: the first up, the second across."""
    rows = [
        row
        for name in compared.document["selected"] or compared.document["goals"]
        if name != _BURST_SIZE
        and (row := compared.find_row(name))
        and name in (compared.document["selected"] or compared.document["show"])
        and len({mean for mean, _, _ in compared.read_estimates(name).values()}) > 1
    ]
    return list(zip(rows[1::2], rows[::2], strict=False))


def _draw_pair(builder: FigureBuilder, compared: Compared, across: Part, up: Part) -> None:
    xs, ys = compared.read_estimates(across["name"]), compared.read_estimates(up["name"])
    x_scale, y_scale = _scale(compared, across["name"]), _scale(compared, up["name"])
    panel = builder.add_panel(f"{across['name']} / {up['name']}", x_scale, y_scale, fill(up["label"], 20))
    both = [label for label in compared.labels if label in xs and label in ys]
    for label in both:
        x, y = np.array(xs[label]) / x_scale.factor, np.array(ys[label]) / y_scale.factor
        is_bound = any(compared.is_at_least(row["name"], label) for row in (across, up))
        _draw_point(panel, x, y, compared.get_label_style(label), is_bound)
        if any(compared.is_partial(row["name"], label) for row in (across, up)):
            panel.add_footnotes([PARTIAL_FOOTNOTE], x[0], y[0])
        builder.note(panel, label, Series(np.array([xs[label][0]]), np.array([ys[label][0]])))
    panel.axes.set_xlabel(f"{across['label']} ({x_scale.unit})" if x_scale.unit else across["label"])
    panel.axes.margins(0.12)
    if both:
        _spread_out(panel.axes, "x", [xs[label][0] / x_scale.factor for label in both])
        _spread_out(panel.axes, "y", [ys[label][0] / y_scale.factor for label in both])


def _draw_point(panel: Panel, x: Floats, y: Floats, series_style: SeriesStyle, is_bound: bool) -> None:
    """Draw a mean with error bars. ``x`` and ``y`` each hold mean, low and high in axis units."""
    drawn = panel.axes.errorbar(
        x[0],
        y[0],
        xerr=[[max(0.0, x[0] - x[1])], [max(0.0, x[2] - x[0])]],
        yerr=[[max(0.0, y[0] - y[1])], [max(0.0, y[2] - y[0])]],
        color=series_style.colour,
        marker=series_style.marker,
        markersize=4,
        linewidth=0.8,
        linestyle="none",
        markerfacecolor="white" if is_bound else series_style.colour,
    )
    drawn.lines[0].set_clip_on(False)
    if is_bound:
        panel.builder.mark_hollow()
    if x[1] < x[2] or y[1] < y[2]:
        panel.builder.mark("95 % interval", Line2D([], [], color=MARK_GREY, linewidth=0.8))


def _spread_out(axes: Axes, which: Literal["x", "y"], values: Sequence[float]) -> None:
    """Use a logarithmic axis if values differ by orders of magnitude, and otherwise one that includes zero."""
    if min(values) > 0 and max(values) > 20 * min(values):
        getattr(axes, f"set_{which}scale")("log")
        axis = axes.xaxis if which == "x" else axes.yaxis
        axis.set_major_formatter(PLAIN)
        axis.set_minor_formatter(NullFormatter())
    else:
        # Intervals of quantities that cannot be negative may reach below zero; the axis does not.
        axes.locator_params(axis=which, nbins=5)
        low, high = getattr(axes, f"get_{which}lim")()
        getattr(axes, f"set_{which}lim")(low if min(values) < 0 else 0.0, max(high, 1.08 * max(values), 0.0))


def _scale(compared: Compared, metric: str) -> Scale:
    row = compared.find_row(metric)
    assert row is not None
    return scale_of(row["unit"], max(abs(mean) for mean, _, _ in compared.read_estimates(metric).values()))


def draw_variant_detection(compared: Compared, layout: Layout) -> Drawing | Omitted:
    """Draw how well the alarm rules of each variant detect each kind of fault."""
    names = [str(row["name"]) for row in compared.document["metrics"] if row["name"].startswith("shennong.")]
    values = {name: compared.read_estimates(name) for name in names}
    return detection.draw_detection(
        {
            compared.format_legend(label): (
                {
                    name: detection.Measured(*estimates[label], compared.is_at_least(name, label))
                    for name, estimates in values.items()
                    if label in estimates
                },
                compared.get_label_style(label),
            )
            for label in compared.labels
        },
        layout.width_in or PAGE_IN,
    )
