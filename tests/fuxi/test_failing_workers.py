"""Workers and application masters that keep crashing or that hang are replaced, and healthy ones are not."""

import json
from collections import Counter
from types import SimpleNamespace
from typing import Any

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.fuxi.facts import ProcessEnded
from feitian_sim.fuxi.invariants.failovers import HealthyProcessesContinue
from feitian_sim.fuxi.job.facts import InstanceCommitted
from feitian_sim.fuxi.ports import WORKER_PORT
from feitian_sim.fuxi.prober import Prober
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.fuxi.runs import completions_s, job, task

pytestmark = pytest.mark.slow

BUSY_WORKER = {"role": "fuxi.worker", "busy": True, "mode": "one"}
ALL_WORKERS = {"role": "fuxi.worker", "mode": "all"}
BUSY_MASTER = {"role": "fuxi.jobmaster", "busy": True, "mode": "one"}
#: With the default resources, the scheduler prefers the machine that a worker has just left.
ONE_INSTANCE = {"instances": 1, "time": "20s"}
SMALL_GANG = {"instances": 2, "time": "20s", "gang": True}
#: A gang that needs every machine.
WHOLE_CELL = task(12, "20s", cpu=20, gang=True)
SERVICE = {
    "kind": "fuxi-service",
    "clients": 1,
    "think": "10s",
    "service": {"name": "s", "roles": {"server": {"instances": 1}}, "partitions": {"count": 1}},
}


def run(loads: list[Any], faults: list[Any], duration: str, **sections: Any) -> RunResult:
    cluster = {"racks": 4, "machines_per_rack": 3}
    scenario = {"name": "failing", "duration": duration, "sample_every": duration, "cluster": cluster, "fuxi": {}}
    platform = build(load_text(json.dumps(scenario | {"load": loads, "faults": faults} | sections)))
    commits: Counter[tuple[str, int]] = Counter()
    platform.sim.facts.subscribe(InstanceCommitted, lambda _, fact: commits.update([(fact.task, fact.instance)]))
    result = platform.run()
    assert all(count == 1 for count in commits.values()), "an instance was committed twice"
    return result


def run_job(work: dict[str, Any], faults: list[Any], duration: str, **sections: Any) -> RunResult:
    return run([job("a", "0s", {"a": work})], faults, duration, **sections)


def completion_s(result: RunResult) -> float:
    """Return the completion time of the only job, which must have succeeded."""
    assert result.tables.read_column("fuxi.app_ended", "ok").tolist() == [True]
    (time_s,) = completions_s(result).values()
    return time_s


def list_failures(result: RunResult) -> list[str]:
    return [reason for reason in result.tables.read_column("fuxi.instance_ended", "reason").tolist() if reason]


def fault(kind: str, target: dict[str, Any], **keys: str) -> dict[str, Any]:
    return {"kind": kind, "at": "10s", "target": target, **keys}


# Crashes


@pytest.mark.parametrize("work", [ONE_INSTANCE, SMALL_GANG], ids=["task", "gang"])
def test_a_job_leaves_a_machine_whose_worker_runtime_is_dead(work: dict[str, Any]):
    """The kill at 10 s, at most three starts of 0.5 s, and 20 s of work."""
    result = run_job(work, [fault("process-kill", BUSY_WORKER)], "1m")
    assert 30 < completion_s(result) < 33
    assert result.tables.count("fuxi.job_bad_machine") == 1


def test_a_job_finds_the_one_healthy_machine_although_its_blacklist_is_bounded():
    """Each of eleven machines costs three starts of 0.5 s."""
    machines = [f"r{rack}/m{number}" for rack in range(4) for number in range(3)]
    faults = [fault("process-kill", {"role": "fuxi.worker", "machine": machine}) for machine in machines[:-1]]
    assert completion_s(run_job(ONE_INSTANCE, faults, "1m")) < 10 + 11 * 1.6 + 21


@pytest.mark.parametrize(
    ("work", "target"), [(ONE_INSTANCE, ALL_WORKERS), (WHOLE_CELL, BUSY_WORKER)], ids=["task", "gang"]
)
def test_a_job_uses_blacklisted_machines_again_when_they_have_recovered(work: dict[str, Any], target: dict[str, Any]):
    """They recover at 70 s, and are tried at least every 30 s."""
    result = run_job(work, [fault("process-kill", target, restart_after="60s")], "3m")
    assert 90 < completion_s(result) < 122


