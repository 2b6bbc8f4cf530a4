"""Figures: the same bytes twice, each with exactly its data, and none without data."""

import csv
import io
import json
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.tables import write_columns
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import CSV_HEADER, Drawing
from feitian_sim.report.figures.drawing.gallery import draw_gallery
from feitian_sim.report.figures.drawing.style import COLUMN_IN, CYCLE, FORMATS, PAGE_IN
from feitian_sim.report.figures.run import FIGURES
from feitian_sim.report.plots import Plots
from feitian_sim.report.render import render
from tests.support.report.synthetic_results import DURATION_S, write_results


@pytest.fixture(scope="module")
def drawings(one_run: Path) -> dict[str, Drawing]:
    return {drawing.name: drawing for drawing in draw_gallery(RunData(one_run)).drawings}


def rows(drawing: Drawing) -> list[dict[str, str]]:
    return list(csv.DictReader(io.StringIO(drawing.format_csv())))


#: Those about the loads of the base services, and about jobs, have scenarios of their own.
OF_OTHERS = (
    "attempts", "resources", "job-queue", "completion", "job-gantt", "job-dag", "job-transfers", "quota", "decisions",
    "service", "objects", "instances", "migrations", "databases", "queries", "pages", "alarms", "detection",
    "rollout", "plugin-metrics", "cdf", "conflict",
)  # fmt: skip
OF_PANGU = [name for name in FIGURES if name not in OF_OTHERS]


@pytest.mark.slow
def test_a_full_run_shows_every_figure(drawings: dict[str, Drawing]) -> None:
    assert sorted(drawings) == sorted(OF_PANGU)


@pytest.mark.rendered
@pytest.mark.slow
@pytest.mark.parametrize("image_format", FORMATS)
def test_the_same_results_give_the_same_bytes(one_run: Path, image_format: str) -> None:
    first, second = (Plots(one_run).throughput().render_image(image_format) for _ in range(2))
    assert first == second


@pytest.mark.rendered
@pytest.mark.slow
def test_no_file_names_a_day(drawings: dict[str, Drawing]) -> None:
    svg, pdf = (drawings["recovery"].render_image(image_format) for image_format in ("svg", "pdf"))
    assert b"dc:date" not in svg
    assert b"CreationDate" not in pdf


@pytest.mark.rendered
@pytest.mark.slow
def test_fonts_are_embedded_as_truetype(drawings: dict[str, Drawing]) -> None:
    pdf = drawings["redundancy"].render_image("pdf")
    assert b"/FontFile2" in pdf
    assert b"/Type3" not in pdf
    assert b"<text" not in drawings["redundancy"].render_image("svg")


@pytest.mark.release
def test_every_figure_is_written_with_its_data(one_run: Path) -> None:
    paths = render(one_run, formats=("svg",))
    assert sorted(path.name for path in paths) == sorted(f"{name}.{end}" for name in OF_PANGU for end in ("svg", "csv"))
    assert all(path.read_text().startswith(",".join(CSV_HEADER)) for path in paths if path.suffix == ".csv")


@pytest.mark.slow
def test_the_csv_holds_what_the_figure_shows(drawings: dict[str, Drawing]) -> None:
    drawing = drawings["recovery"]
    shown = [(row["x"], row["y"]) for row in rows(drawing) if row["panel"] == row["series"] == "repair"]
    (line,) = (line for axes in drawing.axes for line in axes.lines if line.get_label() == "repair")
    assert [float(x) / 60 for x, _ in shown] == pytest.approx(list(line.get_xdata()))
    assert [float(y) / 1e6 for _, y in shown] == pytest.approx(list(line.get_ydata()))


def test_the_csv_is_in_base_units(drawings: dict[str, Drawing]) -> None:
    units = {(row["x_unit"], row["y_unit"]) for row in rows(drawings["throughput"]) if row["panel"] == "serve"}
    assert units == {("s", "B/s")}


@pytest.mark.slow
def test_triggers_are_shown_and_noted(drawings: dict[str, Drawing]) -> None:
    for name in ("recovery", "throughput", "latency", "redundancy", "repair", "traffic"):
        marks = [row["series"] for row in rows(drawings[name]) if row["panel"] == "marks"]
        assert marks == ["warm-up (not measured)", "r3 power loss", "repair"]


def test_axes_have_units(drawings: dict[str, Drawing]) -> None:
    for drawing in drawings.values():
        assert drawing.figure.axes[-1].get_xlabel()
        assert all(axes.get_ylabel() for axes in drawing.figure.axes)
    assert drawings["throughput"].figure.axes[0].get_ylabel().endswith("(MB/s)")
    assert drawings["throughput"].figure.axes[-1].get_xlabel() == "simulated time (min)"


def assert_nothing_sticks_out(drawing: Drawing) -> None:
    drawing.render_image("png")
    box = drawing.figure.get_tightbbox()
    width_in, height_in = drawing.figure.get_size_inches()
    assert width_in == COLUMN_IN
    assert min(box.x0, box.y0) >= -0.01, drawing.name
    assert box.x1 <= width_in + 0.01, drawing.name
    assert box.y1 <= height_in + 0.01, drawing.name


@pytest.mark.slow
def test_nothing_sticks_out_of_a_printed_column(drawings: dict[str, Drawing]) -> None:
    for drawing in drawings.values():
        assert_nothing_sticks_out(drawing)


