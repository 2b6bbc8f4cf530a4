"""Every call meets the guard: no server can be written that skips it."""

from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import CallError
from tests.support.kuafu.harness import NEED, Echo, Harness


def test_a_server_that_does_not_say_what_it_needs_cannot_serve() -> None:
    harness = Harness()
    server = harness.process("r0/m0", 7000)
    with pytest.raises(TypeError):
        server.serve(Echo, lambda call: call.reply(call.message))  # type: ignore[call-arg]
    for nothing in (None, "", ("call", "test://echo")):
        with pytest.raises(AssertionError, match="without saying what it needs"):
            server.serve(Echo, lambda call: call.reply(call.message), nothing)  # type: ignore[arg-type]
        server._handlers.clear()
    with pytest.raises(AssertionError, match="without saying what it needs"):
        server.subscribe(Echo, lambda sender, message: None, None)  # type: ignore[arg-type]


def test_a_handler_is_never_called_for_who_is_rejected() -> None:
    harness = Harness()
    reached: list[Any] = []
    server = harness.process("r0/m0", 7000)
    server.serve(Echo, reached.append, NEED)
    reported = harness.process("r0/m1", 7000)
    reported.subscribe(Echo, lambda sender, message: reached.append(message), NEED)
    harness.guard.rejected["mallory"] = "not on the list"
    mallory = harness.process("r1/m0", 9000, "mallory")
    errors: list[CallError] = []
    mallory.call(server.address, Echo(1), SECOND, errors.append, errors.append)
    mallory.notify(reported.address, Echo(2))
    harness.run(2)
    assert not reached
    assert [(error.kind, error.text) for error in errors] == [("denied", "not on the list")]


def test_who_does_not_answer_the_challenge_is_rejected_before_anything_else() -> None:
    harness = Harness()
    server = harness.echo("r0/m0")
    harness.guard.liars["mallory"] = None
    mallory = harness.process("r1/m0", 9000, "mallory")
    harness.call(mallory, server.address, Echo(1))
    harness.run(2)
    assert harness.results == ["denied"]
    assert not harness.guard.seen


def test_each_call_is_checked_though_the_connection_and_the_caller_are_known() -> None:
    harness = Harness()
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000, "ann")
    for number in range(5):
        harness.call(caller, server.address, Echo(number))
        harness.run(1)
    assert harness.guard.seen == [("r0/m0", "ann", "call", "test://echo")] * 5
    assert len(harness.guard.logins) == 1
    harness.guard.rejected["ann"] = "revoked"
    harness.call(caller, server.address, Echo(9))
    harness.run(1)
    assert harness.results[-1] == "denied"


def test_a_call_of_a_process_to_its_own_machine_is_checked_too() -> None:
    harness = Harness()
    server, caller = harness.echo("r0/m0"), harness.process("r0/m0", 9000, "ann")
    harness.guard.rejected["ann"] = "no"
    harness.call(caller, server.address, Echo(1))
    harness.run(1)
    assert harness.results == ["denied"]


@pytest.mark.parametrize("proxies", [True, False])
def test_without_proxies_nothing_is_skipped_either(proxies: bool) -> None:
    harness = Harness(proxies=proxies)
    server, caller = harness.echo("r0/m0"), harness.process("r1/m0", 9000, "ann")
    harness.call(caller, server.address, Echo(1))
    harness.run(1)
    harness.guard.rejected["ann"] = "no"
    harness.call(caller, server.address, Echo(2))
    harness.run(1)
    assert harness.results == [Echo(1), "denied"]
    assert len(harness.guard.seen) == 2
