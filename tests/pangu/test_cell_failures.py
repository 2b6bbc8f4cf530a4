"""A cell under failures: detection and re-replication (P3), a master that dies, heartbeats that take no events."""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.reads.suspects import SuspectList
from tests.support.pangu.cell_harness import MIB, CellHarness

DATASET = {"bytes": "20GB", "file_size": "256MiB"}


def test_p3_a_dead_server_is_found_and_its_replicas_restored_elsewhere():
    harness = CellHarness(dataset=DATASET)
    victim = harness.machine(3)
    held = harness.core.context.locations.list_chunks_on(3).tolist()
    harness.at(60, victim.crash, "a test")
    harness.run(1800)
    (dead,) = harness.table("pangu.server_dead")
    # Silent since its last beat, at most 3 s before; looked at every second.
    assert 60 + 30 - 3 <= dead["time_s"] <= 60 + 30 + 1
    assert dead["replicas"] == len(held)
    assert sum(row["chunks"] for row in harness.table("pangu.repair")) == len(held)
    for chunk in held:
        holders = [server for server in harness.holders(chunk) if server != 3]
        assert len({harness.machine(server).rack for server in holders}) == 3


@pytest.mark.slow
def test_p3_a_machine_without_a_working_disk_gets_no_replicas_until_it_has_a_new_one():
    """It is the emptiest of all, and so the first choice of every repair."""
    harness = CellHarness(dataset=DATASET, disks=1)
    (disk,) = harness.machine(3).disks
    harness.at(60, disk.fail, "a test")
    harness.run(600)
    count = harness.core.context.state.chunks.count
    assert (harness.core.context.locations.count_live(count) == 3).all()
    assert not len(harness.core.context.locations.list_chunks_on(3))
    disk.replace()
    harness.do(harness.client().write_file("/new", 20 * 64 * MIB))
    assert len(harness.core.context.locations.list_chunks_on(3))


def test_p3_a_server_that_comes_back_keeps_what_is_good_and_drops_the_rest():
    harness = CellHarness(dataset=DATASET, repair={"per_cluster": 2})
    held = len(harness.core.context.locations.list_chunks_on(3))
    harness.at(60, harness.machine(3).crash, "a test")
    harness.at(110, harness.machine(3).restart)
    harness.run(1800)
    (back,) = harness.table("pangu.server_returned")
    assert back["kept"] + back["surplus"] + back["stale"] == held
    assert back["kept"] > 0
    assert back["surplus"] > 0
    count = harness.core.context.state.chunks.count
    # No chunk has too many replicas, and none too few, by the disks and by the books.
    assert all(len(harness.holders(chunk)) == 3 for chunk in range(count))
    assert (harness.core.context.locations.count_live(count) == 3).all()


def test_a_replica_that_missed_the_end_of_its_chunk_but_no_byte_of_it_is_good_when_its_server_returns():
    # The server must return before its replica is replaced.
    harness = CellHarness(repair={"dispatch_cost": "1.9s"})
    client = harness.client("r0/m1")
    harness.do(client.create("/log"))
    harness.do(client.append("/log", MIB))
    (chunk,) = harness.chunks("/log")
    victim = next(server for server in harness.core.context.locations.list_servers(chunk)[1:] if server > 1)
    harness.machine(victim).crash("a test")
    harness.do(client.append("/log", MIB))
    harness.machine(victim).restart()
    harness.settle()
    # The chunk was closed without it, under a version that nobody was primary of.
    assert [row["stale"] for row in harness.table("pangu.server_returned")] == [0]
    assert victim in harness.holders(chunk)
    assert len(harness.chunks("/log")) == 2
    assert harness.cell.truth.count_acknowledged_files().lost_bytes == 0


def test_a_lost_disk_is_repaired_without_waiting_for_silence():
    harness = CellHarness(dataset=DATASET)
    harness.at(60, harness.machine(3).disks[0].fail, "a test")
    harness.run(1800)
    (lost,) = harness.table("pangu.replicas_lost")
    assert lost["time_s"] < 75
    assert sum(row["chunks"] for row in harness.table("pangu.repair")) == lost["replicas"]
    assert not harness.table("pangu.server_dead")


@pytest.mark.slow
def test_what_is_gone_for_good_is_called_lost_and_what_may_return_is_not():
    # One master, on a machine that stays.
    harness = CellHarness(dataset=DATASET, masters=1)
    for number in range(10):
        machine = harness.machine(number)
        if machine.rack != 0:
            harness.at(60, machine.crash, "a test")
    only_there = [
        chunk
        for chunk in range(harness.core.context.state.chunks.count)
        if all(harness.machine(server).rack for server in harness.holders(chunk))
    ]
    harness.run(300)
    assert sorted(row["chunk"] for row in harness.table("pangu.chunk_unavailable")) == only_there
    assert not harness.table("pangu.chunk_lost")
    for number in range(10):
        machine = harness.machine(number)
        if machine.rack == 1:
            for disk in machine.disks:
                harness.at(310, disk.fail, "a test")
            harness.at(320, machine.restart)
        elif machine.rack:
            harness.at(330, machine.restart)
    harness.run(3600)
    assert sorted(row["chunk"] for row in harness.table("pangu.chunk_available")) == only_there
    assert not harness.table("pangu.chunk_lost")


