"""Peer groups: comparable machines, disks or same-role processes, split by machine type."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from typing import TypeVar

import numpy as np

from feitian_sim.shennong.rules.rule import Floats, Ints, Subjects

Key = TypeVar("Key", bound=Hashable)


class PeerGroups:
    """Assigns monitored entities to peer groups, and caches the result until the entities change."""

    def __init__(self) -> None:
        self._subjects: Subjects | None = None
        self._codes: Ints = np.zeros(0, dtype=np.int64)

    def codes(self, subjects: Subjects) -> Ints:
        """Return the peer group number of each monitored entity."""
        if subjects is not self._subjects:
            self._subjects = subjects
            kinds = subjects.kinds or ("",) * len(subjects)
            _, self._codes = number_keys(zip(subjects.roles, kinds, strict=True))
        return self._codes


def number_keys(keys: Iterable[Key]) -> tuple[list[Key], Ints]:
    """Return the distinct keys in order of first appearance, and each input key's index in that list."""
    found: dict[Key, int] = {}
    codes = np.array([found.setdefault(key, len(found)) for key in keys], dtype=np.int64)
    return list(found), codes


def medians(values: Floats, codes: Ints) -> tuple[Floats, Ints]:
    """For each value, return its peer group's median and number of values, ignoring NaN."""
    order = np.lexsort((values, codes))
    there = np.bincount(codes, weights=~np.isnan(values)).astype(np.int64)
    sizes = np.bincount(codes)
    first = np.cumsum(sizes) - sizes
    ranked = values[order]
    low, high = (
        ranked[np.minimum(first + np.maximum(place, 0), len(ranked) - 1)] for place in ((there - 1) // 2, there // 2)
    )
    middle = np.where(there > 0, (low + high) / 2, np.nan)
    return middle[codes], there[codes]
