"""A bad release on servers of a cell: clients get right bytes and answers all the same."""

import pytest

from feitian_sim.hardware import Machine
from feitian_sim.hardware.release import Release
from feitian_sim.pangu.content.blocks import Block
from feitian_sim.pangu.content.extents import Extent, compute_checksum
from feitian_sim.pangu.messages.blocks import BlocksRead
from tests.support.pangu.cell_harness import MIB, CellHarness


def restart(machine: Machine, role: str, release: Release) -> None:
    """Restart a process in this release."""
    daemon = next(daemon for daemon in machine.daemons if daemon.role == role)
    daemon.release = release
    daemon.kill()
    daemon.start()


def totals(harness: CellHarness) -> dict[str, int]:
    """What the one bad release did wrong."""
    for probe in harness.sim.final_probes:
        probe()
    (row,) = harness.table("kuafu.release")
    return row


@pytest.mark.slow
def test_p11_bytes_that_a_bad_chunk_server_damages_are_read_from_another():
    """The client's checksum finds them. One server of ten damages 20 % of what it sends."""
    harness = CellHarness(dataset={"bytes": "8GB", "file_size": "64MiB"})
    restart(harness.machine(0), "pangu.chunkserver", Release("pangu", "2", damages=0.2))
    harness.settle(1)
    client = harness.client("r0/m0")
    files = [f"/dataset/{number:09}" for number in range(100)]
    assert harness.do(*(client.read_file(path) for path in files)) == [64 * MIB] * 100
    bad = totals(harness)
    # Three standard deviations of a binomial share.
    assert bad["damaged"] / bad["calls"] == pytest.approx(0.2, abs=3 * (0.2 * 0.8 / bad["calls"]) ** 0.5)
    assert bad["damaged"]
    assert len(harness.table("pangu.corruption_found")) == bad["damaged"]
    assert not harness.table("pangu.wrong_bytes")
    chunks = [chunk for path in files for chunk in harness.chunks(path)]
    assert all(len(harness.holders(chunk)) >= 3 for chunk in chunks), "good replicas stay until there are enough others"
    harness.settle()
    assert all(len(harness.holders(chunk)) == 3 for chunk in chunks)


@pytest.mark.slow
def test_masters_that_fail_a_share_of_their_calls_are_retried():
    harness = CellHarness()
    for server in harness.cell.masters.servers:
        restart(server.machine, "pangu.master", Release("pangu", "2", fails=0.2))
        harness.settle(1)
    client = harness.client()
    assert harness.do(*(client.write_file(f"/f{number}", MIB) for number in range(50)))
    assert harness.do(*(client.read_file(f"/f{number}") for number in range(50))) == [MIB] * 50
    bad = totals(harness)
    assert bad["failed"] / bad["calls"] == pytest.approx(0.2, abs=0.05)


def test_damaged_blocks_do_not_match_their_checksums():
    extents = [Extent("client", number, 0, 4096, b"x") for number in range(4)]
    blocks = tuple((place, Block(extent, compute_checksum((extent,)))) for place, extent in enumerate(extents))
    damaged = BlocksRead(blocks, 4 * 4096).with_flipped_bits(0.6)
    assert [block.is_sound for _, block in damaged.blocks] == [True, True, False, True]
