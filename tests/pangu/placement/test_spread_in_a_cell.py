"""Spread rules in the explicit model, checked by the disks: shared machines, misplaced chunks, and their return."""

from collections import Counter
from itertools import combinations
from typing import Any

import pytest

from tests.support.pangu.cell_harness import MIB, CellHarness

FAST = {"chunk_size": "4MiB", "repair": {"delay": "0s"}}


def cell(chunks: int = 24, **keys: Any) -> CellHarness:
    dataset = {"bytes": f"{4 * chunks}MiB", "file_size": "16MiB"} if chunks else None
    return CellHarness(dataset=dataset, **{**FAST, **keys})


def few_hosts(**keys: Any) -> CellHarness:
    """4+2 on three hosts of six disks."""
    return cell(**{"racks": 3, "per_rack": 1, "disks": 6, "redundancy": "rs-4-2", **keys})


def three_zones(redundancy: str, **keys: Any) -> CellHarness:
    return cell(racks=9, per_rack=2, zones=3, redundancy=redundancy, **keys)


def groups(harness: CellHarness) -> list[list[Any]]:
    """For each stripe or replicated chunk, the disks of its copies on machines that are up."""
    context = harness.core.context
    known = filter(context.state.chunks.knows, range(context.state.chunks.count))
    return [
        [
            (harness.machine(server), harness.cell.local_replicas[server].store.get(chunk).disk)
            for chunk in members
            for server in harness.holders(chunk)
            if harness.machine(server).up
        ]
        for members in dict.fromkeys(tuple(context.list_members(chunk)) for chunk in known)
    ]


def shapes(harness: CellHarness, level: str) -> set[tuple[int, ...]]:
    """How the groups are divided among the domains of a level. No disk may hold two pieces of one."""
    assert all(len(set(group)) == len(group) for group in groups(harness))
    return {tuple(sorted(Counter(getattr(at, level) for at, _ in group).values())) for group in groups(harness)}


def misplaced(harness: CellHarness) -> tuple[int, int]:
    counts = [row["chunks"] for row in harness.table("pangu.misplaced")]
    return max(counts), counts[-1]


def read_all(harness: CellHarness, machine: str) -> None:
    client = harness.client(machine)
    harness.do(*(client.read_file(harness.cell.dataset_path(file)) for file in range(harness.cell.dataset_paths())))
    assert not harness.table("pangu.wrong_bytes")


def zone_without_the_master(harness: CellHarness) -> list[Any]:
    zone = (harness.cell.masters.machine.zone + 1) % 3
    return [machine for machine in harness.machines.machines if machine.zone == zone]


@pytest.mark.slow
def test_a_code_on_three_hosts_survives_any_two_disks_of_a_stripe():
    for pair in combinations(range(6), 2):
        harness = few_hosts(chunks=4)
        assert shapes(harness, "name") == {(2, 2, 2)}
        (stripe,) = groups(harness)
        for machine, disk in (stripe[piece] for piece in pair):
            machine.disks[disk].fail("a test")
        assert harness.cell.truth.measure_survival().lost == 0
        # Two of the disks may hold the logs of two of the three masters, which then have no majority.
        if sum(master.disk.failed for master in harness.cell.masters.servers) < 2:
            read_all(harness, "r0/m0")


def test_a_code_on_three_hosts_is_read_without_one_and_spreads_again_when_it_returns():
    harness = few_hosts()
    harness.machine(2).crash("a test")
    read_all(harness, "r0/m0")
    assert harness.table("pangu.degraded_read")
    harness.settle(5)
    assert shapes(harness, "name") == {(3, 3)}
    assert misplaced(harness) == (6, 6)
    harness.machine(2).restart()
    harness.settle(5)
    assert shapes(harness, "name") == {(2, 2, 2)}
    assert misplaced(harness) == (6, 0)
    assert not harness.table("pangu.move")


