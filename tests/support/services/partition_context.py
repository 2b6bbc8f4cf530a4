"""A partition in a worker, for tests of programs: on a real cell of Pangu, without Fuxi."""

from collections.abc import Callable
from typing import Any

from feitian_sim.hardware import TrafficClass
from feitian_sim.pangu.client import PanguClient
from tests.support.pangu.cell_harness import CellHarness


class ContextOnHarness:
    """The context of a partition under one token. ``reason``: why the program gave up, if it did."""

    def __init__(
        self,
        harness: CellHarness,
        token: int,
        *,
        partition: int = 1,
        low: bytes = b"",
        high: bytes = b"",
        parents: tuple[str, ...] = (),
        machine: str = "r0/m1",
    ) -> None:
        self.harness = harness
        self.sim = harness.sim
        self.machine = harness.machines.machine(machine)
        self.app, self.worker, self.partition, self.token = "ots", 0, partition, token
        self.low, self.high, self.parents = low, high, parents
        self.folder = f"/services/ots/{partition}/"
        self.owner = harness.sim.owner(f"partition-{partition}.{token}")
        self.reason = ""
        self._clients: dict[TrafficClass, PanguClient] = {}

    def pangu(self, traffic_class: TrafficClass = "normal") -> PanguClient:
        """A client that dies with the partition."""
        if traffic_class not in self._clients:
            name = f"{self.owner.name}-{traffic_class}"
            client = self.harness.cell.client_of(self.owner, self.machine, name, traffic_class)
            self._clients[traffic_class] = client
        return self._clients[traffic_class]

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute on a core that nobody else uses."""
        self.owner.call_later(duration_ns, then, *args)

    compute_for_request = compute

    def give_up(self, reason: str) -> None:
        """Stop at once."""
        self.reason = reason
        self.owner.kill()
