"""Black-box invariants of Zhongkui's authorization, checked by attacks and by the outcome of each message.

Each single verdict is compared with a reference model in :mod:`.capabilities`.
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from feitian_sim.checking.invariant import Invariant, on

if TYPE_CHECKING:
    from feitian_sim.authority import facts
    from feitian_sim.kuafu import facts as kuafu_facts
    from feitian_sim.nuwa import facts as nuwa_facts

#: Nuwa's file with the keys of the authority.
_KEPT_AT = "/zhongkui/state"
_OF_THE_KEY = ("key-unknown", "key-rotated-out")


class _AttackAttempt(Protocol):
    """The fields of the fact ``zhongkui.attempt``, which a higher layer defines."""

    load: str
    attempt: str
    target: str
    rejected: str


class NothingWithoutRight(Invariant):
    """ZG1: every kind of server rejects every kind of invalid capability that an attacker presents.

    Each capability is altered in one field, is forged, or belongs to another subject, cell or scope. The attacker knows
    why it is invalid; the server does not. Expired and revoked capabilities are left to ZG6, because a server may accept
    them while its clock is wrong or until it receives the revocation.
    """

    id = "ZG1"
    name = "zhongkui.no-unauthorized-operations"
    needs = ("attack",)
    claim = "no operation is executed without a valid capability for it"

    @on("zhongkui.attempt")
    def _on_attack_attempt(self, now_ns: int, fact: _AttackAttempt) -> None:
        if fact.attempt in ("widened", "expired", "revoked"):
            return
        self.evaluated += 1
        if not fact.rejected:
            self.violate(now_ns, f"{fact.load} was let through at {fact.target} with a capability that is {fact.attempt}")


class NarrowedOnly(Invariant):
    """ZG2: servers reject a derived capability that grants more than the attacker's own capability."""

    id = "ZG2"
    name = "zhongkui.no-privilege-escalation"
    needs = ("attack",)
    claim = "a derived capability permits no more than the capability that it is derived from"
    remedy = "let the attack load make the attempt `widened`"

    @on("zhongkui.attempt")
    def _on_attack_attempt(self, now_ns: int, fact: _AttackAttempt) -> None:
        if fact.attempt != "widened":
            return
        self.evaluated += 1
        if not fact.rejected:
            self.violate(now_ns, f"{fact.load} was let through at {fact.target} with more than it was given")


class AllCallersAreVerified(Invariant):
    """ZG3: every message is authorized before it is handled, even if a platform module sent it."""

    id = "ZG3"
    name = "zhongkui.every-sender-verified"
    needs = ("attack",)
    claim = "a message reaches its handler only if it was allowed at that machine for its sender, whatever the sender is"

    def __init__(self) -> None:
        super().__init__()
        # By machine and subject: permissions given and not yet used.
        self._allowed: dict[tuple[str, str], int] = {}

    @on("zhongkui.allowed")
    def _on_allowed(self, now_ns: int, fact: facts.Allowed) -> None:
        key = (fact.machine, fact.subject)
        self._allowed[key] = self._allowed.get(key, 0) + 1

    @on("kuafu.request_admitted")
    def _on_request_admitted(self, now_ns: int, fact: kuafu_facts.RequestAdmitted) -> None:
        self.evaluated += 1
        key = (fact.machine, fact.subject)
        left = self._allowed[key] = self._allowed.get(key, 0) - fact.checks
        if left < 0:
            self.violate(
                now_ns, f"{fact.message} of {fact.subject} was handed on at {fact.address} without having been allowed"
            )


class EachVerdictIsRecorded(Invariant):
    """ZG5: every authorization decision is recorded exactly once."""

    id = "ZG5"
    name = "zhongkui.complete-audit-log"
    needs = ("attack",)
    claim = "each allow and each deny is recorded, once"

    def __init__(self) -> None:
        super().__init__()
        self._allows = 0
        self._denials = 0
        # Over the whole run, logins not counted.
        self._records = 0

    @on("kuafu.request_arrived")
    def _on_request_arrived(self, now_ns: int, fact: kuafu_facts.RequestArrived) -> None:
        self._allows = self._denials = 0

    @on("zhongkui.allowed")
    def _on_allowed(self, now_ns: int, fact: facts.Allowed) -> None:
        self._allows += 1
        self._records += 1

    @on("zhongkui.denied")
    def _on_denied(self, now_ns: int, fact: facts.Denied) -> None:
        self._denials += 1
        self._records += fact.permission != "login"

    @on("kuafu.request_checked")
    def _on_request_checked(self, now_ns: int, fact: kuafu_facts.RequestChecked) -> None:
        self.evaluated += 1
        # A denied message may have passed the first of two checks.
        right = self._denials == 1 if fact.rejected else (self._allows, self._denials) == (fact.checks, 0)
        if not right:
            what = "rejected" if fact.rejected else "admitted"
            text = (
                f"a message of {fact.subject} was {what} at {fact.machine} after {fact.checks} checks, and recorded are"
            )
            self.violate(now_ns, f"{text} {self._allows} allows and {self._denials} denials")

    @on("zhongkui.totals")
    def _on_totals(self, now_ns: int, fact: facts.Totals) -> None:
        self.evaluated += 1
        if fact.checked != self._records:
            self.violate(now_ns, f"{fact.checked} checks were made, {self._records} are recorded")


