"""The screen of a run: its header, Summary, Timeline, Workloads and warnings; and segments.csv."""

import json
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.loads import LoadResult
from feitian_sim.experiments.answer.summary_rows import SummaryValue
from feitian_sim.experiments.replay.verify import verify
from feitian_sim.experiments.results.reader import Results
from feitian_sim.kernel.measures.incident import Effect, Period, Timeline, Trigger, divide
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.build import build_report
from feitian_sim.report.formats.terminal import format_screen
from feitian_sim.report.model import Priority, Report
from feitian_sim.report.sections.estimates import format_count
from feitian_sim.report.sections.timeline import tabulate_timeline
from feitian_sim.report.sections.workloads import describe_workloads, tabulate_phases
from feitian_sim.runtime.segment_stats import measure
from feitian_sim.scenario.platform.requests import measure_progress_bytes_per_s
from tests.support.load_requests import requests_at
from tests.support.report.omissions import list_omissions
from tests.support.studies import run
from tests.tools.accuracy.summary import parse_quantity

QUEUE = """
duration: 20s
cluster: {racks: 1, machines_per_rack: 1}
load: [{kind: requests, name: web, arrival: {kind: constant, rate: 10/s}, service: 10ms}]
"""
CRASH = "faults: [{kind: machine-crash, at: 5050ms, duration: 5s, target: {machine: r0/m0}}]"


def _run(tmp_path: Path, text: str) -> Results:
    path = tmp_path / "case.yaml"
    path.write_text(f"name: case\n{text}", encoding="utf-8")
    return Results(run(path, output=tmp_path / "out").directory)


def _read_lines(results: Results) -> list[str]:
    return [" ".join(line.split()) for line in format_screen(build_report(results.directory)).splitlines()]


def _build_two_failovers() -> Answer:
    """Ten requests a second take 1 ms. In each outage of 7 s, one waits until its end, and no other is sent."""
    crash = Trigger(name="a crash", effect=Effect.FAULT, kind="crash", text="machine a crashes", start_s=20.0, end_s=40.0)
    triggers = crash, replace(crash, start_s=60.0, end_s=None)
    periods = (
        Period(system="fuxi", state="machine declared lost", effect=Effect.DETECTION, start_s=30.0, end_s=30.0),
        Period(system="pangu", state="chunks degraded", effect=Effect.AT_RISK, start_s=60.0, end_s=None),
        Period(system="rds", state="no primary", effect=Effect.OUTAGE, start_s=20.0, end_s=27.0),
        Period(system="rds", state="no primary", effect=Effect.OUTAGE, start_s=60.0, end_s=67.0),
    )
    segments = divide(triggers, periods, warmup_s=0.0, duration_s=100.0)
    start_s = np.array([time / 10 for time in range(1000) if not (200 < time < 270 or 600 < time < 670)])
    end_s = start_s + np.where(np.isin(start_s, (20, 60)), 7.0, 0.001)
    groups = [range(6), *([index] for index in range(6))]
    total, *by_segment = measure(requests_at(start_s, end_s, start_s == 90, 100.0), segments, groups)
    return Answer(
        timeline=Timeline(triggers=triggers, periods=periods, segments=segments),
        loads=(LoadResult("web", total, tuple(by_segment)),),
        duration_s=100.0,
    )


@pytest.mark.parametrize(
    ("times_s", "rows"),
    [
        ([100, 900, 901, 902], [("100 s", "dead"), ("900 s", "dead, 3 times")]),
        (range(10, 1200, 100), [("10 s", "dead, 12 times, the last at 18.5 min")]),
    ],
)
def test_a_row_of_the_timeline_hides_no_later_detection(times_s, rows) -> None:
    periods = [Period(system="pangu", state="dead", effect=Effect.DETECTION, start_s=at, end_s=at) for at in times_s]
    table = tabulate_timeline(Answer(timeline=Timeline(periods=tuple(periods)), duration_s=2000.0))
    assert [(row.cells[0], row.cells[3]) for row in table.rows] == rows


def test_two_failovers_are_two_rows_without_answers() -> None:
    answer = _build_two_failovers()
    assert Answer.from_document(answer.dump()) == answer
    sections = [tabulate_timeline(answer), tabulate_phases(answer, answer.loads[0])]
    lines = [
        " ".join(line.split()) for line in format_screen(Report(title="", sections=sections), width=120).splitlines()
    ]
    assert [line for line in lines if line[:1].isdigit()] == [
        "20 s 20 s Fault machine a crashes",
        "20 s 7 s RDS no primary",
        "30 s Fuxi machine declared lost",
        "60 s > 40 s Fault machine a crashes",
        "60 s > 40 s Pangu chunks degraded",
        "60 s 7 s RDS no primary",
        "0 s 20 s 200 0 10 1 ms 1 ms 1 ms no active fault",
        "20 s 7 s 1 0 0 7 s 7 s 7 s a crash; affected: RDS",
        "27 s 13 s 130 0 10.1 1 ms 1 ms 1 ms a crash",
        "40 s 20 s 200 0 10 1 ms 1 ms 1 ms no active fault",
        "60 s 7 s 1 0 0 7 s 7 s 7 s a crash; affected: RDS",
        "67 s 33 s 330 1 (0.303 %) 10 1 ms 1 ms > 1 ms a crash",
    ]


