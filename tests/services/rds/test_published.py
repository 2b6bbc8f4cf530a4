"""Replication and failover beside published numbers and closed forms."""

from functools import cache
from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from tests.support.services.rds_harness import RdsHarness

# Published: rimzy.net, 2014: a standby 78 ms away, sysbench update_index; one thread commits 273 times a second without
# it.
ROUND_TRIP_S = 0.078
ALONE_PER_S = 273


def committed_per_s(threads: int, *, standby: bool) -> float:
    """Commits per second of clients beside the primary, which update one row each."""
    # One way between racks: 18 ms to the switch, 3 ms through the core, 18 ms down.
    harness = RdsHarness(
        latency={"nic": "18ms", "rack": "1500us", "jitter": "0s"},
        # With the messages and the CPU's time, one commit takes 1/273 s.
        times={"flush_ns": 3_310_000},
        standby=standby,
        replication={"acknowledge": "received"},
    )
    harness.run(5)
    client = harness.client("r0/m0")
    for index in range(threads):
        harness.do(client.transaction(lambda t, index=index: t.insert("t", (index,), {"v": 0})))
    done, end_ns = 0, harness.sim.now + 4 * SECOND

    def work(index: int) -> Any:
        nonlocal done
        while harness.sim.now < end_ns:
            yield from client.transaction(lambda t: t.update("t", (index,), add={"v": 1}))
            done += 1

    harness.do(*(work(thread) for thread in range(threads)))
    return done / 4


@pytest.mark.slow
def test_a_commit_with_a_distant_standby_takes_its_flush_and_a_round_trip():
    """1 / (1/273 + 0.078) = 12.2 a second."""
    assert committed_per_s(1, standby=False) == pytest.approx(ALONE_PER_S, rel=0.03)
    assert committed_per_s(1, standby=True) == pytest.approx(1 / (1 / ALONE_PER_S + ROUND_TRIP_S), rel=0.05)


@pytest.mark.slow
def test_commits_to_a_distant_standby_are_pipelined():
    """32 threads gain nearly 32 times one, as in MySQL 5.7: at most 392 a second."""
    assert committed_per_s(32, standby=True) == pytest.approx(392, rel=0.1)


@pytest.mark.slow
def test_a_failover_takes_the_rest_of_the_lease_and_little_else():
    """Patroni's arithmetic for a time to live of 30 s, renewed every 10 s: the lease ends 20 to 30 s after the crash.

    There a replica notices it 0 to 10 s later, since it asks; here Nuwa notifies it.
    """
    expired, promoted, first = [], [], []
    for seed in range(12):
        harness = RdsHarness(seed=seed, replication={"session": "30s"})
        client = harness.client()
        harness.do(client.transaction(lambda t: t.insert("t", (1,), {"v": 0})))
        harness.run(20 + seed * 10 / 12)
        crashed_s = harness.sim.now / SECOND
        harness.crash("db-1")
        harness.do(client.transaction(lambda t: t.update("t", (1,), {"v": 1})))
        elected_s = harness.facts("rds.primary_elected")[-1]["time_s"]
        ready_s = harness.facts("rds.primary_ready")[-1]["time_s"]
        expired.append(elected_s - crashed_s)
        promoted.append(ready_s - elected_s)
        first.append(harness.facts("rds.transaction")[-1]["time_s"] - ready_s)
    assert all(20 <= age_s <= 30.5 for age_s in expired)
    assert sum(expired) / 12 == pytest.approx(25, rel=0.06)
    assert max(promoted) < 0.1
    assert max(first) < 1.2


@cache
def lagging(appliers: int) -> tuple[float, float, float]:
    """A replica while 400 transactions a second are written for 8 s: what it says of its lag then, how many
    transactions a second it applies, and how long it takes to have all."""
    harness = RdsHarness(
        replicas=1, standby=False, replication={"apply_cpu": "10ms", "appliers": appliers, "heartbeat": "100ms"}
    )
    client = harness.client()
    member, steps = harness.member("db-replica-1"), []

    def write(number: int) -> Any:
        yield harness.sim.timeout(number * SECOND // 400)
        yield from client.transaction(lambda t: t.insert("t", (number,), {"v": 0}))

    steps = [harness.sim.process(write(number)) for number in range(3200)]
    started_lsn = member.storage.applied_lsn
    harness.run(8)
    lag_s, applied = member.lag_ns / SECOND, member.storage.applied_lsn - started_lsn
    assert all(step.processed for step in steps[:-5])
    ended_s = harness.sim.now / SECOND
    while member.lag_ns > 0.2 * SECOND:
        harness.run(0.1)
    return lag_s, applied / 8, harness.sim.now / SECOND - ended_s


@pytest.mark.slow
def test_a_replica_lags_by_what_it_has_not_applied_over_its_rate():
    written_per_s, lasted_s = 400, 8
    lag_s, applied_per_s, behind_s = lagging(1)
    backlog = (written_per_s - applied_per_s) * lasted_s
    # The last transaction is applied so much later, and the oldest that is missing was written so long ago.
    assert behind_s == pytest.approx(backlog / applied_per_s, rel=0.03)
    assert lag_s == pytest.approx(backlog / written_per_s, rel=0.03)


@pytest.mark.slow
def test_four_appliers_apply_more_than_three_and_a_half_times_as_much_as_one():
    """Published: dev.mysql.com, MySQL 5.7."""
    index, four = lagging(1)[1], lagging(4)[1]
    assert four / index > 3.5


def test_a_replica_that_is_cut_off_does_not_say_that_it_has_no_lag():
    harness = RdsHarness(replicas=1)
    client = harness.client()
    harness.do(client.transaction(lambda t: t.insert("t", (1,), {"v": 0})))
    harness.run(3)
    member = harness.member("db-replica-1")
    assert member.lag_ns < 1.1 * SECOND
    harness.crash("db-1")
    harness.run(5)
    assert member.lag_ns > 4 * SECOND
