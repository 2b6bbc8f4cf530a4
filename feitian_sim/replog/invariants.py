"""Invariants of every replicated log: agreement, promises, prefixes, durability, membership.

Evaluated on the facts about what members apply and what their disks hold durably. The rules are written independently of
the protocol's code, after Lamport ("Paxos made simple", 2001).
"""

from typing import TYPE_CHECKING, Protocol

from feitian_sim.checking import protocols
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.checking.memberships import KnowsMembers, parse_members

if TYPE_CHECKING:
    from feitian_sim.replog import facts

Slot = tuple[str, int]
Member = tuple[str, int]


class _Operation(Protocol):
    """The fields of the ``nuwa.operation`` fact that these invariants read."""

    owner: str
    op: str
    path: str
    error: str
    zxid: int


class Agreement(Invariant):
    """NW1: all members agree on the value chosen for each log slot."""

    id = "NW1"
    name = "replog.agreement"
    needs = ("nuwa",)
    claim = "one value is chosen for each slot, on all members and at all times"

    def __init__(self) -> None:
        super().__init__()
        self._chosen: dict[Slot, tuple[str, int]] = {}

    @on("replog.applied")
    def _on_applied(self, now_ns: int, fact: facts.Applied) -> None:
        self.evaluated += 1
        value, member = self._chosen.setdefault((fact.group, fact.slot), (fact.value, fact.member))
        if value != fact.value:
            self.violate(
                now_ns, f"slot {fact.slot} of {fact.group} is {value} at member {member}, {fact.value} at {fact.member}"
            )


class PromisesAreKept(Invariant):
    """NW2: a member's promised ballot never decreases, even across restarts, unless its disk was lost."""

    id = "NW2"
    name = "replog.monotonic-ballots"
    needs = ("nuwa",)
    claim = "a member's durable ballot never decreases; a slot has one value under one ballot"

    def __init__(self) -> None:
        super().__init__()
        self._ballots: dict[Member, tuple[int, int]] = {}
        self._values: dict[tuple[str, int, int, int], str] = {}

    @on("replog.promised")
    def _on_promised(self, now_ns: int, fact: facts.PromiseDurable) -> None:
        self.evaluated += 1
        ballot, before = (fact.number, fact.proposer), self._ballots.get((fact.group, fact.member), (-1, -1))
        if ballot < before:
            self.violate(now_ns, f"member {fact.member} of {fact.group} promised {ballot} after {before}")
        self._ballots[fact.group, fact.member] = ballot

    @on("replog.accepted")
    def _on_accepted(self, now_ns: int, fact: facts.AcceptanceDurable) -> None:
        self.evaluated += 1
        key = (fact.group, fact.slot, fact.number, fact.proposer)
        value = self._values.setdefault(key, fact.value)
        if value != fact.value:
            self.violate(now_ns, f"slot {fact.slot} of {fact.group} is {value} and {fact.value} under one ballot")

    @on("replog.member_blank")
    def _on_blank_start(self, now_ns: int, fact: facts.MemberBlank) -> None:
        self._ballots.pop((fact.group, fact.member), None)


class LogsSurviveRestarts(Invariant):
    """NW2R: durably accepted slots survive a member's restart.

    Losing a slot breaks agreement only if the other members that store the slot miss an election.
    """

    id = "NW2R"
    name = "replog.log-survives-restart"
    needs = ("nuwa",)
    after_faults = ("process-kill",)
    claim = "a member that restarts has every slot that it had accepted durably, or it does not vote any more"
    remedy = "a member of a replicated log must restart: choose the profile swarm or crash-heavy"

    def __init__(self) -> None:
        super().__init__()
        # By member: the highest slot that it has accepted durably, and the highest that its restart has read.
        self._accepted_to: dict[Member, int] = {}
        self._read_to: dict[Member, int] = {}

    @on("replog.accepted")
    def _on_accepted(self, now_ns: int, fact: facts.AcceptanceDurable) -> None:
        member = fact.group, fact.member
        if fact.slot > self._accepted_to.get(member, 0):
            self._accepted_to[member] = fact.slot

    @on("replog.read_again")
    def _read(self, now_ns: int, fact: facts.ReadAgain) -> None:
        self._read_to[fact.group, fact.member] = fact.slot

    @on("replog.member_blank")
    def _on_blank_start(self, now_ns: int, fact: facts.MemberBlank) -> None:
        self._accepted_to.pop((fact.group, fact.member), None)

    @on("replog.member_recovered")
    def _on_recovered(self, now_ns: int, fact: facts.MemberRecovered) -> None:
        self.evaluated += 1
        member = fact.group, fact.member
        has, had = max(fact.index, self._read_to.pop(member, 0)), self._accepted_to.get(member, 0)
        if has < had:
            self.violate(
                now_ns, f"member {fact.member} of {fact.group} restarts with {has} slots, and had accepted {had}"
            )


