"""Writes that a disk lost, misdirected or serves stale: found by the checksum, repaired, and no client is misled."""

from typing import Any

import pytest
from pydantic import TypeAdapter

from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.wiring import install
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from tests.support.pangu.cell_harness import MIB, CellHarness

DATASET = {"bytes": "8GB", "file_size": "256MiB"}


def written(harness: CellHarness, files: int = 12) -> list[Any]:
    """Write files; returns a client on every machine."""
    clients = [harness.client(f"r{rack}/m{number}") for rack in range(5) for number in range(2)]
    for number in range(files):
        harness.do(clients[number % 10].write_file(f"/f{number}", 8 * MIB))
    return clients


def replicas_with(harness: CellHarness, disk: int = 0) -> LocalReplicas:
    """The first server with at least two replicas on a disk."""
    return next(replica for replica in harness.cell.local_replicas.values() if len(replica.store.on_disk(disk)) > 1)


def inject(harness: CellHarness, how: str) -> tuple[str, list[int], Any]:
    """Strike the first fitting disk; its machine, the chunks that are damaged, and how it ends."""
    replicas = replicas_with(harness)
    disk = replicas.machine.disks[0]
    undo = None
    used_bytes = disk.used_bytes
    assert disk.contents is not None
    if how == "lost-write":
        assert disk.contents.lose_write(0.3)
    elif how == "misdirect":
        assert disk.contents.misdirect(0.3, 0.3)
    else:
        what, undo = disk.contents.go_stale(0.3, 0.5)
        assert what
    assert disk.used_bytes == used_bytes
    hit = replicas.list_damaged()
    assert len(hit) == (2 if how == "misdirect" else 1)
    return replicas.machine.name, hit, undo


@pytest.mark.slow
@pytest.mark.parametrize("how", ["lost-write", "misdirect", "stale-read"])
def test_readers_get_right_bytes_and_the_replica_is_repaired(how: str) -> None:
    harness = CellHarness()
    clients = written(harness)
    server, hit, _ = inject(harness, how)
    for number in range(12):
        assert harness.do(*(client.read_file(f"/f{number}") for client in clients)) == [8 * MIB] * 10
    harness.settle()
    assert [row["server"] for row in harness.table("pangu.corruption_found")] == [server] * len(hit)
    assert [row["server"] for row in harness.table("pangu.corruption_repaired")] == [server] * len(hit)
    assert all(len(harness.holders(chunk)) == 3 for chunk in hit)
    assert not harness.table("pangu.wrong_bytes")


@pytest.mark.parametrize("how", ["lost-write", "misdirect", "stale-read"])
def test_scrubbing_finds_what_nobody_reads(how: str) -> None:
    harness = CellHarness(scrub={"every": "1h"}, dataset=DATASET)
    server, hit, _ = inject(harness, how)
    harness.run(2 * 3600)
    assert [row["server"] for row in harness.table("pangu.corruption_found")] == [server] * len(hit)
    assert all(len(harness.holders(chunk)) == 3 for chunk in hit)
    assert not harness.table("pangu.wrong_bytes")


def test_stale_reads_that_end_before_anybody_reads_leave_nothing_behind() -> None:
    harness = CellHarness(dataset=DATASET)
    _, (chunk,), undo = inject(harness, "stale-read")
    holders = len(harness.holders(chunk))
    undo()
    assert len(harness.holders(chunk)) == holders + 1
    harness.run(3600)
    assert not harness.table("pangu.corruption_found")


def test_a_stale_replica_that_was_restored_meanwhile_is_left_alone() -> None:
    harness = CellHarness(scrub={"every": "1h"}, dataset=DATASET)
    _, (chunk,), undo = inject(harness, "stale-read")
    harness.run(2 * 3600)
    before = {server: replicas.store.get(chunk) for server, replicas in harness.cell.local_replicas.items()}
    undo()
    assert {server: replicas.store.get(chunk) for server, replicas in harness.cell.local_replicas.items()} == before


