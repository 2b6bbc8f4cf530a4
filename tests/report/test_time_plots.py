"""Time plots in Chromium: the hover has the values of the CSV files, all plots share a zoom, and labels stay text."""

import csv
import io
import re
from collections.abc import Iterator, Sequence
from itertools import combinations
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.report.build import build_report
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import Drawing
from feitian_sim.report.figures.drawing.style import CYCLE
from feitian_sim.report.figures.drawing.time_plot import Span, SpanKind, TimeLine, TimePanel, TimePlot
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.formats.time_plots import format_time_plot, format_time_plot_assets
from tests.support.paths import TEST_DATA
from tests.support.report.browser import chromium, tab

HOSTILE = "</script><!--<img src=x onerror=alert(1)>\"'&amp;"
#: The units of a hover that are not base units.
FACTORS = {"µs": 1e-6, "ms": 1e-3, "min": 60, "h": 3600, "%": 0.01, "kB": 1e3, "MB": 1e6, "GB": 1e9, "TB": 1e12}

READ_TOOLTIP = """(plot) => ({
    time: plot.querySelector(".tp-time").textContent,
    readings: [...plot.querySelectorAll(".tp-reading")].map((cell) => ({ ...cell.dataset, text: cell.textContent })),
})"""


@pytest.fixture(scope="module")
def browser() -> Iterator[Any]:
    with chromium() as started:
        yield started


@pytest.fixture
def page(browser: Any) -> Iterator[Any]:
    """A tab, in which a script error or a network request fails the test."""
    requests: list[str] = []
    with tab(browser) as opened:
        opened.on("request", lambda request: requests.append(request.url))
        yield opened
    assert requests == []


@pytest.fixture(scope="module", params=["run", "sweep"])
def drawings(request: pytest.FixtureRequest, one_run: Path, tmp_path_factory: pytest.TempPathFactory) -> list[Drawing]:
    """The first three time plots of a run, or of a sweep."""
    folder = one_run
    if request.param == "sweep":
        output = tmp_path_factory.mktemp("sweep")
        scenario = TEST_DATA / "statements" / "nic-is-not-the-limit.yaml"
        options = ["--vary=pangu.repair.per_cluster=2,4", "--runs=1", "-j1", "-q", "--no-figures"]
        assert invoke(["sweep", str(scenario), *options, "-o", str(output)]) == ExitCode.DONE
        (folder,) = {path.resolve().parent for path in output.glob("*/manifest.json")}
    draw = build_report(folder).draw
    assert draw is not None
    return [drawing for drawing in draw(None).drawings if drawing.time_plot][:3]


def show(page: Any, drawings: Sequence[Drawing], folded: Sequence[Drawing] = ()) -> None:
    """Open a page of time plots, and wait until the first is drawn."""
    shown = "".join(map(format_time_plot, drawings))
    hidden = "".join(map(format_time_plot, folded))
    details = f"<details><summary>More</summary>{hidden}</details>"
    page.set_content(f"<!doctype html><body>{shown}{details}{format_time_plot_assets()}</body>")
    page.wait_for_selector(".u-over")


def create_drawing(series: Series, label: str = "reads", spans: Sequence[Span] = ()) -> Drawing:
    """Return a figure of 100 s with two step curves, in which every label is ``label``."""
    lines = tuple(TimeLine(label=label, series=series, style=style, steps=True) for style in CYCLE[:2])
    panel = TimePanel(name=label, label=label, scale=Scale(1.0, ""), axis="linear", limits=(0, 10), lines=lines)
    drawing = Drawing()
    drawing.name = label
    drawing.title = label
    drawing.time_plot = TimePlot(time_scale=Scale(1.0, "s"), start_s=0, end_s=100, panels=(panel,), spans=tuple(spans))
    return drawing


def point_at(plot: Any, share: float) -> None:
    """Move the pointer into the first panel of a plot, at a share of its width."""
    area = plot.locator(".u-over").first
    area.hover(position={"x": share * area.bounding_box()["width"], "y": 20})


def parse_quantity(text: str) -> float:
    """Return the first quantity of a text in its base unit."""
    match = re.search(r"([\d,.]+) ?([^\s/]*)", text)
    assert match is not None, text
    return float(match[1].replace(",", "")) * FACTORS.get(match[2], 1)


