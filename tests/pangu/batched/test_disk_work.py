"""The predicted disk work of a workload agrees with a count of its accesses, and with a repair beside its requests."""

from pathlib import Path

import numpy as np
import pytest

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.observed import observe
from feitian_sim.experiments.studies.incidents import AT_RISK
from feitian_sim.pangu.batched.loads.mean_load import QUEUE_NS, MeanLoad
from feitian_sim.pangu.batched.loads.request_loads import estimate_disk_work
from feitian_sim.scenario import build, load, load_text

_QUANTUM = 13
_READS = """
name: reads
duration: 1s
cluster: {{racks: 3, machines_per_rack: 1}}
pangu: {{model: batched, chunk_size: {chunk_mb}MB, dataset: {{bytes: 10GB, file_size: {file_mb}MB}}}}
load: [{{kind: read, read_size: {read_mb}MB, clients: 1}}]
"""
_MB = 10**6


@pytest.mark.parametrize(
    ("file_mb", "chunk_mb", "read_mb"),
    [(1600, 160, 20), (1600, 160, 80), (1600, 160, 5), (1600, 160, 400), (200, 160, 30), (100, 160, 30), (480, 160, 480)],
)
def test_a_read_has_an_access_for_each_chunk_that_it_touches(file_mb: int, chunk_mb: int, read_mb: int) -> None:
    scenario = load_text(_READS.format(file_mb=file_mb, chunk_mb=chunk_mb, read_mb=read_mb), lint=False).scenario
    pangu = scenario.pangu
    accesses, small, _ = estimate_disk_work(scenario.load[0], pangu.dataset.file_size, pangu, _QUANTUM * _MB)
    starts = np.linspace(0, file_mb - read_mb, 20_001)[:, np.newaxis]
    chunk_starts = np.arange(0, file_mb, chunk_mb)
    parts = np.minimum(starts + read_mb, chunk_starts + chunk_mb) - np.maximum(starts, chunk_starts)
    assert accesses == pytest.approx((parts > 0).sum(axis=1).mean(), abs=0.002)
    assert small == pytest.approx(((parts > 0) & (parts <= _QUANTUM)).sum(axis=1).mean(), abs=0.02)


_REPAIR = """
name: repair
duration: 10m
baseline: false
cluster: {racks: 10, machines_per_rack: 1, machine: {disks: 1, disk: {preset: hdd-2tb, capacity: 400GB}}}
pangu:
  model: batched
  placement: random
  chunk_size: 16MB
  request_budget: 1000000
  dataset: {fill: 10%}
  heartbeat: {timeout: 10s}
"""


@pytest.mark.release
@pytest.mark.parametrize(
    "workloads",
    [
        "{kind: read, read_size: 8MB, arrival: {kind: poisson, rate: 45/s}}",
        "{kind: write, file_size: 2MB, arrival: {kind: poisson, rate: 25/s}}",
    ],
    ids=["reads across chunks", "syncs that interrupt writes"],
)
def test_the_repair_beside_the_predicted_load_takes_as_long_as_beside_all_requests(
    workloads: str, tmp_path: Path
) -> None:
    path = tmp_path / "scenario.yaml"
    path.write_text(f"{_REPAIR}load: [{workloads}]\n")
    loaded = load(path, lint=False)
    predicted = Design(loaded).losses.lose("machine", "r1/m0").loss
    run = observe(loaded, 0, ["faults=[{kind: machine-loss, at: 3s, target: {machine: r1/m0}}]"])
    assert predicted.at_risk_s == pytest.approx(run.record.metrics[AT_RISK], rel=0.1)


@pytest.mark.release
@pytest.mark.parametrize(
    ("settings", "workload"),
    [
        ([], "{kind: write, file_size: 2MB, arrival: {kind: poisson, rate: 25/s}}"),
        (
            ["pangu.redundancy=rs-4-2", "pangu.coding.on_write=true"],
            "{kind: write, file_size: 8MB, arrival: {kind: poisson, rate: 12/s}}",
        ),
    ],
    ids=["one pipeline", "a flow for each shard"],
)
def test_writes_occupy_the_queues_of_disks_during_a_repair_as_predicted(
    settings: list[str], workload: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    measured_ns = []
    predicted_ns = []
    observe_window = MeanLoad.observe

    def record(mean: MeanLoad, span_ns, requests, work, flows) -> None:
        if mean._cell.scheduler.open_count:
            measured_ns.append(work[QUEUE_NS, mean.heads].sum())
            predicted_ns.append(span_ns * mean._expected_work[QUEUE_NS, mean.heads].sum())
        observe_window(mean, span_ns, requests, work, flows)

    monkeypatch.setattr(MeanLoad, "observe", record)
    fault = "faults=[{kind: machine-loss, at: 3s, target: {machine: r1/m0}}]"
    build(load_text(_REPAIR, overrides=[*settings, f"load=[{workload}]", fault, "duration=150s"], lint=False)).run()
    assert sum(predicted_ns) == pytest.approx(sum(measured_ns), rel=0.08)
