"""P13, random access files: reads and writes anywhere in blocks, by one client at a time."""

import random
from collections.abc import Iterable
from functools import partial
from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.client.block_chunk import BlockChunk
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from tests.support.pangu.cell_harness import MIB, CellHarness

KIB = 1 << 10
BLOCK = 4 * KIB
#: A cell that notices failures soon, and has chunks of 256 blocks.
QUICK: dict[str, Any] = {
    "chunk_size": "1MiB",
    "writer_lease": "20s",
    "heartbeat": {"every": "1s", "timeout": "5s", "scan": "1s"},
    "repair": {"delay": "0s", "retry_after": "1s"},
    "client": {"call_deadline": "2s"},
}


def rejected(harness: CellHarness, steps: Iterable[object], code: str) -> str:
    """Run steps that must be rejected with this code; the reason."""

    def tried():
        with pytest.raises(PanguRejected) as rejection:
            yield from steps
        return rejection.value

    (rejected_error,) = harness.do(tried())
    assert rejected_error.code == code, rejected_error
    return str(rejected_error)


def opened(harness: CellHarness, size_bytes: int = MIB, client: Any = None) -> Any:
    """A new random access file ``/v``."""
    (file,) = harness.do((client or harness.client()).create_blocks("/v", size_bytes))
    return file


def tables(harness: CellHarness, position: int = 0) -> dict[int, dict[int, bytes]]:
    """What the replicas of a chunk have on their disks: by server, the value of each block."""
    chunk = harness.chunks("/v")[position]
    found = {}
    for server in harness.holders(chunk):
        replica = harness.cell.local_replicas[server].store.get(chunk)
        found[server] = {place: block.extent.value for place, block in sorted(replica.blocks.items())}
    return found


def test_p13_reads_and_writes_anywhere_agree_with_a_plain_list():
    """Random reads, overwrites and flushes over the borders of chunks, beside a list that does the same."""
    harness = CellHarness(**QUICK)
    draw = random.Random(7)
    count = 3 * 256 - 100
    expected = [b""] * count
    file = opened(harness, count * BLOCK)

    def steps():
        for number in range(300):
            first = draw.choice((draw.randrange(count), 250 + draw.randrange(10)))
            length = min(draw.choice((1, 1, 2, 20)), count - first)
            match draw.choice(("read", "write", "write", "flush")):
                case "read":
                    found = yield from file.read(first * BLOCK, length * BLOCK)
                    assert list(found) == expected[first : first + length]
                case "write":
                    values = [f"{number}.{part}".encode() for part in range(length)]
                    yield from file.write(first * BLOCK, length * BLOCK, values)
                    expected[first : first + length] = values
                case "flush":
                    yield from file.flush()
        yield from file.close()

    harness.do(steps())
    for position in range(3):
        own = expected[position * 256 : (position + 1) * 256]
        written = {place: value for place, value in enumerate(own) if value}
        replicas = tables(harness, position)
        assert len(replicas) == 3
        assert all(table == written for table in replicas.values())


def test_p13_several_operations_of_a_client_may_flush_at_once():
    harness = CellHarness()
    file = opened(harness)
    harness.do(file.write(0, 2 * BLOCK, (b"a", b"b")))
    harness.do(file.flush(), file.flush(), file.write(0, BLOCK, (b"c",)))
    harness.do(file.flush())
    assert [blocks[0] for blocks in tables(harness).values()] == [b"c"] * 3


