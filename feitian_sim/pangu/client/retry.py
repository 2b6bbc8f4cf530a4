"""The retry policy of a client: back-off that grows, jitter keyed by the client, a deadline for the whole operation."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Self

from feitian_sim.kernel import SimulatedError, Simulation, Steps, Stream
from feitian_sim.pangu.facts import ClientPaused


class PanguError(SimulatedError):
    """An operation on the file system failed for good."""


class PanguRefused(PanguError):
    """The master has refused the operation, and says why: nothing has changed."""

    def __init__(self, reason: str, code: str) -> None:
        # SimPy raises the failure of a process anew from its arguments.
        super().__init__(reason, code)
        self.reason = reason
        self.code = code

    def __str__(self) -> str:
        return self.reason


class RetryPolicy:
    """The tries of one operation. ``retries`` counts the pauses; ``on_pause`` gets the length of each interruption.

    The operation runs in a ``with`` statement, whose end also ends an interruption. ``load``: whose interruption it is,
    for one that has not ended when the run does.
    """

    __slots__ = (
        "_at_most_ns",
        "_backoff_ns",
        "_delay_ns",
        "_held_up",
        "_held_up_ns",
        "_load",
        "_on_pause",
        "_sim",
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
        self._at_most_ns = backoff_max_ns
        self._on_pause = on_pause
        self._delay_ns = backoff_ns
        # When the operation was interrupted; negative while it is not.
        self._held_up_ns = -1
        # Number of the interruption among what is unfinished.
        self._held_up = -1
        # Kept here: an operation that the end of the run cut off ends when the simulation is gone already.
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
        """The present instant."""
        return self._sim.now

    def left_ns(self, at_most_ns: int) -> int:
        """Time for one try: ``at_most_ns``, or what is left until the deadline."""
        return max(1, min(at_most_ns, self._until_ns - self._sim.now))

    def failed_at(self, since_ns: int) -> None:
        """A try that began at ``since_ns`` has failed: the interruption began there, unless one had begun before."""
        if self._held_up_ns < 0:
            self._held_up_ns = since_ns
            self._held_up = self._unfinished.begin(since_ns, ClientPaused.kind, "", self._load)

    def wait(self, since_ns: int | None, reason: str, sooner: Any = None) -> Steps:
        """Pause before the next try, or until the event ``sooner`` happens.

        ``since_ns``: when the failed try started; None if the wait is no interruption. Raises :class:`PanguError` when
        there is no time for another try.
        """
        if since_ns is not None:
            self.failed_at(since_ns)
        delay_ns = int(self._delay_ns * (0.5 + self._stream.uniform()))
        self._delay_ns = min(2 * self._delay_ns, self._at_most_ns)
        if self._sim.now + delay_ns >= self._until_ns:
            raise PanguError(reason)
        self.retries += 1
        pause = self._sim.timeout(delay_ns)
        yield pause if sooner is None else pause | sooner

    def reset_backoff(self) -> None:
        """A step has succeeded that only prepares the next one, such as finding a chunk: an interruption goes on."""
        self._delay_ns = self._backoff_ns

    def progressed(self) -> None:
        """Data was read or is safe, or the operation has ended: the interruption, if there was one, is over."""
        self.reset_backoff()
        if self._held_up_ns >= 0:
            self._on_pause(self._sim.now - self._held_up_ns)
            self._end()

    def _end(self) -> None:
        if self._held_up_ns >= 0:
            self._held_up_ns = -1
            self._unfinished.end(self._held_up)
