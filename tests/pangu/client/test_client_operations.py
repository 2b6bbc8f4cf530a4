"""P14, the client of a POSIX-like file system: one test for each operation that is more than a write or a read."""

from collections.abc import Iterable

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from tests.support.pangu.cell_harness import MIB, CellHarness


def _rejected(harness: CellHarness, steps: Iterable[object], code: str) -> str:
    def tried():
        with pytest.raises(PanguRejected) as rejected:
            yield from steps
        return rejected.value

    (rejection,) = harness.do(tried())
    assert rejection.code == code
    return str(rejection)


def test_p14_truncate_keeps_the_start_to_the_byte():
    harness = CellHarness()
    client = harness.client()
    harness.do(client.write_file("/f", 150 * MIB))
    chunks = harness.chunks("/f")
    harness.do(client.truncate("/f", 100 * MIB + 7))
    assert harness.do(client.stat("/f"), client.read_file("/f")) == [100 * MIB + 7] * 2
    assert harness.chunks("/f") == chunks[:2]
    harness.settle(1)
    assert harness.holders(chunks[2]) == []
    assert "has 104857607 bytes" in _rejected(harness, client.truncate("/f", 101 * MIB), "beyond-end")
    harness.do(client.truncate("/f", 0))
    assert harness.chunks("/f") == []


def test_p14_pread_finds_its_bytes_behind_a_chunk_that_ended_early():
    harness = CellHarness()
    client = harness.client()
    harness.do(client.write_file("/f", 70 * MIB))
    harness.do(client.truncate("/f", 10 * MIB))
    harness.do(client.append("/f", 5 * MIB))
    # 10 MiB are in the first chunk, 5 in the one behind it, which is open.
    assert harness.do(client.read_file("/f", 8 * MIB, 4 * MIB)) == [4 * MIB]
    assert harness.do(client.read_file("/f", 12 * MIB, 100 * MIB)) == [3 * MIB]
    assert harness.do(client.read_file("/f")) == [15 * MIB]


