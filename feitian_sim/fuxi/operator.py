"""The operator of Fuxi: drains machines, returns them to service, and learns when they are empty.

The operator is a client of the FuxiMaster with its own permission. Each drain in progress is listed as unfinished work,
together with the work that blocks it.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.facts import MachineDrained
from feitian_sim.fuxi.messages import AwaitDrain, ChangeMachines, DrainStatus, MachinesChanged
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.runtime.command_facts import CommandIssued
from feitian_sim.runtime.command_queue import CommandQueue
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry import send_until_answered

#: Called with the name of a machine and the reason the command was rejected for it; empty if it was executed.
Done = Callable[[str, str], object]


@dataclass(slots=True, eq=False)
class _Drain:
    """A drain that has been requested and has not ended."""

    start_ns: int
    done: Done
    #: Its number among the unfinished operations; -1 before it is entered.
    number: int = -1


class FuxiOperator:
    """The operator's client of the FuxiMaster. Commands are idempotent, so a successor may resend them.

    ``epoch``: its fencing token, or 0 if it is not elected.
    """

    def __init__(self, endpoint: Endpoint, directory: LeaderDirectory, config: FuxiConfig, epoch: int = 0) -> None:
        self._epoch = epoch
        self._sim = endpoint.sim
        self._owner = endpoint.owner
        self._create_token = endpoint.create_token
        self._finder = LeaderFinder(endpoint, directory)
        self._config = config
        self._commands = CommandQueue(endpoint.owner, config.retry)
        self._drains: dict[str, _Drain] = {}

    def drain(self, machines: Sequence[str], done: Done) -> None:
        """Drain ``machines``, and call ``done(machine, "")`` for each once it has no work left."""
        drains = {machine: _Drain(self._sim.now, done) for machine in machines}
        for machine, drain in drains.items():
            self._forget(machine)
            self._drains[machine] = drain
            self._record_wait(drain, "ordered")
        self._order(ChangeMachines(tuple(machines), "drain"), lambda name: self._await(name, drains[name]), done)

    def return_to_service(self, machines: Sequence[str], done: Done) -> None:
        """Return ``machines`` to service, even mid-drain, and call ``done(machine, "")`` once that is durable."""
        for machine in machines:
            self._forget(machine)
        self._order(ChangeMachines(tuple(machines), "return"), lambda machine: done(machine, ""), done)

    def _order(self, order: ChangeMachines, then: Callable[[str], object], done: Done) -> None:
        def on_answer(answer: MachinesChanged) -> None:
            rejected = dict(answer.rejected)
            for machine in order.machines:
                if machine in rejected:
                    self._forget(machine)
                    done(machine, rejected[machine])
                else:
                    then(machine)

        def on_denied(error: CallError) -> None:
            on_answer(MachinesChanged(tuple((machine, error.text) for machine in order.machines)))

        for machine in order.machines:
            self._sim.trace(CommandIssued, f"{machine} in Fuxi", order.action)
        request = replace(order, token=self._create_token(), epoch=self._epoch)
        self._commands.submit(partial(self._finder.call, request, self._config.call), on_answer, on_denied)

    def _await(self, machine: str, drain: _Drain) -> None:
        """Poll a drain until it has ended, unless a later command for the machine has replaced it."""

        def on_status(status: DrainStatus) -> None:
            if self._drains.get(machine) is not drain:
                return
            if not status.is_drained:
                self._forget(machine)
                drain.done(machine, "the machine was returned to service")
            elif status.waits_for:
                self._record_wait(drain, status.waits_for)
                self._await(machine, drain)
            else:
                self._forget(machine)
                self._sim.emit(MachineDrained(machine, drain.start_ns))
                drain.done(machine, "")

        call = partial(self._finder.call, AwaitDrain(machine), self._config.watch)
        send_until_answered(
            self._owner,
            call,
            self._config.retry,
            on_status,
            is_needed=lambda: self._drains.get(machine) is drain,
        )

    def _record_wait(self, drain: _Drain, what: str) -> None:
        self._sim.unfinished.end(drain.number)
        drain.number = self._sim.unfinished.start(drain.start_ns, MachineDrained.kind, what)

    def _forget(self, machine: str) -> None:
        drain = self._drains.pop(machine, None)
        if drain is not None:
            self._sim.unfinished.end(drain.number)
