"""The annual probability of loss counts lost racks, in ``feitian assess`` and in ``feitian durability``."""

import json
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import Host, list_machines
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.experiments.planning.risk.figures import YEAR_S
from feitian_sim.experiments.planning.risk.risks import estimate_yearly_risks, select_yearly_faults
from feitian_sim.scenario import load, load_text

CELL = """\
name: cell
duration: 1h
cluster: {racks: 8, machines_per_rack: 3, machine: {disks: 2, disk: {capacity: 200GB}, nic: 10Gbit/s}}
pangu: {model: batched, dataset: {fill: 50%}}
"""
YEARLY = "design.yearly_loss_ratio"
WITHOUT_RACKS = "design.yearly_loss_without_racks_ratio"
DISKS = "{kind: disk-fail, rate: 2%/year, target: {role: pangu.chunkserver, mode: all}}"
POWER = "kind: rack-power-loss, rate: 1%/year, target: {rack: '*', mode: all}"
RACKS = f"{{{POWER}, duration: 1h, machine_loss_probability: 100%, replace_after: 1d}}"
ZONES = "{kind: zone-loss, rate: 1%/year, correlated: true, target: {zone: '*', mode: one}}"
IN_ZONES = "cluster.zones.count=2"


def create_design(*settings: str) -> Design:
    return Design(load_text(CELL, overrides=settings))


def run_command(folder: Path, command: str, *options: str, text: str = CELL) -> dict[str, Any]:
    (folder / "cell.yaml").write_text(text, encoding="utf-8")
    call = [command, str(folder / "cell.yaml"), *options, "-o", str(folder / "out"), "--no-figures", "-q", "-j", "1"]
    assert invoke(call) == ExitCode.DONE
    (path,) = folder.glob(f"out/*/{'assessment' if command == 'assess' else command}.json")
    return json.loads(path.resolve().read_text())


@pytest.mark.parametrize(
    ("settings", "defaults", "never_lost"),
    [
        ([], ["machine", "disk", "rack"], ()),
        (["cluster.racks=1"], ["machine", "disk"], ()),
        (["cluster.machines_per_rack=1"], ["machine", "disk", "rack"], ()),
        ([f"faults=[{DISKS}]"], ["rack"], ("machine",)),
        ([f"faults=[{RACKS}]"], ["machine", "disk"], ()),
        ([f"faults=[{{{POWER}}}]"], ["machine", "disk"], ()),
        ([f"faults=[{{{POWER}, duration: 1h}}]"], ["machine", "disk", "rack"], ()),
        ([IN_ZONES], ["machine", "disk", "rack"], ("zone",)),
        ([IN_ZONES, f"faults=[{ZONES}]"], ["machine", "disk", "rack"], ()),
    ],
    ids=["none", "one-rack", "small-racks", "disks", "racks", "dark-for-good", "dark-for-an-hour", "zones", "lost-zones"],
)
def test_only_a_rate_for_lost_racks_replaces_their_default(settings, defaults, never_lost):
    faults = select_yearly_faults(create_design(*settings).loaded)
    assert [fault.unit for fault in faults.defaults] == defaults
    assert faults.never_lost == never_lost


@pytest.mark.parametrize("racks", [(), ("left", "right")])
def test_a_rack_that_an_importer_invented_is_not_lost(tmp_path: Path, racks: tuple[str, ...]):
    """The name ``core1`` is valid for a machine, and reserved for a rack."""
    imported = Imported()
    list_machines([*map(Host, ("ada", "bob", "core1")), *(Host(f"in-{rack}", rack=rack) for rack in racks)], imported)
    rows = [f"{row['name']},{row['rack']}" for row in imported.machines]
    (tmp_path / "machines.csv").write_text("\n".join(["name,rack", *rows, ""]), encoding="utf-8")
    text = "name: imported\nduration: 1h\ncluster: {machine_list: {file: machines.csv}}\npangu: {dataset: {bytes: 1GB}}\n"
    (tmp_path / "cell.yaml").write_text(text, encoding="utf-8")
    losses = select_yearly_faults(load(tmp_path / "cell.yaml")).rack_defaults
    assert tuple(rack for fault in losses for rack in fault.target.rack) == racks


