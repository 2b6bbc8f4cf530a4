"""Log files (P12): small appends that the client writes to all replicas itself, and what becomes of them in failures."""

import pytest

from feitian_sim.kernel import MILLISECOND, SECOND
from feitian_sim.pangu.chunkserver.replica_store import ReplicaStore
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from feitian_sim.pangu.content.extents import Extent, compute_checksum
from feitian_sim.pangu.messages.chunks import AppendLog, OpenWrite
from feitian_sim.pangu.messages.master import ExtendLog, LeaseLast
from tests.support.pangu.cell_harness import MIB, CellHarness

SSD = "ssd-1tb"


def harness_of(**pangu):
    return CellHarness(disk=SSD, **pangu)


def appended(log, count, size_bytes=100, first=0):
    """Append so many records one after the other; returns their offsets."""
    offsets = []
    for number in range(first, first + count):
        offsets.append((yield from log.append(size_bytes, b"%d" % number)))
    return offsets


def values(harness, path, client=None, **part):
    """What the records of a file say."""
    return [int(record.value) for record in harness.do((client or harness.client("r1/m1")).read_records(path, **part))[0]]


def replicas(harness, path):
    """The servers that have the open chunk of a log."""
    return harness.core.context.locations.list_servers(harness.chunks(path)[-1])


def calls(harness, *kinds):
    return [harness.kuafu.get_method(kind).calls for kind in kinds]


def test_p12_the_client_writes_all_copies_and_asks_no_master_and_no_primary():
    harness = harness_of()
    (log,) = harness.do(harness.client().create_log("/log"))
    before = calls(harness, ExtendLog)
    offsets = harness.do(appended(log, 50))[0]
    assert offsets == list(range(0, 5000, 100))
    assert calls(harness, AppendLog, OpenWrite, LeaseLast) == [3 * 50, 0, 0]
    assert calls(harness, ExtendLog) == before == [1]
    assert values(harness, "/log") == list(range(50))


def test_p12_an_append_is_acknowledged_when_all_replicas_have_it_on_their_disks():
    """At the very instant of each acknowledgement."""
    harness = harness_of()
    (log,) = harness.do(harness.client().create_log("/log"))
    chunk = harness.chunks("/log")[0]

    def append():
        for number in range(20):
            end = yield from log.append(100)
            held = [
                harness.cell.local_replicas[server].store.get(chunk).length_bytes for server in replicas(harness, "/log")
            ]
            assert len(held) == 3
            assert min(held) >= end + 100 == 100 * (number + 1)

    harness.do(append())


def test_p12_answers_that_overtake_each_other_are_no_sign_of_a_slow_replica():
    harness = CellHarness(disk=SSD, jitter="1ms")
    (log,) = harness.do(harness.client().create_log("/log"))
    harness.do(*[appended(log, 20) for _ in range(10)])
    harness.settle()
    assert calls(harness, ExtendLog) == [1]
    assert harness.do(log.close()) == [None]
    assert len(harness.table("pangu.replicas_lost")) == 0


def test_p12_small_appends_share_a_sync():
    """On a hard disk, where a sync takes 17 ms, 50 appends at once take two, not 50."""
    harness = CellHarness()
    (log,) = harness.do(harness.client().create_log("/log"))
    started_ns = harness.sim.now
    harness.do(*(log.append(100) for _ in range(50)))
    disk = harness.machine(0).disks[0].config
    sync_ns = disk.seek + disk.sync_latency
    took = [
        round(row["time_s"] * SECOND) - started_ns for row in harness.table("pangu.operation") if row["op"] == "append"
    ]
    assert sync_ns < min(took)
    assert max(took) < 2 * sync_ns + 6 * MILLISECOND


@pytest.mark.parametrize("acknowledged_by", ["all", "majority"])
def test_p12_a_slow_replica_is_left_within_the_bound(acknowledged_by):
    """One disk hangs. Appends wait no longer than the bound and the change of the chunk; by a majority not even so long.

    The log has each record once and in order, and the new chunk is elsewhere.
    """
    slow_ns = 50 * MILLISECOND
    harness = harness_of(log_file={"acknowledged_by": acknowledged_by, "slow_after": "50ms"})
    client = harness.client()
    (log,) = harness.do(client.create_log("/log"))
    harness.do(appended(log, 10))
    victim = replicas(harness, "/log")[1]
    for disk in harness.machine(victim).disks:
        disk.trouble.hung = True
    harness.do(appended(log, 200, first=10))
    took_ns = [
        (row["time_s"] - row["start_s"]) * SECOND for row in harness.table("pangu.operation") if row["op"] == "append"
    ]
    change_ns = 10 * MILLISECOND
    if acknowledged_by == "all":
        assert slow_ns < max(took_ns) < slow_ns + change_ns
        assert sorted(took_ns)[-2] < MILLISECOND
    else:
        assert max(took_ns) < change_ns
    assert victim not in replicas(harness, "/log")
    assert len(harness.chunks("/log")) == 2
    assert values(harness, "/log") == list(range(210))