@pytest.mark.parametrize(("count", "priority"), [(2, Priority.SHOWN), (3, Priority.DETAIL)])
def test_every_workload_has_a_row_and_at_most_two_show_their_phases(count: int, priority: Priority) -> None:
    answer = _build_two_failovers()
    names = ["web", "api", "admin"][:count]
    answer = replace(answer, loads=tuple(replace(answer.loads[0], name=name) for name in names))
    assert [row.cells[0] for row in describe_workloads(answer).rows] == names
    assert {tabulate_phases(answer, load).priority for load in answer.loads} == {priority}


def test_a_legend_appears_only_with_its_label() -> None:
    answer = _build_two_failovers()
    assert "without a leader" in tabulate_phases(answer, answer.loads[0]).legend
    assert "scheduler" in tabulate_timeline(answer).legend
    introduced = replace(answer, summary=(SummaryValue("Fuxi (scheduler)", "fuxi.jobs_failed_count", "Jobs failed"),))
    assert "scheduler" not in tabulate_timeline(introduced).legend


def test_counts_from_a_sample_are_rounded_and_marked() -> None:
    assert [format_count(count, is_estimate=True) for count in (0, 0.4, 7, 123_456)] == ["0", "≈ 1", "≈ 7", "≈ 123,000"]
    answer = _build_two_failovers()
    assert describe_workloads(answer).rows[0].cells[1] == "862"
    assert describe_workloads(replace(answer, sampled_loads=("web",))).rows[0].cells[1] == "≈ 862"


@pytest.mark.slow
def test_an_attack_says_how_many_requests_were_denied(tmp_path: Path) -> None:
    results = _run(
        tmp_path,
        "duration: 20s\ncluster: {racks: 4, machines_per_rack: 2}\npangu: {}\nzhongkui: {}\n"
        "load: [{kind: attack, arrival: {kind: poisson, rate: 10/s}}]",
    )
    count = round(results.metrics["zhongkui.attempts_count"])
    answer = " ".join(feitian_sim.load(results.directory).answer.split())
    assert count > 10
    assert f"Attack requests {count} Successful attacks 0 Requests denied {count}" in answer


@pytest.mark.slow
def test_a_failure_of_all_layers_shows_each_layer_and_each_workload(tmp_path: Path) -> None:
    results = _run(
        tmp_path,
        """
duration: 50s
cluster: {racks: 5, machines_per_rack: 3}
pangu: {dataset: {bytes: 1GB, file_size: 64MiB}, heartbeat: {timeout: 20s}}
fuxi: {}
ots: {tables: [{name: usertable, records: 100, partitions: 8}]}
oss: {}
load:
  - {kind: ycsb, name: rows, workload: a, arrival: {kind: poisson, rate: 3/s}}
  - {kind: objects, name: blobs, arrival: {kind: poisson, rate: 1/s}}
faults: [{kind: rack-power-loss, at: 15s, duration: 30s, target: {rack: r0}}]
""",
    )
    assert {"nuwa", "pangu", "fuxi", "ots"} <= set(feitian_sim.load(results.directory).timeline.system)
    assert list_omissions(results.directory) == []


def test_a_rate_is_blank_if_few_requests_are_expected(tmp_path: Path) -> None:
    lines = _read_lines(_run(tmp_path, QUEUE + CRASH.replace("duration: 5s", "duration: 1s")))
    assert "5.05 s 1 s 10 10 (100 %) - - - - r0/m0 crash" in lines


@pytest.mark.slow
def test_hundreds_of_faults_are_counted(tmp_path: Path) -> None:
    fault = "{kind: machine-crash, rate: 20/s, duration: 10ms, target: {machine: r0/m0}}"
    results = _run(tmp_path, f"{QUEUE}faults: [{fault}]")
    count = len(results.facts("faults.started"))
    lines = _read_lines(results)
    assert count > 200
    assert any(f"Fault machine-crash, {count} times, longest 10 ms, the last at" in line for line in lines)
    assert sum(line.startswith("web ") for line in lines) == 1
    assert len(results.segments) >= 2 * count - 1
    assert len(json.dumps(results.document["answer"])) < 5000
    assert len(feitian_sim.load(results.directory).triggers) == count
    assert "timeline.json" in results.manifest["files"]


@pytest.mark.slow
def test_two_short_repairs_are_not_one_hour(tmp_path: Path) -> None:
    results = _run(
        tmp_path,
        """
duration: 2h
cluster: {racks: 6, machines_per_rack: 2, machine: {disks: 4, nic: 10Gbit/s}}
pangu: {model: batched, dataset: {bytes: 100GB}}
faults: [{kind: disk-fail, at: 1m, target: {disk: r5/m1/d1}}, {kind: disk-fail, at: 1h, target: {disk: r4/m1/d1}}]
""",
    )
    lines = _read_lines(results)
    assert "Pangu (storage) Chunks lost 0" in lines
    rows = [row for row in build_report(results.directory).sections[2].rows if row.cells[3] == "repair"]
    durations_s = [parse_quantity(row.cells[1]) for row in rows]
    assert [parse_quantity(row.cells[0]) for row in rows] == pytest.approx([60, 3600])
    assert sum(durations_s) == pytest.approx(results.metrics["pangu.time_at_risk_s"], rel=0.05)
    assert max(durations_s) < 6


