"""The storage engine against a dict: what has committed is there, also after a crash; nothing else is."""

import random
from typing import Any

import pytest

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.services.rds.config import StorageConfig
from feitian_sim.services.rds.engine.disk import Disk, DiskClosed
from feitian_sim.services.rds.engine.redo import BatchReader, Redo, encode_batch
from feitian_sim.services.rds.engine.storage import Storage
from feitian_sim.services.rds.engine.tables import Table
from tests.support.fake_disk import FakeBlockFile


class Numbers:
    """Rows 0, 1, 2, ... with their squares."""

    def __init__(self, count: int) -> None:
        self.count = count

    def key(self, number: int) -> tuple[int, ...]:
        return (number,)

    def build_row(self, key: tuple[int, ...]) -> dict[str, int]:
        return {"v": key[0] ** 2}


class StorageHarness:
    """One member's storage on disks that survive a crash of it."""

    def __init__(self, count: int = 0, row_bytes: int = 400, **config: Any) -> None:
        self.sim = Simulation(seed=1)
        self.tables = [Table("a", row_bytes, Numbers(count)), Table("b", row_bytes)]
        self.config = StorageConfig.model_validate({"buffer": "1MiB", "log": "1MiB", **config})
        self.file = FakeBlockFile(self.sim)
        self.boot()

    def boot(self) -> int:
        """Begin from the disk; the number of records replayed."""
        self.owner = self.sim.owner("server")
        disk = Disk(self.sim, self.file)  # type: ignore[arg-type]
        self.storage = Storage(
            self.sim, self.owner, disk, disk, self.tables, self.config, lambda steps: self.owner.process(steps)
        )
        return self.do(self.storage.open())

    def do(self, steps: Any) -> Any:
        process = self.sim.process(steps)
        self.sim.run(until=process)
        return process.value

    def commit(self, writes: dict[Any, Any]) -> None:
        """Commit and wait until it is durable."""
        record = self.do(self.storage.commit(writes, 1))
        self.do(self.storage.log.await_durable(record.lsn))

    def rows(self, table: str = "a") -> dict[Any, Any]:
        found: dict[Any, Any] = {}
        low: tuple[Any, ...] = ()
        while True:
            part = self.do(self.storage.run_fetching_pages(lambda low=low: self.storage.scan(table, low, (), 500)))
            found.update(part)
            if len(part) < 500:
                return found
            low = (*part[-1][0], 0)


def test_rows_of_the_start_are_there_without_being_written():
    harness = StorageHarness(5000)
    assert harness.rows() == {(key,): {"v": key * key} for key in range(5000)}
    assert list(harness.file.blocks) == [1], "only the header of the first boot is written"


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(2))
def test_committed_transactions_survive_crashes_and_others_leave_nothing(seed):
    """Random transactions, checkpoints and crashes beside a dict. What was not flushed is lost, or torn, at random."""
    draw = random.Random(seed)
    harness = StorageHarness(300, log="64KiB" if seed % 2 else "1MiB")
    model = harness.rows()
    for number in range(400):
        writes: dict[Any, Any] = {}
        for _ in range(draw.randint(1, 5)):
            key = (draw.randrange(600),) if draw.random() < 0.7 else (600 + number,)
            writes["a", key] = None if draw.random() < 0.4 else {"v": number}
        match draw.choice(("commit", "commit", "commit", "commit", "commit", "lose", "checkpoint")):
            case "commit":
                harness.commit(writes)
                model.update({key: row for (_, key), row in writes.items()})
                model = {key: row for key, row in model.items() if row is not None}
            case "checkpoint":
                harness.do(harness.storage.checkpoint())
            case "lose":
                # Either all of the last one is there or nothing.
                after = {**model, **{key: row for (_, key), row in writes.items()}}
                after = {key: row for key, row in after.items() if row is not None}
                harness.do(harness.storage.commit(writes, 1))
                harness.sim.run_until(harness.sim.now + draw.randrange(1, 400_000))
                harness.owner.kill()
                harness.file.crash(draw)
                harness.boot()
                found = harness.rows()
                assert found in (model, after)
                model = found
    assert harness.rows() == model


def test_recovery_reads_only_what_came_after_the_checkpoint():
    harness = StorageHarness()
    for number in range(50):
        harness.commit({("b", (number,)): {"v": number}})
    harness.do(harness.storage.checkpoint())
    for number in range(7):
        harness.commit({("b", (number,)): {"v": -number}})
    harness.owner.kill()
    harness.file.crash()
    assert harness.boot() == 7
    assert harness.rows("b") == {(key,): {"v": -key if key < 7 else key} for key in range(50)}


def test_a_small_buffer_gives_the_same_rows_and_writes_pages_only_after_their_redo():
    """2,000 pages through a buffer of 256: dirty pages are written and read again."""
    harness = StorageHarness(20_000)
    draw = random.Random(5)
    expected = {}
    for number in range(600):
        key = (draw.randrange(20_000),)
        harness.commit({("a", key): {"v": -number}})
        expected[key] = {"v": -number}
    assert harness.storage.pool.written > 100
    for key, row in expected.items():
        assert harness.do(harness.storage.run_fetching_pages(lambda key=key: harness.storage.find("a", key))) == row


