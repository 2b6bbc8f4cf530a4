"""Metrics of ECS, RDS, ACE, Dayu and Shennong measure what users experience, from the fault, at any sampling period."""

from collections.abc import Sequence
from typing import Any

import numpy as np
import pytest

from feitian_sim.dayu.metrics import METRICS as DAYU
from feitian_sim.kernel.measures.metric import AtLeast, Metric, Tables, measure
from feitian_sim.scenario import build, load
from feitian_sim.services.ace.metrics import METRICS as ACE
from feitian_sim.services.ecs.metrics import METRICS as ECS
from feitian_sim.services.rds.errors import SERVER_LOST
from feitian_sim.services.rds.metrics import METRICS as RDS
from feitian_sim.shennong.metrics import METRICS as SHENNONG
from tests.support.paths import TEST_DATA

CASES = TEST_DATA / "metrics"
#: The column names, separated by spaces, and the rows of one kind of facts.
Facts = tuple[str, Sequence[tuple[object, ...]]]


def run(case: str, *overrides: str) -> tuple[Any, dict[str, float]]:
    platform = build(load(CASES / f"{case}.yaml", overrides))
    return platform, dict(platform.run().metrics)


def measured(
    metrics: Sequence[Metric], facts: dict[str, Facts], duration_s: float = 100.0, warmup_s: float = 0.0
) -> dict[str, float]:
    columns = {
        kind: dict(zip(names.split(), map(np.array, zip(*rows, strict=True)), strict=True))
        for kind, (names, rows) in facts.items()
    }
    return measure(metrics, Tables(lambda kind: columns.get(kind, {}), duration_s=duration_s, warmup_s=warmup_s))


def is_bound(value: float, expected: float) -> bool:
    return isinstance(value, AtLeast) and float(value) == pytest.approx(expected)


# ECS


@pytest.mark.release
def test_stuck_disks_are_a_stall_of_each_instance() -> None:
    """Ten stalls of 479 to 480 s, plus the time in which chunk servers register and clients retry."""
    _, found = run("ecs-disks-stuck")
    assert (found["ecs.disk_stall_s.count"], found["ecs.disk_stall_s.open"]) == (10, 0)
    assert 479 < found["ecs.disk_stall_s.mean"] <= found["ecs.disk_stall_s.max"] < 510


@pytest.mark.slow
def test_a_stall_at_the_end_of_the_run_is_a_lower_bound() -> None:
    """From 30 s to the end at 60 s, give or take the second between two writes."""
    _, found = run("ecs-disks-stuck", "duration=60s")
    assert found["ecs.disk_stall_s.open"] == 10
    assert isinstance(found["ecs.disk_stall_s.max"], AtLeast)
    assert 29 < found["ecs.disk_stall_s.max"] < 30.1


@pytest.mark.slow
def test_the_sampling_period_changes_no_average_of_ecs() -> None:
    """Instances come and go, and 10 of them compete for the cores of one host. A healthy run has no stall."""
    churn = "load=[{kind: ecs-instances, clients: 10, lifetime: 5s, cores_busy: 100%}]"
    common = ("duration=40s", "faults=[]", "cluster.machine.cores=12", "ecs.hosts.oversubscription=4", churn)
    (_, often), (_, rarely) = (run("ecs-disks-stuck", *common, f"sample_every={period}") for period in ("1s", "17s"))
    names = [name for name in often if name.startswith("ecs.")]
    assert {name: rarely[name] for name in names} == pytest.approx({name: often[name] for name in names}, rel=1e-6)
    assert often["ecs.stolen_ratio"] > 0
    assert "ecs.disk_stall_s.max" not in often


def test_shares_of_hosts_are_weighted_by_time() -> None:
    """After a warm-up of 20 s: 1 of 4 hosts for 70 s and 3 of 4 for 10 s, so (70 + 30) / 320."""
    (metric,) = (metric for metric in ECS if metric.id == "ecs.used_hosts_ratio")
    facts = {"ecs.sampled": ("time_s used_hosts hosts", [(0.0, 1, 4), (90.0, 3, 4)])}
    assert measured([metric], facts, warmup_s=20.0) == {metric.id: pytest.approx(100 / 320)}


