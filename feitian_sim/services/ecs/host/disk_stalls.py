"""Detection of disk stalls: VM disk operations that take far longer than on any healthy disk."""

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.services.ecs.facts import DiskStalled

#: An operation that takes at least this long is a stall. Source: own choice, about 80 seeks of a hard disk.
STALL_NS = SECOND


class DiskStalls:
    """Tracks the in-flight disk operations of one boot of an instance, in order to report stalls.

    It only emits facts and does not affect the simulation.
    """

    def __init__(self, sim: Simulation, instance: str) -> None:
        self._sim = sim
        self._instance = instance
        self._started_ns: dict[object, int] = {}

    def start(self, operation: object) -> None:
        """Record the start of a disk operation."""
        self._started_ns[operation] = self._sim.now

    def end(self, operation: object, *, has_ended: bool = True) -> None:
        """Record the end of an operation, and emit a fact if it stalled. Unknown operations are ignored."""
        start_ns = self._started_ns.pop(operation, self._sim.now)
        if self._sim.now - start_ns >= STALL_NS:
            self._sim.trace(DiskStalled, self._instance, start_ns, has_ended)

    def end_all(self, *, has_ended: bool = True) -> None:
        """End all in-flight disk operations because the VM stopped, or the run ended (``has_ended=False``)."""
        for operation in list(self._started_ns):
            self.end(operation, has_ended=has_ended)