def test_the_log_is_written_in_a_circle_and_never_over_what_recovery_needs():
    harness = StorageHarness(log="64KiB")
    for number in range(500):
        harness.commit({("b", (number % 40,)): {"v": number}})
    assert harness.storage.log.end[0] > 5 * 16
    harness.owner.kill()
    harness.file.crash()
    assert harness.boot() < 32
    assert harness.rows("b") == {(key,): {"v": 480 + key if key < 20 else 440 + key} for key in range(40)}


def test_commits_at_one_time_share_a_flush_unless_each_has_its_own():
    flushes = {}
    for groups in (True, False):
        harness = StorageHarness(group_commit=groups)
        before = harness.storage.log.flushes
        for number in range(20):
            harness.sim.process(harness.storage.commit({("b", (number,)): {"v": 1}}, 1))
        harness.sim.run_until(harness.sim.now + SECOND)
        assert harness.storage.log.durable_lsn == 20
        flushes[groups] = harness.storage.log.flushes - before
    assert flushes == {True: 2, False: 20}


def test_a_closed_disk_lets_operations_end_and_takes_no_more():
    harness = StorageHarness()
    disk = Disk(harness.sim, harness.file)
    writing = harness.sim.process(disk.write(0, 4096, (b"x",)))
    harness.sim.run_until(harness.sim.now + 1)
    harness.do(disk.close())
    assert writing.processed
    with pytest.raises(DiskClosed):
        harness.do(disk.flush())


def test_blocks_that_an_earlier_life_has_left_behind_the_end_are_not_read():
    """A batch of three blocks was torn in its first. A shorter one is written in its place."""
    old, _ = encode_batch([Redo(1, 1, 0, 10_000, (), 0)], 0, 0)
    new, _ = encode_batch([Redo(1, 2, 0, 100, (), 0)], 0, 0)
    reader = BatchReader(0, 0)
    assert [record.epoch for record in reader.take(new[0])] == [2]
    assert reader.take(old[1]) == []
    assert reader.is_over
    assert reader.position == 1


def test_recovery_lists_each_epoch_once_if_a_checkpoint_overlapped_a_new_epoch():
    harness = StorageHarness()
    harness.commit({("a", (1,)): {"v": 1}})
    # The checkpoint starts after record 1. Its header is written after records 2 and 3.
    place = harness.storage.log.place_of(1)
    harness.commit({("a", (2,)): {"v": 2}})
    harness.do(harness.storage.commit({("a", (3,)): {"v": 3}}, 2))
    harness.do(harness.storage.pool.write_dirty())
    harness.do(harness.storage._write_header(place))
    harness.owner.kill()
    assert harness.boot() == 2
    assert harness.storage.log.epochs == [(1, 1), (2, 3)]


def test_rows_below_the_first_key_of_the_root_survive_splits():
    harness = StorageHarness(row_bytes=1200)
    for key in range(20, 0, -1):
        harness.commit({("b", (key,)): {"v": key}})
    found = [
        harness.do(harness.storage.run_fetching_pages(lambda key=key: harness.storage.find("b", (key,))))
        for key in range(1, 21)
    ]
    assert found == [{"v": key} for key in range(1, 21)]
    assert list(harness.rows("b")) == [(key,) for key in range(1, 21)]


@pytest.mark.parametrize("slow_call", ["write", "read"])
def test_no_former_page_replaces_a_copied_one(slow_call, monkeypatch):
    """The first write of a checkpoint, or the read of a page, takes a second. Meanwhile all pages are copied."""
    primary = StorageHarness(300)
    primary.commit({("a", (key,)): {"v": 1} for key in range(0, 300, 30)})
    images = primary.do(primary.storage.pool.read_images(0, primary.storage.end_page))
    standby = StorageHarness(300)
    standby.commit({("a", (key,)): {"v": 2} for key in range(0, 150, 30)})
    sim = standby.sim
    storage = standby.storage
    call = getattr(Disk, slow_call)

    def call_slowly(disk: Disk, *arguments: Any) -> Any:
        monkeypatch.setattr(Disk, slow_call, call)
        result = yield from call(disk, *arguments)
        yield sim.timeout(SECOND)
        return result

    monkeypatch.setattr(Disk, slow_call, call_slowly)
    sim.process(
        storage.checkpoint() if slow_call == "write" else storage.run_fetching_pages(lambda: storage.find("a", (270,)))
    )
    sim.run(until=sim.now + SECOND // 2)
    standby.do(storage.start_copy())
    standby.do(storage.pool.install(0, images))
    standby.do(storage.end_copy(1, [(1, 1)], primary.storage.end_page, 1))
    sim.run(until=sim.now + SECOND)
    assert standby.rows() == primary.rows()
