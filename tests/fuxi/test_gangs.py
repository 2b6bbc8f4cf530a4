"""Gangs, reservations, backfilling and the limit on masters, in whole runs of both models."""

from pathlib import Path

import numpy as np
import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load, load_text
from tests.support.fuxi.batch_scheduler import RigidJob, draw_jobs, format_swf, schedule
from tests.support.fuxi.runs import MODELS, NO_OVERHEADS, completions_s, job, simulate, starts_s, task, write

both_models = pytest.mark.parametrize("model", MODELS)
SPREAD = {"kind": "uniform", "low": "30s", "high": "90s"}


def write_trace(folder: Path, jobs: list[RigidJob], machines: int, cores: int, duration: str = "30d") -> Path:
    (folder / "jobs.swf").write_text(format_swf(jobs))
    trace = {"kind": "fuxi-trace", "name": "t", "format": "swf", "file": "jobs.swf", "start": "10s"}
    return write(folder, [trace], (1, machines), cores, duration=duration, sample_every=duration)


def list_delays_s(jobs: list[RigidJob], starts: dict[str, float], expected: dict[int, float]) -> np.ndarray:
    return np.array([starts[f"t.job-{job.number}"] - 10 - expected[job.number] for job in jobs])


@pytest.mark.slow
@pytest.mark.parametrize("backfill", ["none", "easy", "greedy"])
@pytest.mark.parametrize(("seed", "machines", "cores"), [(1, 8, 16), (2, 1, 100), (3, 40, 1)])
def test_start_times_equal_those_of_a_brute_force_scheduler(backfill, seed, machines, cores, tmp_path):
    jobs = draw_jobs(seed, 250, machines * cores)
    expected = schedule(jobs, machines * cores, backfill)
    assert sum(expected[job.number] > job.submit_s for job in jobs) > 75, "many jobs wait"
    path = write_trace(tmp_path, jobs, machines, cores)
    result = simulate(path, "batched", f"fuxi.schedule.backfill={backfill}", *NO_OVERHEADS)
    assert not list_delays_s(jobs, starts_s(result), expected).any()
    waits_s = [expected[job.number] - job.submit_s for job in jobs]
    slowdowns = [(wait_s + job.run_s) / job.run_s for wait_s, job in zip(waits_s, jobs, strict=True)]
    makespan_s = max(expected[job.number] + job.run_s for job in jobs)
    used = sum(job.run_s * job.processors for job in jobs) / (machines * cores * makespan_s)
    names = ("job_wait_s.mean", "job_bounded_slowdown_ratio.mean", "makespan_s", "utilization_ratio")
    metrics = result.metrics
    assert [metrics[f"fuxi.{name}"] for name in names] == pytest.approx(
        [np.mean(waits_s), np.mean(slowdowns), makespan_s, used]
    )


@pytest.mark.slow
@pytest.mark.parametrize("backfill", ["none", "easy"])
def test_the_explicit_model_starts_jobs_as_the_brute_force_scheduler_does(backfill, tmp_path):
    """Messages delay each start by milliseconds, which add up over a busy period."""
    jobs = draw_jobs(4, 50, 32, whole_seconds=False)
    assert schedule(jobs, 32, "none") != schedule(jobs, 32, "easy"), "some job is backfilled"
    result = simulate(
        write_trace(tmp_path, jobs, 4, 8, "3h"), "explicit", f"fuxi.schedule.backfill={backfill}", *NO_OVERHEADS
    )
    assert np.abs(list_delays_s(jobs, starts_s(result), schedule(jobs, 32, backfill))).max() < 1


@pytest.mark.slow
@pytest.mark.parametrize("backfill", ["easy", "greedy"])
def test_backfilling_in_cycles_equals_that_of_a_brute_force_scheduler(backfill, tmp_path):
    jobs = draw_jobs(5, 500, 64)
    expected = schedule(jobs, 64, backfill, cycle_s=45)
    assert expected != schedule(jobs, 64, backfill)
    settings = (f"fuxi.schedule={{backfill: {backfill}, backfill_every: 45s}}", "load[0].start=0s", *NO_OVERHEADS)
    starts = starts_s(simulate(write_trace(tmp_path, jobs, 8, 8), "batched", *settings))
    assert {job.number: starts[f"t.job-{job.number}"] for job in jobs} == expected


