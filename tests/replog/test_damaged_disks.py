"""A member whose disk is in trouble: a torn tail is normal, a damaged journal is a lost disk, a failed sync ends it."""

from typing import Any

import pytest

from feitian_sim.hardware.release import ORIGINAL
from feitian_sim.replog import ReplogConfig
from tests.support.replog.replog_harness import SECOND, Harness


class Damaged(Harness):
    """A group that has decided something, and what was reported of blank members."""

    def __init__(self, size: int = 5, *, seed: int = 1, is_bare: bool = False, **config: Any) -> None:
        # Beats are sent: while they are left out, a member that does not vote learns of the latest commands only with the
        # next one.
        super().__init__(size, config=ReplogConfig(elide=False, **config), seed=seed, is_bare=is_bare)
        self.blank: list[int] = []
        self.recovered: list[int] = []
        self.sim.facts.subscribe("replog.member_blank", lambda _, what: self.blank.append(what.member))
        self.sim.facts.subscribe("replog.member_recovered", lambda _, what: self.recovered.append(what.member))
        if not is_bare:
            self.say(range(10))

    def say(self, commands: Any) -> None:
        for command in commands:
            self.propose(self.leader if self.leader is not None else 0, command)
        self.run(1)

    def disk(self, member: int) -> Any:
        return self.daemons[member].machine.disks[0]

    def crash(self, member: int) -> None:
        machine = self.daemons[member].machine
        machine.crash("test")
        self.run(0.5)
        machine.restart()
        self.run(2)

    def agree(self) -> bool:
        """Whether all that run hold all that was answered, in one order."""
        states = [self.states[number].commands for number, daemon in enumerate(self.daemons) if daemon.alive]
        return all(state == states[0] for state in states) and set(self.results) <= set(states[0])


@pytest.mark.slow
@pytest.mark.parametrize("uniform", [0.001, 0.5, 0.999])
def test_a_member_that_lost_a_durable_record_votes_no_more_and_catches_up(uniform: float) -> None:
    harness = Damaged()
    assert harness.disk(3).lose_record(uniform)
    harness.say(range(10, 20))
    assert harness.blank == []
    harness.crash(3)
    assert harness.blank == [3]
    assert not harness.logs[3].replica.is_voter
    harness.say(range(20, 30))
    assert harness.agree()
    # It stays one that does not vote: its new journal says so.
    harness.crash(3)
    assert harness.blank == [3]
    assert not harness.logs[3].replica.is_voter
    harness.run(2)
    assert harness.agree()


