"""A job learns of a lost machine when the FuxiMaster declares it lost, also if it has only outputs there."""

import json
import math
import random
from collections import Counter
from typing import Any

import pytest

from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.fuxi.runs import MODELS, completions_s, task

pytestmark = pytest.mark.slow


#: The default of ``fuxi.tubo.process_start``.
WORKER_START_S = 0.5
#: The default of ``fuxi.heartbeat.scan``.
SCAN_S = 1


def _run(scenario: dict[str, Any], faults: list[dict[str, Any]]) -> RunResult:
    return build(load_text(json.dumps(scenario | {"faults": faults}))).run()


def _lose(machine: str, at_s: float) -> dict[str, Any]:
    return {"kind": "machine-loss", "at": f"{at_s:.1f}s", "target": {"machine": machine}}


def _submit(tasks: dict[str, Any], at_s: int = 0) -> list[dict[str, Any]]:
    return [{"kind": "fuxi-jobs", "start": f"{at_s}s", "clients": 1, "limit": 1, "jobs": [{"name": "j", "tasks": tasks}]}]


def _get_job_time_s(result: RunResult) -> float:
    assert result.tables.read_column("fuxi.app_ended", "ok").all()
    (time_s,) = completions_s(result).values()
    return time_s


def _count_attempts_on(result: RunResult, machine: str) -> Counter[str]:
    """Count the attempts that ran on a machine, by task."""
    machines = result.tables.read_column("fuxi.instance_ended", "machine")
    return Counter(result.tables.read_column("fuxi.instance_ended", "task")[machines == machine])


def _kill(at_s: int, **target: str) -> dict[str, Any]:
    return {"kind": "process-kill", "at": f"{at_s}s", "restart_after": "1s", "target": target}


OUTPUT = {"bytes": "1MB"}
FAILOVERS = {
    "none": [],
    "fuxi-master-before": [_kill(30, leader="fuxi.master")],
    "job-master-before": [_kill(30, role="fuxi.jobmaster", mode="all")],
    # The machine is declared lost at 55 s, while the job has no master.
    "job-master-meanwhile": [_kill(54, role="fuxi.jobmaster", mode="all")],
}


def _describe_waiting_job(model: str, **tasks: Any) -> dict[str, Any]:
    """A job whose outputs lie on all machines, while one instance runs for 90 s. Its last task takes 10 s."""
    last = task(4, "10s", after=[list(tasks)[-1], "other"])
    return {
        "name": "lost-outputs",
        "duration": "4m",
        "cluster": {"racks": 4, "machines_per_rack": 2, "machine": {"cores": 2, "disks": 1}},
        "fuxi": {"model": model},
        "load": _submit({"other": task(1, "90s"), **tasks, "last": last}),
    }


@pytest.mark.parametrize(
    ("model", "failover"), [("batched", "none"), *(("explicit", failover) for failover in FAILOVERS)]
)
def test_outputs_are_made_again_before_their_consumers_start(model: str, failover: str):
    """A new FuxiMaster declares the loss by 70 s. The scans are repeated in 10 s, so that the job loses no time."""
    scenario = _describe_waiting_job(model, scan=task(14, "10s", output=OUTPUT))
    result = _run(scenario, [_lose("r3/m1", 25), *FAILOVERS[failover]])
    assert _get_job_time_s(result) == pytest.approx(1.2 + 90 + 10 + 2 * WORKER_START_S, abs=1)
    assert set(_count_attempts_on(result, "r3/m1")) == {"scan"}


@pytest.mark.parametrize("model", MODELS)
def test_the_lost_inputs_of_lost_outputs_are_made_again_at_once(model: str):
    """Only the repetition of ``sort`` needs the outputs of ``scan`` again. Both together take 10 s."""
    scenario = _describe_waiting_job(
        model, scan=task(14, "5s", output=OUTPUT), sort=task(14, "5s", after="scan", output=OUTPUT)
    )
    result = _run(scenario, [_lose("r3/m1", 25)])
    assert _get_job_time_s(result) == pytest.approx(1.2 + 90 + 10 + 2 * WORKER_START_S, abs=1)
    assert set(_count_attempts_on(result, "r3/m1")) == {"scan", "sort"}