@pytest.mark.slow
@pytest.mark.parametrize(("faults", "rack_rate"), [("[]", 0.001), (f"[{RACKS}]", 0.01)], ids=["assumed", "stated"])
def test_hdfs_matches_the_closed_form_with_lost_racks(faults: str, rack_rate: float):
    """A rack has two replicas of chunks whose third is on any disk of the other 7 racks.

    So data is lost if another disk or machine fails while the rack's chunks are on their last copy, or if the rack
    is lost during the repair of that disk or machine.
    """
    design = create_design("pangu.placement=hdfs", f"faults={faults}")

    def simulate_loss(kind: str, target: str) -> tuple[Any, Any]:
        loss = create_design(f"faults=[{{kind: {kind}, at: 0s, target: {{{target}, mode: all}}}}]").loaded.scenario.faults
        _, missing, times_ns = design.runs.simulate(0, loss, keep_repairs=True).repairs
        return missing, times_ns / 1e9 / YEAR_S

    missing, rack_years = simulate_loss("machine-loss", "rack: r0")
    last_copy_years = rack_years[missing == 2].max()
    disk_years = simulate_loss("disk-fail", "disk: r0/m0/d0")[1].max()
    machine_years = simulate_loss("machine-loss", "machine: r0/m0")[1].max()
    overlaps = 42 * 0.02 * (last_copy_years + disk_years) + 21 * 0.01 * (last_copy_years + machine_years)
    closed_form = 8 * rack_rate * (overlaps + 7 * rack_rate * last_copy_years)
    chance = estimate_yearly_risks(design).total.chance.value
    assert 0.5 < chance / closed_form < 2
    if faults == "[]":
        assert chance > 100 * estimate_yearly_risks(create_design()).total.chance.value


@pytest.mark.release
@pytest.mark.parametrize(
    "settings",
    [
        ["cluster.racks=3"],
        ["cluster.racks=3", "pangu.dataset.fill=75%"],
        ["cluster.racks=3", "pangu.placement=crush", "pangu.spread={rack: 1}"],
        ["cluster.racks=6", "pangu.redundancy=rs-4-2"],
    ],
    ids=["crowded", "no-room", "no-place", "code"],
)
def test_as_many_racks_as_pieces_give_a_value_and_no_bound(settings: list[str]):
    risk = estimate_yearly_risks(create_design(*settings, "cluster.machine.disk.capacity=20GB")).total
    assert (risk.left_out, risk.rack_caveat) == ("", "")
    assert 0 < risk.chance.value < 1e-6


@pytest.mark.slow
def test_a_code_that_one_rack_destroys_loses_data_at_the_rate_of_racks():
    design = create_design("cluster.racks=2", "cluster.machines_per_rack=4", "pangu.redundancy=rs-4-2")
    assert estimate_yearly_risks(design).total.chance.value == pytest.approx(2 * 0.001, rel=0.2)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("axis", "qualified"),
    [("cluster.racks=1,5", [True, False]), ("pangu.replicas=2,3", [True, True])],
)
def test_one_rack_loses_only_against_a_design_that_counts_racks(tmp_path: Path, capsys, axis, qualified):
    cluster = "cluster={racks: 1, machines_per_rack: 4, machine: {disks: 1, disk: {capacity: 20GB}}}"
    options = "--set", cluster, "--set", f"expect=[{YEARLY} < 1%]", "--objective", YEARLY, "--incidents", "disk"
    table = run_command(tmp_path, "assess", "--vary", axis, *options)
    cells = [column["cells"][YEARLY] for column in table["columns"]]
    assert table["chosen"] == [table["columns"][1]["label"]]
    assert ["one rack" in cell["qualifier"] for cell in cells] == qualified
    assert not any(column["missed"] for column in table["columns"])
    assert any("counts no lost rack" in sentence for sentence in table["answer"]) != all(qualified)
    screen = " ".join(capsys.readouterr().out.split())
    assert "the only rack" in screen
    assert ("0.1 % a year" in screen and "machine_loss_probability" in screen) != all(qualified)


