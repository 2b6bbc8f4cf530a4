"""The contract of preemption policies: which units on a machine are preempted first.

Which units may be preempted at all is not decided here (see :mod:`..preemption`): units of lower priority in the
requesting group, then units of groups that use more than their minimum. The policy sorts these; a unit of lower priority
always goes before one of higher priority.
"""

from __future__ import annotations

from abc import abstractmethod
from dataclasses import dataclass

from feitian_sim.fuxi.resources import Vector
from feitian_sim.kernel import StrictModel


@dataclass(frozen=True, slots=True)
class Victim:
    """Units of one kind that may be preempted on a machine.

    ``share``: the part of the machine that one of them takes, by its scarcest resource. ``arrival``: larger for units
    that came to the machine later.
    """

    app: str
    unit: int
    priority: int
    vector: Vector
    count: int
    submitted_ns: int
    arrival: int
    share: float


class PreemptionPolicy(StrictModel):
    """The base class of preemption policies; its fields are the options. Check yours with ``feitian_sim.testing``."""

    @abstractmethod
    def rank(self, victim: Victim) -> tuple[float, ...]:
        """Return the sort key among victims of equal priority: smallest key first, latest arrival on ties."""
