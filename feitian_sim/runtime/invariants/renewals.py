"""Liveness invariants for the renewal of capabilities, keys, leases and sessions."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, ClassVar, Protocol

from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.kernel import Fact
from feitian_sim.kernel.names import strip_incarnation

if TYPE_CHECKING:
    from feitian_sim.nuwa import facts as nuwa_facts
    from feitian_sim.runtime import status_facts

_AUTHORITY = "zhongkui.authority"
#: The deadline of the authority's key and revocation updates, and its first retry backoff.
_UPDATES_NS = 3_000_000_000


class _Revoked(Protocol):
    """The fields of the ``zhongkui.revoked`` fact that are read here."""

    subject: str


class _Issued(Protocol):
    """The fields of the ``zhongkui.issued`` fact that are read here."""

    subject: str


class _RenewalDue(Protocol):
    """The fields of the ``zhongkui.renewal_due`` fact that are read here."""

    machine: str
    subject: str
    expires_ns: int
    retry_ns: int


class _KeyUpdatesReceived(Protocol):
    """The fields of the ``zhongkui.key_updates_received`` fact that are read here."""

    machine: str
    version: int


class _PartitionUnloaded(Protocol):
    """The fields of the ``fuxi.partition_unloaded`` fact that are read here."""

    app: str
    worker: int
    machine: str
    reason: str


class _MachineLost(Protocol):
    """The fields of the ``fuxi.machine_lost`` fact that are read here."""

    machine: str


class _ServerDead(Protocol):
    """The fields of the ``pangu.server_dead`` fact that are read here."""

    server: str


class CapabilitiesAreRenewed(EventualInvariant):
    """ZG8: capabilities that are due for renewal are eventually renewed, unless their holder was revoked."""

    id = "ZG8"
    name = "zhongkui.capabilities-renewed"
    needs = ("nuwa",)
    exercised_by = ("renewals",)
    claim = "with a healthy core, each process whose capabilities are due for renewal gets new ones, unless it is barred"
    remedy = "capabilities must be renewed within the run: make zhongkui.renew_before nearly as long as the lifetime"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._due: list[_RenewalDue] = []
        self._due_at_ns = 0
        self._revoked: dict[str, None] = {}

    @on("zhongkui.revoked")
    def _on_revoked(self, now_ns: int, fact: _Revoked) -> None:
        self._revoked[fact.subject] = None

    @on("zhongkui.issued")
    def _on_issued(self, now_ns: int, fact: _Issued) -> None:
        self.evaluated += 1
        self._revoked.pop(fact.subject, None)

    @on("zhongkui.renewal_due")
    def _on_renewal_due(self, now_ns: int, fact: _RenewalDue) -> None:
        if now_ns != self._due_at_ns:
            self._due, self._due_at_ns = [], now_ns
        self._due.append(fact)

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the capability renewals that are due but not done, on machines in the checker's healthy set."""
        for due in self._due if now_ns == self._due_at_ns and self.core.list_running(_AUTHORITY) else ():
            if due.machine in self.core.machines and due.subject not in self._revoked:
                text = f"{due.subject} on {due.machine} has not renewed what expires at {due.expires_ns / 1e9:.1f} s"
                yield Open((due.machine, due.subject, due.expires_ns), text, due.retry_ns)


