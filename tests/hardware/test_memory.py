"""Memory: what processes hold, leaks, and which process dies when the machine has no more."""

import pytest

from feitian_sim.hardware import ClusterConfig, Daemon, DataCenter, Machine
from feitian_sim.hardware.facts import OutOfMemory
from feitian_sim.hardware.memory import BASE_BYTES
from feitian_sim.kernel import SECOND, Owner, Simulation
from feitian_sim.kernel.units import GB, MB

#: What systemd waits before it restarts a process.
RESTART_S = 0.1


@pytest.fixture
def machine(sim: Simulation) -> Machine:
    """One of 10 GB."""
    config = {"racks": 1, "machines_per_rack": 1, "machine": {"memory": "10GB", "disks": 0}}
    return DataCenter(sim, ClusterConfig.model_validate(config)).machines[0]


class Lives:
    """A process that holds so many bytes, and the instants in seconds at which its lives started."""

    def __init__(self, machine: Machine, role: str, held_bytes: int) -> None:
        self.started: list[float] = []
        self.daemon = Daemon(machine, role, role, lambda _: self.started.append(machine.sim.now / SECOND))
        self.daemon.holds = lambda: held_bytes
        self.daemon.start()


def test_a_leak_kills_when_memory_is_full_and_again_in_the_next_life(sim: Simulation, machine: Machine) -> None:
    """From M0 on, R bytes a second fill M bytes after (M - M0) / R; the next life starts with what it needs itself."""
    leaking, other = Lives(machine, "leaking", GB), Lives(machine, "other", 2 * GB)
    used_bytes = 3 * GB + 2 * BASE_BYTES
    assert machine.memory.used_bytes == used_bytes
    sim.run_until(5 * SECOND)
    machine.memory.leak(leaking.daemon, 50 * MB)
    lasts_s = (10 * GB - used_bytes) / (50 * MB)
    sim.run_until(int((5 + lasts_s) * SECOND))
    assert leaking.daemon.memory_bytes == pytest.approx(10 * GB - 2 * GB - BASE_BYTES, abs=1)
    sim.run_until(sim.now + 2)
    assert leaking.daemon.memory_bytes == 0
    sim.run_until(int((5 + 2.5 * lasts_s) * SECOND))
    first, second = 5 + lasts_s + RESTART_S, 5 + 2 * lasts_s + 2 * RESTART_S
    assert leaking.started == pytest.approx([0, first, second])
    assert other.started == [0]


def test_what_leaked_is_given_back_when_the_leak_ends(sim: Simulation, machine: Machine) -> None:
    leaking = Lives(machine, "leaking", 0)
    end = machine.memory.leak(leaking.daemon, 100 * MB)
    more = machine.memory.leak(leaking.daemon, 10 * MB)
    sim.run_until(20 * SECOND)
    assert leaking.daemon.memory_bytes == BASE_BYTES + 2200 * MB
    end()
    assert leaking.daemon.memory_bytes == BASE_BYTES + 200 * MB
    more()
    sim.run_until(1000 * SECOND)
    assert leaking.daemon.memory_bytes == BASE_BYTES
    assert leaking.started == [0]


def test_the_process_that_holds_most_dies_also_when_another_leaks(sim: Simulation, machine: Machine) -> None:
    """A worker of 6 GB is killed first, alone among those of its daemon; then there is room for 6 GB more."""
    leaking, hosting = Lives(machine, "leaking", 0), Lives(machine, "hosting", 0)
    workers: dict[Owner, int] = {sim.owner("small"): GB, sim.owner("large"): 6 * GB}
    hosting.daemon.children = lambda: [(held_bytes, owner) for owner, held_bytes in workers.items()]
    for owner in workers:
        owner.on_death(lambda owner=owner: workers.pop(owner))
    killed: list[tuple[str, int]] = []
    sim.facts.subscribe(OutOfMemory, lambda _, fact: killed.append((fact.role, fact.held_bytes)))
    machine.memory.leak(leaking.daemon, 100 * MB)
    room_s = (10 * GB - 7 * GB - 2 * BASE_BYTES) / (100 * MB)
    sim.run_until(int((room_s + 1) * SECOND))
    assert [owner.name for owner in workers] == ["small"]
    sim.run_until(int((room_s + 59) * SECOND))
    assert leaking.started == [0]
    sim.run_until(int((room_s + 61) * SECOND))
    assert leaking.started == pytest.approx([0, room_s + 60 + RESTART_S])
    assert hosting.started == [0]
    assert killed == [("hosting", 6 * GB), ("leaking", pytest.approx(9 * GB - BASE_BYTES, abs=1))]
