"""Less data must not cost much more to place. Cost is counted in calls of the slow paths, not in seconds."""

from unittest.mock import patch

import numpy as np
import pytest

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement import POLICIES, create_placement_policy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.in_turn import place_in_turn


def make_view(rack_sizes: list[int], racks_per_domain: int = 1) -> ClusterView:
    racks = np.repeat(np.arange(len(rack_sizes)), rack_sizes)
    view = ClusterView([f"s{n}" for n in range(len(racks))], racks, racks // racks_per_domain, [10**12] * len(racks))
    view.alive[:] = True
    return view


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "racks_per_domain", "stripes"),
    # 484,288 stripes are 130 TB in rs-4-2, which took 14 times as long as 136 TB.
    [("pangu", 1, 484_288), ("pangu", 4, 50_000), *((kind, 1, 50_000) for kind in POLICIES)],
)
def test_a_small_cluster_is_filled_in_few_steps(kind: str, racks_per_domain: int, stripes: int) -> None:
    view, policy = make_view([1] * 10, racks_per_domain), create_placement_policy(kind)
    policy.prepare(view, 6, Stream(1))
    # Each block, and each chunk that is placed alone, lists the candidates again.
    with patch.object(ClusterView, "candidates", autospec=True, side_effect=ClusterView.candidates) as candidates:
        policy.place_many(view, stripes, 6, Stream(2), np.ones(stripes, dtype=np.int64))
    assert candidates.call_count < 100


def test_a_stripe_shares_power_domains_only_after_it_has_used_all() -> None:
    view = make_view([3, 1, 2, 2, 1, 3, 2], racks_per_domain=3)
    rows = place_in_turn(
        create_placement_policy("pangu"), view, 6, Stream(1), np.full(300, 1), 4, domain=view.power_domain
    )
    assert {len(set(row)) for row in view.rack[rows]} == {6}
    assert {len(set(row)) for row in view.power_domain[rows[:, :3]]} == {3}
    assert len(np.unique(rows)) == view.count


@pytest.mark.parametrize("rack_sizes", [[1] * 6, [6], [1, 1, 4]])
@pytest.mark.parametrize("placed", [1, 2, 3])
@pytest.mark.parametrize("is_code", [False, True])
def test_hdfs_draws_the_same_servers_in_bulk_as_one_by_one(rack_sizes: list[int], placed: int, is_code: bool) -> None:
    view, policy, stream = make_view(rack_sizes), create_placement_policy("hdfs"), Stream(1)
    policy = policy.for_stripes() if is_code else policy
    chosen = np.array([Stream(row).permutation(6)[:placed] for row in range(100)])
    expected = [policy.next_server(view, row, stream, None, (), 0, False) for row in chosen.tolist()]
    assert policy._draw_exactly(view, view.candidates(), chosen, Stream(1), is_repair=False).tolist() == expected
