"""Inventory: every server of a cluster with its kind, rack by rack, from the scenario alone.

Real clusters are heterogeneous: machines are bought over years, and some are bought for a purpose. A *kind* is a set of
equal machines. Code that depends on a machine's size reads it from the machine (:attr:`Machine.config`), or from the
kinds here if no machine is built yet. If the scenario names no kinds, there is a single unnamed one.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase
from functools import lru_cache
from itertools import groupby
from typing import TYPE_CHECKING

from feitian_sim.kernel.number_format import pluralize

if TYPE_CHECKING:
    from feitian_sim.hardware.config import MachineConfig, MachineKind


@dataclass(frozen=True, slots=True)
class Kind:
    """A set of identical servers: the kind's name (empty if all servers are identical), hardware and count."""

    name: str
    machine: MachineConfig
    count: int
    #: The hardware as it is stated, if ``machine`` has only the usable part of its disks.
    uncut: MachineConfig | None = None

    @property
    def bought(self) -> MachineConfig:
        """The hardware with the full size of its disks."""
        return self.uncut or self.machine


@dataclass(frozen=True, slots=True)
class ListedMachine:
    """One row of a machine list: the machine's label, the name of its kind, its hardware and its place.

    ``name``, ``rack`` and ``zone`` are empty, and ``fill`` (used over raw bytes) is None, where the row has none.
    """

    label: str
    kind: str
    machine: MachineConfig
    name: str = ""
    rack: str = ""
    zone: str = ""
    fill: float | None = None
    line: int = 0
    #: The fill of each disk, of which ``fill`` is the mean by capacity; empty if the row has only one.
    disk_fills: tuple[float, ...] = ()
    #: The raw bytes in use by the row as it is written, even where other disks have made its ``fill`` void.
    used_bytes: int = 0
    #: The columns of hardware in which the row has a value.
    columns: frozenset[str] = frozenset()
    #: The names that its first disks have elsewhere, such as ``osd.3``.
    disk_names: tuple[str, ...] = ()
    #: Whether its cell in the column rack is empty. It is then installed alone in a rack that is called like it.
    is_rack_unknown: bool = False
    #: Whether the row names its rack.
    is_rack_named: bool = False
    #: Whether it is one of ``cluster.added``.
    is_added: bool = False


@dataclass(frozen=True, slots=True)
class ListedMachines:
    """The machines read from a machine-list file, zone by zone and rack by rack; each has its rack."""

    rows: tuple[ListedMachine, ...]
    #: The columns of the file that are not read.
    ignored_columns: tuple[str, ...] = ()

    def __hash__(self) -> int:
        # Hashing all rows would take longer than comparing them, which is quick for the same object.
        return hash(len(self.rows))


#: Machines in a rack, as runs: the position of their kind, and the number of adjacent machines of that kind.
Filling = tuple[tuple[int, int], ...]


@dataclass(frozen=True, slots=True)
class Inventory:
    """The kinds of servers and the rack layout, run-length encoded as (number of identical racks, contents).

    Its size does not grow with the number of machines, unless they come from a machine list.
    """

    kinds: tuple[Kind, ...]
    racks: tuple[tuple[int, Filling], ...]
    #: The name that each server has in the list from which it was read, by its index; empty without a list.
    labels: tuple[str, ...] = ()
    #: The full name (``A/h1``) of each server of a list, by its index; empty without a list.
    names: tuple[str, ...] = ()
    #: The name and the zone (empty if the list has none) of each rack of a list, by its index; empty without a list.
    places: tuple[tuple[str, str], ...] = ()

    @property
    def count(self) -> int:
        """Number of servers."""
        return sum(kind.count for kind in self.kinds)

    @property
    def is_mixed(self) -> bool:
        """Whether the scenario defines named machine kinds."""
        return bool(self.kinds[0].name)

    @property
    def has_unused_space(self) -> bool:
        """Whether some disks count with less than their size (``cluster.usable_disk_size``)."""
        return any(kind.uncut for kind in self.kinds)

    @property
    def with_disks(self) -> tuple[int, int]:
        """The number of servers that have disks, and the number of racks that contain such servers."""
        stores = [kind.machine.disk_count > 0 for kind in self.kinds]
        servers = sum(kind.count for kind, has_disks in zip(self.kinds, stores, strict=True) if has_disks)
        return servers, sum(racks for racks, filling in self.racks if any(stores[number] for number, _ in filling))

    def list_kinds_by_rack(self) -> Iterator[list[Kind]]:
        """For each rack the kind of each machine, in order."""
        for racks, filling in self.racks:
            for _ in range(racks):
                yield [self.kinds[number] for number, count in filling for _ in range(count)]

    def list_servers(self) -> Iterator[tuple[str, Kind]]:
        """The name and the kind of each server, by index."""
        names = iter(self.names)
        for rack, kinds in enumerate(self.list_kinds_by_rack()):
            for position, kind in enumerate(kinds):
                yield next(names, None) or f"r{rack}/m{position}", kind


def matches(pattern: str, name: str, kind: str) -> bool:
    """Whether ``pattern`` names this server: by its name, with * and ?, by its name without the rack, or by its kind."""
    return fnmatchcase(name, pattern) or fnmatchcase(name.partition("/")[2], pattern) or kind == pattern


