"""Survival, unit losses and usable capacity, against values that are worked out by hand."""

import json
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.planning.capacity.room import describe_limit
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import Assessment, Missing, RepairOutcome, Room, Section, UnitLoss
from feitian_sim.experiments.planning.table.assess import assess
from feitian_sim.experiments.planning.table.rows import list_cells
from feitian_sim.experiments.studies.incidents import create_loss
from feitian_sim.scenario import build, load, load_text
from tests.support.assumptions import choose_assumptions

pytestmark = pytest.mark.slow

Node = dict[str, Any]


def create_cluster(racks: int, machines: int = 1, disks: int = 2, capacity_gb: int = 20, **keys: Any) -> Node:
    machine = {"disks": disks, "disk": {"capacity": f"{capacity_gb}GB"}}
    return {"racks": racks, "machines_per_rack": machines, "machine": machine, **keys}


def create_generations(machines: int, disks: int, capacity_gb: int) -> Node:
    """Six racks, and three with disks of twice the size."""
    new = {"name": "new", "racks": 3, "machine": {"disk": {"capacity": f"{2 * capacity_gb}GB"}}}
    return create_cluster(9, machines, disks, capacity_gb) | {"machines": [{"name": "old", "racks": 6}, new]}


def create_design(cluster: Node, pangu: Node, **keys: Any) -> Design:
    scenario = {"name": "design", "duration": "1h", "cluster": cluster, "pangu": {"model": "batched", **pangu}, **keys}
    return Design(load_text(json.dumps(scenario)))


def assess_alone(design: Design, section: Section, *incidents: str) -> Assessment:
    return assess(design, choose_assumptions(design, incidents), [section], incidents)


def find_room(design: Design, *incidents: str) -> Room:
    room = assess_alone(design, Section.ROOM, *incidents).room
    assert isinstance(room, Room), room
    assert room.failure is None, room.failure
    return room


def list_losses(design: Design, *incidents: str) -> dict[str, tuple[UnitLoss, ...]]:
    losses = assess_alone(design, Section.INCIDENTS, *incidents).incidents
    assert isinstance(losses, dict), losses
    return losses


def test_a_machine_with_one_disk_is_another_incident_than_its_disk() -> None:
    losses = list_losses(create_design(create_cluster(1, machines=5, disks=1), {"dataset": {"bytes": "2GB"}}))
    assert list(losses) == ["disk", "machine"]
    assert losses["machine"][0].at_risk_s > losses["disk"][0].at_risk_s


@pytest.mark.parametrize(("racks", "attempts", "is_unmapped"), [(3, 1000, False), (4, 15, True)])
def test_a_stalled_repair_tells_the_rule_from_the_map(racks: int, attempts: int, is_unmapped: bool) -> None:
    pangu = {"dataset": {"bytes": "10GB"}, "placement": {"kind": "crush", "groups": 128, "attempts": attempts}}
    losses = list_losses(create_design(create_cluster(racks), pangu), "rack")["rack"]
    assert {loss.is_unmapped for loss in losses if loss.outcome is RepairOutcome.NO_PLACE} == {is_unmapped}


@pytest.mark.slow
def test_the_yearly_cost_is_the_price_over_the_lifetime() -> None:
    """Five machines of 1,000 USD with 0.04 TB of disks at 500 USD a TB cost 5,100 USD, over four years. Power is free."""
    costs = {"machine_usd": 1000, "raw_tb_usd": 500, "life_years": 4, "kwh_usd": 0}
    design = create_design(create_cluster(5, costs=costs), {"dataset": {"bytes": "2GB"}})
    cells = list_cells([assess_alone(design, Section.ROOM)], choose_assumptions(design))
    assert cells["design.usd_per_year"].value == pytest.approx(1275)


@pytest.mark.parametrize("data", ["20GB", "1500GB"])
def test_the_cost_is_that_of_the_capacity_at_the_limit(data: str) -> None:
    """Case cost-per-usable-tb: five of six machines hold 4 TB x 70 % / 3, however much is stored today."""
    cluster = create_cluster(6, disks=4, capacity_gb=200, costs={"machine_usd": 6000, "raw_tb_usd": 18})
    room = find_room(create_design(cluster, {"dataset": {"bytes": data}, "survey": {"fill_limit": "70%"}}))
    assert room.usable_bytes == pytest.approx(4e12 * 0.7 / 3, rel=0.02)
    assert room.capacity_bytes == pytest.approx(4.8e12 * 0.7 / 3, rel=0.02)
    assert room.usd_per_year == pytest.approx(8274, abs=1)
    assert room.usd_per_tb_year * room.capacity_bytes / 1e12 == pytest.approx(room.usd_per_year)


