"""The triggers of a run have their recorded times, and the periods of each system add up to its metric."""

from math import inf
from typing import Any

import numpy as np
import pytest

import feitian_sim
from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.triggers import list_triggers
from feitian_sim.kernel.measures.incident import Effect, join_periods
from feitian_sim.kernel.measures.metric import AtLeast, Tables
from feitian_sim.runtime.segment_stats import measure
from feitian_sim.runtime.trigger_times import list_trigger_starts_s
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.report.curves import collect_workloads

MODELS = pytest.mark.parametrize("model", ["pangu.model=explicit", "pangu.model=batched"])
STORAGE = """
name: storage
duration: 3m
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, nic: 10Gbit/s}}
pangu: {dataset: {bytes: 2GB, file_size: 64MB}, heartbeat: {timeout: 5s, every: 1s}}
"""
LOSS = "faults=[{kind: machine-loss, at: 1m, target: {machine: r3/m1}}]"
FAILOVERS = """
name: rds
duration: 70s
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 32, memory: 128GiB, disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
rds: {databases: [{name: orders, dataset: {kind: records}}]}
faults:
  - {kind: machine-crash, at: 20s, duration: 10s, target: {role: rds.primary}}
  - {kind: machine-crash, at: 55s, target: {role: rds.primary}}
"""


def run(text: str, *overrides: str) -> RunResult:
    return build(load_text(text, overrides=overrides)).run()


def find(result: RunResult, system: str, state: str) -> list[tuple[float, float]]:
    """Return the periods of a state; infinity is an open end."""
    return [
        (period.start_s, inf if period.end_s is None else period.end_s)
        for period in build_timeline(result.tables).periods
        if (period.system, period.state) == (system, state)
    ]


def add_up_s(result: RunResult, system: str, state: str) -> float:
    periods = find(result, system, state)
    assert periods
    return sum(min(end_s, result.tables.duration_s) - start_s for start_s, end_s in periods)


def approximate_total_s(result: RunResult, metric: str, unfinished: int = 0) -> Any:
    return pytest.approx(result.metrics[f"{metric}.mean"] * (result.metrics[f"{metric}.count"] + unfinished))


def create_tables(facts: dict[str, dict[str, list[Any]]]) -> Tables:
    return Tables(lambda kind: {name: np.array(rows) for name, rows in facts.get(kind, {}).items()}, duration_s=100.0)


def test_alarms_join_only_where_they_overlap():
    alarms = {"rule": ["down"] * 3, "subject": ["m1", "m2", "m1"]}
    facts = {
        "shennong.watched": {"rule": ["down"], "detects": [""], "period_s": [1.0], "metric": ["up"]},
        "shennong.alarm_fired": {**alarms, "time_s": [12.0, 15.0, 80.0], "since_s": [12.0, 15.0, 80.0]},
        "shennong.alarm_resolved": {"rule": ["down"] * 2, "subject": ["m1", "m2"], "time_s": [20.0, 25.0]},
    }
    periods = build_timeline(create_tables(facts)).periods
    assert [(period.state, period.start_s, period.end_s) for period in periods] == [
        ("alarms firing", 12, 25),
        ("alarms firing", 80, None),
    ]


