"""The reference model of rights, on made-up facts and against Zhongkui's own patterns."""

from dataclasses import replace
from itertools import product

import pytest

from feitian_sim.authority import CredentialIssuer, ZhongkuiConfig
from feitian_sim.authority.facts import ChangeProposed, KeyUpdatesReceived, RulesSet
from feitian_sim.authority.invariants.capabilities import Link, PermissionsAreJustified, RejectionsAreJustified
from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.kernel import Simulation
from feitian_sim.kuafu.facts import RequestChecked
from feitian_sim.zhongkui import Capability, Grant, Pattern

GRANT = Grant.of(("pangu://cell/home/**",), ("delegate", "read"), 1000, 2000)


class Evaluators:
    """ZG6 and ZG7 with a tolerance of 100 ns and an overlap of 500 ns, and an issuer whose updates they receive."""

    def __init__(self) -> None:
        self.sim = Simulation(seed=1)
        permissions = PermissionsAreJustified()
        for invariant in (permissions, RejectionsAreJustified(permissions)):
            for kind, subscribe in invariant.build_subscriptions().items():
                self.sim.facts.subscribe(kind, subscribe)
        self.sim.emit(RulesSet("cell", 100, 1000, 500))
        self.issuer = CredentialIssuer(self.sim, ZhongkuiConfig())
        self.root = self.issuer.grant("ann", GRANT)

    def is_valid(self, shown: Capability, clock_ns: int = 1500, needs: str = "read pangu://cell/home/a") -> bool:
        """Whether the call must be let through; exactly one of the two verdicts is a violation."""
        broken = []
        for rejected in ("", "expired"):
            try:
                self.sim.emit(RequestChecked("r0/m0", "ann", 1, rejected, needs, str(shown), clock_ns))
            except InvariantViolated as error:
                broken.append(error.violation.invariant)
        assert broken in (["ZG6"], ["ZG7"])
        return broken == ["ZG7"]


@pytest.mark.parametrize(("clock_ns", "is_valid"), [(899, False), (900, True), (2100, True), (2101, False)])
def test_a_lifetime_is_widened_by_the_tolerance_at_both_ends(clock_ns: int, is_valid: bool) -> None:
    evaluates = Evaluators()
    assert evaluates.is_valid(evaluates.root, clock_ns) is is_valid


def test_only_what_was_signed_for_the_caller_and_covers_every_need_is_valid() -> None:
    evaluates = Evaluators()
    issuer, root = evaluates.issuer, evaluates.root
    assert not evaluates.is_valid(replace(root, grant=replace(GRANT, expires_ns=3000)))
    assert not evaluates.is_valid(issuer.grant("bob", GRANT))
    assert not evaluates.is_valid(root, needs="read pangu://cell/homes/a")
    assert not evaluates.is_valid(root, needs="read pangu://cell/home/a\nwrite pangu://cell/home/a")
    assert evaluates.is_valid(issuer.delegate(root, "ann", "ann", GRANT))
    assert not evaluates.is_valid(issuer.delegate(root, "bob", "ann", GRANT))
    assert not evaluates.is_valid(issuer.delegate(root, "ann", "ann", replace(GRANT, resources=("pangu://cell/**",))))


@pytest.mark.parametrize("named", ["subject", "serial", "key"])
def test_a_revocation_or_the_end_of_a_key_counts_where_it_was_received(named: str) -> None:
    evaluates = Evaluators()
    names = {"subject": "ann", "serial": evaluates.root.serial, "key": evaluates.root.key_id}
    evaluates.sim.emit(ChangeProposed(1, 0, True, **{key: name if key == named else "" for key, name in names.items()}))
    evaluates.sim.emit(KeyUpdatesReceived("r0/m1", 1))
    assert evaluates.is_valid(evaluates.root)
    evaluates.sim.emit(KeyUpdatesReceived("r0/m0", 1))
    assert not evaluates.is_valid(evaluates.root)


def test_the_model_and_the_verifier_agree_on_all_short_patterns() -> None:
    paths = ["/".join(names) for count in (1, 2) for names in product(("a", "ab", "*"), repeat=count)]
    patterns = [f"s://{path}{end}" for path in paths for end in ("", "/", "/**")]
    links = {pattern: Link("", "", "", "", [pattern], [], 0, 0, 0, "", "", "") for pattern in patterns}
    for one, other in product(patterns, repeat=2):
        assert links[one].covers(other) == Pattern.parse(one).covers(other), (one, other)
        assert bool(links[one].find_excess_over(links[other])) != Pattern.parse(one).is_within(Pattern.parse(other))
