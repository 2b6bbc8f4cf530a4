"""Balance between the disks of one server (P6)."""

from typing import Any

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.kernel import MINUTE
from feitian_sim.pangu.chunkserver.disk_balance import find_fullest_and_emptiest
from tests.support.pangu.cell_harness import MIB, CellHarness

REBALANCE = {"kind": "none", "disks": {"threshold": 0.05, "bandwidth": "40MB/s"}}
DISKS = st.lists(st.tuples(st.integers(0, 1000), st.just(1000) | st.just(4000)), min_size=1, max_size=6)


@pytest.mark.slow
@given(DISKS, st.floats(0.01, 0.5))
def test_p6_the_largest_move_never_widens_the_difference(disks: list[tuple[int, int]], threshold: float):
    used, capacity = [disk for disk, _ in disks], [size for _, size in disks]
    found = find_fullest_and_emptiest(used, capacity, threshold)
    ratios = np.array(used) / np.array(capacity)
    mean = sum(used) / sum(capacity)
    if found is None:
        assert len(disks) == 1 or np.abs(ratios - mean).max() <= threshold + 1e-9
        return
    source, target, max_bytes = found
    used[source] -= max_bytes
    used[target] += max_bytes
    after = np.array(used) / np.array(capacity)
    assert after.max() <= ratios.max() + 1e-9
    assert after[target] <= after[source] + 1e-9


def replaced(**pangu: Any) -> CellHarness:
    """A disk of r1/m0 has failed, an empty one has taken its place, and what was lost is whole again elsewhere."""
    harness = CellHarness(disks=3, disk={"capacity": "4GB"}, dataset={"bytes": "20GB", "file_size": "128MiB"}, **pangu)
    disk = harness.machines.machine("r1/m0").disks[1]
    harness.at(10, disk.fail, "a test")
    harness.at(20, disk.replace)
    harness.sim.run_until(20 * MINUTE)
    return harness


def ratios(harness: CellHarness, machine: str = "r1/m0") -> np.ndarray:
    return np.array([disk.used_bytes / disk.capacity_bytes for disk in harness.machines.machine(machine).disks])


@pytest.mark.slow
def test_p6_an_empty_disk_is_filled_from_its_neighbours():
    before, after = replaced(), replaced(rebalance=REBALANCE)
    assert np.ptp(ratios(before)) > 0.2
    assert np.abs(ratios(after) - ratios(after).mean()).max() <= 0.05
    moves = after.table("pangu.disk_move")
    assert {row["server"] for row in moves} == {"r1/m0"}
    # No replica is anywhere else than before, none is lost, and the space is that of the replicas.
    assert set(np.unique(after.core.context.locations.count_live(after.core.context.state.chunks.count))) == {3}
    for index, replicas in after.cell.local_replicas.items():
        chunks, _, lengths = replicas.list_holdings()
        assert replicas.used_bytes == lengths.sum()
        assert chunks.tolist() == after.core.context.locations.list_chunks_on(index).tolist()
        for disk in replicas.machine.disks:
            on_disk = replicas.store.on_disk(disk.index)
            assert disk.used_bytes == sum(replicas.store.get(chunk).length_bytes for chunk in on_disk.tolist())
    # One at a time, never faster than allowed.
    assert all(row["time_s"] - row["started_s"] >= row["size_bytes"] / 40e6 for row in moves)
    starts, ends = [row["started_s"] for row in moves], [row["time_s"] for row in moves]
    assert all(end <= start for end, start in zip(ends, starts[1:], strict=False))


def test_a_move_between_disks_that_has_not_ended_is_unfinished():
    harness = CellHarness(disks=3, disk={"capacity": "4GB"}, dataset={"bytes": "20GB"}, rebalance=REBALANCE)
    disk = harness.machines.machine("r1/m0").disks[1]
    harness.at(10, disk.fail, "a test")
    harness.at(20, disk.replace)
    open_at_s = []
    for time_s in range(300):
        harness.run(time_s)
        if any(reported.ends_as == "pangu.disk_move" for reported in harness.sim.unfinished.list_facts()):
            open_at_s.append(time_s)
    moves = harness.table("pangu.disk_move")
    assert len(moves) > 2
    assert open_at_s == [at for at in range(300) if any(row["started_s"] <= at < row["time_s"] for row in moves)]


@pytest.mark.slow
def test_p6_disks_are_balanced_under_writes_and_failures():
    harness = CellHarness(
        disks=3,
        disk={"capacity": "4GB"},
        dataset={"bytes": "15GB", "file_size": "128MiB"},
        rebalance={"kind": "none", "disks": {"threshold": 0.02, "interval": "5s"}},
    )
    first, second, _ = harness.machines.machine("r1/m0").disks
    harness.at(10, first.fail, "a test")
    harness.at(20, first.replace)
    # In the middle of a copy: the disk to which, the disk from which, and the machine.
    harness.at(61, first.fail, "a test")
    harness.at(70, first.replace)
    harness.at(131, second.fail, "a test")
    harness.at(171, harness.machines.machine("r1/m0").crash, "a test")
    harness.at(181, harness.machines.machine("r1/m0").restart)
    client = harness.client("r3/m1")

    def load() -> Any:
        for number in range(40):
            yield from client.write_file(f"/w{number}", 16 * MIB)
            yield from client.append("/log", MIB)

    harness.do(client.create("/log"))
    harness.do(load())
    harness.settle(20)
    assert harness.table("pangu.disk_move")
    assert not harness.table("pangu.chunk_lost")
    assert harness.cell.truth.count_acknowledged_files().lost_bytes == 0
    for replicas in harness.cell.local_replicas.values():
        assert replicas.used_bytes == replicas.list_holdings()[2].sum()