@pytest.mark.slow
def test_requests_in_flight_belong_to_the_fault(tmp_path: Path) -> None:
    segments = _run(
        tmp_path,
        """
duration: 14s
cluster: {racks: 3, machines_per_rack: 1, machine: {cores: 1, disk: ssd-1tb}, clients: {machines: 2}}
nuwa: {servers: 3, read_cpu: 10ms, write_cpu: 10ms}
load: [{kind: nuwa, name: clients, ratios: {put: 1}, clients: 30}]
faults: [{kind: machine-crash, at: 8s, target: {leader: nuwa.server}}]
""",
    ).segments
    # The machine also runs the leader of the authority.
    assert segments.in_force.tolist()[:2] == ["no active fault", "Nuwa leader crashes; affected: Zhongkui, Nuwa"]
    assert segments.p99_s[0] < 0.2
    assert segments.p99_s[1] > 2


@pytest.mark.slow
def test_a_drain_has_its_time_and_its_operations(tmp_path: Path) -> None:
    results = _run(
        tmp_path,
        """
duration: 1h
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 2, disk: {capacity: 100GB}}}
pangu: {model: batched, dataset: {bytes: 15GB}, drain: {rate: 5GB/s}}
operations:
  - {kind: machine-add, at: 1m, target: {machine: r4/m0}}
  - {kind: machine-drain, at: 10m, target: {machine: r1/m0}}
""",
    )
    lines = _read_lines(results)
    assert any("Longest drain time" in line for line in lines)
    assert [line.partition("Operation ")[2] for line in lines if "Operation " in line] == [
        "machine r4/m0 is added",
        "drain of machine r1/m0",
    ]
    assert results.segments.empty


@pytest.mark.slow
def test_long_writes_are_not_reported_as_hung(tmp_path: Path) -> None:
    """Four streams write to disks of 150 MB/s, and each file needs 150 s."""
    results = _run(
        tmp_path,
        "duration: 20s\ncluster: {racks: 3, machines_per_rack: 2}\npangu: {}\n"
        "load: [{kind: write, clients: 4, file_size: 20GiB}]",
    )
    speed = results.metrics["pangu.write_bytes_per_s"] / 1e6
    assert 500 < speed < 600
    assert f"write moved {speed:.0f} MB/s, with 4 requests still in progress" in " ".join(_read_lines(results))
    assert results.warnings == []


@pytest.mark.parametrize(("moved_bytes", "speed"), [([40, 90, 100], 10), ([40, 100, 100], None)])
def test_a_write_that_has_stopped_makes_no_progress(moved_bytes: list[int], speed: float | None) -> None:
    facts = {
        "pangu.progress": {"time_s": [4.0, 9.0, 10.0], "load": ["put"] * 3, "in_flight_bytes": moved_bytes},
        "run.unfinished": {"time_s": [10.0], "load": ["put"], "start_s": [0.0]},
    }
    tables = Tables(lambda kind: {name: np.array(values) for name, values in facts[kind].items()}, duration_s=10.0)
    assert measure_progress_bytes_per_s(tables, "put") == speed
    # A load without requests after the warm-up is asked too, although only others have some in progress.
    assert measure_progress_bytes_per_s(tables, "idle") is None


@pytest.mark.slow
def test_segments_csv_has_every_run_and_is_verified(tmp_path: Path) -> None:
    results = _run(tmp_path, f"runs: 2{QUEUE}{CRASH}")
    segments = results.segments
    assert segments.run.tolist() == [0, 0, 0, 1, 1, 1]
    assert segments.in_force.tolist() == ["no active fault", "r0/m0 crash", "no active fault"] * 2
    assert segments.failed.tolist() == [0, 50, 0] * 2
    assert "Phases of web in run 0" in _read_lines(results)
    assert verify(results.directory).ok
    path = results.directory / "segments.csv"
    path.write_text(path.read_text(encoding="utf-8").replace("crash", "loss"), encoding="utf-8")
    assert verify(results.directory).changed_files == ("segments.csv",)


def test_segments_csv_of_a_study_has_the_variants(tmp_path: Path) -> None:
    path = tmp_path / "case.yaml"
    path.write_text(f"name: case{QUEUE}{CRASH}\nsweep:\n  faults[0].duration: [1s, 2s]", encoding="utf-8")
    assert invoke(["sweep", str(path), "-q", "-j", "1", "--no-figures", "-o", str(tmp_path / "out")]) == ExitCode.DONE
    segments = feitian_sim.load(tmp_path / "out").segments
    assert segments.groupby("variant").failed.sum().tolist() == [10, 20]