@pytest.mark.parametrize(("placement", "level", "disks_left"), [("random", "machine", 58), ("hdfs", "rack", 54)])
def test_the_noise_of_weighted_rows_does_not_decide_the_fullest_disk(placement: str, level: str, disks_left: int) -> None:
    """With 256 rows on a disk, chance alone would fill some server a tenth more than the mean."""
    pangu = {"placement": placement, "dataset": {"fill": "60%"}, "max_pieces": 256 * 60}
    room = find_room(create_design(create_cluster(10, machines=3, capacity_gb=16_000), pangu), level)
    assert room.usable_bytes == pytest.approx(disks_left * 16e12 * 0.85 / 3, rel=0.02)


def test_placement_groups_hold_equal_bytes_although_their_rows_do_not_divide_evenly() -> None:
    design = create_design(
        create_cluster(6, capacity_gb=100), {"placement": "crush", "dataset": {"fill": "50%"}, "max_pieces": 4000}
    )
    layout = design.runs.layout
    groups = layout.policy.disk_groups(layout.view)
    assert groups is not None
    assert layout.weight > 1
    assert len(layout.disks) % len(groups)
    shares = np.bincount(groups.ravel()) / groups.size
    assert design.losses.fills.estimate_bytes() == pytest.approx(shares * layout.used_bytes.sum())


def test_a_policy_that_python_calls_for_each_piece_fills_the_cluster_with_few_rows(tmp_path: Path) -> None:
    """Three of four machines hold 12 TB x 85 % / 2, which is 150,000 replicas. The table has 256 for each disk."""
    (tmp_path / "own.py").write_text(
        "from feitian_sim.pangu.placement.policy import DistinctRacksPlacement\n"
        "class Own(DistinctRacksPlacement):\n"
        "    has_fixed_groups = False\n"
    )
    pangu = {"model": "batched", "placement": "own.py:Own", "redundancy": "replicas-2", "dataset": {"bytes": "10GB"}}
    scenario = {"name": "own", "duration": "1h", "cluster": create_cluster(4, disks=1, capacity_gb=4000), "pangu": pangu}
    (tmp_path / "own.yaml").write_text(json.dumps(scenario))
    design = Design(load(tmp_path / "own.yaml"))
    room = find_room(design)
    assert room.usable_bytes == pytest.approx(12e12 * 0.85 / 2, rel=0.02)
    assert design.resize(room.usable_bytes).runs.layout.disks.size < 1.1 * 256 * 4


def test_a_run_with_the_usable_data_of_copysets_ends_at_the_limit() -> None:
    """Case copyset-has-no-room, with fewer chunks."""
    cluster = create_generations(machines=4, disks=2, capacity_gb=60)
    design = create_design(cluster, {"placement": "copyset", "dataset": {"fill": "55%"}})
    room = find_room(design)
    assert room.usable_bytes < 0.95 * room.stored_bytes
    assert room.limited_by is not None
    loss = create_loss(design.loaded.scenario.cluster, f"{room.limited_by.level}={room.limited_by.unit}")
    pangu = {"placement": "copyset", "dataset": {"bytes": f"{room.usable_bytes}B"}}
    metrics = build(create_design(cluster, pangu, faults=[loss], duration="10h").loaded, 0).run().metrics
    assert metrics["pangu.used_max_disk_ratio"] == pytest.approx(0.85, abs=0.03)


def test_a_loss_does_not_depend_on_those_before_it() -> None:
    """A repair gives copysets substitutes, which the next loss must not find."""
    pangu = {"placement": "copyset", "dataset": {"fill": "40%"}}
    first, second = (create_design(create_generations(2, 2, 10), pangu) for _ in range(2))
    assert list(first.losses.lose_level("rack"))[-1] == second.losses.lose("rack", "r8")


def test_the_mean_over_all_racks_does_not_reward_a_policy_that_underfills_the_largest() -> None:
    """Case headline-rewards-the-policy-that-underfills-the-lost-rack: 180 s and 186 s."""
    means_s = {}
    for placement in ("pangu", "hdfs"):
        pangu = {"dataset": {"fill": "55%"}, "heartbeat": {"timeout": "20s"}, "repair": {"delay": "0s"}}
        design = create_design(create_generations(2, 4, 80), pangu | {"placement": placement})
        losses = list_losses(design, "rack")["rack"]
        means_s[placement] = sum(loss.at_risk_s for loss in losses) / 9
        # Only hdfs has two replicas in one rack.
        assert all((0 < loss.last_copy_s < loss.at_risk_s) == (placement == "hdfs") for loss in losses)
    assert means_s == pytest.approx({"pangu": 180, "hdfs": 186}, rel=0.1)