def test_a_damaged_snapshot_is_a_lost_disk_too() -> None:
    harness = Damaged(snapshot_every=20)
    harness.say(range(10, 70))
    name = next(name for name in harness.disk(2)._journals if name.endswith("snapshots"))
    harness.disk(2).journal(name).lose(0)
    harness.crash(2)
    assert harness.blank == [2]
    harness.say(range(70, 80))
    assert harness.agree()


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
def test_a_tail_that_a_crash_tore_off_is_normal(seed: int) -> None:
    harness = Damaged(3, seed=seed)
    for member in range(3):
        stream = harness.sim.stream("test", f"{member}")
        harness.disk(member).trouble.tear_with(lambda journal, stream=stream: stream.child(journal))
    for number in range(20):
        harness.propose(0, f"c{number}")
    harness.sim.run_until(harness.sim.now + (seed + 1) * SECOND // 5000)
    for daemon in harness.daemons:
        daemon.machine.crash("test")
    for daemon in harness.daemons:
        daemon.machine.restart()
    harness.run(3)
    assert harness.blank == []
    assert sorted(harness.recovered) == [0, 1, 2]
    harness.say(["after"])
    assert "after" in harness.results
    assert harness.agree()


@pytest.mark.parametrize("member", [0, 2])
def test_a_member_whose_sync_fails_starts_again_from_what_is_durable(member: int) -> None:
    harness = Damaged()
    harness.disk(member).trouble.failing_syncs = 1
    for number in range(10, 20):
        harness.propose(0, number)
    harness.run(0.05)
    assert not harness.daemons[member].alive
    harness.run(3)
    assert (harness.daemons[member].alive, harness.daemons[member].incarnation) == (True, 2)
    assert harness.recovered == [member]
    harness.say(range(20, 30))
    assert harness.blank == []
    assert harness.agree()


@pytest.mark.slow
def test_a_readonly_disk_keeps_a_member_out_while_it_lasts() -> None:
    harness = Damaged()
    harness.disk(2).trouble.read_only = True
    harness.say(range(10, 20))
    assert set(range(20)) <= set(harness.results)
    assert harness.daemons[2].incarnation > 1
    harness.disk(2).trouble.read_only = False
    harness.run(60)
    assert harness.daemons[2].alive
    assert harness.logs[2].ready
    assert harness.blank == []
    assert harness.agree()


def test_a_hung_disk_holds_one_member_up_and_nobody_else() -> None:
    harness = Damaged()
    harness.disk(2).trouble.hung = True
    harness.say(range(10, 20))
    assert set(range(20)) <= set(harness.results)
    harness.disk(2).trouble.hung = False
    harness.run(2)
    assert harness.daemons[2].incarnation == 1
    assert harness.agree()


@pytest.mark.parametrize("member", [0, 2])
def test_a_member_whose_disk_has_failed_is_silent_until_it_has_a_new_one(member: int) -> None:
    """Leader or not: it neither stands, nor votes, nor rejects; then it is one that has lost its disk."""
    harness = Damaged()
    harness.disk(member).fail("wear")
    harness.run(3)
    assert harness.leader not in (None, member)
    harness.say(range(10, 20))
    assert not harness.daemons[member].alive
    harness.disk(member).replace()
    assert harness.blank == [member]
    harness.say(range(20, 30))
    assert set(range(30)) <= set(harness.results)
    assert not harness.logs[member].replica.is_voter
    assert harness.agree()


def test_a_member_of_a_wiped_disk_is_blank() -> None:
    harness = Damaged()
    harness.disk(4).wipe()
    harness.crash(4)
    assert harness.blank == [4]
    harness.say(range(10, 20))
    assert harness.agree()


def test_a_group_is_founded_when_its_members_are_installed_and_only_once() -> None:
    """They start at different times on empty disks. Later an empty disk is a lost one."""
    harness = Damaged(3, is_bare=True)
    for daemon in harness.daemons:
        daemon.release = ORIGINAL
        harness.run(2)
        daemon.start()
    harness.run(2)
    harness.say(range(10))
    assert len(harness.results) == 10
    assert not harness.blank
    assert all(log.replica.is_voter for log in harness.logs.values())
    harness.disk(2).wipe()
    harness.crash(2)
    assert harness.blank == [2]
    assert harness.agree()


@pytest.mark.slow
def test_a_member_whose_disk_is_full_stays_out_while_it_lasts_and_loses_nothing() -> None:
    harness = Damaged()
    disk = harness.disk(2)
    disk.trouble.occupied_bytes = disk.free_bytes
    harness.say(range(10, 20))
    assert set(range(20)) <= set(harness.results)
    assert harness.daemons[2].incarnation > 1
    disk.trouble.occupied_bytes = 0
    harness.run(60)
    assert harness.logs[2].ready
    assert harness.blank == []
    assert harness.agree()


@pytest.mark.slow
def test_a_member_that_lost_its_disk_and_may_not_write_either_comes_back_as_blank() -> None:
    harness = Damaged()
    harness.disk(2).wipe()
    harness.disk(2).trouble.read_only = True
    harness.crash(2)
    assert not harness.daemons[2].alive
    harness.disk(2).trouble.read_only = False
    harness.run(60)
    harness.say(range(10, 20))
    assert harness.daemons[2].alive
    assert not harness.logs[2].replica.is_voter
    assert harness.agree()


@pytest.mark.slow
def test_damage_that_was_found_is_found_again_if_nothing_new_was_durable_before_the_next_crash() -> None:
    harness = Damaged()
    assert harness.disk(3).lose_record(0.5)
    harness.disk(3).trouble.read_only = True
    harness.crash(3)
    harness.crash(3)
    assert set(harness.blank) == {3}
    harness.disk(3).trouble.read_only = False
    harness.run(60)
    assert not harness.logs[3].replica.is_voter


@pytest.mark.slow
def test_small_reads_and_syncs_that_fail_end_the_process_and_never_the_promises() -> None:
    harness = Damaged()
    for member in (1, 2):
        disk = harness.disk(member)
        disk.trouble.fail_share(0.3, harness.sim.stream("test", disk.name))
    for number in range(10, 40):
        harness.propose(0, number)
        harness.run(0.05)
    harness.run(5)
    assert set(range(40)) <= set(harness.results)
    assert harness.daemons[1].incarnation > 1
    assert harness.blank == []
    harness.run(120)
    assert harness.agree()
