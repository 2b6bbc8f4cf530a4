"""What a table of designs says about the setup, the most utilised resource and the clients."""

from pathlib import Path

import pytest

from feitian_sim.experiments.planning.capacity.prices import price_usd
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.setup import describe_setup
from feitian_sim.experiments.planning.model import Clients, Missing, Utilisation
from feitian_sim.experiments.planning.repairs.clients import measure_clients
from feitian_sim.experiments.planning.repairs.utilisation import measure_worst_utilisation
from feitian_sim.scenario import Loaded, load, load_text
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


def load_preset(folder: Path, preset: str, *overrides: str) -> Loaded:
    path = folder / "throttle.yaml"
    path.write_text(
        f"{{extends: {preset}, name: throttle, duration: 1h,"
        " cluster: {racks: 1, machines_per_rack: 5, machine: {disks: 4, disk: hdd-4tb}},"
        " pangu: {model: batched, dataset: {bytes: 12TB}}}"
    )
    return load(path, overrides, lint=False)


@pytest.mark.parametrize(
    ("preset", "overrides", "phrases"),
    [
        # 4 MiB in 100.4 ms. The delay is 10 min, and a machine is dead after 23.2 s.
        ("ceph-16", (), ("42 MB/s", "100 ms after each 4.19 MB", "4 seeks", "10 min after a disk", "10.4 min after a")),
        # A piece has half of each object.
        ("ceph-16", ("pangu.redundancy=rs-2-2",), ("21 MB/s", "100 ms after each 2.1 MB")),
        ("ceph", (), ("as fast as the disks and the network",)),
        # One block of 128 MiB in each heartbeat of 3 s. A machine is dead after 630 s, at the next scan of every 300 s.
        ("hdfs", ("pangu.dataset.file_size=1GiB",), ("sending server", "45 MB/s", "every 3 s", "10.5 min to 15.5 min")),
        # 64 MiB take 1.34 s at 50 MB/s, and 1.9 s more. A fifth of the 20 disks is 4.
        ("gfs", ("pangu.dataset.file_size=1GiB",), ("4 in the cluster", "21 MB/s", "1.9 s", "as soon as a disk fails")),
        ("gfs", ("pangu.repair={delay: 5m, lazy_below: 3}",), ("20 min after", "5 min earlier", "2 more failures")),
    ],
)
def test_the_throttle_has_what_limits_a_repair_and_the_wait_before_it(
    tmp_path: Path, preset: str, overrides: tuple[str, ...], phrases: tuple[str, ...]
) -> None:
    setup = describe_setup(load_preset(tmp_path, preset, *overrides))
    line = f"{setup.throttle}. {setup.repair_wait}"
    assert [phrase for phrase in phrases if phrase not in line] == []
    assert "GB/s" not in line


@pytest.mark.parametrize(
    ("preset", "hosts", "disks", "is_assumed"),
    [
        ("ceph", 3, 12, True),
        ("ceph-nvme", 3, 5, True),
        ("ceph", 3, 4, False),
        ("ceph", 4, 12, False),
        ("gfs", 3, 12, False),
    ],
)
def test_an_operator_is_assumed_for_a_machine_beyond_cephs_min_in_ratio(
    preset: str, hosts: int, disks: int, is_assumed: bool
) -> None:
    """Ceph marks out 10 of 36 disks by itself, 4 of 15, 4 of 12, and 13 of 48."""
    cluster = f"{{racks: 1, machines_per_rack: {hosts}, machine: {{disks: {disks}}}}}"
    text = f"{{extends: {preset}, name: few, duration: 1h, cluster: {cluster}, pangu: {{dataset: {{bytes: 1GB}}}}}}"
    assert ("mon_osd_min_in_ratio" in describe_setup(load_text(text)).repair_wait) == is_assumed


@pytest.mark.parametrize(
    ("preset", "overrides", "phrases"),
    [
        ("ceph", (), ("assumes Ceph 17", "mClock", "extends: ceph-16", "be on the hard disks", "commit_seeks=0")),
        ("ceph", ("pangu.commit_seeks=0",), ("assumes Ceph 17", "be on SSDs", "commit_seeks=2")),
        # No key is left of the preset ceph-16 itself.
        ("ceph-16", ("pangu.repair.dispatch_cost=25ms", "pangu.commit_seeks=0"), ("assumes Ceph 16", "be on SSDs")),
        ("ceph-nvme", (), ("assumes Ceph 17", "logs on SSDs")),
    ],
)
def test_a_preset_of_ceph_names_its_version_and_logs_and_how_to_change_them(
    tmp_path: Path, preset: str, overrides: tuple[str, ...], phrases: tuple[str, ...]
) -> None:
    product = describe_setup(load_preset(tmp_path, preset, *overrides)).product
    assert [phrase for phrase in phrases if phrase not in product] == []


def test_another_product_names_no_version(tmp_path: Path) -> None:
    assert describe_setup(load_preset(tmp_path, "hdfs")).product == ""


def test_unequal_machines_have_their_own_slots_and_prices(tmp_path: Path) -> None:
    kinds = (
        "cluster.machines=[{name: old, racks: 2, machine: {disks: 2, disk: hdd-4tb, price_usd: 1000}},"
        " {name: new, machine: {disks: 6, disk: ssd-1tb}}]"
    )
    setup = describe_setup(load_cluster(tmp_path, "cluster.machine={}", kinds))
    assert "2 to 6 concurrent repairs" in setup.throttle
    assert "$1,000 to $6,000 per machine, $18 per raw TB of hard disks and $100 per raw TB of SSDs" in setup.prices


@pytest.mark.parametrize(
    ("disk", "stated_usd", "raw_tb_usd"), [("hdd-2tb", "null", 18), ("ssd-1tb", "null", 100), ("nvme-8tb", "31", 31)]
)
def test_the_default_price_follows_the_medium(tmp_path: Path, disk: str, stated_usd: str, raw_tb_usd: int) -> None:
    overrides = (f"cluster.machine.disk={{preset: {disk}, capacity: 1TB}}", f"cluster.costs.raw_tb_usd={stated_usd}")
    loaded = load_cluster(tmp_path, *overrides)
    assert price_usd(loaded.scenario.cluster) == pytest.approx(8 * (6000 + raw_tb_usd))
    assert f"${raw_tb_usd} per raw TB" in describe_setup(loaded).prices


@pytest.mark.parametrize(
    ("racks", "phrase"),
    [("A,A,B", "3 machines in 2 racks,"), ("A,A,", "2 in 1 rack,"), (",,", "racks unknown"), ("x,y,z", "in 3 racks,")],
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


@pytest.mark.slow
def test_clients_are_not_expected_to_recover_without_the_lost_unit(tmp_path: Path) -> None:
    """The readers saturate the disks, so they keep two thirds of their rate once one of three racks is gone."""
    overrides = (
        "cluster={racks: 3, machines_per_rack: 1}",
        "pangu={replicas: 2, dataset: {bytes: 8GB}, heartbeat: {timeout: 10s}, request_budget: 3000}",
        "load=[{kind: read, clients: 16, read_size: 64MiB}]",
    )
    design = Design(load_cluster(tmp_path, *overrides))
    assert isinstance(measure_clients(design, ASSUMPTIONS), Clients)
    assert "did not recover" not in str(design.diagnostics)
