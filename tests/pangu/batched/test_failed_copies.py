"""Repairs meet servers that have stopped, and that the master has not declared dead. Both models give the hand value."""

import pytest

from feitian_sim.scenario import build, load_text

MODELS = ("explicit", "batched")
CLUSTER = """
name: failed-copies
duration: 5m
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 2, disk: ssd-1tb}}
pangu:
  heartbeat: {timeout: 2m}
  repair: {rate: 50MB/s, dispatch_cost: 1s, dispatch_spread: 0, per_cluster: 20, per_server: 10}
  dataset: {bytes: 2GiB, file_size: 64MiB}
"""
DISK_FAILURE = "{kind: disk-fail, at: 20s, target: {disk: r5/m0/d1}}"


def run(model: str, *faults: str, settings: tuple[str, ...] = ()):
    overrides = (f"pangu.model={model}", f"faults=[{', '.join(faults)}]", *settings)
    return build(load_text(CLUSTER, overrides=overrides)).run()


def measure_repair_s(model: str, fault: str) -> float:
    return run(model, fault, DISK_FAILURE).metrics["pangu.restore_after_detection_s"]


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize(
    ("fault", "failure_s"),
    [
        ("{kind: machine-crash, at: 19s, duration: 1m, target: {machine: r4/m0}}", 1 + 6),
        ("{kind: machine-crash, at: 21.5s, duration: 1m, target: {machine: r4/m0}}", 1.5 + 6),
        ("{kind: process-kill, at: 19s, restart_after: 1m, target: {role: pangu.chunkserver, machine: r4/m0}}", 1),
    ],
    ids=["before", "during", "refused"],
)
def test_a_copy_with_a_silent_server_fails_and_is_repeated(model: str, fault: str, failure_s: float):
    """It fails after its dispatch and a timeout of 6 s. After 30 s, a dispatch and 1.3 s at 50 MB/s follow."""
    assert measure_repair_s(model, fault) == pytest.approx(failure_s + 30 + 1 + 1.34, abs=0.5)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_a_copy_outlasts_a_partition_that_is_shorter_than_its_timeout(model: str):
    partition = "{kind: network-partition, split: one, at: 21.5s, duration: 3s, target: {machine: r4/m0}}"
    assert 4.5 < measure_repair_s(model, partition) < 8


@pytest.mark.slow
def test_the_master_sends_copies_to_a_lost_machine_until_it_is_declared_dead():
    """It is declared dead at 24 s. The copies that were sent to it fail at 27 s, and are repeated in up to two rounds."""
    loss = "{kind: machine-loss, at: 15s, target: {machine: r4/m0}}"
    for model in MODELS:
        metrics = run(model, loss, DISK_FAILURE, settings=("pangu.heartbeat.timeout=10s",)).metrics
        assert metrics["pangu.time_at_risk_s"] == pytest.approx(27 + 1.5 * 2.34 - 15, abs=1.5), model


@pytest.mark.slow
@pytest.mark.parametrize(("disks", "warns"), [(["r0/m0/d0"], False), (["r0/m0/d0", "r2/m0/d0"], True)])
def test_the_batched_model_warns_if_the_masters_lose_their_majority(disks: list[str], warns: bool):
    faults = [f"{{kind: disk-fail, at: 20s, target: {{disk: {disk}}}}}" for disk in disks]
    result = run("batched", *faults, settings=("cluster.racks=3", "cluster.machines_per_rack=2"))
    assert any("a majority of Pangu's masters" in str(warning) for warning in result.warnings) == warns


def test_a_loss_that_only_a_new_master_finds_has_a_repair_time():
    """The disk holds the log of the leader, which so never learns of the loss."""
    result = run("explicit", "{kind: disk-fail, at: 20s, target: {disk: r0/m0/d0}}")
    assert not result.metrics["pangu.replicas_affected_count"]
    assert result.metrics["pangu.restore_after_detection_s"] == pytest.approx(2.34, abs=0.5)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_lost_chunks_do_not_dilute_the_repair_throughput(model: str):
    faults = [f"{{kind: disk-fail, at: 20s, target: {{disk: 'r{rack}/m0/d*', mode: all}}}}" for rack in (4, 5)]
    metrics = run(model, *faults, settings=("pangu.replicas=2", "pangu.dataset.bytes=4GiB")).metrics
    assert metrics["pangu.chunks_lost"]
    last_s = metrics["pangu.chunk_repair_after_detection_s.max"]
    assert metrics["pangu.repair_bytes_per_s"] == pytest.approx(metrics["pangu.repaired_bytes"] / last_s, rel=0.02)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_the_only_spare_place_goes_to_the_destroyed_piece_and_not_to_one_that_may_return(model: str):
    """Each of 20 stripes of five pieces loses one for good, and another for two minutes."""
    settings = (
        "cluster={racks: 5, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}",
        "pangu={_replace: true}",
        "pangu={redundancy: rs-3-2, heartbeat: {timeout: 5s}, repair: {per_cluster: 1}, dataset: {bytes: 3840MiB}}",
        f"pangu.model={model}",
    )
    loss = "{kind: disk-fail, at: 20s, replace_after: 1s, target: {disk: r4/m0/d0}}"
    crash = "{kind: machine-crash, at: 22s, duration: 2m, target: {machine: r3/m0}}"
    assert run(model, loss, crash, settings=settings).metrics["pangu.repaired_bytes"] == 20 * 64 * 2**20
