"""With ``pangu.block_file.write_through``, each block write costs one disk access on every replica."""

import pytest

from feitian_sim.scenario import RunResult, build, load_text
from tests.pangu.client.test_block_files import tables
from tests.support.pangu.cell_harness import MIB, CellHarness

SCENARIO = """
extends: ceph
name: write-through
duration: 9s
warmup: 7s
cluster:
  racks: 3
  machines_per_rack: 1
  machine: {disks: 1, disk: {seek: 10ms, queue_gain: 2, write_bandwidth: 100MB/s, constant_time: true}}
  clients: {machines: 1}
load: [{kind: online, processes: 1, clients: 1, file_size: 64KiB, mix: {write: 1}}]
"""
SEEK_S, TRANSFER_S = 0.010, 4096 / 100e6
NONVOLATILE = "cluster.machine.disk.nonvolatile_cache=true"


def run(*settings: str) -> RunResult:
    return build(load_text(SCENARIO, overrides=settings)).run()


@pytest.mark.slow
def test_a_single_write_takes_one_access_and_a_flush_takes_none():
    metrics = run("load[0].mix={_replace: true, write: 1, flush: 1}").metrics
    assert metrics["pangu.block_write_latency_s.p50"] == pytest.approx(SEEK_S + TRANSFER_S, rel=0.03)
    assert metrics["pangu.block_flush_latency_s.max"] < SEEK_S / 10


@pytest.mark.slow
@pytest.mark.parametrize("settings", [(), (NONVOLATILE, "cluster.machine.disk.cache=256KiB")])
def test_three_replicas_on_three_disks_take_the_iops_of_one(settings: tuple[str, ...]):
    # A full cache admits writes in bursts, so the window holds many of them.
    rate = run("load[0].clients=64", "duration=17s", *settings).metrics["pangu.goodput_per_s"]
    assert rate == pytest.approx(1 / (SEEK_S / 2 + TRANSFER_S), rel=0.02)


@pytest.mark.slow
@pytest.mark.parametrize(("via_primary", "round_trips"), [("true", 5 / 3), ("false", 1)])
def test_a_write_through_a_primary_in_another_zone_takes_two_round_trips(via_primary: str, round_trips: float):
    """Two of three primaries are in another zone than their client. Each write also waits for 10 ms of its disks."""
    settings = ["cluster.zones={count: 3, latency: 10ms}", f"pangu.client.via_primary={via_primary}"]
    load = "load=[{kind: online, processes: 1, clients: 1, file_size: 256KiB, mix: {write: 1}}]"
    metrics = run(*settings, load, "pangu.chunk_size=4KiB", "duration=20s", "warmup=12s").metrics
    assert metrics["pangu.block_write_latency_s.mean"] == pytest.approx(SEEK_S + round_trips * 0.02, rel=0.1)


def test_a_nonvolatile_cache_answers_while_it_has_room():
    assert run(NONVOLATILE, "load[0].think=50ms").metrics["pangu.block_write_latency_s.max"] < SEEK_S / 10


@pytest.mark.parametrize("write_through", [True, False])
def test_an_acknowledged_write_is_durable_without_a_flush(write_through: bool):
    harness = CellHarness(block_file={"write_through": write_through})
    (file,) = harness.do(harness.client().create_blocks("/v", MIB))
    harness.do(file.write(0, 4096, [b"new"]))
    assert [blocks.get(0) == b"new" for blocks in tables(harness).values()] == [write_through] * 3
