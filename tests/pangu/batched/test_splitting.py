"""The weights of rows do not decide the repair of a disk or a machine: the reference is the same run without weights."""

import json
from collections.abc import Sequence
from itertools import combinations
from typing import Any

import numpy as np
import pytest

from feitian_sim.pangu.batched.arrays import sort_distinct
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.table.state import GONE
from feitian_sim.scenario import Loaded, build, load_text
from feitian_sim.scenario.platform.batched import BatchedRuns

CHUNK_BYTES = 64 << 20
#: The stored bytes for each byte of data.
OVERHEADS = {"replicas-3": 3, "rs-4-2": 1.5, "rs-6-3": 1.5}


def create_scenario(
    *,
    racks: int,
    machines: int,
    disks: int,
    disk_pieces: int,
    weight: int,
    losses: Sequence[str],
    machine_fault: str = "machine-loss",
    **pangu: Any,
) -> Loaded:
    """Return a cluster that loses a disk or machine every day. It is so empty that its fill needs no finer rows."""
    pieces = racks * machines * disks * disk_pieces
    data_bytes = int(pieces * CHUNK_BYTES / OVERHEADS[pangu.get("redundancy", "replicas-3")])
    faults = [
        {"kind": "disk-fail", "at": f"{24 * day + 1}h", "target": {"disk": name}}
        if name.count("/") == 2
        else {"kind": machine_fault, "at": f"{24 * day + 1}h", "target": {"machine": name}}
        for day, name in enumerate(losses)
    ]
    machine = {"disks": disks, "disk": {"capacity": f"{10 * disk_pieces * CHUNK_BYTES}B"}, "nic": "25Gbit/s"}
    scenario = {
        "name": "splitting",
        "duration": f"{len(losses)}d",
        "sample_every": "1d",
        "cluster": {"racks": racks, "machines_per_rack": machines, "machine": machine},
        "pangu": {
            "model": "batched",
            "dataset": {"bytes": f"{data_bytes}B", "file_size": "768MiB"},
            "max_pieces": pieces // weight if weight > 1 else 2 * pieces,
            "heartbeat": {"every": "1s", "timeout": "3s"},
            **pangu,
        },
        "faults": faults,
    }
    return load_text(json.dumps(scenario))


def measure_risk_s(*, weight: int, **settings: Any) -> float:
    metrics = build(create_scenario(weight=weight, **settings)).run().metrics
    assert metrics.get("pangu.row_weight_count", 1) >= 0.9 * weight
    return metrics["pangu.time_at_risk_s"]


@pytest.mark.slow
@pytest.mark.parametrize("placement", [pytest.param("pangu", marks=pytest.mark.release), "hdfs"])
def test_a_disk_with_few_rows_for_each_rack_is_repaired_in_the_time_of_its_chunks(placement: str):
    settings = {"racks": 40, "machines": 3, "disks": 6, "disk_pieces": 2400, "placement": placement}
    losses = ["r5/m1/d0", "r9/m2/d3", "r20/m0/d5"]
    single_s = measure_risk_s(weight=1, losses=losses, **settings)
    assert measure_risk_s(weight=20, losses=losses, **settings) == pytest.approx(single_s, rel=0.1)


@pytest.mark.release
@pytest.mark.parametrize(
    ("seed", "redundancy", "placements"),
    [
        (1, "replicas-3", ("pangu", "hdfs")),
        (2, "replicas-3", ("random", {"kind": "crush", "groups": 1024})),
        (3, "replicas-3", ("pangu", "copyset")),
        (4, "replicas-3", ("hdfs", "copyset")),
        (5, "rs-4-2", ("pangu", "random")),
        (6, "rs-6-3", ("pangu", "hdfs")),
    ],
)
def test_weights_change_neither_repair_times_nor_the_order_of_policies(
    seed: int, redundancy: str, placements: tuple[Any, Any]
):
    """Each run has two losses, so the second meets a layout that repairs have changed."""
    random = np.random.default_rng(seed)
    settings = {
        "racks": int(random.integers(13, 20)),
        "machines": int(random.integers(2, 5)),
        "disks": int(random.integers(3, 6)),
        "disk_pieces": int(random.integers(12_000, 16_000)),
        "redundancy": redundancy,
        "losses": [f"r{rack}/m1" + ("" if seed in (2, 3) else "/d0") for rack in (5, 8)],
    }
    single_s, weighted_s = (
        np.array([measure_risk_s(weight=weight, placement=placement, **settings) for placement in placements])
        for weight in (1, 112)
    )
    assert weighted_s == pytest.approx(single_s, rel=0.1)
    is_distinct = np.abs(single_s[0] / single_s[1] - 1) > 0.05
    assert not is_distinct or weighted_s.argmin() == single_s.argmin()


def run_small(monkeypatch: pytest.MonkeyPatch, scenario: Loaded) -> tuple[BatchedCell, int, dict[str, float]]:
    """Run a scenario, and return its cell, the rows that it began with, and its metrics."""
    started = []
    observe = BatchedRuns.start_observed

    def note_cell(runs: BatchedRuns) -> BatchedCell:
        started.append((observe(runs), len(runs.layout.table)))
        return started[-1][0]

    monkeypatch.setattr(BatchedRuns, "start_observed", note_cell)
    metrics = build(scenario).run().metrics
    return *started[-1], metrics


