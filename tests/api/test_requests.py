"""``results.requests``, and the cells of the table of workloads as metrics."""

import json
import shutil
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

import pytest

import feitian_sim
from feitian_sim.experiments.answer.answer import read_answer
from feitian_sim.experiments.answer.loads import list_table_workloads
from feitian_sim.experiments.results.manifest import list_reported
from feitian_sim.experiments.results.summary import evaluate_expectations
from feitian_sim.experiments.runs.progress import ProgressReporter
from feitian_sim.experiments.runs.run_folder import read_record
from feitian_sim.experiments.runs.single_run import run_once
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.runtime.segment_stats import WindowStats
from feitian_sim.runtime.workload_metrics import WORKLOAD_METRICS, list_values
from feitian_sim.scenario import load as load_scenario
from feitian_sim.scenario.reference.explain import explain
from tests.support.request_rules import recompute_row
from tests.tools.accuracy.load_scenarios import TEMPLATES, draw_load_scenario

Node = dict[str, Any]
COLUMNS = ["run", "workload", "operation", "start_s", "end_s", "latency_s", "outcome", "weight"]
_CLUSTER = {"racks": 4, "machines_per_rack": 2, "machine": {"cores": 32, "disks": 2, "disk": "ssd-1tb"}}


def _create_load(kind: str, name: str, rate: str, **keys: Any) -> Node:
    return {"kind": kind, "name": name, "arrival": {"kind": "poisson", "rate": rate}, **keys}


def _create_example(kind: str, rate: str, fault: Node, **keys: Any) -> Node:
    template = TEMPLATES[kind]
    load = _create_load(kind, "users", rate, **template.keys | keys)
    scenario = {"duration": "50s", "warmup": "20s", "cluster": _CLUSTER, "load": [load], "faults": [fault]}
    return {"name": kind, **template.sections, **scenario}


def _crash(at: str, **target: str) -> Node:
    return {"kind": "machine-crash", "at": at, "target": target}


TWO_READERS = {
    "name": "two",
    "duration": "10s",
    "cluster": _CLUSTER,
    "pangu": {"dataset": {"bytes": "1GB", "file_size": "256MiB"}},
    "load": [
        _create_load("read", "small", "20/s", read_size="64KiB"),
        _create_load("read", "bulk", "1/s", read_size="256MiB"),
    ],
}
BATCHED = {
    "name": "batched",
    "duration": "4m",
    "warmup": "1m",
    "cluster": _CLUSTER,
    "pangu": {"model": "batched", "request_budget": 8000, "dataset": {"bytes": "10GB"}},
    "load": [_create_load("read", "users", "100/s", read_size="64KiB")],
    "faults": [_crash("2m", machine="r3/m1")],
}
#: Each with the outcomes that it must have, besides success.
EXAMPLES: dict[str, tuple[Node, set[str]]] = {
    "nuwa without a quorum": (
        _create_example("nuwa", "10/s", _crash("35s", role="nuwa.server", mode="all"), max_in_flight=20),
        {"dropped", "failed"},
    ),
    "tables, with a fault in the warm-up": (
        _create_example("ycsb", "5/s", _crash("18s", role="fuxi.worker", mode="one")),
        set(),
    ),
    "reads that hang": (
        _create_example("read", "5/s", _crash("25s", role="pangu.chunkserver", mode="all")),
        {"open"},
    ),
    "jobs": (_create_example("fuxi-jobs", "0.5/s", _crash("40s", role="fuxi.master", mode="all"), stop="45s"), {"open"}),
    "queries": (_create_example("odps-queries", "0.2/s", _crash("30s", machine="r3/m1")), set()),
    "batched": (BATCHED, set()),
}