@pytest.mark.rendered
@pytest.mark.slow
def test_legends_do_not_cover_data(drawings: dict[str, Drawing]) -> None:
    for drawing in drawings.values():
        drawing.render_image("png")
        legends = [axes.get_legend() for axes in drawing.figure.axes] + list(drawing.figure.legends)
        for box in (legend.get_window_extent() for legend in legends if legend is not None):
            for axes in drawing.figure.axes:
                assert not box.padded(-1).overlaps(axes.get_window_extent()), drawing.name


def test_series_differ_without_colour() -> None:
    assert len({str(series_style.dash) + str(series_style.width) for series_style in CYCLE}) == len(CYCLE)


@pytest.mark.slow
def test_a_page_wide_figure(one_run: Path) -> None:
    assert Plots(one_run).recovery(width_in=PAGE_IN).figure.get_size_inches()[0] == PAGE_IN


@pytest.mark.slow
def test_the_baseline_can_be_left_out(one_run: Path) -> None:
    with_baseline, without = (
        Plots(one_run).draw("throughput", baseline=baseline).format_csv() for baseline in (True, False)
    )
    assert "serve,no fault" in with_baseline
    assert "no fault" not in without


@pytest.mark.slow
def test_runs_become_bands(five_runs: Path) -> None:
    drawing = Plots(five_runs).throughput()
    banded = [row for row in rows(drawing) if row["panel"] == "ingest"]
    assert banded
    assert all(float(row["low"]) <= float(row["y"]) <= float(row["high"]) for row in banded)
    assert "Means of 5 runs" in drawing.caption


def test_a_figure_without_data_says_why(quiet_run: Path) -> None:
    shown = draw_gallery(RunData(quiet_run))
    assert shown.drawings == ()
    assert set(shown.omitted) == set(FIGURES)
    with pytest.raises(ScenarioError, match="nothing was repaired"):
        Plots(quiet_run).repair()


def test_an_unknown_figure_is_rejected_with_the_names(one_run: Path) -> None:
    with pytest.raises(ScenarioError, match="figures: recovery, conflict, throughput"):
        Plots(one_run).draw("pie")


def write_facts(run: Path, kind: str, values: dict[str, object], rows_emitted: int = 1) -> None:
    """Write a table of facts; a single value stands for a whole column."""
    columns = {
        name: np.full(rows_emitted, value, dtype=object if isinstance(value, str) else None)
        for name, value in values.items()
    }
    write_columns(run / "facts" / f"{kind}.parquet", columns)


@pytest.mark.slow
def test_an_operation_that_lasts_a_thousand_times_longer_is_inside_the_plot(tmp_path: Path) -> None:
    folder = write_results(tmp_path / "outage", baseline=False)
    still = {"ends_as": "pangu.operation", "what": "read", "load": "serve", "start_s": DURATION_S - 1000, "count": 1}
    write_facts(folder / "runs" / "base" / "run=0000", "run.unfinished", {"time_s": DURATION_S, **still})
    drawing = Plots(folder).draw("latency")
    assert_nothing_sticks_out(drawing)
    (mark,) = [row for row in rows(drawing) if row["series"] == "oldest unanswered"]
    (axes,) = [axes for axes in drawing.figure.axes if axes.get_ylabel() == "latency of serve (s)"]
    assert axes.get_ylim()[0] < float(mark["y"]) == 1000 < axes.get_ylim()[1]


@pytest.mark.slow
def test_many_kinds_of_faults_take_few_rows_and_no_name_is_cut(tmp_path: Path) -> None:
    folder = write_results(tmp_path / "storm", baseline=False)
    kinds = ["network-partition"] * 3 + [f"a-very-special-fault-{number}" for number in range(12)]
    names, started_s = np.array(kinds, dtype=object), np.linspace(100.0, 900.0, len(kinds))
    affected = {"time_s": started_s, "fault": names, "kind": names, "target": "r3/m1,r3/m2 | r0,r1,r2,r4,r5,r6"}
    write_facts(folder / "runs" / "base" / "run=0000", "faults.started", affected, len(kinds))
    # Without a stored answer, the timeline follows from the facts.
    summary = json.loads((folder / "summary.json").read_text(encoding="utf-8"))
    (folder / "summary.json").write_text(json.dumps(summary | {"answer": {}}), encoding="utf-8")
    drawing = Plots(folder).draw("throughput")
    assert_nothing_sticks_out(drawing)
    (legend,) = drawing.figure.legends
    named = [text.get_text() for text in legend.get_texts()]
    assert "network-partition (3 times)" in named
    assert named[-1] == "8 more kinds (8 times)"
    assert sum(name.startswith("a-very-special-fault-") for name in named) == 4


def test_power_is_the_growth_of_energy(drawings: dict[str, Drawing]) -> None:
    """A fifth of 40 machines of 100 W is off while the rack has no power, from 10 to 40 min."""
    shown = {float(row["x"]): float(row["y"]) for row in rows(drawings["power"]) if row["series"] == "machines"}
    assert shown[0.0] == shown[3000.0] == pytest.approx(4.0)
    assert shown[1200.0] == pytest.approx(3.2)


def test_each_kind_of_machine_has_a_colour_of_its_own_before_and_after(drawings: dict[str, Drawing]) -> None:
    legend = drawings["disk-use"].axes[0].get_legend()
    assert legend is not None
    styles = {
        words.get_text().partition(":")[0]: (line.get_color(), line.get_marker())
        for words, line in zip(legend.get_texts(), legend.legend_handles, strict=True)
    }
    colours, markers = ({key: styles[key][place] for key in styles if ", " in key} for place in (0, 1))
    assert colours["before, old"] == colours["after, old"] != colours["before, new"] == colours["after, new"]
    assert markers["before, old"] == markers["before, new"] != markers["after, old"] == markers["after, new"]
