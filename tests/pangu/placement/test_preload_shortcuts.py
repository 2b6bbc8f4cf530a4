"""The shortcuts that preload a large dataset, each against the plain rule that it replaces."""

import numpy as np
import pytest

from feitian_sim.kernel import Stream
from feitian_sim.pangu.columns import count_values, create_constant, sum_by_group
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.disks import assign_disks_by_rank, compute_boundaries, compute_position
from feitian_sim.pangu.placement.in_turn import _derive_uniforms, place_in_turn
from feitian_sim.pangu.placement.pangu import PanguPlacement

RACKS = np.repeat(np.arange(5), [3, 1, 5, 4, 2])


def cluster() -> ClusterView:
    view = ClusterView(
        [f"s{server}" for server in range(15)], RACKS, RACKS, [10**6 * (1 + server % 3) for server in range(15)]
    )
    view.alive[:] = True
    return view


@pytest.mark.parametrize(("server", "disks"), [(0, 1), (15, 12), (16, 12), (3999, 7), (70_000, 60)])
def test_equal_disks_are_those_of_each_replicas_position(server: int, disks: int) -> None:
    capacities = [4 * 10**12] * disks
    for ranks in (np.arange(5000), np.random.default_rng(1).integers(0, 900, 3000)):
        plain = np.searchsorted(compute_boundaries(capacities), compute_position(server, ranks, disks), side="right")
        assert assign_disks_by_rank(server, ranks, capacities).tolist() == plain.tolist()


def test_columns_are_counted_and_summed() -> None:
    assert count_values(np.tile([[0, 2], [2, 3]], (50_000, 1)), 5).tolist() == [50_000, 0, 100_000, 50_000, 0]
    groups = np.array([2, 0, 2])
    assert sum_by_group(np.array([5, 6, 7]), groups, 4) == [6, 0, 12, 0]
    assert sum_by_group(create_constant(100, 3, np.int8), groups, 4) == [100, 0, 200, 0]


@pytest.mark.slow
@pytest.mark.parametrize(("choices", "preference", "tolerance"), [(4, 1.0, 0.0), (2, 1.0, 0.01), (2, 0.6, 0.001)])
def test_the_loop_without_branches_follows_its_description(choices: int, preference: float, tolerance: float) -> None:
    view, sizes, draws = cluster(), np.arange(1000, 1300), Stream(7)
    found = place_in_turn(PanguPlacement(), view, 3, Stream(7), sizes, choices, preference, tolerance)
    for row, size in zip(found.tolist(), sizes, strict=True):
        ratios, chosen = view.used_bytes / view.capacity_bytes, []
        for _ in range(3):
            free = [server for server in range(15) if RACKS[server] not in RACKS[chosen]]
            best, *others = (free[draws.integer(len(free))] for _ in range(choices))
            emptier = preference == 1.0 or draws.uniform() < preference
            for other in others:
                if ratios[best] != ratios[other] and abs(ratios[best] - ratios[other]) >= tolerance:
                    best = (min if emptier else max)(best, other, key=ratios.item)
            chosen.append(best)
        assert row == chosen
        view.used_bytes[chosen] += size


@pytest.mark.slow
def test_derived_draws_are_splitmix64() -> None:
    """The outputs of the reference implementation, splitmix64.c by S. Vigna, for the seed 1234567."""
    published = [6457827717110365317, 3203168211198807973, 9817491932198370423]
    draws = _derive_uniforms(np.array([1234567 * 2.0**-53]), 3)
    assert draws[0].tolist() == [(word >> 33) / 2**31 for word in published]


@pytest.mark.slow
def test_derived_draws_give_one_layout_in_one_call_and_in_two() -> None:
    """The explicit model places a dataset at once, the batched model in blocks."""
    view, sizes, stream = cluster(), np.full(300, 1000), Stream(7)
    whole = place_in_turn(PanguPlacement(), view, 3, Stream(7), sizes, 4, hashed=True)
    for part in (slice(0, 101), slice(101, 300)):
        rows = place_in_turn(PanguPlacement(), view, 3, stream, sizes[part], 4, hashed=True)
        assert rows.tolist() == whole[part].tolist()
        view.used_bytes += 1000 * np.bincount(rows.ravel(), minlength=15)
