"""Writing, reading and appending through a whole cell: P2, P8, P9, and what happens when a server dies under it."""

import pytest

from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.pangu.messages.master import AddChunk, CreateFile, CreateFileWithChunk, SealChunk
from tests.support.pangu.cell_harness import MIB, CellHarness


def test_p8_a_file_is_cut_into_chunks_of_64_mib():
    harness = CellHarness()
    client = harness.client()
    harness.do(client.write_file("/f", 200 * MIB))
    lengths = harness.core.context.state.chunks.lengths
    assert [int(lengths[chunk]) // MIB for chunk in harness.chunks("/f")] == [64, 64, 64, 8]
    assert harness.do(client.read_file("/f")) == [200 * MIB]
    assert harness.do(client.stat("/f")) == [200 * MIB]
    assert harness.do(client.list("/")) == [("f",)]


def test_a_file_of_n_chunks_takes_n_plus_1_requests_and_entries_of_the_log():
    harness = CellHarness()
    log = harness.cell.masters.active._log
    before = log.applied
    harness.do(harness.client().write_file("/f", 200 * MIB))
    requests = [harness.kuafu.get_method(kind).calls for kind in (CreateFile, CreateFileWithChunk, AddChunk, SealChunk)]
    assert requests == [0, 1, 3, 1]
    assert log.applied - before == 5


def test_a_repeated_request_for_a_chunk_only_replaces_the_chunk():
    """Its first answer may have got lost: the file is there, and the chunk before it is sealed, once."""
    harness = CellHarness()
    client = harness.client()

    def request(message):
        return harness.do(client._request(message))[0].chunk

    first, again = (request(CreateFileWithChunk("/f", "token", 1)) for _ in range(2))
    assert first != again
    assert harness.chunks("/f") == [again]
    second, last = (request(AddChunk("/f", 1, 1, finished=again, length_bytes=7)) for _ in range(2))
    assert second != last
    assert harness.chunks("/f") == [again, last]
    assert [bool(harness.core.context.state.chunks.sealed[chunk]) for chunk in (again, last)] == [True, False]
    with pytest.raises(PanguError, match="sealed at another length"):
        request(AddChunk("/f", 2, 1, finished=again, length_bytes=8))


def test_p2_an_acknowledged_write_is_on_three_racks():
    harness = CellHarness()
    harness.do(harness.client().write_file("/f", 200 * MIB))
    for chunk in harness.chunks("/f"):
        holders = harness.holders(chunk)
        assert len({harness.machine(server).rack for server in holders}) == 3


def test_p9_the_primary_acknowledges_when_all_replicas_have_it():
    """Content on all replicas at the instant of the acknowledgement, and the order of appends is one and the same."""
    harness = CellHarness()
    names = [f"r{rack}/m0" for rack in range(4)]
    clients = [harness.client(name) for name in names]
    harness.do(clients[0].create("/log"))

    def appends(client):
        for _ in range(5):
            yield from client.append("/log", MIB)

    harness.do(*(appends(client) for client in clients))
    (chunk,) = harness.chunks("/log")
    replicas = [harness.cell.local_replicas[server].store.get(chunk) for server in harness.holders(chunk)]
    assert len(replicas) == 3
    assert replicas[0].extents == replicas[1].extents == replicas[2].extents
    written = [(extent.writer, extent.sequence) for extent in replicas[0].extents]
    assert len(dict.fromkeys(written)) == 20
    for name in names:
        own = [sequence for writer, sequence in written if writer == f"client@{name}"]
        assert own == sorted(own)


def test_p9_the_pipeline_is_no_faster_than_the_hardware():
    """A write of one chunk is synced on disks: no faster than one disk, no slower than the steps one by one."""
    harness = CellHarness()
    harness.do(harness.client().write_file("/f", 64 * MIB))
    (done,) = [row for row in harness.table("pangu.operation") if row["op"] == "write"]
    disk = harness.machine(0).disks[0].config
    at_best_s = 64 * MIB * 8 / disk.write_bandwidth
    assert at_best_s < done["time_s"] - done["start_s"] < 3 * at_best_s + 0.2


def test_a_replica_that_dies_in_mid_write_costs_time_and_no_data():
    harness = CellHarness()
    client = harness.client()
    writing = harness.sim.process(client.write_file("/f", 640 * MIB))
    harness.run(2)
    victim = next(server for server in harness.holders(harness.chunks("/f")[0]) if server > 1)
    harness.machine(victim).crash("a test")
    harness.run(300)
    assert writing.processed
    harness.settle()
    assert harness.do(client.read_file("/f")) == [640 * MIB]
    for chunk in harness.chunks("/f"):
        assert len([server for server in harness.holders(chunk) if server != victim]) == 3
    assert harness.cell.truth.count_acknowledged_files().lost_bytes == 0


def test_appends_continue_when_the_primary_dies():
    harness = CellHarness()
    clients = [harness.client("r0/m1"), harness.client("r1/m1")]
    harness.do(clients[0].create("/log"))

    def appends(client, count):
        for _ in range(count):
            yield from client.append("/log", MIB)

    harness.do(*(appends(client, 2) for client in clients))
    (chunk,) = harness.chunks("/log")
    primary = harness.core.context.leases.get_current(chunk, harness.sim.now).servers[0]
    harness.at(harness.sim.now / 1e9 + 0.05, harness.machine(primary).crash, "a test")
    alive = [
        client for client, name in zip(clients, ("r0/m1", "r1/m1"), strict=True) if harness.machine(primary).name != name
    ]
    harness.do(*(appends(client, 10) for client in alive))
    harness.settle()
    assert harness.cell.truth.count_acknowledged_files().lost_bytes == 0
    appended = [
        (extent.writer, extent.sequence)
        for number in harness.chunks("/log")
        for extent in harness.cell.local_replicas[harness.holders(number)[0]].store.get(number).extents
    ]
    # A record that was tried twice may be there twice (GFS: at least once); none is missing.
    assert len(dict.fromkeys(appended)) >= 4 + 10 * len(alive)


def test_what_cannot_be_done_says_so():
    harness = CellHarness()
    client = harness.client()
    harness.do(client.create("/f"))
    with pytest.raises(PanguError, match="already there"):
        harness.do(client.create("/f"))
    with pytest.raises(PanguError, match="no file"):
        harness.do(client.read_file("/nothing"))
    with pytest.raises(PanguError, match="does not fit into a chunk"):
        harness.do(client.append("/f", 65 * MIB))
    failed = [row["error"] for row in harness.table("pangu.operation") if not row["ok"]]
    assert len(failed) == 3


def test_a_deleted_file_gives_its_space_back():
    harness = CellHarness()
    client = harness.client()
    harness.do(client.write_file("/f", 200 * MIB))
    assert sum(replicas.used_bytes for replicas in harness.cell.local_replicas.values()) == 600 * MIB
    harness.do(client.delete("/f"))
    harness.settle(1)
    assert sum(replicas.used_bytes for replicas in harness.cell.local_replicas.values()) == 0


@pytest.mark.slow
def test_a_full_cluster_rejects_writes_and_loses_nothing():
    harness = CellHarness(
        racks=3,
        per_rack=1,
        disks=1,
        dataset={"bytes": "1990GB", "file_size": "50GB"},
        client={"deadline": "1m"},
    )
    client = harness.client("r0/m0")
    with pytest.raises(PanguError):
        harness.do(client.write_file("/f", 20 * 10**9))
    assert all(replicas.used_bytes <= replicas.capacity_bytes for replicas in harness.cell.local_replicas.values())


def test_p14_a_file_is_written_in_requests_of_any_size():
    harness = CellHarness()
    harness.do(harness.client().write_file("/f", 96 * MIB, 5 * MIB))
    held = [
        harness.cell.local_replicas[harness.holders(chunk)[0]].store.get(chunk).extents for chunk in harness.chunks("/f")
    ]
    # Each chunk ends with what is left of it.
    assert [extent.length_bytes // MIB for extent in held[0]] == [5] * 12 + [4]
    assert [extent.length_bytes // MIB for extent in held[1]] == [5] * 6 + [2]
    assert held[1][0].offset_bytes == 64 * MIB


def test_what_a_request_costs_is_paid_once_for_each_and_within_the_primarys_turn():
    cost_s = 0.5
    request = {"write_cost": "500ms", "read_cost": "500ms"}
    took = {}
    for name, more in (("free", {}), ("dear", {"request": request})):
        harness = CellHarness(**more)
        client = harness.client()

        def timed(what, harness=harness):
            start_ns = harness.sim.now
            yield from what
            return (harness.sim.now - start_ns) / 1e9

        (took[name, "write"],) = harness.do(timed(client.write_file("/f", 8 * MIB, MIB)))
        (took[name, "read"],) = harness.do(timed(client.read_file("/f")))
    assert took["dear", "write"] - took["free", "write"] == pytest.approx(8 * cost_s, abs=0.01)
    assert took["dear", "read"] - took["free", "read"] == pytest.approx(cost_s, abs=0.01)


def test_readers_share_a_disk_by_the_weights_of_their_classes():
    """One file, one disk near both readers, weights 8 and 4: the online reader has its bytes after 3/2 of the time."""
    harness = CellHarness(racks=3, per_rack=1, disks=1, disk="hdd-constant")
    harness.do(harness.client("r0/m0").write_file("/f", 64 * MIB))
    near = harness.machines.machine("r0/m0")
    readers = [harness.cell.client(near, name, traffic_class=name) for name in ("online", "normal")]
    harness.do(*(reader.read_file("/f") for reader in readers))
    took_s = {
        row["client"]: row["time_s"] - row["start_s"] for row in harness.table("pangu.operation") if row["op"] == "read"
    }
    alone_s = 64 * MIB * 8 / near.disks[0].config.read_bandwidth
    assert took_s == {"online": pytest.approx(1.5 * alone_s, rel=0.05), "normal": pytest.approx(2 * alone_s, rel=0.05)}
