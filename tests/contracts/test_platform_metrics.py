"""Time averages do not depend on the sampling period, failovers count from the fault, and start-up is no outage."""

import math

import numpy as np
import pytest

from feitian_sim.kernel import Simulation
from feitian_sim.kernel.measures.metric import AtLeast, Tables, measure
from feitian_sim.kernel.measures.tables import FactTables
from feitian_sim.replog import Vacancy
from feitian_sim.replog.facts import LeaderAbsent
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.metric_rules import caused_by, sampling_violations, violations
from tests.support.paths import TEST_DATA

USAGE = TEST_DATA / "metrics" / "usage-and-sample-period.yaml"
CELL = """
name: cell
duration: 90s
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 8, disks: 1}, clients: {machines: 1}}
fuxi: {}
"""
SERVICE = """
pangu: {}
load:
  - kind: fuxi-service
    arrival: {kind: poisson, rate: 1/s}
    service: {name: kv, roles: {server: {instances: 3}}, partitions: {count: 3}}
"""


def run(text: str) -> RunResult:
    return build(load_text(text)).run()


@pytest.mark.parametrize("period", ["1s", "4s", "7s"])
def test_cpu_use_is_an_integral_over_time(period: str) -> None:
    """From 6 s to 10 s four workers of 2 cores and the JobMaster run. The cell has 48 cores."""
    loaded = load(USAGE, [f"sample_every={period}", "duration=10s", "warmup=6s"])
    assert loaded.scenario.fuxi is not None
    cores = 4 * 2 + loaded.scenario.fuxi.master_unit[0] / 1000
    metrics = build(loaded).run().metrics
    for level in ("requested", "planned", "obtained", "used"):
        assert metrics[f"fuxi.cpu_{level}_ratio"] == pytest.approx(cores / 48)
    # The platform's own processes add a little.
    assert metrics["hardware.core_use_ratio.mean"] == pytest.approx(cores / 48, rel=0.01)


@pytest.mark.parametrize("warmup", ["0s", "4500ms"])
def test_a_job_between_two_samples_counts_in_full(warmup: str) -> None:
    """Samples at 0 s and 45 s see no process. The workers alone compute for 4 x 2 x 10 of 48 x 60 core-seconds."""
    fine, coarse = (
        build(load(USAGE, [f"sample_every={period}", f"warmup={warmup}"])).run().metrics for period in ("1s", "45s")
    )
    assert sampling_violations(build_metric_table(), fine, coarse) == []
    assert coarse["fuxi.cpu_used_ratio"] == pytest.approx(fine["fuxi.cpu_used_ratio"], rel=1e-9)
    assert warmup != "0s" or 80 / 2880 < coarse["fuxi.cpu_used_ratio"] < 1.5 * 80 / 2880


@pytest.mark.slow
@pytest.mark.parametrize(
    "fault",
    [
        "kind: process-kill, target: {leader: ROLE}",
        "kind: process-pause, target: {leader: ROLE}",
        "kind: process-pause, target: {leader: ROLE}, duration: 50s",
        "kind: network-partition, split: one, target: {leader: ROLE}",
    ],
)
@pytest.mark.parametrize(
    ("role", "metric", "fact"),
    [
        ("fuxi.master", "fuxi.failover_s", "fuxi.master_ready"),
        ("nuwa.server", "nuwa.leaderless_s", "replog.leader_elected"),
    ],
)
def test_a_failover_counts_from_the_fault(fault: str, role: str, metric: str, fact: str) -> None:
    """The fault is at 10 s, so the failover takes until the second leader serves, less 10 s."""
    result = run(f"{CELL}faults: [{{at: 10s, {fault.replace('ROLE', role)}}}]")
    _, served_s = result.tables.read_column(fact, "time_s")
    assert result.metrics[f"{metric}.count"] == 1
    assert result.metrics[f"{metric}.max"] == pytest.approx(served_s - 10)


def test_a_short_pause_of_the_leader_is_a_vacancy_and_no_failover() -> None:
    metrics = run(
        f"{CELL}faults: [{{kind: process-pause, at: 10s, target: {{leader: fuxi.master}}, duration: 1s}}]"
    ).metrics
    assert (metrics["fuxi.leaderless_s.max"], metrics["fuxi.failover_s.count"]) == (1, 0)


