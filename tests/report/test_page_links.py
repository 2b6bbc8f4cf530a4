"""A page leads on: its links work from ``file://``, its commands work as printed, and it suits a phone and paper."""

import json
import re
import shlex
import shutil
import subprocess
from contextlib import chdir
from html import unescape
from pathlib import Path
from urllib.parse import urlsplit
from urllib.request import url2pathname

import pytest

import feitian_sim
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.sweep.table_rows import name_workload_values
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.number_format import format_row
from feitian_sim.report.build import build_report
from feitian_sim.report.data.stored_run import StoredRun
from feitian_sim.report.formats import figure_files
from feitian_sim.report.formats.html import format_page
from feitian_sim.report.model import Cell
from feitian_sim.report.sections import single_runs
from feitian_sim.report.sections.single_runs import Measure, SingleRun, tabulate_runs
from tests.support.report.browser import chromium, tab
from tests.support.report.firefox import firefox
from tests.support.timing import wait_until

pytestmark = pytest.mark.rendered

SCENARIO = """
name: small
duration: 12s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2}}
pangu: {heartbeat: {timeout: 4s}, dataset: {bytes: 500MB}}
load: [{kind: read, name: readers, read_size: 1MiB, clients: 2, think: 200ms}]
faults: [{kind: rack-power-loss, at: 2s, target: {rack: r3}}]
"""
#: Every study gets these, and its commands must repeat and quote them.
SETTINGS = ["--runs", "2", "--seed", "7", "--set", "pangu.dataset.bytes=400 MB"]
OPTIONS = {
    "run": [],
    "sweep": ["--set", "pangu.repair.rate=10MB/s,40MB/s"],
    "compare": ["--vary", "pangu.repair.rate=10MB/s,40MB/s"],
    "sensitivity": ["--vary", "pangu.replicas=2,3", "--key", "pangu.heartbeat.timeout", "--max-runs", "4"],
    "durability": ["--vary", "pangu.replicas=2,3"],
    "assess": ["--vary", "pangu.replicas=2,3,4", "--quick", "--incidents", "machine"],
}
PLAN = Path(__file__).parents[2] / "scenarios/pangu/plan.yaml"
UNFOLD = "document.querySelectorAll('details').forEach((each) => (each.open = true))"


def _invoke(*words):
    assert invoke(list(map(str, words))) == 0, words


@pytest.fixture(scope="module")
def study(tmp_path_factory):
    """Return the results folder of a kind of study, which is run when it is first asked for."""
    root = tmp_path_factory.mktemp("it's a study")
    (root / "small.yaml").write_text(SCENARIO, encoding="utf-8")
    folders = {}

    def get_folder(kind):
        if kind not in folders:
            _invoke(kind, root / "small.yaml", *SETTINGS, *OPTIONS[kind], "-j", 1, "-o", root / kind)
            (folders[kind],) = (root / kind).iterdir()
        return folders[kind]

    return get_folder


def _find_single_runs(folder):
    (table,) = [section for section in build_report(folder).sections if section.title == "Single runs"]
    return table


def _list_commands(folder):
    html = re.sub(r"<script.*?</script>", "", (folder / "report.html").read_text(encoding="utf-8"), flags=re.DOTALL)
    # The command that made the results is for the folder in which it was typed.
    html = re.sub(r">command</td>.*", "", html)
    return [shlex.split(unescape(text)) for text in dict.fromkeys(re.findall(r"(?:^|>)(feitian [^<\n]*)", html, re.M))]


def _check_saving(page, folder, alone):
    """Save each figure from a copy of the page without its folder."""
    address = Path(shutil.copy(folder / "report.html", alone)).as_uri()
    page.goto(address)
    figure_count = page.locator("figure").count()
    assert figure_count
    for number in range(figure_count):
        # Chromium drops what exceeds ten downloads of one tab in a second.
        if number % 4 == 0:
            page = page.context.browser.new_page()
            page.goto(address)
            page.evaluate(UNFOLD)
        figure = page.locator("figure").nth(number)
        for suffix in ("svg", "csv"):
            with page.expect_download() as started:
                figure.get_by_role("link", name=suffix.upper()).click()
            name = f"{figure.get_attribute('id').removeprefix('figure-')}.{suffix}"
            assert started.value.suggested_filename == name
            assert Path(started.value.path()).read_bytes() == (folder / "figures" / name).read_bytes()


