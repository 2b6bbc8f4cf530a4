"""Machine moves: adding, draining and decommissioning machines while the cluster keeps serving.

A joining machine first gets the cluster's software, and then its share of data and work. A leaving machine first hands
its Nuwa server over to another machine, then drains its work. Its data is drained last, because the earlier steps need
it. Each subsystem is driven through its own admin client. All commands are idempotent, so the next controller can resend
them.
"""

from collections.abc import Callable, Collection, Iterable
from functools import partial
from typing import Protocol

from feitian_sim.dayu.database import Command, Database, Move, PlaceRole, RecordMoved
from feitian_sim.runtime.coordination import ROLE as NUWA_ROLE

#: One step of a move: ``step(machine, done)`` calls ``done()`` at its end.
Step = Callable[[str, Callable[[], object]], object]


class Operators(Protocol):
    """The admin clients through which the controller adds and drains machines in each subsystem."""

    def end(self) -> None:
        """Cancel all unanswered commands, so that late retries cannot undo the next controller's work."""
        ...

    def list_steps(self, move: Move) -> Iterable[Step]:
        """Return the ordered steps that the subsystems execute to add, drain or decommission a machine."""
        ...

    def vacate(self, machine: str, role: str, done: Callable[[], object], *, returns_to_service: bool = False) -> None:
        """Drain user workloads from a process before it is stopped; with ``returns_to_service``, return it to service."""
        ...

    def choose_successor(self, machine: str, servers: Collection[str], avoided: Collection[str]) -> str:
        """Choose a machine to take over the Nuwa server on ``machine``; empty if it hosts no such server.

        ``servers``: the machines that run a Nuwa server; ``avoided``: machines that must not be chosen.
        """
        ...

    def replace(self, machine: str, successor: str, done: Callable[[], object]) -> None:
        """Replace a Nuwa server with its running successor; call ``done()`` when the old server may be stopped."""
        ...


class MachineMoves:
    """Adds, drains and decommissions machines for one controller. ``propose`` appends a command to the log."""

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
        # The remaining steps of each machine's latest move.
        self._steps: dict[str, list[Step]] = {}
        self._is_over = False

    def end(self) -> None:
        """Stop adding and removing machines, because another controller may have taken over."""
        self._is_over = True
        self._operators.end()

    def check(self) -> None:
        """Start each requested machine addition, drain or decommission that is not yet in progress."""
        for machine, move in list(self._database.moving.items()):
            if self._started.get(machine) != move:
                self._started[machine] = move
                steps = self._steps[machine] = [*self._operators.list_steps(move)]
                if move == "add":
                    # The first step switches the machine on.
                    steps.insert(1, self._install)
                else:
                    steps.insert(0, self._hand_over)
                self._advance(machine, move, steps)

    def _advance(self, machine: str, move: Move, steps: list[Step]) -> None:
        """Take the next step, unless a later move has replaced this one: after "drain, add, drain" one drain runs."""
        if self._database.moving.get(machine) != move or self._steps[machine] is not steps or self._is_over:
            return

        def on_recorded(_: str) -> None:
            if self._steps[machine] is steps:
                del self._started[machine]

        if steps:
            steps.pop(0)(machine, partial(self._advance, machine, move, steps))
        else:
            self._propose(RecordMoved(machine, move), on_recorded)

    def _hand_over(self, machine: str, done: Callable[[], object]) -> None:
        """Move the Nuwa server on ``machine``, if there is one, to another machine; then call ``done()``."""
        database = self._database
        servers = database.get_role(NUWA_ROLE).machines
        successor = self._operators.choose_successor(machine, servers, (*database.out, *database.moving))
        if not successor:
            done()
            return

        def on_placed(_: str) -> None:
            self._install(successor, partial(self._operators.replace, machine, successor, on_replaced))

        def on_replaced() -> None:
            self._remove(machine, NUWA_ROLE, done)

        self._propose(PlaceRole(NUWA_ROLE, machine, successor), on_placed)
