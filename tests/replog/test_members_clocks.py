"""Leases under clocks that go wrong: a leader's is over before the others are free, as far as the bound promises.

The instants are computed from the clocks' own inverse, so that what is compared is simulated time, which no member sees.
"""

import pytest

from feitian_sim.hardware import TRUE_RATE_PPB
from feitian_sim.paxos import Quorums
from feitian_sim.paxos.lease import LeaderLease
from feitian_sim.replog import ReplogConfig
from tests.support.replog.replog_harness import MILLISECOND, SECOND, Harness

BOUND_PPM = ReplogConfig().drift_ppm


def worst_overlap_ns(leader_ppm: int, others_ppm: int) -> int:
    """By how much the leader's lease outlasted the instant at which a majority was free; looked at again and again."""
    harness = Harness()
    harness.run(1)
    for number in range(5):
        ppm = others_ppm if number else leader_ppm
        if ppm:
            harness.logs[number].machine.clock.set_rate(TRUE_RATE_PPB + 1000 * ppm)
    worst_ns, checked = -SECOND, 0
    for _ in range(1000):
        harness.run(0.001)
        leader = harness.logs[0]
        if not leader.is_leader or leader.lease_until_ns <= leader.machine.clock.monotonic_ns:
            continue
        checked += 1
        end_ns = leader.machine.clock.find_time_ns(leader.lease_until_ns)
        assert end_ns is not None
        free_ns = []
        for number in range(1, 5):
            log = harness.logs[number]
            until_ns = log.machine.clock.find_time_ns(log.replica._role.timer.follower_lease.bound_until_ns)
            assert until_ns is not None
            free_ns.append(until_ns)
        # Three of the four others make a majority without the leader.
        worst_ns = max(worst_ns, end_ns - sorted(free_ns)[2])
    assert checked > 900
    return worst_ns


def no_epsilon(self: LeaderLease, me: int, lease_ns: int, clock_error_ns: int, quorums: Quorums) -> None:
    self._quorums = quorums
    self._length_ns = lease_ns
    self._me = me
    self._sent_ns = {}


def test_the_bound_follows_from_the_lease_and_its_margin() -> None:
    config = ReplogConfig()
    rho = config.drift_ppm / 1e6
    slow_end, fast_end = (config.lease - config.clock_error) / (1 - rho), config.lease / (1 + rho)
    assert 0 < (fast_end - slow_end) / config.lease < 1e-5
    assert ReplogConfig.model_validate({"clock_error": "0s"}).drift_ppm == 0


@pytest.mark.slow
@pytest.mark.parametrize("leader_ppm", [-BOUND_PPM, BOUND_PPM])
@pytest.mark.parametrize("others_ppm", [-BOUND_PPM, 0, BOUND_PPM])
def test_within_the_bound_a_lease_is_over_before_a_majority_is_free(leader_ppm: int, others_ppm: int) -> None:
    assert worst_overlap_ns(leader_ppm, others_ppm) <= 0


def test_far_beyond_the_bound_it_is_not() -> None:
    assert worst_overlap_ns(-3 * BOUND_PPM, 3 * BOUND_PPM) > MILLISECOND


def test_a_planted_lease_without_epsilon_is_caught_at_the_bound(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(LeaderLease, "__init__", no_epsilon)
    assert worst_overlap_ns(-BOUND_PPM, BOUND_PPM) > MILLISECOND
    assert worst_overlap_ns(BOUND_PPM, -BOUND_PPM) <= 0


def test_clocks_that_go_wrong_wake_a_quiet_group_and_depose_nobody() -> None:
    harness = Harness()
    harness.run(5)
    assert harness.logs[0]._elision.is_active
    harness.logs[3].machine.clock.set_rate(TRUE_RATE_PPB - 10_000_000)
    assert not harness.logs[0]._elision.is_active
    harness.run(10)
    assert not harness.logs[0]._elision.is_active
    assert harness.leader == 0
    assert [what.epoch for _, what in harness.facts[1:]] == []


def test_a_frozen_follower_never_stands_and_stands_after_its_time_when_it_goes_again() -> None:
    harness = Harness(3)
    harness.run(1)
    for number in (1, 2):
        harness.logs[number].machine.clock.set_rate(0)
    harness.daemons[0].machine.crash("test")
    harness.run(20)
    assert harness.leader is None
    harness.logs[1].machine.clock.set_rate(TRUE_RATE_PPB)
    harness.logs[2].machine.clock.set_rate(TRUE_RATE_PPB)
    started_ns = harness.sim.now
    harness.run(3)
    assert harness.leader in (1, 2)
    config, (at_ns, _) = harness.config, harness.facts[-1]
    assert at_ns - started_ns > config.election_timeout - config.heartbeat - MILLISECOND
