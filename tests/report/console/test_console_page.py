"""The console in headless Chromium, on a cut of platform/day-in-the-life: what it shows is what the tables say.

Any error in the browser's console fails a test.
"""

import re
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.experiments.results.reader import Results
from feitian_sim.kernel.measures.tables import write_columns
from feitian_sim.report.console.page import build_document, render_html
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.stored_run import StoredRun
from feitian_sim.report.sections.timeline import tabulate_timeline
from tests.support.report.browser import show, tab
from tests.support.report.day_cut import CUT, SCENARIO

expect = pytest.importorskip("playwright.sync_api").expect
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def day(browser: Any, tmp_path_factory: pytest.TempPathFactory) -> Results:
    results = feitian_sim.run(SCENARIO, overrides=CUT, output=tmp_path_factory.mktemp("day"), baseline=False)
    assert invoke(["explore", str(results.directory), "--no-open"]) == ExitCode.DONE
    return results


@pytest.fixture
def page(browser: Any) -> Iterator[Any]:
    with tab(browser, offline=True) as opened:
        yield opened


def console(day: Results) -> Path:
    return day.directory / "console.html"


def slide(page: Any, time_s: float) -> None:
    page.locator("#slider").fill(str(time_s))


def machines(page: Any, tone: str) -> list[str]:
    return page.locator(f"#racks [data-tone={tone}]").evaluate_all("(cells) => cells.map((cell) => cell.ariaLabel)")


def expect_count(page: Any, count: int) -> None:
    expect(page.locator("#count")).to_have_text(re.compile(f"^{count:,} of "))


def requested(page: Any, day: Results) -> list[str]:
    """The options of the story's command."""
    words = shlex.split(page.inner_text("#why"))
    assert words[:2] == ["feitian", "why"]
    assert Path(words[2]).resolve() == day.directory.resolve()
    return words[3:]


def test_the_slider_moves_racks_plots_and_list(page: Any, day: Results):
    show(page, console(day))
    rack = [f"r7/m{place}" for place in range(5)]
    for time_s, down in ((89, []), (100, rack), (239, [])):
        slide(page, time_s)
        assert machines(page, "red") == down
    box = page.locator("#slider").bounding_box()
    page.mouse.click(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)
    assert page.inner_text("#now") == "2:00.000"
    assert "rack-power-loss r7" in page.inner_text("#present")
    slide(page, 100)
    short = day.table("pangu.redundancy").query("time_s == 100 and missing == 1").chunks.item()
    assert page.locator(".plot", has_text="Chunks degraded").locator("b").first.inner_text() == str(short)
    assert page.inner_text(".row.last .time") <= "1:40.000" <= page.locator(".row.later .time").first.inner_text()
    lefts = page.locator(".cursor").evaluate_all("(all) => all.map((one) => one.offsetLeft / one.parentNode.offsetWidth)")
    assert lefts == pytest.approx([100 / 240] * page.locator(".plot").count(), abs=0.01)

    page.get_by_role("button", name="Version").click()
    page.select_option("#choice", "pangu")
    slide(page, 240)
    installed = set(day.table("dayu.installed").query("role.str.startswith('pangu')").machine)
    assert set(machines(page, "blue") + machines(page, "yellow")) == installed != set()
    page.get_by_role("button", name="Alarms").click()
    slide(page, 145)
    assert machines(page, "yellow") == rack
    for name in ("Disk use", "CPU", "Chunks degraded"):
        page.get_by_role("button", name=name).click()
        assert len(machines(page, "empty")) == 2, "only the machines of clients are not sampled"


def test_the_filters_count_what_the_tables_count(page: Any, day: Results):
    show(page, console(day), "level=all")
    answer = RunData(day.directory).answer
    decisions = [decision for decision in answer.decisions if decision.start_s is not None]
    timeline = [*answer.timeline.triggers, *answer.timeline.periods, *decisions]
    expect_count(page, sum(len(day.table(kind)) for kind in day.kinds) + len(timeline))
    page.select_option("#filter-part", "pangu")
    expect_count(page, sum(len(day.table(kind)) for kind in day.kinds if kind.startswith("pangu.")))
    page.select_option("#filter-kind", "pangu.repair")
    repairs = day.table("pangu.repair")
    machine = repairs.source.mode()[0]
    page.fill("#filter-machine", machine)
    expect_count(page, ((repairs.source == machine) | (repairs.target == machine)).sum())
    page.fill("#filter-text", f"source={machine} copies_left=2")
    expect_count(page, ((repairs.source == machine) & (repairs.copies_left == 2)).sum())
    page.fill("#filter-text", "nothing(like[this")
    expect(page.locator("#rows")).to_contain_text("No event passes these filters")
    page.click("#clear")
    page.select_option("#filter-kind", "ace.page")
    page.fill("#filter-text", "PRODUCT")
    expect_count(page, (day.table("ace.page").op == "product").sum())


