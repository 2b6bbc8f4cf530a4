"""A chunk without an acknowledged byte holds no data, so none is lost with its replicas."""

import pytest

from feitian_sim.pangu.messages.master import LeaseLast
from tests.support.pangu.cell_harness import CellHarness


@pytest.mark.parametrize("is_sealed", [True, False], ids=["sealed", "open"])
@pytest.mark.parametrize(("size_bytes", "lost"), [(0, 0), (100, 1)])
def test_a_chunk_without_replicas_is_lost_only_if_it_has_bytes(size_bytes: int, lost: int, is_sealed: bool) -> None:
    # The disks must fail before a repair puts a replica beside a master's log.
    harness = CellHarness(repair={"dispatch_cost": "1.9s"})
    client = harness.client()
    if is_sealed:
        harness.do(client.create("/g"))
        # An appender gets a lease, and may die before it writes. Renaming the file seals the chunk.
        harness.do(client.append("/g", size_bytes) if size_bytes else client._request(LeaseLast("/g", 1)))
        harness.do(client.rename("/g", "/f"))
    else:
        (writer,) = harness.do(client.create_log("/f"))
        if size_bytes:
            harness.do(writer.append(size_bytes))
    (chunk,) = harness.chunks("/f")
    context = harness.core.context
    assert context.state.chunks.sealed[chunk] == is_sealed
    log_disks = [server.disk for server in harness.cell.masters.servers]
    for server in context.locations.list_servers(chunk):
        for disk in harness.machine(server).disks:
            if disk not in log_disks:
                disk.fail("a test")
    harness.settle(2)
    assert not context.locations.list_servers(chunk)
    truth = harness.cell.truth
    assert (truth.measure_survival().lost, truth.count_acknowledged_files().lost_bytes) == (lost, lost)
    # The master does not know whether an open chunk has bytes, and reports it as unavailable only.
    assert len(harness.table("pangu.chunk_lost")) == (lost if is_sealed else 0)
    if not size_bytes:
        # Nothing can be repaired, and nothing is at risk.
        assert (
            truth.measure_survival().under_replicated,
            truth.compute_shortfall().missing,
            truth.compute_shortfall().critical,
        ) == (0, 0, 0)
        truth.sample()
        assert [row for row in harness.table("pangu.shortage") if row["replicas"] != row["expected"]] == []
    if is_sealed and not size_bytes:
        assert harness.do(client.read_file("/f")) == [0]
