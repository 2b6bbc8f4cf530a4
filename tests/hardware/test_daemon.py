"""Daemons: a process dies whole (design rule 4) and boots with its machine."""

from collections.abc import Generator
from typing import Any

import pytest

from feitian_sim.hardware import ClusterConfig, Daemon, DataCenter, Machine
from feitian_sim.hardware.release import Release
from feitian_sim.kernel import SECOND, Owner, Simulation


@pytest.fixture
def datacenter(sim: Simulation) -> DataCenter:
    return DataCenter(sim, ClusterConfig(racks=2, machines_per_rack=1))


@pytest.fixture
def machine(datacenter: DataCenter) -> Machine:
    return datacenter.machines[0]


class Ticker:
    """A daemon that notes each second that it lives."""

    def __init__(self, sim: Simulation, machine: Machine, *, autostart: bool = True) -> None:
        self.sim = sim
        self.log: list[tuple[int, str]] = []
        self.daemon = Daemon(machine, f"ticker@{machine.name}", "test.ticker", self.boot, autostart=autostart)

    def boot(self, owner: Owner) -> None:
        self.log.append((self.sim.now // SECOND, f"{owner.name} boots"))
        owner.process(self.tick(owner))

    def tick(self, owner: Owner) -> Generator[Any, Any]:
        while True:
            yield self.sim.timeout(SECOND)
            self.log.append((self.sim.now // SECOND, owner.name.partition("#")[2]))


def test_a_daemon_lives_in_numbered_incarnations(sim: Simulation, machine: Machine) -> None:
    ticker = Ticker(sim, machine)
    assert not ticker.daemon.alive
    ticker.daemon.start()
    sim.run_until(SECOND + 1)
    ticker.daemon.kill()
    assert not ticker.daemon.alive
    sim.run_until(3 * SECOND)
    ticker.daemon.start()
    sim.run_until(4 * SECOND + 1)
    assert ticker.log == [
        (0, "ticker@r0/m0#1 boots"),
        (1, "1"),
        (3, "ticker@r0/m0#2 boots"),
        (4, "2"),
    ]


def test_starting_the_living_changes_nothing(sim: Simulation, machine: Machine) -> None:
    ticker = Ticker(sim, machine)
    ticker.daemon.start()
    ticker.daemon.start()
    assert ticker.daemon.incarnation == 1


def test_a_machine_takes_its_daemons_down_and_boots_them(sim: Simulation, machine: Machine) -> None:
    ticker, manual = Ticker(sim, machine), Ticker(sim, machine, autostart=False)
    ticker.daemon.start()
    manual.daemon.start()
    machine.crash("test")
    assert not ticker.daemon.alive
    assert not manual.daemon.alive
    ticker.daemon.start()
    assert not ticker.daemon.alive, "nothing starts on a machine that is down"
    machine.restart()
    assert ticker.daemon.incarnation == 2
    assert ticker.daemon.alive
    assert not manual.daemon.alive


def test_a_daemon_runs_only_while_there_is_the_disk_of_its_journal(machine: Machine) -> None:
    disk = machine.disks[0]
    daemon = Daemon(machine, "keeper", "test", lambda owner: None, disk=disk)
    neighbour = Daemon(machine, "neighbour", "test", lambda owner: None)
    daemon.start()
    neighbour.start()
    disk.fail("wear")
    assert (daemon.alive, neighbour.alive) == (False, True)
    machine.crash("test")
    machine.restart()
    assert (daemon.alive, neighbour.alive) == (False, True)
    disk.replace()
    assert daemon.alive
    assert daemon.incarnation == 2


def test_a_new_disk_starts_nothing_that_was_stopped_before(machine: Machine) -> None:
    daemon = Daemon(machine, "keeper", "test", lambda owner: None, disk=machine.disks[0])
    daemon.start()
    daemon.kill()
    machine.disks[0].fail("wear")
    machine.disks[0].replace()
    assert not daemon.alive


def test_a_dying_generators_finally_can_neither_schedule_nor_send_nor_use_the_hardware(
    sim: Simulation, datacenter: DataCenter
) -> None:
    machine, peer = datacenter.machines
    reached: list[str] = []

    def last_words(owner: Owner) -> Generator[Any, Any]:
        try:
            yield sim.timeout(10 * SECOND)
        finally:
            reached.append("finally")
            owner.call_later(0, reached.append, "timer")
            owner.process(iter_append(sim, reached))
            sim.process(iter_append(sim, reached))
            datacenter.network.send(machine, peer, 100, owner, reached.append, "message")
            machine.cpu.submit(1, owner, reached.append, "cpu")
            machine.disks[0].read(1, owner, reached.append, "disk read")
            machine.disks[0].write(1, owner, reached.append, "disk write")
            machine.disks[0].journal("log").append("record", 1, owner, reached.append, "journal")
            yield sim.timeout(1)
            reached.append("after the last yield")

    daemon = Daemon(machine, "d", "test", lambda owner: owner.process(last_words(owner)))
    daemon.start()
    sim.call_later(SECOND, daemon.kill)
    sim.run_until(20 * SECOND)
    assert reached == ["finally"]
    assert machine.disks[0].journal("log").list_records() == []


def iter_append(sim: Simulation, reached: list[str]) -> Generator[Any, Any]:
    reached.append("process")
    yield sim.timeout(0)


def test_a_killed_process_frees_its_core_for_the_neighbour(sim: Simulation) -> None:
    config = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 1, "machine": {"cores": 1}})
    machine = DataCenter(sim, config).machines[0]
    ends: list[int] = []
    greedy = Daemon(machine, "greedy", "test", lambda owner: machine.cpu.submit(60 * SECOND, owner, ends.append, -1))
    modest = Daemon(
        machine, "modest", "test", lambda owner: machine.cpu.submit(SECOND, owner, lambda: ends.append(sim.now))
    )
    greedy.start()
    modest.start()
    sim.call_later(2 * SECOND, greedy.kill)
    sim.run_until(100 * SECOND)
    assert ends == [3 * SECOND]


def test_a_release_takes_its_time_to_start_and_a_kill_ends_that(sim: Simulation, machine: Machine) -> None:
    ticker = Ticker(sim, machine)
    ticker.daemon.release = Release("test", "2", start_ns=3 * SECOND, memory_bytes=1000)
    ticker.daemon.start()
    sim.run_until(2 * SECOND)
    machine.crash("test")
    machine.restart()
    ticker.daemon.start()
    sim.run_until(4 * SECOND)
    assert not ticker.daemon.alive
    before_bytes = ticker.daemon.memory_bytes
    sim.run_until(5 * SECOND + 1)
    assert ticker.log == [(5, "ticker@r0/m0#1 boots")]
    assert ticker.daemon.memory_bytes == before_bytes + 50_000_000 + 1000


def test_on_a_bare_machine_nothing_runs_until_it_is_installed(sim: Simulation, machine: Machine) -> None:
    machine.is_bare = True
    ticker = Ticker(sim, machine)
    ticker.daemon.start()
    machine.crash("test")
    machine.restart()
    assert not ticker.daemon.alive
    ticker.daemon.release = Release("test", "1")
    ticker.daemon.start()
    assert ticker.daemon.alive


def test_a_process_runs_its_release_until_it_is_restarted(sim: Simulation, machine: Machine) -> None:
    """What is installed meanwhile is for the next incarnation."""
    ticker = Ticker(sim, machine)
    old, new = Release("test", "1", memory_bytes=1000), Release("test", "2", start_ns=SECOND)
    ticker.daemon.release = old
    ticker.daemon.start()
    ticker.daemon.release = new
    part = ticker.daemon.owner.create_part("a part")
    assert (ticker.daemon.running, machine.release_of(part)) == (old, old)
    assert ticker.daemon.memory_bytes == 50_000_000 + 1000
    ticker.daemon.kill()
    ticker.daemon.start()
    ticker.daemon.release = old
    sim.run_until(2 * SECOND)
    assert ticker.daemon.running == new


def test_a_release_that_crashes_is_restarted_ever_later(sim: Simulation, machine: Machine) -> None:
    """Lives are drawn, here with a mean of a second. Restarts come after 100 ms, 200 ms and so on, up to a minute."""
    ticker = Ticker(sim, machine)
    ticker.daemon.release = Release("test", "2", crashes_after_ns=SECOND)
    ticker.daemon.start()
    sim.run_until(51 * SECOND)
    by_now = ticker.daemon.incarnation
    assert 6 <= by_now <= 9, "pauses of 0.1 s, 0.2 s, ... sum up to 51 s after 9 of them"
    sim.run_until(60 * 60 * SECOND)
    assert ticker.daemon.incarnation - by_now == pytest.approx(60, abs=3), "about one a minute"
