"""A request that is served long after its caller has given up does no harm in Pangu."""

import pytest

from feitian_sim.kernel import KIB, MIB, SECOND
from feitian_sim.pangu.chunkserver.master_clock import MasterClock
from feitian_sim.pangu.chunkserver.server import ChunkServer
from feitian_sim.pangu.messages.chunks import Abort, CommitWrite
from feitian_sim.pangu.messages.master import AddChunk, CreateFileWithChunk, Holdings, NewVersion
from tests.support.held_calls import HeldCalls
from tests.support.pangu.cell_harness import CellHarness


@pytest.fixture
def held(monkeypatch: pytest.MonkeyPatch) -> HeldCalls:
    return HeldCalls(monkeypatch)


@pytest.fixture
def servers(monkeypatch: pytest.MonkeyPatch) -> dict[int, ChunkServer]:
    """The chunk servers that have started, by number."""
    found, start = {}, ChunkServer._start

    def record(server: ChunkServer) -> None:
        found[server.replicas.machine.index] = server
        start(server)

    monkeypatch.setattr(ChunkServer, "_start", record)
    return found


def wait(harness: CellHarness, seconds: float) -> None:
    harness.sim.run_until(harness.sim.now + int(seconds * SECOND))


def list_counted(harness: CellHarness, path: str) -> list[int]:
    """Return how many replicas the master counts of each chunk of a file."""
    return [harness.core.context.locations.count_copies(chunk) for chunk in harness.chunks(path)]


def test_a_late_creation_does_not_abandon_the_chunk_of_the_next_file_of_that_name(held: HeldCalls):
    harness = CellHarness()
    held.hold(CreateFileWithChunk)
    harness.do(harness.client().write_file("/f", KIB))
    other = harness.client("r1/m1")
    for steps in (other.delete("/f"), other.create("/f"), other.append("/f", KIB)):
        harness.do(steps)
    chunks = harness.chunks("/f")
    held.deliver()
    assert harness.chunks("/f") == chunks


def test_a_late_request_for_a_chunk_does_not_abandon_one_of_the_next_file_of_that_name(held: HeldCalls):
    harness = CellHarness(chunk_size="1MiB")
    held.hold(AddChunk)
    harness.do(harness.client().write_file("/f", 2 * MIB))
    other = harness.client("r1/m1")
    for steps in (other.rename("/f", "/g"), other.write_file("/f", MIB), other.append("/f", KIB)):
        harness.do(steps)
    chunks = harness.chunks("/f")
    held.deliver()
    assert harness.chunks("/f") == chunks


def test_late_reports_from_before_a_seal_lose_no_chunk(held: HeldCalls):
    """All three replicas are reported with the first record, and the chunk is then sealed with the second."""
    harness = CellHarness(report_every="10s")
    harness.cell.heartbeats.stop_eliding()
    client = harness.client()
    harness.do(client.create("/f"))
    harness.do(client.append("/f", KIB))
    held.hold(Holdings, 3, lambda report: len(report.chunks) > 0)
    wait(harness, 10)
    harness.do(client.append("/f", KIB))
    harness.do(client.snapshot("/f", "/g"))
    wait(harness, harness.config.client.call_deadline / SECOND + 1)
    held.deliver()
    assert list_counted(harness, "/f") == [3]
    assert harness.table("pangu.chunk_lost") == []


def test_a_registration_that_its_retry_has_overtaken_removes_no_replica(held: HeldCalls, servers: dict[int, ChunkServer]):
    harness = CellHarness(racks=3, per_rack=1)
    held.hold(Holdings)
    daemon = servers[2].daemon
    harness.at(1, daemon.kill)
    harness.at(2, daemon.start)
    harness.run(20)
    harness.do(harness.client("r0/m0").write_file("/f", KIB))
    held.deliver()
    assert list_counted(harness, "/f") == [3]


def test_a_late_abort_leaves_the_write_of_a_later_version_alone(held: HeldCalls, servers: dict[int, ChunkServer]):
    harness = CellHarness(racks=3, per_rack=1, lease="2s")
    client = harness.client("r0/m0")
    harness.do(client.create("/f"))
    harness.do(client.append("/f", KIB))
    (chunk,) = harness.chunks("/f")
    wait(harness, 3)
    held.hold(CommitWrite)
    harness.sim.process(client.append("/f", KIB))
    wait(harness, 0.2)
    primary, secondary, _ = (servers[server] for server in harness.core.context.list_replicas(chunk))
    primary.process.endpoint.query(secondary.process.address, Abort(chunk, version=1), SECOND)
    wait(harness, 0.1)
    held.deliver()
    wait(harness, 1)
    assert harness.chunks("/f") == [chunk]
    assert {harness.cell.local_replicas[server].store.get(chunk).length_bytes for server in range(3)} == {2 * KIB}


def test_a_late_lease_ends_no_later_than_the_master_thinks(held: HeldCalls, servers: dict[int, ChunkServer]):
    harness = CellHarness(lease="10s", client={"call_deadline": "1s"})
    harness.cell.heartbeats.stop_eliding()
    client = harness.client()
    harness.do(client.create("/f"))
    held.hold(NewVersion)
    harness.do(client.append("/f", KIB))
    (order,) = held.messages
    held.deliver()
    (server,) = (server for server in servers.values() if server._holds_lease(order.chunk, 1))
    _, end_ns, _ = server._leases[order.chunk]
    # It is early by the drift since the last heartbeat, which is less than two leases before the end.
    assert 0 < order.lease_until_ns - end_ns < 20 * SECOND * harness.config.log.drift_ppm // 1_000_000


def test_the_masters_time_is_bounded_by_an_exchange_and_the_drift():
    """The master read 5,000 between the local times 100 and 140. Clocks may drift by 1 %."""
    clock = MasterClock(drift_ppm=10_000, slow_ns=50)
    clock.record_exchange(1, master_ns=5_000, sent_ns=100, received_ns=140)
    # Neither a slow exchange nor one with an earlier master replaces it.
    clock.record_exchange(1, master_ns=5_100, sent_ns=200, received_ns=900)
    clock.record_exchange(0, master_ns=0, sent_ns=200, received_ns=201)
    assert clock.compute_earliest_ns(1_140) == 5_000 + 990
    assert clock.compute_local_end_ns(6_000) == 100 + 990


def test_a_server_takes_no_version_of_blocks_that_its_late_registration_would_deny(
    held: HeldCalls, servers: dict[int, ChunkServer]
):
    """The master would take the replica for stale, and could start a copy over it, which first destroys it."""
    harness = CellHarness(racks=3, per_rack=1, chunk_size="1MiB")
    client = harness.client("r0/m0")
    harness.do(client.create_blocks("/disk", MIB))
    (chunk,) = harness.chunks("/disk")
    held.hold(Holdings)
    servers[2].daemon.kill()
    servers[2].daemon.start()
    before = servers[2].replicas.store.get(chunk).version
    harness.sim.process(client.open_blocks("/disk"))
    wait(harness, 0.1)
    assert held.messages
    assert [servers[server].replicas.store.get(chunk).version > before for server in (0, 2)] == [True, False]
