"""Admin clients for each subsystem, which the controller uses to add and remove machines.

The clients are created on first use, since most rollouts add or remove no machine. They use the operator's permissions,
which the master itself does not have.
"""

from collections.abc import Callable, Collection, Iterator
from functools import cached_property, partial

from feitian_sim.dayu.database import Move
from feitian_sim.dayu.moves import Step
from feitian_sim.dayu.ports import MOVES_PORT
from feitian_sim.fuxi.operator import FuxiOperator
from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.hardware.server_placement import choose_replacement
from feitian_sim.kuafu import Endpoint
from feitian_sim.kuafu.address import TcpAddress
from feitian_sim.nuwa.server import NUWA_PORT
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.operator import Operator
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.server_process import ServerProcess


class PlatformOperators:
    """The subsystem admin clients that run inside a master's process for one leader term.

    Their commands carry the term's ``epoch``, so that a late one cannot undo the next controller's work.
    """

    def __init__(self, context: CellContext, process: ServerProcess, epoch: int) -> None:
        self._epoch = epoch
        self._context = context
        self._process = process
        self._owner = process.owner.create_part(f"dayu.operators@{process.machine.name}")
        self._has_pangu = context.find(PanguCell) is not None
        self._has_fuxi = context.find(FuxiCell) is not None

    @cached_property
    def _endpoint(self) -> Endpoint:
        process, context = self._process, self._context
        return context.kuafu.open_endpoint(
            self._owner, process.machine, MOVES_PORT, context.identities.issue_for_operator()
        )

    @cached_property
    def _pangu(self) -> Operator:
        return self._context.cell(PanguCell).operator_at(self._endpoint, self._epoch)

    @cached_property
    def _fuxi(self) -> FuxiOperator:
        return self._context.cell(FuxiCell).create_operator(self._endpoint, self._epoch)

    def end(self) -> None:
        """See :class:`~feitian_sim.dayu.moves.Operators`."""
        self._owner.kill()

    def list_steps(self, move: Move) -> Iterator[Step]:
        """See :class:`~feitian_sim.dayu.moves.Operators`."""
        if move == "add":
            yield self._add
        for role in self._context.vacating:
            yield partial(self._vacate_for, role, move == "add")
        if self._has_fuxi:
            yield self._return if move == "add" else self._drain
        if self._has_pangu and move != "add":
            yield lambda machine, done: self._order(machine, move, done)

    def _vacate_for(self, role: str, returns_to_service: bool, machine: str, done: Callable[[], object]) -> None:
        self.vacate(machine, role, done, returns_to_service=returns_to_service)

    def vacate(self, machine: str, role: str, done: Callable[[], object], *, returns_to_service: bool = False) -> None:
        """See :class:`~feitian_sim.dayu.moves.Operators`."""
        if not self._owner.alive:
            return
        vacate = self._context.vacating.get(role)
        if vacate is None or machine not in [server.name for server in self._context.machines(role)]:
            done()
        else:
            vacate(self._endpoint, machine, returns_to_service, done, self._epoch)

    def choose_successor(self, machine: str, servers: Collection[str], avoided: Collection[str]) -> str:
        """See :class:`~feitian_sim.dayu.moves.Operators`."""
        nuwa = self._context.find(NuwaCell)
        members = [TcpAddress.parse(address).machine for _, address in nuwa.configured] if nuwa is not None else []
        if nuwa is None or machine not in members:
            return ""
        started = [server for server in servers if server not in members]
        if started:
            return started[0]
        staying = [self._context.datacenter.machine(member) for member in members if member != machine]
        # This stands for a probe, which a crashed machine and an isolated one both fail.
        answers = partial(self._context.datacenter.network.reachable, self._process.machine)
        able = [
            candidate
            for candidate in self._context.datacenter.machines
            if answers(candidate) and candidate.disks and candidate.name not in avoided
        ]
        found = choose_replacement((candidate for candidate in able if candidate.name not in members), staying)
        if found is None:
            return ""
        nuwa.create_replacement(found).release = None
        return found.name

    def replace(self, machine: str, successor: str, done: Callable[[], object]) -> None:
        """See :class:`~feitian_sim.dayu.moves.Operators`."""
        if not self._owner.alive:
            return
        leaving, joining = (f"tcp://{name}:{NUWA_PORT}" for name in (machine, successor))
        self._context.cell(NuwaCell).operator(self._endpoint).replace(leaving, joining, lambda _: done())

    def _add(self, machine: str, done: Callable[[], object]) -> None:
        if self._has_pangu:
            self._order(machine, "add", done)
        else:
            self._context.datacenter.machine(machine).switch_on()
            done()

    def _order(self, machine: str, move: Move, done: Callable[[], object]) -> None:
        self._pangu.order([self._context.datacenter.machine(machine)], move, lambda _: done())

    def _return(self, machine: str, done: Callable[[], object]) -> None:
        self._fuxi.return_to_service([machine], lambda *_: done())

    def _drain(self, machine: str, done: Callable[[], object]) -> None:
        self._fuxi.drain([machine], lambda *_: done())
