"""No value of a design, and no verdict on it, depends on the other candidates of its table."""

import json
from pathlib import Path
from typing import Any, NamedTuple

import pytest

import feitian_sim
from feitian_sim.experiments.planning.commands.assess import Assess
from feitian_sim.experiments.planning.risk.assumptions import choose_reserved_level
from feitian_sim.experiments.planning.table.rows import SWITCH
from feitian_sim.experiments.planning.table.table import DesignTable
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.report.model import Mark
from feitian_sim.report.sections.design_marks import mark_row
from feitian_sim.scenario import load

Node = dict[str, Any]
USABLE = "design.usable_bytes"
FILL = "design.worst_fill_ratio"


def create_scenario(racks: int, machines: int, disks: int = 1, **pangu: Any) -> Node:
    """Disks of 4 GB, and 2 GB of data."""
    cluster = {"racks": racks, "machines_per_rack": machines, "machine": {"disks": disks, "disk": {"capacity": "4GB"}}}
    pangu = {"model": "batched", "dataset": {"bytes": "2GB"}} | pangu
    return {"name": "designs", "duration": "1h", "cluster": cluster, "pangu": pangu}


def write(folder: Path, scenario: Node) -> Path:
    path = folder / "designs.yaml"
    path.write_text(json.dumps(scenario))
    return path


def assess_variants(folder: Path, scenario: Node, variants: dict[str, Node], **options: Any) -> DesignTable:
    return feitian_sim.assess(write(folder, scenario | {"variants": variants}), output=folder, **options).designs


@pytest.mark.parametrize(
    ("racks", "spread", "incidents", "level"),
    [
        (4, None, ["all"], "rack"),
        (1, None, ["all"], "machine"),
        (4, {"machine": 1}, ["all", "growth", "rack=r0"], "machine"),
        (4, {"rack": 2, "power_domain": 2}, ["disk=r0/m0/d0"], "power_domain"),
        (4, {"rack": 1}, ["all", "disk"], "disk"),
        (4, {"machine": 1}, ["rack", "disk", "zone=z0"], "rack"),
    ],
)
def test_the_level_follows_the_incidents_then_the_spread_then_the_racks(
    tmp_path: Path, racks: int, spread: Node | None, incidents: list[str], level: str
) -> None:
    path = write(tmp_path, create_scenario(racks, machines=3, spread=spread))
    assert choose_reserved_level(load(path, lint=False).scenario, incidents) == level


@pytest.mark.slow
def test_a_selected_variant_has_the_level_of_its_table(tmp_path: Path) -> None:
    variants = {"racks": {"pangu.spread.rack": 1}}
    path = write(tmp_path, create_scenario(4, machines=2, spread={"machine": 1}) | {"variants": variants})
    for override, level in (("variant=racks", "machine"), ("pangu.spread.rack=1", "rack")):
        study = Assess().prepare(StudyRequest(params=Assess(), scenario=path, overrides=(override,)))
        assert choose_reserved_level(study.unvaried) == level


@pytest.mark.slow
def test_a_study_with_another_level_does_not_reuse_the_tasks(tmp_path: Path) -> None:
    """Both simulate disks and racks, but a row that needs an incident does not set the level."""
    path = write(tmp_path, create_scenario(4, machines=2))
    kinds = Assess(incidents=("disk",), objective="design.rack_at_risk_s"), Assess(incidents=("disk", "rack"))
    first, second = (kind.build_folder_name(kind.prepare(StudyRequest(params=kind, scenario=path))) for kind in kinds)
    assert first != second


@pytest.mark.slow
def test_a_candidate_that_survives_a_rack_does_not_make_another_miss(tmp_path: Path) -> None:
    """Case another-candidate-makes-enough-capacity-miss, with a thousandth of the bytes.

    The 36 disks of 8 GB hold 81.6 GB at 85 %. That is at most 68 GB without one of 6 hosts, and 77 GB without one of 18.
    """
    scenario = create_scenario(3, machines=2, disks=6, dataset={"bytes": "40GB"}) | {"extends": "ceph"}
    scenario["cluster"]["machine"]["disk"]["capacity"] = "8GB"
    scenario["expect"] = [f"{USABLE} >= 60GB"]
    variants = {"dense": {}, "many": {"cluster": {"machines_per_rack": 6, "machine": {"disks": 2}}}}
    table = assess_variants(tmp_path, scenario, variants, quick=True, incidents="machine")
    many = table.columns[1]
    assert table.assumptions.reserved_level == "machine"
    assert 60e9 < many.cells[USABLE].value < 77e9
    assert not many.missed


