"""A chunk that was sealed before its first write holds no data, so none is lost with its replicas."""

from __future__ import annotations

import pytest
from cell_bench import CellBench

from feitian_sim.pangu.messages import LeaseLast


@pytest.mark.parametrize(("size_bytes", "lost"), [(0, 0), (100, 1)])
def test_a_chunk_without_replicas_is_lost_only_if_it_has_bytes(size_bytes: int, lost: int) -> None:
    bench = CellBench()
    client = bench.client()
    bench.do(client.create("/f"))
    # An appender gets a lease, and may die before it writes. Renaming the file seals the chunk.
    bench.do(client.append("/f", size_bytes) if size_bytes else client._request(LeaseLast("/f", 1)))
    bench.do(client.rename("/f", "/g"))
    (chunk,) = bench.chunks("/g")
    table = bench.core.context.state.chunks
    assert table.sealed[chunk]
    assert table.lengths[chunk] == size_bytes
    log_disks = [server.disk for server in bench.cell.masters.servers]
    for server in bench.holders(chunk):
        for disk in bench.machine(server).disks:
            if disk not in log_disks:
                disk.fail("a test")
    bench.settle(2)
    assert not bench.holders(chunk)
    assert (bench.cell.truth.survival().lost, len(bench.table("pangu.chunk_lost"))) == (lost, lost)
    if not size_bytes:
        assert bench.do(client.read_file("/g")) == [0]
