"""The names of all possible fault targets in a cluster, from the scenario alone.

Pure: computed from the cluster's configuration before anything is built, so that a target that matches nothing is
rejected when the scenario is read. The names equal those of the hardware's parts.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from functools import cache, lru_cache

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.hardware.network.links import Links
from feitian_sim.hardware.network.topology import Topology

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
    zones: tuple[str, ...] = ()
    #: Of each rack of servers and each machine; empty without zones.
    zone_of: Mapping[str, str] = field(default_factory=dict)
    #: The machines that have a name of their own in the machine list.
    own_names: frozenset[str] = frozenset()
    #: The name in the machine list of each disk that has one.
    disk_labels: Mapping[str, str] = field(default_factory=dict)
    #: For each role of processes in VMs, which are placed during the run: the database of each process.
    guest_roles: Mapping[str, Sequence[str]] = field(default_factory=dict)
    #: Those of ``racks`` that only stand for the unknown rack of one machine.
    unknown_racks: frozenset[str] = frozenset()

    def is_called(self, name: str, pattern: str) -> bool:
        """Whether ``pattern`` matches a part's name, or a disk's name in the machine list.

        The rack may be left out before a machine's own name: ``h1/d0``.
        """
        if fnmatchcase(name, pattern) or (name in self.disk_labels and fnmatchcase(self.disk_labels[name], pattern)):
            return True
        return "/".join(name.split("/")[:2]) in self.own_names and fnmatchcase(name.partition("/")[2], pattern)

    def shorten(self, names: Sequence[str]) -> tuple[str, ...]:
        """Return the names, with those from the machine list for the machines and disks that have one."""
        return tuple(
            name.partition("/")[2] if name in self.own_names else self.disk_labels.get(name, name) for name in names
        )

    def runs(self, machine: str, role: str) -> bool:
        """Whether ``machine`` runs ``role``."""
        return machine in self.roles.get(role, {})

    def find_first_machine(self, role: str) -> str | None:
        """The first machine that runs ``role``."""
        return next(iter(self.roles.get(role, {})), None)

    @property
    def servers(self) -> tuple[str, ...]:
        """The names of all machines except the client machines."""
        return tuple(machine for machine in self.machines if parse_rack(machine) != CLIENT_RACK)


def parse_rack(name: str) -> str:
    """The rack of a machine or disk."""
    return name.split("/", 1)[0]


def parse_machine(disk: str) -> str:
    """Return the name of the machine that contains ``disk``."""
    return disk.rsplit("/", 1)[0]


def process_name(role: str, machine: str) -> str:
    """Return the name that identifies a process in facts: ``role@machine``."""
    return f"{role}@{machine}"


@cache
def _list_disk_suffixes(count: int) -> tuple[str, ...]:
    return tuple(f"/d{disk}" for disk in range(count))


def list_clients(cluster: ClusterConfig) -> tuple[str, ...]:
    """Return the names of the client machines."""
    return tuple(f"{CLIENT_RACK}/m{number}" for number in range(cluster.client_config.machines))


def build_places(cluster: ClusterConfig, roles: Mapping[str, Sequence[str]]) -> Places:
    """Return the names of all parts of ``cluster``; ``roles`` maps a role to the machines that run it."""
    racks, zones = cluster.rack_names, cluster.zone_names
    kinds = dict(cluster.inventory.list_servers())
    servers = tuple(kinds)
    clients = list_clients(cluster)
    machines = servers + clients
    switches, links = _list_network_names(cluster, machines)
    zone_of: dict[str, str] = {}
    if zones:
        zone_of = {rack: zones[zone] for rack, zone in zip(racks, cluster.rack_zones, strict=True)}
        zone_of |= {server: zone_of[parse_rack(server)] for server in servers}
        zone_of |= {client: zones[cluster.compute_client_zone(number)] for number, client in enumerate(clients)}
    return Places(
        racks=(*racks, CLIENT_RACK),
        power_domains=tuple(f"p{domain}" for domain in range(cluster.power_domain_count)),
        machines=machines,
        disks=tuple([name + end for name, kind in kinds.items() for end in _list_disk_suffixes(kind.machine.disk_count)]),
        kind_of={name: kind.name for name, kind in kinds.items() if kind.name},
        switches=switches,
        links=links,
        power_domain_of={rack: f"p{domain}" for rack, domain in zip(racks, cluster.rack_power_domains, strict=True)},
        zones=zones,
        zone_of=zone_of,
        own_names=cluster.own_names,
        disk_labels=cluster.disk_labels,
        unknown_racks=cluster.unknown_racks,
        roles={role: dict.fromkeys(names) for role, names in roles.items()},
    )


@dataclass(frozen=True, slots=True)
class _PlannedMachine:
    """A placeholder for a machine that is not built yet, with only the attributes that the topology reads."""

    name: str
    index: int
    rack: int
    rack_name: str
    zone: int = 0
    up: bool = True


@lru_cache(maxsize=8)
def _list_network_names(cluster: ClusterConfig, machines: tuple[str, ...]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """The names of switches and links, from the topology itself."""
    racks = {rack: index for index, rack in enumerate((*cluster.rack_names, CLIENT_RACK))}
    planned = [
        _PlannedMachine(name, index, racks[parse_rack(name)], parse_rack(name)) for index, name in enumerate(machines)
    ]
    topology = Topology(cluster, planned, Links())
    return tuple(topology.switches), tuple(topology.pairs)
