"""Data centre: racks, machines, disks and the network, built from the scenario."""

import math
from collections.abc import Callable, Mapping, Sequence
from itertools import groupby

from feitian_sim.hardware.accounts import keep_account
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.hardware.disk.disk import Disk
from feitian_sim.hardware.facts import (
    DiskUse,
    EnergyUsed,
    RackPowerLost,
    RackPowerRestored,
    RackUnknown,
    Traffic,
    ZoneInstalled,
)
from feitian_sim.hardware.inventory import Kind
from feitian_sim.hardware.location import CLIENT_RACK
from feitian_sim.hardware.machine import NO_POWER_DOMAIN, Machine
from feitian_sim.hardware.machine_use import MachineUseSampling
from feitian_sim.hardware.network.message_faults import MessageInjector
from feitian_sim.hardware.network.network import Network
from feitian_sim.hardware.network.transfer_meter import TransferMeter
from feitian_sim.hardware.power.energy import EnergyAccount
from feitian_sim.hardware.variation import Variation
from feitian_sim.kernel import Owner, SimulatedError, Simulation
from feitian_sim.kernel.names import join_names


class NoSuchHardware(SimulatedError):
    """The data centre has no part of that name."""


class Rack:
    """Rack (``r3``, or ``clients``): machines on one switch and one power strip."""

    def __init__(self, sim: Simulation, name: str, index: int, power_domain: int) -> None:
        self._sim = sim
        self.name = name
        self.index = index
        self.power_domain = power_domain
        self.machines: tuple[Machine, ...] = ()
        self.powered = True

    def lose_power(self, cause: str = "rack-power-loss") -> None:
        """Cut the rack's power, taking all its machines down at once. Idempotent.

        The rack's switch loses power too, but it connects only machines of this rack, which are all down.
        """
        if not self.powered:
            return
        self.powered = False
        self._sim.emit(RackPowerLost(self.name))
        for machine in self.machines:
            machine.lose_power(cause)

    def restore_power(self) -> None:
        """Restore the rack's power and boot its machines, except those that had crashed independently."""
        if self.powered:
            return
        self.powered = True
        self._sim.emit(RackPowerRestored(self.name))
        for machine in self.machines:
            machine.restore_power()


