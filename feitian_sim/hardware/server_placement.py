"""Rack-aware placement of the servers of a small replicated service: one per rack, where possible.

The loss of a rack, its switch or its power then takes down one server. With too few racks, placement is round robin.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeVar

T = TypeVar("T")


def spread_over_racks(racks: Sequence[Sequence[T]], count: int, place: int = 0) -> tuple[T, ...]:
    """Up to ``count`` distinct machines, round robin over the racks, starting at index ``place`` in each.

    Services with different ``place`` values run on different machines if the racks are large enough.
    """
    turns = max((len(rack) for rack in racks), default=0)
    inside = [[rack[(place + turn) % len(rack)] if turn < len(rack) else None for turn in range(turns)] for rack in racks]
    in_turn = (machines[turn] for turn in range(turns) for machines in inside)
    return tuple(machine for machine in in_turn if machine is not None)[:count]
