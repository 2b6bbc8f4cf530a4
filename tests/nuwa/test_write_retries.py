"""Retries of a write whose answers are lost are paced by the client, and are not proposed twice at a time."""

from typing import Any

import pytest

from feitian_sim.nuwa.commands import Command
from feitian_sim.nuwa.server import NuwaServer
from feitian_sim.replog import ReplicatedLog
from feitian_sim.scenario import build, load
from tests.support.nuwa.nuwa_harness import Harness
from tests.support.paths import TESTS

SCENARIO = TESTS / "regressions" / "retries-of-a-write-fill-the-log.yaml"


def test_a_client_pauses_after_each_round_of_servers_that_fail_its_write(monkeypatch: pytest.MonkeyPatch) -> None:
    arrivals: dict[tuple[int, int], int] = {}
    write = NuwaServer._write

    def counted(server: NuwaServer, call: Any) -> None:
        key = (call.message.session, call.message.sequence)
        arrivals[key] = arrivals.get(key, 0) + 1
        write(server, call)

    monkeypatch.setattr(NuwaServer, "_write", counted)
    build(load(SCENARIO)).run()
    # The fault lasts 500 ms: at most 17 rounds of three servers, 30 ms apart, and the attempt that succeeds.
    assert 3 < max(arrivals.values()) <= 17 * 3 + 1


def test_the_leader_proposes_no_write_that_is_still_on_its_way(monkeypatch: pytest.MonkeyPatch) -> None:
    pending: list[tuple[int, int]] = []
    copies: list[int] = []
    propose = ReplicatedLog.propose

    def counted(log: ReplicatedLog, command: Any, size_bytes: int, on_result: Any, on_lost: Any) -> None:
        if not isinstance(command, Command):
            propose(log, command, size_bytes, on_result, on_lost)
            return
        key = (command.session, command.sequence)
        pending.append(key)
        copies.append(pending.count(key))

        def applied(answer: Any) -> None:
            pending.remove(key)
            on_result(answer)

        propose(log, command, size_bytes, applied, on_lost)

    monkeypatch.setattr(ReplicatedLog, "propose", counted)
    build(load(SCENARIO)).run()
    assert max(copies) == 1


def test_retries_of_clients_that_open_sessions_at_once_do_not_fill_the_log() -> None:
    """The log takes about 60 commands a second, so most of the 60 clients time out several times."""
    harness = Harness(session="60s", request_deadline="250ms", retry="10ms", log={"batch_commands": 1, "window": 1})
    machine = harness.datacenter.machine("r0/m2")
    clients = [harness.cell.client(harness.sim.owner(f"c{number}"), machine, f"c{number}") for number in range(60)]
    for client in clients:
        client.open(lambda: None)
    harness.run(3)
    assert all(client.session for client in clients)
    assert harness.cell.most_advanced.state.zxid < 75
