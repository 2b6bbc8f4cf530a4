"""Bytes count when they move, and failed requests count as slow: in figures, the console, the summary and metrics."""

from dataclasses import replace

import numpy as np
import pytest

from feitian_sim.experiments.answer import loads
from feitian_sim.report.data import curves, latencies
from feitian_sim.report.figures.run import goodput
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
from tests.tools.accuracy.figures import check_figures
from tests.tools.accuracy.plotted import collect_answer, collect_curves, collect_lines

_CLUSTER = """
name: rates
duration: 40s
cluster: {racks: 4, machines_per_rack: 2}
pangu: {heartbeat: {timeout: 30s}, dataset: {bytes: 2GB, file_size: 256MiB}}
"""
_SMALL = "load=[{kind: read, name: readers, read_size: 1MiB, arrival: {kind: poisson, rate: 20/s}}]"
_LARGE = (
    "load=[{kind: read, name: readers, arrival: {kind: poisson, rate: 0.5/s}},"
    " {kind: write, name: writers, file_size: 200MiB, arrival: {kind: poisson, rate: 0.3/s}}]"
)
_PAUSE = "faults=[{kind: process-pause, at: 10s, duration: 20s, target: {role: pangu.chunkserver, mode: all}}]"
_PAUSE_TO_29_S = "faults[0].duration=19s"
_OUTAGE = "faults=[{kind: machine-crash, at: 10s, duration: 15s, target: {role: pangu.chunkserver, mode: all}}]"
_CRASH = "faults=[{kind: machine-crash, at: 2s, target: {machine: r1/m1}}]"
_DRAIN = "operations=[{kind: machine-drain, at: 5s, target: {machine: r1/m1}}]"
_IMPATIENT = "pangu.client.deadline=2s"
_MODELS = ["pangu.model=explicit", pytest.param("pangu.model=batched", marks=pytest.mark.slow)]


def _run(*overrides):
    loaded = load_text(_CLUSTER, overrides=overrides)
    return loaded, build(loaded).run()


@pytest.mark.slow
def test_nothing_is_read_while_every_server_is_paused():
    loaded, result = _run(_SMALL, _PAUSE)
    reads = collect_lines(result, "throughput")["readers", ""]
    assert reads.y[(reads.x >= 11) & (reads.x < 30)].tolist() == [0] * 19
    assert np.mean(reads.y[:-1]) == pytest.approx(result.metrics["pangu.read_bytes_per_s"], rel=0.005)
    summary = collect_answer(loaded, result)
    assert summary.loads[0].segments[0].rate_per_s == pytest.approx(20, rel=0.2)
    assert summary.loads[0].segments[1].rate_per_s < 0.2
    assert summary.timeline.cuts_s[:3] == [0, 10, 30]


@pytest.mark.slow
@pytest.mark.parametrize("model", _MODELS)
@pytest.mark.parametrize(
    "settings",
    [
        (_LARGE,),
        (_LARGE, _OUTAGE),
        (_LARGE, _OUTAGE, _IMPATIENT),
        (_SMALL, _OUTAGE, _IMPATIENT),
        (_LARGE, _CRASH, "pangu.redundancy=rs-2-1", "duration=100s"),
        (_CRASH, "duration=100s", "sample_every=7s"),
        (_DRAIN,),
    ],
)
def test_figures_agree_with_the_disks(model, settings):
    assert not list(check_figures(*_run(model, *settings)))


@pytest.mark.parametrize("model", _MODELS)
def test_a_read_that_outlasts_the_run_has_the_throughput_of_its_disks(model):
    load = "load=[{kind: read, name: reader, limit: 1, arrival: {kind: poisson, rate: 10/s}}]"
    _, result = _run(model, load, "pangu.dataset={bytes: 4GiB, file_size: 4GiB}", "duration=10s", "warmup=4s")
    disk_rate = result.tables.measure_growth("hardware.traffic", "bytes", link_class="disk-read") / 6
    assert disk_rate > 50e6
    assert result.metrics["pangu.read_bytes_per_s"] == pytest.approx(disk_rate, rel=0.02)
    assert collect_lines(result, "throughput")["reader", ""].y[4:] == pytest.approx(disk_rate, rel=0.1)