class KeyUpdatesArrive(EventualInvariant):
    """ZG9: every machine eventually learns of each key rotation and revocation."""

    id = "ZG9"
    name = "zhongkui.key-updates-propagate"
    needs = ("nuwa",)
    exercised_by = ("key-rotation",)
    claim = "with a healthy core, each machine learns of every change of keys and every revocation"
    remedy = "a key must change within the run: add a load of kind key-rotation"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        # When each version was made, from version 1 on; and the version that each machine knows.
        self._made_ns: list[int] = []
        self._known: dict[str, int] = {}

    @on("zhongkui.key_rotated", "zhongkui.revoked")
    def _on_rotation_or_revocation(self, now_ns: int, fact: Fact) -> None:
        self._made_ns.append(now_ns)

    @on("zhongkui.key_updates_received")
    def _on_key_updates_received(self, now_ns: int, fact: _KeyUpdatesReceived) -> None:
        self.evaluated += 1
        self._known[fact.machine] = fact.version

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the healthy machines that have not received the latest key or revocation update."""
        for machine in (
            self.core.list_running("zhongkui.agent") if self._made_ns and self.core.list_running(_AUTHORITY) else ()
        ):
            known = self._known.get(machine, 0)
            if known < len(self._made_ns):
                # The authority doubles its backoff, so the next pause is about as long as all earlier ones together.
                grace_ns = max(0, self.core.healed_ns - self._made_ns[-1]) + _UPDATES_NS
                yield Open((machine, known), f"{machine} knows version {known} of {len(self._made_ns)}", grace_ns)


class LeasesAreRenewed(Invariant):
    """RN1: leases, sessions and registrations of live processes do not expire once the system is healthy.

    A missed renewal may otherwise go unnoticed, because the process simply reacquires whatever expired.
    """

    id = "RN1"
    name = "runtime.leases-renewed"
    needs = ("nuwa",)
    exercised_by = ("pangu", "fuxi")
    claim = "in a core that has been healthy for the bound, no lease, session or registration of a live process expires"
    remedy = "the run must last check.converge longer than its last fault or upgrade"
    when: ClassVar[When] = "liveness"

    def __init__(self, core: Core) -> None:
        super().__init__()
        self._core = core
        # Time of the last disturbance: a fault, an upgrade, a missing leader, or a leader outside the core.
        self._fault_free_ns = core.healed_ns

    @on("faults.started", "faults.ended", "dayu.process_stopped", "hardware.machine_switched_off")
    def _on_disturbance(self, now_ns: int, fact: Fact) -> None:
        self._fault_free_ns = max(self._fault_free_ns, now_ns)

    @on("run.inspected")
    def _on_inspected(self, now_ns: int, fact: status_facts.Inspected) -> None:
        core = self._core
        if not core.is_healthy or any(
            status.leader and status.leader not in core.machines for status in core.roles.values()
        ):
            self._fault_free_ns = now_ns
        self.evaluated += now_ns >= self._fault_free_ns + core.bound_ns

    @on("fuxi.partition_unloaded")
    def _on_partition_unloaded(self, now_ns: int, fact: _PartitionUnloaded) -> None:
        if fact.reason == "lease" and fact.machine in self._core.machines:
            self._evaluate_expiry(now_ns, f"the lease of worker {fact.worker} of {fact.app} on {fact.machine}")

    @on("fuxi.machine_lost")
    def _on_machine_lost(self, now_ns: int, fact: _MachineLost) -> None:
        if fact.machine in self._core.list_running("fuxi.tubo"):
            self._evaluate_expiry(now_ns, f"the registration of the Tubo on {fact.machine}")

    @on("pangu.server_dead")
    def _on_server_dead(self, now_ns: int, fact: _ServerDead) -> None:
        if fact.server in self._core.list_running("pangu.chunkserver"):
            self._evaluate_expiry(now_ns, f"the registration of the chunk server on {fact.server}")

    @on("nuwa.session_lost")
    def _on_session_lost(self, now_ns: int, fact: nuwa_facts.SessionLost) -> None:
        if fact.reason == "expired" and strip_incarnation(fact.owner).rpartition("@")[2] in self._core.machines:
            self._evaluate_expiry(now_ns, f"the session of {fact.owner}")

    def _evaluate_expiry(self, now_ns: int, what: str) -> None:
        if now_ns >= self._fault_free_ns + self._core.bound_ns:
            self.violate(
                now_ns, f"{what} expired, {(now_ns - self._fault_free_ns) / 1e9:.1f} s after the last disturbance"
            )

    def settled(self, now_ns: int) -> bool:
        """Always return True: this invariant applies only to runs that continue to their end."""
        return True
