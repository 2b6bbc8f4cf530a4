"""The storage of a partition against a dict: whatever was written is read, from memory or files, also after a crash."""

import random
from dataclasses import replace

import pytest

from feitian_sim.fuxi.service.messages import Request
from feitian_sim.kernel import SECOND
from feitian_sim.services.ots.messages import (
    CONDITION_FAILED,
    ELSEWHERE,
    Condition,
    ReadRows,
    RowsRead,
    ScanRows,
    Write,
    WriteRows,
)
from feitian_sim.services.ots.rows import Blob
from tests.support.services.table_harness import TableHarness


@pytest.fixture
def harness():
    """A cell for partitions with small memtables and files."""
    return TableHarness()


def key_of(number):
    """A key that sorts as its number."""
    return b"%05d" % number


def put(number, **cells):
    """A write that replaces a row."""
    return Write("put", key_of(number), tuple(cells.items()))


def random_write(draw, keys):
    """Any write to any of the keys."""
    key, kind = key_of(draw.randrange(keys)), draw.choice(["put", "update", "update", "delete"])
    cells = tuple(
        (name, draw.choice([draw.randrange(100), "x" * draw.randrange(40)])) for name in "abc"[: draw.randint(0, 3)]
    )
    if kind == "delete":
        return Write(kind, key)
    return Write(kind, key, cells, tuple(draw.sample("abcd", draw.randint(0, 2))) if kind == "update" else ())


def apply(model, write):
    """What a write does to a dict of rows."""
    if write.kind == "delete":
        model.pop(write.key, None)
        return
    row = dict(model.get(write.key, {})) if write.kind == "update" else {}
    for name in write.drop:
        row.pop(name, None)
    model[write.key] = row | dict(write.cells)


@pytest.mark.slow
@pytest.mark.parametrize("compaction", ["levelled", "tiered"])
def test_reads_and_scans_are_those_of_a_dict(compaction):
    options = {"level1": "16KiB", "factor": 4} if compaction == "levelled" else {"smallest": "8KiB"}
    harness = TableHarness(compaction={"kind": compaction, **options})
    draw, model = random.Random(1), {}
    served = harness.load()
    for round_ in range(12):
        writes = [random_write(draw, 2000) for _ in range(400)]
        served.write_all(writes)
        for write in writes:
            apply(model, write)
        keys = [key_of(draw.randrange(2000)) for _ in range(60)]
        assert served.read(*keys) == tuple(model.get(key) for key in keys)
        low, high = sorted((key_of(draw.randrange(2000)), key_of(draw.randrange(2000))))
        found = served.scan(low, high)
        assert list(found.rows) == sorted((key, row) for key, row in model.items() if low <= key < high)
        if round_ % 4 == 3:
            served.context.owner.kill()
            served = harness.load()
    served.settle()
    assert list(served.scan().rows) == sorted(model.items())
    assert len(harness.cell.table("ots.flush")) > 5
    assert harness.cell.table("ots.compaction")


# Conditions


def when(write, **condition):
    """A write with a condition."""
    return replace(write, condition=Condition(**condition))


def test_a_condition_sees_the_writes_that_are_in_flight_and_is_answered_after_them(harness):
    served = harness.load()
    first = served.query(WriteRows("1", (put(1, a=1),)), write=True)
    second = served.query(WriteRows("2", (when(put(1, a=2), exists=False),)), write=True)
    third = served.query(WriteRows("3", (when(put(1, a=3), equals=(("a", 1),)),)), write=True)
    assert (first, second, third) == ([], [], [])
    harness.run_until(lambda: second)
    assert first
    assert second[0].body.errors == (CONDITION_FAILED,)
    harness.run_until(lambda: third)
    assert served.read(key_of(1)) == ({"a": 3},)


def test_conditions_are_checked_against_rows_in_files():
    harness = TableHarness(cache="0B")
    served = harness.load()
    served.write_all([put(number, a=number) for number in range(1000)])
    served.settle()
    assert served.write(when(put(7, a=8), exists=False)) == (CONDITION_FAILED,)
    assert served.write(when(put(7, a=8), equals=(("a", 7), ("b", None)))) == ("",)
    assert served.write(when(put(7, a=9), equals=(("a", 7),))) == (CONDITION_FAILED,)
    assert served.write(when(put(2000, a=1), equals=(("a", None),))) == (CONDITION_FAILED,)
    assert served.write(when(put(2000, a=1), exists=False)) == ("",)
    assert served.read(key_of(7), key_of(2000)) == ({"a": 8}, {"a": 1})


