"""Reads of records: what a client gets is decoded from the replica that it has read, and only that is checked (P11)."""

import pytest

from feitian_sim.kernel import MILLISECOND, SECOND
from feitian_sim.pangu.chunkserver.replica_store import Replica
from feitian_sim.pangu.content.extents import Extent, compute_checksum, flip_bits, lose_write
from feitian_sim.pangu.content.stored_extents import StoredExtents
from feitian_sim.pangu.messages.master import Locate
from tests.support.pangu.cell_harness import CellHarness

SIZE = 1000


@pytest.fixture
def harness():
    """A cell with a log of a hundred records."""
    harness = CellHarness(disk="ssd-1tb")
    (log,) = harness.do(harness.client().create_log("/log"))
    harness.do(*(log.append(SIZE, b"%d" % number) for number in range(100)))
    return harness


def read(harness, path="/log", **part):
    """What the records of a part say, as a client on another machine reads them."""
    return [int(record.value) for record in harness.do(harness.client("r4/m1").read_records(path, **part))[0]]


def damage(harness, server, position):
    """Let bits of one record rot at one server."""
    (chunk,) = harness.chunks("/log")
    store = harness.cell.local_replicas[server].store
    store.rot(chunk, (position + 0.5) / len(store.get(chunk).extents))


def test_p11_damage_elsewhere_in_the_replica_does_not_disturb_a_read(harness):
    (chunk,) = harness.chunks("/log")
    for server in harness.core.context.locations.list_servers(chunk):
        damage(harness, server, 70)
    assert read(harness, offset=10 * SIZE, length=5 * SIZE) == [10, 11, 12, 13, 14]
    assert harness.table("pangu.corruption_found") == []


def test_p11_a_damaged_record_comes_from_another_replica(harness):
    (chunk,) = harness.chunks("/log")
    good, *bad = harness.core.context.locations.list_servers(chunk)
    for server in bad:
        damage(harness, server, 12)
    assert read(harness, offset=10 * SIZE, length=5 * SIZE) == [10, 11, 12, 13, 14]
    found = [row["server"] for row in harness.table("pangu.corruption_found")]
    assert set(found) <= {harness.machine(server).name for server in bad}
    assert harness.machine(good).name not in found


def test_a_cut_record_is_not_read(harness):
    client = harness.client(name="other")
    harness.do(client.snapshot("/log", "/copy"))
    harness.do(client.truncate("/copy", 10 * SIZE + 1))
    assert read(harness, "/copy") == list(range(10))


def test_a_small_read_takes_the_disk_as_long_as_its_model_says():
    """Positioning and transfer of a hard disk, and two messages of less than a millisecond."""
    harness = CellHarness(disk="hdd-constant")
    (log,) = harness.do(harness.client().create_log("/log"))
    harness.do(log.append(64 << 10, b"1"))
    assert read(harness) == [1]
    (row,) = [row for row in harness.table("pangu.operation") if row["op"] == "read"]
    disk = harness.machine(0).disks[0].config
    disk_ns = disk.seek + (64 << 10) * 8 * SECOND // disk.read_bandwidth
    assert disk_ns < (row["time_s"] - row["start_s"]) * SECOND < disk_ns + MILLISECOND


def test_a_small_read_of_a_disk_that_fails_goes_elsewhere_at_once():
    harness = CellHarness()
    (log,) = harness.do(harness.client().create_log("/log"))
    harness.do(log.append(100, b"1"))
    (chunk,) = harness.chunks("/log")

    def fail_the_busy_disk():
        disks = [harness.machine(server).disks for server in harness.core.context.locations.list_servers(chunk)]
        (busy,) = [disk for group in disks for disk in group if disk._queue.busy]
        busy.fail("a test")

    harness.at(harness.sim.now / SECOND + 0.005, fail_the_busy_disk)
    assert read(harness) == [1]
    (row,) = [row for row in harness.table("pangu.operation") if row["op"] == "read"]
    assert row["time_s"] - row["start_s"] < 0.1


# The extents of a replica


def extents(count):
    return [Extent("w", number, 0, 10 + number, b"%d" % number) for number in range(count)]


