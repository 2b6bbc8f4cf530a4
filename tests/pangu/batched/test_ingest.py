"""Growth of the batched model's table by writes, against a count of the table and sizes worked out by hand."""

import json
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.kernel import HOUR, MINUTE, SECOND
from feitian_sim.pangu.batched.cell import BatchedCell
from feitian_sim.pangu.batched.copies.state import REPAIR
from feitian_sim.pangu.batched.facts import Audit, Health
from feitian_sim.pangu.facts.core import Survival
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.batched import BatchedRuns

pytestmark = pytest.mark.slow

CHUNK = 64 << 20
CLUSTER = {"racks": 6, "machines_per_rack": 2, "machine": {"disks": 2, "disk": {"capacity": "50GB"}}}


def started(pangu: dict[str, Any], *faults: Any, cluster: Any = CLUSTER) -> tuple[BatchedRuns, BatchedCell]:
    own = {"model": "batched", "dataset": {"bytes": "2GiB"}, **pangu}
    text = json.dumps({"name": "t", "duration": "3h", "cluster": cluster, "pangu": own, "faults": faults})
    platform = build(load_text(text, Path()))
    return platform.batched, platform.pangu


def assert_counted(cell: BatchedCell) -> None:
    table = cell.table.arrays
    parities = cell.table.scheme.width - table.lengths.shape[1]
    sizes = np.hstack([table.lengths, table.lengths.max(axis=1, keepdims=True).repeat(parities, axis=1)])
    for disk in range(len(cell.disks)):
        assert cell.table.on_disk(disk).tolist() == np.flatnonzero((table.disks == disk).any(axis=1)).tolist()
        assert table.used_bytes[disk] == sizes[table.disks == disk].sum() <= cell.disks[disk].capacity_bytes
        assert table.held[disk] == np.count_nonzero(table.disks == disk)
    assert table.by_gone.sum() == table.by_place.sum() == len(cell.table)


@pytest.mark.parametrize(
    "pangu",
    [
        {},
        {"placement": "crush"},
        {"placement": "copyset", "rebalance": "threshold"},
        {"redundancy": "rs-3-2", "placement": "rack-spread", "spread": {"rack": 1}},
    ],
)
def test_written_files_avoid_what_is_down_and_are_repaired_and_counted(pangu):
    loss = {"kind": "machine-loss", "at": "1s", "target": {"machine": "r0/m0"}}
    disk = {"kind": "disk-fail", "at": "1s", "target": {"disk": "r1/m0/d0"}}
    # A new leader would start no repair until the lost server is dead, which is after the third fault.
    pangu = pangu | {"first_leader": {"rack": "r2"}}
    runs, cell = started(pangu, loss, disk, {**loss, "at": "10m", "target": {"machine": "r3/m1"}})
    sim, first, last = runs.datacenter.sim, len(cell.table), dict[type, Any]()
    for kind in (Audit, Health, Survival):
        sim.facts.subscribe(kind, lambda _, fact: last.update({type(fact): fact}))
    sim.run_until(2 * SECOND)
    assert 0 in cell.silent
    for batch in range(20):
        # Four chunks: two full ones and 5 bytes, and 7 bytes. Under a code, each file fills a stripe of three.
        new = cell.ingest.place(np.array([2 * CHUNK + 5, 7] * 30))
        assert new[0] == len(cell.table) - len(new) == first + batch * len(new)
    table = cell.table.arrays
    lengths = (
        [(2 * CHUNK + 5 + back) // 3 for back in (2, 1, 0)] + [3, 2, 2] if "redundancy" in pangu else [CHUNK, CHUNK, 5, 7]
    )
    assert table.lengths[new].ravel().tolist() == 30 * lengths
    assert not np.isin(table.disks[first:], [0, 1, 4]).any()
    assert all(runs.layout.policy.satisfied(cell.view, row) for row in table.server_of[table.disks[first:]].tolist())
    sim.run_until(9 * MINUTE)
    lost = cell.table.count_pieces_on(7)
    repaired = cell.scheduler.lanes[REPAIR].pieces
    sim.run_until(3 * HOUR)
    assert cell.scheduler.lanes[REPAIR].pieces - repaired >= 0.9 * lost > 100
    assert_counted(cell)
    for probe in (*sim.probes, *sim.final_probes):
        probe()
    assert last[Survival] == Survival(runs.layout.chunks + 600 * len(lengths), 0, 0)
    assert last[Health] == Health(len(cell.table), 0, 0, len(cell.table) - first)
    assert (last[Audit].miscounted, last[Audit].gone_bytes) == (0, 0)


@pytest.mark.parametrize("placement", ["pangu", "copyset", "crush"])
def test_a_full_cluster_takes_what_fits_on_its_disks_and_then_nothing(placement):
    # A disk takes 10 chunks and a half, so a server of three takes 30 and not 31.
    cluster = {"racks": 3, "machines_per_rack": 1, "machine": {"disks": 3, "disk": {"capacity": "672MiB"}}}
    _, cell = started({"placement": placement, "dataset": {"bytes": "128MiB", "file_size": "64MiB"}}, cluster=cluster)
    assert len(cell.ingest.place(np.full(100, CHUNK))) == 28
    assert len(cell.ingest.place(np.full(3, CHUNK))) == 0
    assert len(cell.ingest.place(np.array([1000]))) == 1
    assert_counted(cell)


def test_the_table_is_copied_rarely_while_it_grows():
    _, cell = started({"placement": "random"})
    first, copies, before = len(cell.table), 0, cell.table.arrays
    for _ in range(100):
        cell.ingest.place(np.full(first, 1000))
        copies += not np.shares_memory(before.disks, cell.table.arrays.disks)
        before = cell.table.arrays
    # 1.25 ** 21 > 101.
    assert copies <= 21
    assert (cell.table.copy().arrays.disks == before.disks).all()