def test_a_rejection_that_is_final_holds_for_the_next_owner(harness):
    """No repetition is done later, though the condition would hold by then. Any other rejection is forgotten."""
    served = harness.load()
    write = when(put(1, a=1), exists=True)
    for request, final in (("1", True), ("2", False)):
        answer = served.answer(WriteRows(request, (write,), final=final), write=True)
        assert (answer.errors, answer.repeated) == ((CONDITION_FAILED,), False)
    served.write(put(1))
    served.context.owner.kill()
    served = harness.load()
    found = [served.answer(WriteRows(request, (write,)), write=True) for request in "12"]
    assert [(result.errors, result.repeated) for result in found] == [((CONDITION_FAILED,), True), (("",), False)]


def test_rows_are_written_together_or_each_for_itself(harness):
    served = harness.load()
    writes = (put(1, a=1), when(put(2, a=1), exists=True), put(3, a=1))
    assert served.write(*writes, together=True) == (CONDITION_FAILED,) * 3
    assert served.read(key_of(1), key_of(2), key_of(3)) == (None, None, None)
    assert served.write(*writes) == ("", CONDITION_FAILED, "")
    assert served.read(key_of(1), key_of(2), key_of(3)) == ({"a": 1}, None, {"a": 1})


def test_a_partition_serves_its_own_rows_and_names_the_others(harness):
    """As after a split of which the client does not know. Without any own row the request is not answered here."""
    served = harness.load(low=key_of(10), high=key_of(20))
    writes = [put(9), put(10, a=1), put(20), put(19, a=2)]
    assert served.write(*writes, request="1") == (ELSEWHERE, "", ELSEWHERE, "")
    again = served.answer(WriteRows("1", tuple(writes)), write=True)
    assert (again.errors, again.repeated) == ((ELSEWHERE, "", ELSEWHERE, ""), True)
    rejected = WriteRows("final", (put(9), when(put(15), exists=True)), final=True)
    assert not served.answer(rejected, write=True).repeated
    assert served.answer(rejected, write=True).repeated
    assert served.answer(WriteRows("2", (put(10), put(9)), together=True), write=True) is None
    found = served.answer(ReadRows((key_of(19), key_of(20), key_of(11), key_of(10))))
    assert found == RowsRead(({"a": 2}, None, None, {"a": 1}), elsewhere=(1,))
    assert served.answer(ReadRows((key_of(9), key_of(20)))) is None
    assert served.answer(WriteRows("1", (put(9),)), write=True) is None
    assert served.answer(WriteRows("1", (put(10),)), write=False) is None
    assert served.write(put(10)) == ("",)


def test_a_scan_continues_where_it_ended(harness):
    """Also in the next partition, and after a number of rows or bytes."""
    served = harness.load(high=key_of(500))
    served.write_all([put(number, a="x" * 20) for number in range(500)])
    found, low = [], key_of(3)
    while low < key_of(500):
        part = served.scan(low, key_of(800), limit=70, limit_bytes=1000)
        assert len(part.rows) <= 30
        found += [key for key, _ in part.rows]
        low = part.next
    assert (found, low) == ([key_of(number) for number in range(3, 500)], key_of(500))
    assert served.scan(key_of(490), key_of(495)).next == b""


def test_a_scan_computes_for_the_rows_that_it_returns(harness):
    """Whatever its limit is; other requests compute before they are served."""
    served = harness.load()
    served.write_all([put(number) for number in range(30)])
    whole = ScanRows(b"", b"", 5000, 4 << 20)
    assert served.partition.compute_ns(Request("ots", 0, b"", False, whole)) == 0
    for low, rows in ((0, 30), (27, 3), (30, 0)):
        started_ns = harness.cell.sim.now
        assert len(served.scan(key_of(low)).rows) == rows
        assert harness.cell.sim.now - started_ns == rows * 130_000


# Crashes, splits and merges