@pytest.mark.slow
@both_models
@pytest.mark.parametrize("keys", [{}, {"gang": True, "requested_time": "100s"}])
def test_only_a_job_that_overtakes_waits_for_the_cycle(model, keys, tmp_path):
    loads = [
        job("first", "5s", {"t": task(4, "70s", 6, **keys)}),
        job("head", "10s", {"t": task(1, "5s", 6, **keys)}),
        job("small", "12s", {"t": task(1, "5s", **keys)}),
    ]
    result = simulate(write(tmp_path, loads, duration="90s"), model, "fuxi.schedule.backfill_every=30s", *NO_OVERHEADS)
    assert starts_s(result) == pytest.approx({"first.j-0": 5, "small.j-0": 30, "head.j-0": 75}, abs=0.3)


@both_models
def test_jobs_of_an_swf_trace_are_rigid(model, tmp_path):
    """No two jobs of 60 processors fit on 100, and one of 100 fits beside its master."""
    jobs = [RigidJob(number, number, 100, size, 100) for number, size in enumerate((60, 60, 60, 100, 101))]
    result = simulate(write_trace(tmp_path, jobs, 4, 25, "10m"), model)
    assert list(completions_s(result).values()) == pytest.approx([101.7, 201.3, 300.9, 400.5], abs=0.5)
    assert result.tables.lookup("fuxi.trace_dropped", "reason", "rows") == {"asks for more than the cluster has": 1}
    assert result.warnings == (
        # 101 of 381 processors, for equal times.
        "workload t leaves out 26.5 % of the core time in its file: asks for more than the cluster has (1 row, 26.5 %)",
    )


@pytest.mark.slow
@both_models
def test_jobs_that_are_submitted_together_keep_the_order_of_their_trace(model, tmp_path):
    result = simulate(
        write_trace(tmp_path, [RigidJob(number, 0, 20, 32, 20) for number in range(17)], 4, 8, "10m"), model
    )
    assert list(starts_s(result)) == [f"t.job-{number}" for number in range(17)]
    assert result.tables.read_column("fuxi.queue", "jobs_running").max() <= 1


def test_a_queue_on_one_core_needs_no_room_for_masters(tmp_path):
    """Five jobs of 10 s at once wait 0, 10, ... 40 s."""
    path = write(tmp_path, [job("a", "0s", {"t": task(1, "10s", gang=True)}, 5)], (1, 1), 1, fuxi={"model": "batched"})
    assert not load(path).warnings
    assert simulate(path, "batched", *NO_OVERHEADS).metrics["fuxi.job_wait_s.mean"] == 20


def write_queue(folder: Path) -> Path:
    """210 jobs of 10 cores and one of 50 on 96 cores."""
    small = {"t": task(1, SPREAD, 10)}
    loads = [job("pre", "0s", small, 10), job("big", "10s", {"t": task(1, "1s", 50)}), job("post", "15s", small, 200)]
    return write(folder, loads, (1, 1), 96, duration="40m")


@pytest.mark.slow
@both_models
def test_queued_jobs_leave_room_for_workers(model, tmp_path):
    """19 masters of half a core leave room for 8 workers: 210 x 60.6 s / 8."""
    result = simulate(write_queue(tmp_path), model)
    assert result.metrics["fuxi.jobs_finished_count"] == 211
    assert result.metrics["fuxi.makespan_s"] == pytest.approx(1590, rel=0.06)
    assert not result.warnings


@pytest.mark.slow
@pytest.mark.parametrize("model", [pytest.param("explicit", marks=pytest.mark.slow), "batched"])
@pytest.mark.parametrize(("backfill", "low_s", "high_s"), [("greedy", 1330, 1470), ("easy", 30, 90)])
def test_a_reservation_keeps_a_large_request_from_starving(model, backfill, low_s, high_s, tmp_path):
    """Without one it waits for all others, 210 x 60 s / 9. With one, for at most those that run."""
    masters = "fuxi.application_master={cores: 0.01, memory: 1MB}"
    result = simulate(write_queue(tmp_path), model, masters, f"fuxi.schedule.backfill={backfill}")
    assert low_s < completions_s(result)["big.j-0"] < high_s


