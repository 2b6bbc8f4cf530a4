"""The repair rows of a durability study hold for failures that no simulated run meets."""

import math

import pytest

from feitian_sim.experiments.planning.commands.durability_task import assess_variant
from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.scenario import load
from tests.support.paths import TEST_DATA

pytestmark = pytest.mark.slow
CASE = TEST_DATA / "metrics" / "rare-disk-failures.yaml"
PIECE_BYTES = 2**26


@pytest.mark.parametrize(("replace_s", "is_limit"), [(1, False), (86400, True)])
def test_a_rare_rebuild_counts_and_only_a_slow_replacement_limits_it(replace_s: int, is_limit: bool) -> None:
    """One slot rebuilds a disk's 291 pieces, each in 67 MB / 50 MB/s + 0.45 s. The mean one waits for half."""
    # In one rack, no default loss of racks adds to the repairs.
    one_rack = "cluster.racks=1", "cluster.machines_per_rack=3"
    document = assess_variant(load(CASE, [*one_rack, f"faults[0].replace_after={replace_s}s"]))
    figures = document["figures"]
    rebuilt = 3 * 0.02 * 291
    assert figures["durability.repair_read_bytes"]["value"] == pytest.approx((rebuilt + 3) * 2 * PIECE_BYTES, rel=0.02)
    wait_s = (rebuilt * (replace_s + 291 * 1.8 / 2) + 3 * 1.8) / (rebuilt + 3)
    assert figures["durability.repair_after_detection_s"]["value"] == pytest.approx(wait_s, rel=0.1)
    wait = document["bottleneck"]
    assert (wait and wait["key"]) == ("faults.replace_after" if is_limit else None)


@pytest.mark.parametrize(
    ("fault", "repaired_ratio"),
    [
        ("kind: machine-loss, replace_after: 1d", 1.0),
        # A quarter of an hour passes until the detection.
        ("kind: machine-crash, duration: {kind: exponential, mean: 30m}", math.exp(-0.5)),
    ],
)
def test_each_replica_is_copied_as_often_as_its_server_stays_away(fault: str, repaired_ratio: float) -> None:
    settings = [
        "cluster.racks=6",
        "pangu={_replace: true, model: batched, dataset: {bytes: 2GiB}}",
        f"faults=[{{{fault}, rate: 1%/year, target: {{role: pangu.chunkserver, mode: all}}}}]",
    ]
    assessment = LossEstimator(load(CASE, settings))
    assert assessment.waits is not None
    repairs = assessment.estimate_rare_repairs()
    assert repairs is not None
    assert repairs.read_bytes.value == pytest.approx(3 * 2**31 * 0.01 * repaired_ratio, rel=0.03)
