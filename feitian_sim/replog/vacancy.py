"""Measures vacancies: the periods from the loss of a leader until a leader works again."""

from typing import Any

from feitian_sim.kernel import Simulation


class Vacancy:
    """Tracks a Paxos group's leaderless periods, emitting ``fact(name, start_ns, elected)`` after each.

    Such a period (a vacancy) starts when the leader dies, is deposed, or can no longer work (:meth:`review`). The time
    before the first election counts only if the run ends before any leader is elected.
    """

    __slots__ = ("_fact", "_had_leader", "_name", "_number", "_sim", "_since_ns", "holder")

    def __init__(self, sim: Simulation, name: str, fact: type[Any]) -> None:
        self._sim = sim
        self._name = name
        self._fact = fact
        #: The last leader that was elected, until it dies or is deposed.
        self.holder: object = None
        self._had_leader = False
        # The number of the unfinished vacancy; None while a leader works.
        self._number: int | None = None
        self._start()

    def on_elected(self, holder: object) -> None:
        """Record that ``holder`` was elected leader, which ends the leaderless period."""
        self._end(elected=True)
        self.holder = holder
        self._had_leader = True

    def on_leader_lost(self, holder: object) -> None:
        """Start a leaderless period because ``holder`` died or was deposed, unless it already has a successor."""
        if holder is self.holder:
            self.holder = None
            self._start()

    def review(self, *, works: bool) -> None:
        """Record whether the current leader can work, meaning that it is neither paused nor cut off."""
        if works:
            self._end(elected=False)
        else:
            self._start()

    def _start(self) -> None:
        if self._number is None:
            self._since_ns = self._sim.now
            self._number = self._sim.unfinished.start(self._since_ns, self._fact.kind, self._name)

    def _end(self, *, elected: bool) -> None:
        if self._number is not None:
            self._sim.unfinished.end(self._number)
            self._number = None
            if self._had_leader and self._sim.now > self._since_ns:
                self._sim.emit(self._fact(self._name, self._since_ns, elected))
