"""Hedged and tied reads: against closed forms, and on every read path of a cell."""

from math import log
from types import SimpleNamespace

import numpy as np
import pytest

import feitian_sim
from feitian_sim.hardware.disk.models import DISKS
from feitian_sim.hardware.disk.queue import DiskTicket
from feitian_sim.kernel import MILLISECOND, SECOND, Simulation
from feitian_sim.kernel.units import parse_value
from feitian_sim.pangu.client.backup_reads import BackupReads
from feitian_sim.pangu.messages.chunks import PullChunk
from feitian_sim.scenario import load
from tests.support.pangu.cell_harness import MIB, CellHarness
from tests.support.pangu.paused_servers import pause_server


def _times(sim: Simulation, share: float, reads: int) -> tuple[list[int], int]:
    """How long reads take when each answer takes an exponential time with mean 1 s; and how many were hedged."""
    stream, sent, took = sim.stream("test"), [], []

    class Endpoint:
        incarnation, owner = 1, sim.owner("client")
        now_ns = property(lambda _: sim.now)

        def call(self, address, request, deadline_ns, on_reply, on_error):
            sent.append(address)
            sim.call_later(int(-log(1 - stream.uniform()) * SECOND), on_reply, address)

        def notify(self, address, message):
            pass

    Endpoint.sim = sim
    backups, request = BackupReads(Endpoint(), share, tie=False), PullChunk(1, 1, 0, MIB)

    def reader():
        for _ in range(reads):
            started_ns = sim.now
            yield backups.race({0: ("a", request)}, {}, lambda *_: {1: ("b", request)}, bool, print, 100 * SECOND)
            took.append(sim.now - started_ns)

    sim.process(reader())
    sim.run()
    return sorted(took), sent.count("b")


@pytest.mark.slow
def test_a_hedge_cuts_the_tail_as_the_closed_form_says():
    """A read is longer than t if the first answer is, and the second, asked for after h: P = exp(-t) exp(-(t - h))."""
    reads, share = 20_000, 0.9
    took, hedged = _times(Simulation(seed=1), share, reads)
    assert hedged / reads == pytest.approx(1 - share, rel=0.1)
    hedge_s = -log(1 - share)
    for beyond in (0.02, 0.01):
        expected_s = (hedge_s - log(beyond)) / 2
        assert took[int((1 - beyond) * reads)] / SECOND == pytest.approx(expected_s, rel=0.05)
        # Without hedges.
        assert expected_s < 0.85 * -log(beyond)


@pytest.mark.parametrize("hedge", [None, 0.9])
def test_a_server_that_hangs_holds_up_no_reader_that_hedges(hedge):
    harness = CellHarness(client={"hedge": hedge, "data_deadline": "60s"})
    client = harness.client("r4/m1")
    harness.do(client.write_file("/f", MIB))

    def reads(count):
        for _ in range(count):
            yield from client.read_file("/f")

    harness.do(reads(20))
    nearest = client._reading._path.rank(harness.holders(harness.chunks("/f")[0]))[0]
    daemon = next(
        daemon for daemon in harness.cell.daemons if daemon.name == f"pangu.chunkserver@{harness.machine(nearest).name}"
    )
    daemon.pause()
    started_ns = harness.sim.now
    harness.do(reads(3))
    assert (harness.sim.now - started_ns > 50 * SECOND) == (hedge is None)


@pytest.mark.parametrize("hedge", [None, 0.9])
def test_reads_of_random_access_files_are_hedged(hedge):
    """Without a hedge the read waits block_file.slow_after, 1 s. With one it takes two reads: well under 0.1 s."""
    harness = CellHarness(client={"hedge": hedge})
    client = harness.client("r4/m1")
    (file,) = harness.do(client.create_blocks("/v", MIB))
    harness.do(file.write(0, 4096, [b"value"]))
    for _ in range(20):
        harness.do(file.read(0, 4096))
    pause_server(harness, client._reading._path.rank(harness.holders(harness.chunks("/v")[0]))[0])

    def timed_read():
        start_ns = harness.sim.now
        assert (yield from file.read(0, 4096)) == (b"value",)
        return (harness.sim.now - start_ns) / SECOND

    (latency_s,) = harness.do(timed_read())
    assert latency_s >= 1 if hedge is None else latency_s < 0.1


def test_a_read_from_two_replicas_does_not_count_the_winner_of_a_hedge_twice():
    """An open log with majority acknowledgement is read from two replicas, of which one has every acknowledged record."""
    harness = CellHarness(client={"hedge": 0.9})
    client = harness.client("r4/m1")
    harness.do(client.write_file("/f", MIB))
    for _ in range(20):
        harness.do(client.read_file("/f"))
    path, (place,) = client._reading._path, client._reading._located["/f"][0].places
    pause_server(harness, path.rank(place.servers)[0])
    answered: list[int] = []
    path._suspects = SimpleNamespace(list_suspects=lambda _: (), clear=answered.append)
    harness.do(path.pull(place, 0, MIB, client._create_retry_state(), replicas=2))
    assert len(set(answered)) == 2


