"""The seeks to a log on the same hard disk, in both models, against closed forms and measurements of BlueStore."""

from pathlib import Path

import pytest

from feitian_sim.kernel import MIB
from feitian_sim.scenario import build, load, load_text
from tests.support.utilisation import find_activity, format_utilisation, list_shown_keys

pytestmark = pytest.mark.parametrize("model", ["explicit", "batched"])
SEEK_S = 0.01
#: One copy at a time, on hardware so fast that only seeks count.
SCENARIO = """
name: commits
duration: 20s
cluster:
  racks: 4
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 800Gbit/s
    disk:
      {read_bandwidth: 50GB/s, write_bandwidth: 50GB/s, seek: 10ms, sync_latency: 0s, constant_time: true, queue_gain: 1}
  clients: {machines: 1}
pangu:
  commit_seeks: 2
  log: {nvram: true}
  heartbeat: {every: 1s, timeout: 4s}
  coding: {core_rate: 1000GB/s}
  repair: {per_cluster: 1, rate: 100GB/s, object_size: 4MiB}
  drain: {per_cluster: 1, bandwidth: 200GB/s}
"""
CODED = "pangu.redundancy=rs-2-1", "pangu.coding.on_write=true"
CACHED = "cluster.machine.disk.nonvolatile_cache=true"
SOLID_STATE = "cluster.machine.disk.half_duplex=false"
#: A file has four objects, each of which a copy commits with four seeks.
DATASET = "pangu.dataset={bytes: 256MiB, file_size: 16MiB}"


def measure(model: str, *settings: str) -> dict[str, float]:
    return build(load_text(SCENARIO, overrides=[f"pangu.model={model}", *settings])).run().metrics


def measure_writes(model: str, clients: int, *settings: str) -> dict[str, float]:
    writers = f"load=[{{kind: write, start: 1s, clients: {clients}, file_size: 128KiB}}]"
    return measure(model, "duration=2s", "cluster.racks=3", "pangu.dataset={bytes: 1MiB}", writers, *settings)


@pytest.mark.slow
@pytest.mark.parametrize(("settings", "seeks"), [((), 3), (CODED, 3), ((SOLID_STATE,), 1)])
def test_a_write_waits_for_its_commit(model: str, settings: tuple[str, ...], seeks: int):
    metrics = measure_writes(model, 1, *settings)
    assert metrics["pangu.write_latency_s.p50"] == pytest.approx(seeks * SEEK_S, abs=SEEK_S / 3)


@pytest.mark.slow
def test_concurrent_writes_share_commits(model: str):
    """BlueStore made 0.6 to 2 seeks for each write of 16 clients, and 3 for each write of one."""
    seeks = measure_writes(model, 16)["pangu.write_latency_s.p50"] / 16 / SEEK_S
    assert 1 < seeks < 1.6


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "copy_s"),
    [
        ((), 17 * SEEK_S),
        (CODED, 18 * SEEK_S),
        (("pangu.repair.object_size=null",), 5 * SEEK_S),
        (("cluster.machine.nic=160MiB/s",), 17 * SEEK_S + 0.1),
        ((CACHED,), SEEK_S),
        ((SOLID_STATE,), SEEK_S),
    ],
)
def test_a_repair_commits_each_object_after_its_transfer(model: str, settings: tuple[str, ...], copy_s: float):
    metrics = measure(model, DATASET, "faults=[{kind: machine-loss, at: 5s, target: {machine: r3/m0}}]", *settings)
    measured_s = metrics["pangu.restore_after_detection_s"] / metrics["pangu.replicas_repaired_count"]
    assert measured_s == pytest.approx(copy_s, rel=0.05, abs=SEEK_S / 2)


@pytest.mark.slow
@pytest.mark.parametrize(("settings", "piece_mib"), [((), 16), (CODED, 8)])
def test_a_move_commits_each_object(model: str, settings: tuple[str, ...], piece_mib: int):
    metrics = measure(model, DATASET, "operations=[{kind: machine-drain, at: 5s, target: {machine: r3/m0}}]", *settings)
    assert metrics["pangu.drain_bytes_per_s"] == pytest.approx(piece_mib * MIB / (17 * SEEK_S), rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize("settings", [(), (CACHED,)])
def test_the_utilisation_of_a_repair_names_the_commits(model: str, settings: tuple[str, ...]):
    """Of a copy's 17 seeks in sequence, 16 are commits. One of the three remaining disks makes them at a time."""
    loss = "faults=[{kind: machine-loss, at: 5s, target: {machine: r3/m0}}]"
    result = build(load_text(SCENARIO, overrides=[f"pangu.model={model}", DATASET, loss, *settings])).run()
    usages = {usage.name: usage for usage in find_activity(result, "repair").usages}
    if settings:
        assert "pangu.commit_seeks" not in list_shown_keys(result, "repair")
        return
    assert usages["commits"].mean_ratio == pytest.approx(16 / 17, abs=0.02)
    assert result.tables.find_last("pangu.commit_time", "mean_ratio") == pytest.approx(16 / 17 / 3, abs=0.01)
    assert "pangu.commit_seeks = 2" in format_utilisation(result)


@pytest.mark.slow
def test_the_utilisation_of_a_load_names_the_commits(model: str):
    """A write takes three seeks on each disk, and two of them are its commit."""
    writer = "load=[{kind: write, start: 1s, clients: 1, file_size: 128KiB}]"
    settings = [f"pangu.model={model}", "duration=3s", "cluster.racks=3", "pangu.dataset={bytes: 1MiB}", writer]
    result = build(load_text(SCENARIO, overrides=settings)).run()
    usages = {usage.name: usage for usage in find_activity(result, "load").usages}
    meters = result.tables.lookup("hardware.metered", "meter", "total")
    assert meters["disk.commit"] / meters["disk"] == pytest.approx(2 / 3, abs=0.03)
    assert "pangu.commit_seeks" in usages["disk"].keys


@pytest.mark.release
def test_the_preset_predicts_a_real_backfill_on_hard_disks(model: str):
    path = Path(__file__).parents[1] / "data" / "testbed" / "ceph-backfill-on-hard-disks.yaml"
    # The reads are costly to simulate, and take only 2 % of the disks' time.
    repair = build(load(path, overrides=[f"pangu.model={model}", "load[0].limit=1"])).run().metrics
    assert repair["pangu.restore_after_detection_s"] - 30 == pytest.approx(146, rel=0.25)
    metrics = build(load(path, overrides=[f"pangu.model={model}", "faults=[]", "duration=20s"])).run().metrics
    assert metrics["pangu.write_latency_s.p50"] == pytest.approx(0.047, rel=0.25)
    assert metrics["pangu.read_latency_s.p50"] == pytest.approx(0.016, rel=0.25)
