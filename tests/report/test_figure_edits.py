"""Figures stay right when their caller edits them with matplotlib."""

from io import BytesIO
from typing import Any

import pytest
from matplotlib.axis import Axis
from matplotlib.figure import Figure
from matplotlib.text import Text

import feitian_sim
from feitian_sim.report.figures.drawing.builder import FigureBuilder
from feitian_sim.report.figures.drawing.units import Scale

NAME = "_at $5 or $6"
FORMULA = r"$\lambda$ (1/s)"
QUEUE = {
    "name": "queue",
    "duration": "10s",
    "cluster": {"racks": 1, "machines_per_rack": 2, "machine": {"cores": 1}},
    "load": [
        {
            "kind": "requests",
            "name": name,
            "arrival": {"kind": "poisson", "rate": "15/s"},
            "service": {"kind": "exponential", "mean": "10ms"},
        }
        for name in ("users", "others")
    ],
    "faults": [{"kind": "machine-crash", "at": "2s", "duration": "2s", "target": {"machine": "r0/m1"}}],
    "sweep": {"cluster.racks": [1, 2, 4]},
}

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> Any:
    return feitian_sim.load(feitian_sim.sweep(QUEUE, output=tmp_path_factory.mktemp("queue")).attrs["directory"])


def render(figure: Figure) -> None:
    figure.savefig(BytesIO(), format="raw", dpi=figure.dpi)


def read(text: Text) -> tuple[str, bool]:
    """Return what matplotlib prints, and whether as a formula."""
    return text._preprocess_math(text.get_text())


def list_shown_ticks(axis: Axis) -> list[float]:
    low, high = sorted(axis.get_view_interval())
    return [tick for tick in axis.get_majorticklocs() if low <= tick <= high]


def test_a_logarithmic_axis_in_the_paper_style_has_powers_of_ten():
    with feitian_sim.paper_style():
        figure = Figure(figsize=(3.3, 2))
        axes = figure.subplots()
        axes.semilogy([1, 2, 3], [1, 30, 900])
        render(figure)
    assert {read(label)[1] for label in axes.get_yticklabels()} == {True}


@pytest.mark.parametrize("has_host", [False, True])
def test_the_callers_texts_are_formulas_and_names_are_not(results: Any, has_host: bool):
    host = Figure().add_subplot(title=FORMULA) if has_host else None
    drawing = results.plot("latency-cdf", ax=host, panels="users", names={"1": NAME, "2": NAME[1:]})
    axes = host or drawing.axes[0]
    axes.set_xlabel(FORMULA)
    axes.set_xscale("log")
    render(drawing)
    assert read(axes.xaxis.label) == (FORMULA, True)
    assert read(axes.title) == ((FORMULA, True) if has_host else ("", False))
    assert {read(label)[1] for label in axes.get_xticklabels()} == {True}
    assert read(axes.get_legend().get_texts()[0]) == (NAME, False)
    assert (NAME[1:], False) in map(read, axes.legend().get_texts())


def test_an_axis_from_zero_starts_near_its_values_when_it_becomes_logarithmic(results: Any):
    drawing = results.plot("throughput", panels="users")
    drawing.axes[0].set_yscale("log")
    render(drawing)
    smallest = min(row[4] for row in drawing.rows if row[4])
    assert smallest / 2 < drawing.axes[0].get_ylim()[0] < smallest


def test_all_panels_and_the_name_of_a_fault_follow_other_limits_of_time(results: Any):
    drawing = results.plot("throughput")
    top, bottom = drawing.axes
    (name,) = top.texts
    for limits, start_s in (((3, 6), 3), ((0, 40), 2)):
        bottom.set_xlim(limits)
        render(drawing)
        assert top.get_xlim() == limits
        assert name.get_window_extent().x0 == pytest.approx(top.transData.transform((start_s, 0))[0], abs=1)
    bottom.set_xlim(5, 9)
    render(drawing)
    assert not name.get_visible()


def test_ticks_and_points_follow_other_limits(results: Any):
    drawing = results.plot("sweep", panels="workloads.requests_per_s[users]")
    (axes,) = drawing.axes
    (servers,) = axes.child_axes
    assert (list_shown_ticks(axes.xaxis), axes.lines[0].get_clip_on()) == ([0, 1, 2, 4], False)
    axes.set_xlim(3, 40)
    render(drawing)
    assert max(list_shown_ticks(axes.xaxis)) == 40
    assert axes.lines[0].get_clip_on()
    axes.set_xscale("log")
    render(drawing)
    assert servers.get_xlim() == pytest.approx((6, 80))


def test_a_narrow_logarithmic_axis_has_ticks_when_it_is_widened():
    builder = FigureBuilder([2.5])
    builder.add_panel("a", Scale(1.0, ""), Scale(1.0, ""), "a").set_logarithmic("y", 7, 60)
    (axes,) = builder.finish("a", "", "").axes
    axes.set_ylim(1e-12, 100)
    assert 3 <= len(list_shown_ticks(axes.yaxis)) <= 15


@pytest.mark.parametrize(("name", "size_in"), [("throughput", (2.6, 2.4)), ("sweep", (4.5, 4.5))])
def test_the_texts_of_a_smaller_figure_stay_inside(results: Any, name: str, size_in: tuple[float, float]):
    drawing = results.plot(name)
    drawing.set_size_inches(size_in)
    render(drawing)
    texts = [text for axes in drawing.axes for text in (axes.xaxis.label, axes.yaxis.label, axes._left_title)]
    for text in (text for text in texts if text.get_text()):
        box = text.get_window_extent()
        assert drawing.bbox.padded(1).count_contains(box.corners()) == 4, text
