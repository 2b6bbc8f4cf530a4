"""Capacity, room to rebuild and movement, against batched runs and values worked out by hand."""

import json
from random import Random
from typing import Any

import pytest

from feitian_sim.experiments.planning.model import RepairOutcome
from feitian_sim.pangu.placement import POLICIES
from feitian_sim.scenario import Loaded, build
from feitian_sim.scenario.load import load, load_text
from tests.support.layouts import compute_usable_tb, find_room, list_losses, survey_of
from tests.support.paths import TEST_DATA

pytestmark = pytest.mark.slow

CASES = TEST_DATA / "storage"
FILL_LIMIT = 0.85


def draw_scenario(seed: int) -> dict[str, Any]:
    """Return a small cluster of two generations. The policies take turns, and the last rack is among the largest."""
    random = Random(seed)
    policy = list(POLICIES)[seed % len(POLICIES)]
    is_flexible = not POLICIES[policy].keeps_no_rule
    racks = random.choice((6, 9))
    new_racks = random.randint(1, 4)
    cluster = {
        "racks": racks,
        "zones": random.choice((1, 3)) if is_flexible else 1,
        "machines_per_rack": random.randint(1, 2),
        "machine": {"disks": 2},
        "machines": [
            {"name": "old", "racks": racks - new_racks, "machine": {"disk": {"capacity": "10GB"}}},
            {"name": "new", "racks": new_racks, "machine": {"disk": {"capacity": f"{random.choice((12, 20, 30))}GB"}}},
        ],
    }
    redundancy = random.choice(("replicas-2", "replicas-3", "rs-2-2"))
    if not is_flexible or POLICIES[policy]().rejection_reason(4):
        redundancy = "replicas-3"
    pangu = {"model": "batched", "placement": policy, "redundancy": redundancy}
    return {"name": "random", "seed": seed, "duration": "2h", "sample_every": "1h", "cluster": cluster, "pangu": pangu}


def load_filled(scenario: dict[str, Any], fill: float, **pangu: Any) -> Loaded:
    return load_text(json.dumps(scenario | {"pangu": scenario["pangu"] | pangu | {"dataset": {"fill": round(fill, 4)}}}))


@pytest.mark.parametrize("seed", range(5))
def test_a_rebalanced_run_reaches_the_limit_at_the_usable_capacity(seed: int) -> None:
    scenario = draw_scenario(seed)
    rebalance = {"kind": "threshold", "threshold": "2%"}
    room = find_room(load_filled(scenario, 0.2, rebalance=rebalance))
    fill = 0.2 * room.usable_bytes / load_filled(scenario, 0.2).scenario.pangu.dataset.bytes
    metrics = build(load_filled(scenario, fill, rebalance=rebalance)).run().metrics
    # A disk has only 150 chunks, and where the rule limits the moves, the estimate assumes the best ones.
    assert metrics["pangu.used_max_disk_ratio"] == pytest.approx(FILL_LIMIT, abs=0.05)


@pytest.mark.release
def test_capacity_counts_the_rebalancer() -> None:
    """Servers stay within 2 points of the mean, 3.2 TB or 2.8 TB without a large rack. The search ends within 1 %."""
    loaded = load(CASES / "capacity-ignores-rebalancer.yaml")
    assert compute_usable_tb(loaded) == pytest.approx(3.2 * 0.83 / 3, rel=0.01)
    assert compute_usable_tb(loaded, "rack") == pytest.approx(2.8 * 0.83 / 3, rel=0.01)


@pytest.mark.parametrize(("placement", "rebalance"), [("pangu", "threshold"), ("crush", "none")])
def test_growth_moves_what_the_run_moves(placement: str, rebalance: str) -> None:
    settings = [f"pangu.placement={placement}", f"pangu.rebalance={rebalance}", "sample_every=1h"]
    metrics = build(load(CASES / "growth-moves-nothing.yaml", settings)).run().metrics
    assert metrics["pangu.growth_moved_ratio"] >= 1 / 7 - 1e-9
    assert metrics["pangu.growth_moved_ratio"] == pytest.approx(metrics["pangu.balance_moved_bytes"] / 840e9, abs=0.01)


