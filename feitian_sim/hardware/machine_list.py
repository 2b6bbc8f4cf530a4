"""Reads machine lists: tables with one row per machine.

Columns are named after the keys of ``cluster.machine`` (``cores``, ``memory``, ``gpus``, ...), plus ``name``, ``zone``,
``rack``, ``kind``, ``fill``, ``disk_capacity`` and ``disk_names``; all are optional. Published node lists with other
column names are read unchanged (:mod:`.machine_rows`). Values that the file omits default to ``cluster.machine``, and
those of ``cluster.machine_list.override`` win over the file. An empty cell in the column ``rack`` states that the
machine's rack is unknown.
"""

import re
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import count, groupby
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter, ValidationError
from pydantic_core import ErrorDetails

from feitian_sim.hardware.config import (
    FAT_TREE_WITH_ZONES,
    ClusterConfig,
    DiskConfig,
    DiskGroup,
    FatTreeNetwork,
    MachineConfig,
)
from feitian_sim.hardware.inventory import ListedMachine, ListedMachines, matches
from feitian_sim.hardware.machine_rows import read_machine_rows
from feitian_sim.kernel import Ratio, ScenarioError
from feitian_sim.kernel.names import explain_invalid_name
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.kernel.settings.merge import PRESET, merge
from feitian_sim.kernel.settings.value_errors import format_value_error
from feitian_sim.kernel.units import format_rounded_size, format_size

#: Number of invalid cells after which checking stops.
_SHOWN = 5
#: The names that other parts have: ``clients/m0``, ``core/switch``, ``A/uplink``, and those of a fat tree.
RESERVED = frozendict(
    {
        "name": re.compile(r"switch|uplink\d*|shuffle"),
        "rack": re.compile(r"clients|core\d*|pod\d+-agg\d+"),
        "zone": re.compile(r"clients|core"),
    }
)
_FILL: TypeAdapter[float] = TypeAdapter(Ratio, config={"defer_build": True})


