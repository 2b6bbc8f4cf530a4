"""Histograms of the batched model give the results of the single requests that they stand for."""

import json
from types import SimpleNamespace

import numpy as np
import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.answer.simulated_share import describe_sampling
from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.incident import Segment
from feitian_sim.kernel.measures.metric import STATISTICS, Durations, get_upper_bound, measure
from feitian_sim.kernel.measures.request_bins import get_weights, with_bins
from feitian_sim.kernel.measures.tables import write_columns
from feitian_sim.pangu.loads.config import ReadLoad
from feitian_sim.pangu.subsystem import PANGU
from feitian_sim.report.figures.drawing.builder import Layout
from feitian_sim.runtime import segment_stats
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.load_warnings import load_warnings
from feitian_sim.scenario.platform.requests import collect_load_requests
from feitian_sim.scenario.platform.warmup import detect_warmup_s
from tests.support.pangu.batched_tables import BINS, request_bins, request_tables
from tests.support.report.curves import reduce_tables


def _measured(tables, *prefixes):
    return measure([metric for metric in PANGU.metrics if metric.id.startswith(prefixes)], tables)


@pytest.mark.parametrize(("finite", "recurring"), [(0, 0), (3, 0), (0, 9), (2, 40)])
@pytest.mark.parametrize("seed", range(5))
def test_weighted_statistics_are_those_of_the_expanded_sample(seed, finite, recurring):
    chance = np.random.default_rng(seed)
    seconds, times = chance.exponential(size=25), chance.integers(0, 12, size=25)
    unfinished = chance.exponential(size=finite), chance.exponential(2, size=recurring)
    found, expanded = Durations(seconds, *unfinished).repeat(times), Durations(np.repeat(seconds, times), *unfinished)
    for name, statistic in STATISTICS.items():
        ours, theirs = statistic(found), statistic(expanded)
        assert (ours, get_upper_bound(ours)) == pytest.approx((theirs, get_upper_bound(theirs))), name
    if not finite + recurring:
        shares = np.linspace(0, 1, 41)
        assert [found.quantile(share) for share in shares] == pytest.approx(np.quantile(expanded.ended, shares))


def test_metrics_count_the_requests_that_bins_stand_for():
    repair = {"time_s": [70.0], "queued_s": [50.0], "started_s": [50.0]}
    tables = request_tables(warmup_s=10.0, pangu__repair=repair)
    found = _measured(tables, "pangu.read_", "pangu.repair_read_lat", "pangu.operations", "pangu.degraded_read")
    # The 400 failures count with the 2 s that they took.
    sample = np.repeat([0.01, 0.02, 0.03, 0.5, 2.0], [29_250 + 20_000, 750, 30_000, 9_600, 400])
    expected = {
        "read_latency_s.count": 89_600,
        "read_latency_s.mean": sample.mean(),
        "read_latency_s.p50": np.quantile(sample, 0.5),
        "read_latency_s.p99": np.quantile(sample, 0.99),
        "read_bytes_per_s": 896_000 / 90,
        "repair_read_latency_s.count": 19_800,
        "repair_read_latency_s.p50": 0.03,
        "operations_failed_count": 400,
        "operations_open_count": 0,
        "degraded_reads_count": 9_600,
        "degraded_read_latency_s.mean": 0.5,
    }
    assert {name: found[f"pangu.{name}"] for name in expected} == pytest.approx(expected)
    assert not _measured(tables, "pangu.service_", "pangu.longest_pause")


def test_a_trillion_requests_are_not_expanded():
    tables = request_tables([(0.0, 100.0, 0.01, 985 * 10**9, True, False), (0.0, 100.0, 1.0, 15 * 10**9, True, False)])
    found = _measured(tables, "pangu.read_latency")
    assert [found[f"pangu.read_latency_s.{name}"] for name in ("p95", "p99")] == pytest.approx([0.01, 1.0])
    assert found["pangu.read_latency_s.count"] == 10**12


def test_sparse_bins_are_divided_evenly_and_none_is_lost():
    edges = np.linspace(0, 100, 11)
    bins = [(0.0, 100.0, 1.0, 1, True, False)] * 1000 + [(50.0, 50.0, 1.0, 7, True, False)]
    rows = with_bins(request_tables(bins), edges).columns("pangu.operation")
    assert get_weights(rows).sum() == 1007
    assert np.histogram(rows["time_s"][:-1], edges)[0] == pytest.approx(np.full(10, 100), abs=2)


def _measure_around_fault(tables):
    segments = [Segment(start_s=0.0, end_s=40.0), Segment(start_s=40.0, end_s=80.0), Segment(start_s=80.0, end_s=100.0)]
    return segment_stats.measure(collect_load_requests(tables, "web", ["pangu.operation"], ()), segments, [[0], [1]])


def test_segments_weigh_bins():
    before, during = _measure_around_fault(request_tables())
    assert (before.rate_per_s, before.errors, before.p50_s, before.p99_s) == pytest.approx((1000, 0, 0.01, 0.02))
    # Of 40,000 requests, the slowest 400 failed after 2 s: p99 lies 1 % of the way from 0.5 s to them.
    assert (during.rate_per_s, during.errors, during.p50_s, during.p99_s) == pytest.approx((990, 400, 0.03, 0.515))


def test_batches_of_dropped_arrivals_are_errors_of_their_own_interval():
    dropped = {
        "time_s": [80.0] * 3,
        "from_s": [30.0, 40.0, 40.0],
        "until_s": [39.0, 79.0, 79.0],
        "load": ["web"] * 3,
        "reason": ["10000 were in flight", "10000 were in flight", "there was no file yet"],
        "count": [7, 5_000, 3],
    }
    before, during = _measure_around_fault(request_tables(workloads__dropped_batch=dropped))
    assert (before.errors, during.errors) == (7, 5_400)


