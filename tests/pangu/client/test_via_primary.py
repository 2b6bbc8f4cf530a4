"""Reads and writes through a primary (``pangu.client.via_primary``), in both models."""

import pytest

from feitian_sim.kernel import MIB
from feitian_sim.scenario import build, load_text

MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])
#: Only the servers' NICs take time. One of them moves a file in ``FILE_S``.
SCENARIO = """
name: via-primary
duration: 20s
warmup: 3s
cluster:
  racks: 6
  machines_per_rack: 1
  machine: {disks: 1, nic: 12MB/s, disk: {read_bandwidth: 100GB/s, write_bandwidth: 100GB/s, seek: 1us, sync_latency: 0s}}
  clients: {machines: 1, nic: 100Gbit/s}
pangu:
  placement: random
  client: {via_primary: true}
  dataset: {bytes: 360MiB, file_size: 6MiB}
"""
FILE_S = 6 * MIB / 12e6
CODED = "pangu.redundancy=rs-3-2", "pangu.coding={on_write: true, stripe_unit: 4KiB}"
READS = "load=[{kind: read, clients: 1}]"
WRITES = "load=[{kind: write, clients: 1, file_size: 6MiB}]"


def measure(model: str, *settings: str) -> dict[str, float]:
    return build(load_text(SCENARIO, overrides=[f"pangu.model={model}", *settings])).run().metrics


@pytest.mark.slow
@MODELS
@pytest.mark.parametrize(
    ("settings", "op", "files"),
    [
        pytest.param((WRITES,), "write", 1 + 2, id="one replica in, and two out"),
        pytest.param((WRITES, *CODED), "write", 1 + 4 / 3, id="the data in, and four pieces out"),
        pytest.param((READS, *CODED), "read", 2 / 3 + 1, id="two pieces in, and the data out"),
        pytest.param((READS,), "read", 1, id="one replica out"),
    ],
)
def test_the_primary_stores_and_forwards(model: str, settings: tuple[str, ...], op: str, files: float):
    assert measure(model, *settings)[f"pangu.{op}_latency_s.p50"] == pytest.approx(files * FILE_S, rel=0.05)


@MODELS
def test_a_forwarded_write_is_written_once_to_each_replica(model: str):
    metrics = measure(model, WRITES, "load[0].limit=4", "warmup=0s")
    assert metrics["hardware.disk_write_bytes"] == pytest.approx(4 * 3 * 6 * MIB, rel=0.01)


@pytest.mark.release
@MODELS
def test_one_server_serves_all_reads_of_a_chunk(model: str):
    """Three replicas would serve 36 MB/s."""
    metrics = measure(model, READS, "load[0].clients=6", "pangu.dataset.bytes=6MiB", "duration=20s")
    assert metrics["pangu.read_bytes_per_s"] == pytest.approx(12e6, rel=0.1)


@pytest.mark.slow
@MODELS
@pytest.mark.parametrize("settings", [(READS,), (READS, *CODED), (WRITES,), (WRITES, *CODED)])
@pytest.mark.parametrize("fault", ["machine-crash", "process-pause"])
def test_requests_fail_over_to_another_primary(model: str, settings: tuple[str, ...], fault: str):
    """The server is the primary of a sixth of the files, and is not declared dead."""
    role = ", role: pangu.chunkserver" if fault == "process-pause" else ""
    faults = f"faults=[{{kind: {fault}, at: 4s, duration: 1h, target: {{machine: r5/m0{role}}}}}]"
    timeouts = "pangu.client.data_deadline=10s", "pangu.client.deadline=40s", "pangu.heartbeat.timeout=1h"
    metrics = measure(model, *settings, "load[0].clients=3", "load[0].stop=20s", "duration=65s", faults, *timeouts)
    op = "read" if READS in settings else "write"
    assert not metrics.get("pangu.operations_failed_count")
    # The keepalive of 5 s notices a crash, and the deadline a pause.
    assert 5 <= metrics[f"pangu.{op}_latency_s.max"] < 30


@pytest.mark.slow
@MODELS
def test_only_the_primary_caches_a_chunk(model: str):
    """Six caches of 120 MiB hold 360 MiB once, but not three times."""
    metrics = measure(model, READS, "load[0].clients=6", "pangu.page_cache=120MiB")
    assert metrics["pangu.cache_hits_ratio"] > 0.95


def test_a_replica_selector_has_no_effect():
    loaded = load_text(SCENARIO, overrides=[READS, "pangu.client.replica_selection={kind: nearest}"])
    assert any("the primary serves each read" in warning.message for warning in loaded.warnings)
