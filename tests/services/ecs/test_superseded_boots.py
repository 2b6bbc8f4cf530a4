"""Instances outlive their control plane. Superseded boots are fenced, and stop when their host returns."""

from collections.abc import Callable
from functools import partial

import pytest

from feitian_sim.kernel import SimulatedError, Steps, noop
from feitian_sim.services.ecs.host.guest import Guest
from feitian_sim.services.ecs.host.layered_disk import BLOCK_BYTES
from feitian_sim.services.ecs.records import SYSTEM_DEVICE
from tests.support.services.instance_harness import InstanceHarness

_SEGMENT_BYTES = 1 << 20
#: Longer than the timeout of a host and a boot.
_GIVEN_UP_S = 4


@pytest.fixture
def harness() -> InstanceHarness:
    # With a long lease in Pangu, and deleted files kept, only the fence can stop a write.
    return InstanceHarness("pangu.writer_lease=60s", "pangu.reclaim_after=1h")


def _guest(harness: InstanceHarness, name: str) -> Guest:
    """The boot of an instance that the master has in its records."""
    return harness.cell.hosts[harness.controller.instances[name].host].guests[name]


def _run_apart_from_master(harness: InstanceHarness, *, is_pinned: bool = False) -> Guest:
    """Start an idle instance on a host without a master, and write to the first segment of its disk."""
    guest = _guest(harness, harness.run("idle", first_hosts=("r3/m0",), is_pinned=is_pinned))
    assert _can_write(harness, guest, segment=0)
    return guest


def _cut_off(harness: InstanceHarness, guest: Guest) -> Callable[[], object]:
    """Cut a guest's host from the leading master only. Returns a function that heals the link."""
    datacenter = harness.platform.datacenter
    token = datacenter.network.partition([[guest.machine], [datacenter.machine(harness.master)]], bystanders=True)
    return partial(datacenter.network.heal, token)


def _can_write(harness: InstanceHarness, guest: Guest, segment: int, value: bytes = b"old") -> bool:
    def write() -> Steps:
        try:
            yield from guest.get_disk(SYSTEM_DEVICE).write(segment * _SEGMENT_BYTES, BLOCK_BYTES, [value])
        except SimulatedError:
            return False
        return True

    process = harness.sim.process(write())
    # A host ends the operations of a guest whose disk has failed.
    while not process.processed and guest.owner.alive:
        harness.wait(0.05)
    return guest.owner.alive and bool(process.value)


@pytest.mark.slow
@pytest.mark.parametrize("role", ["ecs.master", "nuwa.server"])
def test_instances_run_on_while_a_control_plane_is_away(harness: InstanceHarness, role: str):
    guest = _run_apart_from_master(harness)
    servers = [daemon for daemon in harness.platform.context.daemons if daemon.role == role]
    for daemon in servers:
        daemon.kill()
    harness.wait(_GIVEN_UP_S)
    assert guest.owner.alive
    for daemon in servers:
        daemon.start()
    harness.wait(_GIVEN_UP_S)
    assert _guest(harness, guest.id) is guest
    assert _can_write(harness, guest, segment=0)


@pytest.mark.slow
@pytest.mark.parametrize("segment", [0, 1, 2], ids=["open before", "created by the next boot", "new"])
def test_a_superseded_boot_writes_to_no_segment(harness: InstanceHarness, segment: int):
    old = _run_apart_from_master(harness)
    _cut_off(harness, old)
    harness.wait(2)
    assert _can_write(harness, old, segment=0), "its host's lease has ended, which does not concern it"
    harness.wait(2)
    new = _guest(harness, old.id)
    assert _can_write(harness, new, segment=1, value=b"new")
    assert old.owner.alive
    assert not _can_write(harness, old, segment)
    assert not old.owner.alive
    assert _can_write(harness, new, segment=1, value=b"new")
    assert harness.do(new.get_disk(SYSTEM_DEVICE).read(0, BLOCK_BYTES)) == [(b"old",)]


def test_the_generations_of_the_next_master_are_later(harness: InstanceHarness):
    old = _run_apart_from_master(harness)
    next(master for master in harness.cell.masters if master.term is not None).daemon.kill()
    harness.pause(old.machine.name)
    harness.wait(2 + _GIVEN_UP_S)
    assert _guest(harness, old.id).get_disk(SYSTEM_DEVICE).fence > old.get_disk(SYSTEM_DEVICE).fence


@pytest.mark.slow
@pytest.mark.parametrize("segment", [0, 1], ids=["open before", "new"])
def test_a_deleted_instance_neither_writes_nor_leaves_files(harness: InstanceHarness, segment: int):
    old = _run_apart_from_master(harness)
    (folder,) = old.get_disk(SYSTEM_DEVICE).record.files
    _cut_off(harness, old)
    harness.do(harness.client.change(old.id, "delete"))
    harness.wait(1)
    assert old.owner.alive
    assert not _can_write(harness, old, segment)
    (names,) = harness.do(harness.cell.hosts["r3/m1"]._pangu.list("/ecs/disks/"))
    assert not any(folder.endswith(name) for name in names)


def test_a_stopped_instance_ends_when_its_host_returns(harness: InstanceHarness):
    old = _run_apart_from_master(harness)
    heal = _cut_off(harness, old)
    harness.do(harness.client.change(old.id, "stop"))
    assert old.owner.alive
    heal()
    harness.wait(3)
    assert not harness.host_of(old.id)


def test_a_pinned_instance_runs_until_its_host_returns_and_then_boots_there(harness: InstanceHarness):
    old = _run_apart_from_master(harness, is_pinned=True)
    heal = _cut_off(harness, old)
    harness.wait(_GIVEN_UP_S)
    assert _can_write(harness, old, segment=1)
    heal()
    harness.wait(3)
    new = _guest(harness, old.id)
    assert (new.boot, new.machine, old.owner.alive) == (2, old.machine, False)
    assert harness.do(new.get_disk(SYSTEM_DEVICE).read(_SEGMENT_BYTES, BLOCK_BYTES)) == [(b"old",)]


def test_a_superseded_boot_stops_before_its_room_is_reused():
    harness = InstanceHarness("ecs.hosts.resources.memory=64MiB")
    old = _run_apart_from_master(harness)
    waiting = harness.run("idle")
    harness.do(harness.client.change(waiting, "stop"))
    for _ in range(len(harness.cell.hosts) - 1):
        harness.run("idle")
    heal = _cut_off(harness, old)
    harness.do(harness.client.change(old.id, "stop"))
    harness.controller.set_goal(harness.controller.instances[waiting], "running", noop)
    heal()
    # EC3 fails if both run at once.
    harness.wait(3)
    assert harness.host_of(waiting) == old.machine.name
