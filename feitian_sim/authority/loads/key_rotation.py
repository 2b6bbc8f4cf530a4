"""``key-rotation`` load: an operator periodically requests a key rotation (Zhongkui's ``Rotate``)."""

from feitian_sim.authority.loads.config import KeyRotationLoad
from feitian_sim.authority.messages import Rotate
from feitian_sim.authority.trust_agent import AUTHORITY
from feitian_sim.kernel import Simulation
from feitian_sim.kuafu import ServiceCaller
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext


class KeyRotation:
    """An operator who requests key rotations. A failed request is not retried before the next is due."""

    def __init__(self, config: KeyRotationLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        stop_ns = self.config.stop
        Completion(context, self.name, lambda: stop_ns is not None and self._sim.now >= stop_ns)
        machine = context.client_machines[0]
        owner = self._sim.owner(f"load.{self.name}.operator")
        self._operator = ServiceCaller(
            context.kuafu.open_endpoint(owner, machine, context.ports(1), context.identities.issue_for_operator()),
            context.cell(NuwaCell).agent(machine).resolver,
            context.stream(self.name, "operator", "retry"),
        )

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.call_at(self.config.start, self._rotate)

    def _rotate(self) -> None:
        if self.config.stop is not None and self._sim.now > self.config.stop:
            return
        self._operator.call(AUTHORITY, Rotate(), self.config.deadline, _ignore_result, _ignore_result)
        self._sim.call_later(self.config.every, self._rotate)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return []


def _ignore_result(_: object) -> None:
    """No-op callback: the authority emits the result."""
