"""The interface between an application's code and the workers that run it: work items and their context.

The application master creates a :class:`Work` and sends it in :class:`~feitian_sim.fuxi.worker_messages.Assign`. The
machine's worker runtime runs one item at a time on each worker. Since there are millions of items, each is a small
slotted object with callbacks, not a process. An item must not change once it is sent; keep execution state in a separate
object.
"""

from collections.abc import Callable
from typing import Any, Protocol

from feitian_sim.hardware import DataCenter, Machine, TrafficClass
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.kuafu import Endpoint
from feitian_sim.pangu.client import PanguClient

#: ``done(ok, reason, output)``: called when the work has ended.
Done = Callable[[bool, str, Any], object]


class WorkContext(Protocol):
    """The interface through which a work item uses the worker that runs it."""

    @property
    def sim(self) -> Simulation:
        """The simulation."""
        ...

    @property
    def owner(self) -> Owner:
        """The owner that represents the worker's process; activity that it owns ends with the process."""
        ...

    @property
    def machine(self) -> Machine:
        """The worker's machine."""
        ...

    @property
    def datacenter(self) -> DataCenter:
        """The hardware, for flows between machines."""
        ...

    @property
    def app(self) -> str:
        """The application's name."""
        ...

    @property
    def master(self) -> str:
        """The address of the application master that last contacted this machine."""
        ...

    @property
    def worker(self) -> int:
        """The worker's number in the application."""
        ...

    @property
    def endpoint(self) -> Endpoint:
        """The endpoint of the machine's worker runtime, for the work's own calls; it changes when the runtime
        restarts."""
        ...

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute for ``duration_ns`` on a healthy machine, then call ``then(*args)``.

        The cores are the worker's own. On a slow machine or in a slow process the remaining time is stretched; it
        shrinks again when the machine recovers.
        """
        ...

    def pangu(self, traffic_class: TrafficClass = "normal") -> PanguClient:
        """Return the machine's Pangu client for a traffic class. Raises SimulatedError if there is no Pangu."""
        ...


class Work(Protocol):
    """One work item that an application master assigns to a worker."""

    @property
    def piece(self) -> Any:
        """The application's identifier for this work item, returned as ``Result.piece``."""
        ...

    def start(self, context: WorkContext, done: Done) -> None:
        """Start the work and call ``done`` exactly once, now or later. Its activity belongs to ``context.owner``."""
        ...