def read_time_s(plot: Any, share: float) -> float:
    point_at(plot, share)
    return parse_quantity(plot.locator(".tp-time").text_content())


def look_up(drawing: Drawing, reading: dict[str, str], time_s: float) -> str:
    """Return the cell of the figure's CSV file for a line of the tooltip; empty if the line has no value there."""
    assert drawing.time_plot is not None
    (panel,) = [panel for panel in drawing.time_plot.panels if panel.name == reading["panel"]]
    (line,) = [line for line in panel.lines if line.label == reading["series"]]
    rows = [row for row in csv.DictReader(io.StringIO(drawing.format_csv())) if row["panel"] == panel.name]
    rows = [row for row in rows if row["series"] == line.label]
    if line.steps:
        earlier = [row for row in rows if float(row["x"]) <= time_s + 1e-9]
        return earlier[-1]["y"] if earlier and time_s <= float(rows[-1]["x"]) else ""
    if " at " in reading["text"]:
        time_s = parse_quantity(reading["text"].partition(" at ")[2])
    return min(rows, key=lambda row: abs(float(row["x"]) - time_s))["y"]


@pytest.mark.slow
def test_the_hover_shows_the_value_of_the_csv_file(page: Any, drawings: list[Drawing]):
    show(page, drawings)
    values = set()
    for drawing, plot in zip(drawings, page.locator(".time-plot").all(), strict=True):
        for share in (0.13, 0.27, 0.42, 0.71):
            point_at(plot, share)
            tooltip = plot.evaluate(READ_TOOLTIP)
            for reading in tooltip["readings"]:
                cell = look_up(drawing, reading, parse_quantity(tooltip["time"]))
                if cell:
                    assert parse_quantity(reading["text"]) == pytest.approx(float(cell), rel=0.005), reading
                    values.add(cell)
                else:
                    assert not re.search(r"\d", reading["text"])
    assert len(values) >= 3


@pytest.mark.slow
def test_zooming_one_plot_zooms_all_and_a_double_click_resets(page: Any, drawings: list[Drawing]):
    show(page, [drawings[0], drawings[-1]], folded=drawings[:1])
    first, second, folded = page.locator(".time-plot").all()
    start_s = read_time_s(first, 0.2)
    end_s = read_time_s(first, 0.4)
    point_at(first, 0.2)
    page.mouse.down()
    point_at(first, 0.4)
    page.mouse.up()
    page.click("summary")
    tolerance_s = 0.02 * (end_s - start_s)
    # The hover of a curve jumps to its points, so the second plot is checked by the place of its cursor.
    for plot in (first, folded):
        assert read_time_s(plot, 0.75) == pytest.approx(start_s + 0.75 * (end_s - start_s), abs=tolerance_s)
    cursors = [plot.locator(".chart-cursor").first.bounding_box()["x"] for plot in (first, second, folded)]
    assert cursors == pytest.approx([cursors[0]] * 3, abs=1)
    second.locator(".u-over").first.dblclick()
    for plot in (first, folded):
        assert read_time_s(plot, 0.2) == start_s


@pytest.mark.slow
def test_a_step_holds_until_a_gap_and_a_bound_is_marked(page: Any):
    times_s = np.array([0.0, 20, 40, 60, 80, 100])
    is_bound = times_s == 60
    show(page, [create_drawing(Series(times_s, np.array([3, 3, np.nan, 7, 7, 7]), is_bound=is_bound))])
    plot = page.locator(".time-plot")
    texts = []
    for share in (0.39, 0.41, 0.61, 0.81):
        point_at(plot, share)
        texts.append(plot.evaluate(READ_TOOLTIP)["readings"][0]["text"])
    assert texts == ["3", "no value", "≥ 7", "7"]
    assert "lower bound" in plot.inner_text()


@pytest.mark.slow
def test_hostile_labels_stay_text(page: Any):
    spans = [Span(kind=kind, label=HOSTILE, start_s=40, end_s=60) for kind in SpanKind]
    show(page, [create_drawing(Series(np.array([0.0, 100]), np.ones(2)), HOSTILE, spans)])
    point_at(page.locator(".time-plot"), 0.5)
    for selector in (".tp-name", ".tp-title", ".tp-entry", ".tp-active", ".tp-group"):
        assert set(page.locator(selector).all_text_contents()) == {HOSTILE}
    assert page.locator("img").count() == 0


