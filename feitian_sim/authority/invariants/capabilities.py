"""Invariants that compare each authorization verdict with a reference model of Zhongkui's rules.

The model shares no code with the verifier and caches no verdict. Its inputs are the access that a message needs, the
capability, the clock of the receiving machine, and every signature that was really made.

Times are checked against the machine's clock, with the tolerance ``zhongkui.skew``. So a machine whose clock is within
the tolerance accepts a capability during its whole true lifetime, and at most twice the tolerance longer. A larger clock
error shifts both limits by that error; all other rules still apply.
"""

import json
import re
from dataclasses import dataclass
from functools import lru_cache
from itertools import pairwise
from typing import TYPE_CHECKING, Any

from feitian_sim.checking.invariant import Invariant, on

if TYPE_CHECKING:
    from feitian_sim.authority import facts
    from feitian_sim.kuafu import facts as kuafu_facts

#: The only resource that needs no capability.
_RENEWAL = "zhongkui://cell/renewal"
#: Denial reasons that do not concern the capability, or concern its key (ZG4) or its format.
_EVALUATED_ELSEWHERE = ("challenge-not-answered", "key-unknown", "key-rotated-out", "chain-too-long", "malformed")
#: A name that is in no pattern.
_ANY = "\0"


@dataclass(frozen=True, slots=True)
class Link:
    """One link of a capability's delegation chain, parsed from text. Keys are identified by id."""

    cell: str
    serial: str
    subject: str
    subject_key: str
    resources: list[str]
    permissions: list[str]
    not_before_ns: int
    expires_ns: int
    epoch: int
    key: str
    creator: str
    signature: str

    def covers(self, resource: str) -> bool:
        """Whether any of this link's patterns matches ``resource``."""
        return any(_compile_pattern(pattern).fullmatch(resource) for pattern in self.resources)

    def find_excess_over(self, other: Link) -> str:
        """A permission or pattern of this link that is missing from ``other``; empty if there is none."""
        permissions = [permission for permission in self.permissions if permission not in other.permissions]
        patterns = [pattern for pattern in self.resources if not all(map(other.covers, _list_examples(pattern)))]
        return next(iter(permissions + patterns), "")


@lru_cache(maxsize=1024)
def _compile_pattern(pattern: str) -> re.Pattern[str]:
    names = ({"*": "[^/]+", "**": ".*"}.get(name) or re.escape(name) for name in pattern.split("/"))
    return re.compile("/".join(names), re.DOTALL)


def _list_examples(pattern: str) -> list[str]:
    """Return sample resource names that represent all the resources that a wildcard pattern matches."""
    names = [_ANY if name == "*" else name for name in pattern.split("/")]
    ends = ("", _ANY, "/".join(_ANY * 32)) if names[-1] == "**" else (names[-1],)
    return ["/".join((*names[:-1], end)) for end in ends]


