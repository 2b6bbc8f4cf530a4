"""A batched run checks its samples, refines them once, and withholds what they still do not support."""

import json
from collections.abc import Iterator
from dataclasses import replace

import numpy as np
import pytest

import feitian_sim
from feitian_sim.experiments.answer.text import format_measured_value
from feitian_sim.experiments.compare.comparison import build_comparison
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.results.summary import estimate_metrics, evaluate_expectations
from feitian_sim.experiments.runs.progress import ProgressReporter
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.kernel import EventRecorder, ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.measures.shortfall import Shortfall
from feitian_sim.pangu.batched.loads.request_hardware import RequestHardware
from feitian_sim.pangu.batched.loads.sample_size import measure_sample_size
from feitian_sim.pangu.batched.shortfalls import MAX_PIECES, REPAIR_METRICS, REQUEST_BUDGET
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.gallery import draw_gallery
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform import refinement
from feitian_sim.scenario.platform.batched import BatchedRuns
from tests.support.pangu.batched_runs import ONE_CHUNK, ONE_DISK, reads, run

AT_RISK = "pangu.time_at_risk_s"
#: Its rows have the weight 16.
REPAIR = """
name: repair
duration: 10m
sample_every: 1m
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 2}}
pangu: {model: batched, max_pieces: 120, chunk_size: 8MiB, dataset: {bytes: 5GiB, file_size: 8MiB}}
faults: [{kind: disk-fail, at: 10s, target: {disk: r3/m0/d0}}]
expect: [pangu.time_at_risk_s < 1h]
"""
SLOW_DISK = """
name: slow-disk
duration: 10s
sample_every: 1s
cluster:
  racks: 4
  machines_per_rack: 1
  machine: {disks: 8, disk: nvme-8tb, nic: 100Gbit/s}
  clients: {machines: 16}
pangu: {model: batched, dataset: {bytes: 100GB}}
load: [{kind: read, read_size: 4MiB, clients: 64}]
faults: [{kind: disk-slow, at: 2s, factor: 100, target: {disk: r3/m0/d3}}]
"""
#: An open load with about 1,000 requests in flight, on 3,840 disks.
MANY_IN_FLIGHT = (
    "faults=[]",
    "cluster.machines_per_rack=120",
    "cluster.machine.disk=hdd-2tb",
    "load=[{kind: read, read_size: 4KiB, arrival: {kind: poisson, rate: 80000/s}}]",
)


def plant_shortfall(monkeypatch, max_weight: int) -> None:
    """Let rows above this weight be too few for a repair."""

    def find_shortfalls(runs: BatchedRuns, _tables) -> Iterator[Shortfall]:
        if runs.layout.weight > max_weight:
            yield Shortfall(key=MAX_PIECES, reason="the repair has too few rows", metrics=REPAIR_METRICS)

    monkeypatch.setattr(BatchedRuns, "find_shortfalls", find_shortfalls)


@pytest.mark.slow
def test_a_shortfall_of_rows_is_refined_to_a_quarter_of_the_weight(monkeypatch):
    plant_shortfall(monkeypatch, max_weight=16)
    assert build(load_text(REPAIR)).run().metrics["pangu.row_weight_count"] == 16
    finer = build(load_text(REPAIR, overrides=["pangu.max_pieces=480"])).run()
    plant_shortfall(monkeypatch, max_weight=4)
    result = build(load_text(REPAIR)).run()
    assert result.metrics == finer.metrics
    assert result.metrics["pangu.row_weight_count"] == 4
    assert "simulated again with pangu.max_pieces: 480, because the repair has too few rows" in result.warnings[0]


@pytest.mark.slow
def test_observers_and_stored_facts_have_only_the_second_attempt(monkeypatch, tmp_path):
    plant_shortfall(monkeypatch, max_weight=4)
    monkeypatch.setattr("feitian_sim.kernel.measures.tables.FLUSH_FACTS", 20)
    weights: list[int] = []
    recorder = EventRecorder()
    done = run_once(
        load_text(REPAIR),
        0,
        ProgressReporter(None, 1, 1.0),
        recorder=recorder,
        subscribe=lambda facts: facts.subscribe("pangu.weighted", lambda _, weighted: weights.append(weighted.groups)),
        staged=tmp_path,
    )
    assert weights == done.tables.read_column("pangu.weighted", "groups").tolist() == [4]
    assert len(recorder.facts) == done.record.facts
    assert done.record.digest == build(load_text(REPAIR)).run().digest


def test_a_refinement_that_does_not_fit_into_memory_fails(monkeypatch):
    def reject(_scenario) -> None:
        raise ScenarioError("too little memory")

    plant_shortfall(monkeypatch, max_weight=4)
    monkeypatch.setattr(refinement, "check_memory", reject)
    with pytest.raises(ScenarioError, match=r"needs pangu\.max_pieces: 480.*too little memory"):
        build(load_text(REPAIR)).run()


