"""The simulator's global view of the Pangu masters, for probes and for heartbeats that are not simulated.

Platform processes do not use this module; they find the active master through Nuwa.
"""

from collections.abc import Sequence

from feitian_sim.hardware import Machine
from feitian_sim.pangu.master.effects import Effect
from feitian_sim.pangu.master.leader_term import LeaderTerm
from feitian_sim.pangu.master.log_records import Record
from feitian_sim.pangu.master.log_replica import MasterLog
from feitian_sim.pangu.master.master import Master
from feitian_sim.pangu.master.server import MasterServer
from feitian_sim.pangu.messages.master import Holdings
from feitian_sim.paxos import Quorums


class Masters:
    """All masters of a Pangu cluster. If several believe they are active, the highest epoch wins."""

    def __init__(self, servers: Sequence[MasterServer], quorums: Quorums) -> None:
        self._quorums = quorums
        self.servers = tuple(servers)

    @property
    def active(self) -> MasterServer | None:
        """The active master; None when there is none."""
        active = None
        for server in self.servers:
            if server.term is not None and (active is None or _get_epoch(server) > _get_epoch(active)):
                active = server
        return active

    @property
    def recovering_since_ns(self) -> int | None:
        """The time at which an elected master started recovering its state; None if no master is recovering."""
        return next((since_ns for server in self.servers if (since_ns := server.recovering_since_ns) is not None), None)

    @property
    def term(self) -> LeaderTerm | None:
        """The term of the active master."""
        active = self.active
        return active.term if active is not None else None

    @property
    def core(self) -> Master | None:
        """The decision logic (state machine) of the active master; None if no master is active."""
        term = self.term
        return term.core if term is not None else None

    @property
    def machine(self) -> Machine | None:
        """The machine of the active master."""
        active = self.active
        return active.machine if active is not None else None

    def list_durable_records(self) -> Sequence[Record]:
        """Return the committed records still on a quorum of the masters' disks, which a new master would recover.

        A record is committed once a quorum has stored it durably, so the longest log that any master has applied contains
        the committed records. They count as lost unless the disks of a phase 1 quorum of the masters still work.
        """
        logs = [server.records for server in self.servers if server.records is not None]
        if self.active is None:
            # A leader that restarts forgets that its last records were chosen. The next one finds them on the quorum.
            logs += [log for server in self.servers if (log := server.earlier_records) is not None]
        if not logs:
            return ()
        longest = max(logs, key=_get_length)
        sound = [number for number, server in enumerate(self.servers) if not server.disk.failed]
        return longest.records if self._quorums.can_elect(sound, tuple(range(len(self.servers)))) else ()

    def run(self, effects: Sequence[Effect]) -> None:
        """Execute effects returned by the active master's decision logic."""
        term = self.term
        assert term is not None, "no master is active"
        term.run(list(effects))

    # For elided heartbeats and reports

    def get_epoch(self) -> int:
        """The epoch of the active master; 0 when there is none."""
        term = self.term
        return term.epoch if term is not None else 0

    def get_zone_latency_ns(self, machine: Machine) -> int:
        """The latency between the zones of a machine and of the active master; 0 when there is none."""
        active = self.active
        return active.get_zone_latency_ns(machine) if active is not None else 0

    def serves_at(self, address: str, epoch: int) -> bool:
        """Whether the active master has this address and this epoch."""
        active = self.active
        return active is not None and _get_epoch(active) == epoch and active.process.address == address

    def knows(self, report: Holdings) -> bool:
        """Whether a report of a registered server would change nothing at the active master."""
        core = self.core
        return core is not None and core.knows(report)


def _get_length(log: MasterLog) -> int:
    return log.count


def _get_epoch(server: MasterServer) -> int:
    return server.term.epoch if server.term is not None else 0
