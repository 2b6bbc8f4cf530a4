"""The names of all possible fault targets in a cluster, from the scenario alone.

Pure: computed from the cluster's configuration before anything is built, so that a target that matches nothing is
rejected when the scenario is read. The names equal those of the hardware's parts.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.hardware.links import Links
from feitian_sim.hardware.topology import Topology

CLIENT_RACK = "clients"


@dataclass(frozen=True, slots=True)
class Places:
    """The names of a cluster's parts (racks, machines, disks, ...), and the machines that run each role."""

    racks: tuple[str, ...]
    power_domains: tuple[str, ...]
    machines: tuple[str, ...]
    disks: tuple[str, ...]
    switches: tuple[str, ...]
    links: tuple[str, ...]
    #: The kind of each machine; empty where the scenario names no kinds.
    kind_of: Mapping[str, str]
    #: Of each rack.
    power_domain_of: Mapping[str, str]
    #: The machines that run each role, as keys of a dict: ordered, and quick to look up.
    roles: Mapping[str, Mapping[str, None]]

    def runs(self, machine: str, role: str) -> bool:
        """Whether ``machine`` runs ``role``."""
        return machine in self.roles.get(role, {})

    def first_of(self, role: str) -> str | None:
        """The first machine that runs ``role``."""
        return next(iter(self.roles.get(role, {})), None)

    @property
    def servers(self) -> tuple[str, ...]:
        """The names of all machines except the client machines."""
        return tuple(machine for machine in self.machines if rack_of(machine) != CLIENT_RACK)


def rack_of(name: str) -> str:
    """The rack of a machine or disk."""
    return name.split("/", 1)[0]


def machine_of(disk: str) -> str:
    """Return the name of the machine that contains ``disk``."""
    return disk.rsplit("/", 1)[0]


def process_name(role: str, machine: str) -> str:
    """Return the name that identifies a process in facts: ``role@machine``."""
    return f"{role}@{machine}"


def places(cluster: ClusterConfig, roles: Mapping[str, Sequence[str]]) -> Places:
    """Return the names of all parts of ``cluster``; ``roles`` maps a role to the machines that run it."""
    racks = tuple(f"r{rack}" for rack in range(cluster.racks))
    kinds = dict(cluster.inventory.named())
    servers = tuple(kinds)
    clients = tuple(f"{CLIENT_RACK}/m{number}" for number in range(cluster.client_config.machines))
    machines = servers + clients
    switches, links = _network_names(cluster, machines)
    domain_size = cluster.power.racks_per_domain
    return Places(
        racks=(*racks, CLIENT_RACK),
        power_domains=tuple(f"p{domain}" for domain in range(cluster.power_domain_count)),
        machines=machines,
        disks=tuple(f"{name}/d{disk}" for name, kind in kinds.items() for disk in range(kind.machine.disk_count)),
        kind_of={name: kind.name for name, kind in kinds.items() if kind.name},
        switches=switches,
        links=links,
        power_domain_of={rack: f"p{number // domain_size}" for number, rack in enumerate(racks)},
        roles={role: dict.fromkeys(names) for role, names in roles.items()},
    )


@dataclass(frozen=True, slots=True)
class _PlannedMachine:
    """A placeholder for a machine that is not built yet, with only the attributes that the topology reads."""

    name: str
    index: int
    rack: int
    rack_name: str
    up: bool = True


@lru_cache(maxsize=8)
def _network_names(cluster: ClusterConfig, machines: tuple[str, ...]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """The names of switches and links, from the topology itself."""
    stands = []
    for index, name in enumerate(machines):
        rack = rack_of(name)
        stands.append(_PlannedMachine(name, index, cluster.racks if rack == CLIENT_RACK else int(rack[1:]), rack))
    topology = Topology(cluster, stands, Links())
    return tuple(topology.switches), tuple(topology.pairs)
