"""Who holds a chunk, for the oracles: the machines with a replica that is whole, undamaged and of the chunk's version."""

from dataclasses import replace

from feitian_sim.pangu.content.extents import compute_checksum
from feitian_sim.pangu.facts.core import ChunkStatus
from tests.support.pangu.cell_harness import MIB, CellHarness


def test_a_replica_that_is_too_short_or_damaged_or_old_is_none():
    harness = CellHarness()
    reported = []
    harness.sim.facts.subscribe(ChunkStatus.kind, lambda _, fact: reported.append(fact))
    harness.do(harness.client().write_file("/f", 64 * MIB))
    chunk = harness.chunks("/f")[0]
    names = [harness.machine(server).name for server in harness.holders(chunk)]
    stores = [harness.cell.local_replicas[server].store for server in harness.holders(chunk)]

    def holders() -> list[str]:
        reported.clear()
        harness.cell.truth.emit_chunks()
        (fact,) = [report for report in reported if report.chunk == chunk]
        assert sorted(fact.believed.split()) == sorted(names)
        assert fact.promised
        return sorted(fact.holders.split())

    assert holders() == sorted(names)
    whole = stores[0].get(chunk)
    assert whole is not None
    shorter = whole.extents[:-1]
    stores[0].put(chunk, replace(whole, extents=shorter, crc=compute_checksum(shorter)))
    assert holders() == sorted(names[1:])
    stores[1].rot(chunk, 0.5)
    assert holders() == names[2:]
    old = stores[2].get(chunk)
    assert old is not None
    stores[2].put(chunk, replace(old, version=old.version - 1))
    assert holders() == []
