"""The price of the hardware that one cluster has beyond another."""

from collections import Counter
from typing import NamedTuple

from feitian_sim.hardware.config import ClusterConfig


class NewHardware(NamedTuple):
    """Whole machines, disks for the machines that stay, and the price of both."""

    machine_count: int
    disk_count: int
    price_usd: float


def price_new_hardware(today: ClusterConfig, other: ClusterConfig) -> NewHardware:
    """Return what must be bought to turn ``today`` into ``other``, at the prices of ``other``.

    A machine stays if its name does, and with it each disk for which it had one of that size and medium. A machine
    without a name of its own may also move to another rack.
    """
    owned = {name: kind.bought for name, kind in today.inventory.list_servers()}
    wanted = {name: kind.bought for name, kind in other.inventory.list_servers()}
    movable = Counter(owned[name] for name in owned.keys() - wanted.keys() - today.own_names)
    machine_count = disk_count = 0
    price_usd = 0.0
    for name, machine in wanted.items():
        if name not in owned:
            movable[machine] -= 1
            if movable[machine] < 0:
                machine_count += 1
                price_usd += other.costs.price_machine(machine)
            continue
        disks = Counter((disk.capacity, disk.half_duplex) for disk in owned[name].disk_configs)
        for group in machine.disk_groups:
            model = group.config.capacity, group.config.half_duplex
            new_count = max(0, group.count - disks[model])
            disks[model] -= group.count - new_count
            disk_count += new_count
            price_usd += new_count * other.costs.price_disk(group)
    return NewHardware(machine_count, disk_count, price_usd)
