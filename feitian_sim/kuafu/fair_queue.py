"""Fair queueing: messages of several flows share the capacity of one connection or process.

Deficit round robin (Shreedhar and Varghese, SIGCOMM 1995): in each turn a flow may send as many bytes as its quanta
have accumulated. In the long run, flows that always have something to send get equal bytes, whatever the sizes of their
messages. A flow with little to send waits for at most one message of each other flow.
"""

from collections import deque
from collections.abc import Hashable
from typing import Any


class FairQueue:
    """Queue of items from several flows, each with its size in bytes; first in, first out within a flow."""

    __slots__ = ("_active", "_deficits", "_flows", "_quantum", "size_bytes")

    def __init__(self, quantum_bytes: int) -> None:
        self._quantum = quantum_bytes
        self._flows: dict[Hashable, deque[tuple[int, Any]]] = {}
        self._active: deque[Hashable] = deque()
        self._deficits: dict[Hashable, int] = {}
        #: Total size of the queued items.
        self.size_bytes = 0

    def __bool__(self) -> bool:
        return bool(self._active)

    def push(self, flow: Hashable, size_bytes: int, item: Any) -> None:
        """Queue an item of a flow."""
        queue = self._flows.get(flow)
        if queue is None:
            queue = self._flows[flow] = deque()
            self._deficits[flow] = 0
            self._active.append(flow)
        queue.append((size_bytes, item))
        self.size_bytes += size_bytes

    def peek_size_bytes(self) -> int:
        """Size in bytes of the next item. The queue must not be empty."""
        while True:
            for _ in range(len(self._active)):
                flow = self._active[0]
                size_bytes = self._flows[flow][0][0]
                if self._deficits[flow] >= size_bytes:
                    return size_bytes
                self._deficits[flow] += self._quantum
                self._active.rotate(-1)
            self._skip_idle_rounds()

    def _skip_idle_rounds(self) -> None:
        """Add at once the quanta of the rounds in which no flow can send: a large item needs hundreds."""
        missing_bytes = min(self._flows[flow][0][0] - self._deficits[flow] for flow in self._active)
        rounds = max(0, missing_bytes // self._quantum)
        for flow in self._active:
            self._deficits[flow] += rounds * self._quantum

    def pop(self) -> Any:
        """Remove and return the next item."""
        size_bytes = self.peek_size_bytes()
        flow = self._active[0]
        queue = self._flows[flow]
        _, item = queue.popleft()
        self._deficits[flow] -= size_bytes
        self.size_bytes -= size_bytes
        if not queue:
            # An idle flow accumulates no quanta.
            self._active.popleft()
            del self._flows[flow], self._deficits[flow]
        return item

    def clear(self) -> list[Any]:
        """Remove and return all items, flow by flow."""
        items = [item for flow in self._active for _, item in self._flows[flow]]
        self._flows.clear()
        self._active.clear()
        self._deficits.clear()
        self.size_bytes = 0
        return items