class Chains:
    """For each key a client that writes 0, 1, 2, ... to it, each on the condition that the number before is there.

    It repeats a request under the same name until it is answered. If a write was lost or done twice, a condition fails.
    """

    def __init__(self, harness, keys, length):
        self.harness, self.length, self.served = harness, length, []
        self.reached = dict.fromkeys(range(keys), -1)
        self.errors = []

    def serve(self, *served):
        """From now on these partitions are there; what was not answered is asked again."""
        self.served = served
        for key in self.reached:
            self.next(key, served)

    def next(self, key, served):
        """Write the next number."""
        number = self.reached[key] + 1
        if number == self.length or served is not self.served:
            return
        condition = Condition(equals=(("n", number - 1),)) if number else Condition(exists=False)
        write = Write("put", key_of(key), (("n", number), ("pad", "x" * 50)), condition=condition)

        def answered(answer):
            if answer.ok and served is self.served:
                self.errors += [error for error in answer.body.errors if error]
                self.reached[key] = number
                self.next(key, served)

        (here,) = [served_partition for served_partition in served if served_partition.partition._has([write.key])]
        here.partition.serve(Request("ots", 0, write.key, True, WriteRows(f"{key}.{number}", (write,))), answered)

    @property
    def have_ended(self):
        """Whether all numbers are written."""
        return all(number == self.length - 1 for number in self.reached.values())


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(2))
def test_no_write_is_lost_or_done_twice_by_crashes_at_any_time(seed):
    harness, draw = TableHarness(), random.Random(seed)
    chains = Chains(harness, keys=60, length=40)
    served = harness.load()
    chains.serve(served)
    while not chains.have_ended:
        harness.steps(draw.randrange(6000))
        served.context.owner.kill()
        crashed = harness.start(machine=f"r{draw.randrange(5)}/m0")
        harness.steps(draw.randrange(600))
        if crashed.partition is None:
            crashed.context.owner.kill()
        served = harness.load(machine=f"r{draw.randrange(5)}/m0")
        chains.serve(served)
    assert chains.errors == []
    assert [row["n"] for _, row in served.scan().rows] == [39] * 60
    assert harness.cell.table("ots.compaction")


@pytest.mark.slow
def test_splits_and_merges_lose_and_double_no_row():
    """Partitions are split and merged while clients write, and crash while they are loaded."""
    harness, draw = TableHarness(), random.Random(0)
    chains = Chains(harness, keys=60, length=40)
    number, served = 1, [harness.load()]
    chains.serve(*served)
    while not chains.have_ended:
        harness.steps(draw.randrange(4000))
        for served_partition in served:
            served_partition.context.owner.kill()
        parents, heirs = [served_partition.context for served_partition in served], []
        if len(parents) == 1:
            cut = key_of(draw.randrange(1, 60))
            ranges = [(b"", cut), (cut, b"")]
        else:
            ranges = [(b"", b"")]
        for low, high in ranges:
            number += 1
            heirs.append((number, {"low": low, "high": high, "parents": tuple(parent.folder for parent in parents)}))
        crashed = [harness.start(heir, **where) for heir, where in heirs]
        harness.steps(draw.randrange(1500))
        for served_partition in crashed:
            served_partition.context.owner.kill()
        launched = [harness.start(heir, **where) for heir, where in heirs]
        harness.run_until(
            lambda started=launched: all(served_partition.partition is not None for served_partition in started)
        )
        served = launched
        for parent in parents:
            harness.delete(parent.folder)
        chains.serve(*served)
    assert chains.errors == []
    rows = [row for served_partition in served for row in served_partition.scan(served_partition.context.low).rows]
    assert [row["n"] for _, row in rows] == [39] * 60


# Files


def test_deleted_rows_leave_nothing_behind():
    """The last compaction drops rows and deletions, and their space comes back."""
    harness = TableHarness(dedup_window="1ms")
    served = harness.load()
    used = used_bytes(harness)
    served.write_all([put(number, a="x" * 50) for number in range(1000)])
    served.settle()
    assert used_bytes(harness) > used + 3 * 50_000
    served.write_all([Write("delete", key_of(number)) for number in range(1000)])
    served.settle()
    served.write_all([Write("delete", key_of(number)) for number in range(1000)])
    served.settle()
    assert served.scan().rows == ()
    assert served.partition._tree.files == ()
    harness.cell.settle(1)
    assert used_bytes(harness) < used + 3 * 60_000


def test_the_space_of_deleted_rows_comes_back_without_other_writes():
    """Few deletions make no large memtable. They are written to a file nevertheless when they hide most of the rest."""
    harness = TableHarness(memtable="256KiB", file="512KiB")
    served = harness.load()
    served.write_all([put(number, a=Blob(b"", 4000)) for number in range(1000)])
    served.settle()
    assert served.partition.size_bytes > 4_000_000
    served.write_all([Write("delete", key_of(number)) for number in range(1000)])
    served.settle()
    assert served.partition.size_bytes < 1_100_000


