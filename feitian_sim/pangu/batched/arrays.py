"""The types of the batched model's arrays, and sets of rows."""

from typing import Any

import numpy as np
import numpy.typing as npt

Ints = npt.NDArray[np.int64]
Numbers = npt.NDArray[np.int32]
Floats = npt.NDArray[np.float64]
Mask = npt.NDArray[np.bool_]
Column = npt.NDArray[Any]


def sort_distinct(*parts: Column) -> Column:
    """Return the distinct integers of the one-dimensional ``parts`` in ascending order.

    Since numpy 2.3, ``np.unique`` hashes them, which takes fifty times as long for 100,000 distinct rows.
    """
    values = np.sort(np.concatenate(parts))
    is_first = np.ones(len(values), dtype=np.bool_)
    is_first[1:] = values[1:] != values[:-1]
    return values[is_first]