def test_each_row_of_the_timeline_is_found_by_its_words(page: Any, day: Results):
    rows = tabulate_timeline(RunData(day.directory).answer).rows
    assert any("times" in row.cells[3] for row in rows), "some events share a row"
    show(page, console(day), "part=timeline")
    for _, _, source, text in (row.cells for row in rows):
        page.evaluate("(text) => (location.hash = new URLSearchParams({ part: 'timeline', text }))", f"{source} {text}")
        expect(page.locator("#filter-text")).to_have_value(f"{source} {text}")
        assert f"source {source} event {text.partition(', ')[0]}" in " ".join(page.inner_text("#rows").split())


def test_each_system_has_its_leader_and_each_database_its_primary(page: Any, day: Results):
    stopped_s = day.table("pangu.master_stopped").time_s[0]
    first, second = day.table("pangu.master_ready").machine[:2]
    show(page, console(day))
    for time_s, machine in ((stopped_s - 1, first), (stopped_s + 0.1, "none"), (240, second)):
        slide(page, round(time_s, 3))
        assert f"Pangu leader: {machine}" in page.inner_text("#leaders")
    primary = day.table("rds.primary_located").iloc[-1]
    assert f"RDS primary of {primary.database}: {primary.host}" in page.inner_text("#leaders")
    assert f"Fuxi leader: {day.table('fuxi.master_ready').machine.iloc[-1]}" in page.inner_text("#leaders")
    assert "RDS" in page.get_by_role("option", name=primary.host, exact=True).locator(".leads").text_content()


def test_a_machine_and_a_chunk_have_their_histories(page: Any, day: Results):
    show(page, console(day), "kind=pangu.repair")
    page.get_by_role("option", name="r7/m3", exact=True).click()
    story = page.inner_text("#story .entries")
    reported = ["faults.started", "hardware.machine_crashed", "pangu.server_dead", "hardware.machine_restarted"]
    assert sorted(reported, key=story.index) == reported
    kind, row = requested(page, day)[1].split(":")
    assert day.table(kind).machine[int(row)] == "r7/m3"

    link = page.locator("#rows [data-story^=chunk]").first
    chunk = int(link.inner_text())
    link.click()
    assert page.inner_text("#story h2") == f"Chunk {chunk}"
    repair = day.table("pangu.repair").query(f"chunk == {chunk}").iloc[0]
    assert f"source {repair.source} target {repair.target}" in " ".join(page.inner_text("#story").split())
    assert "pangu.replicas_lost" in page.inner_text("#story")
    assert requested(page, day) == ["--chunk", str(chunk)]
    page.go_back()
    expect(page.locator("#story h2")).to_have_text("Machine r7/m3")


def test_jobs_partitions_requests_and_alarms_have_stories(page: Any, day: Results):
    lookup = FactLookup(day.run_folders[0])
    for kind, click, title, inside in (
        ("fuxi.job_ended", "[data-story^=job]", "Job ", "fuxi.job_ended"),
        ("fuxi.partition_moved", "[data-story^=partition]", "Partition ", "fuxi.partition_moved"),
        ("ace.page", ".time", "Request users:", "The request begins"),
        ("shennong.alarm_fired", ".time", "Alarm rack-silent about r7", "rack-power-loss"),
        ("faults.ended", ".time", "Fault rack-power-loss r7", "hardware.machine_crashed"),
    ):
        show(page, console(day), f"t=0&kind={kind}")
        page.locator(f"#rows {click}").first.click()
        assert page.inner_text("#story h2").startswith(title)
        assert inside in page.inner_text("#story")
        # `feitian why` knows what the page asks for.
        option, name = requested(page, day)
        {
            "--job": lambda job: lookup.find_last_about("job", job),
            "--request": lookup.request,
            "--fact": lookup.resolve_fact,
        }[option](name)