def test_each_kind_of_trigger_has_its_own_targets_and_end():
    facts = {
        "faults.started": {
            "time_s": [10.0, 10.0, 30.0, 35.0, 100.0],
            "fault": ["a", "a", "b", "b", "late"],
            "kind": ["machine-crash", "machine-crash", "link-loss", "link-loss", "disk-fail"],
            "target": ["m1", "m2", "r1", "r1", "d1"],
        },
        "faults.ended": {"time_s": [15.0, 20.0, 40.0], "fault": ["a", "a", "b"], "target": ["m1", "m2", "r1"]},
        "operations.requested": {
            "time_s": [50.0, 50.0, 60.0, 70.0],
            "operation": ["x", "x", "y", "z"],
            "action": ["drain", "drain", "drain", "add"],
            "machine": ["m1", "m2", "m3", "m4"],
        },
        "pangu.drain_started": {"time_s": [51.0, 51.0, 61.0], "server": ["m1", "m2", "m3"]},
        "pangu.drained": {"time_s": [55.0, 65.0], "server": ["m1", "m2"]},
        "dayu.rollout_started": {"time_s": [0.0, 80.0], "rollout": [1, 2], "versions": ["", "pangu 1.1"]},
        "dayu.rollout_ended": {"time_s": [1.0, 90.0], "rollout": [1, 2], "outcome": ["done", "rolled-back"]},
    }
    tables = create_tables(facts)
    assert [(trigger.name, trigger.start_s, trigger.end_s, trigger.text) for trigger in list_triggers(tables)] == [
        ("m1 and m2 crash", 10, 20, "machines m1, m2 crash"),
        ("r1 link loss", 30, 40, "link-loss on r1"),
        ("r1 link loss", 35, None, "link-loss on r1"),
        ("m1 and m2 drain", 50, 65, "drain of machines m1, m2"),
        ("m3 drain", 60, None, "drain of machine m3"),
        ("m4 added", 70, 70, "machine m4 is added"),
        ("rollout of pangu 1.1", 80, 90, "rollout of pangu 1.1: rolled back"),
    ]
    assert list_trigger_starts_s(tables) == [10, 30, 35, 50, 60, 70, 80]


@pytest.mark.parametrize(
    ("kind", "targets", "name", "text"),
    [
        ("machine-loss", "r1/m0,r1/m1", "rack r1 lost", "all machines of rack r1 are lost with their data"),
        ("machine-crash", "r0/m0,r0/m1,r1/m0,r1/m1", "zone z0 crash", "all machines of zone z0 crash"),
        ("machine-crash", "r1/m0,r1/m1,r2/m0,r2/m1", "racks r1 and r2 crash", "all machines of racks r1, r2 crash"),
        ("rack-power-loss", "r2,r3", "zone z1 power loss", "all racks of zone z1 lose power"),
        ("machine-crash", "r1/m0,r1/m1,r2/m0", "r1/m0 and 2 more crash", "machines r1/m0, r1/m1, r2/m0 crash"),
    ],
)
def test_a_fault_that_fills_racks_or_zones_is_named_after_them(kind, targets, name, text):
    machines = [f"r{rack}/m{machine}" for rack in range(4) for machine in range(2)]
    facts = {
        "faults.started": {"time_s": [10.0], "fault": ["a"], "kind": [kind], "target": [targets]},
        "hardware.disk_use": {"time_s": [0.0] * 8, "machine": machines},
        "hardware.zone_installed": {"time_s": [0.0, 0.0], "zone": ["z0", "z1"], "racks": ["r0 r1", "r2 r3"]},
    }
    (trigger,) = list_triggers(create_tables(facts))
    assert (trigger.name, trigger.text) == (name, text)


def test_a_release_of_a_web_application_is_a_trigger_until_its_own_end():
    facts = {
        "ace.release_started": {"time_s": [10.0, 20.0, 50.0], "application": ["a", "b", "a"], "version": ["2"] * 3},
        "ace.release_ended": {
            "time_s": [25.0, 40.0],
            "application": ["b", "a"],
            "version": ["2"] * 2,
            "outcome": ["done", "rolled-back"],
        },
    }
    tables = create_tables(facts)
    assert [(trigger.end_s, trigger.text) for trigger in list_triggers(tables)] == [
        (40, "release of a 2: rolled back"),
        (25, "release of b 2: done"),
        (None, "release of a 2: unfinished"),
    ]
    assert list_trigger_starts_s(tables) == [10, 20, 50]


def test_a_crowd_is_a_trigger_while_its_load_runs():
    crowds = "[{at: 2s, factor: 3, rise: 1s, duration: 2s}, {at: 8s, factor: 2, rise: 0s, duration: 5s}]"
    load = f"load=[{{kind: read, name: web, stop: 9s, arrival: {{kind: poisson, rate: 1/s}}, crowds: {crowds}}}]"
    tables = run(STORAGE, "duration=10s", load).tables
    first, second = list_triggers(tables)
    assert (first.start_s, first.end_s, second.start_s, second.end_s) == (2, 6, 8, 9)
    assert first.text == "surge of web to 3 times its request rate"
    assert list_trigger_starts_s(tables) == [2, 8]


