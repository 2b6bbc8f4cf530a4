"""Interruptions of clients last until data comes or is safe, and not until the master says where a chunk is."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from types import SimpleNamespace
from typing import Any

import pytest

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kuafu import CallError
from feitian_sim.kuafu.method_stats import ServiceCounters
from feitian_sim.pangu.client.master_calls import MasterCalls
from feitian_sim.pangu.client.retry import PanguError, RetryState
from feitian_sim.pangu.config.cell import ClientConfig
from feitian_sim.pangu.messages.master import Failed
from tests.support.pangu.cell_harness import MIB, CellHarness

BLOCK = 4096
START_S = 30
#: What a client does, given a log of its own and a random access file that is not flushed.
StartRequest = Callable[[Any, Any, Any], Iterable[Any]]


def outage(start: StartRequest, *, master_s: float = 0, servers_s: float = 0) -> CellHarness:
    """A cell after an operation that started when its master, or all its chunk servers, stopped for so long."""
    harness = CellHarness(
        masters=1,
        writer_lease="20s",
        dataset={"bytes": "1GiB", "file_size": "1GiB"},
        client={"deadline": "1m"},
    )
    client = harness.client()
    log, blocks = harness.do(client.create_log("/log"), client.create_blocks("/blocks", 100 * MIB))
    harness.do(blocks.write(0, BLOCK), blocks.write(99 * MIB, BLOCK))
    harness.run(START_S)
    master, *servers = harness.cell.daemons
    for daemon, outage_s in [(master, master_s), *((server, servers_s) for server in servers)]:
        if outage_s:
            daemon.kill()
            harness.at(START_S + outage_s, daemon.start)

    def steps():
        with suppress(PanguError):
            yield from start(client, log, blocks)

    harness.do(steps())
    return harness


def pauses(harness: CellHarness) -> list[float]:
    """Seconds of each interruption; none is open any more."""
    assert not list(harness.sim.unfinished.list_facts())
    return [row["pause_s"] for row in harness.table("pangu.client_paused")]


@pytest.mark.slow
@pytest.mark.parametrize("master_s", [0, 5])
@pytest.mark.parametrize(
    "start_request",
    [
        lambda client, log, blocks: client.read_file("/dataset/000000000"),
        lambda client, log, blocks: client.write_file("/new", 100 * MIB),
        lambda client, log, blocks: client.create_log("/new"),
        lambda client, log, blocks: log.append(100),
        lambda client, log, blocks: blocks.read(0, BLOCK),
        lambda client, log, blocks: blocks.write(0, BLOCK),
        lambda client, log, blocks: blocks.flush(),
    ],
    ids=["read", "write", "create-log", "append", "block-read", "block-write", "block-flush"],
)
def test_an_outage_of_all_chunk_servers_is_one_interruption(start_request: StartRequest, master_s: float):
    (pause_s,) = pauses(outage(start_request, master_s=master_s, servers_s=20))
    assert 20 <= pause_s < 40


@pytest.mark.parametrize(
    "start_request",
    [
        lambda client, log, blocks: client.make_directory("/new/"),
        lambda client, log, blocks: client.exists("/nothing"),
        lambda client, log, blocks: log.close(),
    ],
    ids=["make-directory", "exists", "close-log"],
)
def test_an_operation_of_the_master_is_interrupted_until_it_answers(start_request: StartRequest):
    (pause_s,) = pauses(outage(start_request, master_s=20))
    assert 20 <= pause_s < 40


def test_an_interruption_ends_when_data_comes_though_the_operation_continues():
    harness = outage(lambda client, log, blocks: client.read_file("/dataset/000000000"), servers_s=20)
    read = harness.table("pangu.operation")[-1]
    assert read["ok"]
    assert 20 <= pauses(harness)[0] < read["time_s"] - read["start_s"] - 3


@pytest.mark.slow
def test_an_operation_that_fails_was_interrupted_until_then():
    for start in (
        lambda client, log, blocks: client.read_file("/dataset/000000000"),
        lambda client, log, blocks: log.append(100),
    ):
        (pause_s,) = pauses(outage(start, servers_s=300))
        assert 45 < pause_s <= 60


def test_blocks_that_a_silent_server_does_not_take_interrupt_a_write_from_the_start():
    harness = CellHarness(masters=1)
    (file,) = harness.do(harness.client().create_blocks("/blocks", MIB))
    (chunk,) = harness.chunks("/blocks")
    victim = max(harness.core.context.locations.list_servers(chunk))
    harness.machine(victim).crash("a test")
    harness.do(file.write(0, BLOCK))
    (write,) = [row for row in harness.table("pangu.operation") if row["op"] == "block-write"]
    assert pauses(harness) == [pytest.approx(write["time_s"] - write["start_s"])]


def test_the_backoff_starts_over_when_a_new_master_is_reported(sim: Simulation):
    """After 30 s without a master the backoff is 5 s or more; one rejection by the new master costs 0.15 s at most."""
    moves: list[Callable[[], object]] = []
    replies = [Failed("not ready", final=False), "done"]

    def call(message: object, deadline_ns: int, on_reply: Any, on_error: Any) -> None:
        if sim.now < 30 * SECOND:
            on_error(CallError("refused", "", "no master is known"))
        else:
            on_reply(replies.pop(0))

    calls = MasterCalls(sim, SimpleNamespace(call=call, notify_on_leader_change=moves.append, is_resolved=True), SECOND)
    retry = RetryState(sim, ClientConfig().build(sim.stream("retry")), ServiceCounters(), lambda _: None)
    sim.call_at(30 * SECOND, lambda: [report() for report in moves])
    assert sim.run(until=sim.process(calls.query("request", retry))) == "done"
    assert 30.05 <= sim.now / SECOND <= 30.15