class NothingBelowAPromise(Invariant):
    """NW2a: an acceptor accepts no value under a ballot lower than the ballot it has promised."""

    id = "NW2a"
    name = "replog.no-accept-below-promise"
    needs = ("nuwa",)
    claim = "a member accepts nothing below the ballot that it has durably promised"

    def __init__(self) -> None:
        super().__init__()
        self._ballots: dict[Member, tuple[int, int]] = {}
        self._held: dict[tuple[str, int, int], tuple[int, int]] = {}
        self._learned: dict[tuple[str, int, int], str] = {}

    @on("replog.learned")
    def _on_learned(self, now_ns: int, fact: facts.LearnedDurable) -> None:
        self._learned[fact.group, fact.member, fact.slot] = fact.value

    @on("replog.read_again")
    def _on_entry_found(self, now_ns: int, fact: facts.ReadAgain) -> None:
        self._held[fact.group, fact.member, fact.slot] = (fact.number, fact.proposer)

    @on("replog.promised")
    def _on_promised(self, now_ns: int, fact: facts.PromiseDurable) -> None:
        self._ballots[fact.group, fact.member] = (fact.number, fact.proposer)

    @on("replog.accepted")
    def _on_accepted(self, now_ns: int, fact: facts.AcceptanceDurable) -> None:
        self.evaluated += 1
        member, slot = (fact.group, fact.member), (fact.group, fact.member, fact.slot)
        ballot = (fact.number, fact.proposer)
        # A new journal repeats what was accepted before, or learned as chosen.
        again = self._held.get(slot) == ballot or self._learned.get(slot) == fact.value
        if ballot < self._ballots.get(member, (-1, -1)) and not again:
            text = (
                f"member {fact.member} accepted slot {fact.slot} under {ballot}, having promised {self._ballots[member]}"
            )
            self.violate(now_ns, text)
        self._held[slot] = ballot
        self._ballots[member] = max(ballot, self._ballots.get(member, ballot))

    @on("replog.member_blank")
    def _on_blank_start(self, now_ns: int, fact: facts.MemberBlank) -> None:
        self._ballots.pop((fact.group, fact.member), None)


class OneLeaderPerBallot(Invariant):
    """NW3: one leader per ballot."""

    id = "NW3"
    name = "replog.one-leader-per-ballot"
    needs = ("nuwa",)
    claim = "at most one member leads under a ballot, and the ballots of leaders grow"

    def __init__(self) -> None:
        super().__init__()
        self._leaders: dict[tuple[str, int], int] = {}

    @on("replog.leader_elected")
    def _on_elected(self, now_ns: int, fact: facts.LeaderElected) -> None:
        self.evaluated += 1
        leader = self._leaders.setdefault((fact.group, fact.ballot), fact.member)
        if leader != fact.member:
            self.violate(now_ns, f"members {leader} and {fact.member} of {fact.group} lead under ballot {fact.ballot}")


class AppliedPrefix(Invariant):
    """NW4: members apply the log in order."""

    id = "NW4"
    name = "replog.in-order-apply"
    needs = ("nuwa",)
    claim = "a member applies every slot in order, and none twice in one incarnation"

    def __init__(self) -> None:
        super().__init__()
        self._last: dict[Member, int] = {}

    @on("replog.applied")
    def _on_applied(self, now_ns: int, fact: facts.Applied) -> None:
        self.evaluated += 1
        member = (fact.group, fact.member)
        last = self._last.get(member)
        if last is not None and fact.slot != last + 1:
            self.violate(now_ns, f"member {fact.member} of {fact.group} applied slot {fact.slot} after {last}")
        self._last[member] = fact.slot

    @on("replog.member_recovered")
    def _on_recovered(self, now_ns: int, fact: facts.MemberRecovered) -> None:
        self._last[fact.group, fact.member] = fact.index

    @on("replog.member_blank")
    def _on_blank_start(self, now_ns: int, fact: facts.MemberBlank) -> None:
        self._last[fact.group, fact.member] = 0

    @on("replog.snapshot_saved")
    def _on_snapshot_saved(self, now_ns: int, fact: facts.SnapshotSaved) -> None:
        member = (fact.group, fact.member)
        if fact.installed and fact.index > self._last.get(member, 0):
            self._last[member] = fact.index


