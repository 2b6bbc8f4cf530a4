"""Chunks, stripes and placement groups below ``pangu.min_pieces`` block their requests, in both models."""

from pathlib import Path

import pytest

from feitian_sim.pangu.metrics.core import measure_latency_s
from feitian_sim.scenario import build, load, load_text

MODELS = ("explicit", "batched")
#: Two of five hosts are down, so 3 of the 10 triples of hosts have one replica left. No repair ends.
SCENARIO = """
extends: ceph-16
name: inactive-groups
duration: 30s
sample_every: 5s
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 2, disk: ssd-1tb}, clients: {machines: 1}}
pangu:
  placement: {kind: crush, groups: 512, balancer: true}
  dataset: {bytes: 1GB, file_size: 1MB}
  heartbeat: {every: 1s, timeout: 3s}
  repair: {rate: 1kB/s}
faults:
  - {kind: machine-crash, at: 1s, duration: 1h, target: {machine: [r3/m0, r4/m0], mode: all}}
load:
  - {kind: read, read_size: 64KiB, start: 10s, limit: 150, arrival: {kind: constant, rate: 10/s}}
  - {kind: write, file_size: 64KiB, start: 10s, limit: 150, arrival: {kind: constant, rate: 10/s}}
"""
#: Three standard deviations of the share of 150 requests.
CHANCE = 0.11


def run(model: str, *settings: str):
    return build(load_text(SCENARIO, overrides=[f"pangu.model={model}", *settings])).run().metrics


def find_blocked_share(metrics, op: str) -> float:
    return 1 - metrics[f"pangu.{op}_latency_s.count"] / 150


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_groups_with_one_of_three_replicas_block_reads_and_writes(model: str):
    metrics = run(model)
    assert find_blocked_share(metrics, "read") == pytest.approx(0.3, abs=CHANCE)
    assert find_blocked_share(metrics, "write") == pytest.approx(0.3, abs=CHANCE)
    assert metrics["pangu.chunks_unavailable_max_count"] == pytest.approx(300, rel=0.2)
    assert metrics["pangu.chunks_lost"] == 0
    assert model == "explicit" or metrics["pangu.unavailable_s"] == 29


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_a_stripe_with_k_pieces_blocks_although_it_could_be_decoded(model: str):
    """4 of 6 hosts include both that are down in 6 of 15 ways."""
    metrics = run(model, "cluster.racks=6", "pangu.redundancy=rs-2-2")
    assert find_blocked_share(metrics, "read") == pytest.approx(0.4, abs=CHANCE)
    assert find_blocked_share(metrics, "write") == pytest.approx(0.4, abs=CHANCE)
    assert metrics["pangu.chunks_unavailable_max_count"] == pytest.approx(0.4 * 2000, rel=0.2)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_a_write_blocks_in_a_cluster_without_data(model: str):
    writes = "load=[{kind: write, file_size: 64KiB, start: 10s, limit: 150, arrival: {kind: constant, rate: 10/s}}]"
    assert find_blocked_share(run(model, "pangu.dataset=null", writes), "write") == pytest.approx(0.3, abs=CHANCE)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize("setting", ["pangu.min_pieces=1", "pangu.min_pieces=null"])
def test_nothing_blocks_without_a_minimum(model: str, setting: str):
    metrics = run(model, setting, "load[0].limit=30", "load[1].limit=30")
    assert metrics["pangu.read_latency_s.count"] == metrics["pangu.write_latency_s.count"] == 30
    assert metrics["pangu.chunks_unavailable_max_count"] == 0


