"""The capacity and the cost of each column, which depend neither on the other columns' order nor on a reserve."""

import json
from pathlib import Path
from random import Random
from typing import Any

import pytest

import feitian_sim
from feitian_sim.experiments.planning.table.table import Cell, DesignTable

pytestmark = pytest.mark.slow

Node = dict[str, Any]
CAPACITY = "design.capacity_bytes"
USABLE = "design.usable_bytes"
COST = "design.usd_per_tb_year"


def create_scenario(machines: int, disks: int, capacity_gb: int, data_gb: int, **pangu: Any) -> Node:
    """One rack, whose machines cost 1,200 USD a year each."""
    cluster = {
        "racks": 1,
        "machines_per_rack": machines,
        "machine": {"disks": disks, "disk": {"capacity": f"{capacity_gb}GB"}},
        "costs": {"machine_usd": 6000, "raw_tb_usd": 0, "kwh_usd": 0, "life_years": 5},
    }
    pangu = {"model": "batched", "dataset": {"bytes": f"{data_gb}GB"}, "spread": {"machine": 1}} | pangu
    return {"name": "designs", "duration": "1h", "cluster": cluster, "pangu": pangu}


def assess_both_ways(folder: Path, scenario: Node, variants: dict[str, Node], **options: Any) -> DesignTable:
    """Return the table, after a check that the reverse order of its columns gives the same values."""
    tables = []
    for number, ordered in enumerate((variants, dict(reversed(variants.items())))):
        path = folder / f"order-{number}.yaml"
        path.write_text(json.dumps(scenario | {"variants": ordered}))
        tables.append(feitian_sim.assess(path, output=folder, **{"quick": True} | options).designs)
    forward, backward = tables
    assert [column.name for column in backward.columns] == list(reversed(variants))
    assert forward.assumptions == backward.assumptions
    assert list_cells(forward) == list_cells(backward)
    assert set(forward.chosen) == set(backward.chosen)
    return forward


def list_cells(table: DesignTable) -> dict[str, dict[str, Cell]]:
    return {
        column.name: {name: cell for name, cell in column.cells.items() if name != "design.switch_ratio"}
        for column in table.columns
    }


@pytest.mark.release
def test_a_code_on_as_many_hosts_has_a_capacity_and_a_price(tmp_path: Path) -> None:
    """Case code-on-as-many-hosts: 1,200 GB x 85 % hold 680 GB as 4+2, and half of that if one of two disks is lost.

    As three replicas they hold 340 GB, and five of the six machines 283 GB.
    """
    scenario = create_scenario(machines=6, disks=2, capacity_gb=100, data_gb=60) | {"expect": [f"{USABLE} > 1GB"]}
    variants = {"code": {"pangu.redundancy": "rs-4-2"}, "replicas": {}}
    table = assess_both_ways(tmp_path, scenario, variants, objective=USABLE)
    cells = list_cells(table)
    assert table.assumptions.reserved_level == "machine"
    assert [cells[name][CAPACITY].value for name in variants] == pytest.approx([680e9, 340e9], rel=0.02)
    assert [cells[name][COST].value for name in variants] == pytest.approx([7200 / 0.68, 7200 / 0.34], rel=0.02)
    assert [cells[name][USABLE].value for name in variants] == pytest.approx([340e9, 283e9], rel=0.03)
    assert [cells[name][USABLE].qualifier for name in variants] == ["room for a disk only", ""]
    assert cells["code"][COST].is_comparable
    assert cells["code"]["design.worst_at_risk_s"].outcome == "no place"
    assert "room for a disk only" in table.columns[0].missed[0]
    assert table.chosen == ("replicas",)


def test_a_design_that_cannot_rebuild_the_reserved_level_has_a_marked_capacity(tmp_path: Path) -> None:
    """Case capacity-has-no-plain-figure: a machine holds 80 GB x 85 % / 3 = 22.7 GB.

    Three machines rebuild only one of a machine's four disks. Four machines rebuild one of them.
    """
    variants = {"three": {}, "four": {"cluster.machines_per_rack": 4}}
    scenario = create_scenario(machines=3, disks=4, capacity_gb=20, data_gb=20, chunk_size="16MiB")
    table = assess_both_ways(tmp_path, scenario, variants, objective=USABLE)
    cells = list_cells(table)
    assert [cells[name][CAPACITY].value for name in variants] == pytest.approx([68e9, 90.7e9], rel=0.02)
    assert [cells[name][USABLE].value for name in variants] == pytest.approx([51e9, 68e9], rel=0.03)
    assert [cells[name][USABLE].is_comparable for name in variants] == [False, True]