class DataCenter:
    """The simulated hardware, accessible by index and by name. ``measured`` enables :mod:`.accounts`."""

    def __init__(self, sim: Simulation, config: ClusterConfig, *, measured: bool = False) -> None:
        self.sim = sim
        self.config = config
        self._listeners: dict[Callable[[Machine | None], object], None] = {}
        #: Racks of servers, by index, without the clients' rack.
        self.racks: tuple[Rack, ...] = tuple(
            Rack(sim, name, index, domain)
            for index, (name, domain) in enumerate(zip(config.rack_names, config.rack_power_domains, strict=True))
        )
        self.client_rack = Rack(sim, CLIENT_RACK, config.racks, NO_POWER_DOMAIN)
        #: Servers, by index.
        self.machines: tuple[Machine, ...] = ()
        for rack, kinds, zone in zip(self.racks, config.inventory.list_kinds_by_rack(), config.rack_zones, strict=True):
            self.machines += self._fill(rack, len(self.machines), kinds, [zone] * len(kinds))
        for machine, size_bytes in zip(self.machines, config.initial_used_bytes or (), strict=False):
            machine.initial_bytes = size_bytes
        for machine, row in zip(self.machines, config.listed_rows, strict=False):
            machine.is_added = row.is_added
        for machine, fills in zip(self.machines, config.initial_disk_fill, strict=False):
            machine.initial_disk_fill = fills
        #: Machines that run only clients; their indices follow those of the servers.
        clients = [Kind("", config.machine, config.client_config.machines)] * config.client_config.machines
        client_zones = [config.compute_client_zone(client) for client in range(len(clients))]
        self.client_machines = self._fill(self.client_rack, config.server_count, clients, client_zones)
        #: Where the scenario's one-time setup runs. Nothing takes it over, so it avoids the servers, which may be lost.
        self.setup_machine = (self.client_machines or self.machines)[0]
        #: Whether machines keep accounts.
        self.measured = measured
        everywhere = (*self.machines, *self.client_machines)
        self.network = Network(sim, config, everywhere, self.announce_change, measured=measured)
        for _, alike in groupby(self.machines, lambda machine: id(machine.config)):
            machines = list(alike)
            disks = list(enumerate(machines[0].config.disk_configs))
            for machine in machines:
                machine.disks = tuple([Disk(sim, self.network, machine, index, disk) for index, disk in disks])
        if measured:
            for machine in everywhere:
                keep_account(machine, self.network)
        self.energy = EnergyAccount(self)
        self._racks_by_name = {rack.name: rack for rack in (*self.racks, self.client_rack)}
        self._machines_by_name = {machine.name: machine for machine in (*self.machines, *self.client_machines)}
        self._disks_by_name = {disk.name: disk for machine in self.machines for disk in machine.disks}
        self._disks_by_name |= {label: self._disks_by_name[name] for name, label in config.disk_labels.items()}
        sim.probes.append(self._emit_use)
        self.transfer_meter = TransferMeter(sim)
        if config.sample_machines:
            sim.probes.append(MachineUseSampling(self, config.sample_machines).sample)
        sim.final_probes.append(self.energy.emit_work)
        if (variation := config.variation_config) is not None:
            Variation(sim, self.machines, variation)

    def _fill(self, rack: Rack, first: int, kinds: Sequence[Kind], zones: Sequence[int]) -> tuple[Machine, ...]:
        listed = self.config.inventory.names[first : first + len(kinds)]
        rack.machines = tuple(
            Machine(
                sim=self.sim,
                name=listed[position] if listed else f"{rack.name}/m{position}",
                index=first + position,
                rack=rack.index,
                rack_name=rack.name,
                kind=kind,
                power_domain=rack.power_domain,
                changed=self.announce_change,
                zone=zones[position],
            )
            for position, kind in enumerate(kinds)
        )
        return rack.machines

    # By name

    def machine(self, name: str) -> Machine:
        """The machine called ``r3/m12`` or ``clients/m0``. Raises :class:`NoSuchHardware`."""
        return _look_up(self._machines_by_name, "machine", name)

    def disk(self, name: str) -> Disk:
        """The disk called ``r3/m12/d0``, or as in the machine list. Raises :class:`NoSuchHardware`."""
        return _look_up(self._disks_by_name, "disk", name)

    def rack(self, name: str) -> Rack:
        """The rack called ``r3`` or ``clients``. Raises :class:`NoSuchHardware`."""
        return _look_up(self._racks_by_name, "rack", name)

    # Changes and samples

    def on_change(self, callback: Callable[[Machine | None], object], owner: Owner | None = None) -> None:
        """Call ``callback(machine)`` after each change in connectivity or link quality between machines.

        ``machine`` is the machine that changed, or None if the network changed. If ``owner`` is given, the callback is
        removed when that process dies.
        """
        self._listeners[callback] = None
        if owner is not None:
            owner.on_death(lambda: self._listeners.pop(callback, None))

    def announce_change(self, machine: Machine | None = None) -> None:
        """Recheck the network's flows, then call the listeners; machines and the network call this after a change."""
        self.network.recheck()
        for listener in list(self._listeners):
            listener(machine)

    def end_elision(self, injector: MessageInjector, until_ns: float = math.inf) -> None:
        """Simulate every message from now until ``until_ns``, so that ``injector`` can affect each."""
        self.network.install_injector(injector, until_ns)
        self.announce_change()

    def emit_failure_domains(self) -> None:
        """Publish the unknown racks and the zones, if there are any; called once, at the start of a run."""
        config = self.config
        for name in sorted(config.unknown_racks):
            self.sim.emit(RackUnknown(name))
        if config.zones is None:
            return
        for index, zone in enumerate(config.zone_names):
            racks = join_names(rack.name for rack in self.racks if rack.machines[0].zone == index)
            self.sim.emit(ZoneInstalled(zone, racks, config.zones.transfer_gb_usd))

    def emit_disk_use(self) -> None:
        """Publish how full the working disks of each server in service are, if there is a subscriber."""
        if not self.sim.facts.wants(DiskUse):
            return
        for machine in self.machines:
            if machine.is_switched_off:
                continue
            working = [disk for disk in machine.disks if not disk.failed]
            used = sum(disk.used_bytes for disk in working)
            self.sim.emit(DiskUse(machine.name, used, sum(disk.capacity_bytes for disk in working)))

    def _emit_use(self) -> None:
        """Publish the traffic and the energy used so far, if there is a subscriber."""
        if not self.sim.facts.wants(Traffic) and not self.sim.facts.wants(EnergyUsed):
            return
        carried = self.network.sum_carried()
        for link_class, (size_bytes, _) in sorted(carried.items()):
            self.sim.emit(Traffic(link_class, size_bytes))
        for part, joules in self.energy.sum_joules(carried).items():
            self.sim.emit(EnergyUsed(part, joules))


def _look_up[Part](parts: Mapping[str, Part], what: str, name: str) -> Part:
    part = parts.get(name)
    if part is None:
        raise NoSuchHardware(f"no {what} is called {name!r} (from {next(iter(parts), 'none')} on)")
    return part
