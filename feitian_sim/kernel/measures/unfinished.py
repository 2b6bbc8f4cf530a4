"""Unfinished operations: started and not ended, recorded so that the end of a run does not hide them.

An operation is published as a fact when it ends. One that never ends would therefore be invisible, and a run in which
nothing works any more would resemble one without load. So each operation that has a duration is either registered here
while it lasts, or its subsystem reports at the end what is still open. Metrics count both as lower bounds.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count

from feitian_sim.kernel.facts import Fact, fact


@fact("run.unfinished", canonical=False)
class Unfinished(Fact):
    """At the end of a run, ``count`` operations that started at ``start_ns`` had not ended.

    ``ends_as`` is the kind of fact that reports the end of such an operation; ``what`` names the operation. ``load`` is
    the workload that requested it; empty for the platform's own work. ``target`` is what it operates on, such as a file's
    path; empty if that is not recorded.
    """

    ends_as: str
    what: str
    load: str
    start_ns: int
    count: int
    target: str = ""

    def find_waiting_load(self) -> str:
        """Return the load that requested the operations."""
        return self.load


@fact("run.violated")
class Violated(Fact):
    """The run was stopped because an invariant did not hold. ``text`` names the invariant and what it found."""

    text: str


@fact("run.load_complete", canonical=False)
class LoadComplete(Fact):
    """A workload reached its ``limit`` or ``stop``, so all operations that it issued are expected to finish.

    ``end_ns``: when it had stopped and its last operation had ended; the end of the run if one is unfinished.
    """

    load: str
    end_ns: int


@fact("run.load_period", canonical=False)
class LoadPeriod(Fact):
    """At the end of a run, for each workload: the time from its start to its completion, or else to that end.

    A workload that first waits for its service, or prepares data, starts after that.
    """

    load: str
    from_ns: int
    until_ns: int


@fact("run.closed_load", canonical=False)
class LoadClosed(Fact):
    """A workload is a closed loop: each client waits for its operation, so its unfinished ones are never a backlog."""

    load: str


class UnfinishedWork:
    """The operations of a simulation that are in progress, in the order in which they started."""

    __slots__ = ("_numbers", "_open")

    def __init__(self) -> None:
        self._numbers = count()
        self._open: dict[int, tuple[str, str, str, int, str]] = {}

    def start(self, now_ns: int, ends_as: str, what: str, load: str = "", target: str = "") -> int:
        """Register an operation; returns the number with which :meth:`end` removes it."""
        number = next(self._numbers)
        self._open[number] = (ends_as, what, load, now_ns, target)
        return number

    def end(self, number: int) -> None:
        """Remove an operation that has ended, or whose process is dead. Idempotent."""
        self._open.pop(number, None)

    @contextmanager
    def track(self, now_ns: int, ends_as: str, what: str) -> Iterator[None]:
        """Register a platform operation as in progress until the ``with`` block ends or its process dies."""
        number = self.start(now_ns, ends_as, what)
        try:
            yield
        finally:
            self.end(number)

    def list_facts(self) -> Iterator[Unfinished]:
        """Yield an :class:`Unfinished` fact for each operation still in progress."""
        for ends_as, what, load, start_ns, target in self._open.values():
            yield Unfinished(ends_as, what, load, start_ns, 1, target)