def test_an_outage_counts_from_the_pause_of_the_host() -> None:
    """Paused from 10 s to 60 s. ``a`` boots elsewhere at 35 s, so the late report of its end is no outage.

    ``b`` had migrated away. ``c`` is frozen for 3 s on another host, which the master never notices.
    """
    running = [(1.0, "a", 1, "h1"), (1.0, "b", 1, "h1"), (1.0, "c", 1, "h3"), (35.0, "a", 2, "h2")]
    changes = [(10.0, "h1", True), (60.0, "h1", False), (70.0, "h3", True), (73.0, "h3", False)]
    found = measured(
        [metric for metric in ECS if metric.id == "ecs.outage_s"],
        {
            "ecs.instance_running": ("time_s instance boot host", running),
            "ecs.migrated": ("time_s instance target error", [(5.0, "b", "h2", "")]),
            "ecs.host_reachability": ("time_s host is_unreachable", changes),
            "ecs.instance_down": ("time_s instance boot reason", [(60.0, "a", 1, "superseded")]),
        },
    )
    assert [found[f"ecs.outage_s.{name}"] for name in ("count", "open", "max", "mean")] == [2, 0, 25, 14]


# RDS


@pytest.mark.slow
@pytest.mark.parametrize(
    "fault",
    [
        "{kind: link-loss, at: 40s, target: {leader: rds.agent}}",
        "{kind: process-pause, at: 40s, duration: 30s, target: {role: ecs.host, machine: HOST}}",
    ],
)
def test_failover_and_outage_count_from_the_fault(fault: str) -> None:
    """The fault is at 40 s. The three instances of the database are not those of a load."""
    if "HOST" in fault:
        healthy, _ = run("rds-primary-cut-off", "duration=31s", "faults=[]")
        fault = fault.replace("HOST", healthy.facts.view_columns("rds.primary_located")["host"][0])
    platform, found = run("rds-primary-cut-off", f"faults=[{fault}]")
    assert found["rds.failover_s.max"] == pytest.approx(
        platform.facts.view_columns("rds.primary_ready")["time_s"][1] - 40
    )
    assert found["ecs.outage_s.max"] == pytest.approx(
        platform.facts.view_columns("ecs.instance_running")["time_s"][-1] - 40
    )
    assert found["rds.failover_s.open"] == found["ecs.outage_s.open"] == found["ecs.instances_count"] == 0


def test_replica_lag_is_that_of_commits() -> None:
    """Commits at 10 s and 50 s are applied 0.1 s and 0.3 s later; the idle time adds nothing. One at 80 s never is."""
    commits = [(10.0, "d", 1, 1), (50.0, "d", 1, 2)]
    applied = (
        "time_s database member epoch lsn",
        [(1.0, "d", "r", 0, 0), (10.1, "d", "r", 1, 1), (50.3, "d", "r", 1, 2)],
    )
    lag = [metric for metric in RDS if metric.id == "rds.replica_lag_s"]
    found = measured(lag, {"rds.commit_answered": ("time_s database epoch lsn", commits), "rds.replica_applied": applied})
    assert found["rds.replica_lag_s.mean"] == pytest.approx(0.2)
    commits.append((80.0, "d", 1, 3))
    found = measured(lag, {"rds.commit_answered": ("time_s database epoch lsn", commits), "rds.replica_applied": applied})
    assert is_bound(found["rds.replica_lag_s.max"], 20)
    assert measured(lag, {"rds.replica_applied": applied}) == {}


def test_replica_lag_distinguishes_the_records_that_a_lossy_failover_numbers_again() -> None:
    """The replica has record 5 of the old primary after 1 s, and record 3 of the new one after 4 s.

    It never gets the lost record 6, and stops waiting for it after 7 s, when it has joined the new history.
    """
    applied = [(1.0, "d", "r", 0, 0), (11.0, "d", "r", 1, 5), (24.0, "d", "r", 2, 3)]
    facts: dict[str, Facts] = {
        "rds.commit_answered": ("time_s database epoch lsn", [(10.0, "d", 1, 5), (17.0, "d", 1, 6), (20.0, "d", 2, 3)]),
        "rds.replica_applied": ("time_s database member epoch lsn", applied),
    }
    values = measured([metric for metric in RDS if metric.id == "rds.replica_lag_s"], facts)
    assert values["rds.replica_lag_s.mean"] == pytest.approx((1 + 7 + 4) / 3)