def test_p13_a_whole_file_is_written_and_read_at_once():
    harness = CellHarness()
    (file,) = harness.do(harness.client().create_blocks("/v", 130 * MIB, 64 * KIB))
    values = [str(place).encode() for place in range(130 * MIB // (64 * KIB))]
    harness.do(file.write(0, 130 * MIB, values))
    assert harness.do(file.read()) == [tuple(values)]


def test_p13_one_client_has_the_file_and_the_next_one_fences_it():
    harness = CellHarness(**QUICK)
    one, two = harness.client(), harness.client("r1/m0")
    file = opened(harness, client=one)
    harness.do(file.write(0, BLOCK, [b"one"]))
    assert "written by client@r0/m1" in rejected(harness, two.open_blocks("/v"), "busy")
    # It keeps the file for as long as it uses it.
    for _ in range(10):
        harness.run(harness.sim.now / SECOND + 8)
        harness.do(file.write(BLOCK, BLOCK, [b"still"]))
    rejected(harness, two.open_blocks("/v"), "busy")
    harness.run(harness.sim.now / SECOND + 21)
    (other,) = harness.do(two.open_blocks("/v"))
    assert harness.do(other.read(0, 3 * BLOCK)) == [(b"one", b"still", b"")]
    rejected(harness, file.write(0, BLOCK, [b"late"]), "fenced")
    rejected(harness, file.read(0, BLOCK), "fenced")
    harness.do(other.close())
    rejected(harness, other.read(0, BLOCK), "fenced")
    (again,) = harness.do(one.open_blocks("/v"))
    assert harness.do(again.read(0, 2 * BLOCK)) == [(b"one", b"still")]


def test_p13_what_does_not_fit_says_why():
    harness = CellHarness(**QUICK)
    client = harness.client()
    assert "do not divide" in rejected(harness, client.create_blocks("/v", MIB, 3000), "unaligned")
    assert "do not divide" in rejected(harness, client.create_blocks("/v", MIB + 1), "unaligned")
    assert "the disks are full" in rejected(harness, client.create_blocks("/v", 1 << 50), "full")
    file = opened(harness, client=client)
    assert "not whole blocks" in rejected(harness, file.write(10, BLOCK), "unaligned")
    assert "not whole blocks" in rejected(harness, file.read(0, 100), "unaligned")
    assert "has 1048576 bytes" in rejected(harness, file.write(MIB - BLOCK, 2 * BLOCK), "beyond-end")
    assert "2 values for 1 blocks" in rejected(harness, file.write(0, BLOCK, [b"a", b"b"]), "unaligned")
    for steps in (client.append("/v", 10), client.read_file("/v"), client.truncate("/v", 0), client.snapshot("/v", "/w")):
        assert "is a random access file" in rejected(harness, steps, "kind")
    harness.do(client.create("/f"))
    assert "is no random access file" in rejected(harness, client.open_blocks("/f"), "kind")
    rejected(harness, client.open_blocks("/nothing"), "no-node")


def test_p13_a_write_to_full_disks_says_so():
    harness = CellHarness(**QUICK | {"client": {"call_deadline": "2s", "deadline": "20s"}}, seed=4)
    file = opened(harness, client=harness.client("r0/m0"))
    harness.do(file.write(0, BLOCK))
    disks = [disk for server in harness.holders(harness.chunks("/v")[0]) for disk in harness.machine(server).disks]
    assert harness.cell.masters.active.disk not in disks
    for disk in disks:
        # Other data, from outside the platform.
        disk.trouble.occupied_bytes = disk.free_bytes

    def tried():
        with pytest.raises(PanguError, match="has 0 bytes left"):
            yield from file.write(0, BLOCK)

    harness.do(tried())
    for disk in disks:
        disk.trouble.occupied_bytes = 0
    harness.do(file.write(0, BLOCK, [b"later"]))
    assert harness.do(file.read(0, BLOCK)) == [(b"later",)]


def test_p13_a_replica_that_fails_is_left_out_and_replaced_while_the_client_writes():
    harness = CellHarness(**QUICK)
    file = opened(harness, client=harness.client("r4/m1"))
    (chunk,) = harness.chunks("/v")
    victim = next(server for server in harness.holders(chunk) if harness.machine(server).name != "r4/m1")
    expected: dict[int, bytes] = {}
    longest = 0

    def steps():
        nonlocal longest
        for number in range(600):
            started_ns = harness.sim.now
            place = number * 7 % 256
            expected[place] = str(number).encode()
            yield from file.write(place * BLOCK, BLOCK, [expected[place]])
            longest = max(longest, harness.sim.now - started_ns)
            yield harness.sim.timeout(SECOND // 20)
        yield from file.flush()

    harness.at(harness.sim.now / SECOND + 3, harness.machine(victim).crash, "a test")
    harness.do(steps())
    # slow_after, and then a round of the master.
    assert longest < 1.5 * SECOND
    replicas = tables(harness)
    assert victim not in replicas
    assert len(replicas) == 3
    assert all(table == dict(sorted(expected.items())) for table in replicas.values())


@pytest.mark.parametrize("is_written_before", [False, True], ids=["created", "written"])
def test_p13_a_replica_is_not_replaced_on_the_silent_server_that_was_left_out(is_written_before: bool):
    """The master declares the server dead only after 15 minutes, and would repeat a failed copy after 30 s."""
    harness = CellHarness(
        racks=4, per_rack=1, dataset=None, chunk_size="1MiB", placement="random", repair={"delay": "0s"}
    )
    master = harness.cell.masters.machine
    client = harness.client(master.name)
    paths = [f"/v{number}" for number in range(8)]
    creations = [client.create_blocks(path, MIB) for path in paths]
    files = harness.do(*creations) if is_written_before else []
    victim = next(machine for machine in harness.machines.machines if machine is not master)
    victim.crash("a test")
    harness.do(*([file.write(0, BLOCK) for file in files] if is_written_before else creations))
    harness.run(harness.sim.now / SECOND + 15)
    assert harness.table("pangu.repair")
    assert not harness.table("pangu.repair_failed")
    for path in paths:
        (chunk,) = harness.chunks(path)
        assert sum(harness.machine(server).up for server in harness.holders(chunk)) == 3


def test_p13_a_replica_that_restarts_gets_again_what_it_has_forgotten():
    harness = CellHarness(**QUICK)
    file = opened(harness, client=harness.client("r4/m1"))
    (chunk,) = harness.chunks("/v")
    holders = harness.holders(chunk)
    victim = next(server for server in holders if harness.machine(server).name != "r4/m1")
    harness.do(file.write(0, 2 * BLOCK, [b"flushed", b"flushed"]), within_s=10)
    harness.do(file.flush())
    harness.do(file.write(0, BLOCK, [b"not yet"]))
    harness.machine(victim).crash("a test")
    harness.machine(victim).restart()
    harness.run(harness.sim.now / SECOND + 3)
    assert tables(harness)[victim] == {0: b"flushed", 1: b"flushed"}
    harness.do(file.write(BLOCK, BLOCK, [b"later"]))
    harness.do(file.flush())
    assert tables(harness) == {server: {0: b"not yet", 1: b"later"} for server in holders}


def test_p13_a_new_file_keeps_the_replicas_that_are_reported_before_all_are_made():
    """The master waits for a server that is down, and meanwhile the others report what they have made."""
    harness = CellHarness(**QUICK, racks=4, per_rack=1, report_every="500ms")
    harness.run(1)
    harness.machines.machine("r3/m0").crash("a test")
    client = harness.client("r0/m0")
    for number in range(4):
        (file,) = harness.do(client.create_blocks(f"/{number}", MIB))
        harness.do(file.write(0, BLOCK, [b"there"]), within_s=5)
        harness.do(file.flush())
        assert harness.do(file.read(0, BLOCK)) == [(b"there",)]
    harness.run(harness.sim.now / SECOND + 20)
    assert [len(harness.holders(chunk)) for number in range(4) for chunk in harness.chunks(f"/{number}")] == [3] * 4


def test_p13_a_replica_leaves_a_drained_server_while_the_client_writes():
    harness = CellHarness(**QUICK)
    file = opened(harness, client=harness.client("r4/m1"))
    (chunk,) = harness.chunks("/v")
    leaving = harness.holders(chunk)[0]

    def steps():
        for number in range(400):
            yield from file.write(number % 256 * BLOCK, BLOCK, [str(number).encode()])
            yield harness.sim.timeout(SECOND // 10)
        yield from file.flush()

    harness.order(harness.sim.now / SECOND + 1, harness.machine(leaving).name, "drain")
    harness.do(steps())
    assert [row["server"] for row in harness.table("pangu.drained")] == [harness.machine(leaving).name]
    replicas = tables(harness)
    assert leaving not in replicas
    assert len(replicas) == 3
    assert all(
        table[place] == str(place + 256 * (place < 144)).encode() for table in replicas.values() for place in table
    )


@pytest.mark.parametrize(("written", "preloaded", "copied"), [(0, 0, 0), (3, 0, 3), (3, 10, 10)])
@pytest.mark.parametrize("kind", ["pangu.repair", "pangu.move"])
def test_p13_a_copy_of_a_sparse_chunk_reports_the_bytes_transferred(kind: str, written: int, preloaded: int, copied: int):
    """Blocks that were never written are not sent, so they do not count, although the replica reserves their space."""
    harness = CellHarness(**QUICK)
    file = opened(harness, client=harness.client("r4/m1"))
    if preloaded:
        harness.do(file.preload(0, preloaded * BLOCK))
    if written:
        harness.do(file.write(0, written * BLOCK, [b"data"] * written))
        harness.do(file.flush())
    holders = map(harness.machine, harness.holders(harness.chunks("/v")[0]))
    leaving = next(machine for machine in holders if machine is not harness.cell.masters.machine)
    if kind == "pangu.repair":
        leaving.crash("a test")
    else:
        harness.order(harness.sim.now / SECOND + 1, leaving.name, "drain")
    harness.run(harness.sim.now / SECOND + 20)
    assert [row["size_bytes"] for row in harness.table(kind)] == [copied * BLOCK]


def test_p13_a_power_failure_leaves_each_block_as_it_was_before_a_write_or_after_it():
    """All replicas lose power while writes are in the caches of their disks, which tear what they had not finished."""
    harness = CellHarness(**QUICK, seed=4)
    count = 60
    file = opened(harness, client=harness.client("r0/m0"))
    harness.do(file.write(0, count * BLOCK, [f"old {place}".encode() for place in range(count)]))
    harness.do(file.flush())
    harness.do(*(file.write(place * BLOCK, BLOCK, [f"new {place}".encode()]) for place in range(count)))
    machines = [harness.machine(server) for server in harness.holders(harness.chunks("/v")[0])]
    assert harness.cell.masters.machine not in machines, "another seed is needed: the test's election is not repeated"
    for machine in machines:
        for disk in machine.disks:
            disk.trouble.tear_with(partial(harness.sim.stream, "test.tear", disk.name))
        machine.crash("a test")
        machine.restart()
    # The client that had the file is never seen again.
    harness.run(harness.sim.now / SECOND + 21)
    (after,) = harness.do(harness.client("r4/m1").open_blocks("/v"))
    (values,) = harness.do(after.read(0, count * BLOCK))
    kept = [value == f"new {place}".encode() for place, value in enumerate(values)]
    lost = [value == f"old {place}".encode() for place, value in enumerate(values)]
    assert all(one or other for one, other in zip(kept, lost, strict=True))
    assert any(kept)
    assert any(lost)
    # Whatever it is, all replicas have the same from now on.
    assert len(tables(harness)) == 3
    assert all(list(table.values()) == list(values) for table in tables(harness).values())


def test_p13_each_block_has_a_checksum_of_its_own():
    harness = CellHarness(**QUICK)
    file = opened(harness)
    harness.do(file.write(0, 10 * BLOCK, [str(place).encode() for place in range(10)]))
    harness.do(file.flush())
    (chunk,) = harness.chunks("/v")
    server = harness.holders(chunk)[0]
    replicas = harness.cell.local_replicas[server]
    replica = replicas.store.get(chunk)
    disk = replicas.machine.disks[replica.disk]
    assert disk.rot(0.55) == f"chunk {chunk}"
    damaged = [place for place, block in replica.blocks.items() if not block.is_sound]
    assert damaged == [5]
    # Readers on all machines get the right value, and the damaged replica is replaced.
    for _ in range(10):
        assert harness.do(file.read(0, 10 * BLOCK)) == [tuple(str(place).encode() for place in range(10))]
    harness.settle(1)
    assert [row["server"] for row in harness.table("pangu.corruption_found")] == [harness.machine(server).name]
    assert len(harness.holders(chunk)) == 3
    assert all(len(table) == 10 for table in tables(harness).values())


def test_p13_latencies_are_those_of_the_disk_and_the_network():
    """Against closed forms: a write waits for no disk, a flush for a sync, and a read for one move of the head."""
    harness = CellHarness(disk="hdd-constant", **QUICK)
    file = opened(harness)
    disk = harness.machine(0).disks[0].config

    def timed(steps):
        started_ns = harness.sim.now
        yield from steps
        return harness.sim.now - started_ns

    # The first access compares the replicas.
    harness.do(file.read(0, BLOCK))
    (zeros_ns,) = harness.do(timed(file.read(BLOCK, BLOCK)))
    (write_ns,) = harness.do(timed(file.write(0, BLOCK, [b"a"])))
    (flush_ns,) = harness.do(timed(file.flush()))
    (read_ns,) = harness.do(timed(file.read(0, BLOCK)))
    assert max(zeros_ns, write_ns) < SECOND // 2000
    moved_ns = BLOCK * 8 * SECOND // disk.read_bandwidth
    assert read_ns - zeros_ns == pytest.approx(disk.seek + moved_ns, rel=0.01)
    synced_ns = disk.seek + (BLOCK + 272) * 8 * SECOND // disk.write_bandwidth + disk.sync_latency
    assert flush_ns - write_ns == pytest.approx(synced_ns, rel=0.01)


def test_p13_a_client_that_reached_only_its_local_replica_continues_after_the_partition():
    harness = CellHarness(**{**QUICK, "heartbeat": {"every": "1s", "timeout": "1h"}})
    harness.do(opened(harness).close())
    local = harness.machine(harness.holders(harness.chunks("/v")[0])[-1])
    (file,) = harness.do(harness.client(local.name, "local").open_blocks("/v"))
    harness.do(file.write(0, BLOCK, [b"a"]))
    network = harness.machines.network
    cut = network.partition([[local], [other for other in harness.machines.machines if other is not local]])
    harness.sim.call_later(4 * SECOND, network.heal, cut)
    harness.do(file.write(0, BLOCK, [b"b"]))
    harness.do(file.flush())
    assert list(tables(harness).values()) == [{0: b"b"}] * 3


def test_p13_a_client_backs_off_while_its_replicas_cannot_be_compared(monkeypatch):
    harness = CellHarness(**QUICK)
    harness.do(opened(harness).close())
    (file,) = harness.do(harness.client(name="next").open_blocks("/v"))
    until_ns, failures = harness.sim.now + 3 * SECOND, BlockChunk._find_failures
    monkeypatch.setattr(
        BlockChunk,
        "_find_failures",
        lambda chunk, replies, kind: tuple(replies) if harness.sim.now < until_ns else failures(chunk, replies, kind),
    )
    harness.do(file.read(0, BLOCK))
    assert harness.core.context.state.chunks.versions[harness.chunks("/v")[0]] < 20
