"""Epochs of redo records: where the logs of two members diverge. Pure.

Each primary writes its records under an epoch of its own. Two logs are equal as long as their epochs are, since a primary
writes only one record per LSN.
"""

from __future__ import annotations

from collections.abc import Sequence

#: An epoch and the number of its first record.
Epoch = tuple[int, int]


def common_lsn(epochs: Sequence[Epoch], one_last: int, other: Sequence[Epoch], other_last: int) -> int:
    """The last record that two logs, each with its epochs and its last record, have in common; 0 if there is none."""
    common = 0
    for place, (mine, yours) in enumerate(zip(epochs, other, strict=False)):
        if mine != yours:
            break
        common = min(_end(epochs, one_last, place), _end(other, other_last, place))
    return common


def _end(epochs: Sequence[Epoch], last: int, place: int) -> int:
    return epochs[place + 1][1] - 1 if place + 1 < len(epochs) else last
