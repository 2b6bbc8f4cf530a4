"""The area under each rate of ``job-transfers`` is the bytes that jobs have moved, in both models."""

from pathlib import Path

import numpy as np
import pytest

import feitian_sim
from feitian_sim.report.data.curves import reduce_run
from feitian_sim.scenario import build, load_text

MIB = 2**20
SORT = """
name: sort
duration: 40s
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 2, disks: 1, nic: 200Mbit/s}}
pangu: {chunk_size: 32MiB, dataset: {bytes: 256MiB}}
fuxi: {jobs: {backup: {enabled: false}}}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - kind: mapreduce
        name: sort
        map: {input: {files: /dataset/*, split: 64MiB}, rate: 64MB/s, resources: {cpu: 1}, output: {ratio: 0.5}}
        reduce: {instances: 2, rate: 64MB/s, resources: {cpu: 1}, output: {to: pangu, ratio: 0.75}}
"""
MOVED_MIB = {"input": 256, "shuffle": 128, "output": 96}
NIC_BYTES_PER_S = 25e6
BATCHED = ("pangu.model=batched", "fuxi.model=batched")
STRIPED = ("pangu.redundancy=rs-2-1", "pangu.coding.on_write=true")


@pytest.mark.parametrize(
    "settings",
    [
        pytest.param((), id="explicit"),
        pytest.param(("fuxi.jobs.shuffle.bundle_above=1",), id="bundles"),
        pytest.param(STRIPED, id="striped"),
        pytest.param(BATCHED, id="batched", marks=pytest.mark.slow),
        pytest.param((*BATCHED, *STRIPED), id="batched-striped", marks=pytest.mark.slow),
    ],
)
def test_bytes_count_once_and_while_they_move(settings: tuple[str, ...]) -> None:
    result = build(load_text(SORT, overrides=("sample_every=500ms", *settings))).run()
    rates = reduce_run(result.tables, ()).job_rates
    areas_mib = {name: float(series.y[:-1] @ np.diff(series.x)) / MIB for name, series in rates.items()}
    assert areas_mib == pytest.approx(MOVED_MIB, rel=1e-3)
    # Two NICs write, and a batched stream is up to a tick ahead. A chunk that counted at its end would be 67 MB/s.
    assert rates["output"].largest <= 2.5 * NIC_BYTES_PER_S


@pytest.mark.slow
def test_a_study_draws_the_rates_and_no_throughput_of_its_one_job(tmp_path: Path) -> None:
    (tmp_path / "sort.yaml").write_text(SORT + "sweep: {pangu.replicas: [2, 3]}\n", encoding="utf-8")
    results = feitian_sim.load(feitian_sim.sweep(tmp_path / "sort.yaml", output=tmp_path, jobs=1).attrs["directory"])
    lines = results.plot("job-transfers").data().groupby(["panel", "series"])
    areas_mib = {key: float(line.y.to_numpy()[:-1] @ np.diff(line.x)) / MIB for key, line in lines}
    expected_mib = {(panel, replicas): size for panel, size in MOVED_MIB.items() for replicas in "23"}
    assert areas_mib == pytest.approx(expected_mib, rel=1e-3)
    with pytest.raises(feitian_sim.ScenarioError, match="no figure 'throughput'"):
        results.plot("throughput")
