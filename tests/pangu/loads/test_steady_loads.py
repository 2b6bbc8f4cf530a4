"""Closed loops in the batched model, and writes that expire or overwrite in both models, against Little's law."""

from typing import Any

import pytest

from feitian_sim.kernel.measures.request_bins import with_bins
from feitian_sim.runtime.load_requests import LoadRequests
from tests.support.load_requests import measure_whole_run
from tests.support.pangu.batched_runs import MIB_S, ONE_CHUNK, ONE_DISK, SEEK_S, count, mean_s, reads, run
from tests.support.pangu.batched_writes import assert_balanced

pytestmark = pytest.mark.slow

READERS = {"kind": "read", "name": "get", "read_size": "1MiB"}
WRITERS = {"kind": "write", "name": "put", "file_size": "1MB"}
TWO_PER_S = {"arrival": {"kind": "constant", "rate": "2/s"}}
#: Of twelve disks of 2 TB.
CAPACITY_BYTES = 24e12


@pytest.mark.parametrize(("duration_s", "budget"), [(100, 10**6), (86_400, 30_000)])
@pytest.mark.parametrize(("clients", "think_s"), [(1, 0.1), (8, 0.0)])
def test_clients_of_one_disk_get_its_rate_or_that_of_their_cycle_also_in_windows(clients, think_s, duration_s, budget):
    load, pangu = {**READERS, "clients": clients, "think": f"{think_s}s"}, {**ONE_CHUNK, "request_budget": budget}
    ran, service_s = run([load], pangu, cluster=ONE_DISK, duration=f"{duration_s}s"), SEEK_S + MIB_S
    assert count(ran) / duration_s == pytest.approx(min(1 / service_s, clients / (service_s + think_s)), rel=0.03)
    assert count(ran) / duration_s * (mean_s(ran) + think_s) == pytest.approx(clients, rel=0.02)
    assert ran.metrics["pangu.requests_simulated_count"] < 1.1 * budget
    assert not [warning for warning in ran.warnings if "batched" in warning]


@pytest.mark.parametrize(("scale", "budget"), [(1, 10**6), (1000, 20_000)])
def test_ramp_stop_and_limit_bound_closed_loads(scale, budget):
    ramped = {**READERS, "clients": 10, "think": "1s", "start": f"{20 * scale}s", "stop": f"{220 * scale}s"}
    limited = {**WRITERS, "clients": 2, "think": "1s", "limit": 100 * scale}
    pangu = {"request_budget": budget, "dataset": {"bytes": "1GB", "file_size": "1MiB"}}
    ran = run([{**ramped, "ramp": f"{100 * scale}s"}, limited], pangu, duration=f"{300 * scale}s")
    # The clients start after 45 of the 200 units of time on average.
    assert count(ran, load="get") == pytest.approx(10 * 155 * scale / (1 + mean_s(ran, load="get")), rel=0.03)
    assert count(ran, load="put") == pytest.approx(100 * scale, rel=0.005)
    assert ran.metrics["pangu.fill_ratio"] * CAPACITY_BYTES == pytest.approx(3 * (1e9 + 100e6 * scale), rel=0.01)


@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(
    ("keys", "files"),
    [({"lifetime": "20s"}, 40), ({"overwrite_after": 25}, 25), ({"lifetime": "9s", "overwrite_after": 25}, 18)],
)
def test_the_fill_levels_off_and_readers_never_meet_a_deleted_file(model, keys, files):
    loads: list[Any] = [{**WRITERS, **TWO_PER_S, **keys}, {**READERS, "over": "put", "clients": 1, "think": "100ms"}]
    ran = run(loads, {"model": model, "dataset": None}, duration="30.3s")
    assert ran.metrics["pangu.fill_ratio"] * CAPACITY_BYTES == pytest.approx(3e6 * files, abs=3.1e6)
    assert ran.metrics["pangu.write_latency_s.count"] == 60
    assert ran.metrics["pangu.read_latency_s.count"] > 200
    assert ran.metrics["pangu.operations_failed_count"] == 0
    assert_balanced(ran)


@pytest.mark.parametrize("keys", [{"lifetime": "1h"}, {"overwrite_after": 7200}])
def test_expiry_in_windows_keeps_the_counts_balanced_through_losses_and_degraded_writes(keys):
    faults = [
        {"kind": "machine-crash", "at": "90m", "duration": "90m", "target": {"machine": "r0/m0"}},
        {"kind": "disk-fail", "at": "270m", "target": {"disk": "r1/m0/d0"}},
    ]
    pangu = {"dataset": None, "min_pieces": 2, "request_budget": 1000, "repair": {"rate": "100kB/s"}}
    cluster = {"racks": 3, "machines_per_rack": 1, "machine": {"disks": 4}}
    ran = run(
        [{**WRITERS, **TWO_PER_S, **keys}], pangu, cluster=cluster, faults=faults, duration="6h", sample_every="10m"
    )
    assert ran.metrics["pangu.fill_ratio"] * 22e12 == pytest.approx(3e6 * 7200, rel=0.01)
    assert ran.metrics["pangu.under_replicated_chunks_count"] == ran.metrics["pangu.operations_failed_count"] == 0
    assert_balanced(ran)


@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(("load", "is_backlog"), [({**READERS, "clients": 64}, False), (reads(100, name="get"), True)])
def test_only_an_open_load_has_a_backlog(model, load, is_backlog):
    tables = run([load], {**ONE_CHUNK, "model": model}, cluster=ONE_DISK, duration="4s").tables
    requests = LoadRequests.of_any_kind(with_bins(tables), "get", ["pangu.operation"])
    assert (measure_whole_run(requests).offered_per_s is not None) == is_backlog
    assert requests.measure_latency(requests.load == "get").has_backlog == is_backlog
    assert tables.collect_durations([0.1], "pangu.operation").has_backlog == is_backlog
