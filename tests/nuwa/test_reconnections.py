"""A reconnection or a new session replaces the work of the previous one, and each operation ends once."""

from collections import Counter
from typing import Any, NamedTuple

import pytest

from feitian_sim.kernel import noop
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.discovery import Registration, format_service_directory
from feitian_sim.nuwa.election import Candidate
from feitian_sim.nuwa.messages import Attach, Read, Reply, Write
from feitian_sim.nuwa.pubsub import Subscription
from feitian_sim.nuwa.results import Answer, make_error
from feitian_sim.scenario import build, load_text
from tests.support.nuwa.nuwa_harness import Harness

STORM = """\
name: reconnect-storm
duration: 2s
cluster: {racks: 6, machines_per_rack: 2}
nuwa: {}
pangu: {}
faults:
  - {kind: process-reply-loss, when: {reply: nuwa.Read, caller: pangu.master, nth: 1, every: 2},
     target: {party: emitter}, duration: 0s}
  - {kind: process-kill, at: 100ms, restart_after: 100ms, target: {follower: pangu.master, mode: one}}
"""


class HeldCall(NamedTuple):
    message: Any
    reply: Any
    fail: Any


def hold_calls(patch: pytest.MonkeyPatch, client: NuwaClient, *kinds: type) -> list[HeldCall]:
    """Keep the client's calls of these kinds from the network, so that the test decides how they end."""
    held: list[HeldCall] = []
    call = Endpoint.call

    def intercept(endpoint: Endpoint, address: str, message: Any, *args: Any, **options: Any) -> Any:
        if endpoint.address == client.address and isinstance(message, kinds):
            return held.append(HeldCall(message, *args[1:3]))
        return call(endpoint, address, message, *args, **options)

    patch.setattr(Endpoint, "call", intercept)
    return held


def reconnect(harness: Harness, client: NuwaClient) -> None:
    server = client.server
    client._on_notice_missing()
    harness.run(0.01)
    while not client.is_connected:
        harness.run(0.01)
    assert client.server != server


def candidates(harness: Harness) -> tuple[Candidate, Candidate, NuwaClient]:
    """Return an elected candidate, one that has not joined, and the client of the latter."""
    clients = harness.client("r0/m2"), harness.client("r1/m2")
    harness.do(clients[0].create, "/l/", b"")
    first, second = (Candidate(harness.sim, harness.owners[user.name], user, "/l/", noop, noop) for user in clients)
    first.join_election()
    harness.run(0.1)
    return first, second, clients[1]


def test_lost_replies_to_a_candidate_cause_no_storm() -> None:
    platform = build(load_text(STORM))
    reads: list[Any] = []
    platform.sim.facts.subscribe("nuwa.watch_set", lambda _, fact: reads.append(fact))
    platform.run()
    # The restarted master watches its predecessor, once.
    assert len([fact for fact in reads if fact.owner.startswith("pangu")]) == 1


def test_a_waiting_candidate_keeps_one_watch_across_reconnections() -> None:
    harness = Harness()
    first, second, client = candidates(harness)
    second.join_election()
    harness.run(0.1)
    for _ in range(7):
        reconnect(harness, client)
    assert len(client.watches) == 1
    first.resign()
    harness.run(0.1)
    assert second.holds


def test_a_predecessor_that_leaves_before_it_is_watched_leaves_no_watch(monkeypatch: pytest.MonkeyPatch) -> None:
    harness = Harness()
    first, second, client = candidates(harness)
    with monkeypatch.context() as patch:
        held = hold_calls(patch, client, Read)
        second.join_election()
        harness.run(0.1)
    names = harness.do(client.read, "names", "/l/")
    first.resign()
    harness.run(0.1)
    held[0].reply(Reply(names, 0))
    harness.run(0.1)
    assert second.holds
    assert not client.watches
    assert not any(len(server.watches) for server in harness.cell.servers)


def test_former_servers_drop_a_subscription_after_one_notification() -> None:
    harness = Harness()
    writer, reader = harness.client("r0/m2"), harness.client("r1/m2")
    harness.do(writer.create, "/news/", b"")
    received: list[str] = []
    Subscription(reader, "/news/", lambda path, _: received.append(path))
    harness.run(0.1)
    for _ in range(3):
        reconnect(harness, reader)
    for name in "ab":
        harness.do(writer.create, f"/news/{name}", b"")
    assert received == ["/news/a", "/news/b"]
    assert [server.number for server in harness.cell.servers if len(server.watches)] == [reader.server]