@pytest.mark.slow
@pytest.mark.parametrize("width", [1000, 420])
def test_names_fit_a_resized_plot_and_cover_no_other_name_or_line(page: Any, width: int):
    times_s = (0, 2, 3, 50, 51, 99, 100)
    spans = [
        Span(kind=SpanKind.LINE, label=f"disk r{time_s}/m0/d0 fails", start_s=time_s, end_s=time_s) for time_s in times_s
    ]
    spans += [Span(kind=SpanKind.SHADED, label="a long name " * 20, start_s=45, end_s=55)]
    spans += [Span(kind=SpanKind.LINE, label="oss.server@r3/m1 killed (process stopped) " * 2, start_s=48, end_s=48)]
    spans += [Span(kind=SpanKind.TICK, label="crash", start_s=time_s, end_s=time_s) for time_s in range(100)]
    show(page, [create_drawing(Series(np.array([0.0, 100]), np.ones(2)), spans=spans)])
    page.set_viewport_size({"width": width, "height": 900})
    page.wait_for_function("document.querySelector('canvas').getBoundingClientRect().right <= innerWidth")
    boxes = page.locator(".tp-name, .tp-bar.tp-line, .tp-bar.tp-tick, canvas").evaluate_all(
        "(elements) => elements.map((element) => element.getBoundingClientRect().toJSON())"
    )
    assert page.locator(".tp-name").count() == len(times_s) + 3
    assert page.locator(".tp-name").evaluate_all("(names) => names.every((name) => name.scrollWidth <= name.clientWidth)")
    assert all(box["left"] >= 0 and box["right"] <= width for box in boxes)
    for first, second in combinations(boxes, 2):
        is_beside = first["right"] <= second["left"] or second["right"] <= first["left"]
        assert is_beside or first["bottom"] <= second["top"] or second["bottom"] <= first["top"]


@pytest.mark.slow
def test_the_tooltip_of_a_bar_has_its_end(page: Any):
    spans = [
        Span(kind=SpanKind.SHADED, label="r3 power loss", start_s=10, end_s=72.5),
        Span(kind=SpanKind.STRIP, label="no leader", start_s=10, end_s=10.002),
        Span(kind=SpanKind.LINE, label="disk fails", start_s=80, end_s=80),
    ]
    show(page, [create_drawing(Series(np.array([0.0, 100]), np.ones(2)), spans=spans)])
    titles = page.locator(".tp-bar").evaluate_all("(bars) => bars.map((bar) => bar.title)")
    assert sorted(titles) == ["disk fails: 80 s", "no leader: 10 s to 10.002 s", "r3 power loss: 10 s to 72.5 s"]
    assert page.get_attribute(".tp-name.tp-shaded", "title") == "r3 power loss: 10 s to 72.5 s"


@pytest.mark.slow
def test_text_keeps_its_size_on_a_phone(page: Any):
    page.set_viewport_size({"width": 420, "height": 900})
    spans = [Span(kind=SpanKind.SHADED, label="r3 power loss", start_s=10, end_s=70)]
    show(page, [create_drawing(Series(np.array([0.0, 100]), np.ones(2)), spans=spans)])
    fonts = page.locator(".tp-name, .tp-title, .tp-entry, .tp-hint").evaluate_all(
        "(texts) => texts.map((text) => getComputedStyle(text).fontSize)"
    )
    fonts.append(page.evaluate("document.querySelector('canvas').getContext('2d').font"))
    assert min(float(font.partition("px")[0]) for font in fonts) >= 12


def test_steps_that_repeat_a_value_add_nothing_to_the_page():
    times_s = np.linspace(0, 100, 20_001)
    element = format_time_plot(create_drawing(Series(times_s, np.floor(times_s / 50))))
    assert len(element) < 2000


@pytest.mark.slow
def test_without_javascript_a_note_names_the_image():
    element = format_time_plot(create_drawing(Series(np.array([0.0, 100]), np.ones(2))))
    assert re.search(r"<noscript>.*figures/reads\.svg.*</noscript>", element)
