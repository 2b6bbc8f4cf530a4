"""Client requests in the batched model: against queueing theory, hand calculations and the explicit model."""

import numpy as np
import pytest

from feitian_sim.scenario.platform.batched import BatchedRuns
from tests.support.pangu.batched_runs import MIB_S, ONE_CHUNK, ONE_DISK, SEEK_S, TWELVE, count, loaded, mean_s, reads, run

# The first test of each redundancy scheme compiles the loops.
pytestmark = pytest.mark.slow

LOSS = {"kind": "machine-loss", "at": "100s", "target": {"machine": "r7/m0"}}


@pytest.mark.parametrize(("busy", "budget"), [(0.3, 10**7), (0.8, 300_000)])
def test_one_disk_without_queue_gain_is_an_m_g_1_queue_also_in_windows(busy, budget):
    """Pollaczek-Khinchine, for sizes that are uniform up to 1 MiB."""
    service_s, size = SEEK_S + MIB_S / 2, {"kind": "uniform", "low": "1B", "high": "1MiB"}
    wait_s = busy / service_s * (service_s**2 + MIB_S**2 / 12) / (2 * (1 - busy))
    pangu = {**ONE_CHUNK, "request_budget": budget}
    ran = run([reads(round(busy / service_s, 3), size)], pangu, cluster=ONE_DISK, duration="3h", sample_every="2m")
    assert mean_s(ran) == pytest.approx(service_s + wait_s, rel=0.04)
    assert count(ran) == pytest.approx(busy / service_s * 3 * 3600, rel=0.01)
    assert ran.metrics["hardware.busiest_disk_ratio"] == pytest.approx(busy, rel=0.01)
    assert ran.metrics["pangu.requests_simulated_count"] == pytest.approx(min(budget, count(ran)), rel=0.02)


@pytest.mark.parametrize(
    ("size", "more", "expected_s"),
    [
        (None, {}, 4 * SEEK_S + 256 * MIB_S),
        (None, {"cluster": {**TWELVE, "clients": {"machines": 1, "nic": "10MB/s"}}}, 4 * SEEK_S + 256 * 15 * MIB_S),
        ("1MiB", {"faults": [{"kind": "disk-slow", "at": "1s", "factor": 3, "target": {"disk": "*", "mode": "all"}}]},
         3 * (SEEK_S + MIB_S)),
    ],
    ids=["four-chunks", "slow-nic", "slow-disk"],
)  # fmt: skip
def test_a_lone_read_takes_its_positioning_and_its_bytes_at_the_slowest_link(size, more, expected_s):
    ran = run([reads(0.02, size, "constant")], {"dataset": {"bytes": "4GiB", "file_size": "256MiB"}}, **more)
    assert mean_s(ran) == pytest.approx(expected_s, rel=0.02)


def test_reads_stay_in_their_zone():
    ran = run([reads(50)], cluster={**TWELVE, "zones": 3, "clients": {"machines": 3}})
    assert ran.metrics["hardware.cross_zone_bytes"] == 0 < count(ran)


def test_an_online_read_waits_only_for_the_piece_in_service_of_a_bulk_transfer():
    load = [reads(4, "63MiB", name="bulk", max_in_flight=8), reads(2, "4KiB", name="small", **{"class": "online"})]
    ran = run(load, ONE_CHUNK, cluster=ONE_DISK)
    assert SEEK_S + 1.25 * MIB_S / 2 < mean_s(ran, load="small") < SEEK_S + 1.25 * MIB_S


@pytest.mark.parametrize("kind", ["machine-loss", "machine-crash"])
@pytest.mark.parametrize("budget", [10**7, 60_000])
def test_reads_of_a_silent_server_time_out_until_their_client_avoids_it(kind, budget):
    """A twelfth of the reads go there. Those of the first 6 s wait for the reset, five sixths of them for over 1 s."""
    fault = {**LOSS, "kind": kind} | ({"duration": "1h"} if kind == "machine-crash" else {})
    pangu = {"heartbeat": {"timeout": "50s"}, "request_budget": budget}
    cluster = {**TWELVE, "machine": {"disks": 12}, "clients": {"machines": 1}}
    ran = run([reads(1200, "4KiB")], pangu, cluster=cluster, faults=[fault])
    assert count(ran, above_s=1) == pytest.approx(1200 / 12 * 5, rel=0.3)
    assert count(ran, above_s=6.2) == count(ran, ok=False) == 0