@pytest.mark.slow
@both_models
def test_small_workers_do_not_starve_a_gang(model, tmp_path):
    """The gang needs 24 of 32 cores. What runs at its arrival ends within 90 s."""
    loads = [
        job("small", "0s", {"t": task(1, SPREAD)}, 28) | {"limit": None},
        job("gang", "100s", {"t": task(6, "10s", 4, gang=True)}),
    ]
    path = write(tmp_path, loads, duration="4m")
    masters = "fuxi.application_master={cores: 0.01, memory: 1MB}"
    assert completions_s(simulate(path, model, masters))["gang.j-0"] < 90 + 10 + 3
    assert "gang.j-0" not in completions_s(simulate(path, model, masters, "fuxi.schedule.backfill=greedy"))


@pytest.mark.slow
@both_models
def test_a_limit_on_masters_that_keeps_cores_idle_gets_a_warning(model, tmp_path):
    """A tenth of 32 cores holds 6 masters, so 12 jobs of one core run in two rounds."""
    result = simulate(write(tmp_path, [job("a", "0s", {"t": task(1, "200s")}, 12)], sample_every="10s"), model)
    assert result.metrics["fuxi.makespan_s"] == pytest.approx(2 * 201.7, abs=1.5)
    (warning,) = result.warnings
    assert "up to 6 jobs waited without a master" in warning


@both_models
def test_a_gang_that_loses_a_machine_starts_again_as_a_whole(model, tmp_path):
    """The crash at 50 s is noticed after 30 s; then the gang runs its 100 s on the other machines."""
    crash = {"kind": "machine-loss", "at": "50s", "target": {"machine": "r0/m4"}}
    result = simulate(
        write(tmp_path, [job("g", "5s", {"t": task(30, "100s", gang=True)})], (1, 5), faults=[crash]), model
    )
    assert completions_s(result)["g.j-0"] == pytest.approx(50 + 29 + 100.6 - 5, abs=2.5)
    assert result.metrics["fuxi.reruns_count"] == 30


@both_models
def test_a_gang_holds_its_cores_until_its_last_instance_ends(model, tmp_path):
    first = task(2, "0s", 8, gang=True) | {"times": ["10s", "100s"]}
    del first["time"]
    loads = [job("a", "5s", {"t": first}), job("b", "8s", {"t": task(1, "10s", 8, gang=True)})]
    assert starts_s(simulate(write(tmp_path, loads, (1, 2)), model))["b.j-0"] == pytest.approx(5 + 1.7 + 100.6, abs=0.5)


@both_models
def test_an_urgent_gang_preempts_one_whole_gang_and_no_more(model, tmp_path):
    """Two gangs have 16 cores each. The urgent one needs 12, so one of them is enough, at the adjustment at 60 s."""
    low = job("low", "5s", {"t": task(16, "300s", gang=True)}, 2)
    result = simulate(write(tmp_path, [low, job("high", "20s", {"t": task(12, "30s", gang=True)}, priority=5)]), model)
    assert starts_s(result)["high.j-0"] == pytest.approx(60.6, abs=1.2)
    assert result.metrics["fuxi.attempts_preempted_count"] == 16
    assert sorted(completions_s(result).values())[1:] == pytest.approx([301.7, 386.2], abs=1.5)


@both_models
def test_a_gang_that_would_not_fit_anyway_preempts_nothing(model, tmp_path):
    loads = [
        job("low", "5s", {"t": task(8, "200s")}),
        job("equal", "5s", {"t": task(16, "300s", gang=True)}, priority=5),
        job("high", "20s", {"t": task(20, "30s", gang=True)}, priority=5),
    ]
    result = simulate(write(tmp_path, loads), model)
    assert result.metrics["fuxi.reruns_count"] == 0
    assert starts_s(result)["high.j-0"] == pytest.approx(307.3, abs=1)


@pytest.mark.slow
@pytest.mark.parametrize("restarts_job_master", [False, True])
def test_a_new_master_keeps_the_order_and_the_reservation(restarts_job_master, tmp_path):
    """After the failover, job 3 would fit but end after the shadow time of job 2; job 4 ends before it."""
    jobs = [
        RigidJob(0, 0, 1, 1, 1),
        RigidJob(1, 100, 200, 20, 200),
        RigidJob(2, 105, 50, 32, 50),
        RigidJob(3, 180, 150, 8, 150),
        RigidJob(4, 185, 60, 8, 60),
    ]
    path = write_trace(tmp_path, jobs, 4, 8, "12m")
    kills = ["{kind: process-kill, at: 150s, target: {leader: fuxi.master}}"]
    if restarts_job_master:
        kills.append("{kind: process-kill, at: 130s, target: {role: fuxi.jobmaster, mode: all}}")
    result = simulate(path, "explicit", "fuxi.masters=2", f"faults=[{', '.join(kills)}]")
    assert result.tables.lookup("fuxi.job_ended", "job", "attempt")["t.job-1"] == 1 + restarts_job_master
    assert result.metrics["fuxi.failover_s.max"] > 0
    assert np.abs(list_delays_s(jobs, starts_s(result), schedule(jobs, 32, "easy"))).max() < 3.5


