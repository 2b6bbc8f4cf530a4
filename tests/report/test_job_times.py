"""Where the time of jobs went: against closed forms in both models, and as a reader sees it."""

import random
import re
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.experiments.results.job_times import MASTER, PHASES, WHOLE_JOB, measure_job_times
from feitian_sim.fuxi.job.phase_log import Phase, PhaseLog
from feitian_sim.fuxi.job.plan import TaskPlan
from feitian_sim.kernel import SECOND
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.fuxi.runs import MODELS, completions_s, job, simulate, task, write

STARTS = ("fuxi.application_master.start=2s", "fuxi.tubo.process_start=1s", "fuxi.tubo.kill=0s")


def read_times(result: RunResult, load: str) -> dict[str, dict[str, float]]:
    """Return the phases of each part of a load's only job, and check that they add up."""
    (group,) = [group for group in measure_job_times(result.tables) if group.template.load == load]
    if group.outcome != "unfinished":
        assert group.whole.total_s == pytest.approx(completions_s(result)[f"{load}.j-0"], abs=0.1)
    assert all(min(part.phases_s) >= 0 for part in group.parts)
    return {part.name: dict(zip(PHASES, part.phases_s, strict=True)) for part in (group.whole, *group.parts)}


def expect(**times_s: float) -> Any:
    """Allow for the messages and snapshots of the explicit model."""
    return pytest.approx(dict.fromkeys(PHASES, 0.0) | times_s, abs=0.25, rel=0.02)


def test_the_division_equals_a_count_of_each_second() -> None:
    draws = random.Random(1)
    periods = [(draws.choice(list(Phase)), start := draws.randrange(90), start + draws.randrange(9)) for _ in range(40)]
    log = PhaseLog(5 * SECOND)
    for phase, start, end in periods:
        log.add(phase, start * SECOND, end * SECOND)
    expected_ns = dict.fromkeys(PHASES, 0.0)
    for second in range(5, 100):
        busy = [phase.name.lower() for phase, start, end in periods if start <= second < end] or ["wait"]
        for name in busy:
            expected_ns[name] += SECOND / len(busy)
    fact = log.summarize("job", TaskPlan("map", 1, ()), 100 * SECOND)
    found_ns = {name: getattr(fact, f"{name}_ns") for name in PHASES}
    assert found_ns == pytest.approx(expected_ns)
    assert sum(found_ns.values()) == 95 * SECOND


@pytest.mark.parametrize("model", MODELS)
def test_a_job_waits_behind_another(tmp_path: Path, model: str) -> None:
    """The first holds all machines from 12 s to 33 s. The second has its master at 17 s, and runs three waves."""
    loads = [job("first", "10s", {"t": task(4, "20s", cpu=5)}), job("second", "15s", {"t": task(12, "2s", cpu=5)})]
    times = read_times(simulate(write(tmp_path, loads, duration="45s", sample_every="5s"), model, *STARTS), "second")
    assert times[MASTER] == expect(start=2)
    assert times["t"] == expect(wait=16, start=1, compute=6)
    assert times[WHOLE_JOB] == expect(wait=16, start=3, compute=6)


@pytest.mark.parametrize("model", MODELS)
def test_unfinished_jobs_count_until_the_end(tmp_path: Path, model: str) -> None:
    loads = [job("first", "10s", {"t": task(1, "1h")}), job("second", "15s", {"t": task(1, "2s")})]
    path = write(tmp_path, loads, duration="30s", sample_every="5s")
    result = simulate(path, model, *STARTS, "fuxi.schedule.master_share=0.0001")
    assert read_times(result, "first")["t"] == expect(start=1, other=17)
    assert read_times(result, "second")[MASTER] == expect(wait=15)


@pytest.mark.parametrize("model", MODELS)
def test_a_stopped_job_keeps_its_phases(tmp_path: Path, model: str) -> None:
    loads = [job("cut", "10s", {"t": task(2, "10s", workers=1)}) | {"time_limit": "18s"}]
    result = simulate(write(tmp_path, loads, duration="30s", sample_every="5s"), model, *STARTS)
    assert read_times(result, "cut")[WHOLE_JOB] == expect(start=3, compute=10, other=5)


@pytest.mark.parametrize("model", MODELS)
def test_overlapping_tasks_count_once_for_the_job(tmp_path: Path, model: str) -> None:
    loads = [job("fork", "10s", {"short": task(1, "4s"), "long": task(1, "10s")})]
    result = simulate(write(tmp_path, loads, duration="30s", sample_every="5s"), model, *STARTS)
    assert read_times(result, "fork")[WHOLE_JOB] == expect(start=3, compute=10)