def test_reads_of_missing_pieces_decode_from_k_others():
    pangu = {"redundancy": "rs-6-3", "heartbeat": {"timeout": "10s"}, "repair": {"delay": "1h"}}
    ran = run([reads(60)], {**pangu, "dataset": {"bytes": "600GiB"}}, faults=[LOSS])
    degraded = count(ran, degraded=True)
    assert degraded == pytest.approx(60 * 200 / 12, rel=0.15)
    read_bytes = ran.tables.select_after_warmup("hardware.traffic", link_class="disk-read")["bytes"][-1]
    # A read that spans two chunks decodes only one part.
    assert read_bytes / 2**20 == pytest.approx(count(ran) + 5 * degraded, rel=0.01)


@pytest.mark.parametrize("budget", [10**7, 5000])
def test_reads_of_unavailable_data_fail_at_their_deadline(budget):
    pangu = {"replicas": 1, "client": {"deadline": "30s"}, "dataset": {"bytes": "600GiB"}}
    ran = run([reads(60)], {**pangu, "request_budget": budget}, faults=[LOSS], duration="1100s")
    assert count(ran, ok=False) == pytest.approx(60 * 975 / 12, rel=0.15)
    assert count(ran, above_s=15, ok=False) == count(ran, ok=False)


@pytest.mark.parametrize("budget", [10**7, 25_000])
def test_an_overload_keeps_its_backlog_between_windows_drops_arrivals_and_warns(budget):
    """By Little's law, each of 1,000 requests in flight takes 1,000 service times."""
    service_s = SEEK_S + MIB_S
    pangu = {**ONE_CHUNK, "request_budget": budget}
    ran = run([reads(100, max_in_flight=1000)], pangu, cluster=ONE_DISK, duration="1h", sample_every="12s")
    assert ran.metrics["pangu.read_latency_s.p50"] == pytest.approx(1000 * service_s, rel=0.03)
    assert ran.metrics["workloads.dropped_count"] == pytest.approx((100 - 1 / service_s) * 3600, rel=0.05)
    assert ran.tables.total("run.unfinished", "count") == pytest.approx(1000, abs=10)
    assert any("tested only up to 70%" in warning for warning in ran.warnings)


@pytest.mark.parametrize(("budget", "withheld"), [(10**7, []), (3000, ["rare"])])
def test_a_load_that_the_windows_barely_sample_is_withheld(budget, withheld):
    """Even the refined windows have only about 24 of the 60 rare reads. Without windows, 60 are few but complete."""
    ran = run([reads(100, name="busy"), reads(0.2, name="rare")], {"request_budget": budget})
    assert [shortfall.load for shortfall in ran.shortfalls] == withheld


def test_requests_time_out_in_a_queue_that_outgrows_their_deadline():
    client = {"data_deadline": "2s", "deadline": "5s"}
    ran = run([reads(100)], {**ONE_CHUNK, "client": client}, cluster=ONE_DISK)
    assert count(ran, error="timed out") == pytest.approx((100 - 1 / (SEEK_S + MIB_S)) * 300, rel=0.05)


@pytest.mark.parametrize("budget", [10**7, 1000])
def test_writes_fill_the_disks_also_between_windows_until_the_cluster_is_full(budget):
    """Twelve disks of 10 GiB take 640 chunks of three replicas, and 24 GiB are 384."""
    cluster = {**TWELVE, "machine": {"disks": 1, "disk": {"capacity": "10GiB"}}}
    writes = {"kind": "write", "name": "in", "file_size": "64MiB", "arrival": {"kind": "constant", "rate": "1/s"}}
    load = [writes, reads(1, over="in", start="5s")]
    ran = run(load, {"request_budget": budget}, cluster=cluster, duration="500s", sample_every="5s")
    assert count(ran, op="write", ok=True) == pytest.approx(256, rel=0.08)
    assert count(ran, error="the cluster is full") == pytest.approx(244, rel=0.08)
    assert count(ran, op="read", ok=True) == pytest.approx(495, rel=0.3)