def test_leaderless_periods_add_up_and_the_last_may_stay_open():
    result = run("""
name: elections
duration: 30s
cluster: {racks: 3, machines_per_rack: 1}
nuwa: {servers: 3}
faults:
  - {kind: machine-crash, at: 5s, target: {leader: nuwa.server}}
  - {kind: machine-crash, at: 20s, target: {leader: nuwa.server}}
""")
    first, second = find(result, "nuwa", "no leader")
    assert (first[0], second) == (5, (20, inf))
    assert add_up_s(result, "nuwa", "no leader") == approximate_total_s(result, "nuwa.leaderless_s", unfinished=1)


def test_the_failovers_of_masters_add_up():
    kills = [f"{{kind: process-kill, at: 10s, target: {{leader: {system}.master}}}}" for system in ("pangu", "fuxi")]
    result = run(STORAGE, "duration=40s", "fuxi={}", f"faults=[{', '.join(kills)}]")
    for system in ("pangu", "fuxi"):
        assert [start_s for start_s, _ in find(result, system, "no master")] == [10]
        assert add_up_s(result, system, "no master") == approximate_total_s(result, f"{system}.leaderless_s")


@MODELS
def test_two_short_repairs_of_disks_are_two_periods(model):
    faults = [
        f"{{kind: disk-fail, at: {at}, target: {{disk: {disk}}}}}"
        for at, disk in (("1m", "r3/m1/d1"), ("2m", "r2/m1/d1"))
    ]
    result = run(STORAGE, model, f"faults=[{', '.join(faults)}]")
    for (start_s, end_s), fault_s in zip(find(result, "pangu", "repair"), (60, 120), strict=True):
        assert fault_s <= start_s < end_s < fault_s + 10
    assert add_up_s(result, "pangu", "chunks degraded") == pytest.approx(result.metrics["pangu.time_at_risk_s"])
    copied_bytes = result.tables.total("pangu.repair", "size_bytes")
    assert add_up_s(result, "pangu", "repair") == pytest.approx(copied_bytes / result.metrics["pangu.repair_bytes_per_s"])


@MODELS
def test_a_repair_follows_its_delay_unless_the_server_returns(model):
    crashes = "{kind: machine-crash, at: 10s, duration: 15s, target: {machine: r2/m1}}"
    faults = LOSS.replace("[", f"[{crashes}, ")
    result = run(STORAGE, model, faults, "pangu.repair.delay=30s")
    (first_s, _), (second_s, _) = find(result, "pangu", "server declared dead")
    cancelled, waited = find(result, "pangu", "repair delay")
    (repair,) = find(result, "pangu", "repair")
    assert cancelled == (first_s, pytest.approx(25, abs=2))
    assert waited == (second_s, repair[0])
    assert repair[0] == pytest.approx(second_s + 30)


@MODELS
def test_a_repair_without_a_target_does_not_end(model):
    result = run(
        STORAGE, model, LOSS, "pangu.replicas=8", "pangu.dataset.bytes=200MB", "pangu.placement=random", "duration=90s"
    )
    ((dead_s, _),) = find(result, "pangu", "server declared dead")
    assert find(result, "pangu", "repair") == [(dead_s, inf)]


@pytest.mark.slow
@MODELS
def test_no_repair_waits_for_lost_chunks(model):
    disks = "[r0/m1/d1, r1/m1/d1, r2/m1/d1, r3/m0/d1, r3/m1/d1]"
    faults = f"faults=[{{kind: disk-fail, at: 1m, target: {{disk: {disks}, mode: all}}}}]"
    result = run(STORAGE, model, faults, "pangu.replicas=2", "duration=90s")
    assert result.tables.find_last("pangu.survival", "lost")
    assert isinstance(result.metrics["pangu.time_at_risk_s"], AtLeast)
    assert find(result, "pangu", "chunks degraded") == [(60, inf)]
    assert find(result, "pangu", "repair")[-1][1] == result.tables.find_last("pangu.repair", "time_s")


