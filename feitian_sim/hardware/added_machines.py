"""Puts the machines of ``cluster.added`` into the racks of a cluster, however its own machines are stated."""

from collections.abc import Container, Iterable
from dataclasses import replace
from heapq import heapreplace
from itertools import count

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.hardware.inventory import Kind, ListedMachine, ListedMachines
from feitian_sim.kernel import ScenarioError

#: The name of the machines of ``cluster.machine`` once another kind is added.
_UNNAMED_KIND = "existing"


def resolve_kind_to_add(cluster: ClusterConfig, name: str | None) -> Kind:
    """Return the kind with this name, or that of the last machine with disks. Raises ScenarioError."""
    if name is None:
        kinds = [cluster.kinds[number] for _, filling in cluster.inventory.racks for number, _ in filling]
        return next((kind for kind in reversed(kinds) if kind.machine.disk_count), kinds[-1])
    by_name = {kind.name: kind for kind in cluster.kinds if kind.name}
    for kind in cluster.catalogue:
        if by_name.setdefault(kind.name, kind).bought != kind.machine:
            raise ScenarioError(f"cluster.machines and the machine list both have a kind {kind.name!r}: rename one")
    if name not in by_name:
        known = f"the kinds are {', '.join(by_name)}" if by_name else "all machines are alike, so leave kind out"
        raise ScenarioError(
            f"there is no kind of machine {name!r}: {known}; describe a new one in cluster.machines, with racks: 0"
        )
    return by_name[name]


def install_added(cluster: ClusterConfig) -> None:
    """Add the machines of ``cluster.added``, once the machine list is installed. Raises ScenarioError.

    Existing machines keep their names, racks and zones. If no rack is known, neither is that of a new machine.
    """
    added = cluster.added
    if added is None:
        return
    if added.racks and not cluster.has_known_rack:
        raise ScenarioError(
            f"the size of a rack is unknown, since {cluster.explain_unknown_racks()}, or write cluster.added.machines"
        )
    kind = resolve_kind_to_add(cluster, added.kind)
    racks = _Racks(cluster, kind)
    if added.into == "existing-racks" and cluster.has_known_rack:
        racks.add_racks(added.racks)
        racks.add_to_smallest_racks(added.machines)
    else:
        racks.add_to_free_slots(added.machines)
        racks.add_racks(added.racks)
    every = [row for zone in racks.zones.values() for rows in zone.values() for row in rows]
    if kind.name:
        every = [replace(row, kind=row.kind or _UNNAMED_KIND) for row in every]
    cluster.replace_machines(ListedMachines(tuple(every)))
    if added.rebalanced:
        cluster.drop_fill()


class _Racks:
    """A cluster's racks, while machines of one kind are added. A new rack goes to the zone with the least capacity."""

    def __init__(self, cluster: ClusterConfig, kind: Kind) -> None:
        self._kind = kind
        self._slots = cluster.machines_per_rack
        self._unknown_racks = cluster.unknown_racks
        self._is_rack_unknown = not cluster.has_known_rack
        self.zones = _group_racks_by_zone(cluster)
        self._names = {*cluster.rack_names, *self.zones}
        self._zone_bytes = {zone: sum(map(_sum_capacity, racks.values())) for zone, racks in self.zones.items()}

    def add_racks(self, rack_count: int) -> None:
        """Add full racks."""
        for _ in range(rack_count):
            zone = self._find_smallest_zone()
            rack = self._start_rack(zone)
            for _ in range(self._slots):
                self._add_machine(zone, rack)

    def add_to_free_slots(self, machine_count: int) -> None:
        """Add each machine to the emptiest rack of the zone with the least capacity, or to a new one if all are full."""
        free = {
            zone: [rack for rack, rows in racks.items() if len(rows) < self._slots and rack not in self._unknown_racks]
            for zone, racks in self.zones.items()
        }
        for _ in range(machine_count):
            zone = self._find_smallest_zone()
            racks = self.zones[zone]
            if not free[zone]:
                free[zone].append(self._start_rack(zone))
            rack = min((len(racks[name]), name) for name in free[zone])[1]
            self._add_machine(zone, rack)
            if len(racks[rack]) == self._slots or self._is_rack_unknown:
                free[zone].remove(rack)

    def add_to_smallest_racks(self, machine_count: int) -> None:
        """Add each machine to the known rack with the least capacity; of equal ones, to that of the smallest zone."""
        heaps = {
            zone: sorted(
                (_sum_capacity(rows), len(rows), rack) for rack, rows in racks.items() if rack not in self._unknown_racks
            )
            for zone, racks in self.zones.items()
        }
        for _ in range(machine_count):
            _, _, zone = min((heap[0][0], self._zone_bytes[zone], zone) for zone, heap in heaps.items() if heap)
            size_bytes, count, rack = heaps[zone][0]
            self._add_machine(zone, rack)
            heapreplace(heaps[zone], (size_bytes + self._kind.bought.capacity_bytes, count + 1, rack))

    def _find_smallest_zone(self) -> str:
        return min(self.zones, key=self._zone_bytes.__getitem__)

    def _start_rack(self, zone: str) -> str:
        rack = _find_unused_name("r", len(self._names) - len(self.zones), self._names)
        self._names.add(rack)
        self.zones[zone][rack] = []
        return rack

    def _add_machine(self, zone: str, rack: str) -> None:
        kind = self._kind
        rows = self.zones[zone][rack]
        name = _find_unused_name("m", len(rows), {row.name for row in rows})
        rows.append(
            ListedMachine(
                "", kind.name, kind.bought, name, rack, zone, is_rack_unknown=self._is_rack_unknown, is_added=True
            )
        )
        self._zone_bytes[zone] += kind.bought.capacity_bytes


def _sum_capacity(rows: Iterable[ListedMachine]) -> int:
    return sum(row.machine.capacity_bytes for row in rows)


def _group_racks_by_zone(cluster: ClusterConfig) -> dict[str, dict[str, list[ListedMachine]]]:
    """Return the machines by zone and rack. Without zones, the only zone is ``""``."""
    zone_of = dict(zip(cluster.rack_names, cluster.rack_zones, strict=True))
    zone_names = cluster.zone_names or ("",)
    rows = cluster.listed_rows or [
        ListedMachine("", kind.name, kind.bought, name.partition("/")[2], name.partition("/")[0])
        for name, kind in cluster.inventory.list_servers()
    ]
    zones: dict[str, dict[str, list[ListedMachine]]] = {}
    for row in rows:
        zone = zone_names[zone_of[row.rack]]
        zones.setdefault(zone, {}).setdefault(row.rack, []).append(replace(row, zone=zone))
    return zones


def _find_unused_name(prefix: str, first: int, taken: Container[str]) -> str:
    return next(name for number in count(first) if (name := f"{prefix}{number}") not in taken)
