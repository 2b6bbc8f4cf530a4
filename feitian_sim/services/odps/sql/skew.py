"""Skew: how the rows of a shuffle are distributed over its keys, and over the receiving task instances.

The model follows from column statistics: all NULLs are one key, the values of a group are equally frequent, and columns
are independent (Selinger et al., SIGMOD 1979). Synthetic keys are hashed like real ones (:mod:`.partition`). With few
keys, some instances therefore get several and others none. Both sides of a join put key ``n`` on the same instance.
"""

from dataclasses import dataclass, replace
from functools import lru_cache
from itertools import product
from math import ceil, inf, prod
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from feitian_sim.kernel.portable_math import power, sum_sequentially
from feitian_sim.services.odps.sql.partition import partition_synthetic_keys

if TYPE_CHECKING:
    from collections.abc import Sequence

    from feitian_sim.services.odps.sql.catalogue import ColumnStatistics

#: With more keys per instance than this, the standard deviation of an instance's share is about 3 %, and is ignored.
_EVEN_KEYS_PER_INSTANCE = 1000
#: Combinations of column values are enumerated up to this number; further columns count as uniform.
_MAX_CLASSES = 256
#: The index of NULL in :attr:`KeyClass.origin`.
NULL = -1


@dataclass(frozen=True, slots=True)
class KeyClass:
    """A class of equally frequent keys: the number of keys, and their combined share of all rows.

    ``origin``: for each key column, the index of its group of values (``ColumnStatistics.groups``), or ``NULL``.
    """

    share: float
    keys: float
    origin: tuple[int, ...]


#: The distribution of rows over keys. Empty: there is no skew.
KeyClasses = tuple[KeyClass, ...]


def compute_key_classes(columns: Sequence[ColumnStatistics], default_distinct: float = inf) -> KeyClasses:
    """Return the distribution of rows over the value combinations of these columns.

    ``default_distinct``: the number of distinct values assumed for a column where it is unknown.
    """
    choices: list[list[tuple[float, float, int]]] = []
    for column in columns:
        distinct = default_distinct if column.distinct is None else max(1.0, column.distinct)
        groups = column.groups or ((1.0, distinct),)
        own = [(share * (1 - column.null_ratio), keys, index) for index, (share, keys) in enumerate(groups)]
        own = [choice for choice in (*own, (column.null_ratio, 1.0, NULL)) if choice[0] > 0]
        choices.append(own if prod(map(len, choices)) * len(own) <= _MAX_CLASSES else [(1.0, distinct, 0)])
    return tuple(
        KeyClass(prod(c[0] for c in chosen), prod(c[1] for c in chosen), tuple(c[2] for c in chosen))
        for chosen in product(*choices)
    )


def normalize(classes: Sequence[KeyClass]) -> KeyClasses:
    """Rescale the key classes' row shares to add up to 1; return an empty tuple if they have no rows."""
    total = sum_sequentially(entry.share for entry in classes)
    return tuple(replace(entry, share=entry.share / total) for entry in classes if entry.share > 0)


def aggregate_classes(classes: KeyClasses, rows: float, max_rows_per_key: float = 1.0) -> KeyClasses:
    """Return the key distribution after aggregating ``rows`` rows down to ``max_rows_per_key`` per key."""
    return normalize([replace(entry, share=min(entry.share * rows, entry.keys * max_rows_per_key)) for entry in classes])


@lru_cache(maxsize=256)
def compute_instance_shares(classes: KeyClasses, instances: int) -> tuple[float, ...]:
    """Return the share of a shuffle's rows that each task instance receives; empty if the shares are even."""
    few = [entry for entry in classes if entry.keys <= _EVEN_KEYS_PER_INSTANCE * instances]
    if not few or instances == 1:
        return ()
    shares = np.full(instances, sum_sequentially(entry.share for entry in classes if entry not in few) / instances)
    for entry in few:
        keys = ceil(entry.keys)
        shares += np.bincount(partition_synthetic_keys(keys, entry.origin, instances), minlength=instances) * (
            entry.share / keys
        )
    return tuple(shares.tolist())


class GroupSize(NamedTuple):
    """The estimated size of one class of keys in a grouping: its number of groups, and their input rows in total."""

    group_count: float
    row_count: float


def estimate_instances_per_key(groups: Sequence[tuple[float, float]], instances: int) -> float:
    """Return on how many instances a key occurs on average, given (keys, rows) of each class; 1 without any.

    Rows are taken to be in random order. Source: Cardenas, Communications of the ACM 18(5), 1975.
    """
    if not groups or instances == 1:
        return 1.0
    # With 40 rows per instance, the chance that an instance has none is below the precision of a float.
    present = sum_sequentially(
        keys * (1 - power(1 - 1 / instances, min(rows / keys, 40 * instances))) for keys, rows in groups
    )
    return max(1.0, instances * present / sum_sequentially(keys for keys, _ in groups))


def estimate_join_skew(left: KeyClasses, right: KeyClasses) -> KeyClasses:
    """Return the distribution of the matches of two sides that were shuffled by the same keys."""
    if len(left) > 1 and [entry.origin for entry in left] == [entry.origin for entry in right]:
        # A key that is frequent on both sides matches quadratically.
        return normalize(
            [
                KeyClass(own.share * other.share / max(own.keys, other.keys), min(own.keys, other.keys), own.origin)
                for own, other in zip(left, right, strict=True)
            ]
        )
    return max(left, right, key=lambda side: sum_sequentially(entry.share * entry.share / entry.keys for entry in side))
