"""``extends: minio`` describes one pool, in which each drive counts with the size of the smallest."""

from pathlib import Path

import pytest

from feitian_sim.experiments.planning.capacity.prices import price_usd
from feitian_sim.experiments.planning.capacity.room import measure_room
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.setup import describe_setup
from feitian_sim.scenario import Loaded, ScenarioProblems, build, load, load_text

TB = 10**12
KINDS = """
extends: minio
name: kinds
duration: 1m
cluster:
  racks: 8
  machines_per_rack: 1
  machines:
    - {name: small, racks: 4, machine: {disks: 2, disk: {capacity: 1GB}}}
    - {name: mixed, machine: {disks: [{count: 1, disk: {capacity: 1GB}}, {count: 1, disk: {capacity: 3GB}}]}}
    - {name: large, racks: 0, machine: {disks: 2, disk: {capacity: 5GB}}}
    - {name: tiny, racks: 0, machine: {disks: 2, disk: {capacity: 500MB}}}
  costs: {machine_usd: 0, raw_tb_usd: 1000}
pangu: {redundancy: rs-4-2, chunk_size: 4MiB, dataset: {fill: 50%, file_size: 16MiB}}
"""


def load_pool(folder: Path, *overrides: str, fill: str = "") -> Loaded:
    """Load 16 drives of 10 TB and 16 of 20 TB, each in a machine of its own."""
    rows = (f"h{number},r{number},1,{10 if number < 16 else 20}TB,{fill}\n" for number in range(32))
    (folder / "machines.csv").write_text("name,rack,disks,disk_capacity,fill\n" + "".join(rows))
    path = folder / "pool.yaml"
    path.write_text(
        "{extends: minio, name: pool, duration: 1h, cluster: {machine_list: {file: machines.csv}},"
        f" pangu: {{model: batched{'' if fill else ', dataset: {bytes: 1TB}'}}}}}"
    )
    return load(path, overrides)


@pytest.mark.slow
def test_the_capacity_is_that_of_the_smallest_drives(tmp_path: Path) -> None:
    room = measure_room(Design(load_pool(tmp_path)), None)
    assert room.raw_bytes == 320 * TB
    assert room.capacity_bytes == pytest.approx(320 * TB * 12 / 16 * 0.85, rel=0.015)


def test_the_setup_states_the_pool_the_sets_and_the_counted_size(tmp_path: Path) -> None:
    setup = describe_setup(load_pool(tmp_path))
    assert "32 disks of 10 TB to 20 TB" in setup.hardware
    for phrase in ("one pool", "fixed erasure sets are not modelled", "size of the smallest, 10 TB"):
        assert phrase in setup.product
    uncut = load_pool(tmp_path, "cluster.usable_disk_size=null")
    assert uncut.scenario.cluster.capacity_bytes == 480 * TB
    assert "smallest" not in describe_setup(uncut).product


def test_a_listed_fill_is_a_share_of_the_whole_drive_and_gives_the_amount_of_data(tmp_path: Path) -> None:
    scenario = load_pool(tmp_path, fill="25%").scenario
    assert scenario.pangu.dataset.bytes == 120 * TB * 12 // 16
    assert scenario.cluster.initial_fill is None


def test_data_that_needs_the_unused_space_is_refused(tmp_path: Path) -> None:
    with pytest.raises(ScenarioProblems, match="320"):
        load_pool(tmp_path, "pangu.dataset.bytes=300TB")


@pytest.mark.parametrize(
    ("added", "usable_gb", "bought_gb"),
    [
        ("null", 16, 24),
        ("{machines: 1}", 18, 28),
        ("{machines: 1, kind: large}", 18, 34),
        ("{racks: 1, kind: tiny}", 9, 25),
    ],
)
def test_added_drives_join_the_pool_and_every_drive_has_its_full_price(
    added: str, usable_gb: int, bought_gb: int
) -> None:
    loaded = load_text(KINDS, overrides=[f"cluster.added={added}"])
    for cluster in (loaded.scenario.cluster, load_text(loaded.format_resolved_yaml()).scenario.cluster):
        assert cluster.capacity_bytes == usable_gb * 10**9
        assert price_usd(cluster) == pytest.approx(bought_gb)


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_a_run_fills_all_drives_alike(model: str) -> None:
    use = build(load_text(KINDS, overrides=[f"pangu.model={model}"])).run().tables.columns("hardware.disk_use")
    assert set(use["capacity_bytes"].tolist()) == {2 * 10**9}
    assert use["used_bytes"][-8:] == pytest.approx(10**9, rel=0.1)