def test_a_chunk_without_any_replica_is_lost():
    # The one master is on machine 0, whose disk stays: without the disk of its journal a master stops.
    harness = CellHarness(racks=3, per_rack=2, disks=1, masters=1, dataset={"bytes": "1280MB"})
    only_elsewhere = [
        chunk for chunk in range(harness.core.context.state.chunks.count) if 0 not in harness.holders(chunk)
    ]
    assert only_elsewhere
    for number in range(1, 6):
        harness.at(60, harness.machine(number).disks[0].fail, "a test")
    harness.run(300)
    assert sorted(row["chunk"] for row in harness.table("pangu.chunk_lost")) == only_elsewhere


@pytest.mark.slow
@pytest.mark.parametrize("masters", [1, 3])
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_master_that_dies_under_load_forgets_nothing_that_it_acknowledged(seed, masters):
    harness = CellHarness(seed=seed, dataset={"bytes": "5GB"}, masters=masters)
    clients = [harness.client(f"r{rack}/m1") for rack in range(1, 4)]

    def load(client, number):
        for file in range(6):
            yield from client.write_file(f"/{number}/{file}", 96 * MIB)
            yield from client.append("/log", MIB)

    def kill_the_active_one():
        daemon = harness.cell.daemons[harness.cell.masters.active.member]
        daemon.kill()
        harness.sim.call_later(2 * SECOND, daemon.start)

    harness.do(clients[0].create("/log"))
    for at_s in (1.5, 8.0, 15.3):
        harness.at(at_s, kill_the_active_one)
    harness.do(*(load(client, number) for number, client in enumerate(clients)))
    harness.settle(3)
    assert len(harness.table("pangu.master_ready")) == 4
    acknowledged_files = harness.cell.truth.count_acknowledged_files()
    assert acknowledged_files.files > 18
    assert (acknowledged_files.lost_metadata, acknowledged_files.lost_bytes) == (0, 0)
    assert harness.table("pangu.client_paused")
    for number in range(3):
        assert harness.do(clients[0].read_file(f"/{number}/5")) == [96 * MIB]
    count = harness.core.context.state.chunks.count
    wanted = harness.core.context.state.chunks.present & harness.core.context.state.chunks.sealed
    assert (harness.core.context.locations.count_live(count)[wanted] == 3).all()


def outage_with(elide: bool) -> tuple[list[dict], list[dict], bool]:
    harness = CellHarness(dataset=DATASET, heartbeat={"timeout": "30s", "elide": elide})
    harness.at(61.234, harness.machine(3).crash, "a test")
    harness.at(200.5, harness.machine(3).restart)
    harness.at(300, harness.cell.daemons[0].kill)
    harness.at(305, harness.cell.daemons[0].start)
    harness.at(320, harness.machine(7).crash, "a test")
    harness.run(900)
    count = harness.core.context.state.chunks.count
    whole = (harness.core.context.locations.count_live(count) == 3).all()
    return harness.table("pangu.server_dead"), harness.table("pangu.server_returned"), bool(whole)


@pytest.mark.slow
def test_elided_heartbeats_detect_at_the_same_instants_as_explicit_ones():
    explicit, elided = outage_with(False), outage_with(True)
    assert [(row["server"], row["time_s"]) for row in elided[0]] == [
        (row["server"], row["time_s"]) for row in explicit[0]
    ]
    assert len(elided[0]) == 2
    # Those that register with another master at one instant arrive in the order of their messages' jitter.
    assert sorted(row["server"] for row in elided[1]) == sorted(row["server"] for row in explicit[1])
    assert elided[2]
    assert explicit[2]


def test_a_reader_pays_for_a_dead_server_once_and_not_once_a_chunk():
    harness = CellHarness(dataset={"bytes": "4GB", "file_size": "64MiB"}, heartbeat={"timeout": "15m"})
    client = harness.client("r0/m1")

    def reads():
        for number in range(50):
            yield from client.read_file(f"/dataset/{number:09d}", 0, 64 * MIB)

    harness.do(reads())
    fault_free_s = harness.sim.now / 1e9
    harness.machine(4).crash("a test")
    before_s = harness.sim.now / 1e9
    harness.do(reads())
    # About thirty of the fifty files have a replica there; one timeout is 10 s, and is forgiven after 60 s.
    assert fault_free_s < 40
    assert harness.sim.now / 1e9 - before_s < fault_free_s + 2 * 10.5


def test_a_server_at_fault_is_forgiven_after_a_while():
    suspects = SuspectList(for_ns=100)
    suspects.suspect((3, 5), 0)
    assert suspects.list_suspects(99) == (3, 5)
    suspects.clear(5)
    assert suspects.list_suspects(99) == (3,)
    assert suspects.list_suspects(100) == ()


def test_p4_readers_that_share_disks_are_slow_and_read_nothing_twice():
    """Against the closed form: a disk serves its readers at equal shares, however long that takes."""
    harness = CellHarness(
        racks=6,
        per_rack=10,
        disk="hdd-constant",
        dataset={"bytes": "64MiB", "file_size": "64MiB"},
        client={"data_deadline": "3s"},
    )
    (chunk,) = harness.chunks("/dataset/000000000")
    readers = [
        harness.client(machine.name)
        for machine in harness.machines.machines
        if machine.index not in harness.holders(chunk)
    ]
    harness.do(*(reader.read_file("/dataset/000000000") for reader in readers))
    reads = harness.table("pangu.operation")
    assert [row["error"] for row in reads] == [""] * len(readers)
    longest_s = max(row["time_s"] - row["start_s"] for row in reads)
    # Whoever reads the fullest of three disks shares it with a third or more, and with nobody's second try.
    alone_s = 64 * MIB / 150e6
    assert longest_s >= alone_s * len(readers) / 3 > 3
    assert longest_s <= alone_s * len(readers) / 2
    assert {row["size_bytes"] for row in reads} == {64 * MIB}
