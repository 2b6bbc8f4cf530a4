"""The authorizer: checks every call at every port. It implements Kuafu's :class:`Guard` with Zhongkui's rules.

Each server machine has its own view of keys and revocations, and a cache of verified capabilities: a miss costs the
verification of each signature of the chain, a hit costs a lookup. The simulator itself verifies a capability once for the
whole simulation and then uses a dictionary lookup; no capability is accepted unverified.

A server compares the validity period of a capability with its own machine's wall clock, which may be wrong. The authority
writes these times in true time: its clock is the reference.
"""

from collections.abc import Callable
from functools import lru_cache, partial
from typing import Any

from feitian_sim.authority.config import ZhongkuiConfig
from feitian_sim.authority.credentials import CELL, CredentialIssuer
from feitian_sim.authority.facts import Allowed, CapabilityInspected, Denied, RulesSet, Totals
from feitian_sim.authority.messages import RENEWAL
from feitian_sim.hardware import MachineClock
from feitian_sim.kernel import Simulation
from feitian_sim.kuafu import Holder, Need, Verdict
from feitian_sim.zhongkui import Capability, Grant, Keyring, Reason, Revocations, answer, answers, verify
from feitian_sim.zhongkui.verify import find_denial_reason

#: Earlier than any clock reading.
_LONG_AGO_NS = -(1 << 62)


class Known:
    """A capability that a machine has verified, with its validity period on that machine's clock."""

    __slots__ = ("from_ns", "permits", "subject", "until_ns")

    def __init__(self, capability: Capability, from_ns: int, until_ns: int) -> None:
        self.from_ns = from_ns
        self.subject = capability.subject
        self.permits = _memoize_permits(capability.grant)
        self.until_ns = until_ns


@lru_cache(maxsize=256)
def _memoize_permits(grant: Grant) -> Callable[[str, str], Reason | None]:
    """Return a memoized permission check (:func:`find_denial_reason`) for one grant, to avoid hashing it on each call."""
    return lru_cache(maxsize=1 << 10)(partial(find_denial_reason, grant))


class MachineTrust:
    """A machine's trust state: the keys and revocations received, and the capabilities verified."""

    __slots__ = ("clock", "keyring", "known", "known_before", "revocations")

    def __init__(self, keyring: Keyring, revocations: Revocations, clock: MachineClock | None) -> None:
        self.clock = clock
        self.keyring = keyring
        self.revocations = revocations
        self.known: dict[Capability, Known] = {}
        #: Subjects whose initial capabilities were verified before time 0.
        self.known_before: dict[str, None] = {}