@pytest.mark.release
@pytest.mark.parametrize(
    ("preset", "cluster"), [("ceph", "{racks: 1, machines_per_rack: 6}"), ("hdfs", "{racks: 6}")], ids=["ceph", "hdfs"]
)
def test_durability_has_one_set_of_faults_without_stated_rates(tmp_path: Path, preset: str, cluster: str):
    options = "--set", f"cluster={cluster}", "--set", "durability.precision=0.05", "--runs", "1"
    document = run_command(tmp_path, "durability", *options, text=f"extends: {preset}\n{CELL}")
    figures = {name: figure["value"] for name, figure in document["variants"][0]["figures"].items()}
    assert figures["durability.lost_bytes"] == pytest.approx(
        figures[YEARLY] * figures["design.yearly_loss_bytes"], rel=0.35
    )
    assert 0 < figures[WITHOUT_RACKS] <= figures[YEARLY]
    assert (figures[WITHOUT_RACKS] == figures[YEARLY]) == (preset == "ceph")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "is_rack_loss"),
    [
        (RACKS, True),
        (ZONES, True),
        ("{kind: machine-loss, rate: 1%/year, correlated: true, target: {rack: r0, mode: all}}", True),
        ("{kind: machine-loss, rate: 1%/year, correlated: true, target: {machine: [r0/m0, r1/m0], mode: all}}", False),
        ("{kind: machine-loss, rate: 1%/year, target: {rack: r0, mode: all}}", False),
        (f"{{{POWER}, duration: 1h, machine_loss_probability: 50%}}", False),
    ],
    ids=["racks", "zones", "all-machines-at-once", "some-machines-at-once", "each-machine", "power-outage"],
)
def test_a_fault_loses_racks_if_it_destroys_all_their_machines_at_once(fault: str, is_rack_loss: bool):
    loaded = create_design(IN_ZONES, "pangu.dataset.fill=1%", f"faults=[{DISKS}, {fault}]").loaded
    assert len(LossEstimator(loaded).rack_losses) == is_rack_loss


@pytest.mark.slow
def test_the_risk_without_racks_needs_no_further_probe(monkeypatch: pytest.MonkeyPatch):
    estimator = LossEstimator(create_design("pangu.dataset.fill=1%", f"faults=[{DISKS}, {RACKS}]").loaded)
    _ = estimator.waits
    monkeypatch.setattr(estimator.runs, "simulate", lambda *_, **_options: pytest.fail("simulated"))
    assert estimator.exclude_rack_losses().reach_verdict(["biasing"]).findings["biasing"].losses.incidents.value


@pytest.mark.slow
def test_the_row_without_racks_separates_what_the_rate_of_racks_ties(tmp_path: Path, capsys):
    """Case assumed-rack-rate-ties-two-replicas-with-8-3, with less data and a stated repair time of 10 h.

    Either rack destroys data. Without that, each of the 8 machines shares data with all others. A machine loses it at
    1 % + 2 % a year, and two or three such failures must overlap.
    """
    cluster = "cluster={racks: 2, machines_per_rack: 4, machine: {disks: 1, disk: {capacity: 20GB}}}"
    settings = cluster, "pangu.placement=random", "durability.repair.time=10h", f"expect=[{WITHOUT_RACKS} < 1%]"
    options = [word for setting in (*settings, "pangu.dataset.fill=30%") for word in ("--set", setting)]
    table = run_command(tmp_path, "assess", "--vary", "pangu.replicas=2,3", "--objective", WITHOUT_RACKS, *options)
    two, three = ({name: cell["value"] for name, cell in column["cells"].items()} for column in table["columns"])
    exposure = 0.03 * 36_000 / YEAR_S
    assert [two[YEARLY], three[YEARLY]] == pytest.approx([0.002, 0.002], rel=0.25)
    assert two[WITHOUT_RACKS] == pytest.approx(8 * 0.03 * 7 * exposure, rel=0.25)
    assert three[WITHOUT_RACKS] == pytest.approx(8 * 0.03 * 21 * exposure**2, rel=0.25)
    assert table["chosen"] == [table["columns"][1]["label"]]
    assert "if no rack or larger unit is lost" in " ".join(capsys.readouterr().out.split())
