"""Full disks are reported as full, and too few racks or servers are not."""

import numpy as np
import pytest

from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.pangu.placement import POLICIES, create_placement_policy
from feitian_sim.pangu.placement.policy import DISKS_FULL, PlacementImpossible, place_checked
from feitian_sim.pangu.placement.rule import SpreadRule
from feitian_sim.pangu.placement.spread import constrain_policy
from feitian_sim.scenario import build, load_text
from feitian_sim.testing.placement import cluster
from tests.support.health import list_unhealthy
from tests.support.layouts import survey_of
from tests.support.utilisation import list_remarks, list_shown_keys

both_models = pytest.mark.parametrize("model", ["explicit", "batched"])
#: Eight servers of 1 GB, of which 7.2 GB are used.
FULL = """
name: full
seed: 1
duration: 10m
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 1, disk: {capacity: 1GB}}}
pangu:
  chunk_size: 100MB
  heartbeat: {timeout: 15s}
  dataset: {bytes: 2.4GB, file_size: 100MB}
"""
SCHEMES = [
    (),
    ("pangu.spread={rack: 1}",),
    ("pangu.redundancy=rs-2-1", "pangu.dataset.bytes=4.8GB", "pangu.dataset.file_size=200MB"),
    # Each server has 200 MB for which none of its disks has room.
    ("cluster.machine={disks: 5, disk: {capacity: 240MB}}",),
]


def findings(model, *settings):
    result = build(load_text(FULL, overrides=[f"pangu.model={model}", *settings])).run()
    return result, "; ".join(list_unhealthy(result))


@pytest.mark.slow
@pytest.mark.parametrize("kind", POLICIES)
@pytest.mark.parametrize("has_rule", [False, True])
def test_a_failed_placement_names_its_cause(kind, has_rule):
    policy, view, stream = create_placement_policy(kind), cluster([3] * 3), Simulation(1).stream("test")
    if has_rule and not policy.keeps_no_rule:
        policy = constrain_policy(policy, SpreadRule(rack=1), is_code=True)
    policy.prepare(view, 3, stream)
    view.used_bytes[2:] = view.capacity_bytes[2:]
    with pytest.raises(PlacementImpossible, match=f"^{DISKS_FULL}: 7 of 9 servers"):
        place_checked(policy, view, 3, stream, size_bytes=1)
    with pytest.raises(PlacementImpossible, match=f"^{DISKS_FULL}"):
        place_checked(policy, view, 1, stream, existing=(0, 1), size_bytes=1)
    view.alive[:] = np.isin(np.arange(9), (0, 3))
    with pytest.raises(PlacementImpossible, match=f"^(?!{DISKS_FULL})"):
        place_checked(policy, view, 3, stream, size_bytes=1)


def accepts(kind, scheme):
    policy = create_placement_policy(kind)
    return not ((scheme == SCHEMES[1] and policy.keeps_no_rule) or (scheme == SCHEMES[2] and policy.rejection_reason(3)))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "scheme"), [(kind, scheme) for kind in POLICIES for scheme in SCHEMES[:3] if accepts(kind, scheme)]
)
def test_a_dataset_that_does_not_fit_names_the_disks(kind, scheme):
    """It needs 75 pieces of 100 MB. The 7.6 GB of disks have room for 72."""
    settings = [
        *scheme,
        f"pangu.placement={kind}",
        "cluster.machine.disk.capacity=950MB",
        "pangu.dataset.bytes=5GB" if scheme == SCHEMES[2] else "pangu.dataset.bytes=2.5GB",
    ]
    for model, start in (("explicit", survey_of), ("explicit", build), ("batched", build)):
        with pytest.raises(ScenarioError, match=DISKS_FULL):
            start(load_text(FULL, overrides=[f"pangu.model={model}", *settings]))


@pytest.mark.slow
@both_models
@pytest.mark.parametrize("scheme", SCHEMES)
def test_repair_that_finds_no_room_names_the_disks(model, scheme):
    result, health = findings(model, *scheme, "faults=[{kind: machine-loss, at: 5s, target: {machine: r3/m1}}]")
    assert "disk_space" in list_remarks(result, "repair")
    assert "disks full" in health


def test_repair_that_finds_no_room_names_a_limit_of_the_fill():
    loss = "faults=[{kind: machine-loss, at: 5s, target: {machine: r3/m1}}]"
    result, _ = findings("explicit", loss, "pangu.full_at.copies=90%")
    assert "pangu.full_at.copies" in list_shown_keys(result, "repair")


@pytest.mark.slow
@both_models
@pytest.mark.parametrize("scheme", SCHEMES)
def test_a_drain_that_finds_no_room_names_the_disks(model, scheme):
    result, health = findings(model, *scheme, "operations=[{kind: machine-drain, at: 5s, target: {machine: r3/m1}}]")
    assert list_remarks(result, "drain") == ["disk_space"]
    assert f"the drain of r3/m1 is blocked: {DISKS_FULL}" in health


@pytest.mark.slow
@both_models
def test_a_drain_that_lacks_a_rack_does_not_blame_full_disks(model):
    drain = "operations=[{kind: machine-drain, at: 5s, target: {rack: r2}}]"
    result, health = findings(model, "cluster.racks=3", "pangu.dataset.bytes=2GB", drain)
    assert list_remarks(result, "drain") == ["no_target"]
    assert "is blocked: no server" in health