def test_a_database_that_never_recovers_pauses_until_the_end() -> None:
    """Transactions fail from 11 s on, each after 30 s: 89 s, not the 29 s of the one in flight."""
    ended = [(10.0, 9.9, "d", "l", ""), (41.0, 11.0, "d", "l", SERVER_LOST), (71.0, 41.0, "d", "l", SERVER_LOST)]
    found = measured(
        [metric for metric in RDS if metric.id in ("rds.longest_commit_pause_s", "rds.transactions_failed_count")],
        {
            "rds.commit_answered": ("time_s database", [(10.0, "d")]),
            "rds.transaction": ("time_s start_s database load error", ended),
            "run.unfinished": ("ends_as load start_s", [("rds.transaction", "l", 71.0)]),
        },
    )
    assert is_bound(found["rds.longest_commit_pause_s"], 89)
    assert found["rds.transactions_failed_count"] == 2


# ACE


def test_requests_that_hang_are_no_success() -> None:
    """One page is served, and three requests hang from 40 s on: up to 3 of 4 fail, and no page comes for 60 s."""
    found = measured(
        ACE,
        {
            "ace.page": ("time_s start_s application load error tries", [(10.0, 9.9, "a", "l", "", 1)]),
            "run.unfinished": ("time_s ends_as what load start_s count", [(100.0, "ace.page", "", "l", 40.0, 1)] * 3),
        },
    )
    errors = found["ace.errors_ratio"]
    assert isinstance(errors, AtLeast)
    assert (float(errors), errors.maximum) == (0, 0.75)
    assert is_bound(found["ace.longest_pause_s"], 60)


def test_instances_of_applications_are_averaged_over_time() -> None:
    """One for 100 s, which never starts, and one for 25 s: 1.25."""
    found = measured(
        ACE,
        {
            "ace.instance_requested": ("time_s application instance", [(0.0, "a", "1"), (50.0, "a", "2")]),
            "ace.instance_leaving": ("time_s application instance", [(75.0, "a", "2")]),
        },
    )
    assert (found["ace.instances_count.mean"], found["ace.instances_count.max"]) == (1.25, 2)
    assert is_bound(found["ace.start_s.max"], 100)


# Dayu


def test_a_process_with_a_broken_version_is_down_until_the_rollback() -> None:
    """It stops at 10 s, is given up at 20 s, and serves the old version at 50 s: 40 s, not 10 s and 2 s."""
    installs = [(20.0, "m", "x.y", "2", 10.0, "it does not serve"), (50.0, "m", "x.y", "1", 2.0, "")]
    found = measured(
        DAYU,
        {
            "dayu.installed": ("time_s machine role version down_s error", installs),
            "dayu.rollout_started": ("time_s rollout what versions", [(5.0, 1, "upgrade", "x 2")]),
            "dayu.rollout_ended": (
                "time_s started_s rollout outcome machines_affected",
                [(51.0, 5.0, 1, "rolled-back", 1)],
            ),
        },
    )
    assert (found["dayu.down_s.count"], found["dayu.down_s.max"]) == (1, 40)
    assert (found["dayu.rolled_back_count"], found["dayu.completed_count"]) == (1, 0)


# Shennong


def monitored(faults: Sequence[tuple[float, str]], alarms: Sequence[tuple[float, str]], warmup_s: float = 0.0) -> Any:
    """An hour with faults of 100 s and alarms that never resolve, each as its time and place."""
    names = "time_s fault kind target"
    facts: dict[str, Facts] = {
        "shennong.watched": ("time_s rule detects metric period_s", [(0.0, "rule", "", "process.up", 15.0)]),
        "faults.started": (names, [(time_s, "f", "machine-slow", target) for time_s, target in faults]),
        "faults.ended": (names, [(time_s + 100, "f", "machine-slow", target) for time_s, target in faults]),
        "shennong.alarm_fired": ("time_s subject rule since_s", [(*alarm, "rule", alarm[0]) for alarm in alarms]),
    }
    return measured(SHENNONG, facts, 3600.0, warmup_s)


def test_a_rule_that_repeats_itself_is_not_more_precise() -> None:
    """One fault detected and one false alarm are 50 %, also with nine alarms for the fault."""
    alarms = [(10.0, "r2/m2"), *((610.0 + number, "r1/m1") for number in range(9))]
    assert monitored([(600.0, "r1/m1")], alarms)["shennong.precision_ratio"] == 0.5


def test_an_alarm_that_always_fires_gains_nothing() -> None:
    """It detects the first of two faults only. If it fires since the warm-up, it is a false alarm."""
    faults = [(600.0, "r1/m1"), (2000.0, "r1/m1")]
    assert monitored(faults, [(610.0, "r1/m1")])["shennong.recall_ratio"] == 0.5
    assert monitored(faults, [(10.0, "r2/m2"), (610.0, "r1/m1")], warmup_s=60.0)["shennong.precision_ratio"] == 0.5