def test_lost_disks_are_repaired_within_their_host():
    harness = few_hosts()
    lost = sum(len(harness.cell.local_replicas[2].store.on_disk(disk)) for disk in (1, 2))
    for disk in harness.machine(2).disks[1:3]:
        harness.at(1, disk.fail, "a test")
    harness.run(300)
    assert [row["target"] for row in harness.table("pangu.repair")] == ["r2/m0"] * lost != []
    assert shapes(harness, "name") == {(2, 2, 2)}
    assert misplaced(harness) == (0, 0)
    read_all(harness, "r0/m0")


def test_a_host_without_a_spare_disk_is_no_target_until_it_gets_one():
    harness = few_hosts(disks=3)
    for disk in harness.machine(2).disks[1:]:
        harness.at(1, disk.fail, "a test")
    harness.run(300)
    assert shapes(harness, "name") == {(1, 2, 3)}
    assert misplaced(harness) == (6, 6)
    harness.machine(2).disks[1].replace()
    harness.settle(5)
    assert shapes(harness, "name") == {(2, 2, 2)}
    assert [row["reason"] for row in harness.table("pangu.move")] == ["misplaced"] * 6


def test_new_data_is_coded_onto_distinct_disks_even_if_there_are_just_enough():
    harness = few_hosts(chunks=0, disks=2, coding={"delay": "10s"})
    client = harness.client("r0/m0")
    harness.do(client.write_file("/new", 96 * MIB))
    harness.settle(5)
    assert len(harness.table("pangu.stripe_coded")) == 6
    assert not harness.table("pangu.coding_failed")
    assert shapes(harness, "name") == {(2, 2, 2)}
    harness.do(client.read_file("/new"))


def test_a_drain_takes_both_pieces_from_a_host():
    harness = few_hosts(racks=4, disks=2, spread={"machine": 2})
    harness.order(1, "r3/m0", "drain")
    harness.run(600)
    assert harness.table("pangu.drained")
    assert not len(harness.cell.local_replicas[3].store)
    assert shapes(harness, "name") == {(2, 2, 2)}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("redundancy", "count", "even", "without"), [("rs-6-3", 4, (3, 3, 3), (4, 5)), ("replicas-3", 24, (1, 1, 1), (1, 2))]
)
@pytest.mark.parametrize("returns", ["never", "with its data", "empty"])
def test_a_zone_is_lost(redundancy: str, count: int, even: Any, without: Any, returns: str):
    harness = three_zones(redundancy)
    assert shapes(harness, "zone") == {even}
    lost = zone_without_the_master(harness)
    for machine in lost:
        harness.at(1, machine.crash, "a test")
    harness.run(400)
    assert shapes(harness, "zone") == {without}
    assert misplaced(harness) == (count, count)
    if returns == "never":
        read_all(harness, harness.cell.masters.machine.name)
        assert not harness.table("pangu.move")
        return
    for late_s, machine in enumerate(lost):
        for disk in machine.disks if returns == "empty" else ():
            disk.fail("a test")
            disk.replace()
        harness.at(401 + 2 * late_s, machine.restart)
    harness.run(900)
    assert shapes(harness, "zone") == {even}
    assert misplaced(harness) == (count, 0)
    assert len(harness.table("pangu.move")) == (count * even[0] if returns == "empty" else 0)


def test_a_repair_waits_for_the_only_legal_target_and_reads_from_its_zone():
    repair = {"delay": "0s", "per_server": 1, "per_cluster": 10}
    harness = cell(racks=6, per_rack=1, zones=2, redundancy="replicas-4", spread={"zone": 2}, repair=repair)
    held = len(harness.cell.local_replicas[5].store)
    harness.at(1, harness.machine(5).crash, "a test")
    harness.run(600)
    repairs = harness.table("pangu.repair")
    assert len(repairs) == held > 0
    assert {row["source"] for row in repairs} | {row["target"] for row in repairs} == {"r3/m0", "r4/m0"}
    assert shapes(harness, "zone") == {(2, 2)}
    assert misplaced(harness) == (0, 0)
