"""Peer groups: comparable machines, disks or same-role processes, split by machine type."""

from collections.abc import Hashable, Iterable

import numpy as np

from feitian_sim.shennong.rules.rule import Floats, Ints, Subjects


class PeerGroups:
    """Assigns monitored entities to peer groups, and caches the result until the entities change."""

    def __init__(self) -> None:
        self._subjects: Subjects | None = None
        self._codes: Ints = np.zeros(0, dtype=np.int64)

    def assign_group_numbers(self, subjects: Subjects) -> Ints:
        """Return the peer group number of each monitored entity."""
        if subjects is not self._subjects:
            self._subjects = subjects
            kinds = subjects.kinds or ("",) * len(subjects)
            _, self._codes = factorize_keys(zip(subjects.roles, kinds, strict=True))
        return self._codes


def factorize_keys[Key: Hashable](keys: Iterable[Key]) -> tuple[list[Key], Ints]:
    """Return the distinct keys in order of first appearance, and each input key's index in that list."""
    code_by_key: dict[Key, int] = {}
    codes = np.array([code_by_key.setdefault(key, len(code_by_key)) for key in keys], dtype=np.int64)
    return list(code_by_key), codes


def compute_group_medians(values: Floats, codes: Ints) -> tuple[Floats, Ints]:
    """For each value, return its peer group's median and number of values, ignoring NaN."""
    order = np.lexsort((values, codes))
    known_counts = np.bincount(codes, weights=~np.isnan(values)).astype(np.int64)
    sizes = np.bincount(codes)
    first = np.cumsum(sizes) - sizes
    ranked = values[order]
    low, high = (
        ranked[np.minimum(first + np.maximum(place, 0), len(ranked) - 1)]
        for place in ((known_counts - 1) // 2, known_counts // 2)
    )
    middle = np.where(known_counts > 0, (low + high) / 2, np.nan)
    return middle[codes], known_counts[codes]