@pytest.mark.parametrize(
    ("kind", "earliest_s"), [("process-kill", 31), ("process-pause", 62)], ids=["dead-runtime", "hung-runtime"]
)
def test_a_job_without_a_blacklist_leaves_a_machine_that_runs_no_worker(kind: str, earliest_s: int):
    """Three starts of 0.5 s fail after 10 s, or the worker is given up at 42 s. The work takes 20 s."""
    fuxi = {"probe_timeout": "30s", "jobs": {"blacklist": {"enabled": False}}}
    result = run_job(ONE_INSTANCE, [fault(kind, BUSY_WORKER)], "70s", fuxi=fuxi, check={})
    assert earliest_s < completion_s(result) < earliest_s + 2
    assert not result.tables.count("fuxi.job_bad_machine")


def test_memory_limits_fail_the_job_and_blacklist_no_machine():
    result = run_job(task(24, "20s", memory_used="1GB"), [], "1m")
    assert set(list_failures(result)) == {"memory"}
    assert not result.tables.count("fuxi.job_bad_machine")


def test_a_service_leaves_a_machine_whose_worker_runtime_is_dead():
    """The killed worker and three more count as four failures; each start takes 0.5 s."""
    tables = run([SERVICE], [fault("process-kill", BUSY_WORKER)], "1m", pangu={}).tables
    _, moved_s = tables.read_column("fuxi.partition_moved", "time_s")
    assert 12 < moved_s < 13


def test_a_service_uses_blacklisted_machines_again_when_they_have_recovered():
    tables = run([SERVICE], [fault("process-kill", ALL_WORKERS, restart_after="60s")], "2m", pangu={}).tables
    _, moved_s = tables.read_column("fuxi.partition_moved", "time_s")
    assert 70 < moved_s < 102


def test_a_table_is_served_again_after_the_runtime_of_its_only_worker_is_killed():
    """Packing prefers the broken machine, which also runs the ServiceMaster."""
    fuxi = {"schedule": {"machine_choice": "pack"}}
    ots = {"workers": 1, "tables": [{"name": "t", "partitions": 1}]}
    tables = run([], [fault("process-kill", BUSY_WORKER)], "1m", pangu={}, fuxi=fuxi, ots=ots).tables
    assert 12 < tables.read_column("fuxi.partition_moved", "time_s").max() < 13


# Hangs


@pytest.mark.parametrize("work", [ONE_INSTANCE, SMALL_GANG], ids=["task", "gang"])
def test_a_hung_worker_is_given_up_ten_minutes_after_the_first_unanswered_probe(work: dict[str, Any]):
    """That probe is sent at 60 s."""
    result = run_job(work, [fault("process-pause", BUSY_WORKER)], "12m")
    assert 680 < completion_s(result) < 682
    assert "unresponsive" in list_failures(result)


def test_a_hung_job_master_is_replaced_and_its_successor_keeps_the_finished_work():
    result = run_job(ONE_INSTANCE, [fault("process-pause", BUSY_MASTER)], "12m")
    assert 660 < completion_s(result) < 665
    assert result.tables.read_column("fuxi.app_master_ended", "reason").tolist() == ["unresponsive"]
    assert result.tables.count("fuxi.instance_ended") == 1


def test_a_hung_worker_of_a_service_is_replaced():
    fuxi = {"probe_timeout": "50s"}
    tables = run([SERVICE], [fault("process-pause", BUSY_WORKER, at="11s")], "90s", pangu={}, fuxi=fuxi).tables
    _, moved_s = tables.read_column("fuxi.partition_moved", "time_s")
    assert 65 < moved_s < 67


@pytest.mark.parametrize("elide", [True, False])
@pytest.mark.parametrize("target", [BUSY_WORKER, BUSY_MASTER], ids=["worker", "master"])
@pytest.mark.parametrize(("pause", "is_given_up"), [("29s", False), ("32.05s", True), ("35s", True)])
def test_a_process_that_resumes_commits_nothing_twice(target: dict[str, Any], pause: str, is_given_up: bool, elide: bool):
    """The first probe is sent at 12 s. The process is given up at 42 s, and takes 100 ms to die."""
    fuxi = {"probe_timeout": "30s", "heartbeat": {"elide": elide}}
    result = run_job(ONE_INSTANCE, [fault("process-pause", target, duration=pause)], "70s", fuxi=fuxi)
    tables = result.tables
    assert completion_s(result) < 64
    assert tables.count("fuxi.job_ended") == 1
    assert len(list_failures(result)) + tables.count("fuxi.app_master_ended") == is_given_up


def test_a_cell_whose_workers_all_hang_completes_the_job_when_they_resume():
    cluster = {"racks": 3, "machines_per_rack": 1}
    faults = [fault("process-pause", ALL_WORKERS, duration="100s")]
    result = run_job(ONE_INSTANCE, faults, "3m", fuxi={"probe_timeout": "30s"}, cluster=cluster)
    assert 130 < completion_s(result) < 162