@pytest.mark.slow
def test_a_partition_is_unavailable_from_the_fault_of_its_worker() -> None:
    """The fault is at 20 s: until the partition is loaded again."""
    machine = run(CELL + SERVICE).tables.read_column("fuxi.partition_loaded", "machine")[-1]
    cut_off = run(f"{CELL}{SERVICE}faults: [{{at: 20s, kind: link-loss, target: {{machine: {machine}}}}}]")
    loaded_s = cut_off.tables.read_column("fuxi.partition_loaded", "time_s")[-1]
    assert cut_off.metrics["fuxi.partition_pause_s.max"] == pytest.approx(loaded_s - 20)
    target = f"{{role: fuxi.worker, machine: {machine}}}"
    paused = run(f"{CELL}{SERVICE}faults: [{{at: 20s, kind: process-pause, target: {target}}}]")
    loaded_s = paused.tables.read_column("fuxi.partition_loaded", "time_s")[-1]
    assert paused.metrics["fuxi.partition_pause_s.max"] == pytest.approx(loaded_s - 20)


def test_the_time_until_the_first_election_is_no_vacancy() -> None:
    sim = Simulation()
    facts, vacancy = FactTables(sim.facts), Vacancy(sim, "log", LeaderAbsent)
    sim.run_until(5)
    vacancy.on_elected("first")
    assert not facts.view_columns(LeaderAbsent.kind)
    assert not list(sim.unfinished.list_facts())


def test_the_work_of_an_unfinished_job_is_a_lower_bound() -> None:
    cut, whole = (build(load(USAGE, [f"duration={duration}"])).run().metrics for duration in ("8s", "60s"))
    for name in ("fuxi.attempts_count", "fuxi.backups_count", "hardware.uplink_bytes"):
        assert isinstance(cut[name], AtLeast)
        assert not isinstance(whole[name], AtLeast)


def test_what_a_new_job_master_takes_over_is_no_negative_rerun() -> None:
    """The JobMaster is killed while all four instances run. They continue, so none runs again."""
    fault = "faults=[{kind: process-kill, at: 8s, restart_after: 100ms, target: {role: fuxi.jobmaster, mode: all}}]"
    metrics = build(load(USAGE, [fault])).run().metrics
    assert (metrics["fuxi.jobs_finished_count"], metrics["fuxi.reruns_count"]) == (1, 0)


def test_only_elections_after_the_first_of_each_log_count() -> None:
    elected = {"time_s": np.array([0.0, 3.0, 9.0]), "group": np.array(["nuwa", "dayu", "nuwa"])}
    tables = Tables(lambda kind: elected if kind == "replog.leader_elected" else {}, duration_s=10.0)
    assert measure([build_metric_table().split("nuwa.elections_count")[0]], tables) == {"nuwa.elections_count": 1}


@pytest.mark.parametrize(
    ("name", "value", "with_faults_too"),
    [
        ("fuxi.jobs_lost_count", 1.0, False),
        ("nuwa.leaderless_s.max", 0.1, False),
        ("fuxi.jobs_unaccounted_count", 1.0, True),
        ("fuxi.job_completion_s.mean", -1.0, True),
        ("fuxi.jobs_open_count", -1.0, True),
        ("hardware.disk_use_ratio[new].max", 1.1, True),
        ("hardware.energy_kwh", math.nan, True),
    ],
)
def test_each_rule_finds_a_wrong_value(name: str, value: float, with_faults_too: bool) -> None:
    healthy = load_text(CELL).scenario
    faulty = load_text(f"{CELL}faults: [{{kind: machine-crash, at: 1s, target: {{machine: r0/m0}}}}]").scenario
    values = {name: value, "hardware.disk_use_ratio.count": 8.0}
    assert [violation.name for violation in violations(build_metric_table(), values, caused_by(healthy))] == [name]
    assert bool(violations(build_metric_table(), values, caused_by(faulty))) is with_faults_too


def test_only_sampled_metrics_may_depend_on_the_sampling_period() -> None:
    first = {"hardware.energy_kwh": 1.0, "fuxi.cpu_used_ratio": 0.5, "kuafu.connections_max_count": 3.0}
    second = {"hardware.energy_kwh": 1.009, "fuxi.cpu_used_ratio": 0.51, "fuxi.decision_s": 1.0}
    found = sampling_violations(build_metric_table(), first, second)
    assert [violation.name for violation in found] == ["fuxi.cpu_used_ratio", "fuxi.decision_s"]
