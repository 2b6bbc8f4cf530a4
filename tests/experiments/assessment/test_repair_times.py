"""The table's time at risk is that of a run with the same loss and the same loads."""

from __future__ import annotations

from pathlib import Path

import pytest

from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.observed import observe
from feitian_sim.experiments.assessment.repair_times import time_losses
from feitian_sim.scenario import load

SCENARIO = """
name: rack-loss
duration: 27min
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: {capacity: 30GB}, nic: 10Gbit/s}}
pangu: {model: batched, request_budget: 15000, dataset: {fill: 50%}, repair: {bandwidth: 2Gbit/s}}
faults: [{kind: machine-loss, at: 60s, target: {rack: r3, mode: all}}]
"""
LOADS = {
    "closed": "{kind: read, read_size: 64MiB, clients: 12}",
    "thinking": "{kind: read, read_size: 64MiB, clients: 24, think: 1s}",
    "small reads": "{kind: read, read_size: 64KiB, clients: 12}",
    "writes": "{kind: write, file_size: 64MiB, clients: 4, overwrite_after: 100}",
    "open": "{kind: read, read_size: 64MiB, arrival: {kind: poisson, rate: 8/s}}",
}


@pytest.mark.release
@pytest.mark.parametrize("name", LOADS)
def test_the_table_agrees_with_a_run(name: str, tmp_path: Path) -> None:
    path = tmp_path / "rack-loss.yaml"
    path.write_text(f"{SCENARIO}load: [{LOADS[name]}]\n")
    loaded = load(path)
    (loss,) = time_losses(Design(loaded), "rack", {"r3": 1.0})
    run_s = observe(loaded, 0, []).record.metrics["pangu.time_at_risk_s"]
    assert loss.at_risk_s == pytest.approx(run_s, rel=0.03)
    assert loss.curve[-1] == (loss.at_risk_s, 0.0)


MANY_DISKS = """
name: many-disks
duration: 3h
baseline: false
cluster: {racks: 15, machines_per_rack: 4, machine: {disks: 4, disk: {capacity: 500GB}, nic: 10Gbit/s}}
pangu: {model: batched, chunk_size: 1GiB, heartbeat: {timeout: 30s}, dataset: {bytes: 24TB, file_size: 1GiB}}
load: [{kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 5000/s}, max_in_flight: 100000}]
"""
FOUR_RACKS = "cluster.racks=4 cluster.machines_per_rack=30 pangu.dataset.bytes=40TB load[0].arrival.rate=9000/s"


@pytest.mark.slow
@pytest.mark.parametrize(("settings", "rack"), [("pangu.placement=copyset", "r6"), (FOUR_RACKS, "r1")])
def test_a_few_requests_on_each_disk_time_a_repair_as_many_do(settings: str, rack: str, tmp_path: Path) -> None:
    path = tmp_path / "many-disks.yaml"
    path.write_text(f"{MANY_DISKS}faults: [{{kind: machine-loss, at: 60s, target: {{rack: {rack}, mode: all}}}}]\n")
    loaded = load(path, [*settings.split(), "cluster.clients.machines=16"])
    (loss,) = time_losses(Design(loaded), "rack", {rack: 1.0})
    run = observe(loaded, 0, ["pangu.request_budget=1000000"])
    assert loss.at_risk_s == pytest.approx(run.record.metrics["pangu.time_at_risk_s"], rel=0.15)


@pytest.mark.slow
def test_an_unlucky_repair_does_not_shorten_that_of_the_unit_that_stands_for_the_others(tmp_path: Path) -> None:
    """With all requests, twelve disks take 146 to 182 s. Beside the mean load, another one happens to take 241 s."""
    path = tmp_path / "many-disks.yaml"
    path.write_text(MANY_DISKS)
    design = Design(load(path, ["pangu.placement=rack-spread", "cluster.clients.machines=16"]))
    weights = design.losses.choose_for_times("disk")
    losses = time_losses(design, "disk", weights)
    mean_s = sum(loss.weight * loss.at_risk_s for loss in losses) / sum(weights.values())
    assert mean_s == pytest.approx(165, rel=0.15)
