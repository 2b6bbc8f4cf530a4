"""Means count the runs in which nothing happened, repeated runs count as one, and units survive a comparison."""

import io
import random
import re
from collections.abc import Sequence
from contextlib import redirect_stdout
from dataclasses import replace
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.compare.choice import choose_variant, list_statistical_caveats
from feitian_sim.experiments.compare.comparison import Comparison, build_comparison
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.results.summary import estimate_metrics, index_units
from feitian_sim.kernel.measures.shortfall import Shortfall
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.metrics import list_declared_metrics

WRITTEN = "pangu.repaired_bytes"
TIME = "pangu.time_at_risk_s"
REPLICA_BYTES = 64 * 2**20
RARE_REPAIRS = """
name: rare-repairs
duration: 30d
sample_every: 6h
cluster: {racks: 12, machines_per_rack: 1, machine: {disks: 2}}
pangu:
  redundancy: rs-6-3
  dataset: {bytes: 3GB, file_size: 384MiB}
faults:
  - {kind: disk-fail, rate: 200%/year, replace_after: 1d, target: {disk: "r*/m*/d0", mode: all}}
show: [pangu.repaired_bytes, pangu.replicas_repaired_count, pangu.repair_amplification_ratio]
variants:
  eager: {}
  lazy: {pangu.repair.lazy_below: 2}
"""
QUIET = """
name: quiet
duration: 1h
cluster: {racks: 4, machines_per_rack: 1}
pangu: {model: batched, dataset: {bytes: 1GB}}
"""
REPLAY = """
name: replay
duration: 20m
cluster: {racks: 2, machines_per_rack: 1, machine: {cores: 24}}
fuxi: {model: batched}
load:
  - {kind: fuxi-trace, format: alibaba-2018, file: trace.csv}
"""
ALARMS = """
name: alarms
duration: 30s
cluster: {racks: 5, machines_per_rack: 1}
shennong:
  inspect: 1s
  period: 1s
  rules: [{name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 3s, detects: [machine-crash]}]
faults: [{kind: machine-crash, at: 10s, duration: 15s, target: {machine: r4/m0}}]
show: ["shennong.detect_s[machine-crash].mean"]
sweep: {"shennong.rules[0].above": [3s, 9s]}
"""
OWN_LOAD = """
from feitian_sim.kernel.measures.plugin_metrics import record_metric
from feitian_sim.workloads.custom import CustomLoad


class Own(CustomLoad):
    def setup(self, context):
        pass

    def request(self, number):
        yield self.sleep("48ms")
        record_metric("answer_s", 0.048)
        record_metric("hit_ratio", 0.25)
"""
OWN = """
name: own
duration: 1s
cluster: {racks: 1, machines_per_rack: 1}
load:
  - {kind: "own.py:Own", clients: 1}
show: [plugin.answer_s.p99, plugin.hit_ratio.mean]
"""


@pytest.fixture(autouse=True)
def _in_own_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def write_scenario(text: str) -> Path:
    path = Path("scenario.yaml")
    path.write_text(text, encoding="utf-8")
    return path


def show(command: str, scenario: str, *options: str) -> str:
    """Return the screen of a command, with single spaces."""
    arguments = [command, str(write_scenario(scenario)), "-j", "1", "--no-figures", *options]
    with redirect_stdout(io.StringIO()) as screen:
        assert invoke(arguments) == 0
    return " ".join(screen.getvalue().split())


def create_record(run: int, metrics: dict[str, float]) -> RunRecord:
    return RunRecord(run=run, digest=str(run), events=0, facts=0, cpu_seconds=0, wall_seconds=0, metrics=metrics)


def compare_times(**times_s: Sequence[float]) -> Comparison:
    records = [
        (label, create_record(run, {TIME: time_s})) for label, own in times_s.items() for run, time_s in enumerate(own)
    ]
    return replace(build_comparison(records, list(times_s), "a", index_units(list_declared_metrics())), objective=TIME)


@pytest.mark.release
def test_runs_without_a_repair_count_in_the_mean():
    screen = show("compare", RARE_REPAIRS, "--runs", "6")
    assert re.search(r"Repair read amplification [\d.]+ \(3 of 6 runs\) ~ 6 \(2 of 6 runs\)", screen)
    results = feitian_sim.compare("scenario.yaml", runs=6)
    for variant, replica_count in results.values("pangu.replicas_repaired_count").items():
        # A few shards are shorter than a chunk.
        assert results.values(WRITTEN)[variant] == pytest.approx(replica_count * REPLICA_BYTES, rel=0.02)
    assert (results.directory / "summary.csv").read_text(encoding="utf-8").count(f",{WRITTEN},") == 12
    (repair_time,) = (row for row in results.document["metrics"] if row["name"] == "incident.repair_s")
    assert [cell["runs"] for cell in repair_time["variants"].values()] == [6, 6]