def _order_statistic_s(scenario, share: float, *, is_hedged: bool = True) -> float:
    """A quantile of the latency of reads of 4 KiB from idle SSDs in other racks."""
    kuafu, latency, disk = scenario.kuafu, scenario.cluster.network.latency, DISKS["ssd-1tb"]
    way_ns = 2 * kuafu.socket + kuafu.send_cpu + 2 * latency.nic + 2 * latency.rack + kuafu.cpu_per_message
    fixed_ns = 2 * way_ns + disk.seek + 8 * 4096 * SECOND / disk.read_bandwidth
    first, second = fixed_ns + np.random.default_rng(1).uniform(0, latency.jitter, (2, 2, 400_000)).sum(axis=0)
    hedged = np.minimum(first, np.quantile(first, scenario.pangu.client.hedge) + second)
    return float(np.quantile(hedged if is_hedged else first, share)) / SECOND


def test_the_validation_of_hedged_reads_names_the_order_statistic(scenarios):
    scenario = load(scenarios / "validation" / "hedged-reads.yaml").scenario
    for quantity, share in zip(scenario.validation.quantities, (0.5, 0.99), strict=False):
        published_s = parse_value(quantity.published, "s", quantity.quantity)
        assert published_s == pytest.approx(_order_statistic_s(scenario, share), rel=0.005)
        assert _order_statistic_s(scenario, share, is_hedged=False) > 1.06 * published_s


def test_a_server_that_lost_a_race_by_never_answering_is_avoided():
    harness = CellHarness(client={"hedge": 0.5})
    client = harness.client("r4/m1")
    (file,) = harness.do(client.create_blocks("/v", MIB))
    for _ in range(5):
        harness.do(file.read(0, 4096))
    client._reading._path.rank = sorted
    silent = min(harness.holders(harness.chunks("/v")[0]))
    pause_server(harness, silent)
    assert _timed(harness, file.read(0, 4096))[0] < 0.1
    assert silent in client._suspects.list_suspects(harness.sim.now)


# Tied reads


def _occupy(harness: CellHarness, server: int) -> None:
    """Give every disk of a server more than a second of work."""
    for disk in harness.machine(server).disks:
        disk.read(200 * MIB, harness.sim.owner("neighbour"), lambda: None)


def _timed(harness: CellHarness, steps) -> tuple[float, list[dict]]:
    """The seconds that a read takes, and the facts about its requests."""
    before, start_ns = len(harness.table("pangu.raced_read")), harness.sim.now

    def timed():
        yield from steps
        return (harness.sim.now - start_ns) / SECOND

    (latency_s,) = harness.do(timed())
    harness.run(harness.sim.now / SECOND + 5)
    assert not harness.table("pangu.wrong_bytes")
    return latency_s, harness.table("pangu.raced_read")[before:]


@pytest.mark.parametrize("path", ["small", "bulk", "log", "blocks"])
def test_of_two_tied_requests_one_is_served_and_the_other_cancelled(path):
    harness = CellHarness(client={"tie": True})
    client = harness.client("r4/m1")
    if path == "blocks":
        (file,) = harness.do(client.create_blocks("/f", MIB))
        harness.do(file.write(0, 4096, [b"value"]))
        harness.do(file.flush())
    elif path == "log":
        (file,) = harness.do(client.create_log("/f"))
        harness.do(file.append(100))
    else:
        harness.do(client.write_file("/f", 4 * MIB if path == "bulk" else 4096))

    def read():
        if path == "blocks":
            return file.read(0, 4096)
        return client.read_records("/f") if path == "log" else client.read_file("/f")

    client._reading._path.rank = sorted
    first, second, _ = sorted(harness.holders(harness.chunks("/f")[0]))
    harness.do(read())
    idle_s, facts = _timed(harness, read())
    served = [fact["server"] for fact in facts if not fact["cancelled"]]
    assert (served, len(facts)) == ([harness.machine(first).name], 2)
    _occupy(harness, first)
    busy_s, facts = _timed(harness, read())
    served = [fact["server"] for fact in facts if not fact["cancelled"]]
    assert (served, len(facts)) == ([harness.machine(second).name], 2)
    assert busy_s < idle_s + 0.015


