"""Hot chunks: temporary copies relieve the servers of a chunk that many read, as far as disks allow, and go again."""

from collections.abc import Generator
from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.chunkserver.hot_copies import ReadCounter
from tests.support.pangu.cell_harness import MIB, CellHarness

SIZE = 16 * MIB
HOT = {"copies": 3, "window": "2s", "above": 6, "idle": "20s", "rate": "400MB/s"}
#: One disk a machine, so that a copy more is a disk more; the network carries more than any disk gives.
SHAPE: dict[str, Any] = {
    "racks": 4,
    "per_rack": 6,
    "disks": 1,
    "disk": {"read_bandwidth": "150MB/s", "seek": "0s"},
    "replicas": 1,
    "placement": "random",
    "dataset": {"bytes": "16MiB", "file_size": "16MiB"},
}


def _harness(**pangu: Any) -> CellHarness:
    return CellHarness(**{**SHAPE, **pangu})


def _read_for(harness: CellHarness, readers: int, until_s: float) -> list[tuple[int, int]]:
    """So many clients read the chunk again and again; when each read ended, and its bytes."""
    path = harness.cell.dataset_path(0)
    ended: list[tuple[int, int]] = []
    names = [f"r{number % 4}/m{1 + number // 4 % 5}" for number in range(readers)]

    def reader(name: str, number: int) -> Generator[Any, Any]:
        client = harness.client(name, f"reader-{number}")
        # One after the other, lest all of them end at one instant.
        yield harness.sim.timeout(number * SECOND // 9)
        while harness.sim.now < until_s * SECOND:
            got = yield from client.read_file(path)
            ended.append((harness.sim.now, got))

    harness.do(*(reader(name, number) for number, name in enumerate(names)))
    return ended


def _bytes_per_s(ended: list[tuple[int, int]], first_s: float, last_s: float) -> float:
    return sum(got for at, got in ended if first_s * SECOND < at <= last_s * SECOND) / (last_s - first_s)


@pytest.mark.slow
def test_n_readers_of_one_replica_have_its_disk_and_of_r_copies_r_disks() -> None:
    """The closed form: n readers at once take n * size / (r * disk); with one replica r is 1, relieved 1 + copies."""
    disk = 150e6
    alone = _bytes_per_s(_read_for(_harness(), 24, 45), 15, 45)
    assert alone == pytest.approx(disk, rel=0.03)
    harness = _harness(hot=HOT)
    ended = _read_for(harness, 24, 45)
    assert len(harness.table("pangu.hot_copy_made")) == 3
    assert _bytes_per_s(ended, 15, 45) == pytest.approx(4 * disk, rel=0.05)
    # Each read from then on takes 24 * size / (4 * disk), as many readers share as many disks.
    took_s = [row["time_s"] - row["start_s"] for row in harness.table("pangu.operation") if row["start_s"] > 15]
    assert sum(took_s) / len(took_s) == pytest.approx(24 * SIZE / (4 * disk), rel=0.05)


@pytest.mark.slow
def test_copies_double_from_window_to_window_and_lie_in_other_racks() -> None:
    harness = _harness(hot={**HOT, "copies": 7})
    _read_for(harness, 40, 20)
    hot = harness.table("pangu.chunk_hot")
    by_window: dict[int, int] = {}
    for row in hot:
        by_window[int(row["time_s"] // 2)] = by_window.get(int(row["time_s"] // 2), 0) + 1
    assert sum(by_window.values()) == 7
    # Each server asks for help once a window; a copy that came within the window may do so too.
    there = 1
    for count in by_window.values():
        assert count <= 2 * there
        there += count
    racks = [str(row["target"]).partition("/")[0] for row in hot[:3]]
    holder = str(hot[0]["server"]).partition("/")[0]
    assert len({holder, *racks}) == 4


def test_a_chunk_that_few_read_gets_no_copy() -> None:
    harness = _harness(hot={**HOT, "above": 30})
    _read_for(harness, 2, 10)
    assert harness.table("pangu.chunk_hot") == []


@pytest.mark.slow
def test_copies_that_are_not_read_are_dropped_and_their_space_is_free() -> None:
    harness = _harness(hot=HOT)
    before = sum(machine.used_bytes for machine in harness.machines.machines)
    _read_for(harness, 24, 15)
    there = sum(machine.used_bytes for machine in harness.machines.machines)
    assert there == before + 3 * SIZE
    harness.run(80)
    assert len(harness.table("pangu.hot_copy_dropped")) == 3
    assert sum(machine.used_bytes for machine in harness.machines.machines) == before
    # And the master does not report them any more: a read finds the replica.
    (got,) = harness.do(harness.client().read_file(harness.cell.dataset_path(0)))
    assert got == SIZE


@pytest.mark.slow
def test_no_reader_loses_a_byte_when_a_server_with_a_copy_dies() -> None:
    """Readers continue elsewhere; a copy counts for nothing in repair, and dies with its process."""
    harness = _harness(hot=HOT)
    affected: list[str] = []

    def inject() -> None:
        name = str(harness.table("pangu.hot_copy_made")[0]["target"])
        affected.append(name)
        harness.machines.machine(name).crash("a test")

    harness.at(10, inject)
    ended = _read_for(harness, 24, 40)
    assert affected
    assert all(got == SIZE for _, got in ended)
    assert harness.table("pangu.repair") == []
    assert harness.machines.machine(affected[0]).used_bytes == 0


def test_reads_are_counted_over_windows() -> None:
    """A chunk is reported once in a window, at the read that makes it hot."""
    counter = ReadCounter(10, 3)
    reported = [counter.read(7, now) for now in (1, 2, 9, 9, 11, 12, 12, 13)]
    assert reported == [0, 0, 3, 0, 0, 0, 3, 0]
    assert counter.read(8, 13) == 0
    assert counter.is_hot(7, 15)
    assert counter.is_hot(7, 25), "it was in the window before"
    assert not counter.is_hot(8, 25)
    assert not counter.is_hot(7, 35)