class AcknowledgedIsDurable(KnowsMembers):
    """NW5: a write is durable on the disks of a phase 2 quorum when it is acknowledged.

    A disk counts if it stored the write, even if the disk was lost before the reply.
    """

    id = "NW5"
    name = "replog.acknowledged-writes-durable"
    needs = ("nuwa",)
    claim = "an acknowledged write is on the disks of a quorum when the client gets its answer, and stays chosen"

    def __init__(self) -> None:
        super().__init__()
        self._holders: dict[Slot, dict[int, None]] = {}

    @on("replog.accepted", "replog.learned", "replog.read_again")
    def _on_entry_durable(
        self, now_ns: int, fact: facts.AcceptanceDurable | facts.LearnedDurable | facts.ReadAgain
    ) -> None:
        self._holders.setdefault((fact.group, fact.slot), {})[fact.member] = None

    @on("replog.snapshot_saved")
    def _on_snapshot_saved(self, now_ns: int, fact: facts.SnapshotSaved) -> None:
        # A member with the snapshot holds all slots that the snapshot covers.
        for (group, slot), holders in self._holders.items():
            if group == fact.group and slot <= fact.index:
                holders[fact.member] = None

    @on("nuwa.operation")
    def _on_answered(self, now_ns: int, fact: _Operation) -> None:
        if fact.error or fact.op not in ("create", "put", "delete", "multi"):
            return
        self.evaluated += 1
        members = self.get_members("nuwa", fact.zxid)
        holders = members.intersection(self._holders.get(("nuwa", fact.zxid), ()))
        if not self.is_quorum("nuwa", members, holders, phase=2):
            text = (
                f"{fact.op} {fact.path} of {fact.owner} is slot {fact.zxid}, durable at {len(holders)} of {len(members)}"
            )
            self.violate(now_ns, text)


class MembersChangeByOne(KnowsMembers):
    """NW14: each membership change adds or removes exactly one member."""

    id = "NW14"
    name = "replog.single-member-changes"
    needs = ("members",)
    claim = "consecutive memberships differ by one member, so that their majorities overlap"
    remedy = "add nuwa.commands, or let disks be lost (check.budget.disk_loss_probability)"

    @on("replog.members_changed")
    def _on_members_changed(self, now_ns: int, fact: protocols.MembersChanged) -> None:
        super()._on_members_changed(now_ns, fact)
        self.evaluated += 1
        members, known = parse_members(fact), self.memberships[fact.group][fact.slot]
        if known != members:
            self.violate(
                now_ns, f"the members at slot {fact.slot} of {fact.group} are {sorted(known)} and {fact.members}"
            )
        before = self.get_members(fact.group, fact.slot)
        if len(before ^ members) != 1:
            self.violate(now_ns, f"{fact.group}: {sorted(before)} became {sorted(members)} at slot {fact.slot}")


#: A ballot: group, number, proposer.
Ballot = tuple[str, int, int]


class PromisedBeforeUsed(KnowsMembers):
    """NW2b: phase 1 of Paxos ends before phase 2 starts (Lamport, "Paxos made simple", 2001).

    A non-durable promise breaks agreement only if the member dies at that moment and two leaders then compete. This
    invariant therefore checks the disk contents, which show at once that a ballot was used too early.
    """

    id = "NW2b"
    name = "replog.promise-before-use"
    needs = ("nuwa",)
    claim = "a ballot is durably promised by its proposer before it is sent to others, and by a quorum before use"

    def __init__(self) -> None:
        super().__init__()
        self._promised: dict[Ballot, dict[int, None]] = {}
        self._settled: dict[Ballot, None] = {}

    @on("replog.promised")
    def _is_promised(self, now_ns: int, fact: facts.PromiseDurable) -> None:
        if not fact.number:
            # This is no ballot.
            return
        self.evaluated += 1
        ballot = (fact.group, fact.number, fact.proposer)
        if ballot not in self._promised and fact.member != fact.proposer and not self._founds(ballot):
            self.violate(now_ns, f"member {fact.member} promised {ballot}, which its proposer has not promised itself")
        self._promised.setdefault(ballot, {})[fact.member] = None

    @on("replog.accepted")
    def _is_used(self, now_ns: int, fact: facts.AcceptanceDurable) -> None:
        ballot = (fact.group, fact.number, fact.proposer)
        if ballot in self._settled:
            return
        self.evaluated += 1
        promised = self._promised.get(ballot, {})
        # The proposer may know any of the memberships as the latest.
        is_won = any(
            self.is_quorum(fact.group, members, promised, phase=1) for members in self.memberships[fact.group].values()
        )
        if not is_won and not self._founds(ballot):
            self.violate(
                now_ns,
                f"member {fact.member} accepted {fact.slot} under {ballot}, durably promised by {list(promised)} only",
            )
        self._settled[ballot] = None

    @staticmethod
    def _founds(ballot: Ballot) -> bool:
        """Return whether this is the first leader's ballot, which all members promise before the run starts."""
        return ballot[1] == 1


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of all replicated logs."""
    return [
        Agreement(),
        PromisesAreKept(),
        LogsSurviveRestarts(),
        NothingBelowAPromise(),
        PromisedBeforeUsed(),
        OneLeaderPerBallot(),
        AppliedPrefix(),
        AcknowledgedIsDurable(),
        MembersChangeByOne(),
    ]
