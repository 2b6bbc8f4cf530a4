"""Moves: machines are added to the cluster, drained, or decommissioned while it serves.

A joining machine gets the software of the cluster first, and then its share of data and work. A leaving machine hands its
Nuwa membership over to another machine, then drains its work, and its data last, since the others need that. Each part of
the platform is driven through its own operator client. All commands are idempotent, so the next controller resends them.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from functools import partial
from typing import Protocol

from feitian_sim.dayu.database import Command, Database, Move, NoteMoved, PlaceRole
from feitian_sim.runtime.coordination import ROLE as NUWA_ROLE

#: One step of a move: ``step(machine, done)`` calls ``done()`` at its end.
Step = Callable[[str, Callable[[], object]], object]


class Operators(Protocol):
    """The operators of the platform's parts, in one process."""

    def end(self) -> None:
        """Cancel all unanswered commands: retried later, they could undo those of the next controller."""
        ...

    def steps(self, move: Move) -> Iterable[Step]:
        """The steps of a move that the parts execute, in order."""
        ...

    def vacate(self, machine: str, role: str, done: Callable[[], object], *, is_back: bool = False) -> None:
        """Drain user workloads from a process that is about to be stopped; ``is_back``: it serves again."""
        ...

    def successor(self, machine: str, servers: Collection[str], avoided: Collection[str]) -> str:
        """The machine that replaces the Nuwa server on ``machine``; empty if there is no server on it.

        ``servers``: the machines that run a Nuwa server; ``avoided``: those that must not be chosen.
        """
        ...

    def replace(self, machine: str, successor: str, done: Callable[[], object]) -> None:
        """Replace a server of Nuwa by its successor, which runs; ``done()`` when the old one may be stopped."""
        ...


class MachineMoves:
    """The moves of one controller. ``propose`` writes a command into the log."""

    def __init__(
        self,
        database: Database,
        operators: Operators,
        propose: Callable[[Command, Callable[[str], object]], object],
        install: Callable[[str, Callable[[], object]], object],
        remove: Callable[[str, str, Callable[[], object]], object],
    ) -> None:
        self._database = database
        self._operators = operators
        self._propose = propose
        self._install = install
        self._remove = remove
        self._started: dict[str, Move] = {}
        self._is_over = False

    def end(self) -> None:
        """Take no further step: another controller may lead."""
        self._is_over = True
        self._operators.end()

    def check(self) -> None:
        """Start the requested moves."""
        for machine, move in list(self._database.moving.items()):
            if self._started.get(machine) != move:
                self._started[machine] = move
                steps = [*self._operators.steps(move)]
                if move == "add":
                    # The first step switches the machine on.
                    steps.insert(1, self._install)
                else:
                    steps.insert(0, self._hand_over)
                self._advance(machine, move, steps)

    def _advance(self, machine: str, move: Move, steps: list[Step]) -> None:
        if self._database.moving.get(machine) != move or self._is_over:
            return
        if steps:
            steps[0](machine, partial(self._advance, machine, move, steps[1:]))
        else:
            self._propose(NoteMoved(machine, move), lambda _: self._started.pop(machine, None))

    def _hand_over(self, machine: str, done: Callable[[], object]) -> None:
        """Have another machine take over the place of a server of Nuwa."""
        database = self._database
        servers = database.role(NUWA_ROLE).machines
        successor = self._operators.successor(machine, servers, (*database.out, *database.moving))
        if not successor:
            done()
            return

        def placed(_: str) -> None:
            self._install(successor, partial(self._operators.replace, machine, successor, replaced))

        def replaced() -> None:
            self._remove(machine, NUWA_ROLE, done)

        self._propose(PlaceRole(NUWA_ROLE, machine, successor), placed)
