"""Live migration against the closed form of pre-copy, and what happens when a part of it fails.

With memory M, bandwidth B and dirty rate D, r = D / B, round i sends M r^i. It stops at the first n with M r^n / B not
above the allowed downtime. The total is (M / B) (1 - r^(n+1)) / (1 - r), the downtime M r^n / B and the switch-over.
"""

import pytest

from tests.support.services.ecs_harness import EcsHarness

MB = 10**6


def harness_of(memory_mb: int, rate_mb: int) -> EcsHarness:
    """Hosts with a NIC that sends memory at this rate, and a flavour with so much memory."""
    flavours = {"of-test": {"cores": 1, "memory": f"{memory_mb}MB"}}
    cluster = {"machine": {"cores": 16, "memory": "64GiB", "disks": 2, "disk": "ssd-1tb", "nic": "25Gbit/s"}}
    return EcsHarness(cluster=cluster, flavours=flavours, migration={"rate": f"{rate_mb}MB/s"})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("memory_mb", "rate_mb", "dirty_mb", "rounds", "total_s", "downtime_ms"),
    [(4096, 1000, 200, 2, 5.079, 163.8), (8192, 1250, 625, 5, 12.902, 204.8)],
)
def test_pre_copy_follows_its_closed_form(memory_mb, rate_mb, dirty_mb, rounds, total_s, downtime_ms):
    harness = harness_of(memory_mb, rate_mb)
    (name,) = harness.do(harness.user().run("of-test"))
    # Every page that is written is a clean one: the form knows no working set.
    harness.guest(name).memory.write_steadily(dirty_mb * MB, memory_mb * MB)
    harness.do(harness.user().migrate(name))
    (moved,) = harness.facts("ecs.migrated")
    assert moved["rounds"] == rounds
    assert moved["time_s"] - moved["start_s"] == pytest.approx(total_s, rel=0.01)
    # The switch-over takes some milliseconds: the master's log, and the instance's disks.
    assert moved["downtime_s"] == pytest.approx(downtime_ms / 1000, abs=0.01)


def test_memory_that_is_written_faster_than_it_is_sent_is_copied_in_the_end_while_the_instance_is_stopped():
    harness = harness_of(2000, 1250)
    (name,) = harness.do(harness.user().run("of-test"))
    harness.guest(name).memory.write_steadily(1300 * MB, 2000 * MB)
    harness.do(harness.user().migrate(name))
    (moved,) = harness.facts("ecs.migrated")
    # After three times its memory, as Xen does; then all pages are dirty.
    assert moved["rounds"] == 3
    assert moved["downtime_s"] == pytest.approx(2000 / 1250, abs=0.05)


def test_a_small_working_set_is_copied_again_and_again_but_only_once_a_round():
    harness = harness_of(4000, 1000)
    (name,) = harness.do(harness.user().run("of-test"))
    harness.guest(name).memory.write_steadily(1300 * MB, 100 * MB)
    harness.do(harness.user().migrate(name))
    (moved,) = harness.facts("ecs.migrated")
    assert (moved["rounds"], moved["sent_bytes"]) == (1, 4100 * MB)


def test_the_instance_continues_computing_and_writing_where_it_was():
    harness = EcsHarness()
    user = harness.user()
    (name,) = harness.do(user.run("t-small"))
    guest, ended = harness.guest(name), []
    guest.compute(30 * 10**9, lambda: ended.append(harness.sim.now))
    started_ns = harness.sim.now
    harness.do(guest.get_disk("vda").write(0, 4096, (b"before",)))
    source = harness.host_of(name)
    (target,) = harness.do(user.migrate(name))
    assert harness.host_of(name) == target != source
    assert harness.guest(name) is guest
    assert guest.boot == 1
    assert harness.do(guest.get_disk("vda").read(0, 4096)) == [(b"before",)]
    harness.run(60)
    (moved,) = harness.facts("ecs.migrated")
    assert (ended[0] - started_ns) / 1e9 == pytest.approx(30 + moved["downtime_s"], abs=0.01)


def test_a_migration_to_where_it_is_and_to_where_no_room_is():
    flavours = {"whole": {"cores": 12, "memory": "1GiB"}}
    harness = EcsHarness(flavours=flavours)
    user = harness.user()
    one, other = harness.do(user.run("whole"), user.run("whole"))
    assert harness.do(user.migrate(one, harness.host_of(one))) == ["InvalidParameter.SameHost"]
    assert harness.do(user.migrate(one, harness.host_of(other))) == ["OperationDenied.NoStock"]


