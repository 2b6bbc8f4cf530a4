"""The figure ``cdf`` pools the runs of each distribution that ``show`` names, and Python gets its data."""

import io
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest

import feitian_sim
from feitian_sim.kernel.measures.metric import Durations
from feitian_sim.report.figures.run import shown_distributions

ONE_ELECTION = """
name: election
duration: 3s
runs: 3
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1}}
nuwa: {servers: 3}
faults: [{kind: machine-crash, at: 1500ms, target: {leader: nuwa.server}}]
show: [nuwa.leaderless_s.p50, nuwa.sessions_expired_count]
"""
QUEUE = """
name: queue
duration: 2s
cluster: {racks: 1, machines_per_rack: 1, machine: {cores: 1}}
load: [{kind: requests, arrival: {kind: poisson, rate: 50/s}, service: {kind: exponential, mean: 5ms}}]
show: [workloads.request_response_s.p99]
"""


def _run(folder: Path, text: str) -> Any:
    (folder / "scenario.yaml").write_text(text, encoding="utf-8")
    return feitian_sim.run(folder / "scenario.yaml", output=folder, jobs=1)


@pytest.mark.slow
def test_runs_of_one_value_each_make_one_curve(tmp_path: Path) -> None:
    results = _run(tmp_path, ONE_ELECTION)
    drawing = results.plot("cdf")
    data = drawing.data()
    assert set(data.panel) == {"nuwa.leaderless_s"}
    assert data.y.tolist() == pytest.approx([0, 1 / 3, 2 / 3, 1])
    assert data.x[1:].is_unique
    assert data.x[1:].mean() == pytest.approx(results.metrics["nuwa.leaderless_s.mean"])
    pd.testing.assert_frame_equal(data, pd.read_csv(io.StringIO(drawing.format_csv())))


@pytest.mark.slow
def test_a_study_has_a_line_for_each_variant(tmp_path: Path) -> None:
    path = tmp_path / "scenario.yaml"
    path.write_text(ONE_ELECTION + "sweep: {nuwa.log.election_timeout: [100ms, 400ms]}\n", encoding="utf-8")
    results = feitian_sim.load(feitian_sim.sweep(path, output=tmp_path, jobs=1).attrs["directory"])
    lines = dict(list(results.plot("cdf").data().groupby("series")))
    assert [len(line) for line in lines.values()] == [4, 4]
    assert lines["100 ms"].x.max() < 0.3 <= lines["400 ms"].x.min()


@pytest.mark.slow
@pytest.mark.parametrize("text", [QUEUE, ONE_ELECTION.replace("runs: 3", "runs: 1")], ids=["latency-cdf", "one-value"])
def test_a_single_value_or_a_curve_of_another_figure_is_not_drawn(tmp_path: Path, text: str) -> None:
    with pytest.raises(feitian_sim.ScenarioError, match="under two values, or is in latency-cdf"):
        _run(tmp_path, text).plot("cdf")


def test_runs_weigh_by_their_values_and_open_ones_stay_missing() -> None:
    runs = [Durations(np.array([3.0, 1.0]), weights=np.array([5, 2])), Durations(np.array([2.0]), open=np.ones(2))]
    pooled = shown_distributions._pool_samples([shown_distributions._reduce(run) for run in runs])
    assert pooled.values.tolist() == [1, 2, 3]
    assert (np.cumsum(pooled.counts) / pooled.total_count).tolist() == [0.2, 0.3, 0.8]
