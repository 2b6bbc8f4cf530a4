"""Ground truth about how much of the cluster can call the processes of a machine. It is for measurement only."""

from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kuafu import Kuafu

#: Number of machines, spread evenly over the cluster, that represent it when reachability is checked.
_WITNESSES = 7
#: A machine that reaches less than this share of the cluster is cut off.
HALF = 0.5


class Reachability:
    """Checks machines against a fixed sample of the cluster, the witnesses."""

    def __init__(self, datacenter: DataCenter, kuafu: Kuafu) -> None:
        self._network = datacenter.network
        self._kuafu = kuafu
        machines = datacenter.machines
        count = min(_WITNESSES, len(machines))
        self._witnesses = [machines[number * len(machines) // count] for number in range(count)]

    def affects_others(self, changed: Machine) -> bool:
        """Whether a change of this machine can change the reachability of other machines."""
        return changed in self._witnesses

    def measure_ratio(self, machine: Machine) -> float:
        """Return the share of the running witnesses that exchange messages with a machine; 0 without its proxy."""
        if not self._kuafu.is_relaying(machine):
            return 0.0
        reached = [self._network.can_exchange(machine, witness) for witness in self._witnesses if witness.up]
        return sum(reached) / len(reached) if reached else 1.0
