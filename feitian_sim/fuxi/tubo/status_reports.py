"""Status reports of a Tubo to the FuxiMaster: collected, numbered, one message at a time. Pure."""

from typing import Any, cast

from feitian_sim.fuxi.messages import Freed, MachineUpdates, MasterExit, MasterProcess
from feitian_sim.fuxi.process_table import LocalMaster, LocalUnit, Process


class StatusReports:
    """The reports of one incarnation of a Tubo to one FuxiMaster."""

    def __init__(self, machine: str, incarnation: int, epoch: int) -> None:
        self._machine = machine
        self._incarnation = incarnation
        self._epoch = epoch
        #: The number of the last message that was made.
        self.seq = 0
        self._freed: dict[tuple[str, int, str], int] = {}
        self._masters: list[MasterProcess | MasterExit] = []
        #: The message that was sent and not answered.
        self.in_flight: MachineUpdates | None = None

    def start(self, epoch: int) -> None:
        """Restart the sequence numbers for a new FuxiMaster."""
        self._epoch, self.seq = epoch, 0
        self.in_flight = None

    def clear(self) -> None:
        """Discard all pending reports, because a Hello message includes them."""
        self._freed.clear()
        self._masters.clear()
        self.in_flight = None

    def queue_freed(self, unit: LocalUnit, count: int, reason: str) -> None:
        """Queue a report that the resources of ``count`` processes of ``unit`` are free."""
        key = (unit.app.name, unit.number, reason)
        self._freed[key] = self._freed.get(key, 0) + count

    def queue_master_started(self, process: LocalMaster) -> None:
        """Report that an application master runs."""
        self._masters.append(MasterProcess(process.app.name, process.number, process.address))

    def queue_master_ended(self, process: Process, reason: str) -> None:
        """Report that an application master is gone, or never came up."""
        self._masters.append(MasterExit(process.app.name, process.number, reason))

    def list_unreported(self) -> list[tuple[str, int, int]]:
        """List the freed resources that have not been reported yet, as (application, unit, count)."""
        return [(app, unit, count) for (app, unit, _), count in self._freed.items()]

    @property
    def pending(self) -> bool:
        """Whether any updates have not been put into a message yet."""
        return bool(self._freed or self._masters)

    def prepare_next(self) -> MachineUpdates | None:
        """The message to send now, the same until it is answered; None when there is nothing to report."""
        if self.in_flight is None and self.pending:
            self.seq += 1
            freed = tuple(
                Freed(app, unit, count, cast(Any, reason)) for (app, unit, reason), count in self._freed.items()
            )
            masters = tuple(self._masters)
            self._freed, self._masters = {}, []
            self.in_flight = MachineUpdates(self._machine, self._incarnation, self._epoch, self.seq, freed, masters)
        return self.in_flight

    def acknowledge(self, message: MachineUpdates) -> None:
        """Clear the in-flight message once it has been acknowledged."""
        if message is self.in_flight:
            self.in_flight = None
