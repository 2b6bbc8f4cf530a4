"""Batched Fuxi on batched Pangu, beside Shennong. ``make accuracy`` compares it with the explicit models."""

import json
from typing import Any

import pytest

from feitian_sim.fuxi.job.job_master import JobMaster
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import Loaded, build, load_text

GIB = 1 << 30
SCAN = {"input": {"bytes": "1GiB"}, "time": "1s"}
ETL = {
    "scan": SCAN | {"output": {"ratio": 0.5}},
    "store": {"instances": 2, "after": "scan", "time": "1s", "output": {"to": "pangu", "ratio": 1}},
}
#: Keeps every disk busy for a minute.
FLOOD = {"scan": {"input": {"bytes": "48GiB", "split": "1GiB"}, "time": "1ms", "resources": {"cpu": 1, "memory": "1GB"}}}


def describe(tasks: dict[str, Any], *settings: str, **sections: Any) -> Loaded:
    scenario = {
        "name": "platform",
        "duration": "5m",
        "sample_every": "30s",
        "cluster": {"racks": 8, "machines_per_rack": 1, "machine": {"disks": 1}},
        "pangu": {"model": "batched", "dataset": {"bytes": "4GiB", "file_size": "1GiB"}, "heartbeat": {"timeout": "10s"}},
        "fuxi": {"model": "batched"},
        "load": [{"kind": "fuxi-jobs", "clients": 1, "limit": 1, "jobs": [{"name": "job", "tasks": tasks}]}],
    }
    scenario["load"] += sections.pop("load", [])
    return load_text(json.dumps(scenario | sections), overrides=settings)


def measure(tasks: dict[str, Any], *settings: str, **sections: Any) -> dict[str, float]:
    return build(describe(tasks, *settings, **sections)).run().metrics


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "overhead"),
    [((), 3), (("pangu.redundancy=rs-4-2", "pangu.coding.on_write=true"), 1.5), (("pangu.max_pieces=100",), 3)],
)
def test_every_byte_is_moved_once_and_only_the_stored_output_stays(settings, overhead):
    platform = build(describe(ETL, *settings))
    metrics = platform.run().metrics
    assert metrics["fuxi.instances_count"] == 16 + 2
    # The shuffle reads from the page cache.
    assert metrics["hardware.disk_read_bytes"] == pytest.approx(GIB)
    assert metrics["hardware.disk_write_bytes"] == pytest.approx(0.5 * GIB * (1 + overhead))
    assert sum(disk.used_bytes for disk in platform.pangu.disks) == 4.5 * GIB * overhead


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_an_input_by_size_is_read_where_it_lies(model):
    metrics = measure({"scan": SCAN}, f"pangu.model={model}", f"fuxi.model={model}", "duration=30s")
    assert metrics["fuxi.instances_count"] == 16
    # By chance, 3 in 8.
    assert metrics["fuxi.machine_local_ratio"] > 0.8


def test_a_consumer_finds_lost_outputs_that_are_not_in_its_sample():
    tasks = {
        "make": {"instances": 64, "time": "1s", "output": {"bytes": "1MB"}},
        "wait": {"instances": 1, "time": "60s"},
        "use": {"instances": 1, "time": "1s", "after": {"make": {}, "wait": {"pattern": "none"}}},
    }
    faults = [{"kind": "disk-fail", "at": "50s", "target": {"disk": f"r{rack}/m0/d0"}} for rack in range(5, 8)]
    result = build(describe(tasks, "fuxi.jobs.shuffle.fetches=1", "pangu.dataset=null", faults=faults)).run()
    ended = result.facts.view_columns("fuxi.instance_ended")
    is_first = (ended["task"] == "make") & (ended["time_s"] < 50)
    lost = sum(machine >= "r5" for machine in ended["machine"][is_first])
    assert ((ended["task"] == "make") & ended["ok"] & ~is_first).sum() == lost > 2
    assert result.metrics["fuxi.job_completion_s.count"] == 1


@pytest.mark.slow
def test_a_missing_piece_is_rebuilt_from_four():
    fault = {"kind": "disk-fail", "at": "0s", "target": {"disk": "r5/m0/d0"}}
    loaded = describe(
        {"scan": SCAN | {"input": {"files": "/dataset/*"}}},
        "pangu.redundancy=rs-4-2",
        "pangu.repair.delay=1h",
        faults=[fault],
    )
    platform = build(loaded)
    missing = (platform.pangu.table.arrays.disks[:, :4] == 5).sum()
    assert missing
    assert platform.run().metrics["hardware.disk_read_bytes"] == pytest.approx((64 + 3 * missing) * (64 << 20))


