"""Summaries and warnings name the real limit of a run, and blame a fault only for what it caused."""

import pytest

from tests.support.pangu.batched_runs import ONE_CHUNK, ONE_DISK, loaded, reads, run
from tests.support.utilisation import list_shown_keys

MODELS = ["explicit", "batched"]
WRITES = {"kind": "write", "name": "w", "file_size": "64MiB", "arrival": {"kind": "constant", "rate": "0.5/s"}}


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize("disks", [1, 2])
def test_a_full_cluster_is_the_limit_and_gets_a_warning(model, disks):
    """A server holds 14 chunks, and the dataset is one: the 14th write, after 28 s, finds no room."""
    machine = {"disks": disks, "disk": {"capacity": f"{1000 // disks}MB"}}
    pangu = {"model": model, "dataset": {"bytes": "64MiB"}}
    ran = run([WRITES], pangu, cluster={**ONE_DISK, "machine": machine}, duration="60s")
    assert ran.tables.read_column("pangu.cluster_full", "time_s") == pytest.approx([30], abs=4)
    (warning,) = (warning for warning in ran.warnings if "filled up after" in warning)
    assert "3 of 3 chunk servers" in warning
    assert "cluster.machine.disk.capacity" in list_shown_keys(ran, "load")


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_too_few_servers_are_not_a_full_cluster(model):
    fault = {"kind": "machine-loss", "at": "5s", "target": {"machine": "r2/m0"}}
    pangu = {"model": model, "dataset": {"bytes": "64MiB"}, "heartbeat": {"timeout": "15s"}}
    ran = run([WRITES], pangu, cluster=ONE_DISK, faults=[fault], duration="60s")
    assert not ran.tables.count("pangu.cluster_full")


@pytest.mark.slow
def test_disks_that_keep_up_by_deep_queues_are_not_called_overloaded():
    """90 seeks of 12.7 ms a second are 114 % at depth 1."""
    ran = run([reads(90, "4KiB")], ONE_CHUNK, cluster={**ONE_DISK, "racks": 1, "machine": {"disks": 1}})
    assert ran.metrics["pangu.read_latency_s.p99"] < 1
    assert any("without the gain from deeper queues the loads would take 11" in warning for warning in ran.warnings)


@pytest.mark.slow
def test_a_silent_server_drops_nothing_at_a_production_rate():
    """A twelfth of 20,000 reads a second wait for 10 s: 16,667 in flight."""
    cluster = {"racks": 12, "machines_per_rack": 1, "machine": {"disks": 4, "disk": {"seek": "100us"}}}
    fault = {"kind": "machine-crash", "at": "2s", "target": {"machine": "r7/m0"}}
    ran = run([reads(20_000, "4KiB")], {"replicas": 1}, cluster=cluster, faults=[fault], duration="12s")
    assert ran.metrics["workloads.dropped_count"] == 0
    assert ran.metrics["pangu.operations_open_count"] == pytest.approx(16_667, rel=0.3)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_dropped_arrivals_get_a_warning(model):
    ran = run([reads(100, max_in_flight=2)], {**ONE_CHUNK, "model": model}, cluster=ONE_DISK, duration="5s")
    expected = f"dropped {ran.metrics['workloads.dropped_count']:,.0f} of its arrivals because 2 were in flight"
    assert any(expected in warning for warning in ran.warnings)


@pytest.mark.parametrize(
    ("model", "load", "expected"),
    [
        *((model, [reads(1, "2GiB")], ("100%", "pangu.dataset.file_size")) for model in MODELS),
        ("batched", [reads(1, "1GiB")], None),
        ("batched", [reads(1, {"kind": "uniform", "low": "1B", "high": "4GiB"})], ("75%", "read_size")),
        ("batched", [WRITES, reads(1, "65MiB", over="w")], ("100%", "the file_size of w")),
        ("batched", [{**WRITES, "file_size": "1MiB", "write_size": "2MiB"}], ("100%", "write_size")),
        ("explicit", [{"kind": "online", "clients": 1, "mix": {"write": 1, "write_size": "8MiB"}}], ("100%", "write_s")),
    ],
)
def test_lint_warns_of_requests_that_are_longer_than_their_file(model, load, expected):
    found = [str(warning) for warning in loaded(load, {"model": model}).warnings if "shortened" in str(warning)]
    assert [all(part in warning for part in expected or ()) for warning in found] == [True] * bool(expected)