def test_a_healthy_task_of_two_hours_survives_and_costs_no_probe(monkeypatch: pytest.MonkeyPatch):
    rounds: list[Prober] = []
    probe_all = Prober._probe_all

    def count_round(prober: Prober) -> None:
        rounds.append(prober)
        probe_all(prober)

    monkeypatch.setattr(Prober, "_probe_all", count_round)
    result = run_job(task(1, "2h"), [], "121m")
    assert 7200 < completion_s(result) < 7203
    assert len(rounds) == 2, "the JobMaster and its Tubo each find once that no probe can be lost"
    assert not list_failures(result)


def test_a_healthy_task_answers_probes_that_are_not_elided():
    result = run_job(task(1, "100s"), [], "2m", fuxi={"probe_timeout": "10s", "heartbeat": {"elide": False}})
    assert 100 < completion_s(result) < 103
    assert not list_failures(result)


@pytest.mark.parametrize(
    "hidden_fault",
    [
        fault("process-reply-loss", BUSY_WORKER, at="10.5s"),
        fault("process-pause", {"role": "kuafu.proxy", "machine": "r0/m1"}, at="10.5s"),
        fault("process-kill", {"role": "kuafu.proxy", "machine": "r0/m1"}, at="10.5s"),
        fault("process-kill", {"role": "kuafu.proxy", "machine": "r0/m0"}, at="10.5s"),
    ],
    ids=["lost-replies", "paused-proxy", "dead-proxy", "dead-proxy-of-the-master"],
)
@pytest.mark.parametrize("elide", [True, False])
def test_elided_probes_hide_no_fault(hidden_fault: dict[str, Any], elide: bool):
    """The JobMaster runs on r0/m0 and its worker on r0/m1. The first probe that is not answered is sent at 11 s."""
    fuxi = {"probe_timeout": "10s", "heartbeat": {"elide": elide}, "first_leader": {"rack": "r2"}}
    tables = run_job(task(1, "30s"), [hidden_fault], "22s", fuxi=fuxi, check={}).tables
    assert tables.read_column("fuxi.instance_ended", "time_s").tolist() == [21]


def test_a_pause_of_the_job_master_does_not_shorten_the_timeout():
    """The first probe is due at 12 s but sent at 14.5 s. The first round after 44.5 s is at 45 s."""
    faults = [fault("process-pause", BUSY_WORKER), fault("process-pause", BUSY_MASTER, at="11s", duration="3.5s")]
    tables = run_job(ONE_INSTANCE, faults, "50s", fuxi={"probe_timeout": "30s"}, check={}).tables
    assert tables.read_column("fuxi.instance_ended", "time_s").tolist() == [45]


# FX8 does not trust the prober


@pytest.mark.parametrize("port", ["worker", "master"])
def test_the_check_finds_a_prober_that_gives_up_a_healthy_process(monkeypatch: pytest.MonkeyPatch, port: str):
    answered = Prober._on_answer

    def ignore_answers(self: Prober, address: str, reply: Any) -> None:
        if address.endswith(f":{WORKER_PORT}") != (port == "worker"):
            answered(self, address, reply)

    monkeypatch.setattr(Prober, "_on_answer", ignore_answers)
    with pytest.raises(InvariantViolated, match="FX8"):
        run_job(ONE_INSTANCE, [], "20s", fuxi={"probe_timeout": "10s", "heartbeat": {"elide": False}}, check={})


def test_the_check_finds_a_prober_that_gives_up_too_early(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(Prober, "_is_overdue", lambda _, silence: len(silence.probes) >= 3)
    with pytest.raises(InvariantViolated, match="FX8"):
        run_job(ONE_INSTANCE, [fault("process-pause", BUSY_WORKER)], "30s", fuxi={"probe_timeout": "30s"}, check={})


def test_a_client_without_a_session_excuses_no_second_master():
    invariant = HealthyProcessesContinue()
    handlers = invariant.build_subscriptions()
    history = {
        "fuxi.tubo_registered": {"machine": "m", "epoch": 1},
        "fuxi.process_started": {"machine": "m", "app": "a", "unit": 0, "worker": 1},
        "nuwa.session_lost": {"session": 0},
        "fuxi.master_requested": {"machine": "n", "app": "a", "attempt": 2, "epoch": 1},
    }
    for kind, fields in history.items():
        handlers[kind](0, SimpleNamespace(**fields))
    with pytest.raises(InvariantViolated, match="FX8"):
        handlers["fuxi.process_ended"](0, ProcessEnded("m", "a", 0, 1, "replaced"))
