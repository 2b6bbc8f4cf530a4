"""Disks and snapshots of ECS: attached to one host, thin, copied without a pause."""

import pytest

from tests.support.services.ecs_harness import GIB, EcsHarness

BLOCK = 4096


@pytest.fixture(scope="module")
def harness() -> EcsHarness:
    """A platform that all tests share."""
    return EcsHarness()


def test_a_disk_is_attached_detached_and_attached_to_another_instance(harness):
    user = harness.user()
    one, other = harness.do(user.run("t-small"), user.run("t-small"))
    (disk,) = harness.do(user.create_disk(GIB))
    harness.do(user.attach(disk, one))
    assert harness.do(user.attach(disk, other)) == ["IncorrectDiskStatus"]
    harness.do(harness.guest(one).get_disk("vdb").write(0, BLOCK, (b"kept",)))
    harness.do(user.detach(disk))
    assert "vdb" not in harness.guest(one).disks
    harness.do(user.attach(disk, other))
    assert harness.do(harness.guest(other).get_disk("vdb").read(0, BLOCK)) == [(b"kept",)]
    harness.do(user.detach(disk))
    harness.do(user.delete_disk(disk))
    assert harness.do(user.describe(disk))[0] == (None, "gone")


def test_an_instance_starts_with_a_disk_that_is_there_unless_it_is_being_copied(harness):
    """Otherwise the host that copies the disk may take it from the instance."""
    user = harness.user()
    (disk,) = harness.do(user.create_disk(GIB))

    def at_once():
        yield from user.snapshot(disk, waits=False)
        return (yield from user.run("t-small", existing=[disk]))

    assert harness.do(at_once()) == ["IncorrectDiskStatus"]
    (name,) = harness.do(user.run("t-small", existing=[disk]))
    assert harness.guest(name).get_disk("vdb").record.id == disk


def test_a_disk_takes_space_only_where_it_was_written(harness):
    (name,) = harness.do(harness.user().run("t-small", disks=[(100 * GIB, "")]))
    disk = harness.guest(name).get_disk("vdb")
    harness.do(disk.write(50 * GIB, BLOCK, (b"far",)))
    (segments,) = harness.do(_names(harness, disk.record.files[0]))
    assert len(segments) == 1
    assert harness.do(disk.read(50 * GIB - BLOCK, 2 * BLOCK)) == [(b"", b"far")]


def _names(harness, path):
    guest = next(iter(harness.cell.hosts.values()))
    return (yield from guest._pangu.list(path))


def test_a_snapshot_has_the_blocks_of_one_instant(harness):
    user = harness.user()
    (name,) = harness.do(user.run("t-small", disks=[(GIB, "")]))
    disk = harness.guest(name).get_disk("vdb")
    harness.do(disk.write(0, 3 * BLOCK, (b"a", b"b", b"c")))
    (snapshot,) = harness.do(user.snapshot(disk.record.id))
    harness.do(disk.write(BLOCK, BLOCK, (b"later",)))
    (copy,) = harness.do(user.run("t-small", disks=[(2 * GIB, snapshot)]))
    assert harness.do(harness.guest(copy).get_disk("vdb").read(0, 4 * BLOCK)) == [(b"a", b"b", b"c", b"")]
    assert harness.do(disk.read(0, 4 * BLOCK)) == [(b"a", b"later", b"c", b"")]
    assert (
        harness.do(user.create_disk(GIB, snapshot), user.create_disk(GIB // 2, snapshot))[1] == "InvalidDiskSize.TooSmall"
    )


def test_snapshots_of_snapshots_and_their_end(harness):
    user = harness.user()
    (name,) = harness.do(user.run("t-small", disks=[(GIB, "")]))
    disk = harness.guest(name).get_disk("vdb")
    harness.do(disk.write(0, BLOCK, (b"first",)))
    (first,) = harness.do(user.snapshot(disk.record.id))
    harness.do(disk.write(BLOCK, BLOCK, (b"second",)))
    (second,) = harness.do(user.snapshot(disk.record.id))
    # Only what is new was copied.
    assert [fact["size_bytes"] for fact in harness.facts("ecs.snapshot_ready")[-2:]] == [BLOCK, BLOCK]
    harness.do(user.delete_snapshot(first))
    (copy,) = harness.do(user.run("t-small", disks=[(GIB, second)]))
    assert harness.do(harness.guest(copy).get_disk("vdb").read(0, 2 * BLOCK)) == [(b"first", b"second")]


def test_an_instance_boots_from_the_snapshot_of_a_system_disk(harness):
    user = harness.user()
    (name,) = harness.do(user.run("t-small"))
    disk = harness.guest(name).get_disk("vda")
    harness.do(disk.write(GIB, BLOCK, (b"set up",)))
    (snapshot,) = harness.do(user.snapshot(disk.record.id))
    (copy,) = harness.do(user.run("t-small", snapshot=snapshot))
    assert harness.do(harness.guest(copy).get_disk("vda").read(GIB, BLOCK)) == [(b"set up",)]


def test_the_system_disk_goes_with_its_instance_and_the_others_stay(harness):
    user = harness.user()
    (name,) = harness.do(user.run("t-small", disks=[(GIB, "")]))
    system, data = (disk for _, disk in harness.guest(name).record.disks)
    harness.do(user.change(name, "delete"))
    assert harness.do(user.describe(system), user.describe(data))[0] == (None, "gone")
    assert harness.do(user.describe(data))[0][1] == "available"


@pytest.mark.parametrize("operation", ["read", "write", "preload", "flush"])
def test_closing_waits_for_an_operation_that_was_issued_at_the_same_instant(harness, operation):
    (name,) = harness.do(harness.user().run("t-small", disks=[(GIB, "")]))
    disk = harness.guest(name).get_disk("vdb")

    def issue_and_close():
        ended = next(disk.flush() if operation == "flush" else getattr(disk, operation)(0, BLOCK))
        yield from disk.close()
        return ended.triggered

    assert harness.do(issue_and_close()) == [True]
