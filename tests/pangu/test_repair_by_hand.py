"""The order and the targets of the repairs of whole runs, in both models."""

import numpy as np
import pytest

from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns

SCENARIO = """
name: repair-by-hand
duration: 15s
cluster: {racks: 9, machines_per_rack: 1, machine: {disks: 1}}
pangu:
  model: batched
  chunk_size: 1MB
  dataset: {bytes: 60MB, file_size: 4MB}
  heartbeat: {every: 1s, timeout: 5s}
  repair: {per_cluster: 1}
"""
LOSS = "faults=[{{kind: machine-loss, at: 1s, target: {{machine: [{}], mode: all}}}}]"
THREE_LOSSES = LOSS.format("r6/m0, r7/m0, r8/m0")
#: Each survives the three losses. CRUSH repairs whole placement groups, and a group that waits for a slot of its
#: primary lets less urgent groups pass. So its servers have enough slots.
ORDERED = {
    "replicas": ("pangu.placement=random", "pangu.replicas=4"),
    "a code": ("pangu.placement=random", "pangu.redundancy=rs-2-3"),
    "crush": ("pangu.placement={kind: crush, groups: 16}", "pangu.replicas=4", "pangu.repair.per_server=100"),
}


def list_missing_counts(*settings: str) -> list[int]:
    """Return, for each repair in turn, the number of pieces that its chunk or stripe was missing."""
    return BatchedRuns(load_text(SCENARIO, overrides=settings)).simulate(0, keep_repairs=True).repairs[1].tolist()


@pytest.mark.parametrize("settings", ORDERED.values(), ids=ORDERED)
def test_the_batched_model_repairs_the_most_endangered_data_first(settings: tuple[str, ...]) -> None:
    missing = list_missing_counts(THREE_LOSSES, *settings)
    assert set(missing) == {1, 2, 3}
    assert missing == sorted(missing, reverse=True)


@pytest.mark.parametrize("settings", ORDERED.values(), ids=ORDERED)
def test_the_explicit_model_repairs_the_most_endangered_data_first(settings: tuple[str, ...]) -> None:
    result = build(load_text(SCENARIO, overrides=(THREE_LOSSES, *settings, "pangu.model=explicit"))).run()
    copies_left = result.tables.read_column("pangu.repair", "copies_left").tolist()
    assert set(copies_left) == {1, 2, 3}
    assert copies_left == sorted(copies_left)


@pytest.mark.parametrize(
    "settings",
    [
        ("cluster.racks=3", "cluster.machines_per_rack=4"),
        ("cluster.racks=6", "cluster.power.racks_per_domain=2"),
        ("cluster.racks=6", "cluster.zones=3"),
        (
            "cluster.racks=6",
            "cluster.power.racks_per_domain=2",
            "pangu.placement=random",
            "pangu.spread={power_domain: 1}",
        ),
    ],
    ids=["racks", "power domains", "zones", "a stated rule"],
)
def test_a_repair_stays_in_the_only_unused_domain_although_other_servers_have_slots(settings: tuple[str, ...]) -> None:
    """Three domains have four servers each. The three legal targets are soon busy, while the other eight have slots."""
    limits = "pangu.repair={per_server: 1, per_cluster: 100}"
    overrides = "cluster.machines_per_rack=2", *settings, limits, LOSS.format("r0/m1"), "pangu.dataset.bytes=80MB"
    runs = BatchedRuns(load_text(SCENARIO, overrides=overrides))
    servers = runs.layout.server_of[runs.simulate(0, keep_table=True).disks]
    assert (runs.layout.build_server_table() == 1).sum() > 10
    assert (servers != 1).all()
    assert (np.sort(servers // 4, axis=1) == [0, 1, 2]).all()
