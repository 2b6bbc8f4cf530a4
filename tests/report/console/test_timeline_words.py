"""The console in the words of the timeline, on a run in which the rack of Nuwa's leader loses power under a job."""

import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import feitian_sim
from feitian_sim.experiments.results.reader import Results
from feitian_sim.report.console.annotations import annotate_run
from feitian_sim.report.console.leaders import Members, trace_leaders
from feitian_sim.report.console.page import write_page
from feitian_sim.report.data.cluster_snapshot import read_worst_moment
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.stored_run import StoredRun
from tests.support.report.browser import show, tab

pytestmark = pytest.mark.slow

SCENARIO = """\
name: small
duration: 70s
cluster: {racks: 5, machines_per_rack: 1, machine: {cores: 4}}
nuwa: {first_leader: {rack: r3}}
fuxi: {}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - {name: scan, tasks: {map: {instances: 16, time: 10s, resources: {cpu: 1, memory: 1GiB}}}}
faults:
  - {kind: rack-power-loss, at: 6s, target: {rack: r3}}
"""


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> Results:
    folder = tmp_path_factory.mktemp("words")
    (folder / "small.yaml").write_text(SCENARIO, encoding="utf-8")
    return feitian_sim.run(folder / "small.yaml", output=folder, baseline=False)


@pytest.fixture(scope="module")
def console(results: Results) -> Path:
    return write_page(StoredRun(results.directory)).path


@pytest.fixture
def page(browser: Any) -> Iterator[Any]:
    with tab(browser, offline=True) as opened:
        yield opened


def read_rows(page: Any) -> list[str]:
    return [" ".join(text.split()) for text in page.locator("#rows .row").all_inner_texts()]


def create_run(results: Results, tables: dict[str, list[dict[str, Any]]]) -> StoredRun:
    """Return the run with these rows in place of its own."""
    run = StoredRun(results.directory)
    for kind, rows in tables.items():
        run.facts[kind] = {
            name: np.array([row[name] for row in rows], dtype=object if isinstance(value, str) else None)
            for name, value in rows[0].items()
        }
    return run


def test_the_leader_is_marked_and_its_election_names_its_machine(page: Any, results: Results, console: Path):
    members = results.table("hardware.role_placed").query("role == 'nuwa.server'").machines.iloc[0].split()
    leader = members[results.table("replog.leader_elected").member.iloc[-1]]
    show(page, console, "kind=replog.leader_elected")
    assert f"group nuwa machine {leader} " in read_rows(page)[-1]
    for time_s, machines in ((5, ["r3/m0"]), (6.05, []), (10, [leader])):
        page.locator("#slider").fill(str(time_s))
        marked = page.locator(".machine", has_text="Nuwa").evaluate_all("(cells) => cells.map((cell) => cell.ariaLabel)")
        assert marked == machines
        assert f"Nuwa leader: {machines[0] if machines else 'none'}" in page.inner_text("#leaders")


def test_a_search_finds_the_reruns_with_their_cause(page: Any, results: Results, console: Path):
    count = int(results.metrics["fuxi.reruns_count"])
    show(page, console, "text=rerun")
    period, *reruns = read_rows(page)
    assert f"event task reruns duration 10 s cause machine lost ({count})" in period
    assert len(reruns) == count > 0
    assert all("rerun_cause machine lost previous_machine r3/m0" in row for row in reruns)
    page.locator("#rows .time").first.click()
    kind, row = shlex.split(page.inner_text("#why"))[-1].split(":")
    assert results.table(kind).attempt[int(row)] == 2


def test_the_address_keeps_the_chosen_event(page: Any, console: Path):
    show(page, console, "t=0&part=faults")
    page.locator("#rows .row", has_text="faults.started").locator(".time").click()
    page.locator("#story .entry", has_text="hardware.machine_crashed").locator(".why").click()
    page.wait_for_function("() => location.hash.includes('why=')")
    parts = ("#now", ".row[aria-selected=true]", "#story .selected", "#why")
    seen = [page.inner_text(part) for part in parts]
    assert "faults.started" in seen[1]
    assert seen[3].endswith("--fact hardware.machine_crashed:0")
    for view in (page.url.partition("#")[2], page.url.partition("#")[2].replace("t=6&", "")):
        show(page, console, view)
        assert [page.inner_text(part) for part in parts] == seen


