"""Only one attempt's output becomes visible, and the space of the others returns (MapReduce, OSDI 2004, sec. 3.3)."""

import json
from typing import Any

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.fuxi.invariants.outputs import OneAttemptIsVisible
from feitian_sim.fuxi.job import instance_work
from feitian_sim.fuxi.job.job_file import parse_job
from feitian_sim.fuxi.job.output_commit import format_staged_path
from feitian_sim.kernel import SECOND, Simulation, noop
from feitian_sim.scenario import build, load_text
from tests.support.fuxi.job_harness import JobHarness

MIB = 1 << 20
MODELS = ("explicit", "batched")
WRITE = {"instances": 8, "time": "1s", "output": {"to": "pangu", "bytes": "256MiB", "path": "/table"}}
FAULTS = {
    "outage": {"kind": "rack-power-loss", "duration": "20s", "target": {"rack": "r3"}},
    # A backup instance wins before the machine is declared lost.
    "crash": {"kind": "machine-crash", "target": {"machine": "r1/m1"}},
    "partition": {"kind": "switch-loss", "duration": "100s", "target": {"rack": "r3"}},
}
#: More than one batch of renames.
FILES = 40


def write_and_scan(model: str, faults: list[Any], *settings: str) -> tuple[int, float]:
    """Return the chunks that a later job reads of a table of 32, and the MiB on all disks at the end."""
    load = {"kind": "fuxi-jobs", "clients": 1, "limit": 1}
    scan = {"name": "scan", "tasks": {"read": {"input": {"files": "/table/*"}, "time": "1s"}}}
    scenario = {
        "name": "losing-attempts",
        "duration": "4m",
        "sample_every": "4m",
        "cluster": {"racks": 4, "machines_per_rack": 2, "machine": {"cores": 2, "disks": 2, "nic": "1Gbit/s"}},
        "pangu": {"model": model, "heartbeat": {"timeout": "30s"}},
        "fuxi": {"model": model},
        "load": [
            load | {"name": "first", "jobs": [{"name": "make", "tasks": {"write": WRITE}}]},
            load | {"name": "second", "start": "3m", "jobs": [scan]},
        ],
        "faults": faults,
    }
    platform = build(load_text(json.dumps(scenario), overrides=settings))
    instances = {}
    platform.sim.facts.subscribe("fuxi.task_ended", lambda _, fact: instances.update({fact.task: fact.instances}))
    platform.run()
    used_bytes = sum(disk.used_bytes for machine in platform.datacenter.machines if machine.up for disk in machine.disks)
    return instances.get("read", 0), used_bytes / MIB


@pytest.mark.slow
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("model", MODELS)
def test_the_next_job_reads_each_chunk_once(model, fault):
    assert write_and_scan(model, [FAULTS[fault] | {"at": "6s"}]) == pytest.approx((32, 3 * 2048), abs=0.5)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_a_stopped_job_leaves_nothing(model):
    assert write_and_scan(model, [], "load[0].time_limit=6s") == pytest.approx((0, 0), abs=0.5)


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_jobs_add_to_a_shared_directory(model):
    assert write_and_scan(model, [], "load[0].limit=2") == pytest.approx((64, 3 * 4096), abs=0.5)


def _subscribe(sim: Simulation) -> None:
    for kind, handler in OneAttemptIsVisible().build_subscriptions().items():
        sim.facts.subscribe(kind, handler)


def _submit(**options: Any) -> JobHarness:
    harness = JobHarness(racks=3, per_rack=2, pangu={}, subscribe=_subscribe, **options)
    task = WRITE | {"instances": FILES, "time": "1ms", "output": {"to": "pangu", "bytes": "1kB", "path": "/table"}}
    harness.submit(parse_job({"name": "job", "tasks": {"write": task}}))
    return harness


def _count_files(harness: JobHarness) -> dict[str, int]:
    namespace = harness.pangu.masters.core.context.state.namespace
    return {directory: len(files) for directory, files in namespace.list_directories() if files}


def _run_into_commit(harness: JobHarness) -> None:
    harness.run_until(lambda: sum(_count_files(harness).values()) == FILES)
    harness.run_until(lambda: "/table/" in _count_files(harness), step_ns=SECOND // 5000)
    assert _count_files(harness)["/table/"] < FILES


@pytest.mark.slow
@pytest.mark.parametrize("master", ["job", "pangu"])
def test_a_commit_continues_after_a_failover(master):
    harness = _submit()
    _run_into_commit(harness)
    if master == "job":
        harness.kill_master("job")
    else:
        harness.pangu.masters.machine.crash("test")
    harness.run("job")
    assert harness.ends["job"].state == "finished"
    assert _count_files(harness) == {"/table/": FILES}


@pytest.mark.slow
@pytest.mark.parametrize("has_failover", [False, True])
def test_a_job_that_fails_during_its_commit_is_rolled_back(has_failover):
    harness = _submit()
    _run_into_commit(harness)
    harness.kill_master("job")
    harness.client.stop("job", noop)
    if has_failover:
        machine = harness.datacenter.machine(harness.fuxi.serving_machine)
        harness.sim.facts.subscribe("fuxi.app_ended", lambda *_: harness.sim.call_later(0, machine.crash, "test"))
    harness.sim.run_until(50 * SECOND)
    assert _count_files(harness) == {}


def test_a_file_that_is_created_after_the_cleanup_is_deleted():
    harness = _submit()
    harness.sim.run_until(30 * SECOND)
    zombie = harness.pangu.client(harness.datacenter.machines[0], "zombie")
    harness.sim.process(zombie.write_file(format_staged_path("job", (0, 0, 2)), 1000))
    harness.sim.run_until(35 * SECOND)
    assert len(_count_files(harness)) == 2
    harness.sim.run_until(95 * SECOND)
    assert _count_files(harness) == {"/table/": FILES}


def test_the_invariant_rejects_writes_into_the_output_directory(monkeypatch):
    monkeypatch.setattr(instance_work, "format_staged_path", lambda _, piece: f"/table/part-{piece[1]}.{piece[2]}")
    with pytest.raises(InvariantViolated, match="FX29"):
        _submit().run("job")
