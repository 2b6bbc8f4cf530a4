"""The oracle "figures against facts" accepts right figures, and finds faults planted in the code that draws them."""

from contextlib import suppress
from dataclasses import replace
from functools import cache

import numpy as np
import pandas as pd
import pytest

import feitian_sim
from feitian_sim.report.data import curves
from feitian_sim.report.figures.run import traffic
from feitian_sim.report.figures.study import overlays
from feitian_sim.scenario import build, load
from feitian_sim.scenario.load import load_text
from tests.support.paths import REPOSITORY
from tests.tools.accuracy.figure_events import FIGURE_NAMES, check_stored_figures, open_facts, read_figures
from tests.tools.accuracy.figures import check_figures
from tests.tools.accuracy.plotted import collect_answer
from tests.tools.digests import path_of, short_variant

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
        (overlays, "average_steps", lambda y: np.roll(y, 3), "the throughput figure shows reads that no disk served"),
        (overlays, "average_steps", lambda y: np.roll(y, 3), "the throughput figure misses reads that the disks served"),
        (overlays, "average_steps", lambda y: 0.9 * y, "the throughput figure misses finished operations"),
        (traffic, "trace_counter_rate", lambda y: np.full_like(y, y.mean()), "the traffic figure exceeds the counters"),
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
            "compute_mean_over_runs",
            ["cdf overlay differs", "tail overlay shows", "throughput overlay shows a wrong per"],
        ),
        ("reads", "measure_after_warmup", ["wrong throughput"]),
        ("jobs", "compute_mean_over_runs", ["completion overlay"]),
        ("jobs", "average_steps", ["utilization overlay", "overlaid throughput"]),
        ("repair", "compute_mean_over_runs", ["recovery-curves overlay"]),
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


#: Shipped examples, with what they need beyond their short variants. No fault is at a sample or at a round time, where
#: any bin would end.
_EXAMPLES = {
    "quickstart": "faults[0].at=11.3s duration=30s",
    "pangu/master-failover": "faults[0].at=11.3s",
    "pangu/online-beside-repair": "faults[0].at=7.3s duration=30s",
    # The batched model.
    "pangu/placement": "faults[0].at=433s load[0].arrival.rate=20/s",
    # Enough requests for thinning, and two faults.
    "nuwa/leader-failover": "faults[0].at=2.13s faults[0].duration=1s faults[2].at=5.27s faults[2].duration=2s "
    "load[0].clients=60",
    # Dropped arrivals.
    "nuwa/majority-loss": "faults[0].at=3.13s faults[0].restart_after=15s duration=24s load[1].max_in_flight=100",
    "fuxi/machine-loss": "variant=killed faults[0].at=6.3s faults[0].target.machine=r2/m0 duration=45s",
    "fuxi/service-partitions": "faults[0].at=8.3s duration=45s",
    "services/rds-failover": "faults[0].at=15.3s duration=40s",
    "services/ots-worker-loss": "faults[0].at=8.3s faults[1].at=13.7s",
    "services/oss-rack-loss": "faults[0].at=11.3s duration=40s",
    # Failed and unanswered requests.
    "overload/across-layers": "faults[0].at=27.3s duration=45s",
}
#: The batched model with requests that are long beside a bin.
_LONG_BATCHED = "faults[0].at=43.3s duration=2m sample_every=10s load[0].arrival.rate=1/s load[0].read_size=256MiB"


@pytest.fixture(scope="module")
def draw_example(tmp_path_factory):
    """Return a function that runs an example, and returns its facts and the CSV files of its figures."""

    @cache
    def draw(name, settings=""):
        folder = tmp_path_factory.mktemp("example")
        overrides = [*short_variant(name), *_EXAMPLES[name].split(), *settings.split()]
        results = feitian_sim.run(path_of(name), overrides=overrides, output=folder, baseline=False)
        for figure in FIGURE_NAMES:
            # The oracle reports a figure that should not have been omitted.
            with suppress(feitian_sim.ScenarioError):
                results.plot(figure).save(folder, formats=())
        return open_facts(results.run_folders[0]), read_figures(folder)

    return draw


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::feitian_sim.ScenarioWarning")
@pytest.mark.parametrize("example", [*((name,) for name in _EXAMPLES), ("pangu/placement", _LONG_BATCHED)], ids=" ".join)
def test_the_figures_of_an_example_follow_its_events(draw_example, example):
    facts, figures = draw_example(*example)
    assert facts.onsets_s
    assert list(check_stored_figures(facts, figures)) == []


def _shift(column, offset):
    return lambda rows: rows.assign(**{column: rows[column] + offset})


def _scale(factor):
    return lambda rows: rows.assign(y=factor * rows["y"])


def _drop_slowest(rows):
    return rows.drop(index=rows["y"].idxmax())


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::feitian_sim.ScenarioWarning")
@pytest.mark.parametrize(
    ("name", "figure", "series", "distort", "cause"),
    [
        ("quickstart", "throughput", "run", _shift("x", -0.1), "spans a fault"),
        ("quickstart", "recovery", "run", _scale(0.99), "byte rate in the recovery figure has a wrong integral"),
        ("quickstart", "recovery", "1 replica missing", _shift("x", -0.01), "degraded chunks before the fault"),
        ("quickstart", "recovery", "1 replica missing", _shift("x", 0.01), "differ from the losses and repairs"),
        ("quickstart", "recovery", "repair", _scale(0.9), "repair traffic differs"),
        ("quickstart", "recovery", "repair", _shift("x", -0.1), "starts before the loss is known"),
        ("pangu/placement", "redundancy", "1 replica missing", _scale(2), "differ from the losses and repairs"),
        ("pangu/placement", "recovery", "repair", _scale(1.1), "repair traffic differs"),
        ("pangu/placement", "recovery", "p99", _scale(2), "wrong percentile"),
        ("nuwa/leader-failover", "recovery", "succeeded", _drop_slowest, "thinning has lost the slowest"),
        ("nuwa/majority-loss", "recovery", "failed", _scale(0.9), "rate in the recovery figure has a wrong integral"),
        ("nuwa/majority-loss", "recovery", "dropped", lambda rows: rows[1:], "requests have no dots"),
        ("overload/across-layers", "recovery", "unanswered", _shift("x", -0.001), "a dot is no request"),
        ("overload/across-layers", "goodput", "goodput", _scale(1.1), "differs from the requests that ended"),
        ("fuxi/machine-loss", "job-gantt", "reduce", _shift("high", 0.001), "Gantt"),
    ],
)
def test_a_distorted_file_of_a_figure_is_found(draw_example, name, figure, series, distort, cause):
    facts, figures = draw_example(name)
    rows = figures[figure]
    is_chosen = (rows["series"] == series) & (rows["panel"] != "marks")
    distorted = pd.concat([rows[~is_chosen], distort(rows[is_chosen])])
    assert cause in "; ".join(dict(check_stored_figures(facts, figures | {figure: distorted})))
