"""The costs of monitoring, counted over the whole cell for the metrics."""

from feitian_sim.kernel import Simulation
from feitian_sim.shennong.facts import Cost
from feitian_sim.shennong.messages import Samples


class Costs:
    """Running totals of sampling: messages, samples, bytes, CPU time and lag."""

    def __init__(self, sim: Simulation, machines: int) -> None:
        self._sim = sim
        self._machines = machines
        self._messages = self._samples = self._sent_bytes = self._arrived = self._lag_ns = 0
        #: CPU time of agents and subscribers.
        self.cpu_ns = 0
        sim.probes.append(self._emit)

    def record_sent(self, samples: int, size_bytes: int) -> None:
        """Count a message with ``samples`` samples that an agent sends."""
        self._messages += 1
        self._samples += samples
        self._sent_bytes += size_bytes

    def record_arrival(self, samples: Samples) -> None:
        """Count a message of samples that a subscriber has received."""
        self._arrived += 1
        self._lag_ns += self._sim.now - samples.taken_ns

    def _emit(self) -> None:
        if self._sim.facts.wants(Cost):
            totals = (self._messages, self._samples, self._sent_bytes, self.cpu_ns, self._arrived, self._lag_ns)
            self._sim.emit(Cost(self._machines, *totals))
