"""Bugs of calls and capabilities, of kinds that gRPC, ZooKeeper and token libraries have had."""

from importlib import import_module
from typing import Any

from feitian_sim.kuafu.reply_table import ReplyTable
from feitian_sim.kuafu.service_client import ServiceCaller
from feitian_sim.zhongkui.capability import Capability
from feitian_sim.zhongkui.encoding import encode
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_CALLS = "scenarios/check/calls.yaml"
_ATTACKS = "scenarios/check/attacks.yaml"


def _retried_elsewhere(patch: Patch, hit: Hit) -> None:
    failed = ServiceCaller._on_error

    def elsewhere(self: ServiceCaller, requested: Any, address: str, error: Any) -> None:
        failed(self, requested, address, error)
        if requested.address:
            hit()
            requested.address = ""

    patch.setattr(ServiceCaller, "_on_error", elsewhere)


def _any_incarnation(patch: Patch, hit: Hit) -> None:
    admit = ReplyTable.admit

    def admitted(self: ReplyTable, call: Any, once: Any) -> bool:
        if once.again and once.incarnation != self._incarnation:
            hit()
            once = once._replace(incarnation=self._incarnation)
        return admit(self, call, once)

    patch.setattr(ReplyTable, "admit", admitted)


def _no_table(patch: Patch, hit: Hit) -> None:
    admit = ReplyTable.admit

    def admitted(self: ReplyTable, call: Any, once: Any) -> bool:
        if (once.caller, once.number) in self._entries:
            hit()
            return True
        return admit(self, call, once)

    patch.setattr(ReplyTable, "admit", admitted)


def _answer_of_the_latest(patch: Patch, hit: Hit) -> None:
    admit = ReplyTable.admit

    def admitted(self: ReplyTable, call: Any, once: Any) -> bool:
        ends = [entry.end for (caller, _), entry in self._entries.items() if caller == once.caller and entry.end]
        if (once.caller, once.number) in self._entries and ends:
            # One answer is kept for each caller.
            hit()
            self._answer(call, *ends[-1])
            return False
        return admit(self, call, once)

    patch.setattr(ReplyTable, "admit", admitted)


def _deadline_of_each_try(patch: Patch, hit: Hit) -> None:
    attempt = ServiceCaller._try
    allowed: dict[tuple[str, int], int] = {}

    def tried(self: ServiceCaller, requested: Any, addresses: Any) -> None:
        key = (self._endpoint.identity, requested.number)
        if not requested.attempts:
            allowed[key] = requested.until_ns - self._endpoint.now_ns
        else:
            hit()
            requested.until_ns = self._endpoint.now_ns + allowed[key]
        attempt(self, requested, addresses)

    patch.setattr(ServiceCaller, "_try", tried)


def _signature_without(field: str) -> Any:
    def plant(patch: Patch, hit: Hit) -> None:
        def body(self: Capability) -> bytes:
            hit()
            grant, above = self.grant, self.above
            fields = {
                "cell": self.cell, "serial": self.serial, "subject": self.subject, "subject_key": self.subject_key,
                "resources": grant.resources, "permissions": grant.permissions,
                "not_before": grant.not_before_ns, "expires": grant.expires_ns,
                "epoch": self.epoch, "key": self.key_id, "creator": self.creator,
                "above": None if above is None else (above.body, above.signature),
            }  # fmt: skip
            return encode(tuple(value for name, value in fields.items() if not name.startswith(field)))

        patch.setattr(Capability, "body", property(body))

    return plant


def _widening_allowed(patch: Patch, hit: Hit) -> None:
    # The package names its function like the module.
    verify = import_module("feitian_sim.zhongkui.verify")
    widened = verify._check_narrowing

    def never(link: Capability, above: Capability) -> Any:
        if widened(link, above) is not None:
            hit()
        return None

    patch.setattr(verify, "_check_narrowing", never)


MUTANTS: tuple[Mutant, ...] = (
    _m("KF-04", "a retry goes to another server", "commit_unknown_result", ("KF1",), _retried_elsewhere, _CALLS),
    _m("OWN-41", "another incarnation takes a retry for new", "Birrell and Nelson", ("KF1",), _any_incarnation, _CALLS),
    _m("OWN-42", "the reply table is not asked", "Birrell and Nelson", ("KF1",), _no_table, _CALLS),
    _m(
        "OWN-47",
        "a retry is answered with what its caller was answered last",
        "Juszczak, USENIX 1989",
        ("KF2",),
        _answer_of_the_latest,
        _CALLS,
    ),
    _m(
        "OWN-48",
        "each try has the whole deadline",
        "gRPC proposal A6: one deadline for all",
        ("KF6",),
        _deadline_of_each_try,
        _CALLS,
    ),
    _m("ZG-01", "the signature omits the path", "generic", ("ZG6", "ZG1"), _signature_without("resources"), _ATTACKS),
    _m(
        "OWN-43",
        "the signature omits the permissions",
        "generic",
        ("ZG6", "ZG1"),
        _signature_without("permissions"),
        _ATTACKS,
    ),
    _m("OWN-44", "the signature omits the subject", "generic", ("ZG6", "ZG1"), _signature_without("subject"), _ATTACKS),
    _m("OWN-45", "the signature omits the end", "generic", ("ZG6", "ZG1"), _signature_without("expires"), _ATTACKS),
    _m(
        "OWN-46",
        "a narrowed capability may be wider",
        "Macaroons' caveat order",
        ("ZG6", "ZG2"),
        _widening_allowed,
        _ATTACKS,
    ),
    Mutant(
        "BL-03",
        "a call that may have run is reported as not run when its last retry is refused",
        "CockroachDB issue 10023 and pull request 10703: the error of a retry hides that the first attempt succeeded",
        expected=(),
        plant=edit(ServiceCaller._on_error, "error = call.error", "pass"),
        scenario="scenarios/check/calls.yaml",
        origin="blind-1",
        first_result=FirstResult("missed", 1200, "calls"),
    ),
    Mutant(
        id="BL-23",
        what="a retry that arrives while the first attempt still runs is executed too",
        provenance="HDFS-4942 and HADOOP-9762, from memory: a retry must wait for an entry of the retry cache that is in "
        "progress",
        expected=(),
        plant=edit(ReplyTable.admit, "if entry.is_open:", "if entry.is_open or entry.end is None:"),
        scenario="scenarios/check/calls.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 1, "calls", "KF1"),
    ),
)