def _check_table(results: Any) -> None:
    """Compare the recomputed cells with the metrics, and the metrics with what the screen is printed from."""
    requests = results.requests
    answer = read_answer(results.document, results.directory)
    complete = set(results.facts("run.load_complete")["load"]) if "run.load_complete" in results.kinds else set()
    from_s = 0.0 if (results.triggers["start_s"] < answer.warmup_s).any() else answer.warmup_s
    loads = [load for load in answer.loads if load.has_requests]
    assert list(requests.columns) == COLUMNS
    assert set(requests["workload"]) == {load.name for load in loads}
    assert (requests["end_s"].isna() == (requests["outcome"] == "open")).all()
    assert ((requests["operation"] == "") == (requests["outcome"] == "dropped")).all()
    for load in loads:
        own = requests[requests["workload"] == load.name]
        cells = recompute_row(own, from_s=from_s, duration_s=answer.duration_s, is_complete=load.name in complete)
        metrics = {name: value for name, value in results.metrics.items() if f"[{load.name}]" in name}
        by_cell = {name.removeprefix("workloads.").replace(f"[{load.name}]", ""): metrics[name] for name in metrics}
        assert by_cell == pytest.approx(cells, rel=1e-6)
        shown = list_values(load.name, load.total)
        assert metrics == pytest.approx(shown)
        assert all(isinstance(metrics[name], AtLeast) == isinstance(shown[name], AtLeast) for name in shown)


@pytest.mark.slow
@pytest.mark.parametrize("example", EXAMPLES)
def test_the_table_of_workloads_follows_from_the_requests(example: str, tmp_path: Path):
    scenario, outcomes = EXAMPLES[example]
    results = feitian_sim.load(feitian_sim.run(scenario, output=tmp_path).directory)
    assert set(results.requests["outcome"]) >= {"succeeded", *outcomes}
    assert (results.requests["weight"].max() > 1) == (example == "batched")
    _check_table(results)


@pytest.mark.release
@pytest.mark.slow
@pytest.mark.parametrize("kind", TEMPLATES)
def test_every_kind_of_workload_has_its_requests(kind: str, tmp_path: Path):
    _check_table(feitian_sim.run(draw_load_scenario(Random(1), kind), output=tmp_path))


@pytest.mark.slow
def test_a_sweep_has_the_p99_of_each_workload_once(tmp_path: Path):
    """Reading 256 MiB through a NIC of 10 Gbit/s takes at least 215 ms, and 64 KiB from an SSD about a millisecond."""
    small, bulk = (f"workloads.latency_s[{name}].p99" for name in ("small", "bulk"))
    scenario = TWO_READERS | {"sweep": {"pangu.replicas": [2, 3]}, "show": [small], "expect": [f"{small} < 100ms"]}
    table = feitian_sim.sweep(scenario, output=tmp_path, jobs=1)
    assert list(table.loc[table["metric"] == small, "value"] < 0.1) == [True, True]
    assert list(table.loc[table["metric"] == bulk, "value"] > 0.215) == [True, True]
    assert set(table.loc[table["metric"] == small, "unit"]) == {"s"}

    results = feitian_sim.load(table.attrs["directory"])
    assert results.ok
    assert [row["group"] for row in results.document["rows"] if row["name"] == small] == ["Workload small"]
    assert list(results.requests.columns) == ["variant", *COLUMNS]
    counts = results.requests.query("workload == 'bulk'").groupby(["variant", "run"])["weight"].sum()
    assert list(counts) == list(table.loc[table["metric"] == "workloads.requests_count[bulk]", "value"])


def _create_queue(**keys: Any) -> Node:
    load = {"kind": "requests", "name": "users", "service": "10ms", "arrival": {"kind": "constant", "rate": "10/s"}}
    return {"name": "queue", "duration": "5s", "cluster": {"racks": 1, "machines_per_rack": 1}, "load": [load], **keys}


@pytest.mark.slow
def test_the_latency_of_a_workload_is_an_objective(tmp_path: Path):
    axes = {"load[0].service": ["20ms", "10ms"]}
    results = feitian_sim.compare(_create_queue(), axes, runs=1, objective="workloads.latency_s[users]", output=tmp_path)
    assert list(results.values("workloads.latency_s[users].p99").values()) == pytest.approx([0.02, 0.01], rel=0.01)
    assert [label.endswith("10ms") for label in results.recommended] == [True]
    assert results.requests["variant"].nunique() == 2
    with pytest.raises(ScenarioError, match=r"--objective.*'user'.*users"):
        feitian_sim.compare(_create_queue(), axes, objective="workloads.latency_s[user].p99", output=tmp_path)


