"""The oracle "figures against facts" accepts right figures, and finds faults planted in the code that draws them."""

from dataclasses import replace

import numpy as np
import pytest

from feitian_sim.report.data import curves
from feitian_sim.report.figures.run import traffic
from feitian_sim.report.figures.study import overlays
from feitian_sim.scenario import build, load
from feitian_sim.scenario.load import load_text
from tests.support.paths import REPOSITORY
from tests.tools.accuracy.figures import check_figures
from tests.tools.accuracy.plotted import collect_answer

_READS = """
name: reads
duration: 30s
cluster: {racks: 4, machines_per_rack: 2}
pangu: {dataset: {bytes: 1GB, file_size: 256MiB}}
load: [{kind: read, name: readers, read_size: 1MiB, stop: 20s, arrival: {kind: poisson, rate: 30/s}}]
"""


@pytest.fixture(scope="module")
def reads():
    loaded = load_text(_READS)
    return loaded, build(loaded).run()


@pytest.mark.slow
def test_right_figures_have_no_finding(reads):
    assert not list(check_figures(*reads))


@pytest.mark.parametrize(
    ("module", "function", "distort", "cause"),
    [
        (overlays, "average_steps", lambda y: np.roll(y, 8), "the throughput figure shows reads that no disk served"),
        (overlays, "average_steps", lambda y: np.roll(y, 8), "the throughput figure misses reads that the disks served"),
        (overlays, "average_steps", lambda y: 0.9 * y, "the throughput figure misses finished operations"),
        (traffic, "growth", lambda y: np.full_like(y, y.mean()), "the traffic figure exceeds the counters"),
        (overlays, "average_steps", lambda y: 2 * y, "the latency figure shows a wrong percentile"),
        (overlays, "average_steps", lambda y: y / 2, "the latency figure shows a wrong percentile"),
    ],
)
def test_a_distorted_curve_is_found(reads, monkeypatch, module, function, distort, cause):
    compute = getattr(module, function)

    def compute_wrongly(*arguments, **options):
        series = compute(*arguments, **options)
        return replace(series, y=distort(series.y))

    monkeypatch.setattr(module, function, compute_wrongly)
    assert cause in dict(check_figures(*reads))


_JOBS = """
name: jobs
duration: 1m
warmup: 5s
cluster: {racks: 2, machines_per_rack: 2, machine: {cores: 4}}
fuxi: {model: batched}
load:
  - kind: fuxi-jobs
    arrival: {kind: poisson, rate: 1/s}
    jobs: [{name: one, tasks: {work: {instances: 2, time: {kind: exponential, mean: 3s}, resources: {cpu: 1}}}}]
"""
_CRASH = "faults=[{kind: machine-loss, at: 2s, target: {machine: r1/m1}}]", "pangu.heartbeat.timeout=10s"


@pytest.fixture(scope="module")
def runs(reads):
    jobs, repair = load_text(_JOBS), load_text(_READS, overrides=(*_CRASH, "load=[]"))
    return {"reads": reads, "jobs": (jobs, build(jobs).run()), "repair": (repair, build(repair).run())}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("run", "function", "causes"),
    [
        ("reads", "average_steps", ["shows reads that no disk served"]),
        (
            "reads",
            "mean_over_runs",
            ["cdf overlay differs", "tail overlay shows", "throughput overlay shows a wrong per"],
        ),
        ("reads", "measure_after_warmup", ["wrong throughput"]),
        ("jobs", "mean_over_runs", ["completion overlay"]),
        ("jobs", "average_steps", ["utilization overlay", "overlaid throughput"]),
        ("repair", "mean_over_runs", ["recovery-curves overlay"]),
        ("repair", "average_steps", ["recovery overlay"]),
    ],
)
def test_a_doubled_overlay_is_found(runs, monkeypatch, run, function, causes):
    assert not list(check_figures(*runs[run]))
    module = curves if function == "measure_after_warmup" else overlays
    compute = getattr(module, function)

    def compute_wrongly(*arguments):
        right = compute(*arguments)
        if function == "measure_after_warmup":
            return replace(right, rate_per_s=2 * right.rate_per_s)
        return replace(right, y=2 * right.y)

    monkeypatch.setattr(module, function, compute_wrongly)
    reported = "; ".join(dict(check_figures(*runs[run])))
    assert [cause for cause in causes if cause not in reported] == []


@pytest.mark.slow
def test_the_requests_of_a_lock_load_are_its_acquisitions():
    loaded = load(REPOSITORY / "scenarios/nuwa/election-and-locks.yaml", ("duration=30s", "faults=[]", "warmup=0s"))
    result = build(loaded).run()
    (workers,) = collect_answer(loaded, result).loads
    assert workers.total.succeeded == result.tables.count("workloads.request", ok=True)
    assert not list(check_figures(loaded, result))
