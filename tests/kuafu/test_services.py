"""Services by name or address (K1), balanced (K5), retried, at most once; messages (K2) and explicit receive (K3)."""

from collections.abc import Callable
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.kernel import MILLISECOND, SECOND
from feitian_sim.kuafu import CallFailed, IncomingCall, RetryConfig, ServiceCaller, Text, TextMap
from feitian_sim.kuafu.address import BadAddress, ServiceName, TcpAddress
from feitian_sim.kuafu.load_balancing import BalanceName
from tests.support.kuafu.harness import NEED, Echo, Harness

NAME = "nuwa://cell/echo"


class Book:
    """A resolver that says what a test has it say."""

    cell = "cell"

    def __init__(self) -> None:
        self.addresses: tuple[str, ...] | None = None
        self._reported: list[Callable[[tuple[str, ...]], object]] = []

    def follow(self, service: str, reported: Callable[[tuple[str, ...]], object], owner: object = None) -> None:
        self._reported.append(reported)
        if self.addresses is not None:
            reported(self.addresses)

    def say(self, *addresses: str) -> None:
        self.addresses = addresses
        for reported in self._reported:
            reported(addresses)


class Service:
    """A caller of services on a harness."""

    def __init__(self, balance: BalanceName = "round-robin", **config: Any) -> None:
        self.harness = Harness(**config)
        self.book = Book()
        endpoint = self.harness.process("r1/m0", 9000)
        self.caller = ServiceCaller(
            endpoint, self.book, self.harness.sim.stream("test"), balance=balance, retry=RetryConfig()
        )

    def call(self, target: str, message: Any, deadline_s: float = 30, **options: Any) -> None:
        ended = self.harness.ended
        self.caller.call(target, message, int(deadline_s * SECOND), ended, ended, **options)


# K1


def test_k1_addresses_are_read_and_written() -> None:
    assert TcpAddress.parse("tcp://r0/m3:7001") == TcpAddress("r0/m3", 7001)
    assert str(TcpAddress("r0/m3", 7001)) == "tcp://r0/m3:7001"
    assert ServiceName.parse("nuwa://cell/pangu.master") == ServiceName("cell", "pangu.master")
    assert str(ServiceName("cell", "echo")) == NAME


@pytest.mark.parametrize("text", ["", "r0/m0:1", "tcp://:1", "tcp://r0/m0", "tcp://r0/m0:x", "tcp://r0/m0:99999999"])
def test_k1_what_is_no_address_is_rejected(text: str) -> None:
    with pytest.raises(BadAddress):
        TcpAddress.parse(text)


@pytest.mark.parametrize("text", ["", "tcp://cell/echo", "nuwa://", "nuwa://cell", "nuwa://cell/", "nuwa://cell/dir/"])
def test_k1_what_is_no_service_is_rejected(text: str) -> None:
    with pytest.raises(BadAddress):
        ServiceName.parse(text)


def test_k1_a_service_is_found_by_its_name_and_followed_when_it_moves() -> None:
    service = Service()
    first, second = service.harness.echo("r0/m0"), service.harness.echo("r0/m1")
    service.book.say(first.address)
    service.call(NAME, Echo(1))
    service.harness.run(1)
    service.book.say(second.address)
    service.harness.owners["r0/m0:7000"].kill()
    service.call(NAME, Echo(2))
    service.harness.run(1)
    assert service.harness.results == [Echo(1), Echo(2)]


def test_a_call_waits_until_the_name_is_known_and_no_longer_than_its_deadline() -> None:
    service = Service()
    server = service.harness.echo("r0/m0")
    service.call(NAME, Echo(1), 30)
    service.call(NAME, Echo(2), 2)
    service.harness.run(5)
    assert service.harness.results == ["deadline"]
    service.book.say(server.address)
    service.harness.run(1)
    assert service.harness.results == ["deadline", Echo(1)]


def test_a_service_that_nobody_serves_is_unavailable_and_so_is_another_cell() -> None:
    service = Service()
    service.book.say()
    service.call(NAME, Echo(1))
    service.call("nuwa://elsewhere/echo", Echo(2))
    service.harness.run(20)
    assert service.harness.results == ["unavailable", "unavailable"]


# K2


def test_k2_texts_and_maps_of_texts_travel_and_weigh_what_they_are() -> None:
    harness = Harness()
    server, caller = harness.process("r0/m0", 7000), harness.process("r1/m0", 9000)
    server.serve(Text, lambda call: call.reply(Text(call.message.text.upper())), NEED)
    server.serve(TextMap, lambda call: call.reply(TextMap(dict(call.message.texts))), NEED)
    harness.call(caller, server.address, Text("hello"))
    harness.call(caller, server.address, TextMap({"a": "b", "钟": "馗"}))
    harness.run(1)
    assert harness.results == [Text("HELLO"), TextMap({"a": "b", "钟": "馗"})]
    assert Text("x" * 1000).wire_bytes - Text("").wire_bytes == 1000
    assert TextMap({"钟": ""}).wire_bytes == TextMap({"abc": ""}).wire_bytes


