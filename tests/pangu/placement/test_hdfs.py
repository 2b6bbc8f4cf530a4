"""``hdfs`` keeps stripes on as many racks as it can, and limits the replicas in a rack, as HDFS does."""

from collections import Counter

import numpy as np
import pytest

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement import create_placement_policy
from feitian_sim.pangu.rebalance.rebalancer import keeps_rule
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.testing.placement import cluster
from tests.support.layouts import list_survival

TEN_RACKS = """
extends: hdfs
name: hdfs-code
duration: 1h
sample_every: 30m
cluster: {racks: 10, machines_per_rack: 6, machine: {disks: 2, disk: {capacity: 20GB}}}
pangu: {model: batched, redundancy: rs-6-3, dataset: {bytes: 300GB}}
"""
SMALL = """
extends: hdfs
name: hdfs-small
duration: 5m
sample_every: 5m
cluster: {racks: 4, machines_per_rack: 4, machine: {disks: 1, disk: {capacity: 200MB}}}
pangu: {redundancy: rs-4-2, chunk_size: 4MiB, heartbeat: {timeout: 10s}, dataset: {bytes: 640MiB, file_size: 16MiB}}
"""


def count_spreads(racks: np.ndarray) -> set[tuple[int, ...]]:
    """Return the different ways in which the rows divide their pieces among racks, the fullest rack first."""
    return {tuple(sorted(Counter(row).values(), reverse=True)) for row in racks.tolist()}


@pytest.mark.slow
@pytest.mark.parametrize("setting", ["pangu.spread={rack: 2}", "pangu.spread={machine: 1}", "cluster.zones=2"])
def test_a_stripe_spans_as_many_racks_as_a_spread_rule_allows(setting: str) -> None:
    layout = Design(load_text(TEN_RACKS, overrides=(setting,))).runs.layout
    assert count_spreads(layout.view.rack[layout.build_server_table()]) == {(1,) * 9}


@pytest.mark.slow
def test_a_stripe_on_ten_racks_tolerates_the_loss_of_three_and_one_loses_no_data() -> None:
    assert list_survival(load_text(TEN_RACKS))["rack"].tolerated == 3
    fault = "faults=[{kind: machine-loss, at: 1m, target: {rack: r9, mode: all}}]"
    metrics = build(load_text(TEN_RACKS, overrides=(fault,))).run().metrics
    assert metrics["pangu.chunks_lost"] == metrics["pangu.replicas_missing_count"] == 0


@pytest.mark.parametrize(
    ("rack_sizes", "width", "is_code", "spreads"),
    [
        ([2] * 20, 9, True, {(1,) * 9}),
        ([4] * 4, 9, True, {(3, 2, 2, 2)}),
        ([1, 2, 9, 9], 9, True, {(3, 3, 2, 1)}),
        ([1, 1, 9], 9, True, {(7, 1, 1)}),
        ([6] * 4, 4, False, {(2, 2), (2, 1, 1)}),
        ([6] * 3, 4, False, {(3, 1), (2, 2), (2, 1, 1)}),
        ([6] * 5, 5, False, {(2, 2, 1), (2, 1, 1, 1)}),
        ([6] * 3, 5, False, {(3, 2), (3, 1, 1), (2, 2, 1)}),
    ],
)
def test_writes_and_repairs_divide_pieces_among_racks_as_in_hdfs(
    rack_sizes: list[int], width: int, is_code: bool, spreads: set[tuple[int, ...]]
) -> None:
    view = cluster(rack_sizes)
    stream = Stream(1)
    policy = create_placement_policy("hdfs").for_stripes() if is_code else create_placement_policy("hdfs")
    policy.prepare(view, width, stream)
    in_bulk = policy.place_many(view, 100, width, stream, np.ones(100, dtype=np.int64))
    one_by_one = np.array([policy.place(view, width, stream, writer=0) for _ in range(100)])
    holders = in_bulk[:, :-1].astype(np.int64)
    repaired = np.column_stack([holders, policy.repair_many(view, view.candidates(), holders, stream)])
    assert not one_by_one[:, 0].any()
    for rows in (in_bulk, one_by_one, repaired):
        assert count_spreads(view.rack[rows]) == spreads
        assert policy.satisfied_many(view, rows).all()


def test_a_move_does_not_crowd_a_rack_while_a_stripe_spreads_to_new_racks() -> None:
    view = cluster([4] * 4)
    policy = create_placement_policy("hdfs").for_stripes()
    on_old_racks = [0, 1, 4, 5, 8, 9]
    assert keeps_rule(policy, view, on_old_racks, [0, 1, 4, 5, 8, 12])
    assert not keeps_rule(policy, view, on_old_racks, [0, 1, 4, 5, 8, 2])


def run_and_list_stripes(model: str, *settings: str) -> np.ndarray:
    """Return the servers of each stripe at the end of a run."""
    loaded = load_text(SMALL, overrides=(f"pangu.model={model}", *settings))
    if model == "batched":
        runs = BatchedRuns(loaded)
        return runs.layout.server_of[runs.simulate(0, keep_table=True).disks]
    platform = build(loaded)
    platform.run()
    context = platform.cell(PanguCell).masters.core.context
    stripes = context.stripes.table
    return np.array([context.list_holders(stripes.list_members(stripe)[0]) for stripe in range(stripes.count)])


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(
    ("event", "emptied", "spread"),
    [
        ("faults=[{kind: machine-loss, at: 5s, target: {machine: r3/m3}}]", [15], (2, 2, 1, 1)),
        ("faults=[{kind: machine-loss, at: 5s, target: {rack: r3, mode: all}}]", [12, 13, 14, 15], (2, 2, 2)),
        ("operations=[{kind: machine-drain, at: 5s, target: {machine: r3/m3}}]", [15], (2, 2, 1, 1)),
        ("operations=[{kind: machine-drain, at: 5s, target: {rack: r3, mode: all}}]", [12, 13, 14, 15], (2, 2, 2)),
    ],
)
def test_repairs_and_drains_keep_stripes_even(
    model: str, event: str, emptied: list[int], spread: tuple[int, ...]
) -> None:
    rows = run_and_list_stripes(model, event)
    assert not np.isin(rows, emptied).any()
    assert count_spreads(rows // 4) == {spread}


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_rebalancing_keeps_stripes_even(model: str) -> None:
    join = 'operations=[{kind: machine-add, at: 5s, target: {machine: "r*/m3", mode: all}}]'
    rows = run_and_list_stripes(model, join, "pangu.rebalance={kind: threshold, threshold: 3%}")
    assert (rows % 4 == 3).mean() > 0.2
    assert count_spreads(rows // 4) == {(2, 2, 1, 1)}
