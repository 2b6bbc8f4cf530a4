"""The interpreted CRUSH against some groups that Ceph's ``crushtool`` has mapped (``tests/tools/crushtool.py``).

``test_against_ceph.py`` compares all groups, in compiled code.
"""

from dataclasses import replace

import numpy as np
import pytest

from feitian_sim.pangu.crush.crush_map import fold
from tests.tools.crushtool import CLUSTERS, RECORDING, create_tree, list_states

#: The most groups that are compared in each state. Near-ties, which may be decided differently, are not among them.
GROUP_COUNT = 4


@pytest.fixture(scope="module")
def recorded():
    with np.load(RECORDING) as arrays:
        return dict(arrays)


@pytest.mark.parametrize("name", CLUSTERS)
def test_each_position_has_the_disk_that_crushtool_gives(recorded, name):
    """After a change, the groups are those that the change has moved, so that each needs a further attempt."""
    cluster = CLUSTERS[name].create_map()
    for change, state in list_states(cluster).items():
        expected = recorded[f"{name}.{change}"]
        is_compared = (expected != recorded[f"{name}.start"]).any(axis=1) | (change == "start")
        groups = np.flatnonzero(is_compared)[:GROUP_COUNT]
        assert len(groups), change
        disks = create_tree(cluster, state).map_groups(cluster.pool, groups, state.is_in)
        assert disks.tolist() == expected[groups].tolist(), change


def test_the_tunable_counts_the_attempts_after_the_first(recorded):
    """With ``choose_total_tries`` 0, the first replica still finds its disk, unless that disk is out."""
    cluster = CLUSTERS["two-takes"].create_map()
    state = list_states(cluster)["start"]
    tree = replace(create_tree(cluster, state), total_tries=0)
    expected = recorded["two-takes.start"][:GROUP_COUNT, 0]
    assert tree.map_groups(cluster.pool, np.arange(GROUP_COUNT), state.is_in)[:, 0].tolist() == expected.tolist()


def test_groups_that_are_not_split_yet_take_two_slots():
    """Ceph's ``ceph_stable_mod`` for 12 groups: the slots 12 to 15 belong to the groups 4 to 7."""
    assert fold(np.arange(18), 12).tolist() == [*range(12), 4, 5, 6, 7, 0, 1]