@pytest.mark.slow
def test_each_design_has_its_own_fill_limit(tmp_path: Path) -> None:
    """Four of five disks hold 16 GB, which three replicas of 3 GB fill to 56 %."""
    scenario = create_scenario(5, machines=1, dataset={"bytes": "3GB"}, chunk_size="8MiB")
    variants = {f"to-{percent}": {"pangu.survey.fill_limit": f"{percent}%"} for percent in (90, 45)}
    table = assess_variants(tmp_path, scenario, variants, quick=True)
    usable_bytes = [column.cells[USABLE].value for column in table.columns]
    assert usable_bytes == pytest.approx([16e9 * 0.9 / 3, 16e9 * 0.45 / 3], rel=0.03)
    assert mark_row(table, FILL) == [None, Mark.FAILING]


class Table(NamedTuple):
    """Some designs, the requirements, and the options of the command."""

    scenario: Node
    variants: dict[str, Node]
    expect: list[str]
    options: Node


READS = {"load": [{"kind": "read", "arrival": {"kind": "poisson", "rate": "5/s"}}]}
TABLES = {
    "only one design rebuilds a rack": Table(
        create_scenario(3, machines=2, spread={"machine": 1}),
        {"three": {}, "four": {"cluster.racks": 4}, "larger": {"cluster.machines_per_rack": 3}},
        [f"{USABLE} > 1GB"],
        {"quick": True},
    ),
    "only one design has zones": Table(
        create_scenario(8, machines=1, request_budget=1000) | READS,
        {"flat": {}, "zoned": {"cluster.zones": 4}},
        ["design.read_p99_repair_s < 1m", "design.worst_at_risk_s < 1d"],
        {},
    ),
    "only one design counts racks": Table(
        create_scenario(1, machines=4, replicas=2),
        {"one": {}, "three": {"cluster.racks": 3, "cluster.machines_per_rack": 1}},
        ["design.yearly_loss_ratio < 1%"],
        {"incidents": "disk"},
    ),
    "only one design rebuilds a machine": Table(
        create_scenario(1, machines=3, disks=2),
        {"replicas": {}, "two": {"pangu.replicas": 2}, "code": {"pangu.redundancy": "rs-2-1"}},
        [f"{USABLE} > 1GB", f"{SWITCH} < 10%"],
        {"quick": True},
    ),
    "the fill limits differ": Table(
        create_scenario(5, machines=1),
        {"usual": {}, "cautious": {"pangu.survey.fill_limit": "30%"}},
        [f"{USABLE} > 3GB", f"{SWITCH} < 10%"],
        {"quick": True, "runs": 2},
    ),
    "one design is too small, and one is rejected": Table(
        create_scenario(4, machines=1),
        {"usual": {}, "small": {"cluster.machine.disk.capacity": "1GB"}, "wide": {"pangu.replicas": 7}},
        ["design.capacity_bytes > 1GB"],
        {"quick": True},
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", TABLES)
def test_removing_a_column_changes_no_other_column(tmp_path: Path, name: str) -> None:
    scenario, variants, expect, options = TABLES[name]
    scenario = scenario | {"expect": expect}
    whole = {column.name: column for column in assess_variants(tmp_path, scenario, variants, **options).columns}
    for removed in list(variants)[1:]:
        rest = {design: keys for design, keys in variants.items() if design != removed}
        for number, column in enumerate(assess_variants(tmp_path, scenario, rest, **options).columns):
            expected = whole[column.name]
            # The first design has no data to move. It has that row only beside another design.
            unmoved = {SWITCH: None} if number == 0 else {}
            assert column.cells | unmoved == expected.cells | unmoved, removed
            assert column.missed == expected.missed, removed
