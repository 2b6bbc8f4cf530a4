"""User-defined quorums: in the protocol, in lint and in the checker."""

import itertools
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import MILLISECOND, InvariantError, ScenarioError
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.paxos import Quorums, QuorumSystem
from feitian_sim.paxos.lease import LeaderLease
from feitian_sim.paxos.quorums import Majority
from feitian_sim.scenario import build, load
from feitian_sim.scenario.rollouts import list_dayu_roles
from feitian_sim.testing import check_quorum_system
from tests.support.paths import REPOSITORY

EXAMPLE = REPOSITORY / "scenarios/plugins/flexible-quorums.yaml"
CHECK = REPOSITORY / "scenarios/check/quorums.yaml"
FLEXIBLE = load(EXAMPLE, lint=False).policies[0].own.made
FIVE = (0, 1, 2, 3, 4)


class Grid(QuorumSystem):
    def is_phase1_quorum(self, voters, members):
        return {voter.zone for voter in voters} == {member.zone for member in members}

    def is_phase2_quorum(self, voters, members):
        return any(all(member in voters for member in members if member.zone == voter.zone) for voter in voters)


class Weighted(QuorumSystem):
    def is_phase1_quorum(self, voters, members):
        return sum((3, 1, 1, 1, 1)[voter.number] for voter in voters) >= 4

    is_phase2_quorum = is_phase1_quorum


class ExactlyThree(Majority):
    def is_phase2_quorum(self, voters, members):
        return len(voters) in (3, 5)


@pytest.mark.parametrize(("system", "tolerated"), [(Majority(), 2), (FLEXIBLE(), 1), (Grid(), 0), (Weighted(), 1)])
def test_sound_systems_pass_the_contract_test(system: QuorumSystem, tolerated: int):
    """The grid needs the only member of zone 2. Without the heavy member, the weights need all four others."""
    check_quorum_system(system)
    assert Quorums(system, (0, 1, 2, 0, 1)).count_tolerated(FIVE) == tolerated


@pytest.mark.parametrize(
    ("system", "message"),
    [
        (FLEXIBLE(elect=3), "does not intersect"),
        (FLEXIBLE(elect=6), "no quorum of phase 1"),
        (ExactlyThree(), "superset"),
    ],
)
def test_the_contract_test_rejects(system: QuorumSystem, message: str):
    with pytest.raises(AssertionError, match=message):
        check_quorum_system(system)


def test_the_contract_test_rejects_state():
    calls = itertools.count()

    class Tiring(Majority):
        def is_phase2_quorum(self, voters, members):
            return len(voters) >= (3 if next(calls) < 31 else 4)

    with pytest.raises(AssertionError, match="different answers"):
        check_quorum_system(Tiring())


@pytest.mark.parametrize(("system", "sent_ns"), [(Majority(), 30), (FLEXIBLE(), 40), (Weighted(), 40), (Grid(), 30)])
def test_the_lease_runs_from_the_latest_phase_2_quorum(system: QuorumSystem, sent_ns: int):
    """The grid's first complete zone is that of members 0 and 3."""
    lease = LeaderLease(0, 100, 5, Quorums(system, (0, 1, 2, 0, 1)))
    for member, answered_ns in {1: 40, 2: 10, 3: 30, 4: 20}.items():
        lease.record_answer(member, answered_ns)
    assert lease.compute_expiry_ns(FIVE, 50) == sent_ns + 95


def test_a_flexible_commit_saves_the_round_trip_between_zones():
    """Two times 5 ms; both also take a sync and two round trips within a zone, well below 1 ms."""
    flexible_s, majority_s = (
        build(load(EXAMPLE, ["duration=300ms", *overrides])).run().metrics["nuwa.write_latency_s.p50"]
        for overrides in ([], ["nuwa.log.quorums=majority"])
    )
    assert flexible_s < 0.001
    assert majority_s - flexible_s == pytest.approx(0.010, rel=0.03)


@pytest.mark.parametrize(
    ("down", "leads"), [((1, 2, 4), True), ((1, 2, 3, 4), False), ((0,), True), ((0, 2), False)], ids=str
)
def test_two_members_keep_a_leader_and_four_elect_one(down: tuple[int, ...], leads: bool):
    platform = build(load(EXAMPLE, ["load=[]"]))
    nuwa = platform.cell(NuwaCell)
    platform.sim.run_until(100 * MILLISECOND)
    for member in down:
        nuwa.servers[member].machine.crash("test")
    platform.sim.run_until(1500 * MILLISECOND)
    assert (nuwa.leader is not None) == leads


def test_a_newcomer_has_its_zone():
    command = "nuwa.commands=[{kind: replace, at: 100ms, machine: r0/m0, by: r5/m0}]"
    platform = build(load(EXAMPLE, ["load=[]", command]))
    platform.run()
    nuwa = platform.cell(NuwaCell)
    assert nuwa.leader.log.replica.members == (1, 2, 3, 4, 5)
    assert nuwa.group.quorums.zones[5] == 2


def test_lint_and_plans_know_that_only_one_server_may_be_down():
    loaded = load(EXAMPLE, ["dayu={}", "faults=[{kind: zone-loss, at: 1s, target: {zone: z0}}]"])
    assert any("without zone z0 or z1" in warning.message for warning in loaded.warnings)
    assert {role.name: role.quorum for role in list_dayu_roles(loaded.scenario, loaded.policies)}["nuwa.server"] == 4
    assert TrialGenerator(load(CHECK, ["check.budget={_replace: true}"])).check.budget.servers_down == 1
    with pytest.raises(ScenarioError, match="may be at most 1"):
        load(CHECK, ["check.budget.servers_down=2"])


def test_the_batched_model_rejects_other_quorums():
    with pytest.raises(ScenarioError, match="batched model cannot run flexible_quorums"):
        load(EXAMPLE, ["pangu={model: batched, log: {quorums: 'flexible_quorums.py:Flexible'}}"])


@pytest.mark.slow
def test_a_partition_breaks_agreement_only_if_the_quorums_do_not_intersect():
    side = "[r0/m0, r4/m0, clients/m0, clients/m1, clients/m2]"
    split = f"faults=[{{kind: network-partition, at: 100ms, duration: 450ms, groups: [{side}]}}]"
    build(load(CHECK, [split])).run()
    unsafe = load(CHECK, [split, "nuwa.log.quorums.elect=3"])
    assert any("does not intersect" in warning.message for warning in unsafe.warnings)
    with pytest.raises(InvariantError, match="NW1"):
        build(unsafe).run()


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::feitian_sim.ScenarioWarning")
def test_check_finds_quorums_that_do_not_intersect(tmp_path: Path):
    unsafe = {"nuwa.log.quorums.elect": 3}
    # Search in batches, to stop at the first violation.
    batches = (
        feitian_sim.check(CHECK, seed=first, seeds=3, overrides=unsafe, output=tmp_path, shrink=False, double=0)
        for first in range(0, 30, 3)
    )
    assert any("NW1" in set(results.failures["invariant"]) for results in batches)