def used_bytes(harness):
    """Bytes on all disks."""
    return sum(replicas.used_bytes for replicas in harness.cell.cell.local_replicas.values())


@pytest.mark.slow
def test_a_partition_has_no_files_that_it_does_not_need(harness):
    """Also after compactions, and after owners that did not finish what they wrote."""
    draw = random.Random(1)
    for _ in range(6):
        served = harness.load()
        served.write_all([put(draw.randrange(3000), a="x" * 20) for _ in range(500)])
        harness.steps(draw.randrange(2000))
        served.context.owner.kill()
    served = harness.load()
    served.settle()
    harness.cell.settle(1)
    names = [name for name in harness.names(served.context.folder) if not name.startswith("log")]
    assert names == sorted({"manifest", *served.partition._compactions.state.names})


@pytest.mark.slow
def test_half_of_a_split_partition_is_rewritten_and_the_rest_is_let_go():
    harness = TableHarness()
    served = harness.load()
    served.write_all([put(number, a="x" * 50) for number in range(2000)])
    served.settle()
    middle = served.partition.middle()
    assert key_of(850) < middle < key_of(1150)
    served.context.owner.kill()
    halves = [
        harness.load(2 + place, low=low, high=high, parents=(served.context.folder,))
        for place, (low, high) in enumerate([(b"", middle), (middle, b"")])
    ]
    sizes = [half.partition.size_bytes for half in halves]
    assert sum(sizes) == pytest.approx(served.partition.size_bytes, rel=0.05)
    for half in halves:
        half.settle()
        assert not any(file.is_cut for file in half.partition._tree.files)
    assert [len(half.scan(half.context.low).rows) for half in halves] == [int(middle), 2000 - int(middle)]


def test_a_partition_with_one_first_column_has_no_middle():
    harness = TableHarness(first_column=lambda key: key[:2])
    served = harness.load()
    served.write_all([put(number) for number in range(900)])
    assert served.partition.middle() == b""
    served.write_all([put(number) for number in range(900, 1100)])
    assert served.partition.middle() == b"01"


def test_writes_continue_while_a_memtable_is_written_to_a_file():
    """They wait only when there are as many bytes in memory as in two full memtables."""
    harness = TableHarness(memtable="1MiB", disk="hdd-2tb")
    served = harness.load()
    for first in range(0, 150, 10):
        served.write_all([put(number, a=Blob(b"", 10_000)) for number in range(first, first + 10)])
    served.settle()
    assert len(harness.cell.table("ots.flush")) == 1
    assert harness.cell.table("ots.stall") == []


@pytest.mark.slow
def test_writes_wait_when_too_much_is_not_compacted():
    """A slow compaction holds writes up, and it can be seen for how long."""
    harness = TableHarness(merge_rate="100kB/s", stall_files=4)
    served = harness.load()
    for first in range(0, 2000, 100):
        served.write_all([put(number, a="x" * 50) for number in range(first, first + 100)])
    assert len({file.run for file in served.partition._tree.files if not file.level}) <= 4
    stalled = harness.cell.table("ots.stall")
    assert sum(row["time_s"] - row["start_s"] for row in stalled) > 0.2
    assert served.scan(limit=3).rows[0][0] == key_of(0)


def test_a_row_is_read_with_one_block():
    """A cold read is a read of one block by Pangu, and a second one of the same block is none."""
    harness = TableHarness(cache="1MiB")
    served = harness.load()
    served.write_all([put(number, a="x" * 50) for number in range(2000)])
    served.settle()
    served.context.owner.kill()
    served = harness.load()

    def reads():
        return [row["size_bytes"] for row in harness.cell.table("pangu.operation") if row["op"] == "read"]

    before = len(reads())
    served.read(key_of(500))
    assert reads()[before:][-1] < 700
    before = len(reads())
    served.read(key_of(501))
    assert len(reads()) == before


def test_a_needed_block_counts_once_as_a_hit_or_a_miss():
    """Also if the request has to wait for others, after which it looks for all of them again."""
    harness = TableHarness(cache="1MiB", compaction={"kind": "levelled", "level0_files": 1})
    served = harness.load()
    served.write_all([put(number, a="x" * 50) for number in range(200)])
    served.settle()
    served.read(key_of(10))
    served.read(key_of(10), key_of(90), key_of(170))
    served.context.owner.kill()
    (use,) = harness.cell.table("ots.partition_use")
    assert (use["cache_hits"], use["cache_misses"]) == (1, 3)


