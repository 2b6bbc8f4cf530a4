"""Reports each loss and return of a machine once, whichever FuxiMaster detects it."""

from feitian_sim.fuxi.facts import MachineBack, MachineLost
from feitian_sim.fuxi.trace_facts import TuboRegistered
from feitian_sim.kernel import Fact, Simulation


class LossFilter:
    """Emits the facts of all FuxiMasters, but a loss only of a machine in service, and a return only after a loss.

    A new master declares every machine lost that does not register with it. It cannot know which of them an earlier
    master has declared lost, or which were never installed. No decision depends on this filter.
    """

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        # For each machine in service, the epoch of the master with which it last registered.
        self._epochs: dict[str, int] = {}
        self._lost: set[str] = set()

    def emit(self, fact: Fact, epoch: int) -> None:
        """Emit a fact of the master of ``epoch``."""
        if isinstance(fact, TuboRegistered):
            self._epochs[fact.machine] = epoch
        elif isinstance(fact, MachineLost):
            if fact.machine not in self._epochs:
                return
            # The verdict of a deposed master takes no machine from its successor.
            if epoch >= self._epochs[fact.machine]:
                del self._epochs[fact.machine]
                self._lost.add(fact.machine)
        elif isinstance(fact, MachineBack):
            if fact.machine not in self._lost:
                return
            self._lost.remove(fact.machine)
        self._sim.emit(fact)
