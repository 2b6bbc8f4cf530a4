"""Fuxi's batched model against the explicit one, and against itself without waves."""

from pathlib import Path
from random import Random
from typing import Any

import numpy as np
import pytest

from feitian_sim.fuxi.batched import cell
from feitian_sim.fuxi.batched import lint as batched_lint
from feitian_sim.kernel import ScenarioError
from feitian_sim.report.figures.run.jobs import read_all_attempts
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import build
from tests.support.fuxi.batch_scheduler import draw_jobs, format_swf
from tests.support.fuxi.runs import MODELS, completions_s, job, simulate, task, write

SPREAD = {"kind": "uniform", "low": "20s", "high": "40s"}
DIAMOND = {
    "a": task(20, "30s"),
    "b": task(10, "20s", after="a", workers=4),
    "c": task(3, "45s", 2, after="a"),
    "d": task(1, "5s", after=["b", "c"]),
}


def fault(kind: str, at: str, target: dict[str, Any], **keys: Any) -> dict[str, Any]:
    return {"faults": [{"kind": kind, "at": at, "target": target, **keys}]}


_MACHINE, _GROUPS = {"machine": "r2/m1"}, [{"name": "x", "minimum": 0.5}, {"name": "y", "minimum": 0.5}]
_WIDE = [job("j", "5s", {"t": task(60, "100s")})]
#: Loads, other keys, and a metric that shows the mechanism at work.
CASES: dict[str, tuple[list[Any], dict[str, Any], str]] = {
    "graph": ([job("j", "5s", DIAMOND, 2)], {}, "instances_count"),
    "drawn times": ([job("j", "5s", {"t": task(200, SPREAD)})], {}, "attempts_count"),
    "failures": ([job("j", "5s", {"t": task(50, "20s", failures=0.1)})], {}, "attempts_failed_count"),
    "stream": (
        [job("j", "5s", {"m": task(40, SPREAD, workers=20), "r": task(4, "10s", after={"m": "stream"})})],
        {},
        "instances_count",
    ),
    "machine loss": (_WIDE, fault("machine-loss", "50s", _MACHINE), "reruns_count"),
    "reboot": (_WIDE, fault("machine-crash", "50s", _MACHINE, duration="10s"), "reruns_count"),
    "rack": (_WIDE, fault("rack-power-loss", "50s", {"rack": "r2"}, duration="2m"), "machines_lost_count"),
    "switch": (_WIDE, fault("switch-loss", "50s", {"rack": "r2"}, duration="5m"), "reruns_count"),
    "short partition": (_WIDE, fault("switch-loss", "50s", {"rack": "r2"}, duration="10s"), "instances_count"),
    "straggler": (_WIDE, fault("machine-slow", "20s", _MACHINE, factor=8), "backups_count"),
    "priority": (
        [job("low", "5s", {"t": task(100, "200s")}), job("high", "20s", {"t": task(30, "20s")}, priority=3)],
        {},
        "reruns_count",
    ),
    "quota": (
        [job("x", "5s", {"t": task(100, "200s")}, group="x"), job("y", "20s", {"t": task(30, "20s")}, group="y")],
        {"fuxi": {"masters": 1, "schedule": {"groups": _GROUPS}}},
        "quota_wait_s",
    ),
    "drf": (
        [job("a", "5s", {"t": task(600, "40s")}), job("b", "20s", {"t": task(100, "40s", 2)})],
        {"fuxi": {"masters": 1, "schedule": {"fairness": "drf"}}},
        "instances_count",
    ),
    "time limit": ([job("j", "5s", DIAMOND) | {"time_limit": "50s"}], {}, "jobs_failed_count"),
}


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_both_models_agree(case: str, tmp_path: Path):
    loads, keys, metric = CASES[case]
    path = write(tmp_path, loads, (3, 4), **keys)
    explicit, batched = (simulate(path, model) for model in MODELS)
    assert completions_s(batched) == pytest.approx(completions_s(explicit), rel=0.02)
    ours, theirs = batched.metrics, explicit.metrics
    assert theirs[f"fuxi.{metric}"] > 0
    for name in (f"fuxi.{metric}", "fuxi.cpu_used_ratio", "fuxi.job_wait_s.mean", "hardware.energy_kwh"):
        assert ours[name] == pytest.approx(theirs[name], rel=0.05, abs=0.05 * name.endswith("mean")), name