@pytest.mark.slow
def test_jobs_slow_repair_and_readers_and_shennong_sees_them():
    sections = {
        "faults": [{"kind": "disk-fail", "at": "10s", "target": {"disk": "r7/m0/d0"}}],
        "load": [
            {
                "kind": "read",
                "class": "online",
                "read_size": "4KiB",
                "stop": "50s",
                "arrival": {"kind": "poisson", "rate": "20/s"},
            }
        ],
        "shennong": {"rules": [{"name": "busy", "kind": "threshold", "metric": "disk.busy_ratio", "above": 0.8}]},
    }
    quiet, busy = (measure(tasks, "duration=3m", **sections) for tasks in ({"scan": SCAN}, FLOOD))
    assert busy["pangu.time_at_risk_s"] > 1.5 * quiet["pangu.time_at_risk_s"]
    assert busy["pangu.read_latency_s.p50"] > 1.1 * quiet["pangu.read_latency_s.p50"]
    assert quiet["shennong.alarms_count"] == 0
    # It ranges from 3 to 9 with the seed.
    assert busy["shennong.alarms_count"] >= 3


def test_work_beyond_the_capacity_of_a_disk_withholds_the_job_times():
    platform = build(describe(ETL))
    platform.pangu.jobs.streams.busy_ns[platform.pangu.disks[0].read_link] = 400e9
    assert "fuxi.job_completion_s.mean" not in platform.run(may_refine=False).metrics


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("pangu.model=explicit", "cannot use explicit Pangu"),
        ("ots={}", "not ots"),
        ("pangu.dataset=null", "add pangu.dataset"),
        ("load[0].jobs[0].tasks.scan.input={split: 1MiB, bytes: null}", "such as bytes: 10GiB"),
        ("faults=[{kind: disk-full, at: 1s, target: {disk: r1/m0/d0}}]", "no fault disk-full"),
        (
            "shennong={rules: [{name: a, kind: threshold, metric: disk.latency_s, above: 1s}]}",
            "not measure disk.latency_s",
        ),
    ],
)
def test_lint_names_what_does_not_work(setting, message):
    with pytest.raises(ScenarioError, match=message):
        describe(ETL, setting)


@pytest.mark.parametrize(
    ("model", "remedy"), [("explicit", "set pangu.model: batched and fuxi.model: batched"), ("batched", "lower load[0]")]
)
def test_lint_warns_of_a_slow_scenario_in_either_model(model, remedy):
    pace = "load[0].clients=null", "load[0].limit=null", "load[0].arrival={kind: poisson, rate: 1/s}"
    for duration, count in (("5m", 0), ("1d", 1)):
        loaded = describe(FLOOD, *pace, f"pangu.model={model}", f"fuxi.model={model}", f"duration={duration}")
        assert sum("CPU minutes" in str(warning) and remedy in str(warning) for warning in loaded.warnings) == count


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_advancing_a_worker_in_one_step_changes_no_result(seed, monkeypatch):
    task = {"instances": 150, "time": {"kind": "exponential", "mean": "5s"}, "resources": {"cpu": 8, "memory": "1GB"}}
    faults = [
        {"kind": "machine-crash", "at": "12s", "duration": "40s", "target": {"machine": "r6/m0"}},
        {"kind": "machine-slow", "at": "5s", "duration": "30s", "factor": 9, "target": {"machine": "r5/m0"}},
    ]
    loaded = describe(
        {"a": task, "b": task | {"after": "a"}},
        "load[0].clients=2",
        "load[0].limit=2",
        pangu=None,
        faults=faults,
        seed=seed,
    )
    short = build(loaded)
    digest = short.run().digest
    monkeypatch.setattr(JobMaster, "advance", lambda *_: False)
    full = build(loaded)
    assert full.run().digest == digest
    assert short.sim.event_count < full.sim.event_count - 200


@pytest.mark.slow
@pytest.mark.parametrize(("dataset", "count"), [("512MiB", 1), ("4GiB", 0)])
def test_a_repair_of_few_dispatch_costs_beside_jobs_warns(dataset, count):
    """A disk holds 3 or 24 replicas, and three slots copy one in 3.2 s each. The limit is 1.9 s / 15 % = 12.7 s."""
    faults = [{"kind": "disk-fail", "at": "2s", "target": {"disk": "r7/m0/d0"}}]
    tasks = {"scan": {"input": {"bytes": "256MiB"}, "time": "1s"}}
    throttle = "pangu.repair={per_cluster: 3, rate: 50MB/s, dispatch_cost: 1.9s}"
    warnings = build(describe(tasks, f"pangu.dataset.bytes={dataset}", throttle, faults=faults)).run().warnings
    assert sum("before its dispatch cost" in warning for warning in warnings) == count
