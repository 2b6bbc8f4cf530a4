"""A new master starts no copy until it has heard of each server, in both models."""

import pytest

from feitian_sim.scenario import build, load_text

pytestmark = pytest.mark.slow


#: One move at a time empties the last server. The masters are on the first three.
DRAIN = """
name: failover
duration: 10m
cluster: {racks: 8, machines_per_rack: 1, machine: {disks: 2, disk: ssd-1tb}}
pangu:
  masters: 3
  heartbeat: {timeout: 90s}
  repair: {delay: 1h, rate: 20MB/s}
  drain: {per_cluster: 1}
  dataset: {bytes: 4GiB}
operations: [{kind: machine-drain, at: 5s, target: {machine: r7/m0}}]
"""


def measure_moved_bytes(model: str, placement: str, machine: str) -> int:
    """Return the bytes of the moves that end while the machine is silent, after those that ran when it crashed."""
    crash = f"faults=[{{kind: machine-crash, at: 8s, duration: 60s, target: {{machine: {machine}}}}}]"
    overrides = [f"pangu.model={model}", f"pangu.placement={placement}", crash]
    early, late = (
        build(load_text(DRAIN, overrides=[*overrides, f"duration={duration}"])).run().metrics["pangu.moved_bytes"]
        for duration in ("20s", "65s")
    )
    return int(late - early)


@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize("placement", ["rack-spread", "crush"])
def test_only_the_loss_of_the_leader_pauses_a_drain(model: str, placement: str):
    assert measure_moved_bytes(model, placement, "r0/m0") == 0
    assert measure_moved_bytes(model, placement, "r1/m0") > 0


@pytest.mark.parametrize("placement", ["rack-spread", "crush"])
def test_the_batched_drain_ends_after_the_pause(placement: str):
    crash = "faults=[{kind: machine-crash, at: 8s, duration: 60s, target: {machine: r0/m0}}]"
    loaded = load_text(DRAIN, overrides=["pangu.model=batched", f"pangu.placement={placement}", crash])
    assert 63 < build(loaded).run().metrics["pangu.drain_s.max"] < 300


@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(("disk", "min_s", "max_s"), [("r0/m0/d0", 20, 31), ("r0/m0/d1", 0, 0.1), ("r1/m0/d0", 0, 0.1)])
def test_the_loss_of_the_leaders_log_disk_is_reported_to_its_successor(model: str, disk: str, min_s: int, max_s: float):
    # The leader has renewed its session within the last third of the timeout.
    fault = f"faults=[{{kind: disk-fail, at: 25s, target: {{disk: {disk}}}}}]"
    settings = ["operations=[]", "duration=2m", "pangu.repair.delay=0s", "pangu.election.session=30s"]
    metrics = build(load_text(DRAIN, overrides=[f"pangu.model={model}", fault, *settings])).run().metrics
    assert min_s <= round(metrics["pangu.time_at_risk_s"] - metrics["pangu.restore_after_detection_s"], 3) <= max_s
