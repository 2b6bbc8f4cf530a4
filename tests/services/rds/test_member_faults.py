"""Faults on primaries, standbys and read replicas, with disks in Pangu and with local ones."""

import pytest

from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.scenario import RunResult, build, load, load_text
from tests.support.health import list_unhealthy
from tests.support.paths import TESTS

CASES = TESTS / "data" / "services"
BASE = """
name: members
duration: 50s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: ssd-1tb, nic: 10Gbit/s}}
pangu: {}
fuxi: {}
ecs: {images: {linux: {size: 16MiB, boot_read: 1MiB, boot_cpu: 50ms}}}
rds: {databases: [{name: db, replicas: 1, dataset: {kind: records, count: 10, record: 100kB}}]}
load: [{kind: rds-oltp, database: db, weights: {insert_record: 1}, start: 5s, arrival: {kind: constant, rate: 1/s}}]
"""
LOCAL = "rds.defaults={local_disk: true}"


def run_with(fault: str, *overrides: str, target: str = "role: rds.primary") -> RunResult:
    return build(
        load_text(f"{BASE}faults: [{{kind: {fault}, at: 10s, target: {{{target}}}}}]", overrides=overrides)
    ).run()


@pytest.mark.slow
def test_the_leader_of_the_agents_stands_for_the_primary():
    metrics = build(load(CASES / "rds-process-fault-hits-only-the-agent.yaml", ["duration=45s"])).run().metrics
    # The lease of 10 s is renewed after each third.
    assert 6.6 < metrics["rds.failover_s.max"] < 11


@pytest.mark.release
def test_a_paused_replica_lags_for_its_pause_and_catches_up_with_its_spare_rate():
    overrides = ["duration=130s", "faults[0].duration=40s", "load[0].start=55s", "load[0].arrival.kind=constant"]
    metrics = build(load(CASES / "read-replica-cannot-be-targeted.yaml", overrides)).run().metrics
    assert metrics["rds.replica_lag_s.max"] == pytest.approx(40, abs=1)
    assert metrics["rds.replica_catch_up_s.max"] == pytest.approx(40 * 5 / (15 - 5), rel=0.05)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "overrides"),
    [
        ("process-kill, restart_after: 1ms", ()),
        ("process-crash-at, point: before-sync", ()),
        ("process-crash-at, point: after-sync", (LOCAL,)),
        ("process-pause, duration: 20s", (LOCAL,)),
        ("process-restart-storm, duration: 3s", (LOCAL,)),
        ("memory-leak, leak_rate: 4GB/s, duration: 5s", (LOCAL,)),
        ("machine-crash, duration: 20s", (LOCAL,)),
    ],
)
def test_a_fault_of_the_primary_costs_its_lease_and_no_commit(fault: str, overrides: tuple[str, ...]):
    result = run_with(fault, *overrides)
    assert 6.6 < result.metrics["rds.failover_s.max"] < 14
    assert result.metrics["rds.lost_transactions_count"] == 0
    assert not list_unhealthy(result)
    assert len(set(result.tables.read_column("ecs.instance_running", "host"))) == 3


@pytest.mark.slow
@pytest.mark.parametrize("down_s", [18, 27])
def test_a_host_that_also_ran_the_service_master_is_back_soon_after_its_reboot(down_s: int):
    """The next ServiceMaster requests a worker on the crashed host. That request arrives after the reboot."""
    result = run_with(f"machine-crash, duration: {down_s}s", LOCAL, f"duration={down_s + 15}s", "seed=1")
    # With this seed, the ServiceMaster runs on the host of the primary.
    assert "lock-lost" in result.tables.read_column("fuxi.app_master_ended", "reason")
    assert not list_unhealthy(result)


@pytest.mark.slow
def test_a_slow_primary_computes_longer():
    metrics = run_with("process-slow, factor: 1000", LOCAL, "duration=15s").metrics
    assert metrics["rds.transaction_latency_s.max"] == pytest.approx(1000 * 100e-6, rel=0.1)


@pytest.mark.slow
def test_a_target_names_one_database_of_those_on_a_host():
    result = run_with(
        "process-kill",
        LOCAL,
        "duration=12s",
        "rds.databases[1]={name: other}",
        target="role: rds.primary, database: other",
    )
    assert result.tables.read_column("rds.primary_stopped", "database").tolist() == ["other"]


@pytest.mark.slow
@pytest.mark.parametrize("has_standby", [True, False])
def test_a_member_that_has_lost_its_local_disk_is_not_promoted_until_it_has_a_copy(has_standby: bool):
    standby = f"rds.databases[0].standby={str(has_standby).lower()}"
    result = run_with("disk-fail, replace_after: 2s", LOCAL, standby, target="role: rds.primary, mode: all")
    assert result.metrics["rds.lost_transactions_count"] == 0
    assert result.tables.count("rds.primary_ready") == 1 + has_standby
    assert result.tables.count("rds.copied") == has_standby


@pytest.mark.slow
def test_a_backlog_fills_a_slow_link_and_its_host_keeps_its_lease():
    burst = ("load[0].start=10s", "load[0].stop=20s", "load[0].arrival.rate=30/s")
    result = run_with("network-bandwidth, factor: 0.0008", LOCAL, *burst, target="role: rds.replica")
    # The 30 MB of 10 s take 30 s.
    assert result.metrics["rds.replica_lag_s.max"] == pytest.approx(20, rel=0.05)
    assert not result.tables.count("ecs.instance_down")


@pytest.mark.parametrize(
    ("target", "override", "message"),
    [
        ("role: rds.replica", "replicas=0", "no database has an rds.replica"),
        ("role: rds.replica", "replicas=2", "add mode"),
        ("role: rds.primary, database: dc", "replicas=1", "no database with an rds.primary 'dc'"),
        ("leader: rds.primary", "replicas=1", "say role: rds.primary"),
        ("role: ecs.host, database: db", "replicas=1", "target.database needs"),
    ],
)
def test_a_target_without_one_member_is_rejected(target: str, override: str, message: str):
    with pytest.raises(ScenarioError, match=message):
        run_with("process-kill", f"rds.databases[0].{override}", target=target)


def test_a_database_overrides_a_preset_key_by_key():
    own = ["rds.databases[0].replication={appliers: 4}", "rds.databases[0].standby=false"]
    loaded = load_text(f"extends: postgresql{BASE}", overrides=own)
    replication = loaded.scenario.rds.databases[0].replication
    assert (replication.appliers, replication.standby_timeout) == (4, 60 * SECOND)
    assert not loaded.warnings


def test_a_fault_on_an_agent_warns_that_it_hits_no_database():
    loaded = load_text(BASE + "faults: [{kind: process-kill, at: 9s, target: {role: rds.agent, machine: r1/m0}}]")
    assert any("hits no database" in warning.message for warning in loaded.warnings)


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["wait", "async"])
def test_the_summary_says_that_commits_wait_for_a_lost_standby(policy: str):
    defaults = f"rds.defaults={{local_disk: true, on_standby_timeout: {policy}}}"
    result = run_with("machine-crash, duration: 1h", defaults, target="role: rds.standby")
    is_blocked = result.metrics["rds.longest_commit_pause_s"] > 35
    assert is_blocked == (policy == "wait")
    assert ("commits wait" in " ".join(list_unhealthy(result))) == is_blocked