@pytest.mark.parametrize("model", _MODELS)
def test_a_copy_that_outlasts_the_run_moves_at_its_rate_limit(model):
    _, result = _run(model, _CRASH, "duration=100s", "pangu.repair.rate=4Mbit/s")
    running = result.tables.find_last("pangu.repair_queue", "running")
    assert running
    assert not result.tables.count("pangu.repair")
    assert collect_lines(result, "recovery")["repair", "repair"].y[-5:] == pytest.approx(running * 0.5e6, rel=0.01)
    assert collect_curves(result)["Repair traffic"].values["repairs"][-5:] == pytest.approx(running * 0.5e6, rel=0.01)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("op", "name", "link_class", "copies"),
    [("get", "oss.read_bytes_per_s", "disk-read", 1), ("put", "oss.written_bytes_per_s", "disk-write", 3)],
)
def test_an_object_that_outlasts_the_run_has_the_throughput_of_its_disks(op, name, link_class, copies):
    load = f"load=[{{kind: objects, clients: 1, objects: 1, size: 20GB, ratios: {{{op}: 1}}}}]"
    _, result = _run("fuxi={}", "ots={}", "oss={}", load, "duration=10s", "warmup=7s")
    disk_rate = result.tables.measure_growth("hardware.traffic", "bytes", link_class=link_class) / 3
    assert disk_rate > 50e6
    assert 10 * result.metrics[name] < 20e9, "the object must outlast the run"
    assert copies * result.metrics[name] == pytest.approx(disk_rate, rel=0.1)


@pytest.mark.slow
def test_dropped_arrivals_count_as_the_slowest_requests():
    _, result = _run(_SMALL, _PAUSE, _PAUSE_TO_29_S, "load[0].max_in_flight=10")
    median, slowest_s = collect_lines(result, "latency")["readers", "p50"], result.metrics["pangu.read_latency_s.max"]
    # The ten requests in flight at the fault succeed when it ends. All later arrivals are dropped.
    during = median.y[(median.x >= 10) & (median.x < 29)]
    assert during[0] == pytest.approx(slowest_s, rel=0.01)
    assert np.isnan(during[1:]).all()
    plots = collect_curves(result)
    medians = plots["p50 latency"]
    assert np.isnan(medians.values["readers"][(medians.times_s > 11) & (medians.times_s < 28)]).all()
    failures = plots["Requests failed"]
    dropped_count = result.tables.count("workloads.dropped")
    assert failures.values["readers"] @ np.diff(failures.times_s, append=result.tables.duration_s) == pytest.approx(
        dropped_count
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "module", "function", "distort", "cause"),
    [
        ((_SMALL, _PAUSE), loads, "measure", lambda groups: groups[-1:] * len(groups), "hides an outage"),
        (
            (_SMALL, _PAUSE, _IMPATIENT),
            curves,
            "trace_percentiles",
            lambda lines: {percent: replace(line, y=np.nan_to_num(line.y, nan=2.0)) for percent, line in lines.items()},
            "a value where nothing succeeded",
        ),
        (
            (_SMALL, _PAUSE, _PAUSE_TO_29_S, _IMPATIENT),
            latencies,
            "measure_in_bins",
            lambda bins: [replace(stats, p99_s=1e-3) if stats and stats.errors else stats for stats in bins],
            "leaves out failed",
        ),
        ((_SMALL, _PAUSE, _IMPATIENT), goodput, "count_per_window", np.flip, "differs from the requests that ended"),
        (
            (_CRASH, "duration=100s"),
            curves,
            "copy_rate",
            lambda rates: np.roll(rates, 30),
            "shows bytes that no disk wrote",
        ),
        ((_DRAIN,), curves, "copy_rate", lambda rates: rates / 2, "misses copies"),
    ],
)
def test_the_oracle_finds_a_fault_planted_in_an_incident(monkeypatch, settings, module, function, distort, cause):
    compute = getattr(module, function)
    monkeypatch.setattr(module, function, lambda *arguments: distort(compute(*arguments)))
    assert any(cause in reported for reported, _ in check_figures(*_run(*settings)))
