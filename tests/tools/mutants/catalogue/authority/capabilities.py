"""Bugs in the verification of capabilities: times and clocks, caches, scopes, delegation, revocation."""

from functools import partial
from importlib import import_module
from typing import Any

from feitian_sim.authority import authorizer
from feitian_sim.authority.authorizer import Authorizer
from feitian_sim.authority.credentials import CredentialIssuer
from feitian_sim.kuafu import Need
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.pangu.master.server import REQUESTS
from feitian_sim.pangu.messages.master import DeleteFile
from feitian_sim.zhongkui.capability import Capability, Grant
from feitian_sim.zhongkui.resources import Pattern
from feitian_sim.zhongkui.revocation import Revocations
from feitian_sim.zhongkui.verify import Reason, find_denial_reason, verify
from tests.tools.mutants.edits import Plant, edit, together
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_ATTACKS, _RIGHTS, _PLATFORM = (f"scenarios/check/{name}.yaml" for name in ("attacks", "rights", "platform"))
# The package names its function like the module.
_verify = import_module("feitian_sim.zhongkui.verify")
_EXPIRY = "link.grant.expires_ns + skew_ns"
_LET_IN = ("ZG6", "ZG1")
_WIDENED = ("ZG6", "ZG2")


def _uncached(plant: Plant) -> Plant:
    """A bug of scopes. Their results are cached across runs, and no wrong one may stay there."""

    def bypass(patch: Patch, hit: Hit) -> None:
        patch.setattr(
            authorizer, "_memoize_permits", lambda grant: partial(_verify.find_denial_reason.__wrapped__, grant)
        )

    return together(bypass, plant)


def _implies(held: str, implied: str) -> Plant:
    test = "permission not in grant.permissions"
    return _uncached(
        edit(
            _verify.find_denial_reason,
            test,
            f"{test} and (permission != {implied!r} or {held!r} not in grant.permissions)",
        )
    )


def _deleting_needs_write(patch: Patch, hit: Hit) -> None:
    def path(message: DeleteFile) -> str:
        hit()
        return f"pangu://cell{message.path}"

    patch.setitem(REQUESTS, DeleteFile, Need("write", path))


_PREFIX = _uncached(
    edit(
        Pattern.covers,
        "    scheme, _, rest =",
        "    if resource.startswith(str(self).removesuffix('/**')) and self.below:\n        return True\n    scheme, _, "
        "rest =",
    )
)
_TRUE_TIME = edit(Authorizer.check, "else clock.wall_ns", "else self._sim.now")


def _prefix_of_the_text(patch: Patch, hit: Hit) -> None:
    def by_prefix(grant: Grant, permission: str, resource: str) -> Reason | None:
        reason = find_denial_reason(grant, permission, resource)
        prefixes = tuple(pattern.removesuffix("/**") for pattern in grant.resources)
        if reason is Reason.OUTSIDE and resource.startswith(prefixes):
            hit()
            return None
        return reason

    patch.setattr(authorizer, "_memoize_permits", lambda grant: partial(by_prefix, grant))


def _revocation_does_not_cascade(patch: Patch, hit: Hit) -> None:
    def last_link(capability: Capability, signatures: Any, keyring: Any, revoked: Revocations, *more: Any) -> Any:
        above = [link.serial for link in capability.chain[:-1] if link.serial in revoked.serials]
        if above:
            hit()
            serials = {serial: None for serial in revoked.serials if serial not in above}
            revoked = Revocations(revoked.epochs, serials, revoked.version)
        return verify(capability, signatures, keyring, revoked, *more)

    patch.setattr(authorizer, "verify", last_link)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-330", "a cached verdict never expires", "CWE-613", ("ZG6",), edit(Authorizer.check, " <= known.until_ns", ""), _ATTACKS),
    _m("OWN-331", "the tolerance for clocks is subtracted from the expiry", "generic", ("ZG7",), edit(_verify._check_validity, _EXPIRY, "link.grant.expires_ns - skew_ns"), _ATTACKS),
    _m("OWN-332", "the cache adds the tolerance for clocks twice", "generic", ("ZG6",), edit(Authorizer._compute_valid_until_ns, "+ self._config.skew", "+ 2 * self._config.skew"), _ATTACKS),
    _m("OWN-333", "a capability is accepted before it begins", "RFC 7519, sec. 4.1.5", ("ZG6",), edit(_verify._check_validity, "return Reason.NOT_YET", "pass"), _ATTACKS),
    _m("OWN-334", "the cache keeps a derived capability as long as its root", "generic", ("ZG6",), edit(Authorizer._compute_valid_until_ns, "in capability.chain]", "in capability.chain[:1]]"), _ATTACKS),
    _m("OWN-335", "the cache does not read the machine's clock", "found here", ("ZG6",), _TRUE_TIME, _ATTACKS),
    _m("OWN-336", "news of a revocation leaves the cache as it is", "CWE-613", ("ZG6",), edit(Authorizer.learn, "trust.known.clear()", "pass"), _ATTACKS),
    _m("OWN-337", "a revocation of a subject spares what it has passed on", "generic", ("ZG6",), edit(_verify._check_validity, "link.epoch < revocations", "link.above is not None and link.epoch < revocations"), _ATTACKS),
    _m("OWN-338", "the permission to read implies that to list", "generic", _LET_IN, _implies("read", "list"), _PLATFORM),
    _m("OWN-339", "the permission to write implies that to administer", "generic", _LET_IN, _implies("write", "admin"), _ATTACKS),
    _m("OWN-340", "a directory covers every path that begins with its name", "CWE-22", _LET_IN, _PREFIX, _ATTACKS),
    _m("OWN-341", "a derived capability may outlive the one above", "generic", ("ZG2", "ZG6"), edit(_verify._check_narrowing, "and mine.expires_ns <= theirs.expires_ns", ""), _ATTACKS),
    _m("OWN-342", "every capability may be passed on", "generic", _WIDENED, edit(_verify._check_narrowing, '"delegate" in theirs.permissions', "True"), _ATTACKS),
    _m("OWN-343", "both permissions of a request are checked on its first path", "generic", _LET_IN, edit(Endpoint.receive, "also.of(message)", "resource"), _PLATFORM),
    _m("OWN-344", "deleting a file needs only the permission to write", "generic", ("ZG1",), _deleting_needs_write, _PLATFORM),
    _m("OWN-345", "a renewed capability lives twice as long", "generic", ("ZG6",), edit(CredentialIssuer.renew, "+ self._config.lifetime", "+ 2 * self._config.lifetime"), _RIGHTS),
    _m("OWN-356", "the signatures of a replaced key stay valid for ever", "generic", ("ZG6",), edit(_verify.verify, "return Reason.KEY_OUT", "pass"), _RIGHTS),
    Mutant(
        "PB-07",
        "a capability for /foo covers /foobar",
        "xrootd #2152",
        ("ZG6",),
        _prefix_of_the_text,
        _ATTACKS,
        origin="published",
        first_result=FirstResult("never ran", 200, "attacks"),
    ),
    Mutant(
        "PB-08",
        "what was narrowed from a revoked capability stays valid",
        "zeroid #50",
        ("ZG6",),
        _revocation_does_not_cascade,
        _ATTACKS,
        origin="published",
        first_result=FirstResult("never ran", 200, "attacks"),
    ),
)  # fmt: skip
