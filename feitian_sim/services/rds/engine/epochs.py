"""Epochs of redo records, used to find where the logs of two members diverge. No I/O.

Each primary writes its records under its own epoch. Two logs are identical as far as their epochs match, since a primary
writes only one record per LSN.
"""

from collections.abc import Sequence

#: An epoch and the number of its first record.
Epoch = tuple[int, int]


def compute_common_lsn(epochs: Sequence[Epoch], one_last: int, other: Sequence[Epoch], other_last: int) -> int:
    """Return the last LSN that two logs share, or 0. Each log is described by its epochs and its last LSN."""
    common = 0
    for place, (mine, yours) in enumerate(zip(epochs, other, strict=False)):
        if mine != yours:
            break
        common = min(_end(epochs, one_last, place), _end(other, other_last, place))
    return common


def find_epoch(epochs: Sequence[Epoch], lsn: int) -> int:
    """Return the epoch of the record ``lsn``, or 0 if it precedes all records."""
    return next((epoch for epoch, first_lsn in reversed(epochs) if first_lsn <= lsn), 0)


def _end(epochs: Sequence[Epoch], last: int, place: int) -> int:
    return epochs[place + 1][1] - 1 if place + 1 < len(epochs) else last
