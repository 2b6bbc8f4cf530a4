"""K7: credits are conserved, nobody is flooded, nobody is starved, and what is larger than the window still goes."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.kernel import MILLISECOND, SECOND, record
from feitian_sim.kuafu import IncomingCall
from feitian_sim.kuafu.credits import Credits
from feitian_sim.kuafu.fair_queue import FairQueue
from tests.support.kuafu.harness import NEED, Echo, Harness

KIB = 1024


@given(st.lists(st.tuples(st.sampled_from(["take", "arrive", "answer", "consume"]), st.integers(1, 5000)), max_size=200))
@settings(max_examples=100, deadline=None)
def test_k7_credits_are_used_returned_and_held_and_never_lost(steps: list[tuple[str, int]]) -> None:
    account = Credits(10_000)
    transit: list[int] = []
    held: list[int] = []
    taken = 0
    for what, size in steps:
        if what == "take" and account.take(size):
            transit.append(size)
            taken += size
        elif what == "arrive" and transit:
            held.append(transit.pop(0))
            account.on_arrival(held[-1])
        elif what == "answer" and held:
            account.on_answer(held.pop())
        elif what == "consume" and transit:
            account.on_consumed(transit.pop())
        account.check()
        assert account.used == sum(transit) + sum(held)
        assert account.used + account.returned == taken
        assert account.used <= max(10_000, max([*transit, *held], default=0))


def test_k7_a_slow_receiver_holds_no_more_than_its_inbox_and_one_message() -> None:
    harness = Harness(window="256KiB", inbox="100KiB")
    server = harness.process("r0/m0", 7000)
    queue: list[IncomingCall] = []
    maximum = 0

    def serve(call: IncomingCall) -> None:
        nonlocal maximum
        queue.append(call)
        maximum = max(maximum, server.held_bytes)
        harness.sim.call_later(10 * MILLISECOND * len(queue), answer)

    def answer() -> None:
        queue.pop(0).reply(Echo(0))

    server.serve(Echo, serve, NEED)
    callers = [harness.process(f"r1/m{number}", 9000) for number in range(3)]
    for number in range(200):
        harness.call(callers[number % 3], server.address, Echo(number, 10 * KIB), deadline_ns=3600 * SECOND)
    harness.run(600)
    assert len(harness.ends) == 200
    assert 50 * KIB < maximum <= 110 * KIB
    for end in harness.kuafu.proxies[server.machine.index].ends.values():
        assert not any(account.used for account in end.other.request_credits.values())


def test_k7_what_expires_while_it_waits_for_room_ends_however_much_it_is() -> None:
    """Thousands at once, when whoever held the room answers: more than Python calls deep."""
    harness = Harness(window="4MiB", inbox="1KiB")
    server = harness.process("r0/m0", 7000)
    held: list[IncomingCall] = []
    server.serve(Echo, held.append, NEED)
    caller = harness.process("r1/m0", 9000)
    harness.call(caller, server.address, Echo(0, KIB), deadline_ns=3600 * SECOND)
    for number in range(3000):
        harness.call(caller, server.address, Echo(number, 100), deadline_ns=1 * SECOND)
    harness.run(2)
    held[0].reply(Echo(-1))
    harness.run(3)
    assert len(held) == 1
    assert len(harness.ends) == 3001
    assert not server.held_bytes


@record
class Upload:
    """A request whose timeout bounds the silence."""

    wire_bytes: int = KIB
    has_idle_timeout: bool = True


@pytest.mark.parametrize("limit", ["window", "inbox"])
def test_k7_a_request_that_is_held_back_times_out_only_when_the_answers_stop(limit: str) -> None:
    """The server answers 20 of 30 requests, one every 0.3 s, and then hangs."""
    harness = Harness(**{limit: "1KiB"})
    server = harness.process("r0/m0", 7000)

    def serve(call: IncomingCall) -> None:
        if harness.sim.now < 6 * SECOND:
            harness.sim.call_later(300 * MILLISECOND, call.reply, Echo(0))

    server.serve(Upload, serve, NEED)
    caller = harness.process("r1/m0", 9000)
    for _ in range(30):
        harness.call(caller, server.address, Upload(), deadline_ns=SECOND)
    harness.run(7.1)
    assert harness.results == [Echo(0)] * 20 + ["deadline"] * 10


def test_k7_callers_of_another_server_do_not_notice_a_slow_one_behind_the_same_proxies() -> None:
    def mean_ns(flood: bool) -> float:
        harness = Harness(window="64KiB")
        slow, quick = harness.echo("r0/m0", 7000, after_ns=10 * SECOND), harness.echo("r0/m0", 7001)
        noisy, fault_free = harness.process("r1/m0", 9000), harness.process("r1/m0", 9001)
        if flood:
            for number in range(100):
                noisy.call(slow.address, Echo(number, 16 * KIB), 3600 * SECOND, _ignore, _ignore)
        harness.run(1)
        started = harness.sim.now
        for number in range(50):
            harness.sim.call_later(number * 20 * MILLISECOND, harness.call, fault_free, quick.address, Echo(number))
        harness.run(5)
        assert len(harness.ends) == 50
        return sum(time - started - number * 20 * MILLISECOND for number, (time, _) in enumerate(harness.ends)) / 50

    assert mean_ns(flood=True) == pytest.approx(mean_ns(flood=False), rel=0.05)


def test_k7_a_noisy_caller_does_not_starve_another_of_the_same_server() -> None:
    harness = Harness(window="32KiB")
    server = harness.echo("r0/m0", after_ns=5 * MILLISECOND)
    noisy, fault_free = harness.process("r1/m0", 9000), harness.process("r1/m0", 9001)
    for number in range(500):
        noisy.call(server.address, Echo(number, 4 * KIB), 3600 * SECOND, _ignore, _ignore)
    harness.call(fault_free, server.address, Echo(1, 4 * KIB))
    harness.run(60)
    ((ended, _),) = harness.ends
    # Its turn comes next: within two rounds of the window, and not after the 500 that came before.
    assert ended < 20 * MILLISECOND


def test_a_message_larger_than_the_window_still_goes() -> None:
    harness = Harness(window="8KiB")
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    harness.call(caller, server.address, Echo(1, 100 * KIB))
    harness.call(caller, server.address, Echo(2))
    harness.run(5)
    assert [end.number for end in harness.results] == [1, 2]


def test_k6_large_messages_go_beside_the_small_ones() -> None:
    harness = Harness(bulk_above="256KiB")
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    harness.call(caller, server.address, Echo(1, 60 * KIB * KIB))
    harness.call(caller, server.address, Echo(2))
    harness.run(5)
    times = {end.number: time for time, end in harness.ends}
    assert times[2] < 2 * MILLISECOND
    # 60 MiB there and 60 MiB back at 10 Gbit/s.
    assert times[1] == pytest.approx(2 * 60 * KIB * KIB * 8 / 10, rel=0.05)


@given(st.lists(st.tuples(st.integers(0, 3), st.integers(1, 9000)), min_size=1, max_size=120))
@settings(max_examples=60, deadline=None)
def test_k7_fair_turns_differ_by_no_more_than_a_quantum_and_a_message(items: list[tuple[int, int]]) -> None:
    """Deficit round robin: while two flows both wait, what they were given differs by a bounded number of bytes."""
    quantum, queue = 4096, FairQueue(4096)
    for flow, size in items:
        queue.push(flow, size, (flow, size))
    left = {flow: sum(size for other, size in items if other == flow) for flow, _ in items}
    given_bytes = dict.fromkeys(left, 0)
    order: dict[int, list[int]] = {flow: [size for other, size in items if other == flow] for flow in left}
    while queue:
        flow, size = queue.pop()
        assert order[flow].pop(0) == size
        given_bytes[flow] += size
        left[flow] -= size
        waiting = [given_bytes[caller] for caller in left if left[caller]]
        if len(waiting) > 1:
            assert max(waiting) - min(waiting) <= 2 * (quantum + 9000)
    assert not any(left.values())


def _ignore(_: object) -> None:
    """An end that the test does not look at."""


@pytest.mark.parametrize("obstacle", ["pause", "permission check"])
@pytest.mark.parametrize("outcome", ["dies", "answers", "denies"])
def test_a_request_that_no_handler_has_seen_returns_its_credit_once(
    obstacle: str, outcome: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The request fills the window, so the next process at the address gets a call only if the credit is back."""
    harness = Harness(window="1KiB")
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000, "ann")
    if obstacle == "pause":
        server.owner.pause()
    else:
        check = harness.guard.check
        monkeypatch.setattr(harness.guard, "check", lambda *args: check(*args)._replace(cpu_ns=2 * SECOND))
    if outcome == "denies":
        harness.guard.rejected["ann"] = "no"
    first, second = Echo(1, 1024), Echo(2, 1024)
    harness.call(caller, server.address, first)
    harness.run(1)
    if outcome != "dies":
        server.owner.resume()
        harness.run(2)
    server.owner.kill()
    harness.guard.rejected.clear()
    harness.call(caller, harness.echo("r0/m0").address, second)
    harness.run(5)
    assert harness.results == [{"dies": "reset", "answers": first, "denies": "denied"}[outcome], second]