def test_an_instance_stays_when_its_target_dies():
    harness = EcsHarness()
    user = harness.user()
    (name,) = harness.do(user.run("r-large"))
    guest, source = harness.guest(name), harness.host_of(name)
    target = "r3/m2" if source != "r3/m2" else "r2/m2"
    harness.sim.call_later(5 * 10**9, harness.crash, target)
    assert harness.do(user.migrate(name, target)) == ["IncorrectInstanceStatus"]
    assert harness.host_of(name) == source
    assert guest.is_up
    assert not guest.owner.paused


def test_a_host_is_emptied_before_its_process_is_stopped():
    harness = EcsHarness()
    user = harness.user()
    names = harness.do(*(user.run("t-small") for _ in range(3)))
    host = harness.host_of(names[0])
    emptied: list[float] = []
    operator = harness.platform.kuafu.open_endpoint(
        harness.sim.owner("operator"),
        harness.platform.datacenter.machines[0],
        9_999,
        harness.platform.identities.issue_for_operator(),
    )
    harness.cell._context.vacating["ecs.host"](operator, host, False, lambda: emptied.append(harness.sim.now))
    harness.run(60)
    assert emptied
    assert not harness.cell.hosts[host].guests
    assert all(harness.guest(name).boot == 1 for name in names), "none was restarted"


def converging(dirty_mb: int, **keys):
    """An instance of 2,000 MB that is sent at 1,000 MB/s with auto-converge."""
    flavours = {"of-test": {"cores": 1, "memory": "2000MB"}}
    cluster = {"machine": {"cores": 16, "memory": "64GiB", "disks": 2, "disk": "ssd-1tb", "nic": "25Gbit/s"}}
    harness = EcsHarness(cluster=cluster, flavours=flavours, migration={"rate": "1000MB/s", "auto_converge": keys})
    (name,) = harness.do(harness.user().run("of-test"))
    harness.guest(name).memory.write_steadily(dirty_mb * MB, 2000 * MB)
    return harness, name


def test_auto_converge_trades_computing_time_for_a_short_pause():
    harness, name = converging(1250, initial="40%", increment="20%")
    started_ns, ended = harness.sim.now, []
    harness.guest(name).compute(30 * 10**9, lambda: ended.append(harness.sim.now))
    harness.do(harness.user().migrate(name))
    harness.run(60)
    # Rounds of 2 s and 2 s; at 40 % (r = 0.75) of 2 s and 1.5 s; at 60 % (r = 0.5) of 1.125 s and 0.5625 s.
    assert [each["throttle_ratio"] for each in harness.facts("ecs.migration_round")] == [0, 0, 0.4, 0.4, 0.6, 0.6]
    (moved,) = harness.facts("ecs.migrated")
    assert moved["downtime_s"] == pytest.approx(0.281, abs=0.01)
    assert (ended[0] - started_ns) / 1e9 == pytest.approx(30 + 0.4 * 3.5 + 0.6 * 1.6875 + 0.281, abs=0.02)


def test_the_limits_end_a_migration_that_the_largest_throttle_does_not():
    harness, name = converging(200_000)
    harness.do(harness.user().migrate(name))
    # Two rounds each at 0 % and 20 % to 90 %, then three times the memory at 99 %.
    (moved,) = harness.facts("ecs.migrated")
    assert (moved["rounds"], moved["error"]) == (21, "")


def interrupt_term(harness: EcsHarness) -> None:
    """End the master's term and start another in the same process, as when its Nuwa session is briefly in doubt."""
    master = next(master for master in harness.cell.masters if master.term is not None)
    master._drop_leadership()
    master._take_leadership()


@pytest.mark.slow
def test_a_user_does_not_wait_for_the_answer_of_a_term_that_has_ended():
    harness = harness_of(2000, 1000)
    (name,) = harness.do(harness.user().run("of-test"))
    start_ns = harness.sim.now
    harness.sim.call_later(10**9, interrupt_term, harness)
    harness.do(harness.user().migrate(name))
    # The migration takes 2 s. The master keeps its address, so only an answer ends the call before its 1,800 s are over.
    assert harness.sim.now - start_ns < 5 * 10**9
    harness.run(10)
    assert harness.guest(name).boot == 1
