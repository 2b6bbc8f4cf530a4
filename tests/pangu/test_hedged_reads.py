"""Hedged reads: against the closed form for replicas that answer after exponential times, and in a cell."""

from __future__ import annotations

from math import log
from types import SimpleNamespace

import pytest
from cell_bench import MIB, CellBench

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.pangu.chunk_messages import PullChunk
from feitian_sim.pangu.client.hedged_calls import HedgedCalls


def _times(sim: Simulation, share: float, reads: int) -> tuple[list[int], int]:
    """How long reads take when each answer takes an exponential time with mean 1 s; and how many were hedged."""
    stream = sim.stream("test")

    def call(address, request, deadline_ns, on_reply, on_error):
        sim.call_later(int(-log(1 - stream.uniform()) * SECOND), on_reply, address)

    endpoint = SimpleNamespace(sim=sim, call=call, owner=sim.owner("client"))
    calls, took = HedgedCalls(endpoint, share), []

    def reader():
        for _ in range(reads):
            started_ns = sim.now
            yield calls.query("a", "b", PullChunk(1, 1, 0, MIB), SECOND)
            took.append(sim.now - started_ns)

    sim.process(reader())
    sim.run()
    return sorted(took), calls.hedged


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
    bench = CellBench(client={"hedge": hedge, "data_deadline": "60s"})
    client = bench.client("r4/m1")
    bench.do(client.write_file("/f", MIB))

    def reads(count):
        for _ in range(count):
            yield from client.read_file("/f")

    bench.do(reads(20))
    nearest = client._reading._path.nearest_first(bench.holders(bench.chunks("/f")[0]))[0]
    daemon = next(one for one in bench.cell.daemons if one.name == f"pangu.chunkserver@{bench.machine(nearest).name}")
    daemon.pause()
    started_ns = bench.sim.now
    bench.do(reads(3))
    assert (bench.sim.now - started_ns > 50 * SECOND) == (hedge is None)


def _pause_server(bench: CellBench, server: int) -> None:
    name = f"pangu.chunkserver@{bench.machine(server).name}"
    next(daemon for daemon in bench.cell.daemons if daemon.name == name).pause()


@pytest.mark.parametrize("hedge", [None, 0.9])
def test_reads_of_random_access_files_are_hedged(hedge):
    """Without a hedge the read waits block_file.slow_after, 1 s. With one it takes two reads: well under 0.1 s."""
    bench = CellBench(client={"hedge": hedge})
    client = bench.client("r4/m1")
    (file,) = bench.do(client.create_blocks("/v", MIB))
    bench.do(file.write(0, 4096, [b"value"]))
    for _ in range(20):
        bench.do(file.read(0, 4096))
    _pause_server(bench, client._reading._path.nearest_first(bench.holders(bench.chunks("/v")[0]))[0])

    def timed_read():
        start_ns = bench.sim.now
        assert (yield from file.read(0, 4096)) == (b"value",)
        return (bench.sim.now - start_ns) / SECOND

    (latency_s,) = bench.do(timed_read())
    assert latency_s >= 1 if hedge is None else latency_s < 0.1


def test_a_read_from_two_replicas_does_not_count_the_winner_of_a_hedge_twice():
    """An open log with majority acknowledgement is read from two replicas, of which one has every acknowledged record."""
    bench = CellBench(client={"hedge": 0.9})
    client = bench.client("r4/m1")
    bench.do(client.write_file("/f", MIB))
    for _ in range(20):
        bench.do(client.read_file("/f"))
    path, (place,) = client._reading._path, client._reading._located["/f"][0].places
    _pause_server(bench, path.nearest_first(place.servers)[0])
    answered: list[int] = []
    path._suspects = SimpleNamespace(avoided=lambda _: (), answered=answered.append)
    bench.do(path.pull(place, 0, MIB, client._retry_policy(), replicas=2))
    assert len(set(answered)) == 2