def test_chunk_reads_that_fail_go_to_another_replica_and_nothing_is_repaired_for_it() -> None:
    harness = CellHarness()
    clients = written(harness, 3)
    machine = harness.machine(harness.holders(harness.chunks("/f0")[0])[0])
    for disk in machine.disks:
        disk.trouble.fail_share(1.0, harness.sim.stream("test", disk.name))
    assert harness.do(*(client.read_file("/f0") for client in clients)) == [8 * MIB] * 10
    assert not harness.table("pangu.corruption_found")


@pytest.mark.slow
@pytest.mark.parametrize("trouble", ["full", "readonly", "fsync-fail", "hang"])
def test_writes_go_elsewhere_and_all_continues_afterwards(trouble: str) -> None:
    harness = CellHarness()
    clients = written(harness, 3)
    sealed = harness.chunks("/f0")[0]
    machine = harness.machine(harness.holders(sealed)[0])
    for disk in machine.disks:
        if trouble == "full":
            disk.trouble.occupied_bytes = disk.free_bytes
        elif trouble == "readonly":
            disk.trouble.read_only = True
        elif trouble == "fsync-fail":
            disk.trouble.failing_syncs = 1
        else:
            disk.trouble.hung = True
    harness.do(*(clients[0].write_file(f"/during{number}", 8 * MIB) for number in range(8)))
    for disk in machine.disks:
        disk.trouble.occupied_bytes, disk.trouble.read_only, disk.trouble.hung = 0, False, False
    harness.settle()
    harness.do(*(clients[0].write_file(f"/after{number}", 8 * MIB) for number in range(8)))
    names = ["f0", *(f"{when}{number}" for when in ("during", "after") for number in range(8))]
    assert harness.do(*(clients[5].read_file(f"/{name}") for name in names)) == [8 * MIB] * 17
    assert len(harness.holders(sealed)) == 3
    assert not harness.table("pangu.wrong_bytes")
    assert not harness.table("pangu.corruption_found")


def test_a_wiped_disk_is_noticed_when_its_server_returns_and_everything_is_restored() -> None:
    harness = CellHarness(dataset=DATASET)
    replicas = replicas_with(harness)
    chunks = replicas.store.on_disk(0).tolist()
    replicas.machine.disks[0].wipe()
    harness.at(10, replicas.machine.crash, "test")
    harness.at(15, replicas.machine.restart)
    harness.run(20)
    # Nothing of before is there: what is, repairs have put there since.
    cloned = [row["chunk"] for row in harness.table("pangu.repair") if row["target"] == replicas.machine.name]
    assert set(replicas.store.on_disk(0).tolist()) <= set(cloned)
    harness.settle()
    assert all(len(harness.holders(chunk)) == 3 for chunk in chunks)
    assert not harness.table("pangu.wrong_bytes")


@pytest.mark.parametrize("kind", ["disk-lost-write", "disk-misdirect", "disk-stale-read"])
def test_as_a_fault_of_the_scenario_it_reports_what_it_affected(kind: str) -> None:
    harness = CellHarness(scrub={"every": "1h"}, dataset=DATASET)
    machine = replicas_with(harness).machine
    fault = {"kind": kind, "at": "1s", "target": {"disk": f"{machine.name}/d0"}}
    install(harness.sim, harness.machines, [], [TypeAdapter(FaultConfig).validate_python(fault)])
    harness.run(2 * 3600)
    (damaged,) = harness.table("hardware.disk_damaged")
    assert damaged["damage"] == kind.removeprefix("disk-")
    found = [f"chunk {row['chunk']}" for row in harness.table("pangu.corruption_found")]
    assert len(found) == (2 if kind == "disk-misdirect" else 1)
    assert all(description.split()[1] in damaged["what"] for description in found)
    assert not harness.table("pangu.wrong_bytes")
