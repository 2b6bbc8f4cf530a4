"""Finds the bucket that contains each row of a text tree: by the indentation, or where that is lost, by the types."""

from collections import Counter
from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

#: Ceph's default types of buckets, from the outermost.
_TYPES = ("root", "region", "zone", "datacenter", "room", "pod", "pdu", "row", "rack", "chassis", "host")
#: The error of a sum of weights, in TiB, for each of its terms.
_WEIGHT_ERROR = 1e-4


class OutlineRow(NamedTuple):
    """A row of a tree. Its name starts after ``gap`` spaces, and in this ``column``."""

    #: The type of a bucket; empty for an OSD.
    kind: str
    weight: float
    gap: int
    column: int


def find_parents(rows: Sequence[OutlineRow]) -> list[int | None]:
    """Return the index of each row's bucket; None for a root, and for an OSD outside all buckets."""
    # The gap survives a shift of the columns before it, and the column survives values that are aligned to the left.
    for indents in ([row.gap for row in rows], [row.column for row in rows]):
        if parents := _nest_by_indentation(rows, indents):
            return parents
    return _nest_by_types(rows)


def _nest_by_indentation(rows: Sequence[OutlineRow], indents: Sequence[int]) -> list[int | None] | None:
    """Return None unless the ``indents`` of the buckets form an outline."""
    if len({indent for row, indent in zip(rows, indents, strict=True) if row.kind}) < 2:
        return None
    # The gap of an OSD follows its status, which a bucket lacks. So its distance from its bucket is learnt from the rows.
    pairs = pairwise(zip(rows, indents, strict=True))
    offsets = Counter(below - above for (first, above), (second, below) in pairs if first.kind and not second.kind)
    osd_offset = max(offsets, key=offsets.__getitem__, default=0)
    parents: list[int | None] = []
    path: list[int] = []
    step = 0
    for index, (row, indent) in enumerate(zip(rows, indents, strict=True)):
        if row.kind:
            path = [outer for outer in path if indents[outer] < indent]
            if path:
                step = step or indent - indents[path[-1]]
                if indent - indents[path[-1]] != step or any(rows[outer].kind == row.kind == "host" for outer in path):
                    return None
            elif indent != indents[0]:
                return None
            parents.append(path[-1] if path else None)
            path.append(index)
        elif path and step and indent - osd_offset == indents[0] - step:
            parents.append(None)
        else:
            own = (outer for outer in path if indents[outer] == indent - osd_offset)
            parents.append(next(own, path[-1] if path else None))
    return parents


def _nest_by_types(rows: Sequence[OutlineRow]) -> list[int | None]:
    """Put each bucket into the last one of an outer type, unless the weight of that one is already accounted for."""
    kinds = list(dict.fromkeys(row.kind for row in rows if row.kind))
    order = _TYPES if set(kinds) <= set(_TYPES) else kinds
    parents: list[int | None] = []
    path: list[int] = []
    child_weights: dict[int, list[float]] = {}
    for index, row in enumerate(rows):
        if row.kind:
            path = [outer for outer in path if order.index(rows[outer].kind) < order.index(row.kind)]
            while len(path) > 1 and row.weight and _is_complete(rows[path[-1]].weight, child_weights[path[-1]]):
                path.pop()
        parents.append(path[-1] if path else None)
        if path:
            child_weights[path[-1]].append(row.weight)
        if row.kind:
            path.append(index)
            child_weights[index] = []
    return parents


def _is_complete(weight: float, child_weights: Sequence[float]) -> bool:
    return abs(weight - sum(child_weights)) <= _WEIGHT_ERROR * len(child_weights)
