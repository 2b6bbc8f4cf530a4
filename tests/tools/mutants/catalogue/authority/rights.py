"""Bugs of capabilities, keys and guards."""

from typing import Any

from feitian_sim.authority.authorizer import Authorizer
from feitian_sim.authority.facts import Issued
from feitian_sim.authority.messages import Renewed
from feitian_sim.authority.renewal import Renewal
from feitian_sim.authority.server import AuthorityServer
from feitian_sim.authority.state import from_bytes, to_bytes
from feitian_sim.authority.trust_agent import KeyUpdateAgent
from feitian_sim.kuafu.endpoint import Endpoint
from feitian_sim.zhongkui.keyring import Keyring
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_RIGHTS = "scenarios/check/rights.yaml"


def _key_of_its_own(patch: Patch, hit: Hit) -> None:
    renew, read = AuthorityServer._renew, AuthorityServer._read

    def took_over(self: AuthorityServer, answer: Any) -> None:
        # A standby that takes over makes itself a key, and notifies nobody.
        self.has_taken_over = True  # type: ignore[attr-defined]
        read(self, answer)

    def renewed(self: AuthorityServer, state: Any, call: Any) -> None:
        if not hasattr(self, "has_taken_over"):
            renew(self, state, call)
            return
        hit()
        key = self._issuing.get_signing_key(len(state.keyring.keys))
        epoch = state.revocations.get_min_epoch(call.subject)
        capability = self._issuing.renew(call.subject, key, epoch, self._sim.now)
        self._sim.emit(Issued(call.subject, capability.serial, key.key_id))
        self.machine.cpu.submit(self._config.sign_cpu, self.process.owner, call.reply, Renewed((capability,)))

    patch.setattr(AuthorityServer, "_read", took_over)
    patch.setattr(AuthorityServer, "_renew", renewed)


def _no_overlap(patch: Patch, hit: Hit) -> None:
    rotated = Keyring.with_new_key

    def at_once(self: Keyring, key_id: str, public: bytes, at_ns: int, overlap_ns: int) -> Keyring:
        hit()
        return rotated(self, key_id, public, at_ns, 0)

    patch.setattr(Keyring, "with_new_key", at_once)


def _modules_let_through(patch: Patch, hit: Hit) -> None:
    receive = Endpoint.receive

    def trusting(self: Endpoint, request: Any) -> None:
        is_ours = request.caller.credential.subject.startswith("module:")
        if is_ours and self.owner.deferred is None and type(request.message) in self._needs:
            hit()
            self._admit(request)
        else:
            receive(self, request)

    patch.setattr(Endpoint, "receive", trusting)


def _denied_once_is_enough(patch: Patch, hit: Hit) -> None:
    deny = Authorizer._deny
    known: dict[tuple[Any, ...], None] = {}

    def denied(self: Authorizer, *reported: Any) -> None:
        if (self._sim.seed, *reported) in known:
            # The same denial fills no log twice.
            hit()
            self.denied += 1
            return
        known[self._sim.seed, *reported] = None
        deny(self, *reported)

    patch.setattr(Authorizer, "_deny", denied)


def _never_requests_updates(patch: Patch, hit: Hit) -> None:
    def check(self: KeyUpdateAgent) -> None:
        hit()

    patch.setattr(KeyUpdateAgent, "_refresh", check)


def _renewal_is_tried_once(patch: Patch, hit: Hit) -> None:
    patch.setattr(Renewal, "_on_renewal_failed", lambda _, error: hit())


MUTANTS: tuple[Mutant, ...] = (
    _m(
        "ZG-03",
        "a standby that takes over signs with a key of its own",
        "HDFS block keys",
        ("ZG4",),
        _key_of_its_own,
        _RIGHTS,
    ),
    _m(
        "OWN-72",
        "what a replaced key has signed is void at once",
        "JWKS rotation without overlap",
        ("ZG4",),
        _no_overlap,
        _RIGHTS,
    ),
    _m("OWN-73", "modules are let through unverified", "confused deputies", ("ZG3",), _modules_let_through, _RIGHTS),
    _m(
        "OWN-75",
        "who missed a new key rejects the announcement of it",
        "found by our own check",
        ("ZG9", "ZG8", "NW15", "G6"),
        _never_requests_updates,
        _RIGHTS,
    ),
    _m(
        "OWN-74",
        "a denial like one before is not recorded",
        "audit logs that fold repeats",
        ("ZG5",),
        _denied_once_is_enough,
        _RIGHTS,
    ),
    Mutant(
        "PB-09",
        "a renewal that has failed is not tried again",
        "azure-sdk-for-js #39104",
        ("ZG8",),
        _renewal_is_tried_once,
        "scenarios/check/drains.yaml",
        origin="published",
        first_result=FirstResult("missed", 200, "rights"),
    ),
    Mutant(
        "BL-04",
        "revocations of single capabilities are not persisted, so the next authority forgets them",
        "Keycloak issue 31296: revoked access tokens are kept in memory only, and are valid again after a restart",
        expected=(),
        plant=edit(to_bytes, "tuple(revocations.serials)", "()"),
        scenario="scenarios/check/rights.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 13, "rights", "ZG6"),
    ),
    Mutant(
        id="BL-24",
        what="the next authority counts the versions of revocations from zero, so machines ignore its news as old",
        provenance="etcd issues 11651 and 13984: the revision of the auth store differs after a restart",
        expected=(),
        plant=edit(from_bytes, "dict.fromkeys(serials), version)", "dict.fromkeys(serials))"),
        scenario="scenarios/check/rights.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 3, "rights", "ZG4"),
    ),
)