def test_a_partition_is_loaded_in_about_a_second_after_a_crash():
    """With a full memtable in its log, which is read from hard disks."""
    harness = TableHarness(disk="hdd-2tb", memtable="64MiB", block="64KiB", cache="64MiB")
    served = harness.load()
    rows = [Write("put", key_of(number), (("a", Blob(b"%d" % number, 100_000)),)) for number in range(660)]
    served.write_all(rows)
    assert harness.cell.table("ots.flush") == []
    served.context.owner.kill()
    before_ns = harness.cell.sim.now
    served = harness.load(machine="r3/m0")
    assert 0.2 < (harness.cell.sim.now - before_ns) / SECOND < 1.2
    assert served.read(key_of(659)) == ({"a": Blob(b"659", 100_000)},)


@pytest.mark.slow
def test_a_scan_is_a_state_of_one_instant():
    """Rows that are written together are always seen together, also by scans that have to read files."""
    harness = TableHarness(cache="0B")
    served = harness.load()
    pair = (key_of(0), key_of(299))
    served.write_all([put(number, a="x" * 50) for number in range(300)])
    served.settle()
    seen = []

    def write(number):
        if len(seen) < 6:
            writes = tuple(Write("put", key, (("n", number),)) for key in pair)
            request = Request("ots", 0, pair[0], True, WriteRows(f"pair-{number}", writes, together=True))
            served.partition.serve(request, lambda _: write(number + 1))

    def scan(answer=None):
        if answer is not None:
            (first, *_, last) = answer.body.rows
            seen.append((first[1].get("n"), last[1].get("n")))
        if len(seen) < 6:
            request = Request("ots", 0, b"", False, ScanRows(b"", b"", 1 << 30, 1 << 30))
            served.partition.serve(request, lambda answer: harness.cell.sim.call_later(1, scan, answer))

    write(0)
    scan()
    harness.run_until(lambda: len(seen) >= 6)
    assert all(first == last for first, last in seen)
    assert len(set(seen)) > 4


@pytest.mark.slow
def test_amplification_is_that_of_the_policy():
    """Tiered: 4^2 memtables of new rows are written once in each of three levels."""
    harness = TableHarness(compaction={"kind": "tiered", "runs": 4}, memtable="8KiB", stall_files=1000)
    served = harness.load()
    numbers = list(range(16 * 100))
    random.Random(1).shuffle(numbers)
    for first in range(0, len(numbers), 100):
        served.write_all([put(number, a="x" * 60) for number in numbers[first : first + 100]])
        served.settle()
    flushed = [row["size_bytes"] for row in harness.cell.table("ots.flush")]
    merged = [row["written_bytes"] for row in harness.cell.table("ots.compaction")]
    assert (len(flushed), len(merged)) == (16, 5)
    assert (sum(flushed) + sum(merged)) / sum(flushed) == pytest.approx(3, rel=0.001)


def test_a_split_copies_nothing():
    """The halves take their parent's files as they are, and read of them at most an index."""
    harness = TableHarness(dedup_window="1ms")
    served = harness.load()
    served.write_all([put(number, a="x" * 50) for number in range(3000)])
    served.settle()
    served.context.owner.kill()
    operations = len(harness.cell.table("pangu.operation"))
    half = harness.load(2, high=key_of(1500), parents=(served.context.folder,))
    moved = sum(
        row["size_bytes"]
        for row in harness.cell.table("pangu.operation")[operations:]
        if row["path"].startswith(half.context.folder) and not row["path"].endswith("manifest")
    )
    assert moved < 10_000 < half.partition.size_bytes


@pytest.mark.slow
def test_a_log_of_few_rows_is_cut_too():
    """Rows that are written again and again fill the log, and not the memory. So does what is known of requests."""
    harness = TableHarness(dedup_window="1ms")
    served = harness.load()
    for _ in range(20):
        served.write_all([put(number % 3, a="x" * 50) for number in range(100)])
    served.settle()
    assert len(harness.cell.table("ots.flush")) >= 5
    served.context.owner.kill()
    operations = len(harness.cell.table("pangu.operation"))
    harness.load()
    reads = [row["size_bytes"] for row in harness.cell.table("pangu.operation")[operations:] if row["op"] == "read"]
    assert sum(reads) < 20_000