@pytest.mark.slow
def test_the_report_groups_jobs_and_names_a_task_without_compute_time(tmp_path: Path) -> None:
    loads = [job("etl", "0s", {"map": task(4, "3s", workers=2), "idle": {"instances": 1, "after": "map"}}, count=3)]
    fuxi = {"model": "batched", "application_master": {"start": "2s"}, "tubo": {"process_start": "1s"}}
    results = feitian_sim.run(
        write(tmp_path, loads, duration="30s", sample_every="5s", fuxi=fuxi), output=tmp_path / "out"
    )
    screen = " ".join(repr(results).split())
    assert "Mean job completion time 10 s" in screen
    assert "etl, 3 jobs 10.0 0.0 4.0 0.0 0.0 6.0 0.0" in screen
    assert "map 7.0 0.0 1.0 0.0 0.0 6.0 0.0 2.0" in screen
    assert "no compute time is stated for etl.j.idle, so" in screen
    assert results.job_times["total_s"].tolist() == pytest.approx([10, 2, 7, 1])


@pytest.mark.parametrize("model", MODELS)
def test_data_phases_take_their_bytes_over_the_bandwidth(tmp_path: Path, model: str) -> None:
    """One instance reads 60 MB from a disk of 30 MB/s; the next fetches 30 MB from memory, spills and rereads them."""
    tasks = {
        "scan": task(1, "0s", input={"bytes": "60MB"}, rate="20MB/s", output={"ratio": 0.5}),
        "sort": task(1, "0s", after="scan", sort={"memory": 0.1}, output={"to": "pangu", "ratio": 2}),
    }
    pangu = {"model": model, "dataset": {"bytes": "60MB"}}
    path = write(tmp_path, [job("sort", "10s", tasks)], (3, 1), duration="40s", sample_every="5s", pangu=pangu)
    disk = "cluster.machine.disk={read_bandwidth: 30MB/s, write_bandwidth: 30MB/s, seek: 1us}"
    times = read_times(simulate(path, model, *STARTS, disk, "cluster.machine.disks=1"), "sort")
    assert times["scan"] == expect(start=1, read=2, compute=3, write=1)
    assert times["scan"]["shuffle"] == times["sort"]["read"] == 0
    assert times["sort"] == expect(start=1, shuffle=2, write=2)


@pytest.mark.parametrize("model", MODELS)
def test_a_slow_machine_lengthens_the_computing(tmp_path: Path, model: str) -> None:
    """From 15 s on, the remaining 4 s take three times as long. The batched job changes its representation then."""
    faults = [{"kind": "machine-slow", "at": "15s", "factor": 3, "target": {"machine": "r0/m0"}}]
    loads = [job("slow", "10s", {"t": task(4, "6s", cpu=5, backup=False)})]
    result = simulate(write(tmp_path, loads, duration="30s", sample_every="5s", faults=faults), model, *STARTS)
    assert read_times(result, "slow")["t"] == expect(start=1, compute=14)


def test_a_task_keeps_its_time_from_before_a_failover(tmp_path: Path) -> None:
    faults = [{"kind": "process-kill", "at": "22s", "target": {"role": "fuxi.jobmaster", "mode": "all"}}]
    loads = [job("long", "10s", {"t": task(5, "4s", workers=1)})]
    result = simulate(write(tmp_path, loads, duration="60s", faults=faults), "explicit", *STARTS)
    times = read_times(result, "long")["t"]
    assert sum(times.values()) == pytest.approx(completions_s(result)["long.j-0"] - 2, abs=0.25)
    # Only the third instance ran under both masters.
    assert 16 <= times["compute"] <= 20


@pytest.mark.slow
@pytest.mark.parametrize(
    ("time_limit", "pattern"), [("5s", "Warning 1 job failed: stopped"), ("1h", "cut, 1 unfinished")]
)
def test_the_report_shows_a_job_that_did_not_succeed(tmp_path: Path, time_limit: str, pattern: str) -> None:
    loads = [job("cut", "0s", {"t": task(1, "1m")}) | {"time_limit": time_limit}]
    path = write(tmp_path, loads, duration="10s", sample_every="5s", fuxi={"model": "batched"})
    assert re.search(pattern, " ".join(repr(feitian_sim.run(path, output=tmp_path / "out")).split()))


@pytest.mark.slow
@pytest.mark.parametrize("has_cache", [False, True])
def test_the_legend_names_the_page_cache_of_a_shuffle(tmp_path: Path, has_cache: bool) -> None:
    loads = [job("sort", "0s", {"map": task(2, "1s", output={"bytes": "1MB"}), "reduce": task(2, "1s", after="map")})]
    path = write(
        tmp_path, loads, duration="10s", sample_every="5s", fuxi={"jobs": {"shuffle": {"page_cache": has_cache}}}
    )
    screen = " ".join(repr(feitian_sim.run(path, output=tmp_path / "out")).split())
    assert ("shuffle reads from memory" in screen) == has_cache


@pytest.mark.slow
def test_a_comparison_of_one_job_states_its_time_in_one_unit(tmp_path: Path) -> None:
    """The difference is not large, and the two times alone would have different units."""
    path = write(tmp_path, [job("etl", "0s", {"t": task(1, "280s")})], duration="6m", fuxi={"model": "batched"})
    vary = {"load[0].jobs[0].tasks.t.time": ["280s", "320s"]}
    screen = " ".join(repr(feitian_sim.compare(path, vary=vary, runs=1, output=tmp_path / "out")).split())
    assert re.search(r"Mean job completion time [\d.]+ (\w+) [\d.]+ \1 ", screen)
    assert "throughput" not in screen.lower()
