"""Well-known consensus incidents: one broken link without pre-vote, and a leader whose disk stalls."""

import pytest

from feitian_sim.replog import ReplogConfig
from tests.support.replog.replog_harness import MILLISECOND, Harness


def cut_link(harness: Harness, *members: int) -> int:
    return harness.datacenter.network.partition([[harness.logs[member].machine] for member in members], bystanders=True)


def test_with_pre_vote_a_broken_link_causes_no_election() -> None:
    harness = Harness(3)
    harness.run(1)
    token = cut_link(harness, 0, 2)
    harness.run(3)
    harness.datacenter.network.heal(token)
    harness.run(1)
    assert [fact.member for _, fact in harness.facts] == [0]


@pytest.mark.parametrize("elide", [True, False])
def test_without_pre_vote_the_ends_of_a_broken_link_depose_each_other(elide: bool) -> None:
    harness = Harness(3, config=ReplogConfig(pre_vote=False, elide=elide))
    harness.run(1)
    token = cut_link(harness, 0, 2)
    harness.run(3)
    leaders = [fact.member for _, fact in harness.facts]
    # A leader learns of its rival within a heartbeat of 30 ms, and campaigns 120 to 180 ms later.
    assert 3000 // 210 <= len(leaders) <= 3000 // 120 + 1
    assert set(leaders) == {0, 2}
    harness.datacenter.network.heal(token)
    harness.run(1)
    elections = len(harness.facts)
    harness.run(2)
    assert (len(harness.facts), harness.leader is not None) == (elections, True)


@pytest.mark.parametrize("elide", [True, False])
def test_without_pre_vote_no_leader_is_elected_during_the_lease_of_another(elide: bool) -> None:
    harness = Harness(3, config=ReplogConfig(pre_vote=False, elide=elide))
    harness.run(1)
    cut_link(harness, 0, 2)
    while harness.logs[1].epoch == harness.logs[0].epoch:
        harness.run(0.001)
    # The leader never learns of the higher ballot, so only the end of its lease stops its reads.
    cut_link(harness, 0, 1)
    lease_until_ns = harness.logs[0].lease_until_ns
    assert lease_until_ns > harness.sim.now + 50 * MILLISECOND
    harness.run(1)
    assert harness.facts[1][1].member == 2
    assert lease_until_ns < harness.facts[1][0]


@pytest.mark.parametrize("pre_vote", [True, False])
def test_a_member_that_missed_its_removal_learns_it_when_it_campaigns(pre_vote: bool) -> None:
    harness = Harness(5, config=ReplogConfig(pre_vote=pre_vote))
    harness.run(1)
    cut_link(harness, 0, 4)
    harness.logs[0].change_members((0, 1, 2, 3), lambda _: None, lambda _: None)
    harness.run(1)
    assert harness.logs[4].replica.members == (0, 1, 2, 3)
    assert [fact.member for _, fact in harness.facts] == [0]


def stall_leader_disk(config: ReplogConfig) -> Harness:
    harness = Harness(3, config=config)
    harness.run(1)
    harness.propose(0, "before")
    harness.run(0.05)
    harness.logs[0].machine.disks[0].trouble.hung = True
    harness.propose(0, "during")
    return harness


def test_by_default_the_followers_commit_without_the_leaders_disk() -> None:
    harness = stall_leader_disk(ReplogConfig())
    harness.run(1)
    assert (harness.leader, "during" in harness.results) == (0, True)


@pytest.mark.parametrize("elide", [True, False])
@pytest.mark.parametrize("pre_vote", [True, False])
def test_a_leader_that_needs_its_disk_steps_down_after_an_election_timeout(elide: bool, pre_vote: bool) -> None:
    harness = stall_leader_disk(ReplogConfig(leader_needs_disk=True, elide=elide, pre_vote=pre_vote))
    harness.run(0.119)
    assert (harness.leader, "during" in harness.results) == (0, False)
    harness.run(0.002)
    assert "during" in harness.lost
    harness.run(1)
    assert [fact.member for _, fact in harness.facts] in ([0, 1], [0, 2])
    harness.propose(harness.facts[-1][1].member, "after")
    harness.run(0.1)
    assert "after" in harness.results