def test_the_legend_counts_the_machines_of_the_report(page: Any, results: Results, console: Path):
    snapshot = read_worst_moment(results.directory)
    show(page, console, f"t={snapshot.time_s}")
    assert sum(map(int, page.locator("#legend b").all_inner_texts())) == sum(map(len, snapshot.racks.values())) == 5
    assert page.locator(".machine").count() > 5, "the machines of clients are shown"


def test_a_drag_zooms_the_plots_and_a_click_sets_the_time(page: Any, console: Path):
    show(page, console, "t=0")
    box = page.locator(".u-over").first.bounding_box()
    left, middle, y = box["x"] + box["width"] / 10, box["x"] + box["width"] / 2, box["y"] + 20
    page.mouse.move(left, y)
    page.mouse.down()
    page.mouse.move(middle, y, steps=3)
    page.mouse.up()
    assert page.is_visible("#unzoom")
    assert page.inner_text("#now") == "0:00.000"
    page.mouse.click(middle, y)
    assert float(page.input_value("#slider")) == pytest.approx((7 + 35) / 2, abs=0.3)


def test_a_replacement_has_the_machine_on_which_it_joined(results: Results):
    changed = {"time_s": 21.0, "group": "nuwa", "member": 1, "slot": 9, "members": "1,2,3,4,6"}
    replaced = {"time_s": 22.0, "leaving": "tcp://r3/m0:10240", "joining": "tcp://r4/m0:10240", "start_s": 20.0}
    members = Members(create_run(results, {"replog.members_changed": [changed], "nuwa.server_replaced": [replaced]}))
    assert [members.locate_in_group("nuwa", number) for number in (0, 5, 6)] == ["r3/m0", "", "r4/m0"]


def test_a_primary_moves_with_its_vm_and_ends_with_its_successor(results: Results):
    def list_terms(*times_s: float) -> list[dict[str, Any]]:
        return [
            {"time_s": time_s, "database": "db", "member": f"db-{epoch}", "epoch": epoch}
            for epoch, time_s in enumerate(times_s, 1)
        ]

    tables = {
        "ecs.instance_running": [{"time_s": 1.0, "instance": f"i-rds-db-{n}", "host": f"r{n}/m0"} for n in (1, 2)],
        "ecs.migrated": [
            {"time_s": 10.0, "instance": "i-rds-db-1", "target": "r4/m0", "error": ""},
            {"time_s": 15.0, "instance": "i-rds-db-1", "target": "r0/m0", "error": "timeout"},
        ],
        "rds.primary_ready": list_terms(2.0, 20.0),
        "rds.primary_stopped": list_terms(30.0, 40.0),
    }
    changes = trace_leaders(create_run(results, tables))["RDS primary of db"]
    assert changes == [(2, "r1/m0"), (10, "r4/m0"), (20, "r2/m0"), (40, "")]


def test_a_rerun_after_a_success_is_due_to_its_lost_output(results: Results):
    common = {"job": "j", "task": "map", "instance": 0, "count": 1, "failed": False, "is_repeat": False}
    names = ("attempt", "machine", "started_s", "time_s", "ok", "backup", "reason")
    attempts = [
        (2, "r1/m0", 2.0, 5.0, True, True, ""),
        (1, "r0/m0", 1.0, 5.1, False, False, "raced"),
        (3, "r2/m0", 9.0, 12.0, True, False, ""),
    ]
    run = create_run(results, {"fuxi.instance_ended": [common | dict(zip(names, row, strict=True)) for row in attempts]})
    ended = annotate_run(run, RunData(results.directory).answer).facts["fuxi.instance_ended"]
    assert (list(ended["rerun_cause"]), ended["previous_machine"][2]) == (["", "", "output lost"], "r1/m0")
