"""Energy: published totals, closed forms, and a second integral over everything that happened."""

from typing import Any

import pytest
from pydantic import ValidationError

from feitian_sim.hardware import ClusterConfig, DataCenter, MachineConfig
from feitian_sim.hardware.power.models import MEASURED_MACHINES, interpolate_watts
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.units import HOUR
from tests.support.hardware.transfers import Transfers, tree

KWH = 3.6e6


def cluster(sim: Simulation, watts: Any, *, machines: int = 1, cores: int = 4, **power: Any) -> DataCenter:
    """One rack of machines without disks."""
    machine = {"cores": cores, "disks": 0, "power": {"watts": watts, **power}}
    return DataCenter(sim, ClusterConfig.model_validate({"racks": 1, "machines_per_rack": machines, "machine": machine}))


def used(datacenter: DataCenter, part: str = "machines") -> float:
    """Joules so far."""
    return datacenter.energy.sum_joules(datacenter.network.sum_carried())[part]


def test_800_busy_hosts_use_the_published_energy_of_a_day() -> None:
    """Beloglazov and Buyya, Concurrency and Computation 24(13), 2012, without power management: 2419.2 kWh."""
    total = 0.0
    for name in ("hp-ml110-g4", "hp-ml110-g5"):
        sim = Simulation(seed=1)
        datacenter = cluster(sim, name, machines=400, cores=2)
        for machine in datacenter.machines:
            owner = sim.owner(machine.name)
            for _ in range(machine.cpu.cores):
                machine.cpu.submit(24 * HOUR, owner, lambda: None)
        sim.run_until(24 * HOUR)
        total += used(datacenter)
    assert total / KWH == 2419.2


@pytest.mark.parametrize("watts", [(100, 200), "ibm-x3550-m3"])
def test_energy_is_the_sum_over_milliseconds_of_the_power_at_the_present_load(sim: Simulation, watts: Any) -> None:
    datacenter = cluster(sim, watts, machines=3, off_watts=7)
    draws, curve = sim.stream("test.energy"), datacenter.config.machine.power.curve
    for number in range(300):
        machine, owner = datacenter.machines[number % 3], sim.owner(str(number))
        takes_ms, at_ms = int(40 * draws.uniform()), int(900 * draws.uniform())
        sim.call_at(at_ms * 10**6, machine.cpu.submit, takes_ms * 10**6, owner, lambda: None)
        if number % 10 == 0:
            sim.call_at((at_ms + 5) * 10**6, owner.kill)
    first, second, third = datacenter.machines
    sim.call_at(300 * 10**6, first.crash, "test")
    sim.call_at(400 * 10**6, datacenter.rack("r0").lose_power)
    sim.call_at(500 * 10**6, datacenter.rack("r0").restore_power)
    sim.call_at(600 * 10**6, first.restart)
    sim.call_at(700 * 10**6, second.switch_off, "test")
    summed, loads = 0.0, set()
    for now_ms in range(1000):
        sim.run_until(now_ms * 10**6 + 500_000)
        for machine in datacenter.machines:
            loads.add(machine.cpu.busy)
            load = machine.cpu.busy / machine.cpu.cores
            summed += interpolate_watts(curve, load) if machine.up else 7 * machine.powered
    sim.run_until(SECOND)
    assert used(datacenter) == pytest.approx(summed / 1000, rel=1e-9)
    assert loads == {0, 1, 2, 3, 4}
    assert third.up
    assert not second.up