def install_listed(cluster: ClusterConfig, base_dir: Path, data_dirs: Sequence[Path]) -> None:
    """Read the file of ``cluster.machine_list``, if there is one, and put its machines into the racks.

    Raises ScenarioError for a missing or wrong file, or when its machines do not fill the racks.
    """
    requested = cluster.machine_list
    if requested is None:
        return
    path = find_data_file(requested.file, base_dir, data_dirs, "It lists the cluster's machines")
    listed = read_machines(path, cluster.machine, requested.override)
    found = list(listed.rows)
    if requested.take is not None:
        if requested.take > len(found):
            raise ScenarioError(f"machine_list.take: {path} has {pluralize(len(found), 'machine')}, not {requested.take}")
        found = [found[place * len(found) // requested.take] for place in range(requested.take)]
    has_racks = any(row.rack for row in found)
    if not has_racks and cluster.machines_per_rack > 1:
        # A size of 1 says nothing: the stored scenario of a cluster with unknown racks has it.
        found = [replace(row, is_rack_unknown=False) for row in found]
    has_racks = has_racks or found[0].is_rack_unknown
    if not has_racks and not cluster.machines_per_rack:
        raise ScenarioError(f"{path} names no racks: add the column rack, or write cluster.machines_per_rack")
    racks = _group_by_rack(found, None if has_racks else cluster.machines_per_rack)
    rows = [
        replace(row, rack=rack, name=row.name or f"m{position}")
        for rack, members in racks.items()
        for position, row in enumerate(members)
    ]
    if wrong := [f"{path}:{line}: {problem}" for line, problem in sorted(_place_problems(rows))]:
        raise ScenarioError("\n".join(wrong[:_SHOWN]))
    if cluster.racks not in (0, len(racks)):
        raise ScenarioError(
            f"{path} names {pluralize(len(racks), 'rack')}, and cluster.racks is {cluster.racks}: leave cluster.racks out"
            if has_racks
            else f"{pluralize(len(found), 'machine')} of {path} fill {pluralize(len(racks), 'rack')} of "
            f"{cluster.machines_per_rack}, and there are "
            f"{cluster.racks}: write racks: {len(racks)}, or machine_list.take for fewer machines"
        )
    largest = max(racks, key=lambda rack: len(racks[rack]))
    if 0 < cluster.machines_per_rack < len(racks[largest]):
        raise ScenarioError(
            f"rack {largest} of {path} has {pluralize(len(racks[largest]), 'machine')}, and cluster.machines_per_rack is "
            f"{cluster.machines_per_rack}: leave cluster.machines_per_rack out"
        )
    cluster.install(replace(listed, rows=tuple(rows)))
    if requested.exclude:
        cluster.replace_machines(ListedMachines(_exclude(rows, requested.exclude)))
        cluster.drop_fill()


def _exclude(rows: Sequence[ListedMachine], patterns: Sequence[str]) -> tuple[ListedMachine, ...]:
    """Return the machines that no pattern names. Raises ScenarioError if a pattern names none, or if none is left."""
    excluded: set[int] = set()
    for pattern in patterns:
        lines = {row.line for row in rows if matches(pattern, f"{row.rack}/{row.name}", row.kind)}
        if not lines:
            raise ScenarioError(
                f"machine_list.exclude: the list has no machine {pattern!r}: write a name such as {rows[0].name}, or "
                f"{rows[0].rack}/* for a rack"
            )
        excluded |= lines
    if len(excluded) == len(rows):
        raise ScenarioError("machine_list.exclude: names every machine of the list: keep at least one")
    return tuple(row for row in rows if row.line not in excluded)


def _group_by_rack(rows: Sequence[ListedMachine], per_rack: int | None) -> dict[str, list[ListedMachine]]:
    """Group machines by rack, zone by zone, in the order of first appearance.

    With ``per_rack`` the machines of each zone fill racks of that size. Otherwise a machine without a rack gets its own.
    """
    zones: dict[str, list[ListedMachine]] = {}
    for row in rows:
        zones.setdefault(row.zone, []).append(row)
    racks: dict[str, list[ListedMachine]] = {}
    taken = {*zones, *(row.rack for row in rows)}
    for members in zones.values():
        first = len(racks)
        for position, row in enumerate(members):
            rack = f"r{first + position // per_rack}" if per_rack else row.rack or _name_own_rack(row, taken)
            taken.add(rack)
            racks.setdefault(rack, []).append(row)
    return racks


def _name_own_rack(row: ListedMachine, taken: Container[str]) -> str:
    """Return the name of the rack in which a machine is alone: its own, with a number if that is taken or reserved."""
    stem = row.name or f"line{row.line}"
    choices = (f"{stem}-{number}" if number > 1 else stem for number in count(1))
    return next(name for name in choices if name not in taken and not RESERVED["rack"].fullmatch(name))


def _place_problems(rows: Sequence[ListedMachine]) -> Iterator[tuple[int, str]]:
    """Yield the line and the problem of each machine whose names are ambiguous or contradict another's."""
    has_zones = any(row.zone for row in rows)
    zone_of: dict[str, str] = {}
    lines: dict[str, int] = {}
    for row in sorted(rows, key=lambda row: row.line):
        for column, reserved in RESERVED.items():
            if reserved.fullmatch(name := getattr(row, column)):
                yield row.line, f"column {column}: {name!r} names a part of the network or the clients: choose another"
        if has_zones and not row.zone:
            yield row.line, "column zone: is empty, and other machines have a zone: give every machine one, or none"
        elif (zone := zone_of.setdefault(row.rack, row.zone)) != row.zone:
            yield row.line, f"rack {row.rack} is in the zones {zone} and {row.zone}: give each rack a name of its own"
        keys = (f"{row.rack}/{row.name}", *([row.name] if row.name == row.label else []))
        if (first := min(lines.setdefault(key, row.line) for key in keys)) != row.line:
            yield row.line, f"the machine of line {first} is called {row.name} too: give each machine a name of its own"


def explain_zone_mismatch(cluster: ClusterConfig) -> str:
    """Explain why ``cluster.zones`` does not fit the racks, once a machine list is installed; empty if it does."""
    if cluster.zones is None:
        return ""
    names, count = cluster.zone_names, cluster.zones.count
    if not names:
        return "there are no zones: write count, or add the column zone to cluster.machine_list"
    if count not in (None, len(names)):
        return (
            f"cluster.machine_list names {pluralize(len(names), 'zone')} ({', '.join(names)}), not {count}: leave count "
            "out"
        )
    if len(names) > cluster.racks:
        return (
            f"{pluralize(len(names), 'zone')} need as many racks, and there are {cluster.racks}: write more "
            f"racks or fewer zones"
        )
    if clashing_names := sorted({*names} & {*cluster.rack_names}):
        return f"a zone and a rack are both called {clashing_names[0]}, and so would their uplinks be: rename one of them"
    if isinstance(cluster.network, FatTreeNetwork):
        return FAT_TREE_WITH_ZONES
    seen: list[set[str]] = []
    for pair in cluster.zones.pairs:
        ends = {*pair.between}
        if len(ends & {*names}) < 2 or ends in seen:
            return f"pairs: [{', '.join(pair.between)}] must be two different zones of {', '.join(names)}, listed once"
        seen.append(ends)
    return ""


def read_machines(path: Path, common: MachineConfig, override: Mapping[str, Any] | None = None) -> ListedMachines:
    """Read the machines of a table in order. Raises ScenarioError naming the first invalid values.

    ``common`` fills in empty cells, and the plain keys ``override`` win over all cells.
    """
    defaults = common.model_dump(mode="json")
    # Most rows are equal but for the name.
    known: dict[tuple[tuple[str, str], ...], MachineConfig] = {}
    kinds: dict[str, MachineConfig] = {}
    disk_lines: dict[str, int] = {}
    found: list[ListedMachine] = []
    wrong: list[str] = []
    stated = {*common.model_fields_set, *(override or ()), *["disk"] * (not isinstance(common.disks, int))}
    table = read_machine_rows(path, stated)
    for line, cells in table.rows:
        try:
            row = table.convert(cells)
            name, rack, zone = (_pop_name(row, column) for column in ("name", "rack", "zone"))
            label, kind, fills = row.pop("label", name), row.pop("kind", ""), _parse_fills(row.pop("fill", ""))
            disk_names = tuple(row.pop("disk_names", "").split())
            reported = tuple((key, cell) for key, cell in row.items() if cell)
            machine = known.get(reported)
            if machine is None:
                machine = known[reported] = _parse_machine({**defaults, **dict(reported)}, cells)
            if kind and kinds.setdefault(kind, machine) != machine:
                raise ValueError(f"this machine is not like the others of the kind {kind!r}: name another")
            _check_disk_names(disk_names, machine, disk_lines, line)
            fill, of_disks = _compute_mean_fill(fills, machine), fills if len(fills) > 1 else ()
            found.append(
                ListedMachine(
                    label=label,
                    kind=kind,
                    machine=machine,
                    name=name,
                    rack=rack,
                    zone=zone,
                    fill=fill,
                    line=line,
                    disk_fills=of_disks,
                    used_bytes=round((fill or 0) * machine.capacity_bytes),
                    columns=frozenset(dict(reported)),
                    disk_names=disk_names,
                    is_rack_unknown=cells.get("rack") == "",
                    is_rack_named=bool(rack),
                )
            )
        except ValueError as error:
            wrong += [f"{path}:{line}: {message}" for message in str(error).splitlines()]
        if len(wrong) >= _SHOWN:
            wrong.append("there may be more such rows")
            break
    if wrong:
        raise ScenarioError("\n".join(wrong))
    if not found:
        raise ScenarioError(f"{path}: there is no machine in it: a row for each is needed, below the header")
    if override:
        found = _override_rows(found, override)
        kinds = {row.kind: row.machine for row in found if row.kind}
    unnamed = _generate_kind_names([*dict.fromkeys(row.machine for row in found if not row.kind)], kinds)
    rows = tuple(row if row.kind else replace(row, kind=unnamed[row.machine]) for row in found)
    return ListedMachines(rows, table.ignored_columns)


def _override_rows(rows: Sequence[ListedMachine], override: Mapping[str, Any]) -> list[ListedMachine]:
    """Apply ``override`` to every machine. If that changes any disk's size, no fill applies. Raises ScenarioError."""
    try:
        changed = {machine: _override(machine, override) for machine in dict.fromkeys(row.machine for row in rows)}
    except ValidationError as error:
        raise ScenarioError(f"machine_list.override: {_format(error.errors()[0], ())}") from None
    if any(_list_capacities(old) != _list_capacities(new) for old, new in changed.items()):
        rows = [replace(row, fill=None, disk_fills=()) for row in rows]
    return [replace(row, machine=changed[row.machine]) for row in rows]


def _list_capacities(machine: MachineConfig) -> list[int]:
    return [disk.capacity for disk in machine.disk_configs]


def _override(machine: MachineConfig, override: Mapping[str, Any]) -> MachineConfig:
    """Return the machine with these plain keys. Raises ValidationError.

    A disk keeps its index. Further disks are like the last one, and a smaller number drops the last ones. The name of a
    model replaces every disk, and single parameters change only themselves.
    """
    keys = merge(machine.model_dump(mode="json"), {key: value for key, value in override.items() if key != "disk"})
    changed = MachineConfig.model_validate(keys | {"gpu": None} if keys["gpus"] is None else keys)
    groups = changed.disk_groups
    if isinstance(changed.disks, int) and machine.disk_count:
        listed = [group for group in machine.disk_groups for _ in range(group.count)]
        disks = (listed + listed[-1:] * changed.disks)[: changed.disks]
        groups = tuple(group.model_copy(update={"count": len(list(run))}) for group, run in groupby(disks)) or groups
    if "disk" in override:
        groups = tuple(_override_disk(group, override["disk"]) for group in groups)
    if len({group.config for group in groups}) == 1 and all(group.raw_tb_usd is None for group in groups):
        changed = changed.model_copy(update={"disks": changed.disk_count, "disk": groups[0].disk})
    else:
        changed = changed.model_copy(update={"disks": groups})
    return _omit_unused_gpu(changed)


def _override_disk(group: DiskGroup, disk: Any) -> DiskGroup:
    if isinstance(disk, dict) and not disk.get(PRESET):
        disk = merge(group.config.model_dump(mode="json"), disk)
    return group.model_copy(update={"disk": MachineConfig.model_validate({"disk": disk}).disk})


def _pop_name(row: dict[str, str], column: str) -> str:
    """Remove a name from ``row`` and return it. Raises ValueError if it is invalid."""
    name = row.pop(column, "")
    if name and (problem := explain_invalid_name(name)):
        raise ValueError(f"column {column}: {problem}")
    return name


def _check_disk_names(names: Sequence[str], machine: MachineConfig, lines: dict[str, int], line: int) -> None:
    """Add the names of a machine's disks to ``lines``. Raises ValueError for too many, invalid or repeated ones."""
    if len(names) > machine.disk_count:
        raise ValueError(
            f"column disk_names: has {len(names)} names, and the machine has {pluralize(machine.disk_count, 'disk')}: "
            "write at most one for each disk"
        )
    for name in names:
        _pop_name({"disk_names": name}, "disk_names")
        if name in lines:
            raise ValueError(f"column disk_names: a disk of line {lines[name]} is called {name} too: rename one of them")
        lines[name] = line


def _parse_fills(cell: str) -> tuple[float, ...]:
    """Read the ratios of a cell, which spaces separate; one may also precede a percent sign."""
    try:
        return tuple(map(_FILL.validate_python, re.sub(r"\s+%", "%", cell).split()))
    except ValidationError as error:
        raise ValueError(f"column fill: {format_value_error(error.errors()[0])}") from None


def _compute_mean_fill(fills: Sequence[float], machine: MachineConfig) -> float | None:
    """Return a machine's used over raw bytes. Raises ValueError unless there is at most one fill, or one per disk."""
    if len(fills) <= 1:
        return fills[0] if fills else None
    if len(fills) != machine.disk_count:
        raise ValueError(
            f"column fill: has {len(fills)} ratios, and the machine has {pluralize(machine.disk_count, 'disk')}: "
            f"write one for each "
            "disk, or one for the machine"
        )
    return (
        sum(fill * disk.capacity for fill, disk in zip(fills, machine.disk_configs, strict=True)) / machine.capacity_bytes
    )


def _parse_machine(reported: dict[str, Any], columns: Container[str]) -> MachineConfig:
    """The machine that a row describes. Raises ValueError with a line for each wrong cell."""
    capacity = reported.pop("disk_capacity", None)
    try:
        machine = MachineConfig.model_validate(reported)
    except ValidationError as error:
        raise ValueError("\n".join(_format(detail, columns) for detail in error.errors())) from None
    if capacity is not None:
        machine = _resize_disks(machine, re.sub(r"(?<=[\d.])\s+(?=[A-Za-z])", "", capacity).split())
    return _omit_unused_gpu(machine)


def _omit_unused_gpu(machine: MachineConfig) -> MachineConfig:
    """Machines without GPUs are of one kind, whatever model they would have."""
    return machine if machine.gpus else machine.model_copy(update={"gpus": None, "gpu": None})


def _resize_disks(machine: MachineConfig, sizes: Sequence[str]) -> MachineConfig:
    """Give all disks one size, or each disk its own, in order. Raises ValueError for sizes that do not fit the disks."""
    if not isinstance(machine.disks, int):
        raise ValueError("column disk_capacity: cluster.machine.disks has several kinds of disks: add the column disks")
    if len(sizes) not in (1, machine.disks):
        raise ValueError(
            f"column disk_capacity: has {len(sizes)} sizes, and the machine has {pluralize(machine.disks, 'disk')}: "
            "write one for each disk, or one for all"
        )
    model = machine.disk_groups[0].config.model_dump(mode="json")
    try:
        by_size = {size: DiskConfig.model_validate({**model, "capacity": size}) for size in dict.fromkeys(sizes)}
    except ValidationError as error:
        raise ValueError(f"column disk_capacity: {format_value_error(error.errors()[0])}") from None
    groups = tuple(DiskGroup(count=len(list(run)), disk=disk) for disk, run in groupby(by_size[size] for size in sizes))
    return machine.model_copy(update={"disk": groups[0].disk} if len(groups) == 1 else {"disks": groups})


def _format(error: ErrorDetails, columns: Container[str]) -> str:
    key = str(error["loc"][0]) if error["loc"] else ""
    place = f"column {key}: " if key in columns else f"{key}: " if key else ""
    return place + format_value_error(error)


def _generate_kind_names(
    machines: Sequence[MachineConfig], named: Mapping[str, MachineConfig]
) -> dict[MachineConfig, str]:
    """Name the kinds of machines that the list leaves unnamed: ``96c-384GiB-8xV100M32``.

    Where that is ambiguous, the disks follow (``24c-96GiB-12x4TB``), and then a number (``24c-96GiB-12x4TB-2``).
    """
    stems = [
        f"{machine.cores}c-{format_size(machine.memory)}"
        + (f"-{machine.gpus}x{machine.gpu or 'gpu'}" if machine.gpus else "")
        for machine in machines
    ]
    taken = dict(named)
    names = {}
    for machine, stem in zip(machines, stems, strict=True):
        if stems.count(stem) > 1:
            size = format_rounded_size(machine.capacity_bytes // max(1, machine.disk_count)).replace(" ", "")
            stem += f"-{machine.disk_count}x{size}" if machine.disk_count else "-diskless"
        choices = (f"{stem}-{number}" if number > 1 else stem for number in count(1))
        names[machine] = next(name for name in choices if taken.setdefault(name, machine) == machine)
    return names
