"""CRUSH and the balancer against the stored output of Ceph's own tools (``tests/tools/crushtool.py``)."""

from dataclasses import replace

import numpy as np
import pytest

from feitian_sim.kernel.jit.compiled import set_compile_mode
from feitian_sim.pangu.placement.group_map import GroupMap
from tests.tools.crushtool import BALANCED, CLUSTERS, RECORDING, create_tree, list_states

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def recorded():
    with np.load(RECORDING) as arrays, set_compile_mode("always"):
        yield dict(arrays)


def count_moved(before, after):
    return int(((after[:, :, np.newaxis] != before[:, np.newaxis, :]).all(axis=2) & (after >= 0)).sum())


@pytest.mark.parametrize("name", CLUSTERS)
def test_groups_and_moves_are_those_of_crushtool(recorded, name):
    cluster = CLUSTERS[name].create_map()
    start = cluster.start.table.disks
    for change, state in list_states(cluster).items():
        expected = recorded[f"{name}.{change}"]
        disks = create_tree(cluster, state).map_groups(cluster.pool, np.arange(len(start)), state.is_in)
        assert (disks == expected).all(axis=1).mean() >= 0.99, change
        moved = count_moved(recorded[f"{name}.start"], expected)
        assert count_moved(start, disks) == pytest.approx(moved, rel=0.02), change


@pytest.mark.parametrize("name", CLUSTERS)
def test_a_run_follows_each_change_as_crushtool_does(recorded, name):
    group_map = GroupMap(cluster := CLUSTERS[name].create_map())
    states = list_states(cluster)
    for change in ("disk-out", "host-out", "rack-out", "start", "grown"):
        group_map.remap(states[change].is_in)
        assert (group_map.disks == recorded[f"{name}.{change}"]).all(axis=1).mean() >= 0.99, change


@pytest.mark.parametrize("name", BALANCED)
def test_the_balancer_leaves_the_fullest_disk_as_osdmaptool_does(recorded, name):
    cluster = BALANCED[name].create_map(has_balancer=True)
    expected = recorded[f"balanced.{name}"]
    counts = np.bincount(cluster.start.table.disks.ravel(), minlength=len(expected))
    shares = cluster.disk_weight[: len(expected)] / cluster.disk_weight[: len(expected)].sum() * expected.sum()
    assert (counts - shares).max() == pytest.approx((expected - shares).max(), abs=2)
    assert cluster.constraints.hold(cluster.start.table.disks).all()


@pytest.mark.parametrize("name", ["replicas", "replicas-two-steps", "code", "code-two-steps", "code-in-parts"])
def test_a_balanced_map_depends_only_on_the_disks_that_are_in(recorded, name):
    """Updating the displaced groups, through any history, gives what computing all groups does."""
    cluster = replace(CLUSTERS[name], groups=2048).create_map(has_balancer=True)
    assert len(cluster.start.upmaps)
    group_map = GroupMap(cluster)
    random = np.random.default_rng(1)
    for members in (cluster.present, cluster.with_disks):
        group_map.remap(members[cluster.disks.server])
        for share in (0.02, 0.3, 0.05, 0.0):
            is_in = members[cluster.disks.server] & (random.random(len(cluster.order)) >= share)
            group_map.remap(is_in)
            base = cluster.find_whole(members)
            assert np.array_equal(group_map.disks, cluster.recompute(base, np.arange(2048), is_in))
            assert np.r_[is_in, True][group_map.disks].all()
            is_whole = (group_map.disks >= 0).all(axis=1)
            assert cluster.shape.rule.holds(cluster.view, cluster.server_of[group_map.disks[is_whole]]).all()


def test_the_interpreted_loop_gives_the_same_disks(recorded):
    cluster = CLUSTERS["code-two-steps"].create_map()
    state = list_states(cluster)["reweights"]
    tree = create_tree(cluster, state)
    expected = tree.map_groups(cluster.pool, np.arange(64), state.is_in)
    with set_compile_mode("never"):
        assert np.array_equal(tree.map_groups(cluster.pool, np.arange(64), state.is_in), expected)