def test_a_metric_that_one_run_withholds_has_no_mean_and_meets_no_expectation():
    shortfall = Shortfall(key=MAX_PIECES, reason="too few rows", metrics=REPAIR_METRICS)
    reported = RunRecord(0, "", 0, 0, 0.0, 0.0, {AT_RISK: 5.0, "pangu.chunks_lost": 0.0})
    records = [reported, replace(reported, run=1, metrics={"pangu.chunks_lost": 0.0}, shortfalls=(shortfall,))]
    assert [estimate.name for estimate in estimate_metrics(records, {})] == ["pangu.chunks_lost"]
    comparison = build_comparison([("a", reported), *(("b", record) for record in records)], ["a", "b"], "a", {})
    assert comparison.cell(AT_RISK, "a") is not None
    assert comparison.cell(AT_RISK, "b") is None
    (verdict,) = evaluate_expectations(load_text(REPAIR).expectations, records)
    assert not verdict.held
    assert not verdict.runs_failed
    assert format_measured_value(verdict) == "withheld, because too few rows: raise pangu.max_pieces"


@pytest.mark.slow
def test_a_remaining_shortfall_withholds_its_metrics_from_all_results(monkeypatch, tmp_path):
    plant_shortfall(monkeypatch, max_weight=1)
    (tmp_path / "repair.yaml").write_text(REPAIR)
    feitian_sim.run(tmp_path / "repair.yaml", output=tmp_path / "results", jobs=1)
    (path,) = (tmp_path / "results").glob("*/summary.json")
    summary = json.loads(path.read_text())
    values = {row["name"]: row["value"] for row in summary["metrics"]}
    assert values["pangu.row_weight_count"] == 4
    assert AT_RISK not in values
    assert AT_RISK not in path.with_suffix(".csv").read_text()
    assert any(
        f"raise pangu.max_pieces. Withheld: {AT_RISK}" in warning for warning in feitian_sim.load(path.parent).warnings
    )
    assert {period["effect"] for period in summary["answer"]["timeline"]["periods"]} <= {"detection"}
    data = RunData(path.parent)
    assert "raise pangu.max_pieces" in format_measured_value(data.expectations[0])
    figures = draw_gallery(data)
    assert "withheld" in figures.omitted["redundancy"]
    assert "recovery" in figures.omitted
    shown = {name for drawing in figures.drawings for row in drawing.rows for name in row[:2]}
    assert not shown & {"redundancy", "repair", "Pangu: repair"}


@pytest.mark.slow
@pytest.mark.parametrize("budget", [10_000, 20_000])
def test_a_closed_load_follows_a_slow_disk_with_any_budget(budget):
    """2 s at about 47 GB/s, then 8 s at 32 disks x 65 MB/s."""
    result = build(load_text(SLOW_DISK, overrides=[f"pangu.request_budget={budget}"])).run()
    assert result.metrics["pangu.read_bytes_per_s"] == pytest.approx(11.3e9, rel=0.05)
    assert result.metrics["pangu.requests_simulated_count"] < 1.5 * budget
    assert not result.tables.count("run.refined")


@pytest.mark.slow
@pytest.mark.parametrize("settings", [(), MANY_IN_FLIGHT], ids=["closed", "open"])
def test_windows_too_short_for_a_steady_state_withhold_the_throughput(settings):
    result = build(load_text(SLOW_DISK, overrides=["pangu.request_budget=1000", *settings])).run()
    assert "steady state" in result.shortfalls[0].reason
    assert result.shortfalls[0].key == REQUEST_BUDGET
    assert not {"pangu.read_bytes_per_s", "pangu.read_latency_s.p50"} & set(result.metrics)


@pytest.mark.slow
@pytest.mark.parametrize(("disks", "is_withheld"), [("r3/m0/d3", True), ("r3/m0/d[1-5]", False)])
def test_a_p99_that_chance_decides_is_withheld(disks: str, is_withheld: bool) -> None:
    """A slow one of 100 disks serves 1 % of the reads, so a sample's p99 is that of either kind of disk."""
    settings = [
        "duration=10m",
        "cluster.machine.disks=25",
        "load=[{kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 500/s}}]",
        "faults[0].at=0s",
        "faults[0].factor=20",
        f"faults[0].target={{disk: '{disks}', mode: all}}",
        "pangu.request_budget=1000",
    ]
    result = build(load_text(SLOW_DISK, overrides=settings)).run()
    assert ("pangu.read_latency_s.p99" not in result.metrics) == is_withheld
    assert any("p99 can be anywhere" in shortfall.reason for shortfall in result.shortfalls) == is_withheld
    assert "pangu.read_latency_s.p50" in result.metrics


@pytest.mark.parametrize(("weight", "simulated", "size"), [(1, 300, np.inf), (2, 300, 600), (1000, 300, 300.3)])
def test_the_effective_sample_counts_simulated_requests_and_is_infinite_for_all(weight, simulated, size):
    requests = {"weight": np.array([weight * simulated]), "simulated": np.array([simulated])}
    assert measure_sample_size(requests) == pytest.approx(size, rel=1e-3)