def test_a_write_has_one_retry_loop_across_reconnections(monkeypatch: pytest.MonkeyPatch) -> None:
    harness = Harness(retry="1s")
    client = harness.client()
    held = hold_calls(monkeypatch, client, Write)
    client.put("/a", b"", noop)
    for _ in range(3):
        held[-1].reply(Reply(make_error(0, "no-leader"), 0))
        reconnect(harness, client)
    harness.run(1.5)
    assert len(held) == 1 + 3


def test_a_write_that_waited_for_a_connection_is_sent_once(monkeypatch: pytest.MonkeyPatch) -> None:
    harness = Harness()
    client = harness.client()
    held = hold_calls(monkeypatch, client, Write)
    client._on_notice_missing()
    client.put("/a", b"", noop)
    harness.run(0.1)
    assert len(held) == 1


def test_a_late_failure_does_not_end_a_newer_connection_to_the_same_server(monkeypatch: pytest.MonkeyPatch) -> None:
    harness = Harness()
    client = harness.client()
    held = hold_calls(monkeypatch, client, Write)
    client.put("/a", b"", noop)
    for _ in client.servers:
        reconnect(harness, client)
    held[0].fail(CallError("deadline", ""))
    assert client.is_connected


def test_a_retried_withdrawal_does_not_delete_a_later_registration(monkeypatch: pytest.MonkeyPatch) -> None:
    harness = Harness()
    client = harness.client()
    for path in ("/service/", format_service_directory("s")):
        harness.do(client.create, path, b"")
    registration = Registration(client, "s", "a", "tcp://r0/m2:1")
    registration.register()
    harness.run(0.1)
    with monkeypatch.context() as patch:
        held = hold_calls(patch, client, Write)
        registration.withdraw()
    held[0].reply(Reply(make_error(0, "no-leader"), 0))
    registration.register()
    harness.run(1)
    assert harness.do(client.read, "names", format_service_directory("s"), fresh=True).value == ("a",)


@pytest.mark.parametrize("seed", range(8))
def test_each_operation_ends_once_however_its_attempts_end(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    harness = Harness(seed, racks=3, servers=3)
    client, stream = harness.client(), harness.sim.stream("test", "outcomes")
    held = hold_calls(monkeypatch, client, Write, Read, Attach)
    ends: Counter[int] = Counter()

    def end_a_call() -> None:
        call = held.pop(stream.integer(len(held)))
        outcome = stream.choice(("", "", "no-leader", "detached", "deadline", "deadline", "denied"))
        if outcome in ("deadline", "denied"):
            call.fail(CallError(outcome, ""))
        else:
            # Some answers wait for a notification that never arrives.
            call.reply(Reply(make_error(0, outcome) if outcome else Answer(0), int(stream.uniform() < 0.1)))
        harness.run(0.02)

    for number in range(30):
        start, args = (client.put, ("/a", b"")) if number % 3 else (client.read, ("get", "/a"))
        start(*args, lambda _, number=number: ends.update([number]))
        # The first operations pile up, so that several attempts of one write are in flight.
        while len(held) > 8:
            end_a_call()
    client.close()
    while held:
        end_a_call()
    harness.run(2)
    assert ends == dict.fromkeys(range(30), 1)


@pytest.mark.parametrize("is_isolated", [False, True])
def test_after_an_election_a_client_goes_back_once_to_the_server_that_had_no_leader(
    is_isolated: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    harness = Harness()
    client = harness.client()
    held = hold_calls(monkeypatch, client, Attach)
    client._on_notice_missing()
    tried: list[int] = []
    for error in ("no-leader", "", "no-leader", "") if is_isolated else ("no-leader", "", ""):
        harness.run(0.01)
        assert not client.is_connected
        tried.append(client.server)
        held[-1].reply(Reply(make_error(0, error) if error else Answer(0), 0))
    assert client.is_connected
    assert tried[0] == tried[2] != tried[1]
    assert client.server == tried[is_isolated]
