"""The contract of the transport: one ordered stream in each direction, its losses, and requests that come late."""

import pytest

from feitian_sim.faults.wiring import install
from feitian_sim.kernel import MILLISECOND, SECOND
from feitian_sim.kuafu import ServiceCaller
from feitian_sim.kuafu.call import Once
from feitian_sim.kuafu.method_stats import format_method_name
from tests.support.faults.message_harness import FAULT, NIC, Ask, MessageHarness, Note
from tests.support.kuafu.harness import NEED, Echo, Harness

THERE = {"kind": "network-message", "source": "r0/m0", "target": "r1/m0"}
DURING = {"at": "100ms", "duration": "500ms"}


def list_received(harness: MessageHarness) -> list[tuple[int, str]]:
    return [(time_ns, values[1]) for time_ns, kind, values in harness.seen if kind == "test.heard"]


@pytest.mark.parametrize(
    "faults",
    [
        [],
        [{"kind": "network-partition", "groups": [["r0/m0"]], **DURING}],
        [{"kind": "network-loss", "loss": "20%", "target": NIC, **DURING}],
        [{"kind": "network-delay", "delay": "300ms", "target": NIC, **DURING}],
        [{"kind": "network-reorder", "share": "20%", "gap": "20ms", "target": NIC, **DURING}],
        [{"kind": "network-duplicate", "share": "20%", "target": NIC, **DURING}],
        [{"kind": "network-corrupt", "share": "20%", "target": NIC, **DURING}],
    ],
    ids=lambda faults: faults[0]["kind"] if faults else "none",
)
def test_calls_and_notes_arrive_once_and_in_order(faults):
    harness, sent = MessageHarness(*faults), []
    for number in range(200):
        # Each pair leaves at one instant, so jitter alone could swap it.
        harness.sim.call_later(number * 5 * MILLISECOND, harness.call, number)
        harness.sim.call_later(number * 5 * MILLISECOND, harness.notify, number)
        sent += [repr(Ask(number)), repr(Note(number))]
    harness.run(10)
    assert [text for _, text in list_received(harness)] == sent
    assert harness.results == list(range(200))


def test_a_loss_is_repaired_one_round_trip_after_a_later_message_arrives():
    def receive(*faults):
        harness = MessageHarness(*faults)
        harness.call(0)
        harness.sim.call_later(10 * MILLISECOND, harness.notify, 1)
        harness.sim.call_later(30 * MILLISECOND, harness.notify, 2)
        harness.run(1)
        return [time_ns for time_ns, _ in list_received(harness)], harness.caller.round_trip_ns("tcp://r1/m0:7000")

    # Message 0 opens the connection.
    (_, _, later_ns), round_trip_ns = receive({**THERE, "number": 99, "effect": "lose"})
    (_, *repaired_ns), _ = receive({**THERE, "number": 2, "effect": "lose"})
    # The round trip of a call includes the proxies, which an acknowledgement does not pass.
    assert repaired_ns == [pytest.approx(later_ns + round_trip_ns, abs=round_trip_ns / 2)] * 2


def test_one_timer_backs_off_for_all_losses():
    """Twenty notes are lost from 0.1 s on. The timer repeats one of them 0.2, 0.6 and 1.4 s after the first."""
    harness = MessageHarness({"kind": "network-partition", "groups": [["r0/m0"]], "at": "50ms", "duration": "1s"})
    harness.call(0)
    for number in range(20):
        harness.sim.call_later((100 + number) * MILLISECOND, harness.notify, number)
    harness.run(0.2)
    sent_count = harness.network.messenger.sent_count
    harness.run(1.2)
    assert harness.network.messenger.sent_count == sent_count + 2
    harness.run(1)
    assert harness.record_contact(Note) == list(range(20))
    assert [time_ns / SECOND for time_ns, _ in list_received(harness)[1:]] == [pytest.approx(1.5, abs=0.002)] * 20


def test_a_sender_that_hears_no_acknowledgement_gives_up():
    harness = Harness()
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    caller.preload_connection(server.address)
    server.machine.crash("test")
    end = caller.proxy.end_to(server.proxy)
    for number in range(50):
        harness.sim.call_later(number * 100 * MILLISECOND, caller.notify, server.address, Echo(number))
    harness.run(6.1)
    assert not end.connection.broken
    harness.run(0.2)
    assert end.connection.broken


def test_a_message_and_a_reply_wait_for_the_permission_check_of_an_earlier_message(monkeypatch):
    harness, seen = Harness(), []
    first, second = harness.process("r0/m0", 7000), harness.process("r1/m0", 7000)
    check, costs_ns = harness.guard.check, [0, 5 * MILLISECOND, 0]
    monkeypatch.setattr(harness.guard, "check", lambda *args: check(*args)._replace(cpu_ns=costs_ns.pop(0)))

    def serve(call):
        second.notify(first.address, Note(1))
        second.notify(first.address, Note(2))
        call.reply(Note(3))

    second.serve(Echo, serve, NEED)
    first.subscribe(Note, lambda _, note: seen.append(note.number), NEED)
    first.call(second.address, Echo(0), SECOND, lambda note: seen.append(note.number), harness.ended)
    harness.run(1)
    assert seen == [1, 2, 3]