def test_a_loss_takes_as_long_as_in_an_ordinary_run_whatever_the_scenario_plans() -> None:
    cluster = create_cluster(5)
    pangu = {"dataset": {"fill": "50%"}}
    drain = {"kind": "machine-drain", "at": "1s", "target": {"machine": "r0/m0"}}
    design = create_design(cluster, pangu, operations=[drain])
    (loss,) = list_losses(design, "machine=r4/m0")["machine=r4/m0"]
    fault = create_loss(design.loaded.scenario.cluster, "machine=r4/m0")
    metrics = build(create_design(cluster, pangu, faults=[fault]).loaded, 0).run().metrics
    assert loss.at_risk_s == pytest.approx(metrics["pangu.time_at_risk_s"])
    assert loss.curve[0] == (0, loss.rebuilt_bytes)
    assert loss.curve[-1] == (loss.at_risk_s, 0)
    level_until_s = max(time_s for time_s, missing_bytes in loss.curve if missing_bytes == loss.rebuilt_bytes)
    assert level_until_s == pytest.approx(metrics["pangu.detection_s.max"], rel=0.02)


def test_typical_units_hold_the_mean_bytes_of_a_large_level() -> None:
    design = create_design(create_generations(2, 2, 20), {"placement": "copyset", "dataset": {"fill": "30%"}})
    timed = list_losses(design)
    assert list(timed) == ["disk", "machine", "rack"]
    for level, count in (("disk", 36), ("machine", 18)):
        typical = [fill.loss for fill in design.losses.lose_level(level)]
        assert len(typical) < 10
        for losses in (typical, timed[level]):
            assert sum(loss.weight for loss in losses) == pytest.approx(count)
            assert sum(loss.weight * loss.rebuilt_bytes for loss in losses) == pytest.approx(0.3 * 960e9, rel=0.015)


@pytest.mark.parametrize(
    ("cluster", "pangu", "outcome"),
    [
        (create_cluster(4), {"dataset": {"fill": "90%"}}, RepairOutcome.NO_ROOM),
        (create_cluster(3), {}, RepairOutcome.NO_PLACE),
        (create_cluster(3), {"placement": "crush"}, RepairOutcome.NO_PLACE),
        (create_cluster(3, machines=2), {}, RepairOutcome.MISPLACED),
        (create_cluster(4), {"redundancy": "replicas-1"}, RepairOutcome.LOST),
    ],
)
def test_a_repair_that_cannot_succeed_says_why(cluster: Node, pangu: Node, outcome: RepairOutcome) -> None:
    design = create_design(cluster, {"dataset": {"fill": "30%"}} | pangu)
    assert {loss.outcome for loss in list_losses(design, "rack")["rack"]} == {outcome}


def test_a_design_that_loses_data_with_a_zone_has_no_capacity_with_that_reserve() -> None:
    """Case comparison-hides-that-a-zone-loss-destroys-data: rs-10-4 has five pieces in a zone, and rs-6-3 three."""
    cluster = create_cluster(18, machines=2, zones=3)
    safe, unsafe = (
        create_design(cluster, {"redundancy": code, "dataset": {"bytes": "200GB"}}) for code in ("rs-6-3", "rs-10-4")
    )
    assumptions = choose_assumptions(safe, ["zone"])
    survival = assess(safe, assumptions, [Section.SURVIVAL]).survival
    assessment = assess(unsafe, assumptions, [Section.SURVIVAL, Section.ROOM])
    assert isinstance(survival, tuple)
    assert isinstance(assessment.survival, tuple)
    assert (survival[-1].level, survival[-1].tolerated, assessment.survival[-1].tolerated) == ("zone", 1, 0)
    assert isinstance(assessment.room, Room)
    assert assessment.room.failure == Missing("the loss of one zone destroys data", RepairOutcome.LOST)
    assert not list_cells([assessment], assumptions)["design.usable_bytes"].is_comparable


@pytest.mark.parametrize(("code", "tolerated"), [("rs-8-4", 1), ("rs-10-4", 0)])
def test_the_loss_of_one_of_three_machines_is_exact(code: str, tolerated: int) -> None:
    """Case no-clear-difference-between-0-and-100-percent: a machine holds 4 of 12 pieces, or up to 5 of 14."""
    design = create_design(create_cluster(1, machines=3, disks=5), {"redundancy": code, "dataset": {"bytes": "80GB"}})
    survival = assess_alone(design, Section.SURVIVAL).survival
    assert isinstance(survival, tuple)
    assert (survival[1].level, survival[1].tolerated) == ("machine", tolerated)
    assert (survival[1].lost_ratio > 0.1) if not tolerated else (survival[1].lost_ratio == 0)


@pytest.mark.release
def test_a_rebalancer_adds_capacity_and_the_limit_says_so() -> None:
    """Seven of eight machines hold 1.4 TB x (85 % - 2 %) / 3."""
    cluster = create_cluster(8, capacity_gb=100)
    pangu = {"placement": {"kind": "copyset", "scatter_width": 2}, "dataset": {"bytes": "200GB"}}
    design = create_design(cluster, pangu | {"rebalance": {"kind": "threshold", "threshold": "2%"}})
    room = find_room(design)
    assert room.usable_bytes == pytest.approx(1.4e12 * 0.83 / 3, rel=0.03)
    assert describe_limit(room).endswith("is rebuilt, after the rebalancer has finished")
    assert find_room(create_design(cluster, pangu)).usable_bytes < 0.9 * room.usable_bytes
