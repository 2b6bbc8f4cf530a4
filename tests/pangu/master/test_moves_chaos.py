"""Growth, shrinking and balance while machines, disks and the master fail at drawn times (P6): nothing is lost."""

from typing import Any

import numpy as np
import pytest

from feitian_sim.pangu.rebalance import REBALANCERS
from tests.support.pangu.cell_harness import MIB, CellHarness

NEW = ("r0/m3", "r1/m3", "r4/m3")


def stormy(seed: int, kind: str) -> CellHarness:
    """Three machines join, three leave, four crash, a disk fails and the master dies; clients write all the time."""
    harness = CellHarness(
        seed=seed,
        per_rack=4,
        disk={"capacity": "10GB"},
        absent=NEW,
        dataset={"bytes": "30GB", "file_size": "128MiB"},
        rebalance={"kind": kind, "interval": "5s", "disks": {"threshold": 0.02, "interval": "7s"}},
        repair={"dispatch_cost": "300ms"},
    )
    draws = harness.sim.stream("tests.chaos")

    def within(low: float, high: float) -> float:
        return low + (high - low) * draws.uniform()

    others = [machine for machine in harness.machines.machines if machine.name not in ("r0/m0", *NEW)]
    leaving = [others[index].name for index in draws.permutation(len(others)).tolist()[:3]]
    harness.order(within(1, 60), NEW, "add")
    harness.order(within(1, 60), leaving[:2], "decommission")
    harness.order(within(30, 90), leaving[2], "drain")
    at_s = 10.0
    for _ in range(4):
        machine, at_s, down_s = draws.choice(others), at_s + within(1, 30), within(1, 60)
        harness.at(at_s, machine.crash, "a test")
        harness.at(at_s + down_s, machine.restart)
        at_s += down_s
    killed_s, disk, failed_s = within(10, 100), draws.choice(others).disks[0], within(20, 150)
    harness.at(killed_s, harness.cell.daemons[0].kill)
    harness.at(killed_s + within(1, 20), harness.cell.daemons[0].start)
    harness.at(failed_s, disk.fail, "a test")
    harness.at(failed_s + 20, disk.replace)
    client = harness.client("r0/m1")

    def load() -> Any:
        for number in range(60):
            yield from client.write_file(f"/w{number}", (1, 8, 70)[number % 3] * MIB)
            yield from client.append("/log", MIB)
            if number % 7 == 6:
                yield from client.delete(f"/w{number - 3}")

    harness.do(client.create("/log"))
    harness.do(load())
    harness.settle(80)
    return harness


@pytest.mark.slow
# One rebalancer that moves chunks, and one that only steers new replicas.
@pytest.mark.parametrize("kind", ["greedy", "lazy"])
def test_p6_nothing_is_lost_and_the_books_are_the_disks(kind: str):
    harness = stormy(list(REBALANCERS).index(kind) + 1, kind)
    acknowledged_files = harness.cell.truth.count_acknowledged_files()
    assert acknowledged_files.lost_bytes == acknowledged_files.lost_metadata == 0
    assert not harness.table("pangu.wrong_bytes")
    back = {row["chunk"] for row in harness.table("pangu.chunk_available")}
    assert {row["chunk"] for row in harness.table("pangu.chunk_lost")} <= back
    context = harness.core.context
    table = context.state.chunks
    for chunk in np.flatnonzero(table.present).tolist():
        known = sorted(context.locations.list_servers(chunk))
        assert known == sorted(server for server in harness.holders(chunk) if harness.machine(server).up)
        assert len(known) == 3 or not table.sealed[chunk]
    for replicas in harness.cell.local_replicas.values():
        assert replicas.used_bytes == replicas.list_holdings()[2].sum()
    assert not context.state.roster.list_leaving()
    assert len(harness.table("pangu.drained")) == 3
    assert not len(harness.core._migration.moves)
    assert context.view.clones_in.sum() == context.view.clones_out.sum() == 0