REPORT = """
name: lost-outputs
duration: 100s
cluster: {racks: 4, machines_per_rack: 3, machine: {cores: 4, disks: 2}}
pangu: {dataset: {bytes: 3GiB}, heartbeat: {timeout: 10s}}
fuxi: {}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - name: report
        tasks:
          scan: {input: {bytes: 3GiB}, time: 10s, output: {ratio: 0.25}}
          other: {instances: 1, time: 80s}
          join: {instances: 4, after: [scan, other], time: 10s}
faults: [{kind: machine-loss, at: 25s, target: {machine: r3/m1}}]
"""


def test_a_scan_of_files_is_repeated_while_its_consumer_waits_for_another_task():
    """The loss is declared at 55 s, before the join. The job takes 1.2 + 0.5 + 80 + 0.5 + 10 s and a shuffle."""
    result = build(load_text(REPORT)).run()
    assert _get_job_time_s(result) == pytest.approx(92.5, abs=0.5)
    assert set(_count_attempts_on(result, "r3/m1")) == {"scan"}


def _draw_tasks(draws: random.Random, slots: int) -> dict[str, Any]:
    """Draw a graph in which each task reads one or two earlier ones, beside a long task that only the last one reads."""
    tasks: dict[str, Any] = {}
    for number in range(draws.randint(1, 3)):
        after = draws.sample(list(tasks), min(len(tasks), draws.randint(1, 2)))
        output = {"bytes": f"{draws.choice([1, 5, 20])}MB"}
        instances = draws.randint(slots * 3 // 4, slots * 3 // 2)
        tasks[f"t{number}"] = task(instances, f"{draws.randint(3, 12)}s", after=after, output=output)
    tasks["long"] = task(1, f"{draws.randint(5, 60)}s")
    tasks["last"] = task(draws.randint(2, slots), f"{draws.randint(3, 12)}s", after=list(tasks)[-2:])
    return tasks


@pytest.mark.parametrize(
    "seed", [pytest.param(seed, marks=pytest.mark.release if seed > 3 else ()) for seed in range(1, 21)]
)
def test_a_lost_machine_costs_a_random_job_only_the_detection_and_the_repeated_work(seed: int):
    draws = random.Random(seed)
    racks = draws.randint(4, 5)
    machines_per_rack = draws.randint(1, 2)
    cores = draws.randint(2, 3)
    machine = {"cores": cores, "disks": draws.randint(1, 2), "nic": draws.choice(["1Gbit/s", "10Gbit/s"])}
    if draws.random() < 0.5:
        machine["disk"] = "ssd-1tb"
    # The JobMaster takes one core.
    slots = (racks * machines_per_rack - 1) * cores - 1
    tasks = _draw_tasks(draws, slots)
    timeout_s = draws.choice([10, 20, 30])
    detection_s = timeout_s + SCAN_S
    start_s = detection_s + 5
    scenario = {
        "name": "random-job",
        "seed": seed,
        "duration": "10m",
        "sample_every": "1m",
        "cluster": {"racks": racks, "machines_per_rack": machines_per_rack, "machine": machine},
        "nuwa": {"servers": 3},
        "fuxi": {"masters": 1, "heartbeat": {"timeout": f"{timeout_s}s"}},
        "load": _submit(tasks, start_s),
    }
    victim = f"r{racks - 1}/m{machines_per_rack - 1}"
    without_machine_s = _get_job_time_s(_run(scenario, [_lose(victim, 0)]))

    result = _run(scenario, [_lose(victim, start_s + draws.uniform(0.1, 0.8) * without_machine_s)])

    assert not result.tables.count("fuxi.app_master_ended"), "the machine must run only workers"
    redone_s = sum(
        math.ceil(attempts / slots) * (int(tasks[name]["time"].removesuffix("s")) + WORKER_START_S)
        for name, attempts in _count_attempts_on(result, victim).items()
    )
    assert _get_job_time_s(result) <= 1.1 * (without_machine_s + detection_s + redone_s)