def test_adding_leaves_shorter_sequences_as_they_are():
    """Against lists that are copied: two grow from one, and none sees what was added to the other."""
    one, more = StoredExtents(extents(3)), extents(9)
    checksums = [compute_checksum((extent,)) for extent in more]
    longer = one.copy_with_appended(more[3:5], checksums[3:5])
    other = one.copy_with_appended(more[5:6], checksums[5:6])
    longest = longer.copy_with_appended(more[6:], checksums[6:])
    expected = [more[:3], more[:5], [*more[:3], more[5]], [*more[:5], *more[6:]]]
    for found, wanted in zip((one, longer, other, longest), expected, strict=True):
        assert list(found) == wanted
        assert found == tuple(wanted)
        assert found[1:-1] == tuple(wanted[1:-1])
        assert found.length_bytes == sum(extent.length_bytes for extent in wanted)
        assert found.select_range(0, found.length_bytes) == (0, tuple(wanted), True)


def test_a_part_has_the_extents_that_start_in_it():
    """Against a search through all of them, for every part."""
    whole = extents(6)
    starts = [sum(extent.length_bytes for extent in whole[:number]) for number in range(6)]
    stored, end = StoredExtents(whole), sum(extent.length_bytes for extent in whole)
    for start in range(0, end, 3):
        for until in range(start, end + 5, 4):
            wanted = [number for number, at in enumerate(starts) if start <= at < until]
            first = starts[wanted[0]] if wanted else start
            assert stored.select_range(start, until) == (first, tuple(whole[number] for number in wanted), True)


@pytest.mark.parametrize("damaged", [flip_bits(extents(6), 0.5), lose_write(extents(6), 3, 4)])
def test_damage_is_seen_in_its_part_alone(damaged):
    whole = tuple(extents(3))
    replica = Replica(1, 0, whole, compute_checksum(whole))
    more = extents(6)[3:]
    grown = replica.copy_with_appended(1, 0, more, [compute_checksum((extent,)) for extent in more])
    assert grown.sound
    hurt = grown.copy_with_damage(damaged)
    assert not hurt.sound
    sound = [hurt.extents.select_range(start, start + 1)[2] for start in (0, 10, 21, 33, 46, 60)]
    assert sound == [True, True, True, False, True, True]


def test_records_that_are_written_at_once_are_read_one_by_one():
    """Each is whole in one chunk, and a file of many records is one transfer for each chunk."""
    harness = CellHarness(disk="ssd-1tb", chunk_size="1MiB")
    records = [(60_000 + number, b"%d" % number) for number in range(100)]
    (_,) = harness.do(harness.client().write_records("/log", records))
    assert len(harness.chunks("/log")) == -(-100 // ((1 << 20) // 60_100))
    assert read(harness) == list(range(100))
    starts = [sum(size for size, _ in records[:number]) for number in range(100)]
    for first, last in ((0, 1), (16, 18), (50, 99)):
        part = read(harness, offset=starts[first], length=starts[last] - starts[first])
        assert part == list(range(first, last))
    assert harness.table("pangu.wrong_bytes") == []


def test_a_file_of_records_survives_a_server_that_dies_while_it_is_written():
    harness = CellHarness(disk="ssd-1tb")
    records = [(64 << 10, b"%d" % number) for number in range(2500)]

    def crash():
        (*_, chunk) = harness.chunks("/log")
        harness.machine(harness.core.context.locations.list_servers(chunk)[-1]).crash("a test")

    harness.at(harness.sim.now / SECOND + 0.2, crash)
    harness.do(harness.client().write_records("/log", records))
    assert read(harness) == list(range(2500))
    (written,) = [row for row in harness.table("pangu.operation") if row["op"] == "write"]
    assert written["retries"] > 0


@pytest.mark.slow
def test_records_of_a_log_that_grows_are_read_without_the_master(harness):
    """It is asked where the log is, once more when that has changed, and no more often."""
    writer, reader = harness.client(name="writer"), harness.client("r4/m1", name="reader")

    def story():
        log = yield from writer.create_log("/growing")
        for number in range(300):
            offset = yield from log.append(1 << 20, b"%d" % number)
            (record,) = yield from reader.read_records("/growing", offset, 1 << 20, cached=True)
            assert int(record.value) == number

    before = harness.kuafu.get_method(Locate).calls
    harness.do(story())
    assert harness.kuafu.get_method(Locate).calls - before <= 2 * len(harness.chunks("/growing"))
