"""State shared by the parts of one replica: its number, its acceptor, the members, and the effects to return."""

from feitian_sim.paxos.acceptor import Acceptor
from feitian_sim.paxos.config import PaxosConfig
from feitian_sim.paxos.effects import Effect, Send, Write
from feitian_sim.paxos.log_entries import NO_BALLOT, Ballot
from feitian_sim.paxos.messages import Message, Snapshot
from feitian_sim.paxos.quorums import Quorums
from feitian_sim.paxos.records import Record


class ReplicaContext:
    """State shared by the parts of a running replica. ``out`` collects the effects of the current input."""

    __slots__ = (
        "_members",
        "acceptor",
        "config",
        "durable",
        "highest",
        "me",
        "member_bits",
        "others",
        "out",
        "phase1",
        "phase2",
        "quorums",
        "snapshot",
        "written",
    )

    def __init__(self, me: int, config: PaxosConfig, quorums: Quorums, *, voter: bool) -> None:
        self.me = me
        self.config = config
        self.quorums = quorums
        self.out: list[Effect] = []
        #: Number of records that this incarnation has written, and how many of them are durable.
        self.written = 0
        self.durable = 0
        #: The highest ballot seen in any message.
        self.highest = NO_BALLOT
        self.snapshot: Snapshot | None = None
        self.acceptor = Acceptor(self.write, voter=voter)
        self.members = ()

    @property
    def members(self) -> tuple[int, ...]:
        """The members as of the last chosen slot, ascending; empty until a newly added replica learns them."""
        return self._members

    @members.setter
    def members(self, members: tuple[int, ...]) -> None:
        assert list(members) == sorted(set(members)), f"members out of order: {members}"
        self._members = members
        #: The other members.
        self.others = tuple(member for member in members if member != self.me)
        #: The members as a bit set.
        self.member_bits = sum(1 << member for member in members)
        #: By bit set of voters: whether they include a quorum of the present members.
        self.phase1, self.phase2 = self.quorums.get_phases(members)

    @property
    def is_member(self) -> bool:
        """Whether this replica is in the membership list that it currently knows."""
        return bool(self.member_bits >> self.me & 1)

    def write(self, record: Record) -> None:
        """Emit an effect that appends ``record`` to the journal."""
        self.written += 1
        self.out.append(Write(record))

    def send(self, to: int, message: Message) -> None:
        """Send a message at once, without waiting for any journal record to become durable."""
        self.out.append(Send(to, message, 0))

    def send_durable(self, to: int, message: Message) -> None:
        """Send ``message`` once all records written so far are durable, as promises and acceptances require."""
        self.out.append(Send(to, message, 0 if self.durable >= self.written else self.written))

    def note_ballot(self, ballot: Ballot) -> None:
        """Record a ballot seen from another member, keeping track of the highest."""
        if ballot > self.highest:
            self.highest = ballot