def test_a_long_table_keeps_the_first_runs_of_every_variant(monkeypatch):
    monkeypatch.setattr(single_runs, "MAX_RUNS", 4)
    runs = [
        SingleRun(variant=variant, label=Cell(f"run {n}"), values={"wait_s": AtLeast(5.0) if n else 2.0})
        for variant in "ab"
        for n in range(3)
    ]
    table = tabulate_runs(runs, [Measure("wait_s", "Wait", "s"), Measure("other", "Other", "")], "")
    assert table.columns == ["", "Wait"]
    assert [list(map(str, row.cells)) for row in table.value_rows] == 2 * [["run 0", "2 s"], ["run 1", "> 5 s"]]
    assert "Of the 6 runs, the table has only the first 2 of each variant" in table.legend
    assert "lower bound" in table.legend


@pytest.mark.slow
def test_the_largest_files_stay_out_of_a_full_page_which_says_so(one_run, monkeypatch):
    report = build_report(one_run)
    gallery = report.draw(None)
    sizes = {name: len(text) for name, text in figure_files.pack_figure_files(gallery.drawings).items()}
    monkeypatch.setattr(figure_files, "MAX_PACKED_BYTES", sum(sizes.values()) - 1)
    page = format_page(report, gallery)
    assert re.findall(r'download="([^"]+)">\w+</a> \(too large', page) == [max(sizes, key=sizes.get)]


@pytest.mark.slow
@pytest.mark.parametrize(
    "kind", [kind if kind == "run" else pytest.param(kind, marks=pytest.mark.release) for kind in OPTIONS]
)
def test_every_link_works_from_a_file(study, kind, tmp_path):
    folder = study(kind)
    # Chromium's own listing of a folder prints a warning.
    with chromium() as browser, tab(browser, expected_error="crbug/") as page:
        _check_saving(page, folder, tmp_path)
        page.goto((folder / "report.html").as_uri())
        # Without scripts, or for a file that is too large, the links of figures lead into the folder too.
        for address in page.eval_on_selector_all("a[href]", "(links) => links.map((link) => link.href)"):
            assert Path(url2pathname(urlsplit(address).path)).exists()
        others = page.locator("a[href]:not([download])")
        assert others.count() == {"run": 1, "durability": 4, "assess": 6}.get(kind, 0)
        for number in range(others.count()):
            page.evaluate(UNFOLD)
            address = others.nth(number).evaluate("(link) => link.href")
            others.nth(number).click()
            page.wait_for_url(lambda url, address=address: url.startswith(address))
            page.goto((folder / "report.html").as_uri())


@pytest.mark.release
def test_a_page_draws_its_plots_and_saves_its_figures_in_firefox(study, tmp_path):
    folder = study("run")
    with firefox(tmp_path) as send:
        send("Navigate", url=Path(shutil.copy(folder / "report.html", tmp_path)).as_uri())
        wait_until(lambda: send("ExecuteScript", script="return document.querySelector('.lead canvas')?.width > 300"))
        links = send("FindElements", using="css selector", value=".lead .save a")
        assert len(links) == 2
        for (link,) in map(dict.values, links):
            name = send("GetElementAttribute", id=link, name="download")
            send("ElementClick", id=link)
            saved = tmp_path / name
            wait_until(lambda saved=saved: saved.is_file() and saved.stat().st_size > 0)
            assert saved.read_bytes() == (folder / "figures" / name).read_bytes()