class RightsModel:
    """Reference model of authorization: signatures, revocations, keys, and each machine's update version."""

    def __init__(self) -> None:
        #: The fact ``zhongkui.rules``.
        self.rules: Any = None
        #: Ids of the authority's keys.
        self.keys: dict[str, None] = {}
        #: The key that has signed each capability.
        self.signers: dict[str, str] = {}
        #: The latest update version that each machine has received.
        self.received: dict[str, int] = {}
        # Facts ``zhongkui.change`` by what they name: all that were proposed, and those that are certainly in force.
        self._proposed: dict[str, None] = {}
        self._kept: dict[str, list[facts.ChangeProposed]] = {}
        self._chains: dict[str, tuple[list[Link], str]] = {}
        self._scopes: dict[tuple[str, str], str] = {}

    def record_change(self, fact: facts.ChangeProposed) -> None:
        """Record a revocation or key rotation that was proposed or stored."""
        name = fact.subject or fact.serial or fact.key
        self._proposed[name] = None
        if fact.is_kept:
            self._kept.setdefault(name, []).append(fact)

    def may_be_revoked(self, capability: str) -> bool:
        """Whether a revocation was ever proposed for any link in the capability's delegation chain."""
        links = self.parse_chain(capability)[0] if capability else ()
        return any(name in self._proposed for link in links for name in (link.serial, link.subject, "*"))

    def find_objection(self, fact: kuafu_facts.RequestChecked) -> str:
        """The reason why the message of a fact ``kuafu.request_checked`` must be denied; empty if there is none."""
        if fact.needs == f" {_RENEWAL}":
            return ""
        if not fact.capability:
            return "no capability was shown"
        links, flaw = self.parse_chain(fact.capability)
        if flaw:
            return flaw
        if links[-1].subject != fact.subject:
            return f"{links[-1].serial} belongs to {links[-1].subject}"
        scope = self._scopes.get((fact.capability, fact.needs))
        if scope is None:
            scope = self._scopes[fact.capability, fact.needs] = _find_unmet_need(links[-1], fact.needs)
        return scope or self._check_lifetime(links[-1], fact.clock_ns) or self._find_revocation(links, fact)

    def parse_chain(self, capability: str) -> tuple[list[Link], str]:
        """Parse a capability; return its links and any flaw that makes it invalid at all times."""
        known = self._chains.get(capability)
        if known is None:
            lines = capability.split("\n")
            links = [Link(**json.loads(line)) for line in lines]
            known = self._chains[capability] = links, self._find_forgery(lines, links) or _find_widening(links)
        return known

    def _find_forgery(self, lines: list[str], links: list[Link]) -> str:
        for place, link in enumerate(links):
            signer = links[place - 1].subject_key if place else link.key
            if self.signers.get("\n".join(lines[: place + 1])) != signer or link.key not in self.keys:
                return f"{link.serial} was never signed in this form with the key that must sign it"
            if link.cell != self.rules.cell:
                return f"{link.serial} is for the cell {link.cell}"
        return ""

    def _check_lifetime(self, last: Link, clock_ns: int) -> str:
        """Return why the capability is expired or not yet valid; empty if it is within its lifetime.

        Only the last link is checked, because no link outlives its parent.
        """
        skew_ns = self.rules.skew_ns
        if clock_ns > last.expires_ns + skew_ns:
            return f"{last.serial} expired at {last.expires_ns} ns, and the tolerance is {skew_ns} ns"
        if last.not_before_ns and clock_ns < last.not_before_ns - skew_ns:
            return f"{last.serial} starts at {last.not_before_ns} ns, and the tolerance is {skew_ns} ns"
        return ""

    def _find_revocation(self, links: list[Link], fact: kuafu_facts.RequestChecked) -> str:
        """Return why a revocation or key expiry known to the machine voids the capability; empty if none does."""
        kept, received = self._kept, self.received.get(fact.machine, 0)
        for link in links:
            if link.serial in kept and kept[link.serial][0].version <= received:
                return f"the machine was notified that {link.serial} is revoked"
            for subject in (link.subject, "*"):
                if subject in kept and sum(change.version <= received for change in kept[subject]) > link.epoch:
                    return f"the machine knows that the capabilities of {subject} are revoked"
        for change in kept.get(links[0].key, ()):
            if (
                change.version <= received
                and fact.clock_ns > change.requested_ns + self.rules.overlap_ns + self.rules.skew_ns
            ):
                return f"the key {change.key} was replaced at {change.requested_ns} ns, and the overlap is over"
        return ""


def _find_widening(links: list[Link]) -> str:
    for above, link in pairwise(links):
        if "delegate" not in above.permissions:
            return f"{above.serial} may not be passed on"
        if link.expires_ns > above.expires_ns or link.not_before_ns < above.not_before_ns:
            return f"{link.serial} expires later than {above.serial}, from which it is derived"
        if excess := link.find_excess_over(above):
            return f"{link.serial} has {excess}, which {above.serial} above it lacks"
    return ""


def _find_unmet_need(link: Link, needs: str) -> str:
    for line in needs.split("\n"):
        permission, _, resource = line.partition(" ")
        if permission not in link.permissions:
            return f"{link.serial} lacks the permission {permission!r}"
        if not link.covers(resource):
            return f"no pattern of {link.serial} covers {resource}"
    return ""