@pytest.mark.slow
@pytest.mark.parametrize("has_pangu", [False, True])
def test_the_same_job_masters_time_out_on_a_lost_nuwa_server(has_pangu: bool, tmp_path: Path):
    loads = [job(f"j{number}", f"{50 + 8 * number}s", {"t": task(1, "1s")}) for number in range(10)]
    keys = fault("machine-loss", "1s", {"machine": "r3/m1"})
    path = write(tmp_path, loads, (4, 2), duration="135s", fuxi={}, **keys)
    explicit, batched = (completions_s(simulate(path, model, *[f"pangu.model={model}"] * has_pangu)) for model in MODELS)
    assert batched == pytest.approx(explicit, abs=0.3)
    # The request's deadline and one backoff.
    assert max(batched.values()) - min(batched.values()) == pytest.approx(2.1)


def test_the_batched_model_has_the_metrics_of_jobs_and_resources(tmp_path: Path):
    path = write(tmp_path, [job("j", "5s", DIAMOND)], (3, 4), duration="80s")
    explicit, batched = ({name for name in simulate(path, model).metrics if name.startswith("fuxi.")} for model in MODELS)
    assert {name.split(".")[1].split("_")[0] for name in explicit ^ batched} == {"decision", "decisions", "leaderless"}


def test_a_job_whose_master_is_lost_gets_another(tmp_path: Path):
    """Its first round ends at 21.7 s. The second waits for the timeout at 40 s and a new master.

    That master first tries the Nuwa server of the lost machine, which costs 2.1 s.
    """
    path = write(tmp_path, [job("j", "0s", {"t": task(4, "20s", 4, workers=2)})], (3, 1), duration="3m")
    machine = simulate(path, "batched").tables.read_column("fuxi.app_started", "machine")[0]
    result = simulate(path, "batched", f"faults=[{{kind: machine-loss, at: 10s, target: {{machine: {machine}}}}}]")
    assert completions_s(result)["j.j-0"] == pytest.approx(39 + 1.2 + 2.1 + 20, abs=2)
    assert result.tables.read_column("fuxi.app_started", "attempt").tolist() == [1, 2]


def draw_scenario(seed: int, folder: Path) -> Path:
    random = Random(seed)
    loads = []
    for number in range(6):
        tasks: dict[str, Any] = {}
        for name in "abc"[: random.randint(1, 3)]:
            keys = random.choice(({}, {}, {"workers": 3}, {"gang": True}, {"gang": True, "requested_time": "50s"}))
            after = random.sample(sorted(tasks), random.randint(0, len(tasks)))
            count = random.randint(1, 12 if "gang" in keys else 60)
            tasks[name] = task(count, f"{random.uniform(3, 40):.3f}s", random.choice((1, 1, 3)), after=after, **keys)
        loads.append(job(f"l{number}", f"{random.uniform(0, 90):.3f}s", tasks, priority=random.choice((0, 0, 1))))
    schedule = {
        "fairness": random.choice(("fifo", "drf", "shortest-work", "critical-path")),
        "backfill": random.choice(("easy", "easy", "none", "greedy")),
    }
    kinds = ({"kind": "machine-crash"}, {"kind": "machine-slow", "factor": 4}, {"kind": "link-loss"})
    faults = [
        random.choice(kinds)
        | {"at": f"{random.randint(5, 150)}s", "duration": f"{random.randint(2, 70)}s"}
        | {"target": {"machine": f"r{random.randrange(3)}/m{random.randrange(3)}"}}
        for _ in range(random.randint(0, 5))
    ]
    return write(folder, loads, (3, 3), faults=faults, fuxi={"schedule": schedule}, duration="1h", sample_every="10m")


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(25), pytest.param(range(25, 45), marks=pytest.mark.slow)], ids=str)
def test_every_instance_of_random_jobs_succeeds_once_and_all_resources_return(seeds: range, tmp_path: Path):
    for seed in seeds:
        platform = build(load(draw_scenario(seed, tmp_path), ("fuxi.model=batched",)))
        result = platform.run()
        scheduler = platform.cell(cell.BatchedFuxi)._scheduler
        scheduler.check()
        assert (len(completions_s(result)), scheduler.sum_used()) == (6, (0, 0, 0)), seed
        for name, instances in result.tables.lookup("fuxi.job_ended", "job", "instances").items():
            attempts = read_all_attempts(result.tables, name)
            succeeded = list(zip(attempts["task"][attempts["ok"]], attempts["instance"][attempts["ok"]], strict=True))
            assert len(set(succeeded)) == len(succeeded) == instances, (seed, name)
        assert result.tables.read_column("fuxi.usage", "used")[-3:].tolist() == [0, 0, 0], seed
        assert result.tables.read_column("fuxi.queue", "instances_running")[-1] == 0, seed


