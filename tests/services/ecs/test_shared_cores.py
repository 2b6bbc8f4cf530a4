"""Instances compete for the cores of their host."""

import pytest

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.services.ecs.host.guest_memory import GuestMemory
from feitian_sim.services.ecs.host.shared_cores import SharedCores, VirtualCores


class Harness:
    """Shared cores of one machine, and instances on them."""

    def __init__(self, millicores: int) -> None:
        self.sim = Simulation(1)
        cluster = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 1, "machine": {"cores": 8}})
        self.machine = DataCenter(self.sim, cluster).machines[0]
        self.cores = SharedCores(self.machine)
        self.cores.open(millicores)
        self.ends: dict[str, float] = {}

    def instance(self, name: str, count: int) -> VirtualCores:
        """An instance with so many virtual CPUs."""
        made = VirtualCores(self.sim, self.sim.owner(name), count)
        self.cores.join(made)
        return made

    def compute(self, vcpus: VirtualCores, name: str, seconds: float) -> None:
        """Compute, and note when it has ended."""
        vcpus.compute(int(seconds * SECOND), lambda: self.ends.update({name: self.sim.now / SECOND}), ())


def test_with_a_core_for_each_computation_all_run_at_full_speed():
    harness = Harness(4000)
    for number in range(4):
        harness.compute(harness.instance(f"i{number}", 1), f"i{number}", 10)
    harness.sim.run_until(60 * SECOND)
    assert set(harness.ends.values()) == {10.0}
    assert harness.cores.stolen.total == 0


def test_the_work_of_a_slowed_process_shrinks_when_its_slowdown_ends():
    harness = Harness(4000)
    vcpus = harness.instance("i", 1)
    ends_s: list[float] = []

    def end() -> None:
        ends_s.append(harness.sim.now / SECOND)

    # Two computations of 2 s, ten times slower for 10 s; then one of another process.
    for _ in range(2):
        vcpus.compute(20 * SECOND, end, ())
    harness.compute(vcpus, "other", 5)
    harness.sim.call_later(10 * SECOND, vcpus.rescale, end, 0.1)
    harness.sim.run_until(60 * SECOND)
    assert (ends_s, harness.ends) == ([11, 13], {"other": 18})


def test_more_computations_than_virtual_cpus_wait():
    harness = Harness(4000)
    vcpus = harness.instance("i", 2)
    for number in range(4):
        harness.compute(vcpus, f"{number}", 10)
    harness.sim.run_until(60 * SECOND)
    assert harness.ends == {"0": 10.0, "1": 10.0, "2": 20.0, "3": 20.0}


def test_oversubscribed_cores_are_shared_by_weight():
    """Two cores for instances with 1 and 3 virtual CPUs that are all busy: 0.5 and 1.5 cores."""
    harness = Harness(2000)
    small, large = harness.instance("small", 1), harness.instance("large", 3)
    harness.compute(small, "small", 10)
    for number in range(3):
        harness.compute(large, f"large {number}", 10)
    harness.sim.run_until(100 * SECOND)
    # All get half a core for each computation.
    assert harness.ends["small"] == pytest.approx(20.0, abs=1e-6)
    assert harness.ends["large 2"] == pytest.approx(20.0, abs=1e-6)
    assert harness.cores.stolen.total == pytest.approx(2000 * 20 * SECOND, rel=1e-6)


def test_what_one_does_not_want_is_for_the_others():
    """One core: a steady load of 0.2 cores gets all of it, the other instance the rest."""
    harness = Harness(1000)
    fault_free, busy = harness.instance("calm", 1), harness.instance("busy", 1)
    fault_free.keep_busy(200)
    harness.compute(busy, "busy", 8)
    harness.sim.run_until(60 * SECOND)
    assert harness.ends["busy"] == pytest.approx(10.0, abs=1e-6)


def test_a_neighbour_that_comes_later_slows_down_from_then_on():
    harness = Harness(1000)
    first, second = harness.instance("first", 1), harness.instance("second", 1)
    harness.compute(first, "first", 10)
    harness.sim.run_until(5 * SECOND)
    harness.compute(second, "second", 10)
    harness.sim.run_until(60 * SECOND)
    assert harness.ends["first"] == pytest.approx(15.0, abs=1e-6)
    assert harness.ends["second"] == pytest.approx(20.0, abs=1e-6)


def test_busy_cores_draw_power():
    harness = Harness(4000)
    power = harness.machine.cpu.power
    idle = power.microwatts
    harness.instance("i", 4).keep_busy(4000)
    assert power.microwatts > idle


def test_pages_are_dirty_once_however_often_they_are_written():
    sim = Simulation(1)
    memory = GuestMemory(sim, 1000)
    memory.write_steadily(100, 300)
    sim.run_until(2 * SECOND)
    assert memory.take_dirty_bytes() == 200
    sim.run_until(12 * SECOND)
    assert memory.take_dirty_bytes() == 300
    memory.write(2000)
    assert memory.take_dirty_bytes() == 1000


def test_queued_work_counts_as_cpu_time_only_when_it_runs():
    harness = Harness(4000)
    vcpus = harness.instance("i", 2)
    for number in range(5):
        harness.compute(vcpus, f"c{number}", 10)
    for now_s, busy_s in ((1, 2), (25, 45), (60, 50)):
        harness.sim.run_until(now_s * SECOND)
        assert vcpus.busy.total == busy_s * 1000 * SECOND