@pytest.mark.parametrize("data_gb", [39, 45])
def test_a_design_that_cannot_hold_the_data_has_a_capacity_and_is_not_chosen(tmp_path: Path, data_gb: int) -> None:
    """Each of the first three machines needs a replica of all data, and has 20, 50 or 50 GB. Lint sees only their sum."""
    scenario = create_scenario(machines=3, disks=2, capacity_gb=25, data_gb=data_gb, chunk_size="16MiB")
    kinds = [{"name": "old", "racks": 1, "machine": {"disk": {"capacity": "10GB"}}}, {"name": "new", "racks": 2}]
    scenario["cluster"] |= {"racks": 3, "machines_per_rack": 1, "machines": kinds}
    variants = {"small": {}, "large": {"cluster.machines_per_rack": 3}}
    table = assess_both_ways(tmp_path, scenario, variants, objective="design.usd_per_year")
    small = list_cells(table)["small"]
    assert small[CAPACITY].value == pytest.approx(0.85 * 20e9, rel=0.03)
    assert small[CAPACITY].qualifier == "too small for the data"
    assert small["design.usd_per_year"].value == pytest.approx(3600)
    assert small["design.worst_at_risk_s"].value is None
    assert table.chosen == ("large",)


@pytest.mark.release
def test_a_design_without_zones_loses_its_data_with_the_zone_of_the_table(tmp_path: Path) -> None:
    """With clients, on unequal hardware. Only four zones leave a place for the third replica of a lost one."""
    scenario = create_scenario(machines=1, disks=1, capacity_gb=10, data_gb=3, spread=None)
    kinds = [{"name": "old", "racks": 4}, {"name": "new", "racks": 4, "machine": {"disk": {"capacity": "20GB"}}}]
    scenario["cluster"] |= {"racks": 8, "machines": kinds, "zones": 4}
    scenario["pangu"]["spread"] = {"zone": 1}
    scenario["pangu"]["request_budget"] = 2000
    scenario["load"] = [{"kind": "read", "arrival": {"kind": "poisson", "rate": "5/s"}}]
    table = assess_both_ways(
        tmp_path, scenario, {"flat": {"cluster.zones": None, "pangu.spread": None}, "zoned": {}}, quick=False
    )
    flat = list_cells(table)["flat"]
    assert table.assumptions.reserved_level == "zone"
    assert flat[USABLE].qualifier == "room for a machine only"
    assert flat["design.worst_at_risk_s"].outcome == flat["design.read_p99_repair_s"].outcome == "data lost"


def draw_designs(seed: int) -> tuple[Node, dict[str, Node]]:
    """Return a small cluster with two sizes of disk, and three designs that differ in code, policy and size."""
    random = Random(seed)
    racks = random.randint(3, 5)
    scenario = create_scenario(random.randint(1, 2), disks=2, capacity_gb=4, data_gb=random.randint(2, 6), spread=None)
    new = {"name": "new", "racks": 1, "machine": {"disk": {"capacity": f"{random.randint(5, 9)}GB"}}}
    scenario["cluster"] |= {"racks": racks, "machines": [{"name": "old", "racks": racks - 1}, new]}
    variants = {
        f"design-{number}": {
            "pangu.redundancy": code,
            "pangu.placement": random.choice(["pangu", "crush", "random"]),
            "cluster.machines_per_rack": random.randint(1, 3),
        }
        for number, code in enumerate(random.sample(["replicas-2", "replicas-3", "rs-2-1", "rs-3-2"], 3))
    }
    return scenario, variants


@pytest.mark.release
def test_no_value_of_a_random_cluster_depends_on_the_order_of_the_columns(tmp_path: Path) -> None:
    table = assess_both_ways(tmp_path, *draw_designs(seed=1))
    assert len({cells[USABLE].is_comparable for cells in list_cells(table).values()}) == 2
