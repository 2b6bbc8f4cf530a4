"""Weighted rows in plain runs: counts are those of the real chunks, and so are the times of their copies."""

from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.answer.simulated_share import describe_sampling
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.batched.copies import moves
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.scenario.platform.wiring import build
from tests.pangu.batched.test_model import ALL, CHUNK, HUNDRED, LOSS, loaded

#: 100,000 chunks in 2,000 rows of 50.
WEIGHTED = {"dataset": {"bytes": "6400000MiB", "file_size": "64MiB"}, "max_pieces": 6000}


def run(pangu: dict[str, Any], *faults: dict[str, Any], **more: Any) -> Any:
    return build(loaded({**WEIGHTED, **pangu}, cluster=HUNDRED, faults=faults, **{"duration": "2d", **more})).run()


@pytest.mark.slow
@pytest.mark.parametrize(("dispatch_s", "tolerance"), [(0, 1e-6), (1, 0.015)])
def test_a_row_is_copied_in_the_time_of_its_real_chunks(dispatch_s: int, tolerance: float):
    """With one slot, each chunk takes its dispatch, a seek, and 64 MiB at 8 MiB/s; the mean one ends halfway.

    The dispatch costs of 60 rows vary by 0.29 / sqrt(60) of their sum, which is 0.4 % of the whole time.
    """
    repair = {"per_cluster": 1, "dispatch_cost": f"{dispatch_s}s", "rate": "8MiB/s"}
    runs = BatchedRuns(loaded({**WEIGHTED, "repair": repair}, cluster=HUNDRED, faults=[LOSS], duration="2d"))
    pieces, outcome = int(runs.layout.held[180:184].sum()), runs.simulate(0)
    each_s = 8 + dispatch_s + runs.datacenter.machines[0].disks[0].config.seek / 1e9
    assert (len(runs.layout.table), runs.layout.weight, runs.layout.chunks) == (2000, 50, 100_000)
    assert (outcome.repaired_pieces, outcome.repaired_bytes) == (pieces, pieces * CHUNK)
    assert outcome.recovery_max_s == pytest.approx(pieces * each_s, rel=tolerance)
    assert outcome.recovery_mean_s == pytest.approx((pieces + 1) / 2 * each_s, rel=tolerance)


@pytest.mark.slow
def test_a_few_rows_use_the_slots_that_their_chunks_would():
    """About 15 rows of a disk stand for 750 chunks, which keep 50 slots busy for 15 copies of 8 s."""
    repair = {"per_cluster": 50, "dispatch_cost": "0s", "rate": "8MiB/s"}
    metrics = run({"repair": repair}, {"kind": "disk-fail", "at": "1m", "target": {"disk": "r0/m0/d0"}}).metrics
    expected_s = 8 * metrics["pangu.replicas_repaired_count"] / 50
    assert metrics["pangu.restore_after_detection_s"] == pytest.approx(expected_s, rel=0.1)


@pytest.mark.slow
def test_damage_hits_one_real_chunk():
    errors = {"kind": "disk-sector-error", "rate": "20/year", "target": ALL}
    metrics = run({"scrub": {"every": "1h"}}, errors).metrics
    assert metrics["pangu.replicas_repaired_count"] == metrics["pangu.corruptions_found_count"] > 20


@pytest.mark.slow
@pytest.mark.parametrize("redundancy", ["replicas-3", "rs-4-2"])
def test_every_real_chunk_is_accounted_for_under_mixed_faults(redundancy: str):
    faults = [
        {"kind": "disk-sector-error", "rate": "300/year", "target": ALL},
        {"kind": "disk-fail", "rate": "10/year", "replace_after": "1h", "target": ALL},
        {"kind": "machine-crash", "rate": "100/year", "duration": "1h", "target": ALL},
    ]
    pangu = {"redundancy": redundancy, "spread": {"rack": 1}, "scrub": {"every": "6h"}, "repair": {"per_cluster": 8}}
    drain = {"kind": "machine-decommission", "at": "1h", "target": {"machine": "r2/m2"}}
    metrics = run(pangu, *faults, operations=[drain], duration="12h", sample_every="30m").metrics
    gaps = "groups_unaccounted_count", "replicas_unaccounted_count", "unaccounted_bytes"
    assert [metrics[f"pangu.{name}"] for name in gaps] == [0, 0, 0]
    assert metrics["pangu.row_weight_count"] > 20


