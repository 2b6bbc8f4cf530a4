"""Under ``crush`` a server that is down keeps its groups, and one that returns keeps its replicas, in both models."""

import pytest

from feitian_sim.scenario import build, load
from feitian_sim.scenario.platform.batched import BatchedRuns
from tests.support.paths import TEST_DATA

pytestmark = pytest.mark.parametrize("model", ["explicit", "batched"])
SCHEMES = pytest.mark.parametrize(("scheme", "piece_bytes"), [("replicas-3", 1e6), ("rs-2-2", 0.5e6)])
WRITES = "ceph-writes-while-an-osd-is-down"
#: For times that are calculated from the copies alone.
NO_MAP_CHANGES = "pangu.repair.map_interval=0s"


def run(case: str, model: str, *settings: str):
    return (
        build(load(TEST_DATA / "storage" / f"{case}.yaml", [f"pangu.model={model}", "sample_every=1m", *settings]))
        .run()
        .metrics
    )


def run_absence(model: str, scheme: str, *, delay: str, fault: str = "process-kill"):
    """Run 10 old files and 12 new ones in a single group, whose server is away from 10 s to 50 s."""
    role = ", role: pangu.chunkserver" if fault == "process-kill" else ""
    key = "restart_after" if fault == "process-kill" else "duration"
    pool = f"pangu.redundancy={scheme}", "pangu.placement.groups=1"
    layout = BatchedRuns(load(TEST_DATA / "storage" / f"{WRITES}.yaml", ["pangu.model=batched", *pool])).layout
    # Each rack has one disk. The masters are in the first racks.
    rack = layout.policy.create_group_map().disks.max()
    return run(
        WRITES,
        model,
        *pool,
        "duration=70s",
        f"pangu.repair.delay={delay}",
        "load=[{kind: write, file_size: 1MB, start: 36s, limit: 12, arrival: {kind: poisson, rate: 3/s}}]",
        f"faults=[{{kind: {fault}, at: 10s, {key}: 40s, target: {{machine: r{rack}/m0{role}}}}}]",
    )


@pytest.mark.slow
def test_a_returned_server_is_not_filled_again(model: str):
    metrics = run("ceph-returned-osd-is-copied-again", model, "pangu.dataset.bytes=30MiB")
    assert metrics["pangu.repaired_bytes"] > 0
    assert metrics["pangu.moved_bytes"] == 0


@pytest.mark.slow
def test_writes_are_degraded_until_the_server_is_out(model: str):
    metrics = run(WRITES, model, NO_MAP_CHANGES)
    assert metrics["pangu.repaired_bytes"] == pytest.approx(3 / 5 * 210e6, rel=0.15)
    assert 600 < metrics["pangu.time_at_risk_s"] < 620


@pytest.mark.slow
@SCHEMES
@pytest.mark.parametrize("fault", ["process-kill", "machine-crash"])
def test_a_server_that_was_down_gets_the_missed_writes_at_once(model: str, scheme: str, piece_bytes: float, fault: str):
    metrics = run_absence(model, scheme, delay="10m", fault=fault)
    assert metrics["pangu.repaired_bytes"] == pytest.approx(12 * piece_bytes, rel=0.02)
    assert metrics["pangu.moved_bytes"] == 0
    assert metrics["pangu.time_at_risk_s"] < 50


@pytest.mark.slow
@SCHEMES
def test_a_server_that_was_out_gets_only_the_missed_writes(model: str, scheme: str, piece_bytes: float):
    metrics = run_absence(model, scheme, delay="5s")
    assert metrics["pangu.repaired_bytes"] == pytest.approx(10 * piece_bytes, rel=0.02)
    assert metrics["pangu.moved_bytes"] == pytest.approx(12 * piece_bytes, rel=0.02)


@pytest.mark.slow
def test_writes_to_a_group_that_waits_for_its_backfill_are_copied_too(model: str):
    """The writes come after the server is out. One group is copied at a time, and 3/5 of the groups wait."""
    settings = (
        "duration=200s",
        "pangu.dataset.bytes=40MB",
        "pangu.placement.groups=10",
        "pangu.repair={delay: 1s, per_cluster: 1, dispatch_cost: 3s}",
    )
    writes = "load=[{kind: write, file_size: 1MB, start: 12s, limit: 30, arrival: {kind: poisson, rate: 10/s}}]"
    held_bytes = run(WRITES, model, NO_MAP_CHANGES, *settings, "load=[]")["pangu.repaired_bytes"]
    metrics = run(WRITES, model, NO_MAP_CHANGES, *settings, writes)
    assert metrics["pangu.repaired_bytes"] - held_bytes == pytest.approx(5 / 10 * 30e6, abs=6e6)
    assert metrics["pangu.time_at_risk_s"] == pytest.approx(3 * metrics["pangu.repaired_bytes"] / 1e6, rel=0.15)