def test_a_message_above_the_limit_is_rejected_at_its_sender() -> None:
    harness = Harness(max_message_size="1MiB", bulk_above="256KiB")
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    harness.call(caller, server.address, Echo(1, (1 << 20) + 1))
    harness.call(caller, server.address, Echo(2, 1 << 20))
    harness.run(5)
    assert harness.results == ["too-large", Echo(2, 1 << 20)]


# K3


def test_k3_a_call_is_sent_now_and_received_when_one_likes() -> None:
    harness = Harness()
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    got: list[Any] = []

    def process() -> Any:
        sent = [caller.send(server.address, Echo(number), 10 * SECOND) for number in range(3)]
        yield harness.sim.timeout(SECOND)
        assert all(call.is_over for call in sent)
        for call in reversed(sent):
            got.append((yield call.receive()))
        # What was received can be received again.
        got.append((yield sent[0].receive()))

    caller.owner.process(process())
    harness.run(5)
    assert got == [Echo(2), Echo(1), Echo(0), Echo(0)]


def test_k3_the_synchronous_call_is_the_same_at_once_and_raises_what_went_wrong() -> None:
    harness = Harness()
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000)
    got: list[Any] = []

    def process() -> Any:
        got.append((yield caller.query(server.address, Echo(1), SECOND)))
        try:
            yield caller.query("tcp://r0/m0:7999", Echo(2), SECOND)
        except CallFailed as error:
            got.append(error.kind)

    caller.owner.process(process())
    harness.run(5)
    assert got == [Echo(1), "refused"]


# K5


def test_k5_round_robin_gives_each_server_as_much() -> None:
    service = Service("round-robin")
    servers = [service.harness.echo(f"r0/m{number}") for number in range(3)]
    counts = counted(service, servers, 30)
    assert counts == [10, 10, 10]


def test_k5_least_outstanding_spares_the_slow() -> None:
    service = Service("least-outstanding")
    servers = [service.harness.echo(f"r0/m{number}", after_ns=ns) for number, ns in enumerate((SECOND, 0, 0))]
    service.book.say(*(server.address for server in servers))
    for number in range(60):
        service.harness.sim.call_later(number * 20 * MILLISECOND, service.call, NAME, Echo(number))
    service.harness.run(10)
    assert len(service.harness.ends) == 60
    # The slow one has one call at a time and the others answer at once.
    seen = [machine for machine, *_ in service.harness.guard.seen]
    assert seen.count("r0/m0") <= 3


def test_k5_local_first_stays_on_the_machine_then_in_the_rack() -> None:
    service = Service("local-first")
    far, rack = service.harness.echo("r0/m0"), service.harness.echo("r1/m2")
    assert counted(service, [far, rack], 10) == [0, 10]
    here = service.harness.echo("r1/m0")
    assert counted(service, [far, rack, here], 10) == [0, 0, 10]


def counted(service: Service, servers: list[Any], calls: int) -> list[int]:
    """How many calls each server got."""
    service.book.say(*(server.address for server in servers))
    service.harness.guard.seen.clear()
    for number in range(calls):
        service.call(NAME, Echo(number))
    service.harness.run(1)
    seen = [machine for machine, *_ in service.harness.guard.seen]
    return [seen.count(server.machine.name) for server in servers]


# Retries


@given(st.integers(1, 12))
def test_pauses_are_drawn_below_a_bound_that_doubles_up_to_the_longest(attempt: int) -> None:
    harness = Harness()
    config, stream = RetryConfig(), harness.sim.stream("pauses", str(attempt))
    pauses = [config.build(stream).backoff_ns(attempt) for _ in range(50)]
    bound = min(100 * MILLISECOND * 2 ** (attempt - 1), SECOND)
    assert 0 <= min(pauses) < 0.3 * bound
    assert 0.7 * bound < max(pauses) <= bound


def test_a_repeatable_call_goes_to_another_server_when_one_is_gone() -> None:
    service = Service()
    dead, alive = service.harness.echo("r0/m0"), service.harness.echo("r0/m1")
    service.book.say(dead.address, alive.address)
    service.harness.owners["r0/m0:7000"].kill()
    for number in range(6):
        service.call(NAME, Echo(number), repeatable=True)
    service.harness.run(10)
    assert len(service.harness.ends) == 6
    assert all(isinstance(end, Echo) for end in service.harness.results)
    assert service.caller.retries == 3


