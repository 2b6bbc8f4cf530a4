"""Energy of machines, disks and switches: the exact integral of their power over time.

Power changes only when a part goes on or off, or when more or less of it is busy. Each change is one addition to the
meter of all parts of that kind. So energy costs nothing for a machine on which nothing happens.

- A machine's power follows the share of its cores that are busy, by queued jobs or by workers' computing.
- A disk draws its full power while it serves a small read or write. Each byte of a bulk transfer takes the energy that
  full power adds while the disk reads or writes it, and each move of the head what it adds meanwhile.
- A switch draws its idle power. Each byte of a bulk transfer over one of its links takes the energy that full power adds,
  divided by the bytes that all its links can carry in that time.

Left out: GPUs, client machines and their switch, cooling, messages' bytes in switches. In a tree the core is one switch.
"""

from collections.abc import Mapping, Sequence
from operator import mul
from typing import TYPE_CHECKING

from feitian_sim.hardware.disk.disk import READ_LINK, WRITE_LINK
from feitian_sim.hardware.facts import RackPowerLost, RackPowerRestored, SwitchLost, SwitchRestored, WorkEnergy
from feitian_sim.hardware.flows.engine import Carried
from feitian_sim.hardware.power.draw import PowerDraw
from feitian_sim.hardware.time_integral import TimeIntegral
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.kernel.units import convert_to_bytes_per_s

if TYPE_CHECKING:
    from feitian_sim.hardware.datacenter import DataCenter
    from feitian_sim.hardware.machine import Machine

_FEMTOJOULES = 10**15
#: Classes of links whose energy is that of disks; on the others it is that of switches.
_ON_DISKS = (READ_LINK, WRITE_LINK)


def _price(watts: float, rate_bytes_per_s: float) -> int:
    """The femtojoules that a byte takes at this power and rate."""
    return round(_FEMTOJOULES * watts / rate_bytes_per_s)


class EnergyAccount:
    """The energy that a data centre has used, by hardware type and by purpose (such as an application)."""

    def __init__(self, datacenter: DataCenter) -> None:
        self._sim = sim = datacenter.sim
        self._network = network = datacenter.network
        self._machines, self._disks, self._switches = (TimeIntegral(sim) for _ in range(3))
        self._of_work: dict[str, int] = {}
        # Work in progress, by its number: the purpose, the machine's power, the share of it, and the start time.
        self._in_flight: dict[int, tuple[str, PowerDraw, int, int]] = {}
        self._started = 0
        for machine in datacenter.machines:
            self._measure(machine)
        self._draws: dict[str, PowerDraw] = {}
        # How many reasons each switch has to be off: a fault of its own, and no power in its rack.
        self._off: dict[str, int] = {}
        for name, links in network.topology.switches.items():
            if name != f"{datacenter.client_rack.name}/switch":
                self._measure_switch(name, links, datacenter.config.network.switch_watts)
        subscribe = sim.facts.subscribe
        subscribe(SwitchLost, lambda _, fact: self._turn(fact.switch, 1))
        subscribe(SwitchRestored, lambda _, fact: self._turn(fact.switch, -1))
        subscribe(RackPowerLost, lambda _, fact: self._turn(f"{fact.rack}/switch", 1))
        subscribe(RackPowerRestored, lambda _, fact: self._turn(f"{fact.rack}/switch", -1))

    def _measure(self, machine: Machine) -> None:
        power = machine.config.power
        machine.cpu.measure(PowerDraw(self._machines, power.curve, machine.cpu.cores, power.off_watts))
        prices, config = self._network.links.byte_femtojoules, None
        for disk in machine.disks:
            if disk.config is not config:
                config = disk.config
                idle, full = watts = config.watts
                read = _price(full - idle, convert_to_bytes_per_s(config.read_bandwidth))
                write = _price(full - idle, convert_to_bytes_per_s(config.write_bandwidth))
            disk.measure(PowerDraw(self._disks, watts))
            prices[disk.read_link] += read
            prices[disk.write_link] += write

    def _measure_switch(self, name: str, links: Sequence[int], watts: tuple[float, ...]) -> None:
        idle, full = watts
        self._draws[name], self._off[name] = PowerDraw(self._switches, watts), 0
        capacity = sum_sequentially(self._network.links.get_nominal_bytes_per_s(link) for link in links)
        for link in links:
            self._network.links.byte_femtojoules[link] += _price(full - idle, capacity)

    def price_bundle(self, bundle: int, links: Sequence[int]) -> None:
        """Set the energy per byte of the aggregate link ``bundle`` to the weighted average of ``links``."""
        there = self._network.links
        rates = [there.get_nominal_bytes_per_s(link) for link in links]
        prices = [there.byte_femtojoules[link] for link in links]
        there.byte_femtojoules[bundle] = round(
            sum_sequentially(map(mul, prices, rates, strict=True)) / sum_sequentially(rates)
        )

    def _turn(self, switch: str, reasons: int) -> None:
        if switch in self._draws:
            self._off[switch] += reasons
            self._draws[switch].turn(not self._off[switch])

    def start(self, work: str, power: PowerDraw, thousandths: int) -> int:
        """Keep ``thousandths`` of a CPU core busy until :meth:`end` is called with the returned number.

        The corresponding share of the machine's full-load power is charged to ``work``, such as an application's name.
        This energy is part of the machines' total, not an addition to it.
        """
        power.load(thousandths)
        self._started += 1
        self._in_flight[self._started] = work, power, thousandths, self._sim.now
        return self._started

    def end(self, number: int) -> None:
        """End the CPU load for which :meth:`start` returned ``number``, and charge its energy."""
        work, power, thousandths, since_ns = self._in_flight.pop(number)
        power.load(-thousandths)
        self._of_work[work] = self._of_work.get(work, 0) + power.share(thousandths, self._sim.now - since_ns)

    def sum_joules(self, carried: Mapping[str, Carried]) -> dict[str, float]:
        """Return the joules used so far by machines, disks and switches.

        ``carried``: the bytes and energy of all bulk transfers so far, by link class.
        """
        on_disks = sum(energy for link_class, (_, energy) in carried.items() if link_class in _ON_DISKS)
        in_switches = sum(energy for _, energy in carried.values()) - on_disks
        return {
            "machines": self._machines.total / _FEMTOJOULES,
            "disks": (self._disks.total + on_disks) / _FEMTOJOULES,
            "switches": (self._switches.total + in_switches) / _FEMTOJOULES,
        }

    def emit_work(self) -> None:
        """Publish the energy charged to each application or other purpose, at the end of a run."""
        used = dict(self._of_work)
        for work, power, thousandths, since_ns in self._in_flight.values():
            used[work] = used.get(work, 0) + power.share(thousandths, self._sim.now - since_ns)
        for work, femtojoules in used.items():
            self._sim.emit(WorkEnergy(work, femtojoules / _FEMTOJOULES))
