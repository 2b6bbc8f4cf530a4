"""What a table of designs says about the setup, and about the most utilised resource."""

from __future__ import annotations

from pathlib import Path

import pytest

from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import Missing, Utilisation
from feitian_sim.experiments.assessment.setup import describe_setup
from feitian_sim.experiments.assessment.utilisation import measure_worst_utilisation
from feitian_sim.scenario import Loaded, load
from tests.support.design_tables import ASSUMPTIONS


def load_cluster(folder: Path, *overrides: str) -> Loaded:
    path = folder / "cluster.yaml"
    path.write_text(
        "{name: cluster, duration: 1h, cluster: {racks: 4, machines_per_rack: 2,"
        " machine: {disks: 1, disk: {capacity: 20GB}, nic: 10Gbit/s}}, pangu: {model: batched, dataset: {bytes: 20GB}}}"
    )
    return load(path, overrides)


@pytest.mark.parametrize(
    ("placement", "phrase"),
    [("{kind: copyset, scatter_width: 2}", "scatter width 2"), ("crush", "256 placement groups"), ("hdfs", "hdfs")],
)
def test_the_setup_has_what_the_scenario_states(tmp_path: Path, placement: str, phrase: str) -> None:
    repair = "pangu.repair={per_server: 3, per_cluster: 7, rate: 12MB/s}"
    setup = describe_setup(load_cluster(tmp_path, f"pangu.placement={placement}", repair, "cluster.costs.raw_tb_usd=31"))
    assert phrase in setup.placement
    assert "8 disks of 20 GB" in setup.hardware
    assert setup.data == "20 GB, 3 replicas"
    assert "$31 per raw TB" in setup.prices
    assert all(part in setup.throttle for part in ("3 concurrent", "7 in the cluster", "12 MB/s"))


@pytest.mark.parametrize(
    ("racks", "phrase"), [("A,A,B", "3 machines in 2 racks,"), ("A,A,z", "2 in 1 rack,"), ("x,y,z", "racks unknown")]
)
def test_the_setup_counts_only_known_racks(tmp_path: Path, racks: str, phrase: str) -> None:
    rows = [f"{name},{rack}" for name, rack in zip("xyz", racks.split(","), strict=True)]
    (tmp_path / "machines.csv").write_text("\n".join(["name,rack", *rows]))
    path = tmp_path / "listed.yaml"
    path.write_text(
        "{name: listed, duration: 1h, cluster: {machine_list: {file: machines.csv}},"
        " pangu: {model: batched, dataset: {bytes: 20GB}}}"
    )
    assert phrase in describe_setup(load(path, lint=False)).hardware


@pytest.mark.slow
@pytest.mark.parametrize(
    ("override", "resource"), [("pangu.repair.per_cluster=1", "in the cluster"), ("cluster.machine.nic=100Mbit/s", "NIC")]
)
def test_the_most_utilised_resource_is_the_one_that_was_made_scarce(tmp_path: Path, override: str, resource: str) -> None:
    design = Design(load_cluster(tmp_path, override))
    utilisation = measure_worst_utilisation(design, ASSUMPTIONS, Missing("no load"))
    assert isinstance(utilisation, Utilisation)
    assert resource in utilisation.resource
    assert utilisation.ratio > 0.9