@pytest.mark.release
@pytest.mark.parametrize("kind", ["run", "sweep", "compare"])
def test_each_run_has_its_own_values_beside_the_command_that_opens_it(study, kind):
    folder = study(kind)
    table = _find_single_runs(folder)
    runs = [StoredRun(folder, int(row.cells[0].note.split()[-1])).finished_run for row in table.value_rows]
    assert len({run.folder for run in runs}) == (2 if kind == "run" else 4)
    assert [row.cells[0].text for row in table.value_rows] == [f"run {run.number}" for run in runs]
    metrics = [json.loads((run.folder / "summary.json").read_text(encoding="utf-8"))["metrics"] for run in runs]
    name = name_workload_values("readers").p99
    (column,) = [index for index, label in enumerate(table.columns) if "p99" in label and "readers" in label]
    assert [row.cells[column] for row in table.value_rows] == format_row([each[name] for each in metrics], "s")


@pytest.mark.release
@pytest.mark.parametrize("kind", OPTIONS)
def test_every_command_works_as_printed(study, kind, tmp_path):
    folder = Path(shutil.copytree(study(kind), tmp_path / "copy"))
    commands = _list_commands(folder)
    own = {"sensitivity": {"run"}, "durability": {"durability"}, "assess": set()}.get(kind, {"explore"})
    assert {words[1] for words in commands} == {"report", "verify", *own}
    with chdir(folder):
        for _, *words in commands:
            _invoke(*words, *(["--no-figures", "-j", 1] if words[0] in ("run", "durability") else []))
    repeated = [path for path in tmp_path.iterdir() if path != folder]
    if kind == "durability":
        assert [_read_digest(path) for path in repeated] == [_read_digest(folder)]
    elif kind == "sensitivity":
        assert {digest for path in repeated for digest in _list_run_digests(path)} == _list_run_digests(folder)
        findings = json.loads((folder / "sensitivity.json").read_text(encoding="utf-8"))
        summaries = [feitian_sim.load(path).summary for path in repeated]
        values = [value for each in summaries for value in each[each.metric == findings["metric"]].value]
        assert sorted(values) == pytest.approx(sorted(value for each in findings["trials"] for value in each["values"]))


def _read_digest(folder):
    return json.loads((folder / "manifest.json").read_text(encoding="utf-8"))["digest"]


def _list_run_digests(folder):
    return {path.read_text(encoding="utf-8").split()[0] for path in folder.glob("runs/**/DONE")}


@pytest.mark.release
def test_on_a_phone_labels_stay_in_view_and_figures_keep_their_size_of_text(study):
    with chromium() as browser, tab(browser) as page:
        page.set_viewport_size({"width": 420, "height": 900})
        page.goto((study("assess") / "report.html").as_uri())
        page.evaluate(UNFOLD)
        assert page.evaluate("document.documentElement.scrollWidth") == 420
        table = page.locator(".scroll:has(.variants)").first
        assert table.evaluate("(box) => { box.scrollLeft = 9999; return box.scrollLeft; }") > 0
        frame = table.bounding_box()
        for selector in ("td:first-child", ".group span"):
            assert table.locator(selector).first.bounding_box()["x"] >= frame["x"]
        label, value = (table.locator(f"td:{end}-child").first.bounding_box() for end in ("first", "last"))
        assert label["x"] + label["width"] <= value["x"] + 1
        scales = page.eval_on_selector_all(
            ".sheet > svg", "(images) => images.map((image) => image.clientWidth / image.viewBox.baseVal.width)"
        )
        # The legends have 6.8 pt.
        assert 6.8 * min(scales) >= 9.5


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("pdftotext"), reason="no pdftotext is installed: apt-get install poppler-utils")
def test_a_purchase_prints_its_opening_on_one_sheet_and_then_its_details(tmp_path):
    _invoke("assess", PLAN, "--buy-for", "3years", "--incidents", "machine", "--quick", "-j", 1, "-o", tmp_path)
    with chromium() as browser, tab(browser) as page:
        page.goto(next(tmp_path.glob("*/report.html")).as_uri())
        for paper in ("A4", "Letter"):
            text = subprocess.run(["pdftotext", "-", "-"], input=page.pdf(format=paper), capture_output=True, check=True)
            first, _, rest = text.stdout.decode().partition("\f")
            assert "Rows that differ" in first
            assert "The first column has today's data" in first
            assert "design." not in first
            assert "design.usable_bytes" in rest
            assert "feitian verify ." in rest
        assert page.locator("#details + div details[open]").count() == 0