@pytest.mark.release
def test_a_total_is_zero_in_the_results_but_adds_no_row_and_meets_no_expectation():
    results = feitian_sim.run(write_scenario(f"{QUIET}expect: ['{WRITTEN} < 1GB']"), runs=2)
    assert results.metrics[WRITTEN] == 0
    assert results.expectations[0]["value"] is None
    assert "pangu.recovery_s.max" not in results.metrics
    frame = feitian_sim.sweep(write_scenario(QUIET), {"cluster.racks": [4, 5]})
    assert frame[frame["metric"] == WRITTEN]["value"].tolist() == [0, 0]
    for screen in (show("run", QUIET, "--all"), show("compare", QUIET, "--all", "--vary", "cluster.racks=4,5")):
        assert not re.search(r"repaired_bytes|written by repair|rebalancing time", screen, re.IGNORECASE)


def test_a_total_that_one_run_withholds_has_no_mean():
    idle = replace(create_record(0, {}), idle_totals=(WRITTEN,))
    (estimate,) = estimate_metrics([idle, create_record(1, {WRITTEN: 10})], {})
    assert (estimate.value, estimate.runs, estimate.is_idle) == (5, 2, False)
    withholding = replace(create_record(1, {}), shortfalls=(Shortfall("key", "reason", WRITTEN),))
    assert estimate_metrics([idle, withholding], {}) == ()


@pytest.mark.slow
def test_the_runs_of_a_replay_count_as_one():
    draws = random.Random(1)
    rows = [f"M1,{draws.choice([2, 10, 40])},j_{job},1,Terminated,{job + 1},{job + 21},100,0.3\n" for job in range(10)]
    Path("trace.csv").write_text("".join(rows), encoding="utf-8")
    options = ["--vary", "fuxi.tubo.process_start=500ms,501ms", "--objective", "fuxi.job_completion_s.mean"]
    screen = show("compare", REPLAY, "--runs", "2", "--all", *options)
    assert screen.count("one and the same run") == 1
    assert re.search(r"Mean job completion time [\d.]+ s \? ", screen)
    assert re.search(r"runner-up is process_start=50.ms .* untested", screen)
    assert not re.search(r"\d to [-+]?\d", screen.partition("What was compared")[0])


def test_a_variant_that_varies_keeps_its_interval_against_one_that_repeats():
    comparison = compare_times(a=(5, 5, 5), b=(1, 1.1, 1.2), c=(9, 9, 9))
    varying, repeating = (comparison.subtract(TIME, label, "a") for label in "bc")
    assert varying is not None
    assert varying.is_within_chance is False
    assert repeating is not None
    assert repeating.is_within_chance is None
    assert "a and c" in list_statistical_caveats(comparison)[0]
    assert "runner-up" not in " ".join(choose_variant(comparison).sentences)


def test_a_choice_from_one_run_names_the_runner_up():
    choice = choose_variant(compare_times(a=(9,), b=(1,), c=(2,)))
    assert choice.chosen == ("b",)
    assert re.search(r"runner-up is c \(2 s\).*untested", " ".join(choice.sentences))


@pytest.mark.slow
def test_a_filtered_metric_keeps_its_unit():
    assert re.search(r"\(machine-crash\), mean [\d.]+ s [\d.]+ s", show("compare", ALARMS, "--runs", "1"))


@pytest.mark.slow
def test_the_metric_of_a_plugin_keeps_its_unit():
    Path("own.py").write_text(OWN_LOAD, encoding="utf-8")
    screen = show("compare", OWN, "--runs", "1", "--vary", "load[0].clients=1,2")
    assert "48 ms 48 ms" in screen
    assert "25 % 25 %" in screen


@pytest.mark.slow
def test_lazy_repair_has_the_note_that_shards_are_rebuilt_one_by_one():
    text = """
name: lazy
duration: 10d
sample_every: 6h
cluster: {racks: 18, machines_per_rack: 1, machine: {disks: 1}}
pangu:
  redundancy: rs-10-4
  dataset: {bytes: 6400MiB, file_size: 640MiB}
  repair: {lazy_below: 4}
faults:
  - {kind: machine-loss, at: 1d, target: {machine: r16/m0}}
  - {kind: machine-loss, at: 5d, target: {machine: r17/m0}}
"""
    assert "piecewise-repair" in [diagnostic.code for diagnostic in build(load_text(text)).run().diagnostics]


@pytest.mark.slow
def test_a_workload_without_a_request_counts_as_zero_and_no_total_lacks_its_workload(tmp_path: Path):
    load = {"kind": "requests", "name": "rare", "arrival": {"kind": "poisson", "rate": "0.1/s"}, "service": "1ms"}
    scenario = {"name": "rare", "duration": "10s", "runs": 8, "cluster": {"racks": 1, "machines_per_rack": 1}}
    results = feitian_sim.run(scenario | {"load": [load]}, output=tmp_path)
    requests = results.requests
    assert 0 < requests["run"].nunique() < 8
    assert results.metrics["workloads.requests_count[rare]"] == len(requests) / 8
    assert "workloads.requests_count" not in results.metrics