def test_a_disk_takes_its_full_power_while_it_works(sim: Simulation) -> None:
    """An SSD of 550 MB/s reading and 500 MB/s writing, 1.1 W idle and 5.6 W at work."""
    transfers = Transfers(tree(sim, switch_watts=(0, 0)))
    datacenter = transfers.center
    disk = datacenter.disk("r0/m0/d0")
    transfers.start("copy", 0, 0, 1_000_000_000, disks_read=disk.read_links)
    sim.run_until(10 * SECOND)
    idle = 4 * 1.1 * 10
    assert used(datacenter, "disks") == pytest.approx(idle + 4.5 * 1000 / 550)
    # A small write beyond the cache: 40 us to position, then its bytes.
    disk.write(2_000_000_000, sim.owner("test"))
    sim.run_until(20 * SECOND)
    assert used(datacenter, "disks") == pytest.approx(2 * idle + 4.5 * (1000 / 550 + 4 + 40e-6))
    disk.fail("test")
    sim.run_until(30 * SECOND)
    disk.replace()
    sim.run_until(40 * SECOND)
    assert used(datacenter, "disks") == pytest.approx(4 * idle - 1.1 * 10 + 4.5 * (1000 / 550 + 4 + 40e-6))
    assert used(datacenter, "switches") == 0


def test_a_hard_disk_takes_its_full_power_while_its_head_moves_for_a_transfer(sim: Simulation) -> None:
    """10 moves of 12.7 ms at 8 W, otherwise 5.7 W."""
    config = {"racks": 1, "machines_per_rack": 1, "machine": {"disks": 1}}
    datacenter = DataCenter(sim, ClusterConfig.model_validate(config))
    datacenter.disk("r0/m0/d0").position(10, sim.owner("test"), lambda: None, pytest.fail)
    sim.run_until(SECOND)
    assert used(datacenter, "disks") == pytest.approx(5.7 + 0.127 * 2.3)


def test_a_switch_takes_its_full_power_when_all_its_links_are_full(sim: Simulation) -> None:
    """Two racks of two machines: both NICs of each rack and its uplink carry all they can, each way."""
    transfers = Transfers(tree(sim, switch_watts=(100, 120), latency={"nic": "0s", "rack": "0s", "jitter": "0s"}))
    for number, (source, target) in enumerate(((0, 2), (1, 3), (2, 0), (3, 1))):
        transfers.start(str(number), source, target, 125_000_000 * 10)
    sim.run_until(5 * SECOND)
    # The core's switch also has the clients' uplink, which is idle: 4 NICs of 1 Gbit/s beside two uplinks of 2.
    assert used(transfers.center, "switches") == pytest.approx(5 * (2 * 120 + 100 + 20 * 4 / 8))
    transfers.center.network.set_switch("r0/switch", up=False)
    transfers.center.rack("r0").lose_power()
    transfers.center.network.set_switch("r0/switch", up=True)
    before = used(transfers.center, "switches")
    sim.run_until(6 * SECOND)
    assert used(transfers.center, "switches") - before == pytest.approx(2 * 100)
    transfers.center.rack("r0").restore_power()
    before = used(transfers.center, "switches")
    sim.run_until(7 * SECOND)
    # The transfers continue.
    assert used(transfers.center, "switches") - before == pytest.approx(2 * 120 + 100 + 20 * 4 / 8)


def test_measured_points_are_met_and_lines_lie_between_them() -> None:
    curve = MEASURED_MACHINES["hp-ml110-g5"]
    assert [interpolate_watts(curve, step / 10) for step in range(11)] == pytest.approx(list(curve))
    assert interpolate_watts(curve, 0.25) == pytest.approx((101 + 105) / 2)
    assert interpolate_watts((86, 117), 0.5) == pytest.approx(101.5)


@pytest.mark.parametrize(
    ("watts", "message"),
    [
        (90, r"write the watts when idle and when fully loaded, as in \[86, 117\]; found \[90\]"),
        ([90], "write the watts when idle"),
        ([117, 86], "cannot draw less than idle: found 117.0, then 86.0"),
        ("hp-ml110", "there is no measured machine 'hp-ml110'.*hp-ml110-g4"),
    ],
)
def test_watts_that_cannot_be_are_rejected_with_the_remedy(watts: Any, message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        MachineConfig.model_validate({"power": {"watts": watts}})
