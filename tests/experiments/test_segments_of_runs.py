"""The screen, segments.csv, the metrics and ``compare`` against an oracle of plain loops, on small random runs."""

import csv
import json
import math
import re
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from random import Random
from typing import Any

import numpy as np
import pytest

import feitian_sim
from feitian_sim.experiments.compare.compare import compare_results
from feitian_sim.experiments.results.reader import Results
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.build import build_report
from feitian_sim.report.data.curves import read_run
from feitian_sim.report.formats.terminal import format_screen
from tests.support.segment_oracle import Interval, LoadTable, Request, Row, add_up_s, list_rows
from tests.tools.accuracy.summary import list_requests, parse_quantity

#: Three significant digits are printed.
PRINTED = 0.006
_PANGU = {"heartbeat": {"timeout": "8s"}}
_TABLES = {
    "pangu": {**_PANGU, "dataset": {"bytes": "8MiB", "file_size": "1MiB"}},
    "fuxi": {},
    "kuafu": {"keepalive": "1s"},
}
#: For each system: its sections of a scenario, its load, and what its faults hit.
SYSTEMS: dict[str, tuple[dict[str, Any], dict[str, Any], dict[str, str]]] = {
    "pangu": (
        {"pangu": {**_PANGU, "dataset": {"bytes": "512MiB", "file_size": "32MiB"}, "repair": {"rate": "40MB/s"}}},
        {"kind": "read", "read_size": "1MiB"},
        {"role": "pangu.chunkserver", "mode": "one"},
    ),
    "nuwa": ({"nuwa": {"servers": 3}}, {"kind": "nuwa", "ratios": {"put": 1, "get": 1}}, {"leader": "nuwa.server"}),
    "rds": (
        {"pangu": _PANGU, "fuxi": {}, "ecs": {}, "rds": {"databases": [{"name": "db", "dataset": {"kind": "records"}}]}},
        {"kind": "rds-oltp", "database": "db", "weights": {"insert_record": 1}},
        {"role": "rds.primary"},
    ),
    "ots": (
        {**_TABLES, "ots": {"workers": 3, "tables": [{"name": "usertable", "records": 1000, "partitions": 3}]}},
        {"kind": "ycsb", "workload": "a"},
        {"role": "fuxi.worker", "mode": "one"},
    ),
    "oss": (
        {**_TABLES, "ots": {"workers": 3}, "oss": {}},
        {"kind": "objects", "size": "64kB", "objects": 10, "ratios": {"get": 80, "put": 20}},
        {"role": "fuxi.worker", "mode": "one"},
    ),
}


def _draw_scenario(seed: int) -> dict[str, Any]:
    """Return a scenario with two to six faults, in order of time. The first seeds give the smallest ones."""
    draws = Random(seed)
    is_tiny = seed < len(SYSTEMS)
    sections, load, target = list(SYSTEMS.values())[seed % len(SYSTEMS)]
    duration_s = 30 if is_tiny else draws.choice([35, 45])
    faults = []
    for at_s in sorted(draws.choices(range(8, duration_s - 4), k=2 if is_tiny else draws.randint(2, 6))):
        fault = draws.choice(
            [
                {"kind": "machine-crash", "duration": f"{draws.randint(1, 15)}s"},
                {"kind": "machine-crash"},
                {"kind": "machine-loss"},
                {"kind": "machine-slow", "factor": 5, "duration": f"{draws.randint(1, 15)}s"},
            ]
        )
        faults.append({**fault, "name": f"fault-{len(faults)}", "at": f"{at_s}s", "target": target})
    arrival = {"arrival": {"kind": draws.choice(["poisson", "constant"]), "rate": "5/s"}}
    return {
        "name": "random",
        "seed": seed,
        "duration": f"{duration_s}s",
        "warmup": f"{draws.choice([0, 5, 10])}s",
        "cluster": {"racks": 4, "machines_per_rack": 2, "machine": {"disks": 1, "disk": "ssd-1tb"}},
        **sections,
        "load": [{**load, "name": "users", **draws.choice([arrival, {"clients": 2, "think": "400ms"}])}],
        "faults": faults,
    }


@dataclass(frozen=True)
class CheckedRun:
    """A stored run, and what the oracle makes of its raw facts. Only the periods come from the code under test."""

    results: Results
    duration_s: float
    triggers: list[Interval]
    periods: list[Interval]
    rows: list[Row]
    requests: list[Request]
    table: LoadTable

    def list_periods(self, name: str) -> list[Interval]:
        return [period for period in self.periods if period.name == name]

    def find_rows(self, kind: str) -> list[int]:
        return [index for index, row in enumerate(self.rows) if any(period.kind == kind for period in row.periods)]

    def read_csv(self) -> list[dict[str, str]]:
        return list(csv.DictReader((self.results.directory / "segments.csv").read_text(encoding="utf-8").splitlines()))