@pytest.mark.release
def test_waves_give_what_job_masters_give(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    def measure_s() -> np.ndarray:
        runs = (simulate(draw_scenario(seed, tmp_path), "batched") for seed in range(15))
        return np.array([result.metrics["fuxi.job_completion_s.mean"] for result in runs])

    with_waves = measure_s()
    monkeypatch.setattr(cell, "is_uniform", lambda plan: False)
    differences = np.abs(with_waves / measure_s() - 1)
    assert np.median(differences) < 0.005
    assert differences.max() < 0.1


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("pangu={}", "cannot use explicit Pangu"),
        ("check={}", "has no messages to check"),
        ("faults=[{kind: process-kill, at: 1s, target: {leader: fuxi.master}}]", "has no fault process-kill"),
        ("faults=[{kind: machine-crash, at: 1s, target: {leader: fuxi.master}}]", "has no master failover"),
        ("load[0].jobs[0].tasks.a.package=/apps/a", "task a: the batched model has no packages"),
        (
            "load=[{kind: requests, arrival: {kind: poisson, rate: 1/s}, service: 1s}]",
            "has no services, and no load requests",
        ),
    ],
)
def test_what_is_left_out_is_rejected_by_name(setting: str, message: str, tmp_path: Path):
    with pytest.raises(ScenarioError, match=f"{message}.*set fuxi.model: explicit"):
        simulate(write(tmp_path, [job("j", "5s", DIAMOND)]), "batched", setting)


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("load[0].jobs[0].tasks.a.output={bytes: 1GB}", "leaves out data transfer: 1 job"),
        (
            "faults=[{kind: machine-crash, at: 1s, duration: 1s, target: {machine: r0/m3}}]",
            "the failover of the FuxiMaster",
        ),
        ("fuxi.offer=5m", "the FuxiMaster's queue"),
        ("fuxi.jobs.shuffle.fetches=1", "fuxi.jobs.shuffle.fetches has no effect in the batched model"),
    ],
)
def test_what_is_left_out_gets_a_warning(setting: str, message: str, tmp_path: Path):
    loaded = load(write(tmp_path, [job("j", "5s", DIAMOND)]), ("fuxi.model=batched", setting))
    (warning,) = (*loaded.warnings, *build(loaded).run().warnings)
    assert message in str(warning)


def test_lint_suggests_the_batched_model_for_a_long_replay(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(batched_lint, "_SLOW_S", 5)
    (tmp_path / "jobs.swf").write_text(format_swf(draw_jobs(1, 500, 32)))
    path = write(tmp_path, [{"kind": "fuxi-trace", "format": "swf", "file": "jobs.swf"}], duration="30d")
    assert ["set fuxi.model: batched" in str(warning) for warning in load(path).warnings] == [True]
    for setting in ("load[0].limit=100", "duration=1h", "fuxi.model=batched", "nuwa={}"):
        assert not load(path, (setting,)).warnings
