"""Client retry policy: exponential backoff, per-client jitter, and a deadline for the whole operation."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Self

from feitian_sim.kernel import SimulatedError, Simulation, Steps, Stream
from feitian_sim.pangu.facts import ClientPaused


class PanguError(SimulatedError):
    """An operation on the file system failed for good."""


class PanguRejected(PanguError):
    """The master rejected the operation with a reason and an error code; nothing has changed."""

    def __init__(self, reason: str, code: str) -> None:
        # SimPy re-creates a failed process's exception from its arguments.
        super().__init__(reason, code)
        self.reason = reason
        self.code = code

    def __str__(self) -> str:
        return self.reason


class RetryPolicy:
    """Retry state of one operation, which runs inside a ``with`` block.

    An interruption lasts from a failed attempt until the next progress or the end of the block; ``on_pause`` receives its
    length. ``retries`` counts backoffs. ``load``: the workload charged with an interruption that is still ongoing when
    the run ends.
    """

    __slots__ = (
        "_backoff_ns",
        "_delay_ns",
        "_load",
        "_max_ns",
        "_on_pause",
        "_sim",
        "_stall",
        "_stalled_since_ns",
        "_stream",
        "_unfinished",
        "_until_ns",
        "retries",
    )

    def __init__(
        self,
        sim: Simulation,
        stream: Stream,
        *,
        deadline_ns: int,
        backoff_ns: int,
        backoff_max_ns: int,
        on_pause: Callable[[int], object],
        load: str = "",
    ) -> None:
        self._sim = sim
        self._stream = stream
        self._until_ns = sim.now + deadline_ns
        self._backoff_ns = backoff_ns
        self._max_ns = backoff_max_ns
        self._on_pause = on_pause
        self._delay_ns = backoff_ns
        # When the operation was interrupted; negative while it is not.
        self._stalled_since_ns = -1
        # Handle of the interruption in ``sim.unfinished``.
        self._stall = -1
        # Cached: an operation cut off by the end of the run exits after the simulation is gone.
        self._unfinished = sim.unfinished
        self._load = load
        self.retries = 0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        if error is None or isinstance(error, PanguError):
            self.progressed()
        else:
            # The client's process is dead, or the run is over.
            self._end()

    @property
    def now_ns(self) -> int:
        """The current simulated time."""
        return self._sim.now

    def left_ns(self, max_ns: int) -> int:
        """Timeout of one attempt: ``max_ns``, or the time left until the deadline if that is shorter."""
        return max(1, min(max_ns, self._until_ns - self._sim.now))

    def failed_at(self, since_ns: int) -> None:
        """Record that the attempt started at ``since_ns`` failed; the operation counts as stalled from then."""
        if self._stalled_since_ns < 0:
            self._stalled_since_ns = since_ns
            self._stall = self._unfinished.start(since_ns, ClientPaused.kind, "", self._load)

    def wait(self, since_ns: int | None, reason: str, sooner: Any = None) -> Steps:
        """Back off before the next attempt, or until the event ``sooner`` fires.

        ``since_ns``: start of the failed attempt; None if the wait is not an interruption. Raises :class:`PanguError` if
        there is no time for another attempt.
        """
        if since_ns is not None:
            self.failed_at(since_ns)
        delay_ns = int(self._delay_ns * (0.5 + self._stream.uniform()))
        self._delay_ns = min(2 * self._delay_ns, self._max_ns)
        if self._sim.now + delay_ns >= self._until_ns:
            raise PanguError(reason)
        self.retries += 1
        pause = self._sim.timeout(delay_ns)
        yield pause if sooner is None else pause | sooner

    def reset_backoff(self) -> None:
        """Reset the backoff after a preparatory step, such as locating a chunk; this is not yet progress."""
        self._delay_ns = self._backoff_ns

    def progressed(self) -> None:
        """Record progress (data read or made durable, or the operation ended), and report any stall that ends."""
        self.reset_backoff()
        if self._stalled_since_ns >= 0:
            self._on_pause(self._sim.now - self._stalled_since_ns)
            self._end()

    def _end(self) -> None:
        if self._stalled_since_ns >= 0:
            self._stalled_since_ns = -1
            self._unfinished.end(self._stall)
