"""What real CRUSH means for repair, growth and capacity, on generated trees."""

from unittest.mock import patch

import numpy as np
import pytest

from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.pangu.placement import create_placement_policy
from feitian_sim.pangu.placement.rule import SpreadRule
from feitian_sim.pangu.placement.spread import constrain_policy
from feitian_sim.pangu.risk.measures import compute_moved_ratio
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.testing.placement import cluster
from tests.support.layouts import compute_usable_tb, list_survival

pytestmark = pytest.mark.slow

POOL = """\
extends: ceph-16
name: pool
duration: 30d
sample_every: 1d
cluster: {racks: 30, machines_per_rack: 1, machine: {disks: 8, disk: {preset: hdd-20tb, capacity: 16TB}, nic: 25Gbit/s}}
pangu: {model: batched, redundancy: rs-4-2, max_pieces: 400000, dataset: {fill: 60%}, placement: {balancer: false}}
faults: [{kind: disk-fail, at: 1m, replace_after: null, target: {disk: r0/m0/d0}}]
"""
GROWTH = """\
extends: ceph-16
name: growth
duration: 2h
cluster: {racks: 13, machines_per_rack: 1, machine: {disks: 24, disk: {capacity: 10GB}}}
pangu:
  model: batched
  redundancy: rs-9-3
  placement: {kind: crush, groups: 2048, balancer: false}
  dataset: {bytes: 1080GB, file_size: 144MiB}
operations: [{kind: machine-add, at: 1m, target: {rack: r12}}]
"""
SMALL = """\
extends: ceph-16
name: balancer
duration: 1h
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 4, disk: {preset: hdd-2tb, capacity: 1TB}}}
pangu: {model: batched, dataset: {fill: 5%}}
"""


def prepare(view, width, rule, **options):
    policy = create_placement_policy({"kind": "crush", "balancer": False, **options})
    policy = constrain_policy(policy.for_stripes() if width > 3 else policy, rule)
    policy.prepare(view, width, Simulation(1).stream("prepare"))
    return policy


@pytest.mark.parametrize(("width", "low", "high"), [(6, 0.99, 1.0), (3, 0.0, 0.1)])
def test_the_groups_of_a_disk_stay_in_its_host_only_under_a_code(width, low, high):
    group_map = prepare(cluster([1] * 30, disks=8), width, SpreadRule()).create_group_map()
    stays = []
    for disk in range(0, 240, 30):
        _, disks = group_map.cluster.predict_loss(np.arange(240) == disk)
        stays += (disks // 8 == disk // 8).any(axis=1).tolist()
    assert low <= np.mean(stays) <= high


def test_a_predicted_loss_is_not_hashed_again_and_does_not_stand_for_another():
    group_map, plain_map = (prepare(cluster([1] * 6, disks=2), 3, SpreadRule()).create_group_map() for _ in range(2))
    group_map.cluster.predict_loss(np.arange(12) == 0)
    with patch.object(group_map.cluster, "hash_groups", wraps=group_map.cluster.hash_groups) as hash_groups:
        for lost_disk in (0, 5):
            group_map.remap(np.arange(12) != lost_disk)
            plain_map.remap(np.arange(12) != lost_disk)
            assert np.array_equal(group_map.disks, plain_map.disks)
    assert hash_groups.call_count == 1


def test_a_coded_disk_is_rebuilt_by_the_seven_others_of_its_host():
    """Each takes 1.4 TB in pieces of 1 MiB, with a pause of 100 ms and two seeks for each: over 45 hours."""
    metrics = build(load_text(POOL)).run().metrics
    assert 45 < metrics["pangu.time_at_risk_s"] / 3600 < 90


def test_a_run_moves_the_difference_between_the_maps():
    """crushtool moves 17.5 % of the pieces, in the mean of three pools."""
    loaded = load_text(GROWTH)
    layout = BatchedRuns(loaded).layout
    grown = layout.view.copy()
    grown.alive[:] = True
    before, after = (layout.policy.disk_groups(view) for view in (layout.view, grown))
    difference = compute_moved_ratio(before, after, by_position=True)
    assert difference == pytest.approx(0.175, rel=0.05)
    assert build(loaded).run().metrics["pangu.balance_moved_bytes"] == pytest.approx(difference * 1440e9, rel=0.05)


@pytest.mark.parametrize(("groups", "usable_tb"), [(32, 2.5), (128, 3.7), (512, 4.3)])
def test_the_balancer_stops_five_groups_above_the_mean(groups, usable_tb):
    """4.53 TB x mean / (mean + 5), with means of 6, 24 and 96. Hashing alone may leave a group less."""
    loaded = load_text(SMALL, overrides=[f"pangu.placement.groups={groups}"])
    assert compute_usable_tb(loaded) == pytest.approx(usable_tb, rel=0.1 if groups == 32 else 0.04)


def test_groups_that_are_not_split_yet_hold_twice_the_data():
    view = cluster([1] * 12, disks=4)
    policy = prepare(view, 3, SpreadRule(), groups=12)
    rows = policy.place_many(view, 16_000, 3, Simulation(1).stream("place"), np.ones(16_000, dtype=np.int64))
    counts = [(rows == group).all(axis=1).sum() for group in policy.inner.copysets]
    assert counts == pytest.approx([1000] * 4 + [2000] * 4 + [1000] * 4, rel=0.1)


@pytest.mark.parametrize("kind", ["crush", "rendezvous"])
def test_a_machine_that_joins_between_the_others_changes_nothing_before(kind):
    today = cluster([2, 2, 2, 2], disks=3)
    planned = cluster([3, 2, 2, 2], disks=3)
    planned.alive[2] = False
    planned.joins_later[2] = True
    expected, disks = (
        prepare(view, 3, SpreadRule(rack=1), kind=kind, balancer=True).disk_groups(view) for view in (today, planned)
    )
    assert np.array_equal(disks - 3 * (disks > 5), expected)


def test_a_spread_that_no_rule_expresses_is_rejected_unless_it_is_the_default():
    text = (
        "name: x\nduration: 1s\npangu: {redundancy: rs-4-2, placement: crush, dataset: {bytes: 10GB}}\n"
        "cluster: {racks: 4, machines_per_rack: 3, machines: [{name: a, racks: 3}, {name: b, racks: 1, per_rack: 1}]}"
    )
    assert list_survival(load_text(text))["rack"].tolerated == 1
    with pytest.raises(ScenarioError, match=r"no CRUSH rule can express the spread \{rack: 2, machine: 1\}"):
        load_text(text, overrides=["pangu.spread={rack: 2}"])


def test_too_few_attempts_are_an_error():
    view = cluster([1] * 6)
    with pytest.raises(ScenarioError, match=r"of the 64 groups.*raise pangu.placement.attempts"):
        prepare(view, 6, SpreadRule(), groups=64, attempts=3).disk_groups(view)
