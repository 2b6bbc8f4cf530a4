"""The dataset follows the stated fill of each machine, as far as the rule allows, in few checks of that rule."""

from typing import ClassVar
from unittest.mock import patch

import numpy as np
import pytest

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement import create_placement_policy, initial_fill
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import PlacementPolicy, obeying


def make_view(fills, rack_size):
    racks = np.arange(len(fills)) // rack_size
    view = ClusterView([f"s{n}" for n in range(len(fills))], racks, racks, [10**12] * len(fills))
    view.alive[:], view.initial_bytes[:] = True, fills
    return view


def place_on_distinct_racks(view, count, width):
    rack_count, stream = int(view.rack.max()) + 1, Stream(1)
    racks = stream.uniforms(count * rack_count).reshape(count, -1).argsort(axis=1)[:, :width]
    return (view.count // rack_count * (racks + stream.uniforms(racks.size).reshape(racks.shape))).astype(np.int32)


def match_and_count_checks(policy, view, rows, sizes):
    with patch.object(initial_fill, "obeying", side_effect=obeying) as spy:
        initial_fill.match_fill(policy, view, rows, sizes, Stream(2))
    assert obeying(policy, view, rows.astype(np.int64)).all()
    return sum(len(call.args[2]) for call in spy.call_args_list)


def compute_surplus(view, rows, sizes):
    used = np.bincount(rows.ravel(), np.repeat(sizes, rows.shape[1]), view.count)
    return (used - view.initial_bytes / view.initial_bytes.sum() * used.sum()) / sizes.mean()


@pytest.mark.parametrize(("kind", "width"), [("pangu", 3), ("pangu", 6), ("hdfs", 3), ("random", 3)])
@pytest.mark.parametrize("largest_bytes", [1, 100])
def test_fills_are_matched_to_a_piece_in_few_checks(kind, width, largest_bytes):
    view = make_view([0 if server in (5, 77) else 40 + server * 17 % 41 for server in range(120)], 10)
    rows, sizes = place_on_distinct_racks(view, 12_000 // width, width), 1 + np.arange(12_000 // width) % largest_bytes
    needed_moves = compute_surplus(view, rows, sizes).clip(0).sum()
    checks = match_and_count_checks(create_placement_policy(kind), view, rows, sizes)
    assert np.abs(compute_surplus(view, rows, sizes)).max() <= sizes.max() / sizes.mean()
    assert np.ptp(compute_surplus(view, rows, sizes)) <= 1 or largest_bytes > 1
    assert checks < 8 * needed_moves


def test_the_only_possible_move_is_found():
    view, policy = make_view([1, 0, 1, 1], 1), create_placement_policy("pangu")
    for seed in range(50):
        rows = np.array([[0, 2, 3], [2, 1, 3]], dtype=np.int32)
        initial_fill.match_fill(policy, view, rows, np.ones(2, dtype=np.int64), Stream(seed))
        assert rows.tolist() == [[0, 2, 3], [2, 0, 3]]


def test_a_surplus_that_the_rule_keeps_is_shared_evenly():
    # The first rack is to hold 5/9 of the data, but a rack holds at most one replica in three.
    view = make_view([50] * 5 + [8, 9, 10, 11, 12] * 4, 5)
    rows, sizes = place_on_distinct_racks(view, 3000, 3), np.ones(3000, dtype=np.int64)
    checks = match_and_count_checks(create_placement_policy("pangu"), view, rows, sizes)
    surplus = compute_surplus(view, rows, sizes)
    assert (view.rack[rows] == 0).sum() == len(rows)
    assert np.ptp(surplus[:5]) <= 1
    assert np.ptp(surplus[5:]) <= 1
    assert checks < 15 * rows.size


def test_moves_are_spread_over_all_files_and_follow_from_the_stream():
    view, sizes = make_view([30, 60] * 10, 4), np.ones(20_000, dtype=np.int64)
    placed = place_on_distinct_racks(view, len(sizes), 3)
    rows, again = placed.copy(), placed.copy()
    for changed in (rows, again):
        initial_fill.match_fill(create_placement_policy("pangu"), view, changed, sizes, Stream(2))
    assert (rows == again).all()
    moves = (rows != placed).reshape(4, -1).sum(axis=1)
    assert moves.min() > 0.8 * moves.max() > 0


def test_an_own_rule_without_a_bulk_form_is_kept():
    class OneParity(PlacementPolicy):
        has_fixed_groups: ClassVar[bool] = False

        def satisfied(self, view, servers):
            return len(set(servers)) == len(servers) and len({server % 2 for server in servers}) == 1

    view, sizes = make_view([20, 20, 30, 30, 40, 40, 50, 50], 1), np.ones(280, dtype=np.int64)
    rows = ((np.arange(280)[:, np.newaxis] + [0, 2]) % 8).astype(np.int32)
    match_and_count_checks(OneParity(), view, rows, sizes)
    assert np.bincount(rows.ravel()).tolist() == [40, 40, 60, 60, 80, 80, 100, 100]