@pytest.mark.parametrize(
    ("key", "text", "message"),
    [
        ("expect", "workloads.latency_s[user].p99 < 1s", r"expect.*no workload 'user'.*users"),
        ("show", "workloads.failed_count", r"show.*workloads.failed_count\[users\]"),
        ("expect", "workloads.latency_s[users].p95 < 1s", "no statistic 'p95'"),
    ],
)
def test_a_wrong_name_is_rejected_with_the_right_ones(key: str, text: str, message: str, tmp_path: Path):
    with pytest.raises(ScenarioError, match=f"(?s){message}"):
        feitian_sim.run(_create_queue(**{key: [text]}), output=tmp_path)


def test_every_cell_is_explained():
    for metric in WORKLOAD_METRICS:
        assert all(
            "table of workloads" in str(explain(name)) for name in metric.tag_with_kind("users").list_value_names()
        )


def test_only_a_latency_that_a_failure_could_raise_has_no_upper_bound():
    stats = WindowStats(
        rate_per_s=1.0,
        succeeded=9,
        errors=0,
        open=1,
        p50_s=1.0,
        p99_s=2.0,
        max_s=3.0,
        lower_bounds=("p99_s", "max_s"),
        upper_bounds_s=(("p99_s", 2.0),),
    )
    values = list_values("users", stats)
    maxima = [getattr(values[f"workloads.latency_s[users].{name}"], "maximum", None) for name in ("p50", "p99", "max")]
    assert maxima == [None, 2.0, float("inf")]


@pytest.mark.slow
def test_the_metrics_of_a_small_sample_are_withheld(tmp_path: Path):
    """The budget covers a few percent of the requests, so the sample of ``rare`` is far below the 100 that it needs."""
    name = "workloads.failed_count[rare]"
    loads = [*BATCHED["load"], _create_load("read", "rare", "3/s", read_size="64KiB")]
    pangu = BATCHED["pangu"] | {"request_budget": 1000}
    scenario = BATCHED | {"pangu": pangu, "load": loads, "expect": [f"{name} == 0"], "faults": []}
    (tmp_path / "small.yaml").write_text(json.dumps(scenario), encoding="utf-8")
    loaded = load_scenario(tmp_path / "small.yaml")
    record = run_once(loaded, 0, ProgressReporter(None, 1, 240), may_refine=False).record
    assert [reported for reported in record.metrics if "[rare]" in reported] == []
    assert "workloads.failed_count[users]" in list_reported([record])[0]
    assert "request_budget" in evaluate_expectations(loaded.expectations, [record])[0].withheld
    assert list_table_workloads(record.metrics, record.shortfalls) == ["users", "rare"]


@pytest.mark.slow
def test_a_custom_workload_has_its_requests(scenarios: Path, tmp_path: Path):
    load = {
        "kind": f"{scenarios}/plugins/optimistic_updates.py:OptimisticUpdates",
        "name": "users",
        "clients": 4,
        "compute": "20ms",
    }
    results = feitian_sim.run(
        {"name": "own", "duration": "8s", "cluster": _CLUSTER, "nuwa": {}, "load": [load]}, output=tmp_path
    )
    assert len(results.requests)
    _check_table(results)


@pytest.mark.slow
def test_a_run_without_a_success_leaves_its_variant_without_a_latency(tmp_path: Path):
    """The mean of the other runs would look too good."""
    name = "workloads.latency_s[users].p99"
    results = feitian_sim.run(_create_queue(), output=tmp_path)
    served = read_record(results.run_folders[0])
    assert served is not None
    stats = WindowStats(rate_per_s=0.0, succeeded=0, errors=5, open=0, p50_s=0.001, p99_s=0.001, max_s=0.001)
    failed = replace(served, metrics=list_values("users", stats))
    assert name in list_reported([served, served])[0]
    assert [name in values for values in list_reported([served, failed])] == [False, False]


@pytest.mark.slow
def test_missing_facts_are_an_error(tmp_path: Path):
    results = feitian_sim.run(_create_queue(), output=tmp_path)
    shutil.rmtree(results.run_folders[0] / "facts")
    with pytest.raises(EnvironmentFailure, match="missing"):
        _ = feitian_sim.load(results.directory).requests