@lru_cache(maxsize=64)
def build_inventory(
    racks: int,
    machines_per_rack: int,
    machine: MachineConfig,
    kinds: tuple[MachineKind, ...] | None,
    listed: ListedMachines | None,
    *,
    cuts_disks: bool = False,
) -> Inventory:
    """Build a cluster's inventory from ``listed``, else from ``kinds``, else from copies of ``machine``."""
    if cuts_disks:
        return _cut_to_smallest_disk(build_inventory(racks, machines_per_rack, machine, kinds, listed))
    if listed is not None:
        return _from_list(listed.rows)
    kinds = tuple(kind for kind in kinds or () if kind.racks != 0)
    if not kinds:
        return Inventory((Kind("", machine, racks * machines_per_rack),), ((racks, ((0, machines_per_rack),)),))
    fillings: list[tuple[int, Filling]] = []
    shared: list[tuple[int, int]] = []
    taken = sum(kind.per_rack or 0 for kind in kinds if kind.racks is None)
    for number, kind in enumerate(kinds):
        if kind.racks is not None:
            fillings.append((kind.racks, ((number, kind.per_rack or machines_per_rack),)))
        else:
            shared.append((number, kind.per_rack or machines_per_rack - taken))
    if shared:
        fillings.append((racks - sum(count for count, _ in fillings), tuple(shared)))
    counts = [0] * len(kinds)
    for several, filling in fillings:
        for number, count in filling:
            counts[number] += several * count
    counted_kinds = tuple(Kind(kind.name, kind.machine, count) for kind, count in zip(kinds, counts, strict=True))
    return Inventory(counted_kinds, tuple(fillings))


def _cut_to_smallest_disk(inventory: Inventory) -> Inventory:
    """Return the inventory in which every disk has the size of the smallest."""
    sizes = [disk.capacity for kind in inventory.kinds if kind.count for disk in kind.machine.disk_configs]
    size_bytes = min(sizes, default=0)
    return replace(inventory, kinds=tuple(_cut_disks(kind, size_bytes) for kind in inventory.kinds))


def _cut_disks(kind: Kind, size_bytes: int) -> Kind:
    machine = kind.machine
    if machine.capacity_bytes <= machine.disk_count * size_bytes:
        return kind
    groups = tuple(
        group.model_copy(update={"disk": group.config.model_copy(update={"capacity": size_bytes})})
        for group in machine.disk_groups
    )
    disks = {"disk": groups[0].disk} if isinstance(machine.disks, int) else {"disks": groups}
    return replace(kind, machine=machine.model_copy(update=disks), uncut=machine)


def _from_list(listed: Sequence[ListedMachine]) -> Inventory:
    numbers: dict[str, int] = {}
    of = [numbers.setdefault(row.kind, len(numbers)) for row in listed]
    first = {earlier_row.kind: earlier_row.machine for earlier_row in reversed(listed)}
    kinds = tuple(Kind(name, first[name], of.count(number)) for name, number in numbers.items())
    racks = {place: list(rows) for place, rows in groupby(listed, lambda row: (row.rack, row.zone))}
    return Inventory(
        kinds,
        tuple((1, tuple((numbers[row.kind], 1) for row in rows)) for rows in racks.values()),
        tuple(row.label for row in listed),
        tuple(f"{row.rack}/{row.name}" for row in listed),
        tuple(racks),
    )


def explain_kind_mismatch(kinds: Sequence[MachineKind], racks: int | None, machines_per_rack: int | None) -> str:
    """Explain why these machine kinds do not fill the racks exactly, and the fix; empty if they do."""
    names = [kind.name for kind in kinds]
    duplicate = next((name for place, name in enumerate(names) if name in names[:place]), None)
    if duplicate is not None:
        return f"two kinds are called {duplicate!r}"
    if not racks or not machines_per_rack or all(kind.racks == 0 for kind in kinds):
        return ""
    for kind in kinds:
        if (kind.per_rack or 0) > machines_per_rack:
            return (
                f"a rack has room for {pluralize(machines_per_rack, 'machine')} (machines_per_rack), and {kind.name} "
                f"wants {kind.per_rack} in each"
            )
    dedicated_racks = sum(kind.racks or 0 for kind in kinds)
    shared = [kind for kind in kinds if kind.racks is None]
    if dedicated_racks + bool(shared) > racks or (dedicated_racks < racks and not shared):
        left = (
            f"{racks - dedicated_racks} are left"
            if dedicated_racks <= racks
            else f"that is {dedicated_racks - racks} too many"
        )
        remedy = "change racks, or leave it out of the kind that has the rest" if not shared else "change racks"
        return f"the kinds with racks of their own have {dedicated_racks} of {pluralize(racks, 'rack')}, {left}: {remedy}"
    open_ends = [kind.name for kind in shared if kind.per_rack is None]
    if len(open_ends) > 1:
        return f"{' and '.join(open_ends)} share racks: say per_rack, or racks, of all but one of them"
    given = sum(kind.per_rack or 0 for kind in shared)
    if shared and (given > machines_per_rack - len(open_ends) or (given < machines_per_rack and not open_ends)):
        return (
            f"per_rack of {', '.join(kind.name for kind in shared)} is {given} together, and machines_per_rack "
            f"is {machines_per_rack}: make them equal"
        )
    return ""