def test_p14_a_snapshot_stays_as_it_was():
    harness = CellHarness()
    client, other = harness.client(), harness.client("r1/m0")
    harness.do(client.create("/log"))
    harness.do(client.append("/log", MIB))
    # The other client's append started under a lease that the snapshot ends.
    harness.do(other.snapshot("/log", "/copy"), client.append("/log", MIB))
    size = harness.do(client.stat("/copy"))[0]
    assert size in (MIB, 2 * MIB)
    harness.do(client.append("/log", MIB))
    assert harness.do(client.read_file("/log"), client.read_file("/copy")) == [3 * MIB, size]
    harness.do(client.truncate("/log", MIB // 2))
    harness.do(client.delete("/log"))
    harness.settle(1)
    assert harness.do(other.read_file("/copy")) == [size]
    chunks = harness.chunks("/copy")
    harness.do(other.delete("/copy"))
    harness.settle(1)
    assert [harness.holders(chunk) for chunk in chunks] == [[]] * len(chunks)


def test_p14_a_deleted_file_comes_back_until_its_time_is_over():
    harness = CellHarness(reclaim_after="1h")
    client = harness.client()
    harness.do(client.write_file("/d/f", MIB))
    (chunk,) = harness.chunks("/d/f")
    harness.do(client.delete("/d/f"))
    assert harness.do(client.exists("/d/f"), client.list("/")) == [False, ("d/",)]
    harness.do(client.undelete("/d/f"))
    assert harness.do(client.read_file("/d/f")) == [MIB]
    harness.do(client.delete("/d/f"))
    harness.settle(59)
    assert len(harness.holders(chunk)) == 3
    harness.settle(2)
    assert harness.holders(chunk) == []
    assert harness.cell.local_replicas[0].used_bytes == 0
    _rejected(harness, client.undelete("/d/f"), "no-node")


def test_p14_one_client_at_a_time_writes_to_an_open_file():
    harness = CellHarness(writer_lease="2m")
    one, two = harness.client(), harness.client("r1/m0")
    harness.do(one.create("/f"))
    harness.do(two.append("/f", MIB))
    harness.do(one.open("/f"))
    for steps in (two.append("/f", MIB), two.open("/f"), two.truncate("/f", 0)):
        assert "written by client@r0/m1" in _rejected(harness, steps, "busy")
    harness.do(one.append("/f", MIB))
    # A writer that was silent for its term has lost the file, and its lease on the last chunk.
    harness.run(harness.sim.now / SECOND + 121)
    harness.do(two.open("/f"))
    _rejected(harness, one.append("/f", MIB), "busy")
    harness.do(two.close("/f"))
    assert harness.do(one.stat("/f")) == [2 * MIB]


def test_p14_directories():
    harness = CellHarness()
    client = harness.client()
    harness.do(client.make_directory("/a/b/"))
    harness.do(client.create("/a/b/f"))
    _rejected(harness, client.delete("/a/b/"), "not-empty")
    _rejected(harness, client.create("/a/b/f/g"), "exists")
    _rejected(harness, client.make_directory("/a/b/f/"), "exists")
    harness.do(client.rename("/a/b/f", "/c/f"))
    harness.do(client.delete("/a/b/"))
    assert harness.do(client.list("/a/"), client.list("/c/")) == [(), ("f",)]
    _rejected(harness, client.list("/a/b/"), "no-node")


def test_p14_a_full_disk_is_named():
    disk = {"capacity": "100MiB", "read_bandwidth": "100MB/s", "write_bandwidth": "100MB/s", "seek": "1ms"}
    harness = CellHarness(disks=1, disk=disk, client={"deadline": "5s"})
    with pytest.raises(PanguError, match="the disks are full"):
        harness.do(harness.client().write_file("/f", 1000 * MIB))


def test_p14_a_master_that_dies_in_the_middle_loses_nothing_and_does_nothing_twice():
    harness = CellHarness(reclaim_after="1h")
    clients = [harness.client(f"r{rack}/m1") for rack in range(3)]
    harness.do(clients[0].write_file("/source", 10 * MIB))

    def changes(client, name):
        for number in range(8):
            path = f"/{name}/{number}"
            yield from client.snapshot("/source", path)
            yield from client.truncate(path, number * MIB)
            yield from client.delete(path)
            yield from client.undelete(path)
            yield from client.rename(path, f"{path}.done")

    # The masters die one after the other, the first of them while everybody asks.
    for number in range(3):
        machine = harness.cell.master_machines()[number]
        harness.at(harness.sim.now / SECOND + 0.003 + 20 * number, machine.crash, "a test")
        harness.at(harness.sim.now / SECOND + 10 + 20 * number, machine.restart)
    harness.do(*(changes(client, f"c{number}") for number, client in enumerate(clients)))
    for number, client in enumerate(clients):
        assert harness.do(client.list(f"/c{number}/")) == [tuple(f"{index}.done" for index in range(8))]
        sizes = harness.do(*(client.stat(f"/c{number}/{index}.done") for index in range(8)))
        assert sizes == [index * MIB for index in range(8)]


def test_what_was_written_to_a_deleted_file_is_forgotten_unless_a_snapshot_has_it():
    """The checks remember all that clients write: for as long as it can be read."""
    harness = CellHarness(disk="ssd-1tb")
    client = harness.client()
    remembered = harness.cell.acknowledged._issued
    harness.do(client.write_records("/a", [(1000, b"a")]), client.write_records("/b", [(1000, b"b")]))
    harness.do(client.snapshot("/b", "/c"))
    assert len(remembered) == 2
    harness.do(client.delete("/a"), client.delete("/b"))
    assert len(remembered) == 1
    (records,) = harness.do(client.read_records("/c"))
    assert [record.value for record in records] == [b"b"]
    assert harness.table("pangu.wrong_bytes") == []
