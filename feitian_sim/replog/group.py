"""A Paxos group: the members of one replicated log, their addresses, and which of them are running."""

from typing import TYPE_CHECKING

from feitian_sim.kernel.names import join_names
from feitian_sim.paxos import Quorums
from feitian_sim.replog.durability_trace import Texts
from feitian_sim.replog.facts import QuorumsDeclared

if TYPE_CHECKING:
    from feitian_sim.hardware import Machine
    from feitian_sim.hardware.network.network import Network
    from feitian_sim.kernel import Simulation
    from feitian_sim.replog.replicated_log import ReplicatedLog
    from feitian_sim.replog.vacancy import Vacancy


class Group:
    """The members of one replicated log, by number, each with its address ``tcp://machine:port``.

    ``first_leader`` is the member that leads the group at time 0, as if it had been running before. ``running`` is used
    only for heartbeat elision (:mod:`.heartbeat_elision`) and measurement, not by the protocol.
    """

    def __init__(
        self, name: str, addresses: dict[int, str], first_leader: int | None = None, quorums: Quorums | None = None
    ) -> None:
        self.name = name
        self.quorums = quorums or Quorums()
        #: The address of every past or current member and newcomer. The log refers to a member by its number only.
        self.addresses = dict(sorted(addresses.items()))
        #: The initial members, ascending.
        self.members = tuple(self.addresses)
        self.first_leader = first_leader
        self.running: dict[int, ReplicatedLog] = {}
        #: Members that have started on the empty disk of their installation. Later an empty disk is a lost one.
        self.founders: dict[int, None] = {}
        #: Time without a leader; set when the first member starts.
        self.vacancy: Vacancy | None = None
        #: Number of leaders that elide their heartbeats.
        self.eliding = 0
        #: Texts of values, for facts with subscribers.
        self.texts = Texts()
        self._numbers = {address: number for number, address in self.addresses.items()}

    def find_member_number(self, address: str) -> int | None:
        """The number of the member that listens at ``address``."""
        return self._numbers.get(address)

    def is_cut_off(self, machine: Machine, network: Network) -> bool:
        """Whether a machine cannot reach some running members, and the rest can neither sustain nor elect a leader."""
        reached = [
            number
            for number, member in self.running.items()
            if member.is_relayed
            and network.connected(machine, member.machine)
            and network.connected(member.machine, machine)
        ]
        if len(reached) == len(self.running):
            return False
        members = max(self.running.values(), key=lambda member: member.applied).replica.members
        has_leader = any(self.running[number].is_leader for number in reached) or self.quorums.can_elect(reached, members)
        return not (has_leader and self.quorums.can_commit(reached, members))

    def get_machine_name(self, number: int) -> str:
        """The name of a member's machine."""
        return self.addresses[number].removeprefix("tcp://").rpartition(":")[0]

    def declare_quorums(self, sim: Simulation, members: tuple[int, ...]) -> None:
        """Emit the user-defined quorums of a membership for the invariants."""
        if not self.quorums.is_majority and sim.facts.wants(QuorumsDeclared):
            phases = [
                [",".join(map(str, quorum)) for quorum in phase.list_minimal()]
                for phase in self.quorums.get_phases(members)
            ]
            machines = join_names(map(self.get_machine_name, members))
            sim.emit(QuorumsDeclared(self.name, ",".join(map(str, members)), machines, *map(" ".join, phases)))

    def admit(self, number: int, address: str, zone: int = 0) -> None:
        """Add the address and the zone of a newcomer, which may become a member."""
        assert number not in self.addresses, f"member {number} of {self.name} is there already"
        self.addresses[number] = address
        self._numbers[address] = number
        self.quorums.zones[number] = zone