class Authorizer:
    """Authorizes calls for all servers of a simulation.

    If ``clock_of(machine)`` is not given, all clocks show true time.
    """

    def __init__(
        self,
        sim: Simulation,
        config: ZhongkuiConfig,
        issuer: CredentialIssuer,
        clock_of: Callable[[str], MachineClock] | None = None,
    ) -> None:
        self._sim = sim
        self._config = config
        self._issuer = issuer
        self._keyring = issuer.keyring
        self._clock_of = clock_of
        self.signatures = issuer.signatures
        self._trusts: dict[str, MachineTrust] = {}
        # Valid capabilities, each with the key and revocation versions against which it was last verified: machines with
        # the same versions get the same result.
        self._valid: dict[Capability, tuple[tuple[int, int], Known]] = {}
        self._allowed = Verdict("", config.check_cpu)
        self.checked = 0
        self.denied = 0
        self.verified = 0
        self.logins = 0
        self.cpu_ns = 0
        #: Called with each process that starts to communicate.
        self.on_hold: list[Callable[[Holder], object]] = []
        #: Called when a server of a machine is shown a capability signed with an unknown key.
        self.on_unknown_key: dict[str, Callable[[], object]] = {}
        sim.final_probes.append(self._emit_totals)
        if sim.facts.wants(RulesSet):
            sim.emit(RulesSet(CELL, config.skew, config.lifetime, config.overlap))

    def get_trust(self, machine: str) -> MachineTrust:
        """The trust state of a machine."""
        trust = self._trusts.get(machine)
        if trust is None:
            clock = None if self._clock_of is None else self._clock_of(machine)
            trust = self._trusts[machine] = MachineTrust(self._keyring, Revocations(), clock)
        return trust

    def learn(self, machine: str, keyring: Keyring, revocations: Revocations) -> None:
        """Apply a key and revocation update on a machine, and clear its cache of verified capabilities."""
        trust = self.get_trust(machine)
        if keyring.version < trust.keyring.version or revocations.version < trust.revocations.version:
            return
        if (keyring.version, revocations.version) == (trust.keyring.version, trust.revocations.version):
            return
        trust.keyring, trust.revocations = keyring, revocations
        trust.known.clear()
        trust.known_before.clear()

    @property
    def skew_ns(self) -> int:
        """The tolerated clock skew."""
        return self._config.skew

    # The guard

    def hold(self, holder: Holder) -> None:
        """Notify the ``on_hold`` callbacks that a process has started to use its credential."""
        for reported in self.on_hold:
            reported(holder)

    def mark_verified(self, machine: str, credential: Any) -> None:
        """Mark a credential's initial capabilities as verified by ``machine`` before time 0."""
        self.get_trust(machine).known_before[credential.subject] = None

    def answer_challenge(self, credential: Any, nonce: bytes) -> tuple[bytes, int]:
        """Answer a login challenge; return the proof of key ownership and its CPU cost."""
        self.cpu_ns += self._config.sign_cpu
        return answer(self.signatures, credential.key, credential.subject, nonce), self._config.sign_cpu

    def authenticate(self, subject: str, nonce: bytes, proof: bytes) -> Verdict:
        """Verify that ``proof`` is the subject's answer to the login challenge ``nonce``."""
        self.logins += 1
        self.cpu_ns += self._config.verify_cpu
        right = answers(self.signatures, self._issuer.derive_key_pair(subject).public, subject, nonce, proof)
        if right:
            return Verdict("", self._config.verify_cpu)
        self._deny("-", subject, "login", "-", Reason.NOT_ANSWERED)
        return Verdict(Reason.NOT_ANSWERED.value, self._config.verify_cpu)

    def choose_capability(self, credential: Any, need: Need, message: Any) -> Capability | None:
        """Select the caller's capability to send with ``message``, preferring one that covers ``need``."""
        fitting: Capability | None = credential.find_capability(need, message)
        return fitting

    def check(self, machine: str, subject: str, capability: Any, permission: str, resource: str) -> Verdict:
        """Decide whether a server on ``machine`` allows the call."""
        self.checked += 1
        if not permission:
            return self._check_without_capability(machine, subject, resource)
        trust = self._trusts.get(machine) or self.get_trust(machine)
        known = trust.known.get(capability)
        clock = trust.clock
        now_ns = self._sim.now if clock is None or clock.wall_is_true else clock.wall_ns
        if known is not None and known.subject == subject and known.from_ns <= now_ns <= known.until_ns:
            reason = known.permits(permission, resource)
            if reason is None:
                self.cpu_ns += self._config.check_cpu
                if self._sim.facts.wants(Allowed):
                    self._sim.emit(Allowed(machine, subject, permission, resource))
                return self._allowed
            return self._reject(machine, subject, permission, resource, reason, self._config.check_cpu)
        return self._check_uncached(trust, machine, subject, capability, permission, resource)

    def _check_without_capability(self, machine: str, subject: str, resource: str) -> Verdict:
        """Check a call without a capability: an authenticated process may only request its own capabilities."""
        if resource != RENEWAL:
            return self._reject(machine, subject, "", resource, Reason.NOT_PERMITTED, self._config.check_cpu)
        self.cpu_ns += self._config.check_cpu
        if self._sim.facts.wants(Allowed):
            self._sim.emit(Allowed(machine, subject, "", resource))
        return self._allowed

    def _check_uncached(
        self, trust: MachineTrust, machine: str, subject: str, capability: Any, permission: str, resource: str
    ) -> Verdict:
        config = self._config
        if not isinstance(capability, Capability):
            return self._reject(machine, subject, permission, resource, Reason.NONE_SHOWN, config.check_cpu)
        cpu_ns = config.check_cpu
        is_old = not capability.grant.not_before_ns and capability.subject in trust.known_before
        if capability not in trust.known and not is_old:
            cpu_ns += config.verify_cpu * len(capability.chain)
            self.verified += len(capability.chain)
        now_ns = self._sim.now if trust.clock is None else trust.clock.wall_ns
        updates = trust.keyring.version, trust.revocations.version
        found, known = self._valid.get(capability, (None, None))
        reason = None
        if known is None or found != updates or not known.from_ns <= now_ns <= known.until_ns:
            known = None
            reason = verify(capability, self.signatures, trust.keyring, trust.revocations, CELL, now_ns, config.skew)
        if reason is Reason.KEY_UNKNOWN and machine in self.on_unknown_key:
            self.on_unknown_key[machine]()
        if self._sim.facts.wants(CapabilityInspected):
            root = capability.chain[0]
            checked = (machine, capability.subject, root.serial, root.key_id, now_ns)
            self._sim.emit(CapabilityInspected(*checked, reason.value if reason is not None else ""))
        if reason is None:
            if known is None:
                known = Known(capability, self._from_ns(capability), self._compute_valid_until_ns(trust, capability))
                self._valid[capability] = updates, known
            trust.known[capability] = known
            reason = Reason.OTHER_SUBJECT if subject != capability.subject else None
            reason = reason or known.permits(permission, resource)
        if reason is not None:
            return self._reject(machine, subject, permission, resource, reason, cpu_ns)
        self.cpu_ns += cpu_ns
        if self._sim.facts.wants(Allowed):
            self._sim.emit(Allowed(machine, subject, permission, resource))
        return Verdict("", cpu_ns)

    def _from_ns(self, capability: Capability) -> int:
        """Return the earliest clock time at which a cached verification is valid (a clock can be set back)."""
        starts_ns = max(link.grant.not_before_ns for link in capability.chain)
        return starts_ns - self._config.skew if starts_ns else _LONG_AGO_NS

    def _compute_valid_until_ns(self, trust: MachineTrust, capability: Capability) -> int:
        """End of the period in which a cached verification is valid."""
        ends = [link.grant.expires_ns for link in capability.chain]
        key = trust.keyring.find_key(capability.chain[0].key_id)
        if key is not None:
            ends.append(key.good_until_ns)
        return min(ends) + self._config.skew

    def _reject(self, machine: str, subject: str, permission: str, resource: str, reason: Reason, cpu_ns: int) -> Verdict:
        self.cpu_ns += cpu_ns
        self._deny(machine, subject, permission, resource, reason)
        return Verdict(reason.value, cpu_ns)

    def _deny(self, machine: str, subject: str, permission: str, resource: str, reason: Reason) -> None:
        self.denied += 1
        self._sim.emit(Denied(machine, subject, permission, resource, reason.value))

    def _emit_totals(self) -> None:
        self._sim.emit(Totals(self.checked, self.denied, self.verified, self.logins, self.cpu_ns))
