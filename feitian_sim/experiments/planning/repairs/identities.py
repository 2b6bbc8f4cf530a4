"""Which racks, machines and disks of two clusters are the same ones, whatever their order.

What a machine list names is known by its name. A name that only follows from a position, such as ``r2/m3``, says
nothing: such parts are paired with equal ones in the same place, as many as possible.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Hashable, Sequence
from typing import NamedTuple

import numpy as np

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.inventory import matches
from feitian_sim.pangu.placement.policy import Ints

#: A disk's capacity, bandwidth and seek time.
type _Disk = tuple[object, ...]


class DiskMatch(NamedTuple):
    """By disk of today's cluster: a number in the other cluster, or -1."""

    #: The disk itself, with its data.
    kept: Ints
    #: The disk itself, or the one that replaces it in its machine and takes over its id.
    successors: Ints


class _Rack(NamedTuple):
    name: str
    zone: str
    is_named: bool
    #: The disks of each of its machines.
    contents: tuple[tuple[_Disk, ...], ...]


class _Machine(NamedTuple):
    #: With its rack, as in ``r2/m3``.
    name: str
    #: Its name in the machine list; empty if it has none.
    label: str
    kind: str
    rack: int
    #: Whether a list has left its rack to the order of the rows.
    is_dealt: bool
    is_up: bool
    first_disk: int
    disks: tuple[_Disk, ...]


class _Pairing[Part]:
    """Pairs ``old`` parts with ``new`` ones, in rounds from the surest evidence to the weakest."""

    def __init__(self, old: Sequence[Part], new: Sequence[Part]) -> None:
        self._old = old
        self._new = new
        #: By position of an old part, that of its new one.
        self.pairs: dict[int, int] = {}

    def pair_by(self, key: Callable[[Part], Hashable], accepts: Callable[[Part], object] = lambda _: True) -> None:
        """Pair, in their order, the remaining parts with equal keys, among those that ``accepts`` is true for."""
        taken = set(self.pairs.values())
        waiting: defaultdict[Hashable, deque[int]] = defaultdict(deque)
        for number, part in enumerate(self._new):
            if number not in taken and accepts(part):
                waiting[key(part)].append(number)
        for number, part in enumerate(self._old):
            if number not in self.pairs and accepts(part) and (candidates := waiting.get(key(part))):
                self.pairs[number] = candidates.popleft()


def match_disks(today: DataCenter, other: DataCenter) -> DiskMatch:
    """Return what becomes of today's disks. One keeps its data if its machine, its capacity and its speed stay."""
    old = _list_machines(today)
    new = _list_machines(other)
    rack_pairs = _match_racks(_list_racks(today, old), _list_racks(other, new))
    excluded = _get_exclusions(other) - _get_exclusions(today)
    staying = [
        machine._replace(rack=rack_pairs.get(machine.rack, -1))
        for machine in old
        if not any(matches(pattern, machine.name, machine.kind) for pattern in excluded)
    ]
    kept, successors = np.full((2, today.config.disk_count), -1, dtype=np.int64)
    for old_number, new_number in _match_machines(staying, new).items():
        before = staying[old_number]
        after = new[new_number]
        for index, new_index in _match_slots(before.disks, after.disks).items():
            successors[before.first_disk + index] = after.first_disk + new_index
            if before.disks[index] == after.disks[new_index] and before.is_up == after.is_up:
                kept[before.first_disk + index] = after.first_disk + new_index
    return DiskMatch(kept=kept, successors=successors)


def _get_exclusions(datacenter: DataCenter) -> set[str]:
    listed = datacenter.config.machine_list
    return set(listed.exclude or ()) if listed else set()


def _list_machines(datacenter: DataCenter) -> list[_Machine]:
    rows = datacenter.config.listed_rows
    machines = []
    first_disk = 0
    for number, machine in enumerate(datacenter.machines):
        row = rows[number] if rows else None
        machines.append(
            _Machine(
                name=machine.name,
                label=row.label if row else "",
                kind=row.kind if row else "",
                rack=machine.rack,
                is_dealt=bool(row and row.line and not (row.is_rack_named or row.is_rack_unknown or row.disk_names)),
                is_up=machine.up,
                first_disk=first_disk,
                disks=tuple(
                    (disk.capacity_bytes, disk.config.read_bandwidth, disk.config.seek) for disk in machine.disks
                ),
            )
        )
        first_disk += len(machine.disks)
    return machines


def _list_racks(datacenter: DataCenter, machines: Sequence[_Machine]) -> list[_Rack]:
    cluster = datacenter.config
    zones = cluster.zone_names or ("",)
    named = {row.rack for row in cluster.listed_rows if row.is_rack_named or (row.is_rack_unknown and row.label)}
    return [
        _Rack(rack.name, zones[zone], rack.name in named, tuple(machines[own.index].disks for own in rack.machines))
        for rack, zone in zip(datacenter.racks, cluster.rack_zones, strict=True)
    ]


def _match_racks(old: Sequence[_Rack], new: Sequence[_Rack]) -> dict[int, int]:
    """A rack without a name stays in its zone, though more racks in each zone shift the numbers of the later ones."""
    named = {rack.name for rack in (*old, *new) if rack.is_named}
    pairing = _Pairing(old, new)
    pairing.pair_by(lambda rack: rack.name, lambda rack: rack.name in named)
    keys: list[Callable[[_Rack], Hashable]] = [
        lambda rack: (rack.zone, rack.contents),
        lambda rack: (rack.zone, rack.contents[:1]),
        lambda rack: rack.zone,
        lambda _: None,
    ]
    for key in keys:
        pairing.pair_by(key, lambda rack: not rack.is_named)
    return pairing.pairs


def _match_machines(old: Sequence[_Machine], new: Sequence[_Machine]) -> dict[int, int]:
    """The ``old`` machines have the numbers of the new racks."""
    # Another order of the rows moves no machine to another rack, so there equal machines stand in for each other.
    are_dealt = all(any(machine.is_dealt for machine in machines) for machines in (old, new))
    pairing = _Pairing(old, new)

    def is_anonymous(machine: _Machine) -> bool:
        return are_dealt or not machine.label

    pairing.pair_by(lambda machine: machine.label, lambda machine: not is_anonymous(machine))
    pairing.pair_by(lambda machine: (machine.rack, machine.disks), is_anonymous)
    pairing.pair_by(lambda machine: machine.disks, lambda machine: are_dealt and machine.is_dealt)
    pairing.pair_by(lambda machine: machine.rack, is_anonymous)
    pairing.pair_by(lambda _: None, lambda machine: are_dealt and machine.is_dealt)
    if not all(any(machine.label for machine in machines) for machines in (old, new)):
        pairing.pair_by(lambda machine: machine.name)
    elif are_dealt:
        # But no more machines stay than both lists name.
        labels = {machine.label for machine in new}
        gone = [number for number, machine in enumerate(old) if machine.label and machine.label not in labels]
        surplus = len(pairing.pairs) - (len(old) - len(gone))
        for number in [number for number in gone if number in pairing.pairs][: max(0, surplus)]:
            del pairing.pairs[number]
    return pairing.pairs


def _match_slots(old: Sequence[_Disk], new: Sequence[_Disk]) -> dict[int, int]:
    """Return, by index of a disk of one machine, the index of the same disk or else of its replacement."""
    if old == new:
        return {index: index for index in range(len(old))}
    pairing = _Pairing(list(enumerate(old)), list(enumerate(new)))
    pairing.pair_by(lambda disk: disk)
    pairing.pair_by(lambda disk: disk[1])
    pairing.pair_by(lambda _: None)
    return pairing.pairs
