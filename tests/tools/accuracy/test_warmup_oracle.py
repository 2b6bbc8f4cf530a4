"""Metrics of the steady state exclude the warm-up, and the oracle finds those that do not."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from feitian_sim.kernel.measures.metric import lasted
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
from tests.tools.accuracy.warmup import check_warmup

pytestmark = pytest.mark.slow


_READS = """
name: warmup
duration: 20s
cluster: {racks: 4, machines_per_rack: 2}
pangu: {dataset: {bytes: 1GB, file_size: 256MiB}}
load: [{kind: read, name: readers, read_size: 1MiB, arrival: {kind: poisson, rate: 20/s}}]
"""


def _run(*overrides):
    loaded = load_text(_READS, overrides=overrides)
    return loaded, build(loaded).run()


def test_degraded_reads_and_calls_exclude_the_warmup():
    run = _run(
        "warmup=15s",
        "pangu.redundancy=rs-2-1",
        "faults=[{kind: machine-crash, at: 2s, duration: 17s, target: {role: pangu.chunkserver, mode: one}}]",
    )
    assert run[1].tables.count("pangu.degraded_read")
    assert not list(check_warmup(*run))


@pytest.mark.parametrize(
    ("name", "compute"),
    [
        ("pangu.read_latency_s", lasted("pangu.operation")),
        ("pangu.read_bytes_per_s", lambda tables: tables.compute_per_s(tables.total("pangu.operation", "size_bytes"))),
    ],
)
def test_a_metric_over_the_whole_run_is_found(name, compute):
    loaded, result = _run()
    planted = SimpleNamespace(
        metrics=[replace(metric, compute=compute) for metric in loaded.metrics if metric.id == name]
    )
    assert list(dict(check_warmup(planted, result))) == [f"{name} includes the warm-up"]


def test_a_cache_that_holds_the_table_always_hits_once_it_is_warm():
    load = "load=[{kind: ycsb, readproportion: 1, arrival: {kind: poisson, rate: 50/s}}]"
    loaded, result = _run(
        "warmup=15s", "fuxi={}", "ots.tables=[{name: usertable, records: 50}]", "ots.storage.cold_start=true", load
    )
    assert result.tables.total("ots.partition_use", "cache_misses")
    assert result.metrics["ots.cache_hits_ratio"] == 1
    assert not list(check_warmup(loaded, result))


@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_a_detected_warmup_gives_the_utilization_of_a_given_one(model):
    settings = (
        f"pangu.model={model}",
        "load[1]={kind: read, read_size: 1MiB, stop: 4s, arrival: {kind: poisson, rate: 200/s}}",
    )
    _, detected = _run(*settings, "warmup_rule=mser-5")
    assert detected.tables.warmup_s >= 4
    _, given = _run(*settings, f"warmup={round(1000 * detected.tables.warmup_s)}ms")
    name = "hardware.busiest_disk_ratio"
    assert detected.metrics[name] == pytest.approx(given.metrics[name], rel=0.25)