def test_the_keyboard_reaches_everything_and_the_address_holds_the_view(page: Any, day: Results):
    show(page, console(day), "t=0")
    for key in ("]", "]", "Shift+ArrowRight", "ArrowLeft", "4", "d", "+", "m", "ArrowRight", "ArrowDown", "Enter", "/"):
        page.keyboard.press(key)
    page.keyboard.type("lost")
    page.wait_for_function("() => location.hash.includes('text=lost')")
    parts = ("#now", "#legend", "#count", "#rows", "#story")
    seen = [page.inner_text(part) for part in parts]
    assert (seen[0], page.inner_text("#story h2")) == ("1:34.500", "Machine r1/m1")
    show(page, console(day), page.url.partition("#")[2])
    assert [page.inner_text(part) for part in parts] == seen
    assert page.get_attribute("html", "data-theme") == "dark"
    assert page.is_visible("#unzoom")
    for key in ("f", "ArrowDown", "Enter"):
        page.keyboard.press(key)
    assert page.inner_text("#story h2").startswith("Event ")
    for key in ("Escape", "Home", "Space"):
        page.keyboard.press(key)
    assert page.is_hidden("#story")
    expect(page.locator("#now")).not_to_have_text("0:00.000")


def test_a_wrong_address_and_a_view_without_facts_leave_no_blank_page(page: Any, queue: Path, tmp_path: Path):
    results = feitian_sim.run(queue, output=tmp_path)
    assert invoke(["explore", str(results.directory), "--no-open"]) == ExitCode.DONE
    for story in ("machine:x", "request:x:1", "alarm:", "fault:", "partition:", "fact:", "chunk:"):
        show(page, console(results), f"t=x&view=processor&zoom=5-1&machine=(&story={story}")
        assert "no event about it" in page.inner_text("#story") or story == "machine:x"
    assert page.locator("#views button").all_inner_texts() == ["State", "Disk use"]
    assert len(machines(page, "neutral")) >= 4
    page.get_by_role("button", name="Disk use").click()
    assert """--set 'cluster.sample_machines=["*"]'""" in page.inner_text("#view-note")


def test_a_mark_names_the_faults_under_it_and_an_old_value_says_its_time(page: Any, coded: Path, tmp_path: Path):
    run = StoredRun(coded)
    del run.facts["hardware.machine_use"]
    (tmp_path / "page.html").write_text(render_html(build_document(run)), encoding="utf-8")
    show(page, tmp_path / "page.html", "t=30&story=machine:r0/m0&zoom=500-900")
    assert "50%" in page.locator(".cursor").first.get_attribute("style"), "a zoom behind the end shows the whole run"
    first, second = run.get_columns("faults.started", "target")[0]
    assert page.inner_text("#fault-marks") == f"machine-loss {first}, {second}"
    assert "Disk use at the start" in page.inner_text("#story")


def test_values_arrive_as_they_are_and_are_never_html(page: Any, copy: Path):
    odd = {
        "time_s": np.array([1.5, 1.5, 99.000001]),
        "text": np.array(['</script><img src=x onerror="console.error(1)">', "飞天 {style}", ""], dtype=object),
        "whole": np.array([2**52, -(2**51), 0]),
        "huge": np.array([2**63 - 1, -5, 1]),
        "ratio": np.array([-1234.5678, 1e-12, 0.0]),
        "ok": np.array([True, False, True]),
        "start_s": np.array([0.25, 1.5, 3.0]),
    }
    write_columns(copy / "runs/base/run=0000/facts/mine.odd.parquet", odd)
    file = copy / "page.html"
    file.write_text(render_html(build_document(StoredRun(copy))), encoding="utf-8")
    show(page, file, "t=0&kind=mine.odd")
    assert [" ".join(text.split()) for text in page.locator("#rows .fields").all_inner_texts()] == [
        f"text {odd['text'][0]} whole {2**52} huge {2**63 - 1} ratio -1235 ok true start 0:00.250",
        f"text 飞天 {{style}} whole {-(2**51)} huge -5 ratio 1e-12 ok false start 0:01.500",
        "whole 0 huge 1 ratio 0 ok true start 0:03.000",
    ]


def test_a_damaged_page_says_so(browser: Any, copy: Path):
    found = build_document(StoredRun(copy))
    (copy / "page.html").write_text(render_html(found | {"block": found["block"][:1000]}), encoding="utf-8")
    with tab(browser, expected_error="Error") as page:
        page.goto((copy / "page.html").as_uri())
        expect(page.locator("#cover")).to_contain_text("Write it again with feitian explore")