def test_p12_a_log_that_is_recovered_has_every_acknowledged_record_and_fences_its_writer():
    """The old writer continues appending while another client takes the log over."""
    harness = harness_of()
    old, new = harness.client("r0/m1", "old"), harness.client("r1/m1", "new")
    (log,) = harness.do(old.create_log("/log"))
    acknowledged, rejected = [], []

    def advance():
        number = 0
        while not rejected:
            try:
                yield from log.append(100, b"%d" % number)
            except PanguRejected as error:
                rejected.append(error.code)
            else:
                acknowledged.append(number)
                number += 1

    def take_over():
        yield harness.sim.timeout(20 * MILLISECOND)
        return (yield from new.recover_log("/log"))

    _, again = harness.do(advance(), take_over())
    assert rejected == ["fenced"]
    assert len(acknowledged) > 10
    found = values(harness, "/log")
    assert found[: len(acknowledged)] == acknowledged
    assert len(found) <= len(acknowledged) + 1
    harness.do(appended(again, 3, first=len(found)))
    assert values(harness, "/log") == list(range(len(found) + 3))
    with pytest.raises(PanguRejected, match="taken over") as caught:
        harness.do(log.append(100))
    assert caught.value.code == "fenced"


def test_p12_a_sealed_log_never_grows():
    harness = harness_of()
    client = harness.client()
    (log,) = harness.do(client.create_log("/log"))
    # What is in flight is acknowledged first.
    *offsets, _ = harness.do(*(log.append(100, b"%d" % number) for number in range(30)), log.close())
    assert offsets == list(range(0, 3000, 100))
    assert values(harness, "/log") == list(range(30))
    for attempt in (log.append(100), client.recover_log("/log"), client.append("/log", 100)):
        with pytest.raises(PanguRejected) as caught:
            harness.do(attempt)
        assert caught.value.code == "sealed"


def test_a_log_and_an_ordinary_file_are_distinguished():
    harness = harness_of()
    client = harness.client()
    harness.do(client.create_log("/log"), client.create("/file"))
    for attempt in (client.append("/log", 100), client.truncate("/log", 0), client.open("/log")):
        with pytest.raises(PanguRejected, match="log file") as caught:
            harness.do(attempt)
        assert caught.value.code == "kind"
    with pytest.raises(PanguRejected, match="no log file"):
        harness.do(client.recover_log("/file"))
    with pytest.raises(PanguRejected, match="no file /nothing"):
        harness.do(client.recover_log("/nothing"))
    with pytest.raises(PanguRejected, match="already there"):
        harness.do(client.create_log("/log"))


def test_a_record_is_at_most_a_quarter_of_a_chunk():
    harness = harness_of()
    (log,) = harness.do(harness.client().create_log("/log"))
    with pytest.raises(PanguError, match="has 1 to 16777216 bytes"):
        harness.do(log.append(17 * MIB))


def test_a_log_of_many_chunks_has_its_records_in_order():
    harness = harness_of(chunk_size="10kB")
    (log,) = harness.do(harness.client().create_log("/log"))
    offsets = harness.do(appended(log, 100, 990))[0]
    assert offsets == list(range(0, 99_000, 990))
    assert len(harness.chunks("/log")) == 10
    assert values(harness, "/log") == list(range(100))
    assert values(harness, "/log", offset=50 * 990, length=2 * 990) == [50, 51]
    # A record belongs to the part in which it starts.
    assert values(harness, "/log", offset=50 * 990 + 1, length=990) == [51]


