"""The log of a partition: what was acknowledged is what the next owner reads, and an earlier owner can add nothing."""

import pytest

from feitian_sim.fuxi.service.partition_log import PartitionLog
from feitian_sim.pangu.client.retry import PanguError
from tests.support.pangu.cell_harness import CellHarness

FOLDER = "/services/kv/1/"


@pytest.fixture
def harness():
    """A small cell of Pangu."""
    return CellHarness(disk="ssd-1tb")


def owner_of(harness, token, machine="r1/m0"):
    """The log for a new owner, not open yet."""
    client = harness.client(machine, name=f"worker-{token}")
    return PartitionLog(harness.sim, client, harness.sim.owner(f"worker-{token}"), FOLDER, token)


def started(harness, token=1):
    """The log of a new partition, started."""
    log = owner_of(harness, token)
    assert harness.do(log.open()) == [None]
    harness.do(log.commit(b"new"))
    return log


def append(harness, log, *values):
    """Append values at once; returns their outcomes when all have ended."""
    ended = []
    for value in values:
        log.append(value, 100, ended.append)
    while len(ended) < len(values):
        harness.sim.step()
    return ended


def test_what_was_acknowledged_is_what_the_next_owner_reads(harness):
    log = started(harness)
    assert append(harness, log, b"a", b"b", b"c") == [None] * 3
    heir = owner_of(harness, 2, "r2/m0")
    assert harness.do(heir.open()) == [[b"a", b"b", b"c"]]
    assert heir.state == b"new"
    append(harness, heir, b"d")
    assert harness.do(owner_of(harness, 3).open()) == [[b"a", b"b", b"c", b"d"]]


def test_an_earlier_owner_can_add_nothing(harness):
    log = started(harness)
    heir = owner_of(harness, 2, "r2/m0")
    harness.do(heir.open())
    (error,) = append(harness, log, b"late")
    assert error.code == "fenced"
    assert harness.do(owner_of(harness, 3).open()) == [[]]


def test_nothing_is_written_after_a_failed_append(harness):
    """Pangu refuses a record above a quarter of a chunk, and would accept the next one."""
    log = started(harness)
    append(harness, log, b"a")
    ended = []
    log.append(b"lost", harness.config.chunk_size, ended.append)
    for value in (b"queued", b"later"):
        ended.extend(append(harness, log, value))
    assert [isinstance(error, PanguError) for error in ended] == [True] * 3
    with pytest.raises(PanguError):
        harness.do(log.commit(b"with the lost value"))
    heir = owner_of(harness, 2, "r2/m0")
    assert harness.do(heir.open()) == [[b"a"]]
    assert heir.state == b"new"


def test_a_commit_after_a_roll_stands_for_what_was_before_it(harness):
    log = started(harness)
    append(harness, log, b"a", b"b")
    at_rest = []
    harness.do(log.roll(lambda: at_rest.append(len(at_rest))))
    append(harness, log, b"c")
    assert harness.do(owner_of(harness, 2).open()) == [[b"a", b"b", b"c"]]
    log = owner_of(harness, 3)
    harness.do(log.open())
    harness.do(log.roll(lambda: None))
    append(harness, log, b"d")
    harness.do(log.commit(b"abc", since_roll=True))
    heir = owner_of(harness, 4)
    assert (harness.do(heir.open()), heir.state, at_rest) == ([[b"d"]], b"abc", [0])
    (names,) = harness.do(harness.client(name="other").list(FOLDER))
    assert sorted(names) == ["log-3-1", "manifest"]


def test_a_roll_cuts_between_appends(harness):
    """Values that are acknowledged before the cut are in the older logs, all others in the new one."""
    log = started(harness)
    before, cut = [], []
    for number in range(50):
        log.append(b"%d" % number, 1000, lambda _, number=number: before.append(number))
    harness.do(log.roll(lambda: cut.append(len(before))))
    while len(before) < 50:
        harness.sim.step()
    harness.do(log.commit(b"", since_roll=True))
    (left,) = harness.do(owner_of(harness, 2).open())
    assert [int(value) for value in left] == list(range(cut[0], 50))


@pytest.mark.slow
@pytest.mark.parametrize("steps", range(0, 80, 6))
def test_a_commit_while_the_log_is_rolled_loses_nothing(harness, steps):
    """As when sorted files are merged while a memtable is written."""
    log = started(harness)
    log.append(b"a", 1 << 20, lambda _: None)
    rolled = []
    harness.sim.process(log.roll(lambda: rolled.append(True)))
    for _ in range(steps):
        harness.sim.step()
    harness.do(log.commit(b"merged"))
    while not rolled:
        harness.sim.step()
    append(harness, log, b"b")
    heir = owner_of(harness, 2)
    assert (harness.do(heir.open()), heir.state) == ([[b"a", b"b"]], b"merged")


def test_only_the_end_of_a_long_manifest_is_read(harness):
    log = started(harness)
    for number in range(40):
        harness.do(log.commit(b"%d" % number + bytes(5000)))
    heir = owner_of(harness, 2)
    harness.do(heir.open())
    assert heir.state[:2] == b"39"
    (read,) = [
        row for row in harness.table("pangu.operation") if row["op"] == "read" and row["path"].endswith("manifest")
    ]
    assert read["size_bytes"] < 2 * (1 << 16)


def test_what_nobody_names_is_swept(harness):
    log = started(harness)
    other = harness.client(name="other")
    harness.do(other.write_file(FOLDER + "left", 1000), other.write_file(FOLDER + "needed", 1000))
    harness.do(log.sweep({"needed"}))
    (names,) = harness.do(other.list(FOLDER))
    assert sorted(names) == ["log-1-1", "manifest", "needed"]
