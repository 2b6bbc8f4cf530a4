"""Faults that users write, named in a scenario as ``kind: file.py:Class``."""

from abc import abstractmethod
from typing import ClassVar

from pydantic import ConfigDict, Field

from feitian_sim.faults.fault import FOREVER, Traced, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.timing import Streams
from feitian_sim.kernel import DurationDistribution


class CustomFault(Traced):
    """Base class of a user's fault: add fields for its keys, and define :meth:`inject`.

    It has the triggers, ``target`` and ``duration`` of the built-in faults. Set ``unit`` to ``disk``, ``rack``, ``zone``,
    ``switch`` or ``link`` if it does not hit a ``machine``. Facts name it by its class.
    """

    unit: ClassVar[Unit] = "machine"
    kind: str = Field(description="The class, as file.py:Class.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    @abstractmethod
    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo | None:
        """Inject the fault on ``target``. Return the function that ends it, or None if it has ended already."""


class FaultReference(CustomFault):
    """Stands for a user's fault in a scenario, which must be readable without executing code. It keeps unknown keys."""

    model_config = ConfigDict(extra="allow")

    def can_stop(self, role: str) -> bool:
        """Return True: what the user's class does is unknown."""
        return True

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo | None:
        """Fail: a run replaces the reference by an object of the user's class."""
        raise AssertionError(f"{self.kind} was not loaded with a scenario")