def test_a_snapshot_of_a_log_seals_a_chunk_and_the_writer_continues():
    """What was in flight is in the sealed chunk or comes after it, and never in both."""
    harness = harness_of()
    client = harness.client()
    (log,) = harness.do(client.create_log("/log"))

    def snapshots():
        for number in range(5):
            yield harness.sim.timeout(5 * MILLISECOND)
            yield from client.snapshot("/log", f"/snapshot-{number}")

    writers = [appended(log, 60, first=100 * writer) for writer in range(5)]
    offsets = harness.do(*writers, snapshots())[:5]
    found = values(harness, "/log")
    assert sorted(found) == [100 * writer + number for writer in range(5) for number in range(60)]
    for writer, places in enumerate(offsets):
        assert [found[offset // 100] for offset in places] == [100 * writer + number for number in range(60)]
    assert len(harness.chunks("/log")) > 1
    taken = values(harness, "/snapshot-2")
    assert taken == found[: len(taken)]


def test_an_open_chunk_that_has_lost_a_replica_is_sealed_and_repaired():
    """Its writer is idle, and does not notice."""
    harness = harness_of()
    (log,) = harness.do(harness.client().create_log("/log"))
    harness.do(appended(log, 10))
    (chunk,) = harness.chunks("/log")
    victim = next(server for server in replicas(harness, "/log") if server not in (0, 1, 3))
    harness.machine(victim).crash("a test")
    harness.settle(2)
    assert len([server for server in harness.holders(chunk) if server != victim]) == 3
    harness.do(appended(log, 5, first=10))
    assert values(harness, "/log") == list(range(15))


def test_p12_a_replica_whose_disk_has_failed_is_left_at_once():
    harness = harness_of()
    (log,) = harness.do(harness.client().create_log("/log"))
    harness.do(appended(log, 10))
    server = replicas(harness, "/log")[0]
    local_replicas = harness.cell.local_replicas[server]
    local_replicas.machine.disks[local_replicas.store.get(harness.chunks("/log")[0]).disk].fail("test")
    started_ns = harness.sim.now
    ended = []

    def append():
        yield from log.append(100, b"10")
        ended.append(harness.sim.now)

    harness.do(append())
    assert ended[0] - started_ns < 20 * MILLISECOND
    assert server not in replicas(harness, "/log")
    assert values(harness, "/log") == list(range(11))


def test_p12_an_append_does_not_copy_what_the_replica_has():
    """A replica of any length shares its extents with the one before it, which still reads as it did."""
    store, extent = ReplicaStore(), Extent("w", 1, 0, 100)
    crc = (compute_checksum((extent,)),)
    for _ in range(2):
        store.extend(1, 1, 0, (extent,), crc)
    before = store.get(1).extents
    for _ in range(100):
        store.extend(1, 1, 0, (extent,), crc)
    after = store.get(1).extents
    assert (len(before), len(after)) == (2, 102)
    assert after._extents is before._extents


def test_p12_appends_come_before_bulk_transfers():
    """A large append beside a background transfer on the client's NIC has eight times its share for each copy."""
    harness = harness_of(sharing={"online": 8, "normal": 1, "background": 1})
    machine, other = (harness.machines.machine(name) for name in ("r0/m1", "r3/m1"))
    (log,) = harness.do(harness.client().create_log("/log"))
    flow = harness.machines.network.transfer(
        machine,
        other,
        1 << 34,
        traffic_class="background",
        owner=harness.sim.owner("repair"),
        on_done=lambda *_: None,
        on_fail=lambda *_: None,
    )
    size_bytes = 8 << 20
    harness.do(log.append(size_bytes))
    (row,) = [row for row in harness.table("pangu.operation") if row["op"] == "append"]
    # Three copies leave the NIC at 24/25 of its rate; then the disks write them.
    nic, disk = machine.config.nic, machine.disks[0].config
    min_s = 3 * size_bytes * 8 / nic + size_bytes * 8 / disk.write_bandwidth
    assert flow.active
    assert min_s < row["time_s"] - row["start_s"] < 1.1 * min_s


def test_an_open_log_does_not_hold_up_a_drain():
    harness = harness_of()
    (log,) = harness.do(harness.client().create_log("/log"))
    harness.do(appended(log, 10))
    (chunk,) = harness.chunks("/log")
    leaving = replicas(harness, "/log")[0]
    harness.order(harness.sim.now / SECOND + 1, harness.machine(leaving).name, "drain")
    harness.settle(3)
    assert leaving not in harness.holders(chunk)
    assert len(harness.holders(chunk)) == 3
    harness.do(appended(log, 5, first=10))
    assert leaving not in replicas(harness, "/log")
    assert values(harness, "/log") == list(range(15))


@pytest.mark.parametrize("acknowledged_by", ["all", "majority"])
def test_p12_a_log_is_recovered_although_a_server_does_not_answer(acknowledged_by):
    """Its machine has lost power, and the master does not know: it waits for the bound, not for a deadline."""
    harness = harness_of(log_file={"acknowledged_by": acknowledged_by, "slow_after": "50ms"})
    (log,) = harness.do(harness.client().create_log("/log"))
    harness.do(appended(log, 10))
    victim = next(server for server in replicas(harness, "/log") if server not in (0, 1, 3))
    harness.machine(victim).crash("a test")
    started_ns = harness.sim.now
    harness.do(harness.client("r1/m1").recover_log("/log"))
    (row,) = [row for row in harness.table("pangu.operation") if row["op"] == "open"]
    assert 50 * MILLISECOND < row["time_s"] * SECOND - started_ns < 200 * MILLISECOND
    assert values(harness, "/log", harness.client("r1/m1", "reader")) == list(range(10))


def test_p12_what_one_replica_alone_has_is_copied_before_the_log_continues():
    """A log is taken over when one replica answers, with more than the others have. Then its machine dies for good.

    If the chunk had been sealed at that length already, the two others would be stale, and the chunk lost.
    """
    harness = harness_of(masters=1, log_file={"slow_after": "50ms"})
    old, new = harness.client("r0/m1", "old"), harness.client("r0/m0", "new")
    path, servers = "/log", (0,)
    while {0, 1} & {*servers}:
        path += "-"
        (log,) = harness.do(old.create_log(path))
        servers = replicas(harness, path)
    alone, *others = servers
    harness.do(appended(log, 10))
    chunk = harness.chunks(path)[0]
    _hang(harness, others, True)
    harness.sim.process(appended(log, 1, first=10)).defused = True
    harness.run(harness.sim.now / SECOND + 0.01)
    assert [harness.cell.local_replicas[server].store.get(chunk).length_bytes for server in servers] == [1100, 1000, 1000]
    _hang(harness, others, False)
    for server in others:
        harness.machine(server).crash("a test")
    harness.do(new.recover_log(path))
    harness.machine(alone).crash("a test")
    for server in others:
        harness.machine(server).restart()
    harness.settle()
    assert len(harness.core.context.locations.list_servers(chunk)) == 3
    assert values(harness, path, new) == list(range(11))


def test_p12_an_append_acknowledged_by_the_first_replica_waits_for_no_other():
    """Two disks hang for a moment. The log is then closed with all three replicas, although two were behind."""
    harness = harness_of(log_file={"acknowledged_by": "first", "slow_after": "10s"})
    (log,) = harness.do(harness.client().create_log("/log"))
    servers = replicas(harness, "/log")
    _hang(harness, servers[1:], True)
    harness.do(appended(log, 10), within_s=1)
    harness.sim.call_later(SECOND // 2, _hang, harness, servers[1:], False)
    harness.do(log.close())
    assert replicas(harness, "/log") == servers
    assert not harness.table("pangu.repair")
    assert values(harness, "/log") == list(range(10))


@pytest.mark.parametrize(("acknowledged_by", "acknowledged", "lost"), [("majority", 10, 0), ("first", 15, 1)])
def test_p12_what_only_the_first_replica_has_is_lost_with_it(acknowledged_by, acknowledged, lost):
    """Five appends reach one disk. All three servers and the writer lose power, and only the other two return."""
    harness = harness_of(masters=1, log_file={"acknowledged_by": acknowledged_by, "slow_after": "2s"})
    old, path, servers = harness.client("r0/m1", "old"), "/log", (0,)
    while {0, 1} & {*servers}:
        path += "-"
        (log,) = harness.do(old.create_log(path))
        servers = replicas(harness, path)
    harness.do(appended(log, 10))
    _hang(harness, servers[1:], True)
    harness.sim.process(appended(log, 5, first=10)).defused = True
    harness.run(harness.sim.now / SECOND + 0.1)
    assert sum(row["op"] == "append" and row["ok"] for row in harness.table("pangu.operation")) == acknowledged
    for server in (1, *servers):
        harness.machine(server).crash("a test")
    _hang(harness, servers[1:], False)
    for server in servers[1:]:
        harness.machine(server).restart()
    new = harness.client("r0/m0", "new")
    harness.do(new.recover_log(path))
    assert values(harness, path, new) == list(range(10))
    acknowledged_files = harness.cell.truth.count_acknowledged_files()
    assert acknowledged_files.lost_metadata + acknowledged_files.lost_bytes == lost


def _hang(harness, servers, hung):
    """Have the disks of these servers hang, or continue."""
    for server in servers:
        for disk in harness.machine(server).disks:
            disk.trouble.hung = hung


def test_a_reader_with_old_locations_gets_no_record_that_a_takeover_has_discarded():
    harness = harness_of(log_file={"slow_after": "5s"})
    (old,) = harness.do(harness.client(name="old").create_log("/log"))
    harness.do(old.append(100, b"0"))
    server = replicas(harness, "/log")[0]
    reader = harness.client(harness.machine(server).name, name="reader")
    assert values(harness, "/log", reader) == [0]
    # The next append has reached the reader's nearest replica alone.
    local, chunk, extent = (
        harness.cell.local_replicas[server],
        harness.chunks("/log")[0],
        Extent(old.name, 2, 0, 100, b"1"),
    )
    local.extend(chunk, 1, local.choose_write_disk(chunk, 100), (extent,), (compute_checksum((extent,)),))
    (new,) = harness.do(harness.client(name="new").recover_log("/log"))
    assert harness.do(new.append(100, b"2")) == [100]
    assert values(harness, "/log", reader, offset=100, length=100) == [2]
