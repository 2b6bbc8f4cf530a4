"""The page: self-contained, complete, escaped, and the same numbers as the tables."""

import json
import re
from collections import Counter
from html.parser import HTMLParser
from pathlib import Path

import pytest

from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.report.build import build_report
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.formats.html import format_page
from feitian_sim.report.render import report
from tests.support.report.synthetic_results import write_results

pytestmark = pytest.mark.rendered

MAX_BYTES = 5_000_000
VOID = ("meta", "link", "br", "hr", "img", "input")


class Reader(HTMLParser):
    """Ids, open elements and where links go."""

    def __init__(self) -> None:
        super().__init__()
        self.ids: list[str] = []
        self.links: list[str] = []
        self.open: list[str] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if tag not in VOID:
            self.open.append(tag)
        for name, value in attrs:
            if name == "id":
                self.ids.append(str(value))
            if name in ("href", "src", "xlink:href"):
                self.links.append(str(value))

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.handle_starttag(tag, attrs)
        self.open.pop()

    def handle_endtag(self, tag: str) -> None:
        assert self.open.pop() == tag


def _format_page(folder: Path) -> str:
    content = build_report(folder)
    assert content.draw is not None
    return format_page(content, content.draw(None))


@pytest.fixture(scope="module")
def text(one_run: Path) -> str:
    return _format_page(one_run)


@pytest.fixture(scope="module")
def read(text: str) -> Reader:
    reader = Reader()
    reader.feed(text)
    return reader


@pytest.mark.slow
def test_the_page_names_no_other_place(text: str, read: Reader) -> None:
    # Scripts name uPlot's home and the namespace of SVG. test_page_layout.py checks that they request nothing.
    assert "http" not in re.sub(r"<script.*?</script>", "", text, flags=re.DOTALL)
    assert "url(" not in re.sub(r"url\(#[^)]+\)", "", text)
    assert all(link.startswith(("#", "figures/")) for link in read.links)
    assert len(text.encode()) < MAX_BYTES


@pytest.mark.slow
def test_ids_are_unique_and_links_lead_somewhere(read: Reader) -> None:
    assert [name for name, count in Counter(read.ids).items() if count > 1] == []
    assert {link[1:] for link in read.links if link.startswith("#")} <= set(read.ids)


@pytest.mark.slow
def test_elements_are_closed(read: Reader) -> None:
    assert read.open == []


@pytest.mark.slow
def test_every_number_of_the_summary_is_there_with_its_definition(text: str, one_run: Path) -> None:
    for quantity in RunData(one_run).quantities:
        assert quantity.metric in text
        assert quantity.definition.replace("'", "&#39;") in text
    assert "18.3 min to 22 min" in text
    assert "441 MB/s" in text


@pytest.mark.slow
def test_the_verdict_says_how_many_expectations_held(text: str) -> None:
    assert "1 of 2 passed" in text
    assert "pangu.chunk_repair_after_detection_s.p95 &lt; 15m" in text


@pytest.mark.parametrize(("failed", "phrase"), [(1, "failed"), (0, "undecided")])
def test_not_known_is_not_failed(tmp_path: Path, failed: int, phrase: str) -> None:
    folder = write_results(tmp_path / "run", baseline=False, eventful=False)
    path = folder / "summary.json"
    summary = json.loads(path.read_text(encoding="utf-8"))
    summary["expectations"][1] |= {"at_least": True, "runs_held": 0, "runs_failed": failed}
    path.write_text(json.dumps(summary), encoding="utf-8")
    assert re.findall(r"(ok|failed|undecided)</td><td[^>]*>pangu", _format_page(folder)) == ["ok", phrase]


@pytest.mark.slow
def test_what_users_wrote_is_escaped(text: str) -> None:
    assert "a rack &lt;loses&gt; power" in text
    assert "<loses>" not in text


@pytest.mark.slow
def test_how_to_repeat_it(text: str) -> None:
    assert "feitian verify ." in text
    assert "ab" * 32 in text
    assert "simpy 4.1" in text


@pytest.mark.slow
def test_conditions_are_reported(text: str) -> None:
    assert "the first 60 s are left out" in text


def test_figures_that_are_missing_are_named_with_the_reason(quiet_run: Path) -> None:
    assert "repair (nothing was repaired)" in _format_page(quiet_run)


@pytest.mark.slow
def test_the_page_twice_is_the_same_bytes(one_run: Path, text: str) -> None:
    assert _format_page(one_run) == text


def test_report_writes_figures_and_page(quiet_run: Path) -> None:
    assert [path.name for path in report(quiet_run)] == ["console.html", "report.html"]
    assert not list(quiet_run.glob(".*"))


def test_a_folder_that_is_no_result_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(EnvironmentFailure, match="not a results folder"):
        report(tmp_path)


@pytest.mark.slow
def test_only_the_three_main_figures_of_a_run_are_also_written_as_png(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("feitian_sim.report.figures.drawing.builder.Drawing.render_image", lambda *_: b"<svg></svg>")
    *figures, html = report(write_results(tmp_path))
    shown = re.findall(r'<figure id="figure-([\w-]+)"', html.read_text(encoding="utf-8"))
    assert len(shown) > 3
    assert {path.stem for path in figures if path.suffix == ".svg"} == set(shown)
    assert {path.stem for path in figures if path.suffix == ".png"} == set(shown[:3])