def test_a_lone_write_takes_as_long_as_in_the_explicit_model():
    writes = {"kind": "write", "file_size": "100MiB", "arrival": {"kind": "constant", "rate": "0.2/s"}}
    explicit, batched = (run([writes], {"model": model}, duration="30s").metrics for model in ("explicit", "batched"))
    assert batched["pangu.write_latency_s.p50"] == pytest.approx(explicit["pangu.write_latency_s.p50"], rel=0.05)


@pytest.mark.release
def test_clients_slow_a_repair_in_windows_and_in_durability_runs_and_are_named_as_its_limit():
    pangu, time = {"heartbeat": {"timeout": "10s"}}, "pangu.chunk_repair_after_detection_s.max"
    given = {"faults": [LOSS], "duration": "600s"}
    idle, whole, windowed = (
        run([reads(rate)], {**pangu, "request_budget": budget}, **given).metrics
        for rate, budget in ((1, 10**7), (360, 10**7), (360, 50_000))
    )
    assert whole[time] > 1.5 * idle[time]
    for name in (time, "pangu.repair_read_latency_s.p50", "pangu.repair_read_latency_s.p99"):
        assert windowed[name] == pytest.approx(whole[name], rel=0.2), name
    outcome = BatchedRuns(loaded([reads(360)], pangu, **given)).simulate(0)
    assert outcome.recovery_max_s == pytest.approx(whole[time], rel=0.3)


def test_start_stop_and_limit_bound_a_load_and_unread_keys_are_named_as_left_out():
    load = [reads(10, arrival="constant", name="a", start="50s", stop="150s"), reads(10, name="b", limit=70)]
    ran = run(load, {"coding": {"delay": "1s"}, "client": {"avoid": "1s"}})
    assert (count(ran, load="a"), count(ran, load="b")) == (999, 70)
    assert [warning.message.rpartition(": ")[2] for warning in ran.left_out] == ["pangu.coding.delay"]


@pytest.mark.parametrize(
    ("client", "expected_s"),
    [
        ({"deadline": "10ms"}, 0.010),
        ({"attempt_timeout": "5ms", "attempts": 1}, 0.005),
        ({"attempt_timeout": "5ms", "attempts": 2}, 0.010),
    ],
)
def test_a_read_of_20_ms_fails_at_its_deadline_or_after_its_attempts(client, expected_s):
    ran = run([reads(1, arrival="constant")], {"client": client}, duration="30s")
    bins = ran.tables.select_after_warmup("pangu.operation_bin", error="timed out")
    assert bins["count"].sum() == count(ran) > 25
    assert np.average(bins["latency_s"], weights=bins["count"]) == pytest.approx(expected_s, rel=0.1)
    assert not [text for text in ran.warnings if "pangu.client" in text]


def test_the_other_keys_of_the_client_policy_get_a_warning():
    ran = run([reads(1)], {"client": {"retry_budget": 0.1, "jitter": "full", "circuit_breaker": {}}}, duration="3s")
    assert all(f"pangu.client.{key}" in " ".join(ran.warnings) for key in ("retry_budget", "jitter", "circuit_breaker"))


@pytest.mark.slow
def test_windows_do_not_multiply_the_reads_that_wait_for_a_silent_server():
    """A client calls the server for 6 s and then avoids it for 60 s, which makes five bursts in 300 s."""
    ran = run(
        [reads(500, "64KiB", max_in_flight=100_000)],
        {"request_budget": 10_000, "heartbeat": {"timeout": "10m"}},
        duration="320s",
        sample_every="160s",
        cluster={"racks": 12, "machines_per_rack": 1, "machine": {"disks": 4}, "clients": {"machines": 4}},
        faults=[{"kind": "machine-loss", "at": "20s", "target": {"machine": "r3/m0"}}],
    )
    assert count(ran, above_s=0.5) == pytest.approx(5 * (6 - 0.5) * 500 / 12, rel=0.3)
