"""Instances whose hosts die, pause or are cut off, and masters that succeed each other."""

import pytest

from tests.support.services.instance_harness import InstanceHarness


@pytest.fixture
def harness() -> InstanceHarness:
    return InstanceHarness()


@pytest.mark.slow
def test_instances_of_a_host_that_died_with_the_master_start_elsewhere(harness: InstanceHarness):
    name = harness.run()
    if harness.host_of(name) != harness.master:
        harness.do(harness.client.migrate(name, harness.master))
    host = harness.platform.datacenter.machine(harness.master)
    host.crash("a test")
    # The next master has had no heartbeat from this host.
    harness.wait(8)
    assert harness.host_of(name) not in ("", host.name)


def test_a_host_that_was_paused_for_longer_than_its_lease_obeys_no_order_of_before(harness: InstanceHarness):
    name = harness.run()
    before = harness.host_of(name)
    started = harness.record_contact("ecs.boot_started")
    # The host gets the order to boot it again when it continues, before its timers.
    harness.sim.process(harness.client._change(name, "reboot", ""))
    harness.pause(before)
    harness.wait(5)
    harness.resume(before)
    harness.wait(1)
    assert harness.host_of(name) not in ("", before)
    assert [fact.host for fact in started] == [harness.host_of(name)]


def test_sessions_of_two_masters_differ(harness: InstanceHarness):
    before = {host.session for host in harness.controller.registry.hosts.values()}
    next(master for master in harness.cell.masters if master.term is not None).daemon.kill()
    harness.wait(6)
    after = {host.session for host in harness.controller.registry.hosts.values()}
    assert after
    assert not before & after


def test_the_master_learns_of_resources_that_change_during_a_registration(harness: InstanceHarness):
    name, host = next((name, host) for name, host in harness.cell.hosts.items() if host.held[0])
    worker = harness.sim.owner("another worker")
    host.open(worker, 1000, 1 << 30)
    worker.kill()
    harness.wait(3)
    assert harness.controller.registry.hosts[name].held == host.held


def test_a_host_that_loses_one_of_two_workers_keeps_only_the_instances_that_fit(harness: InstanceHarness):
    names = [harness.run()]
    host = harness.cell.hosts[harness.host_of(names[0])]
    room = host.held[0] // 1000 // harness.controller.instances[names[0]].cores
    worker = harness.sim.owner("another worker")
    host.open(worker, *host.held)
    harness.wait(1)
    while len(host.guests) <= room:
        names.append(harness.run())
        if harness.host_of(names[-1]) != host.machine.name:
            harness.do(harness.client.migrate(names[-1], host.machine.name))
    worker.kill()
    assert len(host.guests) == room
    harness.wait(3)
    running = [name for each in harness.cell.hosts.values() for name, guest in each.guests.items() if guest.is_up]
    assert sorted(running) == sorted(names)