SMALL = {"racks": 10, "machines": 2, "disks": 2, "disk_pieces": 6000, "weight": 50}


@pytest.mark.slow
@pytest.mark.parametrize("redundancy", ["replicas-3", "rs-4-2"])
@pytest.mark.parametrize("machine_fault", ["machine-loss", "machine-crash"])
def test_split_rows_keep_every_piece_and_the_spread_rule(monkeypatch, redundancy: str, machine_fault: str):
    settings = SMALL | {"racks": 20, "disk_pieces": 3000}
    scenario = create_scenario(
        **settings, redundancy=redundancy, losses=["r5/m1", "r7/m0/d1"], machine_fault=machine_fault
    )
    cell, first_rows, metrics = run_small(monkeypatch, scenario)
    arrays = cell.table.arrays
    assert len(cell.table) > first_rows
    assert arrays.weights.min() >= 1
    assert arrays.weights.sum() == first_rows * metrics["pangu.row_weight_count"] == cell.table.recount().whole
    assert (arrays.disk_states[arrays.disks] != GONE).all()
    held = np.bincount(arrays.disks.ravel(), np.repeat(arrays.weights, arrays.disks.shape[1]), len(arrays.held))
    assert np.array_equal(arrays.held, held)
    assert np.array_equal(arrays.used_bytes, held * CHUNK_BYTES)
    racks = np.sort(cell.view.rack[arrays.server_of[arrays.disks]], axis=1)
    assert np.diff(racks, axis=1).all()
    assert not cell.scheduler.copies.headroom_bytes.any()


@pytest.mark.slow
def test_many_losses_at_most_double_the_table(monkeypatch):
    losses = [f"r{rack}/m{machine}/d0" for rack in range(3, 10) for machine in range(2)]
    cell, first_rows, _ = run_small(monkeypatch, create_scenario(**SMALL, losses=losses))
    assert 1.5 * first_rows < len(cell.table) <= 2 * first_rows


@pytest.mark.slow
def test_the_rows_that_requests_read_are_spread_over_the_queue(monkeypatch):
    cell, first_rows, _ = run_small(monkeypatch, create_scenario(**SMALL, losses=["r5/m1/d0"]))
    rows = np.flatnonzero(cell.table.arrays.weights < cell.table.arrays.weights.max()).astype(np.int32)
    positions = np.flatnonzero(cell.table.sort_rows(rows) < first_rows)
    assert positions.mean() == pytest.approx(len(rows) / 2, rel=0.05)


MANY_DISKS = {"racks": 24, "machines": 1, "disks": 12, "disk_pieces": 6000}


@pytest.mark.slow
@pytest.mark.parametrize("placement", ["node-group", "cell", "rendezvous"])
def test_one_of_many_disks_in_fixed_groups_is_repaired_in_the_time_of_its_chunks(placement: str):
    """Its 300 rows are fewer than the disks and slots of the servers that share its chunks need."""
    settings = MANY_DISKS | {"placement": placement, "losses": ["r5/m0/d0", "r9/m0/d3", "r20/m0/d5"]}
    assert measure_risk_s(weight=20, **settings) == pytest.approx(measure_risk_s(weight=1, **settings), rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("placement", "level"),
    [({"kind": "copyset", "scatter_width": 20}, "server"), ("cell", "server"), ("rendezvous", "disk")],
)
def test_split_rows_stay_in_the_groups_of_the_policy(monkeypatch, placement: Any, level: str):
    """The two pieces that a new row has kept share a group with the lost disk, or with its server."""
    scenario = create_scenario(**MANY_DISKS, weight=20, placement=placement, losses=["r5/m0/d0"])
    layout = BatchedRuns(scenario).layout
    unit_of = layout.server_of if level == "server" else np.arange(len(layout.server_of))
    lost_unit = unit_of[5 * 12]
    groups = {frozenset(row) for row in unit_of[layout.disks].tolist()}
    cell, first_rows, _ = run_small(monkeypatch, scenario)
    new_rows = unit_of[cell.table.arrays.disks[first_rows:]].tolist()
    assert len(new_rows) > 1000
    assert all(any(frozenset([lost_unit, *pair]) in groups for pair in combinations(row, 2)) for row in new_rows)


@pytest.mark.slow
def test_the_rows_of_backfills_are_not_split(monkeypatch):
    cell, first_rows, _ = run_small(monkeypatch, create_scenario(**SMALL, placement="crush", losses=["r5/m1/d0"]))
    assert len(cell.table) == first_rows


@pytest.mark.parametrize("count", [0, 1, 500])
def test_distinct_rows_are_those_of_numpy(count):
    first, second = np.random.default_rng(count).integers(300, size=(2, count), dtype=np.int32)
    np.testing.assert_array_equal(sort_distinct(first, second), np.union1d(first, second), strict=True)