OWN_POLICY = """
from feitian_sim.pangu.placement.random import RandomPlacement

class Own(RandomPlacement):
    pass
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "policy", "write_share"),
    [
        *(("batched", policy, 0.0) for policy in ("random", "rack-spread", "own.py:Own")),
        ("explicit", "random", 0.0),
        *((model, "rendezvous", 0.3) for model in MODELS),
    ],
)
def test_reads_block_under_every_policy_and_writes_if_their_location_is_computed(
    model: str, policy: str, write_share: float, tmp_path: Path
):
    (tmp_path / "own.py").write_text(OWN_POLICY)
    (tmp_path / "scenario.yaml").write_text(SCENARIO)
    settings = [f"pangu.model={model}", f"pangu.placement={policy}"]
    metrics = build(load(tmp_path / "scenario.yaml", overrides=settings)).run().metrics
    assert find_blocked_share(metrics, "read") == pytest.approx(0.3, abs=CHANCE)
    assert find_blocked_share(metrics, "write") == pytest.approx(write_share, abs=CHANCE if write_share else 0)
    assert metrics["pangu.chunks_unavailable_max_count"] == pytest.approx(300, rel=0.2)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_requests_continue_when_a_server_returns(model: str):
    metrics = run(model, "faults[0].duration=14s", "load[0].limit=30", "load[1].limit=30")
    assert metrics["pangu.read_latency_s.count"] == metrics["pangu.write_latency_s.count"] == 30
    assert min(metrics["pangu.read_latency_s.max"], metrics["pangu.write_latency_s.max"]) > 2


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_requests_continue_as_repair_restores_the_minimum(model: str):
    """About 60 blocked chunks take 0.5 s each in at most 6 slots: 5 s or more after 3 s of detection."""
    settings = ["pangu.repair.delay=0s", "pangu.repair.rate=2MB/s", "pangu.dataset.bytes=200MB", "duration=60s"]
    settings += [f"load[{number}].{key}" for number in (0, 1) for key in ("start=5s", "limit=40")]
    metrics = run(model, *settings)
    assert metrics["pangu.read_latency_s.count"] == metrics["pangu.write_latency_s.count"] == 40
    assert min(metrics["pangu.read_latency_s.max"], metrics["pangu.write_latency_s.max"]) > 2
    assert model == "explicit" or 7 < metrics["pangu.unavailable_s"] < 40


THREE_SILENT = """
extends: ceph-16
name: three-silent
duration: 70s
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
pangu: {dataset: {bytes: 20MB, file_size: 1MB}, repair: {rate: 1B/s}}
faults: [{kind: machine-crash, at: 8s, duration: 1h, target: {machine: [r3/m0, r4/m0, r5/m0], mode: all}}]
load:
  - {kind: read, read_size: 1KiB, clients: 12, think: 1s, start: 7s, stop: 12s}
  - {kind: online, mix: {read: 1}, clients: 12, processes: 12, file_size: 64KiB, think: 1s, stop: 12s}
"""


@pytest.mark.slow
@pytest.mark.parametrize(("redundancy", "ops"), [("replicas-6", ("read", "block-read")), ("rs-2-4", ("read",))])
def test_a_read_does_not_wait_for_two_silent_servers_in_a_row(redundancy: str, ops: tuple[str, ...]):
    """Ceph marks all of them down within 20 to 26 s."""
    tables = build(load_text(THREE_SILENT, overrides=[f"pangu.redundancy={redundancy}"])).run().tables
    for op in ops:
        assert 20 <= measure_latency_s(op, tables).compute_max() <= 26, op


@pytest.mark.slow
def test_a_block_read_does_not_return_the_data_of_the_last_replica():
    """Each of 30 clients has one chunk. Calls fail after 2 s, so all clients have met the dead servers by the end."""
    load = "load=[{kind: online, mix: {read: 1}, clients: 30, processes: 30, file_size: 64KiB, think: 1s}]"
    settings = [load, "faults[0].at=8s", "pangu.dataset=null", "pangu.block_file.slow_after=2s"]
    result = build(load_text(SCENARIO, overrides=settings)).run()
    reads = result.tables.select_after_warmup("pangu.operation", op="block-read")
    waiting = 30 - len(set(reads["client"][reads["time_s"] > 27].tolist()))
    assert waiting == result.metrics["pangu.chunks_unavailable_max_count"] == pytest.approx(0.3 * 30, abs=6)
    assert result.metrics["pangu.block_read_latency_s.max"] > 20
