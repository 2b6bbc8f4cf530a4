"""What the page says about the cluster, the outcome and the variants, and how Chromium lays it out."""

import re
from collections.abc import Iterator
from dataclasses import replace
from html import unescape
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.report.build import build_report
from feitian_sim.report.data.cluster_snapshot import ClusterSnapshot, find_worst_time
from feitian_sim.report.data.machine_views import DOWN, OFF, STATES, convert_rows_to_changes
from feitian_sim.report.figures.drawing.gallery import Gallery
from feitian_sim.report.formats.html import format_page
from feitian_sim.report.formats.notebook import format_cell
from feitian_sim.report.model import Cell, Heading, Mark, Priority, Report, Row, Table
from tests.support.report.browser import chromium, tab

pytestmark = pytest.mark.rendered

NO_FIGURES = Gallery((), {})
UNDER_FAULT = 1
HOSTILE = "</script><img src=x onerror=alert(1)>"
SCENARIO = {
    "name": "small",
    "question": f"What does {HOSTILE} do?",
    "duration": "30s",
    "cluster": {"racks": 4, "machines_per_rack": 2, "machine": {"disks": 2}},
    "pangu": {"heartbeat": {"timeout": "10s"}, "placement": "hdfs", "dataset": {"bytes": "500MB"}},
    "load": [{"kind": "read", "name": "readers", "read_size": "1MiB", "clients": 2, "think": "200ms"}],
    "faults": [{"kind": "rack-power-loss", "at": "8s", "target": {"rack": "r3"}}],
    "expect": ["pangu.chunks_lost == 0"],
}
#: The elements that reach beyond the window, and the tables that need a scroll bar.
FIND_CUT_OFF = """() => [...document.querySelectorAll('.card, .scroll, header, .sheet > svg, .tile b, .rack, .tp-name')]
    .filter((each) => each.getBoundingClientRect().right > innerWidth || each.scrollWidth > each.clientWidth + 1)
    .map((each) => each.outerHTML.slice(0, 200))"""


def _read_text(html: str) -> str:
    """Return what a reader without JavaScript sees."""
    body = re.sub(r"<(script|style).*?</\1>", "", html, flags=re.DOTALL)
    return " ".join(unescape(re.sub(r"<[^>]+>", " ", body)).split())


def _create_variant_table(count: int) -> Table:
    cells = [Cell(f"{index}00 ms", Mark.FAILING if index == 3 else None) for index in range(count)]
    return Table(
        columns=["rate", *(f"variant-{index}" for index in range(count))],
        rows=[Heading("Workload users"), Row(["p99 latency during repair", *cells])],
        numeric=range(1, count + 1),
        has_whole_labels=True,
        is_summary=True,
    )


def _create_cluster_report(rack_count: int, rack_size: int) -> Report:
    racks = {
        f"r{rack}": {f"m{machine}": STATES[DOWN if rack == 1 else 0] for machine in range(rack_size)}
        for rack in range(rack_count)
    }
    return Report(title="large", sections=[], read_cluster=lambda: ClusterSnapshot(time_s=30.0, racks=racks))


@pytest.mark.parametrize(
    ("changes", "expected_s"),
    [
        ([(0, 5, DOWN), (0, 6, 0), (1, 7, DOWN), (2, 8, DOWN), (1, 9, 0)], 8),
        ([(1, 5, DOWN), (1, 7, 0), (0, 7, DOWN)], 5),
        ([(0, 1, UNDER_FAULT), (1, 1, UNDER_FAULT), (0, 2, 0), (1, 2, 0), (2, 3, DOWN)], 3),
        ([(0, 1, UNDER_FAULT), (1, 2, UNDER_FAULT)], 2),
        ([(0, 4, OFF)], None),
    ],
)
def test_the_grid_shows_the_first_moment_with_most_machines_down(changes, expected_s):
    at_start = [(place, 0.0, 0) for place in range(3)]
    assert find_worst_time(convert_rows_to_changes([*at_start, *changes])) == expected_s


def test_the_grid_counts_every_machine_and_leads_to_the_console():
    report = _create_cluster_report(100, 50)
    page = format_page(report, NO_FIGURES)
    assert "4,950 up" in _read_text(page)
    assert "50 down" in _read_text(page)
    assert page.count('<i data-tone="red">') == 50
    assert "feitian explore" in page
    assert 'href="console.html"' not in page
    assert 'href="console.html"' in format_page(report, NO_FIGURES, has_console=True)


