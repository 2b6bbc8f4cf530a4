"""Base class of liveness ("eventually") invariants, and a health tracker for the healed machines.

At each periodic inspection, an invariant lists its pending conditions. A condition is violated if it was pending at every
inspection for the whole time bound, so a restarting process or a moving partition raises no false alarm. Long-running
work includes its progress in the condition's key, so each step starts a new condition.
"""

from abc import ABC, abstractmethod
from collections.abc import Hashable, Iterator
from typing import ClassVar, NamedTuple

from feitian_sim.checking import protocols
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.liveness import Recoverable
from feitian_sim.checking.pinned_members import PinnedMembers
from feitian_sim.kernel.names import split_names


class Open(NamedTuple):
    """A pending liveness condition. ``grace_ns`` extends the time bound to allow for protocol timers."""

    key: Hashable
    text: str
    grace_ns: int = 0


class Core(Invariant):
    """Tracks the core (the machines healed for the liveness phase) and each role's last inspected status.

    Other invariants use this state.
    """

    id = "core"
    name = "check.core-healthy"
    needs = ("nuwa", "dayu")
    is_built_on = True
    claim = "the core is healthy while quorums of each replicated log run in it"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__()
        assert config.liveness is not None
        self.machines = dict.fromkeys(config.liveness.core)
        self.healed_ns = config.liveness.after
        self.bound_ns = config.converge
        self.replicas = config.budget.replicas
        self.roles: dict[str, protocols.RoleStatus] = {}
        self._recoverable = recoverable
        self.has_quorums = recoverable.has_quorums
        #: The files with a chunk that a fault has damaged, and of which no disk of the core holds a good replica.
        self.unreadable: list[str] = []
        self.pinned = PinnedMembers(self.machines)

    @on("rds.member_pinned")
    def _on_member_pinned(self, now_ns: int, fact: protocols.MemberPinned) -> None:
        self.pinned.members[fact.member] = fact

    @on("rds.primary_ready")
    def _on_primary_ready(self, now_ns: int, fact: protocols.PrimaryReady) -> None:
        self.pinned.not_in_sync.pop(fact.database, None)

    @on("rds.takeover_rejected")
    def _on_takeover_rejected(self, now_ns: int, fact: protocols.TakeoverRejected) -> None:
        self.pinned.not_in_sync.setdefault(fact.database, set()).add(fact.member)

    @on("hardware.disk_failed")
    def _on_disk_failed(self, now_ns: int, fact: protocols.DiskFailed | protocols.DiskDamaged) -> None:
        self.pinned.lost_disks.add(fact.disk.rpartition("/")[0])

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: protocols.DiskDamaged) -> None:
        if fact.damage == "wiped":
            self._on_disk_failed(now_ns, fact)

    @on("pangu.damage_surveyed")
    def _on_damage_surveyed(self, now_ns: int, fact: protocols.DamageSurveyed) -> None:
        chunks = (line.partition(":") for line in fact.chunks.splitlines())
        self.unreadable = [path for holders, _, path in chunks if not self.select_healed(holders)]

    def at_end(self, now_ns: int) -> None:
        """Count a run in which liveness was not required. Run-wide by design: every system needs these logs."""
        self.excuse("no-majority", not self.is_healthy)

    @on("runtime.role_status")
    def _on_role_status(self, now_ns: int, fact: protocols.RoleStatus) -> None:
        self.evaluated += 1
        self.roles[fact.role] = fact
        if fact.is_quorum:
            self._recoverable.note_core(fact, self.select_healed(fact.installed))

    def select_healed(self, machines: str) -> list[str]:
        """Return the names in the space-separated ``machines`` that are in the healed machine set (the core)."""
        return [machine for machine in split_names(machines) if machine in self.machines]

    def list_running(self, role: str) -> list[str]:
        """Return the healed machines (the core) on which ``role`` is running."""
        return self.select_healed(self.roles[role].running) if role in self.roles else []

    def can_lead(self, *roles: str) -> bool:
        """Whether every given role runs on a healed machine; roles that are not deployed are ignored."""
        return all(self.list_running(role) for role in roles if role in self.roles)

    def has_racks(self, count: int) -> bool:
        """Whether the healed machines that run chunk servers span at least ``count`` racks."""
        return len({machine.partition("/")[0] for machine in self.list_running("pangu.chunkserver")}) >= count

    @property
    def is_healthy(self) -> bool:
        """Whether each replicated log has quorums running on healed machines, with their disks intact."""
        quorums = [role for role in self.roles.values() if role.is_quorum]
        have_quorums = all(self.has_quorums(role, self.list_running(role.role)) for role in quorums)
        return have_quorums and not self._recoverable.explain_rejection()


class EventualInvariant(Invariant, ABC):
    """Base class of liveness invariants: each pending condition must be met within the time bound."""

    when: ClassVar[When] = "liveness"

    def __init__(self, core: Core) -> None:
        super().__init__()
        self.core = core
        self._since_ns: dict[Hashable, int] = {}
        self._is_settled = False

    @abstractmethod
    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the conditions that are still pending, and add the number of items checked to ``evaluated``."""

    def on_overdue(self, now_ns: int, promise: Open, text: str) -> None:
        """Report a condition that has been pending for too long."""
        self.violate(now_ns, text)

    @on("run.inspected")
    def _on_inspected(self, now_ns: int, fact: protocols.Inspected) -> None:
        before, self._since_ns, self._is_settled = self._since_ns, {}, True
        for promise in self.open(now_ns) if self.core.is_healthy else ():
            since_ns = self._since_ns[promise.key] = before.get(promise.key, now_ns)
            due_ns = since_ns + self.core.bound_ns + promise.grace_ns
            self._is_settled &= due_ns > fact.end_ns
            if due_ns <= now_ns:
                self.on_overdue(
                    now_ns, promise, f"{promise.text}, for {(now_ns - since_ns) / 1e9:.1f} s in a healthy core"
                )

    def settled(self, now_ns: int) -> bool:
        """Whether, at the last inspection, no pending condition could become overdue before the scenario ends."""
        return self._is_settled