def test_a_note_and_a_reply_wait_behind_a_stalled_call():
    harness, seen = MessageHarness(), []
    server, caller = harness.servers[0], harness.caller
    stall = {"kind": "rpc-failure", "at": "0s", "target": {"machine": "r1/m0"}, "effects": ["stall"]}
    fault = FAULT.validate_python({**stall, "message": format_method_name(Ask)})
    install(harness.sim, harness.datacenter, [], [fault], kuafu=harness.kuafu)

    def serve(call):
        harness.call(1)
        harness.notify(2)
        call.reply(Note(3))

    caller.serve(Echo, serve, NEED)
    server.call(caller.address, Echo(0), SECOND, lambda _: seen.extend(list_received(harness)), seen.append)
    harness.run(1)
    assert [text for _, text in seen] == [repr(Ask(1)), repr(Note(2))]
    assert seen[0][0] > 100 * MILLISECOND


def test_the_handshake_keeps_the_order_of_all_processes():
    harness, seen = Harness(), []
    servers = [harness.process("r0/m0", port) for port in (7000, 7001)]
    senders = [harness.process("r1/m0", port) for port in (9000, 9001)]
    for server in servers:
        server.subscribe(Echo, lambda _, note: seen.append(note.number), NEED)
    for number in range(12):
        senders[number % 3 % 2].notify(servers[number % 2].address, Echo(number, 4000))
    harness.run(1)
    assert seen == list(range(12))


def test_a_paused_process_holds_up_no_other_process():
    harness = Harness(window="1KiB")
    paused, other, caller = harness.echo("r0/m0"), harness.echo("r0/m0", 7001), harness.process("r1/m0", 9000)
    paused.owner.pause()
    for number in range(20):
        harness.call(caller, paused.address, Echo(number))
    harness.call(caller, other.address, Echo(99))
    harness.run(0.01)
    assert harness.results == [Echo(99)]


def test_the_timeout_of_a_server_starts_when_it_reads_the_request():
    harness, left_ns = Harness(), []
    server, caller = harness.process("r0/m0", 7000), harness.process("r1/m0", 9000)
    caller.preload_connection(server.address)
    server.serve(Echo, lambda call: left_ns.append(call.deadline_ns - server.now_ns), NEED)
    server.owner.pause()
    harness.call(caller, server.address, Echo(1), SECOND)
    harness.run(5)
    server.owner.resume()
    assert (harness.results, left_ns) == (["deadline"], [SECOND])


@pytest.mark.parametrize("queue", ["inbox", "window"])
@pytest.mark.parametrize(("drops_expired", "executed"), [(True, [1]), (False, [1, 2])])
def test_only_a_server_that_wants_to_drops_what_has_expired_in_a_queue(queue, drops_expired, executed):
    harness, seen = Harness(**{queue: "256B"}), []
    server, caller = harness.process("r0/m0", 7000), harness.process("r1/m0", 9000)
    server.drops_expired = drops_expired

    def serve(call):
        seen.append(call.message.number)
        harness.sim.call_later(2 * SECOND, call.reply, call.message)

    server.serve(Echo, serve, NEED)
    for number in (1, 2):
        harness.call(caller, server.address, Echo(number), SECOND)
    harness.run(10)
    assert seen == executed


def test_a_retry_that_is_read_after_the_deadline_does_not_run_twice():
    harness, seen = Harness(), []
    server, caller = harness.process("r0/m0", 7000), harness.process("r1/m0", 9000)

    def serve(call):
        seen.append(call.message.number)
        call.reply(call.message)

    server.serve(Echo, serve, NEED, once=True)
    first = Once("caller", 1, 1, False, server.incarnation)
    retry = first._replace(again=True)
    # The last retry is overtaken by the next call, as it can be over two connections.
    for number, once in (1, first), (1, retry), (2, first._replace(number=2, oldest_open=2)), (1, retry):
        caller.call(server.address, Echo(number), SECOND, harness.ended, harness.ended, once)
        harness.run(100)
    assert seen == [1, 2]
    assert harness.results == [Echo(1), Echo(1), Echo(2), "uncertain"]


def test_two_callers_in_one_process_do_not_share_request_ids():
    harness = Harness()
    server, process = harness.echo("r0/m0", once=True), harness.process("r1/m0", 9000)
    for number in range(2):
        caller = ServiceCaller(process, None, harness.sim.stream("test", str(number)))
        caller.call(server.address, Echo(number), SECOND, harness.ended, harness.ended)
    harness.run(1)
    assert harness.results == [Echo(0), Echo(1)]


def test_a_datagram_opens_no_connection_and_is_not_repeated():
    harness = MessageHarness({"kind": "network-partition", "groups": [["r0/m0"]], **DURING})
    for number in range(4):
        send = harness.caller.send_datagram
        harness.sim.call_later(number * 250 * MILLISECOND, send, harness.servers[0].address, Note(number))
    harness.run(10)
    assert harness.record_contact(Note) == [0, 3]
    assert not harness.kuafu.open_connections.maximum


@pytest.mark.parametrize("clog_ms", [200, 600])
@pytest.mark.parametrize(
    "slowdown", [{"kind": "network-bandwidth", "factor": 1e-7}, {"kind": "machine-slow", "factor": 1e6}], ids=str
)
def test_a_message_that_a_clog_has_held_catches_up_when_a_slowdown_ends(slowdown, clog_ms):
    """At the slow rate it would need seconds, and all later messages would wait for it."""
    clog = {"kind": "network-clog", "at": "100ms", "duration": f"{clog_ms}ms", "target": NIC}
    harness = MessageHarness({**slowdown, "target": NIC, **DURING}, clog)
    for number, time_ms in enumerate((0, 200, 250, 800)):
        harness.sim.call_later(time_ms * MILLISECOND, harness.notify, number)
    harness.run(0.81)
    assert harness.record_contact(Note) == [0, 1, 2, 3]