@pytest.mark.slow
def test_movable_rows_are_the_whole_ones_of_a_server_despite_stale_index_entries():
    table = BatchedRuns(loaded(WEIGHTED, cluster=HUNDRED)).layout.table
    for disk in range(0, 40, 3):
        table.destroy(disk, table.on_disk(disk)[:: 1 + disk % 4].copy())
    servers = table.arrays.server_of[table.arrays.disks]
    for server in range(20):
        expected = np.flatnonzero((servers == server).any(axis=1) & (servers >= 0).all(axis=1))
        assert table.list_movable(server).tolist() == expected.tolist()


def test_a_kept_sample_yields_each_movable_row_once_after_the_table_has_changed(monkeypatch):
    monkeypatch.setattr(moves, "_KEPT_ROWS", 10)
    monkeypatch.setattr(moves, "_SAMPLED_ROWS", 2)
    table = BatchedRuns(loaded(WEIGHTED, cluster=HUNDRED)).layout.table
    sampler = moves.RowSampler(table, Simulation(1).stream("test"))
    before = table.list_movable(0).tolist()
    assert next(sampler.draw(0)) in before
    for disk in range(0, 40, 3):
        table.destroy(disk, table.on_disk(disk).copy())
    drawn = list(sampler.draw(0))
    assert 20 < len(drawn) < len(before)
    assert drawn != sorted(drawn) == table.list_movable(0).tolist()


@pytest.mark.slow
def test_placement_groups_get_equal_shares_of_at_least_four_rows():
    """As in Ceph, 100 groups divide the data into 128 shares, here of 800 chunks, so 28 groups have two."""
    dataset = {"bytes": f"{128 * 800 * 64}MiB", "file_size": "64MiB"}
    pangu = {"dataset": dataset, "max_pieces": 600, "placement": {"kind": "crush", "groups": 100}}
    layout = BatchedRuns(loaded(pangu, cluster=HUNDRED)).layout
    assert layout.weight == 200
    assert sorted(np.unique(layout.disks, axis=0, return_counts=True)[1]) == [4] * 72 + [8] * 28


@pytest.mark.parametrize("placement", ["node-group", "cell"])
def test_the_rows_of_two_replicas_are_shared_among_the_partners_as_their_chunks_are(placement: str):
    """Racks of unequal size give the pairs unequal shares. Chance would scatter the 70 rows of a pair by 12 %."""
    kinds = [{"name": "small", "racks": 4, "per_rack": 2}, {"name": "large", "racks": 1, "per_rack": 6}]
    cluster = {"racks": 5, "machines_per_rack": 6, "machine": {"disks": 1}, "machines": kinds}
    pangu = {"replicas": 2, "placement": placement, "chunk_size": "4MB", "dataset": {"bytes": "4TB", "file_size": "4MB"}}

    def count_chunks_by_pair(max_pieces: int) -> np.ndarray:
        layout = BatchedRuns(loaded(pangu | {"max_pieces": max_pieces}, cluster=cluster)).layout
        first, second = layout.disks.T.astype(np.int64)
        return layout.weight * np.bincount(14 * first + second, minlength=14 * 14)

    assert count_chunks_by_pair(16_000) == pytest.approx(count_chunks_by_pair(10**9), rel=0.08)


@pytest.mark.slow
@pytest.mark.parametrize(("machines", "warns"), [(1, False), (30, True)])
def test_a_run_says_that_it_is_weighted_and_warns_near_a_loss(machines: int, warns: bool):
    result = run({}, {"kind": "machine-loss", "at": "1m", "target": {**ALL, "mode": "fixed", "value": machines}})
    assert "stands for 50 of the same size" in describe_sampling([result.metrics])[0]
    assert ("a small loss can be missed" in " ".join(map(str, result.warnings))) == warns
