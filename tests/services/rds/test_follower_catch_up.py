"""Followers of a database catch up while its clients keep committing."""

from itertools import count
from typing import Any

import pytest

from feitian_sim.kernel import MILLISECOND, SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.services.rds.facts import CommitAnswered
from feitian_sim.services.rds.health import inspect
from tests.support.services.rds_harness import RdsHarness

REPLICATION = {"standby_timeout": "200ms", "heartbeat": "50ms", "retry": "20ms", "session": "2s"}


class BusyHarness(RdsHarness):
    """A database whose standby flushes more slowly than its primary, with clients that insert rows without a pause."""

    def __init__(self, **database: Any) -> None:
        super().__init__(replication=REPLICATION, times={"flush_ns": 4 * MILLISECOND}, **database)
        self.disks["db-2", "vdb"].flush_ns = 10 * MILLISECOND
        self.acknowledged: list[int] = []
        self.is_loaded = True
        keys = count()
        for _ in range(3):
            self.sim.process(self._insert(self.client(), keys))

    def _insert(self, client: Any, keys: Any) -> Any:
        while self.is_loaded:
            key = next(keys)
            yield from client.transaction(lambda t, key=key: t.insert("t", (key,), {"v": key}))
            self.acknowledged.append(key)

    def restart(self, member: str, down_s: float = 0.5) -> None:
        self.crash(member)
        self.run(down_s)
        self.boot(member)

    @property
    def joins(self) -> int:
        return len(self.facts("rds.standby_joined"))

    def assert_nothing_is_lost(self) -> None:
        self.is_loaded = False
        acknowledged = set(self.acknowledged)
        (rows,) = self.do(self.client().transaction(lambda t: t.select_range("t")), within_s=10)
        assert {key for (key,), _ in rows} >= acknowledged


def test_a_standby_rejoins_a_busy_primary_with_every_acknowledged_commit() -> None:
    harness = BusyHarness()
    committed: list[int] = [0]
    harness.sim.facts.subscribe(CommitAnswered, lambda _, fact: committed.append(fact.lsn))
    harness.restart("db-2")
    assert harness.facts("rds.standby_left")
    until_ns = harness.sim.now + SECOND
    while harness.joins < 2 and harness.sim.now < until_ns:
        before_lsn = harness.member("db-1").committed_lsn
        harness.run(0.001)
        assert harness.member("db-1").committed_lsn >= before_lsn
    assert harness.joins == 2
    assert harness.member("db-2").storage.log.durable_lsn >= max(committed)
    harness.run(0.1)
    harness.crash("db-1")
    harness.assert_nothing_is_lost()
    assert harness.primary == "db-2"


def test_a_planned_switchover_waits_for_a_standby_that_is_catching_up() -> None:
    harness = BusyHarness()
    harness.restart("db-2")
    primary = harness.member("db-1")._primary
    assert primary is not None
    while "db-2" not in primary._links or primary._links["db-2"].acked_lsn == primary._links["db-2"].sent_lsn:
        harness.run(0.001)
    assert harness.joins == 1
    harness.member("db-1").pause(lambda: None)
    harness.assert_nothing_is_lost()
    assert harness.primary == "db-2"


SMALL_LOG = {"storage": {"keep_redo": "2KiB", "log": "64KiB", "buffer": "1MiB"}, "tables": [{"name": "t", "row": "1KiB"}]}


@pytest.mark.slow
def test_a_read_replica_of_a_busy_primary_copies_the_pages_once() -> None:
    harness = BusyHarness(replicas=1, **SMALL_LOG)
    harness.restart("db-replica-1")
    harness.run(2)
    assert len(harness.facts("rds.copied")) == 1
    target_lsn = harness.member("db-1").committed_lsn
    harness.run(0.1)
    assert harness.member("db-replica-1").applied_lsn >= target_lsn


@pytest.mark.slow
def test_a_slow_standby_copies_the_pages_once_although_its_backlog_outlasts_the_timeout() -> None:
    harness = BusyHarness(**SMALL_LOG)
    harness.disks["db-2", "vdb"].flush_ns = 40 * MILLISECOND
    harness.restart("db-2")
    harness.run(2.5)
    assert len(harness.facts("rds.copied")) == 1


def test_a_standby_whose_log_is_full_answers_heartbeats_that_records_follow() -> None:
    harness = RdsHarness(replication={"heartbeat": "50ms", "standby_timeout": "1s"})
    follower, client = harness.member("db-2")._follower, harness.client()
    assert follower is not None
    link = harness.member("db-1")._primary._links["db-2"]  # type: ignore[union-attr]
    follower._is_full = True
    harness.run(0.06)
    harness.sim.process(client.transaction(lambda t: t.insert("t", (1,), {"v": 1})))
    harness.run(0.02)
    follower._is_full = False
    harness.run(2)
    assert harness.member("db-1")._primary._links["db-2"] is link  # type: ignore[union-attr]


ZONES = """\
name: standby-rejoins
duration: 10s
cluster: {racks: 6, machines_per_rack: 2, zones: 3, machine: {disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
rds:
  databases: [{name: db, dataset: {kind: tpcc, warehouses: 4}, replication: {standby_timeout: 500ms, heartbeat: 100ms}}]
load:
  - kind: rds-oltp
    database: db
    start: 8s
    clients: 4
    terminal_waits: false
    weights: {payment: 1, new_order: 0, order_status: 0, delivery: 0, stock_level: 0}
faults:
  - {kind: network-delay, at: 8200ms, duration: 500ms, delay: 400ms, target: {follower: rds.agent}}
"""


@pytest.mark.release
def test_commits_are_replicated_again_after_a_timeout_across_zones() -> None:
    platform = build(load_text(ZONES))
    commits: list[tuple[int, bool]] = []
    platform.sim.facts.subscribe(CommitAnswered, lambda now_ns, fact: commits.append((now_ns, fact.is_unreplicated)))
    platform.run()
    assert any(is_unreplicated for now_ns, is_unreplicated in commits if now_ns > 8 * SECOND)
    assert {is_unreplicated for now_ns, is_unreplicated in commits if now_ns > 9.8 * SECOND} == {False}


def test_the_standby_times_out_although_the_commit_was_not_durable_at_the_first_timeout() -> None:
    harness = RdsHarness(replication=REPLICATION)
    client = harness.client()
    harness.do(client.transaction(lambda t: t.insert("t", (0,), {"v": 0})))
    harness.run(1)
    harness.crash("db-2")
    harness.disks["db-1", "vdb"].flush_ns = 300 * MILLISECOND
    harness.sim.process(client.transaction(lambda t: t.insert("t", (1,), {"v": 1})))
    harness.run(0.6)
    assert harness.facts("rds.standby_left")


@pytest.mark.slow
def test_a_copy_of_all_pages_counts_as_progress_but_its_repetition_does_not() -> None:
    harness = BusyHarness(
        storage={"keep_redo": "0B", "checkpoint_every": "100ms"}, dataset={"kind": "records", "count": 200_000}
    )
    harness.restart("db-2")
    member = harness.member("db-2")

    def sample_progress() -> set[int]:
        copies, values = len(harness.facts("rds.copied")), set[int]()
        while len(harness.facts("rds.copied")) == copies and harness.sim.now < 30 * SECOND:
            harness.run(0.005)
            values |= {standby.progress for standby in inspect(harness.cell) if "not in sync" in standby.problem}
        return values

    assert len(sample_progress()) > 3
    member.storage.is_partial = True
    member._follower.recheck()
    assert (len(sample_progress()), len(harness.facts("rds.copied"))) == (1, 2)
