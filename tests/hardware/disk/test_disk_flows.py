"""Bulk transfers through disks: the disk's links bound them, and its failures reach them."""

import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter, Disk, DiskConfig, MachineConfig
from feitian_sim.hardware.network.config import NetLatency, TreeNetwork
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.units import MB
from tests.support.hardware.transfers import AT_ONCE

#: Without positioning, which ``test_disk_cost.py`` covers.
HARD = DiskConfig(read_bandwidth="100MB/s", write_bandwidth="100MB/s", seek="0s", half_duplex=True, constant_time=True)
SOLID = HARD.model_copy(update={"half_duplex": False})


def datacenter_of(sim: Simulation, config: DiskConfig) -> DataCenter:
    machine = MachineConfig(disks=1, disk=config, nic="10Gbit/s")
    network = TreeNetwork(latency=NetLatency.model_validate(AT_ONCE))
    return DataCenter(sim, ClusterConfig(racks=1, machines_per_rack=3, machine=machine, network=network))


class Transfers:
    """Starts transfers of 100 MB and notes when each ended, in seconds, and why."""

    def __init__(self, sim: Simulation, datacenter: DataCenter) -> None:
        self.sim, self.datacenter = sim, datacenter
        self.owner = sim.owner("copier")
        self.ends: dict[str, tuple[float, str]] = {}

    def start(self, name: str, read: Disk | None = None, write: Disk | None = None) -> None:
        source = read.machine if read else self.datacenter.machines[2]
        target = write.machine if write else self.datacenter.machines[2]
        self.datacenter.network.transfer(
            source,
            target,
            100 * MB,
            disks_read=read.read_links if read else (),
            disks_write=write.write_links if write else (),
            owner=self.owner,
            on_done=lambda flow: self.note(name, "done"),
            on_fail=lambda flow, reason: self.note(name, reason),
        )

    def note(self, name: str, how: str) -> None:
        self.ends[name] = (self.sim.now / SECOND, how)


@pytest.mark.parametrize(("config", "seconds"), [(HARD, 2.0), (SOLID, 1.0)])
def test_reading_and_writing_share_the_head_of_a_hard_disk(sim: Simulation, config: DiskConfig, seconds: float) -> None:
    datacenter = datacenter_of(sim, config)
    disk = datacenter.disk("r0/m0/d0")
    transfers = Transfers(sim, datacenter)
    transfers.start("read", read=disk)
    transfers.start("write", write=disk)
    sim.run()
    # The first transfer has the disk to itself for one piece.
    assert transfers.ends["read"] == (pytest.approx(seconds, abs=0.014), "done")
    assert transfers.ends["write"] == (pytest.approx(seconds), "done")


@pytest.mark.parametrize(("config", "seconds"), [(HARD, 1.51), (SOLID, 1.01)])
def test_moves_of_the_head_take_time_from_bulk_transfers(sim: Simulation, config: DiskConfig, seconds: float) -> None:
    """50 moves of 10 ms beside a second of reading, which positions once; a solid-state disk has no head."""
    datacenter = datacenter_of(sim, config.model_copy(update={"seek": SECOND // 100}))
    disk = datacenter.disk("r0/m0/d0")
    transfers = Transfers(sim, datacenter)
    transfers.start("read", read=disk)
    disk.position(
        50, transfers.owner, lambda: transfers.note("moves", "done"), lambda reason: transfers.note("moves", reason)
    )
    sim.run()
    assert transfers.ends["read"] == (pytest.approx(seconds, abs=0.011), "done")
    assert transfers.ends["moves"] == (pytest.approx(1.0 if config.half_duplex else 0.0, abs=0.011), "done")


def test_a_disk_that_slows_down_slows_what_is_in_flight(sim: Simulation) -> None:
    datacenter = datacenter_of(sim, HARD)
    disk = datacenter.disk("r0/m0/d0")
    transfers = Transfers(sim, datacenter)
    transfers.start("read", read=disk)
    sim.call_later(SECOND // 2, setattr, disk, "slow_factor", 4.0)
    sim.run()
    assert transfers.ends["read"] == (pytest.approx(0.5 + 4 * 0.5), "done")


def test_what_a_failed_disk_was_doing_fails_and_the_rest_continues(sim: Simulation) -> None:
    datacenter = datacenter_of(sim, HARD)
    transfers = Transfers(sim, datacenter)
    transfers.start("doomed", read=datacenter.disk("r0/m0/d0"))
    transfers.start("other", read=datacenter.disk("r0/m1/d0"))
    sim.call_later(SECOND // 2, datacenter.disk("r0/m0/d0").fail, "wear")
    sim.run()
    assert transfers.ends["other"] == (pytest.approx(1.0), "done")
    assert transfers.ends["doomed"] == (pytest.approx(6.5), "stalled")


def test_a_machine_that_comes_back_in_time_lets_the_transfer_continue(sim: Simulation) -> None:
    datacenter = datacenter_of(sim, HARD)
    machine = datacenter.machine("r0/m0")
    transfers = Transfers(sim, datacenter)
    transfers.start("read", read=machine.disks[0])
    sim.call_later(SECOND // 2, machine.crash, "test")
    sim.call_later(3 * SECOND, machine.restart)
    sim.run()
    assert transfers.ends["read"] == (pytest.approx(3.5), "done")


def test_listeners_learn_of_switches_after_the_network_knows(sim: Simulation) -> None:
    datacenter = datacenter_of(sim, HARD)
    one, other = datacenter.machines[:2]
    received: list[bool] = []
    datacenter.on_change(lambda _: received.append(datacenter.network.reachable(one, other)))
    datacenter.network.set_switch("r0/switch", False)
    datacenter.network.set_switch("r0/switch", True)
    assert received == [False, True]
