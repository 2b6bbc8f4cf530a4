"""Periodic chunk reports, which have only what has changed, against reports of everything."""

from collections.abc import Callable
from types import SimpleNamespace

import numpy as np
import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import CallError
from feitian_sim.pangu.chunkserver.server import ChunkServer
from feitian_sim.pangu.facts.core import ChunkLost
from feitian_sim.pangu.master.effects import Emit, Reply, Send
from feitian_sim.pangu.master.master import Master
from feitian_sim.pangu.messages.blocks import CreateBlocks
from feitian_sim.pangu.messages.master import (
    BadReplica,
    CreateLog,
    ExtendLog,
    Holdings,
    HoldingsRead,
    NewVersion,
    VersionTaken,
)
from tests.support.pangu.cell_harness import MIB, CellHarness


def test_what_has_changed_leads_from_one_full_report_to_the_next():
    harness = CellHarness(dataset={"bytes": "4GB", "file_size": "256MiB"})
    replicas, other = harness.cell.local_replicas[0], harness.cell.local_replicas[1]
    draws = np.random.default_rng(5)

    def full() -> dict[int, tuple[int, int]]:
        return {
            chunk: rest for chunk, *rest in zip(*(column.tolist() for column in replicas.list_holdings()), strict=True)
        }

    def step() -> None:
        chunk = int(draws.integers(harness.core.context.state.chunks.count))
        match draws.integers(5):
            case 0:
                replicas.drop(np.array([chunk]))
            case 1:
                replicas.quarantine(chunk)
            case 2:
                replicas.take_version(chunk, 2, 1)
            case _:
                replica = other.store.get(chunk)
                if replica is not None:
                    replicas.machine.disks[1].allocate(replica.length_bytes)
                    replicas.put_clone(chunk, 1, replicas.machine.disks[1], replica.extents, replica.crc)

    known, read = full(), 0
    for _ in range(40):
        for _ in range(draws.integers(8)):
            step()
        chunks, versions, lengths, gone = (column.tolist() for column in replicas.list_changed_since(read))
        read = len(replicas.store.changes)
        known |= {chunk: [version, length] for chunk, version, length in zip(chunks, versions, lengths, strict=True)}
        known = {chunk: rest for chunk, rest in known.items() if chunk not in gone}
        assert known == full()


@pytest.mark.slow
@pytest.mark.parametrize("elide", [True, False])
def test_a_replica_that_vanished_is_reported_until_the_master_has_read_it(monkeypatch, elide):
    """A late order dropped it, and the first report is lost."""
    dataset = {"bytes": "4GB", "file_size": "256MiB"}
    harness = CellHarness(dataset=dataset, report_every="5min", heartbeat={"elide": elide})
    chunk = 0
    server = harness.holders(chunk)[0]
    replicas = harness.cell.local_replicas[server]
    reports: list[Holdings] = []
    handle = Master.handle

    def handled(core, ticket, message, now_ns):
        if isinstance(message, Holdings):
            reports.append(message)
            if len(reports) == 1:
                return []
        return handle(core, ticket, message, now_ns)

    monkeypatch.setattr(Master, "handle", handled)
    replicas.drop(np.array([chunk]))
    replicas.on_change()
    harness.settle()
    assert len(harness.holders(chunk)) == 3
    assert [(report.server, report.gone.tolist()) for report in reports if len(report.gone)] == [(server, [chunk])] * 2
    # The server that took the place of the replica has only that to report. The master knows it: it ordered the clone.
    assert len([report for report in reports if not len(report.gone)]) == (0 if elide else 1)


def test_a_replica_that_the_master_could_not_evaluate_is_reported_until_it_can():
    """Its server registers again while the other replicas take a new version. Nothing changes on its disks later."""
    harness = CellHarness(report_every="1min")
    harness.do(*[harness.client(name=f"client-{number}").write_file(f"/f{number}", MIB) for number in range(9)])
    harness.settle(minutes=3)
    (chunk,) = harness.chunks("/f0")
    replicas = next(
        replica
        for replica in harness.cell.local_replicas.values()
        if replica.store.get(chunk) is None and replica.store.changes
    )
    core, source = harness.core, harness.cell.local_replicas[harness.holders(chunk)[0]].store.get(chunk)
    core.context.is_opening = lambda other_chunk: other_chunk == chunk
    replicas.machine.disks[0].allocate(MIB)
    replicas.put_clone(chunk, source.version - 1, replicas.machine.disks[0], source.extents, source.crc)
    replicas.on_change.__self__._registration.register()
    harness.settle(minutes=3)
    assert replicas.store.get(chunk) is not None
    core.context.is_opening = lambda _: False
    harness.settle(minutes=3)
    assert replicas.store.get(chunk) is None


