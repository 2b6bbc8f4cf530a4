"""Requests and commands that arrive after later ones, when their senders have long given up."""

from collections.abc import Callable
from typing import Any

import pytest

from feitian_sim.kernel import SECOND, noop
from feitian_sim.kuafu import Endpoint
from feitian_sim.services.ecs import messages as m
from feitian_sim.services.ecs.errors import TIMEOUT, EcsError
from feitian_sim.services.ecs.master import server
from tests.support.services.instance_harness import InstanceHarness


@pytest.fixture
def harness() -> InstanceHarness:
    return InstanceHarness("ecs.client={deadline: 3s, attempts: 1}")


def give_up(harness: InstanceHarness, monkeypatch: pytest.MonkeyPatch, steps: Any) -> Callable[[], None]:
    """Run an operation whose request does not reach the master in time. Returns the function that lets it arrive."""
    held: list[Any] = []

    def fail() -> Any:
        with pytest.raises(EcsError, match=TIMEOUT):
            yield from steps

    with monkeypatch.context() as patch:
        patch.setattr(server, "_execute", lambda *args: held.append(args))
        harness.do(fail())

    def deliver() -> None:
        server._execute(*held[0])
        harness.wait(2)

    return deliver


def record_calls(monkeypatch: pytest.MonkeyPatch, kind: type) -> list[Callable[[], object]]:
    """Return a list that gets, for each call with a message of this kind, the function that sends it again."""
    call, found = Endpoint.call, list[Callable[[], object]]()

    def record(endpoint: Endpoint, address: str, message: object, *args: Any, **options: Any) -> Any:
        if isinstance(message, kind):
            found.append(lambda: call(endpoint, address, message, SECOND, noop, noop))
        return call(endpoint, address, message, *args, **options)

    monkeypatch.setattr(Endpoint, "call", record)
    return found


def test_a_late_stop_does_not_undo_a_start(harness: InstanceHarness, monkeypatch: pytest.MonkeyPatch):
    name, client = harness.run(), harness.client
    deliver = give_up(harness, monkeypatch, client.change(name, "stop"))
    harness.do(client.change(name, "start"))
    deliver()
    assert harness.controller.instances[name].goal == "running"


def test_a_deposed_leader_does_not_create_what_its_successor_has_deleted(
    harness: InstanceHarness, monkeypatch: pytest.MonkeyPatch
):
    deposed = harness.cell.client(harness.platform.datacenter.client_machines[1], "tenant")
    harness.wait(1)
    deliver = give_up(harness, monkeypatch, deposed.run("small", image="tiny", name="web", epoch=1))
    harness.do(harness.client.change(harness.run(name="web", epoch=2), "delete"))
    deliver()
    assert not harness.controller.instances


def test_a_late_registration_does_not_end_an_instance_that_has_started_since(monkeypatch: pytest.MonkeyPatch):
    harness = InstanceHarness()
    hellos = record_calls(monkeypatch, m.HelloHost)
    for _ in range(2):
        for host in harness.cell.hosts.values():
            host._register()
        harness.wait(1)
    name = harness.run()
    for send in hellos[: len(harness.cell.hosts)]:
        send()
    harness.wait(2)
    assert harness.controller.instances[name].boot == 1


def test_late_commands_do_not_start_or_take_an_instance_that_runs_elsewhere(monkeypatch: pytest.MonkeyPatch):
    harness = InstanceHarness()
    boots, takes = record_calls(monkeypatch, m.BootInstance), record_calls(monkeypatch, m.TakeInstance)
    name = harness.run()
    first = harness.host_of(name)
    harness.do(harness.client.migrate(name))
    started = harness.record_contact("ecs.boot_started")
    boots[0]()
    harness.wait(1)
    assert started == []
    harness.do(harness.client.migrate(name, first))
    takes[0]()
    harness.wait(1)
    assert harness.cell.hosts[first].guests[name].machine.name == first
    assert harness.controller.instances[name].boot == 1