@dataclass(slots=True)
class Key:
    """A proposed signing key: the update version announcing it, whether Nuwa stored it, and its earliest expiry.

    ``successor``: the latest proposed replacement key, and the expiry time that the replacement sets for this key.
    """

    version: int = 0
    kept: bool = False
    good_until_ns: int = 1 << 62
    successor: tuple[Key, int] | None = None

    def has_ended(self, now_ns: int) -> bool:
        """Whether the key has certainly expired. A rotation counts only after Nuwa has stored it."""
        return self.successor is not None and self.successor[0].kept and now_ns > self.successor[1]


class KeyRotationIsTransparent(Invariant):
    """ZG4: signatures stay valid across key rotations and authority failovers.

    Whether a key is stored is determined from Nuwa's files.
    """

    id = "ZG4"
    name = "zhongkui.safe-key-rotation"
    needs = ("key-rotation",)
    claim = "the authority signs only with a key that is stored, and its signatures stay valid for the overlap"

    def __init__(self) -> None:
        super().__init__()
        self._keys: dict[str, Key] = {}
        # Issued capabilities: the key by serial number.
        self._issued: dict[str, str] = {}
        # The latest update version that each machine has received.
        self._received: dict[str, int] = {}

    @on("zhongkui.key_founded")
    def _on_key_bootstrapped(self, now_ns: int, fact: facts.KeyBootstrapped) -> None:
        self._keys[fact.key] = Key(kept=True)

    @on("zhongkui.key_proposed")
    def _on_key_proposed(self, now_ns: int, fact: facts.KeyProposed) -> None:
        key = self._keys.setdefault(fact.key, Key())
        key.version = max(key.version, fact.version)
        before = self._keys[fact.before]
        # If two proposals replace the same key, only the earlier end is certain.
        before.good_until_ns = min(before.good_until_ns, now_ns + fact.overlap_ns)
        before.successor = key, now_ns + fact.overlap_ns

    @on("nuwa.applied")
    def _on_command_applied(self, now_ns: int, fact: nuwa_facts.CommandApplied) -> None:
        if fact.path != _KEPT_AT or fact.error or fact.op != "put":
            return
        for name, key in self._keys.items():
            key.kept = key.kept or name.encode().hex() in fact.value

    @on("zhongkui.issued")
    def _on_issued(self, now_ns: int, fact: facts.Issued) -> None:
        self.evaluated += 1
        self._issued[fact.serial] = fact.key
        key = self._keys.get(fact.key)
        if key is None or not key.kept:
            self.violate(
                now_ns, f"{fact.subject} was given {fact.serial}, signed with {fact.key}, which is stored nowhere"
            )
        elif key.has_ended(now_ns):
            self.violate(
                now_ns, f"{fact.subject} was given {fact.serial}, signed with {fact.key}, which is no longer valid"
            )

    @on("zhongkui.key_updates_received")
    def _on_key_updates_received(self, now_ns: int, fact: facts.KeyUpdatesReceived) -> None:
        self._received[fact.machine] = max(self._received.get(fact.machine, 0), fact.version)

    @on("zhongkui.capability_inspected")
    def _on_capability_inspected(self, now_ns: int, fact: facts.CapabilityInspected) -> None:
        key = self._keys.get(fact.key)
        # A forged capability may name any key. The keys of real ones are known, from the start and since they were
        # issued.
        if key is None or not key.kept or self._issued.get(fact.serial, fact.key) != fact.key:
            return
        self.evaluated += 1
        knows = self._received.get(fact.machine, 0) >= key.version
        if fact.reason in _OF_THE_KEY and knows and fact.clock_ns <= key.good_until_ns:
            text = (
                f"{fact.machine} rejected {fact.serial} of {fact.subject} ({fact.reason}), whose key {fact.key} is valid"
            )
            self.violate(now_ns, text)
