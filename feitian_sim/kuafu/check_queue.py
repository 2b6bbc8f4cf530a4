"""Keeps the order of a connection's messages while their permissions are checked.

A capability that a machine sees for the first time needs a core, and a known one does not. So a later message would
reach its handler first, unless it waited.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from feitian_sim.kuafu.connection import ConnectionEnd
    from feitian_sim.kuafu.endpoint import Endpoint


@dataclass(slots=True)
class _Delivery:
    deliver: Callable[[], object]
    is_checked: bool


class CheckQueues(dict["ConnectionEnd", deque[_Delivery]]):
    """By the sending end, the messages for one process that wait for their own check or for an earlier one."""

    __slots__ = ()

    def append(self, endpoint: Endpoint, end: ConnectionEnd, cpu_ns: int, deliver: Callable[[], object]) -> None:
        """Call ``deliver()`` after a check that takes ``cpu_ns``, and after the earlier deliveries from ``end``."""
        delivery = _Delivery(endpoint.sim.mark_queued(deliver) if end in self else deliver, not cpu_ns)
        self.setdefault(end, deque()).append(delivery)
        if cpu_ns:
            endpoint.machine.cpu.submit(cpu_ns, endpoint.owner, self._on_checked, endpoint, end, delivery)

    def _on_checked(self, endpoint: Endpoint, end: ConnectionEnd, delivery: _Delivery) -> None:
        delivery.is_checked = True
        queue = self[end]
        while queue and queue[0].is_checked:
            # A handler may pause or end its process.
            endpoint.owner.run(queue.popleft().deliver)
        if not queue:
            self.pop(end, None)
