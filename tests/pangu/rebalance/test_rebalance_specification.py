"""Rebalancers against their specification, on random clusters with unequal servers and chunks."""

from random import Random

import pytest

from feitian_sim.pangu.placement import create_placement_policy
from feitian_sim.pangu.rebalance import Move, create_rebalancer
from feitian_sim.testing.placement import cluster
from feitian_sim.testing.rebalance import ModelCluster

BAND = 0.05
OPTIONS = {
    "greedy": {"max_deviation": BAND, "misplaced": 1.0},
    "threshold": {"threshold": BAND},
    "two-choices": {"threshold": BAND},
}


def draw_cluster(draw: Random) -> ModelCluster:
    """Draw a cluster in which each chunk has its three replicas on different racks."""
    view = cluster([draw.randint(1, 3) for _ in range(draw.randint(3, 4))])
    racks: dict[int, list[int]] = {}
    for server, rack in enumerate(view.rack.tolist()):
        racks.setdefault(rack, []).append(server)
    holders = [[draw.choice(rack) for rack in draw.sample(list(racks.values()), 3)] for _ in range(draw.randint(4, 14))]
    model = ModelCluster(view, holders, create_placement_policy("rack-spread"))
    view.used_bytes[:] = 0
    for chunk, servers in enumerate(holders):
        model.lengths[chunk] = draw.randint(10**5, 10**6)
        view.used_bytes[servers] += model.lengths[chunk]
    for server in range(view.count):
        view.capacity_bytes[server] = view.used_bytes[server] + draw.randint(1, 10**7)
        view.accepting[server] = server == 0 or draw.random() < 0.9
    return model


def is_legal(model: ModelCluster, move: Move) -> bool:
    view = model.view
    holders = model.holders[move.chunk]
    racks = {view.rack[server] for server in (*holders, move.target) if server != move.source}
    return (
        move.source in holders
        and move.target not in holders
        and len(racks) == 3
        and view.accepting[move.source]
        and view.accepting[move.target]
        and view.used_bytes[move.target] + move.size_bytes <= view.capacity_bytes[move.target]
    )


def is_useful(kind: str, model: ModelCluster, move: Move, mean: float, outliers: set[int]) -> bool:
    """Whether the rebalancer's description calls for this move. ``outliers``: the servers outside the band."""
    used = model.view.used_bytes
    capacity = model.view.capacity_bytes
    source = used[move.source] / capacity[move.source]
    target = used[move.target] / capacity[move.target]
    source_after = (used[move.source] - move.size_bytes) / capacity[move.source]
    target_after = (used[move.target] + move.size_bytes) / capacity[move.target]
    if kind == "greedy":
        return source > mean > target and max(source - mean, mean - target) > BAND and source_after >= target_after
    if kind == "threshold":
        return source_after >= mean >= target_after and bool(outliers & {move.source, move.target})
    return source > mean + BAND and target_after < source


@pytest.mark.slow
@pytest.mark.parametrize("kind", OPTIONS)
def test_each_move_is_legal_and_useful_and_none_is_left_at_the_end(kind: str):
    rebalancer = create_rebalancer({"kind": kind, **OPTIONS[kind]})
    moved = 0
    for seed in range(400):
        model = draw_cluster(Random(seed))
        view = model.view
        mean = view.used_bytes[view.accepting].sum() / view.capacity_bytes[view.accepting].sum()
        for _ in range(50):
            outliers = {server for server, ratio in enumerate(view.used_ratio()) if abs(ratio - mean) > BAND}
            moves = rebalancer.plan(model.situation())
            assert len({move.chunk for move in moves}) == len(moves), seed
            for move in moves:
                assert is_legal(model, move), (seed, move)
                assert is_useful(kind, model, move, mean, outliers), (seed, move)
                before = model.ratios()
                model.execute([move])
                after = model.ratios()
                assert before.min() <= after.min() <= after.max() <= before.max(), (seed, move)
            moved += len(moves)
            if not moves:
                break
        assert not moves, f"seed {seed} does not converge"
        if kind == "two-choices":
            # A random search may miss a move.
            continue
        for chunk, holders in enumerate(model.holders):
            for source in holders:
                for target in range(view.count):
                    move = Move(chunk, source, target, int(model.lengths[chunk]))
                    assert not (is_useful(kind, model, move, mean, outliers) and is_legal(model, move)), (seed, move)
    assert moved > 400