@pytest.mark.parametrize("first", [False, True])
def test_a_report_from_before_the_last_change_of_a_chunk_costs_no_replica(first):
    """It was on its way when the chunk was sealed, and has the replica with half of its length."""
    harness = CellHarness()
    harness.do(harness.client().write_file("/f", 64 * MIB))
    (chunk,) = harness.chunks("/f")
    locations, server = harness.core.context.locations, harness.holders(chunk)[0]
    chunks, versions, lengths = harness.cell.local_replicas[server].list_holdings()
    nothing = np.zeros(0, dtype=np.int64)
    report = Holdings(server, first, 1 << 40, 0, chunks, versions, lengths // 2, nothing, 7)

    def answer() -> HoldingsRead:
        effects = harness.core.handle(0, report, harness.sim.now)
        return next(effect.message for effect in effects if isinstance(effect, Reply))

    late = answer()
    assert (late.drop.tolist(), late.changes) == ([], 0)
    assert server in locations.list_servers(chunk)
    harness.run(harness.sim.now / SECOND + 60)
    # Now it is no old report: the replica has lost its end.
    assert answer().drop.tolist() == [chunk]
    assert server not in locations.list_servers(chunk)


def test_a_server_that_registers_before_it_has_made_a_new_replica_keeps_its_place():
    """All three do. The replicas are still to come: the chunk is not lost, and later all of them count."""
    harness = CellHarness()
    core = harness.core
    core.handle(1, CreateLog("/log", "writer"), 0)
    orders = [effect for effect in core.handle(2, ExtendLog("/log", "writer", -1), 0) if isinstance(effect, Send)]
    nothing = np.zeros(0, dtype=np.int64)
    for order in orders:
        assert isinstance(order.message, NewVersion)
        hello = Holdings(order.server, True, 1 << 40, 0, nothing, nothing, nothing, nothing, 0)
        reported = core.handle(3, hello, 1)
        assert not [effect for effect in reported if isinstance(effect, Emit) and isinstance(effect.fact, ChunkLost)]
    for order in orders:
        core.on_reply(order.server, order.message, VersionTaken(order.message.chunk, 1, 0), 2)
    servers = core.context.locations.list_servers(orders[0].message.chunk)
    assert sorted(servers) == sorted(order.server for order in orders)
    # From then on a server that does not report its replica has lost it.
    core.handle(4, hello, 3)
    assert len(core.context.locations.list_servers(orders[0].message.chunk)) == 2


def test_a_new_replica_of_a_random_access_file_is_not_stale_while_the_others_are_made():
    """One server answers late. Another one, which has made its replica, reports it meanwhile."""
    core = CellHarness().core
    made = core.handle(1, CreateBlocks("/volume", MIB, 4096, "client~1"), 0)
    orders = [effect for effect in made if isinstance(effect, Send)]
    chunk, nothing = orders[0].message.chunk, np.zeros(0, dtype=np.int64)
    for order in orders[:2]:
        core.on_reply(order.server, order.message, VersionTaken(chunk, order.message.version, MIB), 1)
    row = np.array([chunk]), np.array([orders[0].message.version]), np.array([MIB])
    report = Holdings(orders[0].server, False, 1 << 40, 0, *row, nothing, 7)

    def answer() -> HoldingsRead:
        return next(effect.message for effect in core.handle(2, report, 2) if isinstance(effect, Reply))

    assert (answer().drop.tolist(), answer().changes) == ([], 0)
    core.on_reply(orders[2].server, orders[2].message, None, 3)
    assert (answer().drop.tolist(), answer().changes) == ([], 7)


def test_a_late_registration_does_not_cost_a_replica_that_has_taken_the_new_version():
    """The server was declared dead while its report was on its way, and has acknowledged a newer version since."""
    harness = CellHarness()
    harness.do(harness.client().create_blocks("/volume", MIB))
    (chunk,) = harness.chunks("/volume")
    server = harness.holders(chunk)[0]
    chunks, versions, lengths = harness.cell.local_replicas[server].list_holdings()
    harness.core._replicas.on_server_dead(server, harness.sim.now)
    report = Holdings(server, True, 1 << 40, 0, chunks, versions - 1, lengths, np.zeros(0, dtype=np.int64), 7)
    effects = harness.core.handle(0, report, harness.sim.now)
    answer = next(effect.message for effect in effects if isinstance(effect, Reply))
    assert (answer.drop.tolist(), answer.changes) == ([], 0)


def _start_log() -> tuple[CellHarness, int, int, Callable[[], object]]:
    """Return a cell with a log of one open chunk, the chunk, a holder, and a function that raises the version."""
    harness = CellHarness(lease="2s")
    client = harness.client()
    harness.do(client.create("/log"))
    harness.do(client.append("/log", MIB))
    (chunk,) = harness.chunks("/log")
    harness.run(harness.sim.now / SECOND + 10)
    return harness, chunk, harness.holders(chunk)[0], lambda: harness.do(client.append("/log", MIB))


def test_a_late_registration_does_not_cost_an_ordinary_replica_either():
    harness, _, server, raise_version = _start_log()
    early = harness.cell.local_replicas[server].list_holdings()
    raise_version()
    harness.core._replicas.on_server_dead(server, harness.sim.now)
    report = Holdings(server, True, 1 << 40, 0, *early, np.zeros(0, dtype=np.int64), 7)
    effects = harness.core.handle(0, report, harness.sim.now)
    answer = next(effect.message for effect in effects if isinstance(effect, Reply))
    assert (answer.drop.tolist(), answer.changes) == ([], 0)


@pytest.mark.parametrize("is_answer", [False, True], ids=["command", "answer to a report"])
@pytest.mark.parametrize("state", ["unchanged", "newer", "newer and damaged"])
def test_a_late_order_to_drop_spares_only_a_sound_newer_replica(monkeypatch, state: str, is_answer: bool):
    servers: list[ChunkServer] = []
    start = ChunkServer._start
    monkeypatch.setattr(ChunkServer, "_start", lambda server: (servers.append(server), start(server)))
    harness, chunk, holder, raise_version = _start_log()
    replicas = harness.cell.local_replicas[holder]
    server = next(server for server in servers if server.replicas is replicas)
    command = harness.core.context.drop(holder, (chunk,)).message
    report = Holdings(holder, True, 1 << 40, 0, *replicas.list_holdings(), np.zeros(0, dtype=np.int64), 7)
    if state != "unchanged":
        raise_version()
    if state == "newer and damaged":
        replicas.quarantine(chunk)
    changes = len(replicas.store.changes)
    if is_answer:
        # To this master, the report is too old to doubt.
        harness.core.context.state.chunks.raise_version(chunk, 9)
        effects = harness.core.handle(0, report, harness.sim.now + 60 * SECOND)
        server.accept_registration(next(effect.message for effect in effects if isinstance(effect, Reply)))
    else:
        server._drop(SimpleNamespace(message=command, reply=lambda _: None))
    assert (replicas.store.get(chunk) is not None) == (state == "newer")
    assert replicas.store.changes[changes:] == [chunk]


def test_a_damaged_replica_has_one_retry_loop_while_no_master_answers(monkeypatch: pytest.MonkeyPatch):
    servers: list[ChunkServer] = []
    start = ChunkServer._start
    monkeypatch.setattr(ChunkServer, "_start", lambda server: (servers.append(server), start(server)))
    harness = CellHarness(dataset={"bytes": "1GB"}, report_every="10s", heartbeat={"every": "1s", "timeout": "30s"})
    server = next(server for server in servers if len(server.replicas.list_holdings()[0]))
    attempts: list[object] = []

    def reject(message, deadline_ns, on_reply, on_error):
        attempts.append(message)
        on_error(CallError("refused", ""))

    monkeypatch.setattr(server._registration.finder, "call", reject)
    server._on_damage_found(int(server.replicas.list_holdings()[0][0]))
    harness.run(59.5)
    # One attempt a second, from time 0.
    assert sum(isinstance(message, BadReplica) for message in attempts) == 60