def test_a_load_whose_bins_all_failed_gets_a_warning_with_their_count():
    facts = SimpleNamespace(
        list_kinds=lambda: ["pangu.operation_bin"], list_column_names=lambda _: list(request_bins(BINS))
    )
    load = ReadLoad(kind="read", name="web", clients=1)
    assert list(load_warnings([load], (), facts, request_tables())) == []
    assert list(map(str, load_warnings([load], (), facts, request_tables(BINS[4:5])))) == [
        "workload web completed nothing: 400 requests failed; the commonest error (400 times): timeout"
    ]


def test_figures_do_not_depend_on_how_their_windows_meet_the_intervals():
    with Layout(bin_s=10).activate():
        curves = reduce_tables(request_tables(), ["pangu.operation"])
    assert curves.percentiles["web"][50].y[:-1] == pytest.approx([0.01] * 4 + [0.03] * 4 + [0.01] * 2)
    assert curves.byte_rates["web"].y[:-1] == pytest.approx([1e4] * 4 + [9900] * 4 + [1e4] * 2, rel=0.015)


def test_a_percentile_needs_enough_simulated_requests_however_many_they_stand_for():
    with Layout(bin_s=100).activate():
        curves = reduce_tables(request_tables([(0.0, 100.0, 0.01, 240, True, False)]), ["pangu.operation"])
    assert [series.is_bound[:-1].tolist() for series in curves.percentiles["web"].values()] == [[False], [True]]


def test_the_warm_up_is_detected_from_the_counts_of_bins():
    tables = request_tables([(0.0, 20.0, 0.01, 20_000, True, False), (20.0, 100.0, 0.01, 8_000_000, True, False)])
    assert detect_warmup_s(tables, 0.0) == pytest.approx(20, abs=1)


def test_the_simulated_share_is_measured_and_said():
    windows = {"from_s": [0.0, 40.0], "time_s": [5.0, 60.0], "requests": [5_000, 20_000]}
    found = _measured(request_tables(pangu__request_window=windows), "pangu.simulated_", "pangu.requests_simulated")
    assert describe_sampling([found, {}]) == [
        "Requests were simulated one by one for 25 % of the time (25,000 in a run); these windows stand for the rest, "
        "weighted by time."
    ]
    assert describe_sampling([{}]) == []


@pytest.mark.release
def test_a_batched_run_has_its_summary_figures_and_console(tmp_path, capsys):
    scenario = {
        "name": "windows",
        "duration": "10m",
        "cluster": {"racks": 12, "machines_per_rack": 2, "machine": {"disks": 1}},
        "pangu": {"model": "batched", "request_budget": 20_000, "redundancy": "rs-6-3", "dataset": {"bytes": "60GB"}},
        "load": [{"kind": "read", "name": "web", "read_size": "1MiB", "arrival": {"kind": "poisson", "rate": "200/s"}}],
        "faults": [{"kind": "rack-power-loss", "at": "2m", "target": {"rack": "r7"}}],
        # 200 reads a second for 600 s; for 480 s, two of 24 disks are down.
        "expect": [
            "pangu.read_latency_s.count > 114000",
            "pangu.read_latency_s.count < 126000",
            "pangu.degraded_reads_count > 4000",
            "pangu.degraded_reads_count < 12000",
            "pangu.simulated_time_ratio > 15%",
            "pangu.simulated_time_ratio < 19%",
        ],
    }
    (tmp_path / "windows.yaml").write_text(json.dumps(scenario), encoding="utf-8")
    assert invoke(["run", str(tmp_path / "windows.yaml"), "-q", "--all", "-o", str(tmp_path / "results")]) == 0
    assert "Requests were simulated one by one for 1" in capsys.readouterr().out
    (report,) = tmp_path.glob("results/*/report.html")
    page = report.read_text(encoding="utf-8")
    assert "Requests were simulated one by one for 1" in page
    assert "Stripes degraded" in page
    assert (report.parent / "figures" / "latency.svg").is_file()
    assert invoke(["explore", str(report.parent), "--no-open"]) == 0


def test_why_says_that_binned_requests_cannot_be_traced(tmp_path):
    write_columns(tmp_path / "facts" / "pangu.operation_bin.parquet", request_bins(BINS))
    with pytest.raises(ScenarioError, match=r"histograms .* not single requests.*pangu.model: explicit"):
        FactLookup(tmp_path).request("web:3")


@pytest.mark.release
@pytest.mark.parametrize("arrival", ["clients: 40", "arrival: {kind: poisson, rate: 300/s}"])
def test_a_request_that_meets_a_fault_in_a_later_window_is_placed_at_that_fault(arrival):
    """Before the fault, a second of a window stands for minutes. No read takes a second unless it meets the dead rack."""
    scenario = f"""
        name: late-fault
        duration: 2h
        cluster: {{racks: 6, machines_per_rack: 2, machine: {{disks: 4}}}}
        pangu: {{model: batched, dataset: {{bytes: 1TB}}, request_budget: 20000}}
        load: [{{kind: read, read_size: 8MiB, {arrival}}}]
        faults: [{{kind: rack-power-loss, at: 1h, target: {{rack: r2}}}}]
    """
    bins = build(load_text(scenario)).run().tables.columns("pangu.operation_bin")
    is_slow = bins["latency_s"] > 3
    assert is_slow.any()
    assert bins["from_s"][is_slow].min() >= 3600
