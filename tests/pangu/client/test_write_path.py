"""Coding on write and degraded writes in the explicit model, checked by what the disks hold."""

from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.pangu.placement import POLICIES
from tests.support.pangu.cell_harness import MIB, CellHarness


def striped(racks: int = 8, per_rack: int = 1, **pangu: Any) -> CellHarness:
    settings = {"redundancy": "rs-4-2", "coding": {"on_write": True}, "chunk_size": "4MiB", **pangu}
    return CellHarness(racks=racks, per_rack=per_rack, **settings)


def stored_bytes(harness: CellHarness) -> int:
    held = harness.cell.local_replicas.values()
    return sum(int(replicas.store.list_holdings()[2].sum()) for replicas in held if replicas.machine.up)


def crash_holders(harness: CellHarness, chunks: list[int]) -> None:
    for server in [harness.holders(chunk)[0] for chunk in chunks]:
        harness.machine(server).crash("a test")


def far_client(harness: CellHarness) -> Any:
    return harness.cell.client(harness.machines.client_machines[0], "far")


@pytest.mark.parametrize("size_bytes", [2, 1000, 16 * MIB, 20 * MIB + 1])
def test_a_file_takes_the_space_of_its_code_survives_two_losses_and_is_freed(size_bytes: int):
    harness = striped(racks=9, masters=5)
    client = far_client(harness)
    harness.do(client.write_file("/a", size_bytes))
    assert stored_bytes(harness) == size_bytes + 2 * -(-size_bytes // 4)
    crash_holders(harness, harness.chunks("/a")[:4:3])
    assert harness.do(client.read_file("/a")) == [size_bytes]
    harness.settle()
    assert stored_bytes(harness) == size_bytes + 2 * -(-size_bytes // 4)
    assert harness.do(client.read_file("/a", 1, size_bytes - 1)) == [size_bytes - 1]
    harness.do(client.delete("/a"))
    assert stored_bytes(harness) == 0
    assert not harness.table("pangu.wrong_bytes")


def test_a_preloaded_file_of_fewer_bytes_than_pieces_is_decoded_and_rebuilt():
    harness = striped(masters=5, dataset={"bytes": "2B", "file_size": "2B"})
    crash_holders(harness, [0, 3])
    assert harness.do(far_client(harness).read_file(harness.cell.dataset_path(0))) == [2]
    harness.settle()
    assert len(harness.table("pangu.piece_rebuilt")) == 2
    assert not harness.table("pangu.wrong_bytes")


@pytest.mark.parametrize("lost", [0, 2])
def test_records_that_span_pieces_are_read_whole(lost: int):
    harness, sizes = striped(masters=5), [10, 3000, 7, 500, 483]
    client, starts = far_client(harness), [sum(sizes[:number]) for number in range(len(sizes))]
    records = [(size, bytes([number])) for number, size in enumerate(sizes)]
    harness.do(client.write_records("/a", records))
    crash_holders(harness, harness.chunks("/a")[1 : 1 + lost])
    for offset, length in [(0, None), (0, 11), (10, 1), (11, 3000), (1000, 2000), (3017, 983)]:
        (read,) = harness.do(client.read_records("/a", offset, length))
        expected = [
            record for record, start in zip(records, starts, strict=True) if 0 <= start - offset < (length or 4000)
        ]
        assert [(extent.length_bytes, extent.value) for extent in read] == expected


@pytest.mark.parametrize("lost", [0, 2])
def test_a_stripe_is_read_in_parallel_and_once(lost: int):
    """One after another, four pieces take four times as long as one. Decoding each by itself would read ten."""
    harness = striped(masters=5, chunk_size="16MiB", dataset={"bytes": "64MiB", "file_size": "64MiB"})
    client, path = far_client(harness), harness.cell.dataset_path(0)
    crash_holders(harness, [1, 2][:lost])
    harness.run(60)
    harness.do(client.stat(path))
    harness.do(client.read_file(path, 0, 16 * MIB))
    harness.do(client.read_file(path))
    piece_s, stripe_s = (row["time_s"] - row["start_s"] for row in harness.table("pangu.operation"))
    assert stripe_s < 1.5 * piece_s


def test_a_piece_of_a_server_that_fails_goes_to_another():
    harness = striped(chunk_size="64MiB")
    writes = harness.core._stripe_writes
    harness.at(0.2, lambda: harness.machine(next(iter(writes._open.values())).servers[0]).crash("a test"))
    harness.do(far_client(harness).write_file("/a", 256 * MIB))
    assert harness.chunks("/a") == [0, 1, 2, 3]
    assert stored_bytes(harness) == 384 * MIB
    assert not harness.table("pangu.repair")


def test_the_stripe_of_a_dead_client_is_collected():
    harness = striped(chunk_size="64MiB", client={"deadline": "1m"})
    owner = harness.sim.owner("writer")
    owner.process(
        harness.cell.client_of(owner, harness.machines.client_machines[0], "doomed").write_file("/a", 256 * MIB)
    )
    harness.at(0.2, owner.kill)
    harness.run(30)
    assert stored_bytes(harness)
    harness.run(70)
    assert (stored_bytes(harness), harness.chunks("/a")) == (0, [])


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["pangu", "crush", "cell", "copyset", "random"])
@pytest.mark.parametrize(("redundancy", "width"), [("rs-4-2", 6), ("replicas-3", 3)])
def test_a_write_without_a_spare_server_is_degraded_and_completed_later(policy: str, redundancy: str, width: int):
    assert policy in POLICIES
    harness = striped(width, redundancy=redundancy, min_pieces=width - 1, placement=policy)
    piece_bytes, down = MIB * (4 if width == 3 else 1), harness.machine(width - 1)
    down.crash("a test")
    harness.run(12)
    harness.do(far_client(harness).write_file("/a", 4 * MIB), within_s=2)
    assert stored_bytes(harness) == (width - 1) * piece_bytes
    down.restart()
    harness.settle(30)
    assert stored_bytes(harness) == width * piece_bytes


def test_a_write_fails_below_the_minimum():
    harness = striped(6, min_pieces=5)
    for server in (4, 5):
        harness.machine(server).crash("a test")
    with pytest.raises(PanguError):
        harness.do(far_client(harness).write_file("/a", MIB, until_ns=100 * SECOND))


@pytest.mark.parametrize(("replicas", "minimum"), [(3, 2), (2, 1)])
def test_degraded_appends_are_completed_after_their_writer_stops(replicas: int, minimum: int):
    harness = CellHarness(racks=3, per_rack=1, replicas=replicas, min_pieces=minimum)
    client = far_client(harness)
    harness.do(client.create("/a"))
    harness.do(client.append("/a", 100))
    down = harness.machine(harness.holders(0)[-1])
    down.crash("a test")
    harness.do(client.append("/a", 100), within_s=100)
    down.restart()
    harness.settle(30)
    assert all(len(harness.holders(chunk)) == replicas for chunk in harness.chunks("/a"))
    assert harness.do(client.read_file("/a")) == [200]