def test_growth_of_one_zone_moves_only_its_replicas() -> None:
    """A third rack in one of three zones takes a third of that zone's third."""
    scenario = {
        "name": "zones",
        "duration": "1m",
        "cluster": {"zones": 3, "racks": 6, "machines_per_rack": 1},
        "pangu": {},
    }
    assert survey_of(load_filled(scenario, 0.001)).grown.moved_ratio == pytest.approx(1 / 9, rel=0.01)


def test_growth_of_balanced_groups_is_the_same_whether_or_not_the_rack_is_planned() -> None:
    cluster = {"racks": 4, "machines_per_rack": 6, "machine": {"disks": 2}}
    today = {"name": "growth", "duration": "1m", "cluster": cluster, "pangu": {}}
    operation = {"kind": "machine-add", "at": "1s", "target": {"rack": "r4"}}
    planned = today | {"cluster": cluster | {"racks": 5}, "operations": [operation]}
    surveys = [survey_of(load_filled(scenario, 0.001, placement="crush")) for scenario in (today, planned)]
    assert surveys[0].grown.moved_ratio == pytest.approx(surveys[1].grown.moved_ratio, abs=0.01)


@pytest.mark.parametrize("senders_only", [True, False])
def test_small_servers_fill_further_if_only_senders_are_limited(senders_only: bool) -> None:
    machines = [
        {"name": "small", "racks": 3, "machine": {"disks": 1}},
        {"name": "large", "racks": 3, "machine": {"disks": 4}},
    ]
    scenario = {
        "extends": "hdfs",
        "name": "receivers",
        "duration": "1d",
        "sample_every": "12h",
        "cluster": {"racks": 6, "machines_per_rack": 1, "machine": {"disk": {"capacity": "200GB"}}, "machines": machines},
        "pangu": {"model": "batched"},
        "faults": [{"kind": "machine-loss", "at": "1m", "target": {"machine": "r5/m0"}}],
    }
    loaded = load_filled(scenario, 0.2, repair={"senders_only": senders_only})
    fill_ratio = build(loaded).run().metrics["pangu.used_max_disk_ratio"]
    assert max(loss.fullest_ratio for loss in list_losses(loaded, "machine")) == pytest.approx(fill_ratio, abs=0.02)


def test_repair_skips_full_servers() -> None:
    loaded = load(CASES / "no-room-but-rebuilt.yaml", ["sample_every=1h"])
    losses = list_losses(loaded, "rack")
    assert {loss.outcome for loss in losses} == {RepairOutcome.REPAIRED}
    assert max(loss.fullest_ratio for loss in losses) == pytest.approx(1.0, abs=0.005)
    metrics = build(loaded).run().metrics
    assert metrics["pangu.replicas_missing_count"] == 0
    assert metrics["pangu.used_max_disk_ratio"] == pytest.approx(1.0, abs=0.005)


@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_the_fullest_disk_of_an_idle_run_is_that_of_its_layout(model: str) -> None:
    scenario = draw_scenario(0) | {"duration": "10s", "sample_every": "5s"}
    metrics = build(load_filled(scenario, 0.3, model=model, placement="rendezvous", survey={})).run().metrics
    assert (
        metrics["pangu.used_max_disk_ratio"] == metrics["pangu.layout_max_disk_ratio"] > metrics["pangu.used_max_ratio"]
    )


@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize("file_size", ["64MiB", "100MiB"])
@pytest.mark.parametrize("placement", ["hdfs", "rack-spread"])
def test_a_policy_that_fills_the_small_servers_continues_on_the_others(model, file_size, placement) -> None:
    machines = [
        {"name": "large", "racks": 4, "machine": {"disk": {"capacity": "2GB"}}},
        {"name": "small", "racks": 1, "machine": {"disk": {"capacity": "400MB"}}},
    ]
    scenario = {
        "name": "mixed",
        "duration": "1s",
        "cluster": {"racks": 5, "machines_per_rack": 2, "machine": {"disks": 4}, "machines": machines},
        "pangu": {"model": model, "placement": placement, "dataset": {"fill": "50%", "file_size": file_size}},
    }
    # Five whole chunks take 84 % of a small disk.
    assert 0.83 < build(load_text(json.dumps(scenario))).run().metrics["pangu.used_max_disk_ratio"] <= 1