def test_a_gang_that_is_larger_than_the_cluster_is_rejected(tmp_path):
    with pytest.raises(ScenarioError, match="all its 9 instances at once, and the machines have room for 8"):
        load(write(tmp_path, [job("g", "0s", {"t": task(9, "1s", 3, gang=True)})]))


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(("fairness", "order"), [("fifo", "abc"), ("shortest-work", "cba"), ("critical-path", "bac")])
def test_policies_see_the_remaining_work_and_the_graph(model, fairness, order, tmp_path):
    """Work and longest path: a has 140 core-seconds and 20 s, b has 120 and 40 s, c has 70 and 10 s."""
    chain = {"x": task(1, "20s", 5), "y": task(1, "20s", 1, after="x")}
    loads = [job("first", "2s", {"t": task(1, "30s", 7)}), job("a", "5s", {"t": task(1, "20s", 7)})]
    loads += [job("b", "7s", chain), job("c", "9s", {"t": task(1, "10s", 7)})]
    masters = "fuxi.application_master={cores: 0.01, memory: 1MB}"
    starts = starts_s(simulate(write(tmp_path, loads, (1, 1)), model, masters, f"fuxi.schedule.fairness={fairness}"))
    assert "".join(sorted("abc", key=lambda name: starts[f"{name}.j-0"])) == order


@pytest.mark.slow
@both_models
def test_a_small_job_takes_workers_from_a_large_one_between_instances(model, tmp_path):
    """Under shortest-work it waits for one instance of 10 s, under fifo for all 50 rounds."""
    path = write(tmp_path, [job("large", "2s", {"t": task(1500, "10s")}), job("small", "60s", {"t": task(10, "5s")})])
    assert completions_s(simulate(path, model, "fuxi.schedule.fairness=shortest-work"))["small.j-0"] < 1.2 + 5 + 10 + 6
    assert completions_s(simulate(path, model))["small.j-0"] > 400


AGING = """
from feitian_sim.fuxi.scheduler.fairness import FairnessPolicy


class HighestResponseRatio(FairnessPolicy):
    def key(self, party):
        return -party.age_s / party.job.remaining_core_s if party.job and party.job.remaining_core_s else 0.0
"""


@both_models
def test_a_policy_sees_the_ages_grow(model, tmp_path):
    """At 103 s, a has 93 / 40 and b has 13 / 4. At b's arrival, a was ahead."""
    (tmp_path / "aging.py").write_text(AGING)
    rigid = [("first", "1s", "100s"), ("a", "10s", "40s"), ("b", "90s", "4s")]
    path = write(tmp_path, [job(name, at, {"t": task(8, time, gang=True)}) for name, at, time in rigid], (1, 1))
    starts = starts_s(simulate(path, model, "fuxi.schedule.fairness=aging.py:HighestResponseRatio"))
    assert starts["b.j-0"] < starts["a.j-0"]


EXACT_FIT = """\
name: exact-fit
duration: 1m
cluster: {racks: 1, machines_per_rack: 1, machine: {cores: 4, memory: 8GB}}
fuxi: {masters: 1, resources: {reserved_cores: 0, reserved_memory: 0B}}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs: [{name: job, tasks: {pod: {instances: 4, time: 10s, resources: {cpu: 1, memory: 2GB}}}}]
"""


@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(
    "setting", ["load[0].jobs[0].tasks.pod.gang=true", "fuxi.application_master={cores: 0, memory: 0B}"]
)
def test_a_master_without_resources_leaves_room_for_an_exact_fit(model: str, setting: str):
    """Four instances of 10 s fill the machine. They need one wave, and two if the master takes even a byte."""
    metrics = build(load_text(EXACT_FIT, overrides=[f"fuxi.model={model}", setting])).run().metrics
    assert 10 <= metrics["fuxi.job_completion_s.max"] < 15