def _list_faults(tables: Tables) -> list[Interval]:
    ends_s = tables.lookup("faults.ended", "fault", "time_s")
    starts_s = tables.lookup("faults.started", "fault", "time_s")
    return [Interval(name, "fault", start_s, ends_s.get(name)) for name, start_s in starts_s.items()]


def _run(scenario: dict[str, Any], output: Path) -> CheckedRun:
    results = Results(feitian_sim.run(scenario, output=output).directory)
    tables = results.tables()
    timeline = json.loads((results.directory / "summary.json").read_text(encoding="utf-8"))["answer"]["timeline"]
    periods = [
        Interval(f"{period['system']}: {period['state']}", period["effect"], period["start_s"], period["end_s"])
        for period in timeline["periods"]
    ]
    triggers = _list_faults(tables)
    rows = list_rows(triggers, periods, tables.warmup_s, tables.duration_s)
    requests = [
        Request(raw.first_start_s, None if math.isinf(raw.until_s) else raw.until_s, raw.has_failed)
        for raw in list_requests(tables, results.kinds, "users")
        for _ in range(raw.number)
    ]
    table = LoadTable(requests, rows, is_complete=False)
    return CheckedRun(results, tables.duration_s, triggers, periods, rows, requests, table)


def _check_csv(run: CheckedRun) -> None:
    lines = run.read_csv()
    spans_s = [(float(line["start_s"]), float(line["end_s"])) for line in lines]
    assert np.ravel(spans_s).tolist() == pytest.approx([time_s for row in run.rows for time_s in row[:2]], abs=1e-9)
    assert all(earlier[1] == later[0] for earlier, later in pairwise(spans_s))
    for index, line in enumerate(lines):
        expected: dict[str, float | None] = {"requests": 0}
        if cells := run.table.compute_cells([index]):
            expected = {
                "requests": cells.succeeded + cells.errors + cells.open,
                "failed": cells.errors,
                "open": cells.open,
                "answers_per_s": cells.rate_per_s,
                "p50_s": cells.p50_s,
                "p99_s": cells.p99_s,
                "max_s": cells.max_s,
            }
        assert {name: float(line[name]) if line[name] else None for name in expected} == pytest.approx(expected), line
        assert not (run.rows[index].triggers and line["in_force"].startswith("no active fault"))
    counted = sum(int(line["requests"]) for line in lines)
    assert counted == sum(request.end_s is None or request.end_s >= spans_s[0][0] for request in run.requests)


def _check_screen(run: CheckedRun) -> None:
    lines = format_screen(build_report(run.results.directory), width=300, everything=True).splitlines()
    indices = range(len(run.rows))
    _check_table(run, lines, "Workloads", [indices])
    total = run.table.compute_cells(indices)
    is_divided = 1 < len(run.rows) <= 16 and total.succeeded + total.errors + total.open >= 100
    assert any(line.startswith("Phases of") for line in lines) == is_divided
    if is_divided:
        _check_table(run, lines, "Phases of", [[index] for index in indices])


def _check_table(run: CheckedRun, lines: list[str], title: str, groups: list[Sequence[int]]) -> None:
    """Check the table with a title, which has a row for each group of segments."""
    first = next(number for number, line in enumerate(lines) if line.startswith(title)) + 1
    # Numbers end where their heading does.
    ends = {match[0]: match.end() for match in re.finditer(r"\S+", lines[first])}
    assert {"requests", "failed", "req/s", "p50", "p99", "max"} <= ends.keys()
    for line, group in zip(lines[first + 1 :], groups, strict=False):
        if (cells := run.table.compute_cells(group)) is None:
            continue
        count = cells.succeeded + cells.errors + cells.open
        expected = {
            "requests": count,
            "req/s": cells.rate_per_s,
            "failed": cells.errors,
            "p50": cells.p50_s,
            "p99": cells.p99_s,
            "max": cells.max_s,
            "start": run.rows[group[0]].start_s,
            "duration": run.rows[group[0]].end_s - run.rows[group[0]].start_s,
        }
        for heading in expected.keys() & ends.keys():
            text = line[: ends[heading]].split("  ")[-1].strip()
            if text == "-":
                assert count < 20 if heading == "req/s" else not cells.succeeded, (heading, line)
            else:
                assert parse_quantity(text) == pytest.approx(expected[heading], rel=PRINTED), (heading, line)