def _request(now_ns: int, fact: kuafu_facts.RequestChecked) -> str:
    needs = fact.needs.replace("\n", " and ")
    return f"{fact.subject} asked {fact.machine}, whose clock is wrong by {fact.clock_ns - now_ns} ns, to {needs}"


class PermissionsAreJustified(Invariant):
    """ZG6: every allowed message has a valid capability, whoever sent it and even if the check was cached."""

    id = "ZG6"
    name = "zhongkui.no-false-allows"
    needs = ("attack",)
    is_built_on = True
    claim = "a call is let through only with a real, unexpired and unrevoked capability of its caller that covers it"

    def __init__(self) -> None:
        super().__init__()
        self.model = RightsModel()
        # The capabilities that the authority has signed, by subject.
        self._held: dict[str, list[str]] = {}

    @on("zhongkui.rules")
    def _on_rules_set(self, now_ns: int, fact: facts.RulesSet) -> None:
        self.model.rules = fact

    @on("zhongkui.key_founded", "zhongkui.key_proposed")
    def _on_key_proposed(self, now_ns: int, fact: facts.KeyBootstrapped | facts.KeyProposed) -> None:
        self.model.keys[fact.key] = None

    @on("zhongkui.signed")
    def _on_capability_signed(self, now_ns: int, fact: facts.CapabilitySigned) -> None:
        self.model.signers[fact.capability] = fact.signer
        if "\n" not in fact.capability:
            self._held.setdefault(json.loads(fact.capability)["subject"], []).append(fact.capability)

    @on("zhongkui.change")
    def _on_change_proposed(self, now_ns: int, fact: facts.ChangeProposed) -> None:
        self.model.record_change(fact)

    @on("zhongkui.key_updates_received")
    def _on_key_updates_received(self, now_ns: int, fact: facts.KeyUpdatesReceived) -> None:
        self.model.received[fact.machine] = max(fact.version, self.model.received.get(fact.machine, 0))

    @on("zhongkui.issued")
    def _on_issued(self, now_ns: int, fact: facts.Issued) -> None:
        """Check that a renewal grants at most the subject's initial rights, for at most one lifetime."""
        held = self._held.get(fact.subject)
        if not held:
            return
        first, new = (self.model.parse_chain(held[place])[0][0] for place in (0, -1))
        if excess := new.find_excess_over(first):
            self.violate(now_ns, f"a renewal gave {fact.subject} {excess}, which it did not have before")
        if new.expires_ns > now_ns + self.model.rules.lifetime_ns:
            self.violate(now_ns, f"a renewal gave {fact.subject} more than one lifetime: until {new.expires_ns} ns")

    @on("kuafu.request_checked")
    def _on_request_checked(self, now_ns: int, fact: kuafu_facts.RequestChecked) -> None:
        if fact.rejected:
            return
        self.evaluated += 1
        if objection := self.model.find_objection(fact):
            self.violate(now_ns, f"{_request(now_ns, fact)}, and was let through: {objection}")


class RejectionsAreJustified(Invariant):
    """ZG7: checks that every denial is justified.

    For example, a clock tolerance with the wrong sign admits no attacker, but locks out valid callers.
    """

    id = "ZG7"
    name = "zhongkui.no-false-denials"
    needs = ("attack",)
    claim = "no call is denied whose capability is valid and covers it, by the server's clock with its tolerance"
    remedy = "give the attack load `borderline` calls"

    def __init__(self, permissions: PermissionsAreJustified) -> None:
        super().__init__()
        self._model = permissions.model

    @on("kuafu.request_checked")
    def _on_request_checked(self, now_ns: int, fact: kuafu_facts.RequestChecked) -> None:
        if not fact.rejected or fact.rejected in _EVALUATED_ELSEWHERE:
            return
        self.evaluated += 1
        is_revoked = fact.rejected == "revoked" and self._model.may_be_revoked(fact.capability)
        if not self._model.find_objection(fact) and not self.excuse("may-be-revoked", is_revoked):
            self.violate(now_ns, f"{_request(now_ns, fact)}, and was rejected ({fact.rejected}) with a valid capability")
