"""Configuration of databases: what the scenario may say, and the instances that follow from it; and the metrics."""

from typing import Any

import pytest
from pydantic import ValidationError

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.incident import Period
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.runtime.decisions import Action
from feitian_sim.services.rds.catch_up import describe_decisions
from feitian_sim.services.rds.config import RdsConfig
from feitian_sim.services.rds.instances import build_member_instances
from feitian_sim.services.rds.metrics import METRICS
from feitian_sim.services.rds.outages import list_periods
from tests.support.services.rds_harness import RdsHarness


def config(*databases: dict[str, Any]) -> RdsConfig:
    return RdsConfig.model_validate({"databases": databases})


def test_a_database_needs_an_instance_for_each_member_on_different_racks():
    (database,) = config({"name": "orders", "replicas": 2, "log_disk": True, "cores": 8}).databases
    instances = build_member_instances(database)
    assert [(instance.name, instance.settings.is_replica) for instance in instances] == [
        ("orders-1", False),
        ("orders-2", False),
        ("orders-replica-1", True),
        ("orders-replica-2", True),
    ]
    assert all(instance.disks == {"vdb": 20 << 30, "vdc": 1 << 30} for instance in instances)


@pytest.mark.parametrize(
    ("databases", "message"),
    [
        ([{"name": "a1"}, {"name": "a1"}], "two databases are called a1"),
        ([{"name": "copy", "restore": {"database": "gone", "at": "1m"}}], "gone, which is none of the databases: copy"),
        (
            [{"name": "a1"}, {"name": "copy", "restore": {"database": "a1", "at": "1m"}}],
            "none: give it backup",
        ),
        ([{"name": "a1", "restore": {"database": "a1", "at": "1m"}}], "a1, which is itself restored from a1"),
        ([{"name": "a1", "restore": {"database": "b", "at": "1m"}, "tables": [{"name": "t"}]}], "come with restore"),
        ([{"name": "a1", "disk": "100MiB"}], "must not be above a quarter of disk"),
        ([{"name": "A b"}], "pattern"),
    ],
)
def test_what_cannot_be_is_rejected_with_a_reason(databases, message):
    with pytest.raises(ValidationError, match=message):
        config(*databases)


def test_metrics_report_a_failover_part_by_part_and_the_longest_pause():
    harness = RdsHarness(replicas=1, replication={"session": "6s"}, dataset={"kind": "bank"})
    client = harness.client()

    def work() -> Any:
        while harness.sim.now < 30 * SECOND:
            yield from client.transaction(lambda t: t.update("accounts", (1,), add={"balance": 0}), "touch")
            yield harness.sim.timeout(SECOND // 10)

    working = harness.sim.process(work())
    harness.run(5)
    harness.crash("db-1")
    harness.run(30)
    assert working.processed
    for probe in harness.sim.probes:
        probe()
    tables = Tables(harness.tables.view_columns, duration_s=harness.sim.now / SECOND)
    found: dict[str, float] = {}
    for metric in METRICS:
        found |= metric.measure_values(tables)
    assert 3 < found["rds.failover_s.max"] < 7
    parts = found["rds.failover_lease_s.max"] + found["rds.failover_promotion_s.max"]
    assert parts == pytest.approx(found["rds.failover_s.max"])
    # That no commit has come since the load ended is no pause.
    # The client may have started its next transaction a tenth of a second after the primary's end.
    assert found["rds.failover_s.max"] - 0.1 < found["rds.longest_commit_pause_s"] < 8
    assert found["rds.lost_transactions_count"] == 0
    assert found["rds.retries_count"] > 0
    assert 0 <= found["rds.replica_lag_s.max"] < 2
    assert found["rds.unreplicated_commits_ratio"] > 0
    assert 0 < found["rds.commit_latency_s.p50"] < 0.005


@pytest.mark.parametrize(("may_lose", "returns"), [(False, True), (False, False), (True, True)])
def test_an_outage_lasts_until_a_member_may_serve(may_lose: bool, returns: bool):
    harness = RdsHarness(replication={"standby_timeout": "1s", "session": "3s"}, allow_data_loss=may_lose)
    harness.crash("db-2")
    harness.do(harness.client().transaction(lambda t: t.insert("t", (1,), {})))
    harness.crash("db-1")
    harness.boot("db-2")
    harness.run(10)
    if returns:
        harness.boot("db-1")
        harness.run(10)
    (outage,) = _list_periods(harness, "no primary")
    if returns:
        assert (outage.end_s - outage.start_s < 10) == may_lose
    else:
        assert outage.end_s is None


def _list_periods(harness: RdsHarness, state: str) -> list[Period]:
    tables = Tables(harness.tables.view_columns, duration_s=harness.sim.now / SECOND)
    return [period for period in list_periods(tables) if period.state == state]


def _list_actions(harness: RdsHarness) -> list[Action]:
    tables = Tables(harness.tables.view_columns, duration_s=harness.sim.now / SECOND)
    return [entry for entry in describe_decisions(tables) if isinstance(entry, Action)]


@pytest.mark.parametrize("returns", [True, False])
def test_the_timeline_has_the_wait_for_a_standby(returns: bool):
    harness = RdsHarness(replication={"session": "3s"}, on_standby_timeout="wait")
    crashed_s = harness.sim.now / SECOND
    harness.crash("db-1")
    harness.run(10)
    if returns:
        harness.boot("db-1")
        harness.run(10)
    (period,) = _list_periods(harness, "no standby")
    assert period.start_s == pytest.approx(crashed_s + 3, abs=1.5)
    assert period.end_s == (pytest.approx(crashed_s + 11, abs=1) if returns else None)


def test_the_timeline_has_unreplicated_commits_and_their_rollback():
    harness = RdsHarness(replication={"standby_timeout": "1s", "session": "3s"}, allow_data_loss=True)
    harness.crash("db-2")
    harness.do(harness.client().transaction(lambda t: t.insert("t", (1,), {})))
    crashed_s = harness.sim.now / SECOND
    harness.crash("db-1")
    harness.boot("db-2")
    harness.run(10)
    harness.boot("db-1")
    harness.run(10)
    first, second = _list_periods(harness, "no standby")
    assert first.end_s == pytest.approx(crashed_s)
    assert second.end_s == pytest.approx(crashed_s + 11, abs=1)
    (rollback,) = _list_actions(harness)
    assert rollback.text == "rolls back 1 log record on db-1"


def test_transactions_that_an_allowed_take_over_has_lost_are_counted():
    harness = RdsHarness(replication={"standby_timeout": "1s", "session": "3s"}, allow_data_loss=True)
    client = harness.client()
    harness.crash("db-2")
    for number in range(7):
        harness.do(client.transaction(lambda t, number=number: t.insert("t", (number,), {})))
    harness.crash("db-1")
    harness.boot("db-2")
    harness.run(20)
    assert harness.primary == "db-2"
    tables = Tables(harness.tables.view_columns, duration_s=harness.sim.now / SECOND)
    (lost,) = [metric.compute(tables) for metric in METRICS if metric.id == "rds.lost_transactions_count"]
    assert lost == 7
