"""Liveness invariants: once a set of machines (the core) is healed, service resumes within a bound.

Machines outside the core stay as they are. If too many members lose their disks, no protocol could recover, and liveness
is not required. That case is determined from the disk losses, independently of the protocol.
"""

from collections.abc import Collection
from typing import ClassVar

from feitian_sim.checking import protocols
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.memberships import KnowsMembers
from feitian_sim.kernel.names import split_names


class Recoverable(KnowsMembers):
    """Tracks disk losses, so that other invariants know whether the Paxos groups can still recover."""

    id = "recoverable"
    name = "check.core-recoverable"
    needs = ("nuwa",)
    is_built_on = True
    claim = "a group can recover while the members that have their disks form quorums"
    when: ClassVar[When] = "liveness"

    def __init__(self) -> None:
        super().__init__()
        # By group: the members that report a lost disk, and their machines.
        self._blank: dict[str, dict[int, str]] = {}
        self._outside: dict[str, str] = {}
        # Machines on which a fault has destroyed a disk, or a record of a replicated log.
        self._harmed: set[str] = set()

    def note_core(self, status: protocols.RoleStatus, in_core: Collection[str]) -> None:
        """Record whether a Paxos group has quorums on the healed machines; replacements may be elsewhere."""
        text = f"{len(in_core)} of {len(split_names(status.installed))} of {status.role} are in the core"
        self._outside[status.role] = "" if self.has_quorums(status, in_core) else text

    def has_quorums(self, status: protocols.RoleStatus, machines: Collection[str]) -> bool:
        """Return whether the servers of a role on ``machines`` are a majority, or quorums that its log has declared."""
        for group, machine_of in self.machines.items() if status.is_quorum else ():
            # A subsystem has at most one log.
            if group.partition(".")[0] == status.role.partition(".")[0]:
                return self._can_recover(group, [member for member in machine_of if machine_of[member] in machines])
        return 2 * len(machines) > len(split_names(status.installed))

    def _can_recover(self, group: str, voters: Collection[int]) -> bool:
        return all(self.is_quorum(group, self.get_members(group), voters, phase=phase) for phase in (1, 2))

    @on("replog.members")
    def _on_group_bootstrapped(self, now_ns: int, fact: protocols.GroupBootstrapped) -> None:
        self.evaluated += 1
        super()._on_group_bootstrapped(now_ns, fact)

    @on("replog.member_blank")
    def _on_member_blank(self, now_ns: int, fact: protocols.MemberBlank) -> None:
        self._blank.setdefault(fact.group, {})[fact.member] = fact.machine

    @on("hardware.disk_failed")
    def _on_disk_failed(self, now_ns: int, fact: protocols.DiskFailed | protocols.DiskDamaged) -> None:
        self._harmed.add(fact.disk.rpartition("/")[0])

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: protocols.DiskDamaged) -> None:
        if fact.damage == "wiped" or fact.what.endswith((".log", ".snapshots")):
            self._on_disk_failed(now_ns, fact)

    def at_end(self, now_ns: int) -> None:
        """Count a run in which liveness was not required. Run-wide by design: every system needs these groups."""
        self.excuse("majority-lost", self.explain_rejection())

    def explain_rejection(self) -> str:
        """Return why some Paxos group cannot recover; empty if all can."""
        for group, blank in self._blank.items():
            members = self.get_members(group)
            # A member's own report that it has lost its disk counts only if a fault has hit its machine.
            intact = [member for member in members if blank.get(member) not in self._harmed]
            if not self._can_recover(group, intact):
                return f"{len(members) - len(intact)} of {len(members)} members of {group} lost their disks"
        return next(filter(None, self._outside.values()), "")

    def settled(self, now_ns: int) -> bool:
        """Return True: this invariant never prevents an early end of the run."""
        return True


class BoundedLiveness(Invariant):
    """Base class of invariants that demand progress within a time bound after the core was healed."""

    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__()
        assert config.liveness is not None
        self._recoverable = recoverable
        self._core = dict.fromkeys(config.liveness.core)
        self._healed_ns = config.liveness.after
        self._bound_ns = config.converge
        #: When the bound has passed.
        self._from_ns = self._healed_ns + self._bound_ns


class AnsweredAgain(BoundedLiveness):
    """Base class that checks that a service's operations succeed again after the faults are healed."""

    #: The service whose histories it checks.
    service: ClassVar[str]
    #: The scenario's section whose ``client`` is the client policy of these operations, if they have one.
    section: ClassVar[str] = ""

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__(config, recoverable)
        #: Whether that policy ends operations before their deadline. Then they may fail, as while a circuit
        #: breaker is open, but one of those that start after the bound must succeed.
        self.clients_give_up = False
        self._failure = ""
        self._succeeded_after_bound = False
        self._open: dict[tuple[str, int], tuple[int, protocols.Invoked]] = {}
        self._is_served = False

    @on("history.invoked")
    def _on_invoked(self, now_ns: int, fact: protocols.Invoked) -> None:
        if fact.service == self.service:
            self._open[fact.client, fact.number] = (now_ns, fact)

    @on("history.returned")
    def _on_returned(self, now_ns: int, fact: protocols.Returned) -> None:
        opened = self._open.pop((fact.client, fact.number), None)
        if opened is None:
            return
        started_ns, requested = opened
        if fact.outcome == "ok":
            # Within the bound an operation may fail; one that succeeds shows that the core works again.
            self.evaluated += started_ns >= self._healed_ns
            self._is_served |= started_ns >= self._healed_ns
            self._succeeded_after_bound |= started_ns >= self._from_ns
            return
        if started_ns < self._from_ns:
            return
        self.evaluated += 1
        if not self._is_excused(requested):
            text = f"{requested.op} {requested.key} of {fact.client}, started in a healthy core, ended as {fact.outcome}"
            self._failure = f"{text}: {fact.result}"
            # Run-wide by design: a circuit breaker or retry budget fails operations on any object.
            if not self.excuse("client-gave-up", self.clients_give_up):
                self.violate(now_ns, self._failure)

    def _is_excused(self, requested: protocols.Invoked) -> bool:
        """Return whether no protocol could serve this operation."""
        return bool(self._recoverable.explain_rejection())

    def settled(self, now_ns: int) -> bool:
        """Whether an operation started after the faults were healed has succeeded, and none is still pending."""
        return self._is_served and not self._open and (self._succeeded_after_bound or not self._failure)

    def at_end(self, now_ns: int) -> None:
        """Report failures without any success after the time bound, and operations pending for longer than it."""
        if self._failure and not self._succeeded_after_bound:
            self.violate(now_ns, f"{self._failure}; no such operation has succeeded")
        for (client, _), (started_ns, requested) in self._open.items():
            since_ns = max(started_ns, self._healed_ns)
            if now_ns - since_ns < self._bound_ns:
                continue
            self.evaluated += 1
            if not self._is_excused(requested):
                waited_s = (now_ns - since_ns) / 1e9
                self.violate(
                    now_ns, f"{requested.op} {requested.key} of {client} has waited {waited_s:.1f} s in a healthy core"
                )
