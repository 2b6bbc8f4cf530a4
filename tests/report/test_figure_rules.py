"""Rules for figures and pages: shares end at 100 %, latencies start at 0, markers are named, six figures are open."""

import re
from pathlib import Path

import numpy as np
import pytest
from matplotlib.axis import Axis
from matplotlib.colors import same_color
from matplotlib.lines import Line2D
from matplotlib.text import Text

from feitian_sim.cli.main import invoke
from feitian_sim.report.build import build_report
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder
from feitian_sim.report.figures.drawing.style import BLUE, LABEL_POINTS, SeriesStyle
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.figures.run import FIGURES, SUBJECTS
from feitian_sim.report.figures.study.catalogue import draw_study

CELL = """
name: cell
duration: 1m
cluster: {racks: 5, machines_per_rack: 2, machine: {disks: 2, disk: hdd-2tb, nic: 10Gbit/s}}
pangu: {heartbeat: {timeout: 5s}, dataset: {bytes: 2GiB}, survey: {bursts: [3, 4, 8]}}
load: [{kind: read, name: r, read_size: 1MiB, arrival: {kind: poisson, rate: 2/s}}]
faults: [{kind: machine-crash, at: 5s, duration: 1h, target: {role: pangu.chunkserver, mode: fixed, value: 1}}]
"""


def symbol(line: Line2D) -> object:
    """What a legend must explain: any hollow marker by a hollow one, a filled marker by its shape."""
    face = line.get_markerfacecolor()
    return "hollow" if same_color(face, "none") or same_color(face, "white") else line.get_marker()


def list_tick_labels(axis: Axis) -> list[str]:
    low, high = sorted(axis.get_view_interval())
    ticks = zip(axis.get_majorticklocs(), axis.get_majorticklabels(), strict=True)
    return [label.get_text() for value, label in ticks if low <= value <= high and label.get_text()]


def violations(drawing: Drawing) -> list[str]:
    legends = [*drawing.legends, *filter(None, (axes.get_legend() for axes in drawing.axes))]
    named = {symbol(handle) for legend in legends for handle in legend.legend_handles if isinstance(handle, Line2D)}
    found = []
    for axes in drawing.axes:
        for axis in (axes.xaxis, axes.yaxis):
            label, (low, high) = axis.get_label_text(), sorted(axis.get_view_interval())
            if label.endswith("(%)") and high > 100:
                found.append(f"{label} ends at {high}")
            is_duration = re.search(r"\((µs|ms|s|min|h)\)$", label) and not label.startswith("simulated time")
            if is_duration and axis.get_scale() == "linear" and low > 0:
                found.append(f"{label} starts at {low}")
        # The caps of error bars have no legend.
        points = [line for line in axes.lines if line.get_linestyle() == "None" and line.get_marker() not in "_|"]
        found += [f"marker {symbol(line)} is not in the legend" for line in points if symbol(line) not in named]
    texts = [text for text in drawing.findobj(Text) if text.get_text()]
    found += [f"{text.get_text()} is too small" for text in texts if text.get_fontsize() < LABEL_POINTS]
    return [f"{drawing.name}: {text}" for text in found]


@pytest.mark.release
def test_figures_of_a_run_and_of_a_comparison_keep_the_rules(one_run: Path, tmp_path: Path) -> None:
    (tmp_path / "cell.yaml").write_text(CELL, encoding="utf-8")
    options = ["--vary=pangu.replicas=2,3", "--runs=2", "--no-figures", "-q", "-o", str(tmp_path)]
    invoke(["compare", str(tmp_path / "cell.yaml"), *options])
    (folder,) = tmp_path.glob("*-compare")
    shown, of_comparison = build_report(one_run).draw(None), draw_study("compare", folder).drawings
    assert {"latency-cdf", "throughput", "recovery", "recovery-curves"} <= {drawing.name for drawing in of_comparison}
    assert [text for drawing in (*shown.drawings, *of_comparison) for text in violations(drawing)] == []
    assert shown.drawings[0].name == "recovery"


@pytest.mark.parametrize(
    ("scale", "values", "limits"),
    [
        (Scale(0.01, "%"), (0.5, 1.0), (0, 100)),
        (Scale(0.01, "%"), (0.5, 2.5), (0, 262.5)),
        (Scale(1, "s"), (5, 7), (0, 7.35)),
    ],
)
def test_the_builder_limits_any_axis(scale: Scale, values: tuple[float, float], limits: tuple[float, float]) -> None:
    builder = FigureBuilder([1.0])
    panel = builder.add_panel("a", Scale(1.0, ""), scale, "a")
    panel.draw_line("a", Series(np.array([0.0, 1.0]), np.array(values)), SeriesStyle(BLUE))
    panel.axes.margins(y=0.05)
    assert builder.finish("a", "", "").axes[0].get_ylim() == pytest.approx(limits)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("low", "high", "labels"),
    [(130, 900, ["200", "500"]), (7, 60, ["10", "20", "50"]), (210, 420, None), (310, 330, None), (2.1e-9, 9e-9, None)],
)
def test_a_narrow_logarithmic_axis_has_numbers(low: float, high: float, labels: list[str] | None) -> None:
    builder = FigureBuilder([1.0])
    panel = builder.add_panel("a", Scale(1.0, ""), Scale(1.0, ""), "a")
    panel.axes.set(xscale="log", xlim=(low, high))
    panel.set_logarithmic("y", low, high)
    axes = builder.finish("a", "", "").axes[0]
    for axis in (axes.xaxis, axes.yaxis):
        assert len(set(list_tick_labels(axis))) >= 2
        assert labels is None or list_tick_labels(axis) == labels


def test_every_figure_has_one_subject() -> None:
    assert sorted(name for names in SUBJECTS.values() for name in names) == sorted(FIGURES)


def test_millions_are_written_on_the_ticks_and_not_under_the_legend() -> None:
    builder = FigureBuilder([1.5])
    panel = builder.add_panel("chunks", Scale(1.0, ""), Scale(1.0, ""), "chunks")
    panel.axes.plot([0, 1], [0, 1.7e6])
    axis = builder.finish("recovery", "Recovery", "").axes[0].yaxis
    assert "1.5M" in [label.get_text() for label in axis.get_ticklabels()]
    assert axis.get_major_formatter().get_offset() == ""