@pytest.mark.parametrize("is_withdrawn", [False, True])
def test_a_read_can_be_withdrawn_while_it_waits_for_the_piece_of_a_transfer(is_withdrawn):
    """A piece takes 8.7 ms. A read that stays is as fast as one without a ticket; one that leaves costs nothing."""

    def ends_ns(ticket, reads=True):
        harness, ended = CellHarness(), {}
        sim, source = harness.sim, harness.machine(9)
        owner, disk = sim.owner("test"), source.disks[0]

        def end(name):
            ended[name] = sim.now

        harness.machines.network.transfer(
            source, harness.machine(7), 64 * MIB, disks_read=disk.read_links, owner=owner,
            on_done=lambda _: end("transfer"), on_fail=print,
        )  # fmt: skip
        if reads:
            sim.call_at(102 * MILLISECOND, lambda: disk.read(4096, owner, end, "read", ticket=ticket))
        if ticket is not None and is_withdrawn:
            sim.call_at(103 * MILLISECOND, ticket.withdraw)
        harness.run(2)
        return ended

    assert ends_ns(DiskTicket()) == ends_ns(None, reads=not is_withdrawn)


@pytest.mark.parametrize("code", ["rs-4-2", "lrc-4-2-1"])
@pytest.mark.parametrize("option", [{"tie": True}, {"hedge": 0.5}])
def test_a_coded_chunk_on_a_busy_disk_is_decoded(code, option):
    harness = CellHarness(racks=8, redundancy=code, dataset={"bytes": "4MiB", "file_size": "1MiB"}, client=option)
    client, path = harness.client("r7/m1"), harness.cell.dataset_path(0)
    for _ in range(5):
        harness.do(client.read_file(path))
    if "tie" in option:
        assert sum(not fact["cancelled"] for fact in _timed(harness, client.read_file(path))[1]) == 1
    (server,) = harness.holders(harness.chunks(path)[0])
    _occupy(harness, server)
    latency_s, facts = _timed(harness, client.read_file(path))
    assert latency_s < 0.1
    assert [fact["server"] for fact in facts if fact["cancelled"]] == [harness.machine(server).name]


@pytest.mark.parametrize("option", [{"tie": True}, {"hedge": 0.5}])
def test_a_degraded_read_replaces_a_piece_on_a_busy_disk(option):
    harness = CellHarness(racks=8, redundancy="rs-4-2", dataset={"bytes": "4MiB", "file_size": "1MiB"}, client=option)
    client, path = harness.client("r7/m1"), harness.cell.dataset_path(0)
    client._reading._path.rank = sorted
    lost, *others = (harness.holders(chunk)[0] for chunk in harness.core.context.stripes.table.list_members(0))
    path = next(
        name for name in map(harness.cell.dataset_path, range(4)) if harness.holders(harness.chunks(name)[0]) == [lost]
    )
    client._suspects.suspect((lost,), harness.sim.now)
    for _ in range(5):
        harness.do(client.read_file(path))
    _occupy(harness, min(others))
    latency_s, facts = _timed(harness, client.read_file(path))
    assert latency_s < 0.1
    assert [fact["server"] for fact in facts if fact["cancelled"]] == [harness.machine(min(others)).name]
    assert sum(fact["disk_bytes"] > 0 for fact in facts) == 4


@pytest.mark.release
def test_tied_reads_lower_the_tail_beside_a_repair_with_few_extra_disk_reads(scenarios, tmp_path):
    def metrics(tie):
        overrides = {"runs": "1", "sweep": "{}", "duration": "45s", "pangu.client.tie": tie}
        path = scenarios / "overload" / "hedged-and-tied-reads.yaml"
        return feitian_sim.run(path, overrides=overrides, output=tmp_path / tie).metrics

    plain, tied = metrics("false"), metrics("true")
    assert tied["pangu.block_read_latency_s.p99"] < 0.8 * plain["pangu.block_read_latency_s.p99"]
    assert tied["pangu.extra_disk_reads_ratio"] < 0.05


@pytest.mark.parametrize("max_queue", [0, 8])
def test_tied_reads_give_back_the_threads_of_admission_control(max_queue):
    """Cancelled and rejected backup requests hold no thread: after three bursts, a single read is rejected nowhere."""
    harness = CellHarness(client={"tie": True}, admission={"threads": 1, "max_queue": max_queue})
    client = harness.client("r4/m1")
    harness.do(client.write_file("/f", MIB))
    client._reading._path.rank = sorted
    first, second, _ = sorted(harness.holders(harness.chunks("/f")[0]))
    for _ in range(3):
        _occupy(harness, first)
        assert harness.do(*(client.read_file("/f", 0, MIB) for _ in range(4))) == [MIB] * 4
        harness.run(harness.sim.now / SECOND + 5)
    shed = client._counters.shed
    assert (shed > 0) == (max_queue == 0)
    _occupy(harness, first)
    busy_s, facts = _timed(harness, client.read_file("/f", 0, MIB))
    served = [fact["server"] for fact in facts if not fact["cancelled"]]
    assert (served, len(facts), client._counters.shed) == ([harness.machine(second).name], 2, shed)
    assert busy_s < 0.1
