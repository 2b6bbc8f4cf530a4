"""Checkpoints and retry delays, in whole runs of both models."""

import math
import statistics
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.fuxi.job.checkpoints import CheckpointStore
from feitian_sim.fuxi.job.effects import Order
from feitian_sim.fuxi.job.plan import CheckpointPlan, TaskPlan
from feitian_sim.fuxi.stalls import find_stalls
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load
from tests.support.fuxi.runs import NO_OVERHEADS, completions_s, job, simulate, task, write

both_models = pytest.mark.parametrize("model", [pytest.param("explicit", marks=pytest.mark.slow), "batched"])
gang_or_not = pytest.mark.parametrize("gang", [False, True])
TRAINING = Path(__file__).with_name("gang-with-checkpoints.yaml")
#: The checkpoints of a job that starts at 5 s are complete at 27, 49, 71 and 93 s.
CHECKPOINTS = {"checkpoint_every": "20s", "checkpoint_cost": "2s", "restore_cost": "3s"}
SETTINGS = (*NO_OVERHEADS, "fuxi.application_master.cores=0", "duration=6m")


def find_end_s(folder: Path, model: str, gang: bool, faults: list[Any], *settings: str) -> float:
    """Return the end of a job that computes for 100 s on each of six machines, from 5 s on."""
    loads = [job("a", "5s", {"t": task(6, "100s", 8, gang=gang, **CHECKPOINTS)})]
    return 5 + completions_s(simulate(write(folder, loads, (6, 1), faults=faults), model, *SETTINGS, *settings))["a.j-0"]


def reboot(at_s: int) -> dict[str, Any]:
    return {"kind": "machine-crash", "at": f"{at_s}s", "duration": "10s", "target": {"machine": "r5/m0"}}


@both_models
def test_each_checkpoint_costs_its_time_and_there_is_none_at_the_end(model, tmp_path):
    assert find_end_s(tmp_path, model, False, []) == pytest.approx(5 + 100 + 4 * 2, abs=0.3)


@both_models
@gang_or_not
@pytest.mark.parametrize(("crash_s", "rest_s"), [(20, 108), (48, 3 + 80 + 6), (50, 3 + 60 + 4)])
def test_an_instance_resumes_from_its_last_complete_checkpoint(model, gang, crash_s, rest_s, tmp_path):
    assert find_end_s(tmp_path, model, gang, [reboot(crash_s)]) == pytest.approx(crash_s + 10 + rest_s, abs=1.5)


@both_models
def test_a_machine_that_is_cut_off_stores_no_checkpoint(model, tmp_path):
    """The gang fits again at 100 s, and has only the checkpoint of 27 s."""
    cut = {"kind": "switch-loss", "at": "40s", "duration": "60s", "target": {"rack": "r5"}}
    assert find_end_s(tmp_path, model, True, [cut]) == pytest.approx(100 + 3 + 80 + 6, abs=6)


@pytest.mark.slow
def test_checkpoints_outlast_the_job_master(tmp_path):
    """The cell needs some seconds to recover, but much less than the 41 s that the two checkpoints save."""
    outage = reboot(50) | {"target": {"machine": "*", "mode": "all"}}
    assert 0 < find_end_s(tmp_path, "explicit", True, [outage]) - (60 + 3 + 60 + 4) < 25


@both_models
def test_a_backup_instance_resumes_from_the_checkpoint_of_the_straggler(model, tmp_path):
    """It starts at the first check after twice the 108 s of the others: at 223 s."""
    slow = {"kind": "machine-slow", "factor": 20, "at": "50s", "duration": "5m", "target": {"machine": "r5/m0"}}
    end_s = find_end_s(tmp_path, model, False, [slow], "fuxi.jobs.backup.finished=0.5")
    assert end_s == pytest.approx(223 + 3 + 60 + 4, abs=1.5)


@both_models
@gang_or_not
@pytest.mark.parametrize(("backoff", "restart_s"), [("0s", 90), ("50s", 110)])
def test_preempted_work_resumes_after_its_retry_delay(model, gang, backoff, restart_s, tmp_path):
    """The urgent job runs from 60 to 90 s."""
    low = job("low", "5s", {"t": task(4, "100s", 8, gang=gang, **CHECKPOINTS)})
    urgent = job("urgent", "20s", {"t": task(4, "30s", 8, gang=True)}, priority=5)
    result = simulate(write(tmp_path, [low, urgent]), model, *SETTINGS, f"fuxi.jobs.backoff={backoff}")
    assert 5 + completions_s(result)["low.j-0"] == pytest.approx(restart_s + 3 + 60 + 4, abs=1.5)