def test_words_of_the_server_and_rejections_of_the_guard_are_not_retried() -> None:
    service = Service()
    server = service.harness.process("r0/m0", 7000)
    server.serve(Echo, lambda call: call.fail("no"), NEED)
    service.call(server.address, Echo(1), repeatable=True)
    service.harness.run(5)
    service.harness.guard.rejected["r1/m0:9000"] = "no"
    service.call(server.address, Echo(2), repeatable=True)
    service.harness.run(5)
    assert service.harness.results == ["remote", "denied"]
    assert service.caller.retries == 0


# At most once


class Ledger:
    """A server that counts how often each request was done."""

    def __init__(self, service: Service, after_ns: int = SECOND) -> None:
        self.done: list[int] = []
        self._sim = service.harness.sim
        self._after_ns = after_ns
        self.endpoint = service.harness.process("r0/m0", 7000, f"ledger {len(service.harness.owners)}")
        self.endpoint.serve(Echo, self._serve, NEED, once=True)

    def _serve(self, call: IncomingCall) -> None:
        self.done.append(call.message.number)
        self._sim.call_later(self._after_ns, self._reply, call)

    @staticmethod
    def _reply(call: IncomingCall) -> None:
        if not call.answered:
            call.reply(call.message)


def proxy_of(service: Service, machine: str) -> Any:
    return next(daemon for daemon in service.harness.kuafu.daemons if daemon.machine.name == machine)


def test_a_call_whose_connection_breaks_is_done_once_and_answered() -> None:
    service = Service()
    ledger = Ledger(service)
    # Something was answered before, so the caller knows which process it talks to.
    service.call(ledger.endpoint.address, Echo(0))
    service.harness.run(2)
    service.call(ledger.endpoint.address, Echo(1))
    proxy = proxy_of(service, "r0/m0")
    service.harness.sim.call_later(SECOND // 2, proxy.kill)
    service.harness.sim.call_later(SECOND // 2 + MILLISECOND, proxy.start)
    service.harness.run(10)
    assert service.harness.results == [Echo(0), Echo(1)]
    assert ledger.done == [0, 1]
    assert service.caller.retries >= 1


def test_a_call_that_another_incarnation_may_have_done_is_not_done_again() -> None:
    service = Service()
    ledger = Ledger(service)
    service.call(ledger.endpoint.address, Echo(0))
    service.harness.run(2)
    service.call(ledger.endpoint.address, Echo(1))
    service.harness.sim.call_later(SECOND // 2, ledger.endpoint.owner.kill)
    again: list[Ledger] = []
    service.harness.sim.call_later(SECOND // 2 + 1, lambda: again.append(Ledger(service)))
    service.harness.run(10)
    assert service.harness.results == [Echo(0), "uncertain"]
    assert not again[0].done


def test_the_same_call_come_again_after_its_end_gets_the_same_answer() -> None:
    service = Service()
    ledger = Ledger(service, after_ns=0)
    from feitian_sim.kuafu.call import Once

    endpoint = service.caller._endpoint
    once = Once("somebody", 7, 7, False, 0)
    for again in (False, True, True):
        known = endpoint.incarnations.get(ledger.endpoint.address, 0)
        once = once._replace(again=again, incarnation=known)
        endpoint.call(ledger.endpoint.address, Echo(5), SECOND, service.harness.ended, service.harness.ended, once=once)
        service.harness.run(1)
    assert service.harness.results == [Echo(5)] * 3
    assert ledger.done == [5]


def test_the_reply_table_forgets_what_can_no_longer_be_asked() -> None:
    service = Service()
    ledger = Ledger(service, after_ns=0)
    for number in range(20):
        service.call(ledger.endpoint.address, Echo(number), 5)
    service.harness.run(2)
    assert ledger.endpoint._replies is not None
    assert len(ledger.endpoint._replies) == 20
    service.harness.run(10)
    service.call(ledger.endpoint.address, Echo(99), 5)
    service.harness.run(1)
    assert len(ledger.endpoint._replies) == 1


def test_callers_that_failed_at_the_same_server_retry_at_different_ones() -> None:
    harness = Harness()
    endpoint = harness.process("r1/m0", 9000)
    retried: set[str] = set()
    for caller in range(30):
        balancer = ServiceCaller(endpoint, None, harness.sim.stream("test", str(caller))).balancer
        assert balancer.choose("abcd") == "b"
        retried.add(balancer.choose("abcd", shunned=["b"]))
    assert retried == {"a", "c", "d"}
