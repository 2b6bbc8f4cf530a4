"""Checksums (P11): no client gets damaged bytes, what is read is repaired, what is not read is found by scrubbing."""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import Tables, measure
from feitian_sim.pangu.metrics.core import METRICS
from tests.support.pangu.cell_harness import MIB, CellHarness


def damaged(harness: CellHarness, path: str, how: str, copies: int = 1) -> tuple[int, list[int]]:
    """Damage some replicas of a file's first chunk, as a disk's failure would."""
    chunk = harness.chunks(path)[0]
    hit = harness.holders(chunk)[:copies]
    for server in hit:
        replicas = harness.cell.local_replicas[server]
        getattr(replicas.store, how)(*((chunk, 0.5) if how == "rot" else (chunk,)))
        replicas.damage(chunk)
    return chunk, hit


@pytest.mark.parametrize("how", ["rot", "make_unreadable"])
@pytest.mark.parametrize("copies", [1, 2])
def test_p11_a_reader_gets_right_bytes_and_the_damage_is_repaired(how, copies):
    harness = CellHarness()
    clients = [harness.client(f"r{rack}/m{number}") for rack in range(5) for number in range(2)]
    harness.do(clients[0].write_file("/f", 64 * MIB))
    chunk, hit = damaged(harness, "/f", how, copies)
    # From everywhere, so that each replica is somebody's nearest.
    assert harness.do(*(client.read_file("/f") for client in clients)) == [64 * MIB] * 10
    harness.settle()
    names = sorted(harness.machine(server).name for server in hit)
    assert sorted(row["server"] for row in harness.table("pangu.corruption_found")) == names
    assert sorted(row["server"] for row in harness.table("pangu.corruption_repaired")) == names
    assert len(harness.holders(chunk)) == 3
    assert not harness.table("pangu.wrong_bytes")


@pytest.mark.slow
def test_p11_the_last_good_copy_is_what_repair_reads():
    harness = CellHarness()
    client = harness.client()
    harness.do(client.write_file("/f", 64 * MIB))
    chunk, _ = damaged(harness, "/f", "rot", 3)
    with pytest.raises(Exception, match=r"."):
        harness.do(client.read_file("/f"))
    assert not harness.table("pangu.wrong_bytes")
    assert harness.holders(chunk) == []


def test_scrubbing_finds_what_nobody_reads():
    harness = CellHarness(scrub={"every": "1h"}, dataset={"bytes": "2GB", "file_size": "256MiB"})
    chunk, hit = damaged(harness, "/dataset/000000003", "rot")
    harness.run(2 * 3600)
    (found,) = harness.table("pangu.corruption_found")
    assert found["server"] == harness.machine(hit[0]).name
    assert found["by"] != "client"
    assert len(harness.holders(chunk)) == 3


def test_without_scrubbing_or_reading_damage_stays_hidden():
    harness = CellHarness(dataset={"bytes": "2GB", "file_size": "256MiB"})
    damaged(harness, "/dataset/000000003", "rot")
    harness.run(2 * 3600)
    assert not harness.table("pangu.corruption_found")


@pytest.mark.slow
@pytest.mark.parametrize(("minutes", "repaired"), [(0, 0), (20, 1)])
def test_a_corrupt_replica_whose_master_died_before_the_repair_is_repaired_all_the_same(minutes: float, repaired: int):
    """Only the master that found it knows which it was, so that nothing reports the repair."""
    harness = CellHarness(repair={"delay": "2m"})
    harness.do(harness.client().write_file("/f", 64 * MIB))
    damaged(harness, "/f", "rot")
    harness.do(*(harness.client(f"r{rack}/m{number}").read_file("/f") for rack in range(5) for number in range(2)))
    harness.cell.masters.active.daemon.kill()
    harness.settle(minutes)
    assert not harness.table("pangu.corruption_repaired")
    harness.cell.open_work.publish()
    found = measure(METRICS, Tables(harness.tables.view_columns, duration_s=harness.sim.now / SECOND))
    counts = [found[f"pangu.corruptions_{what}_count"] for what in ("found", "repaired", "unrepaired")]
    assert counts == [1, repaired, 1 - repaired]
