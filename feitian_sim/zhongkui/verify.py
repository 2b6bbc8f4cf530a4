"""Verification: whether a capability is valid and permits a request, with a reason for each rejection.

Every link of the delegation chain must be signed by the right key over all its fields, be valid at this time, belong to
this cluster, not be revoked, and permit no more than its parent. To tolerate clock error, the validity period is extended
by ``skew_ns`` at both ends. A start time of 0 means that the capability was issued long before the run, so it is never
rejected as not yet valid.
"""

from enum import StrEnum
from functools import lru_cache

from feitian_sim.zhongkui.capability import Capability, Grant
from feitian_sim.zhongkui.keyring import Keyring
from feitian_sim.zhongkui.keys import Signatures
from feitian_sim.zhongkui.resources import BadPattern, Pattern
from feitian_sim.zhongkui.revocation import Revocations

#: Maximum number of links in a chain: no use needs more, and each link costs the verifier time.
LONGEST_CHAIN = 8


class Reason(StrEnum):
    """Reason for a rejection."""

    NONE_SHOWN = "no-capability"
    MALFORMED = "malformed"
    OTHER_CELL = "other-cell"
    KEY_UNKNOWN = "key-unknown"
    KEY_OUT = "key-rotated-out"
    FORGED = "forged"
    NOT_YET = "not-yet-valid"
    EXPIRED = "expired"
    REVOKED = "revoked"
    WIDENED = "widened"
    TOO_LONG = "chain-too-long"
    OTHER_SUBJECT = "other-subject"
    NOT_PERMITTED = "permission-missing"
    OUTSIDE = "resource-outside"
    NOT_ANSWERED = "challenge-not-answered"


def verify(
    capability: Capability,
    signatures: Signatures,
    keyring: Keyring,
    revocations: Revocations,
    cell: str,
    now_ns: int,
    skew_ns: int,
) -> Reason | None:
    """Reason why the capability is invalid now; None if it is valid."""
    chain = capability.chain
    if len(chain) > LONGEST_CHAIN:
        return Reason.TOO_LONG
    root = chain[0]
    key = keyring.find_key(root.key_id)
    if key is None:
        return Reason.KEY_UNKNOWN
    flaw = _find_flaw(capability, chain, key.public, signatures)
    if flaw is not None:
        return flaw
    for link in chain:
        reason = Reason.OTHER_CELL if link.cell != cell else _check_validity(link, revocations, now_ns, skew_ns)
        if reason is not None:
            return reason
    if now_ns > key.good_until_ns + skew_ns:
        return Reason.KEY_OUT
    return None


def _find_flaw(
    capability: Capability, chain: tuple[Capability, ...], root_key: bytes, signatures: Signatures
) -> Reason | None:
    """Return why a chain is malformed, forged or wider than its parent, or None if it is sound.

    The result does not depend on the time or the verifier, and is cached for the simulation.
    """
    known = signatures.flaws.get(capability)
    if known is not None:
        flaw: Reason | None = known[0]
        return flaw
    found: Reason | None = None
    public = root_key
    for position, link in enumerate(chain):
        found = (
            _check_form(link)
            or _check_signature(link, public, signatures)
            or (_check_narrowing(link, chain[position - 1]) if position else None)
        )
        if found is not None:
            break
        public = link.subject_key
    signatures.flaws[capability] = (found,)
    return found


def _check_form(link: Capability) -> Reason | None:
    return None if _is_normal(link.grant) else Reason.MALFORMED


@lru_cache(maxsize=1024)
def _is_normal(grant: Grant) -> bool:
    try:
        grant.check()
    except BadPattern, ValueError:
        return False
    return Grant.of(grant.resources, grant.permissions, grant.not_before_ns, grant.expires_ns) == grant


def _check_signature(link: Capability, public: bytes, signatures: Signatures) -> Reason | None:
    return None if signatures.are_right(public, link.body, link.signature) else Reason.FORGED


def _check_narrowing(link: Capability, above: Capability) -> Reason | None:
    """Return ``Reason.WIDENED`` if ``link`` permits anything that its parent does not, otherwise None."""
    mine, theirs = link.grant, above.grant
    patterns = [Pattern.parse(resource) for resource in theirs.resources]
    narrower = (
        "delegate" in theirs.permissions
        and set(mine.permissions) <= set(theirs.permissions)
        and mine.expires_ns <= theirs.expires_ns
        and mine.not_before_ns >= theirs.not_before_ns
        and all(
            any(Pattern.parse(resource_pattern).is_within(pattern) for pattern in patterns)
            for resource_pattern in mine.resources
        )
        and (link.epoch, link.key_id, link.creator) == (above.epoch, above.key_id, above.creator)
    )
    return None if narrower else Reason.WIDENED


def _check_validity(link: Capability, revocations: Revocations, now_ns: int, skew_ns: int) -> Reason | None:
    if link.epoch < revocations.get_min_epoch(link.subject) or link.serial in revocations.serials:
        return Reason.REVOKED
    if link.grant.not_before_ns and now_ns + skew_ns < link.grant.not_before_ns:
        return Reason.NOT_YET
    if now_ns > link.grant.expires_ns + skew_ns:
        return Reason.EXPIRED
    return None


@lru_cache(maxsize=1024)
def _parse_pattern(pattern: str) -> Pattern:
    return Pattern.parse(pattern)


# A cell has a handful of grants, and its servers check the same resources repeatedly.
@lru_cache(maxsize=1 << 14)
def find_denial_reason(grant: Grant, permission: str, resource: str) -> Reason | None:
    """Return the reason why a grant denies ``permission`` on ``resource``, or None if it permits it."""
    if permission not in grant.permissions:
        return Reason.NOT_PERMITTED
    if any(_parse_pattern(pattern).covers(resource) for pattern in grant.resources):
        return None
    return Reason.OUTSIDE
