"""Z4: the authorizer at every port, and that remembering never changes a verdict."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.authority import Authorizer, CredentialIssuer, ZhongkuiConfig
from feitian_sim.authority.facts import Denied
from feitian_sim.hardware import MachineClock
from feitian_sim.kernel import DAY, SECOND, Simulation
from feitian_sim.kuafu import Need
from feitian_sim.zhongkui import Grant, Revocations, delegate

WORKSHOP = "pangu://cell/a"


class Checks:
    """An authorizer with an issuer of credentials, whose rejections are noted."""

    def __init__(self) -> None:
        self.sim = Simulation(seed=1)
        self.config = ZhongkuiConfig()
        self.issuer = CredentialIssuer(self.sim, self.config)
        self.authorizer = Authorizer(self.sim, self.config, self.issuer)
        self.denied: list[Denied] = []
        self.sim.facts.subscribe(Denied, lambda _, item: self.denied.append(item))

    def check(self, subject: str, capability: Any, permission: str = "read", resource: str = WORKSHOP) -> str:
        return self.authorizer.check("r0/m0", subject, capability, permission, resource).reason


def test_z4_modules_hold_and_show_capabilities_like_everybody() -> None:
    checks = Checks()
    module = checks.issuer.issue_for_module("pangu.chunkserver", "r0/m0")
    shown = checks.authorizer.choose_capability(module, Need("call", "pangu://cell/.servers"), None)
    assert checks.check(module.subject, shown, "call", "pangu://cell/.servers") == ""
    user = checks.issuer.issue_for_user("ann")
    shown = checks.authorizer.choose_capability(user, Need("call", "pangu://cell/.servers"), None)
    assert checks.check(user.subject, shown, "call", "pangu://cell/.servers") == "permission-missing"
    assert checks.check(module.subject, None, "call", "pangu://cell/.servers") == "no-capability"


def test_every_rejection_is_a_fact_with_its_reason() -> None:
    checks = Checks()
    ann, bob = checks.issuer.issue_for_user("ann"), checks.issuer.issue_for_user("bob")
    assert checks.check(bob.subject, ann.capabilities[0]) == "other-subject"
    assert checks.check(ann.subject, ann.capabilities[0], "admin") == "permission-missing"
    assert checks.check(ann.subject, ann.capabilities[0], "read", "zhongkui://cell/keys") == "resource-outside"
    assert [(denial.subject, denial.reason) for denial in checks.denied] == [
        ("user:bob", "other-subject"),
        ("user:ann", "permission-missing"),
        ("user:ann", "resource-outside"),
    ]
    assert checks.authorizer.denied == 3


def test_first_sight_costs_a_verification_for_each_link_and_later_a_look_up_on_each_machine() -> None:
    checks = Checks()
    ann, bob = checks.issuer.issue_for_user("ann"), checks.issuer.derive_key_pair("user:bob")
    narrow = Grant.of((WORKSHOP,), ("read",), 0, DAY)
    child = delegate(ann.capabilities[0], ann.key, "d", "user:bob", bob.public, narrow)
    verify_ns, check_ns = checks.config.verify_cpu, checks.config.check_cpu
    for machine in ("r0/m0", "r0/m1"):
        costs = [checks.authorizer.check(machine, "user:bob", child, "read", WORKSHOP).cpu_ns for _ in range(3)]
        assert costs == [2 * verify_ns + check_ns, check_ns, check_ns]
    # The program itself looks once for the whole simulation at each signature that the cell has not made.
    assert checks.authorizer.signatures.verifications == 1
    assert checks.authorizer.verified == 4


def test_an_update_ends_what_was_known_and_an_older_update_changes_nothing() -> None:
    checks = Checks()
    ann = checks.issuer.issue_for_user("ann")
    newest = Revocations().with_next_epoch("user:bob").with_next_epoch("user:ann")
    assert checks.check(ann.subject, ann.capabilities[0]) == ""
    checks.authorizer.learn("r0/m0", checks.issuer.keyring, newest)
    assert checks.check(ann.subject, ann.capabilities[0]) == "revoked"
    checks.authorizer.learn("r0/m0", checks.issuer.keyring, Revocations().with_next_epoch("user:bob"))
    assert checks.check(ann.subject, ann.capabilities[0]) == "revoked"
    # Another machine has not learned of it.
    assert checks.authorizer.check("r0/m1", ann.subject, ann.capabilities[0], "read", WORKSHOP).reason == ""


def test_a_capability_that_ends_between_two_calls_is_rejected_at_the_second() -> None:
    checks = Checks()
    ann = checks.issuer.issue_for_user("ann")
    assert checks.check(ann.subject, ann.capabilities[0]) == ""
    checks.sim.run_until(7 * DAY + 5 * SECOND + 1)
    assert checks.check(ann.subject, ann.capabilities[0]) == "expired"


SUBJECTS = ("user:ann", "user:bob")
STEPS = st.lists(
    st.one_of(
        st.tuples(
            st.just("check"),
            st.sampled_from(SUBJECTS),
            st.integers(0, 3),
            st.sampled_from(["read", "write", "admin"]),
            st.sampled_from([WORKSHOP, "pangu://cell/b", "zhongkui://cell/keys"]),
        ),
        st.tuples(st.just("revoke"), st.sampled_from([*SUBJECTS, "c1"])),
        st.tuples(st.just("wait"), st.sampled_from([SECOND, 2 * DAY])),
    ),
    max_size=25,
)


@pytest.mark.slow
@given(STEPS)
@settings(max_examples=60, deadline=None)
def test_remembering_never_changes_a_verdict(steps: list[Any]) -> None:
    checks = Checks()
    users = [checks.issuer.issue_for_user("ann"), checks.issuer.issue_for_user("bob")]
    narrow = Grant.of((WORKSHOP,), ("read",), 0, 3 * DAY)
    shown: list[Any] = [user.capabilities[0] for user in users]
    shown.append(delegate(shown[0], users[0].key, "d", "user:bob", users[1].key.public, narrow))
    shown.append(None)
    updates = Revocations()
    for step in steps:
        if step[0] == "wait":
            checks.sim.run_until(checks.sim.now + step[1])
        elif step[0] == "revoke":
            updates = updates.without(step[1]) if step[1] == "c1" else updates.with_next_epoch(step[1])
            checks.authorizer.learn("r0/m0", checks.issuer.keyring, updates)
        else:
            _, subject, which, permission, resource = step
            forgetful = Authorizer(checks.sim, checks.config, checks.issuer)
            forgetful.learn("r0/m0", checks.issuer.keyring, updates)
            expected = forgetful.check("r0/m0", subject, shown[which], permission, resource).reason
            assert checks.check(subject, shown[which], permission, resource) == expected


def test_each_machine_evaluates_times_by_its_own_clock_and_so_does_its_cache() -> None:
    checks = Checks()
    clocks = {name: MachineClock(checks.sim, name, lambda: None) for name in ("r0/m0", "r0/m1")}
    checks.authorizer = Authorizer(checks.sim, checks.config, checks.issuer, clocks.__getitem__)
    shown = checks.issuer.grant("ann", Grant.of((WORKSHOP,), ("read",), 100 * SECOND, 200 * SECOND))
    checks.sim.run_until(150 * SECOND)
    for step_ns, reason in ((55 * SECOND, ""), (1, "expired"), (-110 * SECOND - 1, ""), (-1, "not-yet-valid")):
        clocks["r0/m0"].step_wall(step_ns)
        assert checks.check("ann", shown) == reason
        assert checks.authorizer.check("r0/m1", "ann", shown, "read", WORKSHOP).allowed
    # The capabilities of the beginning are older than every clock.
    clocks["r0/m0"].step_wall(-DAY)
    assert checks.check("user:bob", checks.issuer.issue_for_user("bob").capabilities[0]) == ""


def test_keys_are_renewed_before_they_end_only_when_the_overlap_allows_it() -> None:
    with pytest.raises(ValueError, match="overlap must be at least lifetime"):
        ZhongkuiConfig.model_validate({"lifetime": "7d", "overlap": "6d"})
    with pytest.raises(ValueError, match="renew_before must be below lifetime"):
        ZhongkuiConfig.model_validate({"lifetime": "1d", "renew_before": "1d"})