@pytest.mark.slow
def test_a_failed_expectation_comes_first(quiet_run: Path):
    page = format_page(build_report(quiet_run), NO_FIGURES)
    (banner,) = re.findall(r'role="alert">(.*?)</div>', page, flags=re.DOTALL)
    assert "pangu.chunk_repair_after_detection_s.p95 < 15m" in _read_text(banner)
    assert "chunks_lost" not in banner
    assert "expectations passed" not in page


def test_the_page_and_a_notebook_have_each_variant_once_with_groups_and_marks():
    whole = replace(_create_variant_table(30), priority=Priority.DETAIL, is_summary=False, title="All variants")
    abridged = Table(columns=["", "minimum"], rows=[Row(["p99", "0 ms"])], unabridged=whole, is_summary=True)
    report = Report(title="sweep", sections=[abridged, whole])
    for html in (format_page(report, NO_FIGURES), format_cell(report, "")):
        text = _read_text(html)
        assert re.findall(r"variant-(\d+)", text) == re.findall(r"(\d+)00 ms", text) == list(map(str, range(30)))
        assert "minimum" not in text
        assert text.count("Workload users") == html.count("<table") > 1
        assert re.findall(r'failing">([^<]*)<', html) == ["✗ 300 ms"]
        assert ".failing {" in html


@pytest.fixture(scope="module")
def pages(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    folder = tmp_path_factory.mktemp("pages")
    run = feitian_sim.run(SCENARIO, output=folder, figures=True, jobs=1)
    rates = {"pangu.repair.rate": ["10MB/s", "40MB/s"]}
    feitian_sim.sweep(SCENARIO | {"sweep": rates}, output=folder, figures=True, jobs=1)
    (sweep_page,) = folder.glob("*-sweep/report.html")
    extreme = replace(_create_cluster_report(250, 20), title=HOSTILE * 4, sections=[_create_variant_table(30)])
    (folder / "extreme.html").write_text(format_page(extreme, NO_FIGURES), encoding="utf-8")
    return {
        "run": run.directory / "report.html",
        "sweep": sweep_page,
        "extreme": folder / "extreme.html",
    }


@pytest.fixture(scope="module")
def browser() -> Iterator[Any]:
    with chromium() as started:
        yield started


@pytest.mark.slow
def test_the_page_of_a_run_says_what_was_simulated_and_what_happened(pages):
    text = _read_text(pages["run"].read_text(encoding="utf-8"))
    opening = text[: text.index("Timeline")]
    for phrase in ("4 racks x 2 machines", "16 disks", "3 replicas", "hdfs", "seed 42", "1 of 1 expectation passed"):
        assert phrase in opening
    assert re.search(r"Chunks lost 0 .*readers [\d.]+ req/s .*Cluster at 8 s .* r3 ✕ ✕ 6 up ✕ 2 down", opening)
    assert "16 disks" in _read_text(pages["sweep"].read_text(encoding="utf-8"))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["run", "sweep", "extreme"])
def test_a_page_loads_nothing_keeps_names_as_text_and_cuts_nothing_off(browser, pages, name):
    with tab(browser) as page:
        requested = []
        page.on("request", lambda request: requested.append(request.url))
        page.goto(pages[name].as_uri())
        page.evaluate("document.querySelectorAll('details').forEach((each) => (each.open = true))")
        assert HOSTILE in page.inner_text("header")
        assert page.locator("img").count() == 0
        for width in (1400, 1000):
            page.set_viewport_size({"width": width, "height": 900})
            page.wait_for_function(f"({FIND_CUT_OFF})().length === 0", timeout=10_000)
            scales = page.eval_on_selector_all(
                ".sheet > svg", "(images) => images.map((image) => image.clientWidth / image.viewBox.baseVal.width)"
            )
            # The legends have 6.8 pt.
            assert all(10 <= 6.8 * scale <= 10.5 for scale in scales)
        assert requested == [pages[name].as_uri()]


@pytest.mark.slow
def test_the_first_screen_has_the_outcome_the_main_plot_and_a_link_to_the_console(browser, pages):
    with tab(browser, color_scheme="dark") as page:
        page.set_viewport_size({"width": 1400, "height": 900})
        page.goto(pages["run"].as_uri())
        page.wait_for_selector("#figure-recovery canvas")
        for selector in ("#summary", "#cluster", "#figure-recovery .sheet"):
            box = page.locator(selector).bounding_box()
            assert box["y"] + box["height"] <= 900
        assert box["width"] > 750
        read_colour = "getComputedStyle(document.body).backgroundColor"
        colour = page.evaluate(read_colour)
        page.click("#cluster a")
        page.wait_for_selector("body[data-ready]")
        assert page.url.partition("#")[0].endswith("/console.html")
        assert page.evaluate(read_colour) == colour
