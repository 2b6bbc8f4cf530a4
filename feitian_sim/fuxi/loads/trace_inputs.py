"""Inputs of trace jobs from the dataset, for traces that give bytes but no files of this cell. Pure.

A job reads a run of consecutive files, whose first one is chosen by a hash of the input's name. So jobs that read the
same input in the trace read the same here, whatever the seed. The last file is read in part. After the last file of the
dataset the first comes next: a job that read more than the dataset has reads some of it again.
"""

from __future__ import annotations

from collections.abc import Callable
from hashlib import blake2b

#: Returns the files to read for an input's name and its bytes.
Inputs = Callable[[str, int], tuple[str, ...]]


def inputs_of(count: int, path: Callable[[int], str], size_bytes: Callable[[int], int]) -> Inputs:
    """Inputs from a dataset of ``count`` files, each with its path and its size."""

    def chosen(name: str, wanted: int) -> tuple[str, ...]:
        number = int.from_bytes(blake2b(name.encode(), digest_size=8).digest(), "big") % count
        found: list[str] = []
        while wanted > 0:
            found.append(path(number))
            wanted -= size_bytes(number)
            number = (number + 1) % count
        return tuple(found)

    return chosen
