"""Reads machine lists: CSV files with one row per machine.

Columns are named after the keys of ``cluster.machine`` (``cores``, ``memory``, ``gpus``, ...), plus optional ``name`` and
``kind``. Published node lists with other column names are read unchanged (:data:`PUBLISHED`). Values that the file omits
default to ``cluster.machine``.
"""

from __future__ import annotations

import csv
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from pathlib import Path
from types import MappingProxyType
from typing import Any

from pydantic import ValidationError
from pydantic_core import ErrorDetails

from feitian_sim.hardware.config import ClusterConfig, MachineConfig
from feitian_sim.hardware.inventory import ListedMachine, ListedMachines
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.data_files import check_columns, find_data_file, open_text
from feitian_sim.kernel.units import format_size
from feitian_sim.kernel.value_errors import format_value_error

Cells = Mapping[str, str]


def _whole(row: Cells, column: str) -> int:
    try:
        return int(row[column])
    except ValueError:
        raise ValueError(f"column {column}: must be a whole number; found {row[column]!r}") from None


def _openb(row: Cells) -> dict[str, str]:
    return {
        "name": row["sn"],
        "cores": str(_whole(row, "cpu_milli") // 1000),
        "memory": f"{row['memory_mib']}MiB",
        "gpus": row["gpu"],
        "gpu": row["model"],
    }


def _spot(row: Cells) -> dict[str, str]:
    return {
        "name": row["node_name"],
        "cores": row["cpu_num"],
        "gpus": row["gpu_capacity_num"],
        "gpu": row["gpu_model"],
    }


#: Published node lists: their columns, and a row of them under the names used here. Both are of
#: github.com/alibaba/clusterdata: cluster-trace-gpu-v2023 (openb) and cluster-trace-v2026-spot-gpu.
PUBLISHED: Mapping[tuple[str, ...], Callable[[Cells], dict[str, str]]] = MappingProxyType(
    {
        ("sn", "cpu_milli", "memory_mib", "gpu", "model"): _openb,
        ("gpu_model", "gpu_capacity_num", "cpu_num", "node_name"): _spot,
    }
)
#: Columns that are no key of ``cluster.machine``.
_OWN = ("name", "kind")
#: Number of invalid cells after which checking stops.
_SHOWN = 5


def install_listed(cluster: ClusterConfig, base_dir: Path, data_dirs: Sequence[Path]) -> None:
    """Read the file of ``cluster.machine_list``, if there is one, and put its machines into the racks.

    Raises ScenarioError for a missing or wrong file, or when its machines do not fill the racks.
    """
    requested = cluster.machine_list
    if requested is None:
        return
    path = find_data_file(requested.file, base_dir, data_dirs, "It lists the cluster's machines")
    found = read_machines(path, cluster.machine)
    if requested.take is not None:
        if requested.take > len(found):
            raise ScenarioError(f"machine_list.take: {path} has {len(found)} machines, not {requested.take}")
        found = [found[place * len(found) // requested.take] for place in range(requested.take)]
    needed = -(-len(found) // cluster.machines_per_rack)
    if needed != cluster.racks:
        raise ScenarioError(
            f"{len(found)} machines of {path} fill {needed} racks of {cluster.machines_per_rack}, and there are "
            f"{cluster.racks}: write racks: {needed}, or machine_list.take for fewer machines"
        )
    cluster.install(ListedMachines(tuple(found)))


def read_machines(path: Path, common: MachineConfig) -> list[ListedMachine]:
    """Read the machines of a CSV file in order. Raises ScenarioError naming the first invalid values."""
    defaults = common.model_dump(mode="json")
    # Most rows are equal but for the name.
    known: dict[tuple[tuple[str, str], ...], MachineConfig] = {}
    kinds: dict[str, MachineConfig] = {}
    found: list[ListedMachine] = []
    wrong: list[str] = []
    for line, written, row_of in _rows(path):
        try:
            cells = _cells(written)
            row = row_of(cells)
            label, kind = row.pop("name", ""), row.pop("kind", "")
            reported = tuple((key, cell) for key, cell in row.items() if cell)
            machine = known.get(reported)
            if machine is None:
                machine = known[reported] = _machine({**defaults, **dict(reported)}, cells)
            kind = kind or _kind_name(machine)
            if kinds.setdefault(kind, machine) != machine:
                raise ValueError(f"this machine is not like the others of the kind {kind!r}: name another")
            found.append(ListedMachine(label, kind, machine))
        except ValueError as error:
            wrong += [f"{path}:{line}: {message}" for message in str(error).splitlines()]
        if len(wrong) >= _SHOWN:
            wrong.append("there may be more such rows")
            break
    if wrong:
        raise ScenarioError("\n".join(wrong))
    if not found:
        raise ScenarioError(f"{path}: there is no machine in it: a row for each is needed, below the header")
    return found


def _rows(path: Path) -> Iterator[tuple[int, dict[str, str], Callable[[Cells], dict[str, str]]]]:
    """Yield (line number, raw row, function that converts the row to the standard column names)."""
    with open_text(path) as text:
        reader = csv.DictReader(text)
        header = [name.strip() for name in reader.fieldnames or ()]
        reader.fieldnames = header
        published = next((read for columns, read in PUBLISHED.items() if {*columns} <= {*header}), None)
        if published is None:
            known = (*_OWN, *MachineConfig.model_fields)
            check_columns(path, 1, known, header, "; columns are called as the keys of cluster.machine")
        for row in reader:
            yield reader.line_num, row, published or dict


def _cells(row: Mapping[Any, str | None]) -> dict[str, str]:
    """Return a row's stripped cells by column name. Raises ValueError if it has too few or too many cells."""
    cells = {name: cell.strip() for name, cell in row.items() if name is not None and cell is not None}
    if len(cells) < len(row):
        raise ValueError(f"{len(row.keys() - {None})} cells are needed, one for each column")
    return cells


def _machine(reported: dict[str, Any], columns: Container[str]) -> MachineConfig:
    """The machine that a row describes. Raises ValueError with a line for each wrong cell."""
    try:
        machine = MachineConfig.model_validate(reported)
    except ValidationError as error:
        raise ValueError("\n".join(_format(detail, columns) for detail in error.errors())) from None
    # Machines without GPUs are of one kind, whatever model they would have.
    return machine if machine.gpus else machine.model_copy(update={"gpus": None, "gpu": None})


def _format(error: ErrorDetails, columns: Container[str]) -> str:
    key = str(error["loc"][0]) if error["loc"] else ""
    place = f"column {key}: " if key in columns else f"{key}: " if key else ""
    return place + format_value_error(error)


def _kind_name(machine: MachineConfig) -> str:
    """A name for a kind of machine that the list leaves unnamed: ``96c-384GiB-8xV100M32``."""
    name = f"{machine.cores}c-{format_size(machine.memory)}"
    return f"{name}-{machine.gpus}x{machine.gpu or 'gpu'}" if machine.gpus else name
