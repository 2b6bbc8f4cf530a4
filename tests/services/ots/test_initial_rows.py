"""Rows that are there at the start: they cost no memory, and are read from the disks of Pangu's dataset."""

from bisect import bisect_left

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.services.ots.messages import Write
from feitian_sim.services.ots.partition.initial_rows import InitialRows
from tests.support.services.table_harness import TableHarness

ROW_BYTES = 100
KIB = 1 << 10


class Squares:
    """A table: the key of row n is 3 n."""

    count = 4000
    row_bytes = ROW_BYTES

    def key(self, number):
        """The key of a row."""
        return b"%06d" % (3 * number)

    def count_rows_before(self, key):
        """The number of rows before a key."""
        return bisect_left(range(self.count), key, key=self.key)

    def build_row(self, number):
        """A row."""
        return {"square": number * number}


ALL = [(Squares().key(number), Squares().build_row(number)) for number in range(Squares.count)]
MIDDLE = ALL[2000][0]


def harness_with(bounds=(b"",), **storage):
    """A cell whose dataset has the table."""
    harness = TableHarness(pangu={"dataset": {"bytes": "1MiB", "file_size": "64KiB"}}, cache="0B", **storage)
    cell = harness.cell.cell
    files = [(cell.dataset_path(number), cell.dataset_size_bytes(number)) for number in range(cell.dataset_paths())]
    harness.use(InitialRows([Squares()], bounds, files, block_bytes=KIB))
    return harness


def test_all_rows_are_there_and_no_others():
    served = harness_with().load()
    assert list(served.scan().rows) == ALL
    keys = [key for key, _ in ALL[1::500]]
    assert served.read(*keys) == tuple(row for _, row in ALL[1::500])
    assert served.read(b"000001", b"000000x", b"9", b"") == (None,) * 4
    assert list(served.scan(b"000100", b"000110").rows) == [row for row in ALL if b"000100" <= row[0] < b"000110"]


def test_a_row_is_a_read_of_one_block_from_a_disk():
    harness = harness_with()
    served = harness.load()
    for key, row in ALL[1::500]:
        assert served.read(key) == (row,)
    reads = [
        row["size_bytes"]
        for row in harness.cell.table("pangu.operation")
        if row["op"] == "read" and "initial" in row["path"]
    ]
    assert reads == [KIB] * len(ALL[1::500])


@pytest.mark.slow
def test_written_rows_hide_them_and_compactions_replace_their_files():
    harness = harness_with()
    served, model = harness.load(), dict(ALL)
    for first in range(0, 4000, 400):
        writes = [Write("update", key, (("more", "x" * 30),)) for key, _ in ALL[first : first + 400 : 2]]
        served.write_all(writes)
        for write in writes:
            model[write.key] = {**model[write.key], "more": "x" * 30}
    served.settle()
    assert list(served.scan().rows) == sorted(model.items())
    assert any(file.table < 0 and file.level for file in served.partition._tree.files)
    served.context.owner.kill()
    assert list(harness.load().scan().rows) == sorted(model.items())


def test_each_partition_has_its_own_and_splits_them():
    harness = harness_with(bounds=(b"", MIDDLE))
    first, second = harness.load(1, high=MIDDLE), harness.load(2, low=MIDDLE)
    assert [*first.scan().rows, *second.scan(MIDDLE).rows] == ALL
    cut = second.partition.middle()
    assert ALL[2900][0] < cut < ALL[3100][0]
    second.context.owner.kill()
    third = harness.load(3, low=MIDDLE, high=cut, parents=(second.context.folder,))
    third.settle()
    assert list(third.scan(MIDDLE).rows) == [row for row in ALL if MIDDLE <= row[0] < cut]


@pytest.mark.slow
def test_a_crash_while_the_files_are_taken_does_no_harm():
    for steps in range(0, 400, 40):
        harness = harness_with()
        crashed = harness.start()
        harness.steps(steps)
        crashed.context.owner.kill()
        assert len(harness.load().scan().rows) == len(ALL)


def test_a_dataset_that_is_too_small_is_rejected():
    with pytest.raises(ScenarioError, match=r"400000 bytes of initial rows, and pangu.dataset has too few files"):
        InitialRows([Squares()], (b"",), [("/a", 100 * KIB)], KIB)