@MODELS
def test_a_drain_is_a_trigger_and_a_period(model):
    result = run(STORAGE, model, "duration=90s", "operations=[{kind: machine-drain, at: 10s, target: {machine: r3/m1}}]")
    (trigger,) = list_triggers(result.tables)
    ((start_s, end_s),) = find(result, "pangu", "drain")
    assert (trigger.start_s, trigger.end_s) == (10, end_s)
    assert end_s - start_s == pytest.approx(result.metrics["pangu.drain_s.max"])


@pytest.mark.slow
@MODELS
@pytest.mark.parametrize("warmup", ["warmup=0s", "warmup=70s"])
def test_the_latency_under_repair_is_that_of_the_segments(model, warmup):
    load = "load=[{kind: read, name: readers, read_size: 1MiB, start: 55s, arrival: {kind: poisson, rate: 30/s}}]"
    result = run(STORAGE, model, warmup, LOSS, load, "duration=75s")
    timeline = build_timeline(result.tables)
    ((_, requests),) = collect_workloads(result.tables, ["pangu.operation"], timeline.cuts_s)
    repairs = [
        index
        for index, segment in enumerate(timeline.segments)
        if any(period.effect is Effect.REPAIR for period in segment.periods)
    ]
    (stats,) = measure(requests, timeline.segments, [repairs])
    assert result.metrics["pangu.repair_read_latency_s.count"] == stats.succeeded
    assert result.metrics["pangu.repair_read_latency_s.p99"] == pytest.approx(stats.p99_s)
    # The reads that met the silent server belong to the time before its detection.
    assert stats.p99_s < measure(requests, timeline.segments, [[1]])[0].p99_s / 2


@pytest.mark.slow
def test_two_failovers_of_a_database_are_two_periods():
    result = run(FAILOVERS)
    assert [start_s for start_s, _ in find(result, "rds", "no primary")] == [20, 55]
    assert add_up_s(result, "rds", "no primary") == approximate_total_s(result, "rds.failover_s")
    assert add_up_s(result, "ecs", "VM down") == approximate_total_s(result, "ecs.outage_s", unfinished=1)
    assert min(period.start_s for period in build_timeline(result.tables).periods) == 20


@pytest.mark.slow
def test_partitions_are_unloaded_for_as_long_as_their_longest_pause():
    result = run(
        STORAGE,
        "duration=40s",
        "fuxi={}",
        "ots={workers: 2, tables: [{name: usertable, records: 100, partitions: 4}]}",
        "faults=[{kind: process-kill, at: 15s, restart_after: 1s, target: {role: fuxi.worker, mode: all}}]",
    )
    ((start_s, end_s),) = find(result, "ots", "partitions unavailable")
    assert (start_s, end_s - start_s) == (15, pytest.approx(result.metrics["fuxi.partition_pause_s.max"]))


def test_servers_that_are_declared_dead_at_once_all_count():
    assert len(join_periods("pangu", "server declared dead", Effect.DETECTION, [(5.0, 5.0), (5.0, 5.0)])) == 2


@pytest.mark.slow
def test_a_fault_states_its_severity_and_the_role_of_its_target(tmp_path):
    window = {"duration": "1s", "target": {"machine": "r1/m0"}}
    scenario = {
        "name": "details",
        "duration": "6s",
        "cluster": {"racks": 3, "machines_per_rack": 1, "machine": {"disks": 1}},
        "nuwa": {"servers": 3, "first_leader": {"rack": "r0"}},
        "faults": [
            window | {"kind": "disk-slow", "at": "1s", "factor": 20},
            window | {"kind": "network-delay", "name": "far", "at": "2s", "delay": {"between": ["1ms", "5ms"]}},
            window | {"kind": "machine-crash", "at": "4s", "target": {"leader": "nuwa.server"}},
        ],
    }
    assert list(feitian_sim.run(scenario, output=tmp_path).triggers["text"]) == [
        "disk r1/m0/d0 is slow (factor = 20)",
        "network-delay on r1/m0/nic (delay = 1ms to 5ms)",
        "machine r0/m0 crashes (Nuwa leader)",
    ]