@pytest.mark.slow
def test_a_backlog_that_windows_shorten_gives_lower_bounds_unless_it_drains():
    """One of 32 disks gets 20 reads a second, and serves 10."""
    settings = [
        "duration=120s",
        "cluster.machine.disk={_replace: true, read_bandwidth: 419MB/s, seek: 1us}",
        "pangu.dataset.bytes=1TB",
        "load=[{kind: read, read_size: 4MiB, arrival: {kind: poisson, rate: 640/s}}]",
        "pangu.request_budget=4000",
    ]
    steady = build(load_text(SLOW_DISK, overrides=[*settings, "faults=[]"])).run()
    overloaded = build(load_text(SLOW_DISK, overrides=[*settings, "faults[0].factor=10"])).run()
    assert not any("backlog" in shortfall.reason for shortfall in steady.shortfalls)
    assert not isinstance(steady.metrics["pangu.read_latency_s.p99"], AtLeast)
    assert not overloaded.shortfalls
    assert any("r3/m0/d3" in warning and "lower bounds" in warning for warning in overloaded.warnings)
    bound_s = overloaded.metrics["pangu.read_latency_s.p99"]
    assert isinstance(bound_s, AtLeast)
    whole = build(load_text(SLOW_DISK, overrides=[*settings, "faults[0].factor=10", "pangu.request_budget=100000"])).run()
    assert bound_s < whole.metrics["pangu.read_latency_s.p99"]
    drained = build(load_text(SLOW_DISK, overrides=[*settings, "faults[0].factor=10", "faults[0].duration=80s"])).run()
    assert any("backlog" in shortfall.reason for shortfall in drained.shortfalls)
    assert "pangu.read_latency_s.p99" not in drained.metrics
    assert "pangu.read_latency_s.p50" in drained.metrics


@pytest.mark.slow
@pytest.mark.parametrize(("read_size", "slow_rate"), [("4MiB", "419MB/s"), ("64KiB", "6.5MB/s")])
@pytest.mark.parametrize(("open_rate", "clients", "is_backlog"), [(640, 1, True), (32, 64, False)])
def test_beside_a_closed_load_only_the_requests_of_an_open_load_are_a_backlog(
    read_size, slow_rate, open_rate, clients, is_backlog
):
    """One of 32 disks serves 10 reads a second. Closed clients gather there, but only 20 open reads a second pile up."""
    open_load = f"{{kind: read, name: open, read_size: {read_size}, arrival: {{kind: poisson, rate: {open_rate}/s}}}}"
    closed_load = f"{{kind: read, name: closed, read_size: {read_size}, clients: {clients}, think: 100ms}}"
    settings = [
        "duration=120s",
        f"cluster.machine.disk={{_replace: true, read_bandwidth: {slow_rate}, seek: 1us}}",
        "pangu.dataset.bytes=1TB",
        f"load=[{open_load}, {closed_load}]",
        "pangu.request_budget=4000",
        "faults[0].factor=10",
    ]
    result = build(load_text(SLOW_DISK, overrides=settings)).run()
    messages = [*result.warnings, *(shortfall.reason for shortfall in result.shortfalls)]
    assert any("backlog" in message.lower() for message in messages) == is_backlog


@pytest.mark.slow
def test_a_small_sample_withholds_only_the_tail():
    """Of 4,000 requests about 200 are writes."""
    writes = {"kind": "write", "file_size": "4KiB", "arrival": {"kind": "poisson", "rate": "5/s"}}
    metrics = run([reads(95, "4KiB"), writes], {"request_budget": 1000}, duration="1000s", sample_every="100s").metrics
    assert {"pangu.write_latency_s.p50", "pangu.write_bytes_per_s", "pangu.read_latency_s.p99"} <= set(metrics)
    assert "pangu.write_latency_s.p99" not in metrics


@pytest.mark.release
@pytest.mark.parametrize("factor", [1, 2])
def test_a_saturated_disk_is_a_result_and_one_beyond_its_capacity_a_shortfall(monkeypatch, factor):
    account = RequestHardware.account
    monkeypatch.setattr(
        RequestHardware, "account", lambda own, span, count, weight: account(own, span, count, factor * weight)
    )
    load = {"kind": "read", "read_size": "1MiB", "clients": 4}
    result = run([load], {**ONE_CHUNK, "request_budget": 1000}, cluster=ONE_DISK, duration="1h", sample_every="30m")
    if factor == 1:
        assert not result.shortfalls
        assert 0.99 < result.metrics["hardware.busiest_disk_ratio"] <= 1
    else:
        assert "of work in the 30 min" in result.shortfalls[0].reason
        assert "hardware.busiest_disk_ratio" not in result.metrics


@pytest.mark.slow
def test_copies_beyond_the_capacity_of_a_link_withhold_the_repair_time():
    platform = build(load_text(REPAIR, overrides=["pangu.max_pieces=10000"]))

    def overcharge() -> None:
        platform.pangu.scheduler.copies.links["busy_ns"][0] += 1000e9

    platform.sim.call_at(11 * 10**9, overcharge)
    result = platform.run()
    assert AT_RISK not in result.metrics
    assert "use the explicit model" in result.warnings[0]
