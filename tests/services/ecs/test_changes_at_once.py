"""Changes of an instance that meet: with each other, and with faults in the middle of a migration."""

from contextlib import suppress
from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.services.ecs.errors import NO_SNAPSHOT, EcsError
from feitian_sim.services.ecs.host.server import EcsHost
from tests.support.services.instance_harness import InstanceHarness


@pytest.fixture
def harness() -> InstanceHarness:
    return InstanceHarness()


def test_a_stop_is_not_undone_by_a_disk_that_is_being_detached(harness: InstanceHarness):
    name, client = harness.run(), harness.client
    (disk,) = harness.do(client.create_disk(1 << 30))
    harness.do(client.attach(disk, name))
    harness.do(client.detach(disk), client.change(name, "stop"))
    assert harness.do(client.describe(name), client.describe(disk)) == [
        (harness.controller.instances[name], "stopped"),
        (harness.controller.disks[disk], "available"),
    ]


def test_a_disk_is_attached_to_an_instance_that_moves_meanwhile(harness: InstanceHarness):
    name, client = harness.run(), harness.client
    (disk,) = harness.do(client.create_disk(1 << 30))
    harness.do(client.migrate(name), client.attach(disk, name))
    guest = harness.cell.hosts[harness.host_of(name)].guests[name]
    assert [disk.record.id for disk in guest.disks.values()] == [f"d-{name[2:]}", disk]


def test_a_snapshot_is_given_up_when_its_disk_is_deleted_before_it_is_copied(harness: InstanceHarness):
    client = harness.client

    def steps() -> Any:
        disk = yield from client.create_disk(1 << 30)
        snapshot = yield from client.snapshot(disk, waits=False)
        yield from client.delete_disk(disk)
        yield from client.describe(snapshot, "ready")
        yield from client.create_disk(0, snapshot)

    assert harness.do(code_of(steps())) == [NO_SNAPSHOT]


def code_of(steps: Any) -> Any:
    """The code with which the steps fail."""
    try:
        yield from steps
    except EcsError as error:
        return error.code


@pytest.mark.slow
@pytest.mark.parametrize("victim", ["source", "target"])
def test_an_instance_boots_again_when_a_host_is_paused_after_the_switch(harness: InstanceHarness, victim: str):
    """The paused one must not continue with what it has of the instance."""
    name = harness.run()
    source, paused = harness.host_of(name), []

    def switched(_: int, fact: Any) -> None:
        if fact.reason == "moved":
            paused.append(source if victim == "source" else fact.host)
            harness.pause(paused[0])

    harness.sim.facts.subscribe("ecs.instance_placed", switched)
    harness.sim.process(caught(harness.client.migrate(name)))
    harness.wait(6)
    harness.resume(paused[0])
    harness.wait(3)
    now = harness.controller.instances[name]
    assert now.boot > 1
    assert harness.host_of(name) == now.host


def caught(steps: Any) -> Any:
    """Take the steps, whatever comes of them."""
    with suppress(EcsError):
        yield from steps


@pytest.mark.slow
def test_an_instance_stays_when_the_master_dies_before_its_switch_is_in_the_log(harness: InstanceHarness):
    """Its source must not have been notified that it moves."""
    name = harness.run()
    master = harness.master

    def switched(_: int, fact: Any) -> None:
        if fact.reason == "moved":
            next(server for server in harness.cell.masters if server.machine.name == master).daemon.kill()

    harness.sim.facts.subscribe("ecs.instance_placed", switched)
    harness.sim.process(caught(harness.client.migrate(name)))
    harness.wait(8)
    assert harness.master != master
    # It runs on, wherever the repeated request has brought it.
    assert harness.host_of(name)
    assert harness.controller.instances[name].boot == 1


def test_a_snapshot_finishes_elsewhere_when_its_host_hangs(harness: InstanceHarness):
    name = harness.run()
    harness.pause(harness.host_of(name))
    (snapshot,) = harness.do(harness.client.snapshot(f"d-{name[2:]}", waits=False))
    assert harness.do(harness.client.describe(snapshot))[0][1] == "progressing"
    assert harness.do(harness.client.describe(snapshot, "ready"))[0][1] == "ready"


def test_a_reboot_ends_the_migration_that_it_interrupts(harness: InstanceHarness):
    name, client = harness.run(), harness.client
    harness.do(code_of(client.migrate(name)), client.change(name, "reboot"))
    assert harness.do(code_of(client.migrate(name))) == [None]


@pytest.mark.slow
@pytest.mark.parametrize("change", ["migrate", "start"])
def test_a_late_copy_for_a_snapshot_does_not_fence_the_instance(monkeypatch: pytest.MonkeyPatch, change: str):
    """The first command to copy is delayed, and the instance is meanwhile sent to another host."""
    copy, copiers = EcsHost._serve_copy_disk, []

    def late(host: EcsHost, call: Any) -> None:
        copiers.append(host.machine.name)
        host.process.call_later(2 * SECOND if len(copiers) == 1 else 0, copy, host, call)

    monkeypatch.setattr(EcsHost, "_serve_copy_disk", late)
    harness = InstanceHarness()
    # The first instance occupies the host that copies the disks of stopped instances.
    _, name, client = harness.run(), harness.run(), harness.client
    # Only segments that have been written can be fenced.
    harness.wait(1)
    if change == "start":
        harness.do(client.change(name, "stop"))
    (snapshot,) = harness.do(client.snapshot(f"d-{name[2:]}", waits=False))
    harness.do(client.migrate(name) if change == "migrate" else client.change(name, "start"))
    assert harness.host_of(name) != copiers[0]
    harness.wait(4)
    assert harness.controller.instances[name].boot == (1 if change == "migrate" else 2)
    assert harness.do(client.describe(snapshot))[0][1] == "ready"


def test_a_host_accepts_the_first_disk_command_of_a_new_master(harness: InstanceHarness):
    name, client, master = harness.run(), harness.client, harness.master
    (disk,) = harness.do(client.create_disk(1 << 30))
    for _ in range(3):
        harness.do(client.attach(disk, name))
        harness.do(client.detach(disk))
    guest = harness.cell.hosts[harness.host_of(name)].guests[name]
    next(server for server in harness.cell.masters if server.machine.name == master).daemon.kill()
    harness.wait(5)
    assert harness.master != master
    # Numbered from 0 again, the command would be rejected five times, with a backoff after each.
    harness.do(client.attach(disk, name), within_s=0.4)
    assert guest.disks["vdb"].record.id == disk


def test_a_host_that_was_declared_dead_abandons_its_copy(monkeypatch: pytest.MonkeyPatch):
    """It hangs before it opens the disk of a stopped instance, and resumes when that runs on another host."""
    copy, hung = EcsHost._copy_free_disk, list[str]()

    def hanging(host: EcsHost, order: Any) -> Any:
        hung.append(host.machine.name)
        harness.pause(hung[0])
        yield harness.sim.timeout(SECOND)
        return (yield from copy(host, order))

    monkeypatch.setattr(EcsHost, "_copy_free_disk", hanging)
    harness = InstanceHarness()
    name, client = harness.run(), harness.client
    harness.wait(1)
    harness.do(client.change(name, "stop"))
    (snapshot,) = harness.do(client.snapshot(f"d-{name[2:]}", waits=False))
    harness.do(client.change(name, "start"))
    harness.wait(0.2)
    harness.resume(hung[0])
    harness.do(client.describe(snapshot, "ready"))
    harness.wait(1)
    assert harness.cell.hosts[harness.host_of(name)].guests[name].boot == 2
