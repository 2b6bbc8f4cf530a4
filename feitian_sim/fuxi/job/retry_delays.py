"""The delay before an interrupted instance runs again (``fuxi.jobs.backoff``). A new JobMaster starts without delays."""

from collections.abc import Iterator
from heapq import heappop, heappush

from feitian_sim.fuxi.config.jobs import JobConfig


class RetryDelays:
    """The instances of one task that back off."""

    def __init__(self, config: JobConfig) -> None:
        self._first_ns = config.backoff
        self._max_ns = config.backoff_max or config.backoff
        self._next_delay_ns: dict[int, int] = {}
        #: The end of each delay in progress, by instance.
        self.until_ns: dict[int, int] = {}
        # A heap of (end, instance), with those of cancelled delays.
        self._ends: list[tuple[int, int]] = []

    @property
    def next_end_ns(self) -> int | None:
        """The time at which to call :meth:`expire`."""
        return self._ends[0][0] if self._ends else None

    def start(self, instance: int, now_ns: int) -> None:
        """Start the next delay of an instance, unless one is in progress."""
        if instance not in self.until_ns:
            delay_ns = self._next_delay_ns.get(instance, self._first_ns)
            self._next_delay_ns[instance] = min(2 * delay_ns, self._max_ns)
            self.until_ns[instance] = now_ns + delay_ns
            heappush(self._ends, (now_ns + delay_ns, instance))

    def cancel(self, instance: int) -> None:
        """End the delay of an instance, if it has one."""
        self.until_ns.pop(instance, None)

    def expire(self, now_ns: int) -> Iterator[int]:
        """End the delays that are over, and yield their instances."""
        while self._ends and self._ends[0][0] <= now_ns:
            end_ns, instance = heappop(self._ends)
            if self.until_ns.get(instance) == end_ns:
                del self.until_ns[instance]
                yield instance
