"""The interface of preemption policies, which decide which processes on a machine are preempted first.

:mod:`..preemption` selects the candidates: lower-priority processes in the requesting quota group, then processes of
groups above their minimum quota. The policy only breaks ties between equal priorities. Whatever its order, a process is
spared if the other victims suffice, and a gang if fewer processes do.
"""

from abc import abstractmethod
from dataclasses import dataclass

from feitian_sim.fuxi.resources import Vector
from feitian_sim.kernel import StrictModel


@dataclass(frozen=True, slots=True)
class Victim:
    """A set of identical processes of one application that may be preempted on a machine.

    ``share``: the fraction of the machine that one of them uses, by its dominant resource. ``arrival``: larger for
    processes that were placed on the machine later.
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
