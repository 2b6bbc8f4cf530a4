"""Membership changes of Nuwa by an operator: the scenario's commands, and replacements for lost disks.

Commands are executed one at a time. A new server always gets a machine that never had one: an address identifies one
member, so a late message of the former server would be attributed to the new one.
"""

from collections import deque
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from feitian_sim.hardware import Daemon, Machine
from feitian_sim.hardware.server_placement import choose_replacement
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.facts import MemberChangeStarted
from feitian_sim.nuwa.server import NuwaServer

if TYPE_CHECKING:
    from feitian_sim.nuwa.wiring import NuwaCell


class MemberChanges:
    """The operator process that runs membership changes. Calls ``installed(daemon)`` for each new server."""

    def __init__(
        self,
        cell: NuwaCell,
        machines: Sequence[Machine],
        endpoint: Endpoint,
        config: NuwaConfig,
        installed: Callable[[Daemon], object],
    ) -> None:
        self._cell = cell
        self._machines = {machine.name: machine for machine in machines}
        self._endpoint = endpoint
        self._config = config
        self._installed = installed
        self._operator = cell.operator(endpoint)
        # The machine that leaves and the one that joins; empty for none. The first change is in progress.
        self._changes: deque[tuple[str, str]] = deque()
        self._withdraw: Callable[[], None] | None = None
        # Machines that cannot be spares.
        self._taken = {*(server.machine.name for server in cell.servers), *(order.joining for order in config.commands)}
        # Machines whose servers have left, or are being replaced for their disks.
        self._given_up: set[str] = set()

    def start(self) -> None:
        """Schedule the scenario's membership changes and, if configured, the periodic check for lost disks."""
        for order in self._config.commands:
            self._endpoint.owner.call_later(order.at, self._queue_change, order.leaving, order.joining)
        if self._config.replace_lost_every is not None:
            self._check()

    def _queue_change(self, leaving: str, joining: str) -> None:
        self._changes.append((leaving, joining))
        self._advance()

    def _advance(self) -> None:
        if self._withdraw is not None or not self._changes:
            return
        leaving, joining = self._changes[0]
        if joining:
            daemon = self._cell.create_replacement(self._machines[joining])
            self._installed(daemon)
            daemon.start()
        self._endpoint.sim.trace(MemberChangeStarted, leaving, joining)
        old, new = (self._get_server(name).address if name else "" for name in (leaving, joining))
        self._withdraw = self._operator.replace(old, new, self._on_change_ended)

    def _on_change_ended(self, rejection: str) -> None:
        assert not rejection, f"the operator may not change members: {rejection}"
        self._withdraw = None
        leaving, _ = self._changes.popleft()
        if leaving:
            self._given_up.add(leaving)
            daemon = self._cell.daemons[self._get_server(leaving).number]
            daemon.release = None
            daemon.kill()
        self._advance()

    def _get_server(self, machine: str) -> NuwaServer:
        return next(server for server in self._cell.servers if server.machine.name == machine)

    def _check(self) -> None:
        """Replace the servers that have lost their disks, as far as there are spare machines."""
        assert self._config.replace_lost_every is not None
        self._endpoint.owner.call_later(self._config.replace_lost_every, self._check)
        for server in list(self._cell.servers):
            lost = server.machine.name
            if (
                lost in self._given_up
                or not server.has_lost_its_disk
                or (spare := self._find_spare(server.machine)) is None
            ):
                continue
            self._given_up.add(lost)
            self._taken.add(spare.name)
            if self._withdraw is None or self._changes[0][1] != lost:
                self._queue_change(lost, spare.name)
                continue
            # The new server is lost too, perhaps as a member already: the spare takes its place in this change.
            self._withdraw()
            self._withdraw = None
            leaving, _ = self._changes.popleft()
            if leaving:
                self._changes.appendleft((leaving, ""))
            self._changes.appendleft((lost, spare.name))
            self._advance()

    def _find_spare(self, lost: Machine) -> Machine | None:
        """Return a working machine that never ran a Nuwa server, far from the other servers; None if none."""
        members = [
            server.machine for server in self._cell.servers if server.machine.name not in (*self._given_up, lost.name)
        ]
        free = [
            machine
            for name, machine in self._machines.items()
            if name not in self._taken and machine.up and machine.disks
        ]
        return choose_replacement((machine for machine in free if not machine.disks[-1].failed), members, lost)