def test_a_gang_rolls_back_together_and_its_earlier_attempts_save_nothing():
    store = CheckpointStore([TaskPlan("t", 2, (1,), is_gang=True, checkpoints=CheckpointPlan(10, 0, 0))])

    def launch(attempt: int) -> list[Any]:
        return list(store.resume([Order(rank, rank, 0, rank, attempt, False) for rank in range(2)], 1).values())

    first = launch(1)
    first[0].save(1)
    first[1].save(3)
    launch(2)[0].save(2)
    first[1].save(4)
    assert [writer.compute_duration_ns(100) for writer in launch(3)] == [90, 90]


def compute_daly_time(work: float, *, interval: float, cost: float, restart: float, mtbf: float) -> float:
    """The expected time with exponential failures (Daly, FGCS 2006), in the unit of the arguments."""
    return mtbf * math.exp(restart / mtbf) * math.expm1((interval + cost) / mtbf) * work / interval


@pytest.mark.slow
def test_two_days_of_training_take_53_hours():
    """A restart takes 5 min, after half a minute of detection."""
    loaded = load(TRAINING, ["runs=8"])
    mean_s = statistics.fmean(build(loaded, run).run().metrics["fuxi.job_completion_s.max"] for run in range(8))
    assert mean_s / 60 == pytest.approx(compute_daly_time(2880, interval=20, cost=0, restart=5.5, mtbf=150), rel=0.025)


@pytest.mark.release
@pytest.mark.parametrize("interval_minutes", [8, 120])
def test_the_time_of_a_gang_follows_dalys_formula(interval_minutes, tmp_path):
    """On both sides of Young's optimum, 35 min. Each run has over 1,000 failures."""
    work_minutes = 168_000
    checkpoints = {"checkpoint_every": f"{interval_minutes}m", "checkpoint_cost": "4m", "restore_cost": "10m"}
    loads = [job("a", "0s", {"t": task(2, f"{work_minutes}m", 8, gang=True, **checkpoints)})]
    crashes = {"kind": "machine-crash", "rate": "0.2/h", "duration": "1s", "target": {"machine": "*", "mode": "all"}}
    result = simulate(write(tmp_path, loads, (1, 2), faults=[crashes], duration="230d", sample_every="10d"), "batched")
    expected_minutes = compute_daly_time(work_minutes, interval=interval_minutes, cost=4, restart=10, mtbf=150)
    assert completions_s(result)["a.j-0"] / 60 == pytest.approx(expected_minutes, rel=0.04)


@pytest.mark.parametrize("duration", ["12h", pytest.param("15d", marks=pytest.mark.slow)])
def test_the_timeline_shows_reruns_that_never_succeed(duration):
    result = simulate(TRAINING, "batched", f"duration={duration}", "load[0].jobs[0].tasks.t.checkpoint_every=null")
    reruns = [period for period in build_timeline(result.tables).periods if period.state == "task reruns"]
    assert reruns[-1].end_s is None
    assert len(reruns) == result.metrics["fuxi.attempts_count"] / 16 - 1


@both_models
@gang_or_not
@pytest.mark.parametrize(("maximum", "delays_s"), [("null", 4 * 10), ("30s", 10 + 20 + 30 + 30)])
def test_a_failing_job_waits_between_its_attempts(model, gang, maximum, delays_s, tmp_path):
    path = write(tmp_path, [job("a", "5s", {"t": task(1, "2s", gang=gang, failures=1)})])
    result = simulate(path, model, *SETTINGS, f"fuxi.jobs={{attempts: 5, backoff: 10s, backoff_max: {maximum}}}")
    assert completions_s(result)["a.j-0"] == pytest.approx(5 * 2 + delays_s, abs=0.5)


@both_models
@gang_or_not
def test_each_lost_machine_doubles_the_delay_once(model, gang, tmp_path):
    """The second attempt starts at 40 s, and the third at 60 + 20 s."""
    end_s = find_end_s(tmp_path, model, gang, [reboot(20), reboot(50)], "fuxi.jobs={backoff: 10s, backoff_max: 1h}")
    assert end_s == pytest.approx(80 + 108, abs=1.5)


def test_a_job_that_backs_off_holds_no_cores_and_says_why_it_waits(tmp_path):
    loads = [job("a", "0s", {"t": task(4, "2s", 8, failures=1)}), job("b", "5s", {"t": task(4, "10s", 8)})]
    result = simulate(write(tmp_path, loads), "batched", *SETTINGS, "fuxi.jobs.backoff=1h")
    assert completions_s(result) == {"b.j-0": 10}
    assert [stall.reason for stall in find_stalls(result.tables)] == ["waiting for its retry delay (fuxi.jobs.backoff)"]


def test_a_maximum_below_the_first_delay_is_an_error():
    with pytest.raises(ScenarioError, match="backoff_max is below backoff"):
        load(TRAINING, ["fuxi.jobs={backoff: 1m, backoff_max: 1s}"])
