"""The screen of a run: its first line, triggers, periods and segments; and segments.csv."""

from __future__ import annotations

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
from feitian_sim.experiments.replay.verify import verify
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.rollout_history import RolloutHistory
from feitian_sim.kernel.measures.incident import Effect, Period, Timeline, Trigger, divide
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.build import build_report
from feitian_sim.report.formats.terminal import format_screen
from feitian_sim.report.model import Priority, Report, Text
from feitian_sim.report.sections.outcomes import state_alarms, state_rollouts
from feitian_sim.report.sections.timeline import describe_timeline
from feitian_sim.report.sections.workloads import describe_loads
from feitian_sim.runtime.segment_stats import measure
from feitian_sim.scenario.platform.requests import measure_progress_bytes_per_s
from tests.support.load_requests import requests_at
from tests.support.studies import run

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
    crash = Trigger(number=1, effect=Effect.FAULT, kind="crash", text="machine a crashes", start_s=20.0, end_s=40.0)
    triggers = crash, replace(crash, number=2, start_s=60.0, end_s=None)
    periods = (
        Period(system="fuxi", state="machine declared lost", effect=Effect.DETECTION, start_s=30.0, end_s=30.0),
        Period(system="pangu", state="replicas missing", effect=Effect.AT_RISK, start_s=60.0, end_s=None),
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


def test_two_failovers_are_two_rows_without_answers() -> None:
    answer = _build_two_failovers()
    assert Answer.from_document(answer.document()) == answer
    screen = format_screen(Report(title="", sections=[*describe_timeline(answer), *describe_loads(answer)]))
    assert [" ".join(line.split()) for line in screen.splitlines()] == [
        "#1 At 20 s, machine a crashes.",
        "#2 At 60 s, machine a crashes.",
        "first at times in all longest",
        "RDS: no primary 20 s 2 14 s 7 s",
        "Fuxi: machine declared lost 30 s 1",
        "Pangu: replicas missing 60 s 1 > 40 s > 40 s",
        "",
        "from for in force requests answers/s failed median p99 slowest",
        "0 s 20 s 200 10 0 1 ms 1 ms 1 ms",
        "20 s 7 s #1, no primary 1 0 0 - - 7,000 ms",
        "27 s 13 s #1 130 10.1 0 1 ms 1 ms 1 ms",
        "40 s 20 s 200 10 0 1 ms 1 ms 1 ms",
        "60 s 7 s #2, no primary 1 0 0 - - 7,000 ms",
        "67 s 33 s #2 330 10 1 (0.303 %) 1 ms 1 ms > 1 ms",
        "A time with > includes requests that failed or were never answered.",
    ]


def test_the_screen_divides_the_first_load_and_the_page_all() -> None:
    answer = _build_two_failovers()
    (web,) = answer.loads
    job = replace(web, name="etl", total=web.segments[1], noun="job")
    first, totals, text, second = describe_loads(replace(answer, loads=(job, web, replace(web, name="api"))), " in run 0")
    assert (first.title, first.priority) == ('Load "web" in run 0:', Priority.SHOWN)
    assert (second.title, second.priority) == ('Load "api" in run 0:', Priority.DETAIL)
    assert [row.cells[0] for row in totals.rows] == ["api"]
    assert text.sentences == ['The job of load "etl" took 7 s in run 0.']


def test_a_rate_is_blank_if_few_requests_are_expected(tmp_path: Path) -> None:
    lines = _read_lines(_run(tmp_path, QUEUE + CRASH.replace("duration: 5s", "duration: 1s")))
    assert "5.05 s 1 s #1 10 - 10 (100 %) - - -" in lines


def test_hundreds_of_faults_are_counted(tmp_path: Path) -> None:
    fault = "{kind: machine-crash, rate: 20/s, duration: 10ms, target: {machine: r0/m0}}"
    results = _run(tmp_path, f"{QUEUE}faults: [{fault}]")
    count = len(results.facts("faults.started"))
    lines = _read_lines(results)
    assert count > 200
    assert any(line.startswith(f"machine-crash: {count} times, first at") for line in lines)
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
    assert lines[0].startswith("No data was lost, and replicas were missing for")
    (row,) = [line.split() for line in lines if line.startswith("Pangu: repair ")]
    assert row[2:5] == ["60", "s", "2"]
    assert float(row[5]) == pytest.approx(results.metrics["pangu.time_at_risk_s"], rel=0.05)
    assert float(row[7]) < 6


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
    assert segments.in_force.tolist()[:2] == ["", "#1, no leader"]
    assert segments.p99_s[0] < 0.2
    assert segments.p99_s[1] > 2


@pytest.mark.slow
def test_a_drain_opens_with_its_result(tmp_path: Path) -> None:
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
    assert [line for line in lines if "The drain took" in line] == lines[:1]
    assert "r4/m0" in lines[2]
    assert "r1/m0" in lines[3]
    assert results.segments.empty


def test_a_rollout_opens_with_its_outcome() -> None:
    bad = RolloutHistory(versions={"pangu": "1.1"}, started_s=60, ended_s=180, outcome="rolled-back", reason="errors")
    running = RolloutHistory(versions={"pangu": "1.2"}, started_s=200, ended_s=None, outcome="in progress")
    assert state_rollouts([bad, running], "") == [
        "The rollout of pangu 1.1 was rolled back after 120 s, because of errors.",
        "The rollout of pangu 1.2 was in progress at the end of the run.",
    ]
    assert state_rollouts([bad, bad, running], "") == ["Of 3 rollouts, 2 were rolled back and 1 was in progress."]


@pytest.mark.parametrize(
    ("values", "sentence"),
    [
        ({}, ""),
        ({"alarms_count": 0}, "No alarm fired."),
        ({"alarms_count": 3, "false_alarms_per_machine_day": 1.5}, "3 alarms fired, with 1.5 false per machine-day."),
        (
            {"alarms_count": 1, "recall_ratio": 0.5, "detect_s.mean": 30, "false_alarms_per_machine_day": 0},
            "Alarms noticed 50 % of the faults after 30 s on average, and none was false.",
        ),
    ],
)
def test_alarm_rules_open_with_what_they_noticed(values: dict[str, float], sentence: str) -> None:
    assert "".join(state_alarms({f"shennong.{name}": value for name, value in values.items()})) == sentence


def test_a_full_screen_keeps_every_segment() -> None:
    answer = _build_two_failovers()
    opening = Text(sentences=["A long answer."] * 20, is_summary=True)
    screen = format_screen(Report(title="", sections=[opening, *describe_timeline(answer), *describe_loads(answer)]))
    assert "More results with --all." in screen
    assert "0.303 %" in screen


def test_long_writes_are_not_reported_as_hung(tmp_path: Path) -> None:
    """Four streams write to disks of 150 MB/s, and each file needs 150 s."""
    results = _run(
        tmp_path,
        "duration: 20s\ncluster: {racks: 3, machines_per_rack: 2}\npangu: {}\n"
        "load: [{kind: write, clients: 4, file_size: 20GiB}]",
    )
    speed = results.metrics["pangu.write_bytes_per_s"] / 1e6
    assert 500 < speed < 600
    assert (
        _read_lines(results)[0] == f'Load "write" moved {speed:.0f} MB/s, with 4 requests still in progress at the end.'
    )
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


def test_segments_csv_has_every_run_and_is_verified(tmp_path: Path) -> None:
    results = _run(tmp_path, f"runs: 2{QUEUE}{CRASH}")
    segments = results.segments
    assert segments.run.tolist() == [0, 0, 0, 1, 1, 1]
    assert segments.in_force.tolist() == ["", "#1", ""] * 2
    assert segments.failed.tolist() == [0, 50, 0] * 2
    assert 'Load "web" in run 0:' in _read_lines(results)
    assert verify(results.directory).ok
    path = results.directory / "segments.csv"
    path.write_text(path.read_text(encoding="utf-8").replace("#1", "#2"), encoding="utf-8")
    assert verify(results.directory).changed_files == ("segments.csv",)


def test_segments_csv_of_a_study_has_the_variants(tmp_path: Path) -> None:
    path = tmp_path / "case.yaml"
    path.write_text(f"name: case{QUEUE}{CRASH}\nsweep:\n  faults[0].duration: [1s, 2s]", encoding="utf-8")
    assert invoke(["sweep", str(path), "-q", "-j", "1", "--no-figures", "-o", str(tmp_path / "out")]) == ExitCode.DONE
    segments = feitian_sim.load(tmp_path / "out").segments
    assert segments.groupby("variant").failed.sum().tolist() == [10, 20]
