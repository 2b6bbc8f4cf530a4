"""Reads the placement groups of a real cluster from the file ``pangu.placement.map``.

Disks are numbered as in ``ClusterView.disk_list``; -1 is a piece without a place.
"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.names import join_names, split_names
from feitian_sim.kernel.settings.user_tables import Table

_COLUMNS = ("group", "disks", "objects", "out", "in")
_NO_DISK = "-"
#: Multiples of this ratio, modulo 1, are the most evenly spread.
_GOLDEN_RATIO = (math.sqrt(5) - 1) / 2


class Change(NamedTuple):
    """The disks that have been marked out since the start, and those that have joined."""

    out: tuple[int, ...] = ()
    joined: tuple[int, ...] = ()


@dataclass(frozen=True, eq=False)
class ListedGroups:
    """The disks of each group, int32[groups, width], at the ``start`` and ``after`` each listed change.

    ``objects``, int64[groups], has the relative size of each group. ``has_added_machines``: whether ``cluster.added``
    has made the cluster larger than the real one.
    """

    path: Path
    names: tuple[str, ...] = field(repr=False)
    objects: npt.NDArray[np.int64]
    start: npt.NDArray[np.int32]
    after: Mapping[Change, npt.NDArray[np.int32]]
    has_added_machines: bool

    def __eq__(self, other: object) -> bool:
        """Two loads of one file are equal, so that their scenarios are."""
        return (
            isinstance(other, ListedGroups)
            and (self.path, self.names, self.has_added_machines) == (other.path, other.names, other.has_added_machines)
            and np.array_equal(self.objects, other.objects)
            and np.array_equal(self.start, other.start)
            and self.after.keys() == other.after.keys()
            and all(np.array_equal(disks, other.after[change]) for change, disks in self.after.items())
        )

    def __hash__(self) -> int:
        return hash(self.path)

    def __deepcopy__(self, _memo: object) -> ListedGroups:
        return self

    def deal(self, numbers: npt.NDArray[np.int64]) -> npt.NDArray[np.int64]:
        """Return the group of the dataset's chunks or stripes with these ``numbers``.

        As many chunks as there are objects give each group exactly its objects, and any other count about its share.
        """
        ends = np.cumsum(self.objects)
        total = int(ends[-1])
        stride = round(total * _GOLDEN_RATIO)
        while math.gcd(stride, total) != 1:
            stride += 1
        return np.searchsorted(ends, numbers * float(stride) % total, side="right")


def read_listed_groups(path: Path, cluster: ClusterConfig, width: int) -> ListedGroups:
    """Read groups of ``width`` replicas or pieces. Raises ScenarioError, with the line, for an invalid file."""
    disks_by_name = _number_disks(cluster)
    rows = Table(path, _COLUMNS, optional={*_COLUMNS} - {"group", "disks"})
    if unknown := rows.ignored:
        raise ScenarioError(f"{path}:{rows.header_line}: unknown column {unknown[0]!r}: expected {', '.join(_COLUMNS)}")
    start: dict[str, list[int]] = {}
    states = {Change(): start}
    objects = []
    for line, cells in rows:
        try:
            row = dict(zip(_COLUMNS, cells, strict=True))
            group = row.get("group", "")
            change = Change(
                out=_parse_disks(row.get("out", ""), disks_by_name), joined=_parse_disks(row.get("in", ""), disks_by_name)
            )
            state = states.setdefault(change, {})
            if group in state:
                raise ValueError(f"group {group!r} is listed twice with the same out and in: remove one row")
            if state is start:
                objects.append(_parse_objects(row.get("objects", "")) if "objects" in rows.present else 1)
            elif group not in start:
                raise ValueError(f"group {group!r} is unknown: list it first in a row without out and in")
            state[group] = _parse_pieces(row.get("disks", ""), disks_by_name, width, change)
        except ValueError as error:
            raise ScenarioError(f"{path}:{line}: {error}") from None
    if not any(objects):
        raise ScenarioError(f"{path}: no group has objects: list each group, without the column objects if all are empty")
    tables = {change: np.array(list((start | state).values()), dtype=np.int32) for change, state in states.items()}
    return ListedGroups(
        path=path,
        names=tuple(start),
        objects=np.array(objects, dtype=np.int64),
        start=tables.pop(Change()),
        after=tables,
        has_added_machines=cluster.added is not None,
    )


def _number_disks(cluster: ClusterConfig) -> dict[str, range]:
    """Return the disks for which the name of each machine, and of each disk, stands."""
    disks_by_name = {}
    first = 0
    for name, kind in cluster.inventory.list_servers():
        disks = range(first, first + kind.machine.disk_count)
        disks_by_name[name] = disks
        disks_by_name |= {f"{name}/d{index}": disks[index : index + 1] for index in range(len(disks))}
        first = disks.stop
    return {label: disks_by_name[name] for name, label in cluster.disk_labels.items()} | disks_by_name


def _parse_disks(text: str, disks_by_name: Mapping[str, range]) -> tuple[int, ...]:
    for name in split_names(text):
        if name not in disks_by_name:
            raise ValueError(
                f"the cluster has no disk or machine {name!r}: expected a name like {list(disks_by_name)[-1]}"
            )
    return tuple(sorted({disk for name in split_names(text) for disk in disks_by_name[name]}))


def _parse_objects(text: str) -> int:
    if not text.isdecimal() or int(text) >= 10**12:
        raise ValueError(f"objects is {text!r}: expected a whole number from 0 to below 10^12")
    return int(text)


def _parse_pieces(text: str, disks_by_name: Mapping[str, range], width: int, change: Change) -> list[int]:
    pieces: list[int] = []
    for name in split_names(text):
        if name == _NO_DISK:
            if change == Change():
                raise ValueError("a group must be complete at the start: use the map of a healthy cluster")
            pieces.append(-1)
            continue
        disks = _parse_disks(join_names([name]), disks_by_name)
        if len(disks) != 1:
            raise ValueError(f"{name} has several disks: name one, as in {name}/d0")
        if disks[0] in pieces:
            raise ValueError(f"{name} is listed twice: each replica or piece needs a disk of its own")
        if disks[0] in change.out:
            raise ValueError(f"{name} is both in disks and out: list the group's disks after the change")
        pieces.append(disks[0])
    if len(pieces) != width:
        raise ValueError(f"pangu.redundancy needs groups of width {width}, not {len(pieces)}: change it, or the map")
    return pieces