def _check_periods(run: CheckedRun) -> None:
    """Check that periods add up to the metrics of their systems."""
    metrics = run.results.metrics

    def add_up(name: str) -> float:
        return add_up_s(run.list_periods(name), run.duration_s)

    def multiply_out(name: str) -> float:
        return metrics.get(f"{name}.mean", 0.0) * (metrics.get(f"{name}.count", 0.0) + metrics.get(f"{name}.open", 0.0))

    assert add_up("pangu: chunks degraded") == pytest.approx(metrics.get("pangu.time_at_risk_s", 0.0))
    assert add_up("nuwa: no leader") == pytest.approx(multiply_out("nuwa.leaderless_s"))
    assert add_up("pangu: no master") == pytest.approx(multiply_out("pangu.leaderless_s"))
    assert add_up("fuxi: no master") == pytest.approx(multiply_out("fuxi.leaderless_s"))
    assert multiply_out("rds.failover_s") - 1e-6 <= add_up("rds: no primary") <= multiply_out("rds.outage_s") + 1e-6
    # These metrics count several VMs or partitions, whose outages may overlap.
    for name, metric in (("ecs: VM down", "ecs.outage_s"), ("ots: partitions unavailable", "fuxi.partition_pause_s")):
        assert metrics.get(f"{metric}.max", 0.0) - 1e-6 <= add_up(name) <= multiply_out(metric) + 1e-6, name


def _check_repair_latency(run: CheckedRun) -> None:
    cells = run.table.compute_cells(run.find_rows("repair"))
    for statistic in ("p50", "p99", "max"):
        expected_s = cells and getattr(cells, f"{statistic}_s")
        assert run.results.metrics.get(f"pangu.repair_read_latency_s.{statistic}") == pytest.approx(expected_s)


def _check_curve(run: CheckedRun) -> None:
    curve = read_run(run.results.run_folders[0]).request_rates["users"]
    answers = sum(request.end_s is not None and not request.has_failed for request in run.requests)
    assert np.nansum(curve.y[:-1] * np.diff(curve.x)) == pytest.approx(answers)


_CHECKED = re.compile(
    r"(outage|incident)\..*|load\.users\.(incident_.*|repair_(requests_per_s|latency_s\.p99))"
    r"|workloads\.(failed_count|requests_per_s)\[users\]"
)


def _list_compared(run: CheckedRun, *, has_equal_lengths: bool) -> dict[str, float]:
    """Return the values that ``compare`` must derive from a run, without outages that it has not had."""
    values: dict[str, float | None] = {}
    if cells := run.table.compute_cells(list(range(len(run.rows)))):
        values |= {"workloads.failed_count[users]": cells.errors, "workloads.requests_per_s[users]": cells.rate_per_s}
    since = [index for index, row in enumerate(run.rows) if any(row.start_s >= fault.start_s for fault in run.triggers)]
    if cells := run.table.compute_cells(since):
        values |= {"load.users.incident_failed_count": cells.errors}
        # A latency without a success has no value.
        values["load.users.incident_latency_s.max"] = cells.max_s if cells.succeeded else None
        if has_equal_lengths:
            values["load.users.incident_requests_per_s"] = cells.rate_per_s
            values["load.users.incident_latency_s.p99"] = cells.p99_s if cells.succeeded else None
    if cells := run.table.compute_cells(run.find_rows("repair")):
        values["incident.repair_s"] = add_up_s(run.list_periods("pangu: repair"), run.duration_s)
        values["load.users.repair_requests_per_s"] = cells.rate_per_s
        values["load.users.repair_latency_s.p99"] = cells.p99_s if cells.succeeded else None
    for period in run.periods:
        if period.kind in ("outage", "leaderless"):
            name = re.sub(r"\W+", "_", period.name.lower())
            values[f"outage.{name}_s"] = add_up_s(run.list_periods(period.name), run.duration_s)
    return {name: value for name, value in values.items() if value is not None}


def _check_comparison(runs: list[CheckedRun]) -> None:
    comparison = compare_results([run.results.directory for run in runs])
    for label, run in zip(comparison.labels, runs, strict=True):
        (values,) = comparison.runs[label].values()
        expected = _list_compared(run, has_equal_lengths=runs[0].duration_s == runs[1].duration_s)
        expected = {name: 0.0 for name in comparison.derived if name.startswith(("outage.", "incident."))} | expected
        # The oracle has no rule for the other values, which the tests of the table of variants check.
        compared = {name: value for name, value in values.items() if _CHECKED.fullmatch(name)}
        assert compared == pytest.approx(expected)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(4), *(pytest.param(seed, marks=pytest.mark.release) for seed in range(4, 24))])
def test_every_output_of_a_run_agrees_with_the_oracle(seed: int, tmp_path: Path):
    scenario = _draw_scenario(seed)
    run = _run(scenario, tmp_path)
    assert run.triggers
    _check_csv(run)
    _check_screen(run)
    _check_periods(run)
    _check_curve(run)
    if scenario["load"][0]["kind"] == "read":
        _check_repair_latency(run)

    *kept, removed = scenario["faults"]
    removed_s = int(removed["at"].removesuffix("s"))
    duration = scenario["duration"] if seed % 3 == 0 else f"{removed_s + 3}s"
    other = _run({**scenario, "name": "fewer", "faults": kept, "duration": duration}, tmp_path)
    before, after = (
        [(line["end_s"], line["answers_per_s"]) for line in each.read_csv() if float(line["end_s"]) < removed_s]
        for each in (run, other)
    )
    assert before == after
    _check_comparison([run, other])
