"""``feitian assess``: the rows of a design, the choice by requirements, and the study."""

import json
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.commands.assess import Assess
from feitian_sim.experiments.planning.model import (
    CONSEQUENCES,
    Assessment,
    Assumptions,
    Missing,
    RepairOutcome,
    Risk,
    UnitLoss,
)
from feitian_sim.experiments.planning.table.choice import choose_design
from feitian_sim.experiments.planning.table.rows import list_cells, list_rows
from feitian_sim.experiments.planning.table.table import Column, DesignTable, dump_table, read_table
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.experiments.studies.run import Run
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.risk.estimates import Estimate
from feitian_sim.scenario.design_rows import DESIGN_ROWS
from feitian_sim.scenario.expectations import parse_expectation
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.scenario.reference.glossary import list_meanings
from tests.support.paths import REPOSITORY

ASSUMPTIONS = Assumptions(reserved_level="rack", faults=(), has_stated_faults=False, outage_loss_ratio=0)
PLANNED = {
    "name": "planned",
    "duration": "30m",
    "cluster": {
        "racks": 6,
        "machines_per_rack": 1,
        "machine": {"disks": 1, "disk": {"capacity": "20GB"}},
        "costs": {"machine_usd": 6000, "raw_tb_usd": 18},
    },
    "pangu": {"model": "batched", "dataset": {"bytes": "16GB"}, "survey": {"fill_limit": "70%"}},
}


def _write(folder: Path, **sections: Any) -> Path:
    path = folder / "planned.yaml"
    path.write_text(json.dumps(PLANNED | sections))
    return path


def _lose_rack(at_risk_s: float, **values: Any) -> UnitLoss:
    defaults = {"weight": 1.0, "outcome": RepairOutcome.REPAIRED, "last_copy_s": 0.0, "fullest_ratio": 0.5}
    return UnitLoss(
        level="rack", unit="r0", at_risk_s=at_risk_s, rebuilt_bytes=1, fullest_disk="d", curve=(), **defaults | values
    )


def _create_layout(*losses: UnitLoss) -> Assessment:
    return Assessment(incidents={"rack": losses})


def _choose(designs: dict[str, list[Assessment]], *lines: str, objective: str | None = None) -> DesignTable:
    columns = tuple(
        Column(label=name, name=name, axes={}, assessments=tuple(layouts), cells=list_cells(layouts, ASSUMPTIONS))
        for name, layouts in designs.items()
    )
    rows = list_rows(column.cells for column in columns)
    table = DesignTable(scenario="s", question="", assumptions=ASSUMPTIONS, rows=rows, columns=columns)
    return choose_design(
        table, [parse_expectation(line, build_metric_table()) for line in lines], objective, build_metric_table()
    )


def test_the_mean_is_weighted_and_each_worst_row_has_its_own_unit() -> None:
    losses = _lose_rack(10, weight=3, last_copy_s=7), _lose_rack(30, fullest_ratio=0.8), _lose_rack(99, weight=0)
    cells = list_cells([_create_layout(*losses)], ASSUMPTIONS)
    assert {name: cell.value for name, cell in cells.items()} == {
        "design.rack_at_risk_s": (3 * 10 + 30) / 4,
        "design.worst_at_risk_s": 99,
        "design.worst_last_copy_s": 7,
        "design.worst_fill_ratio": 0.8,
    }


@pytest.mark.parametrize("outcome", [outcome for outcome in RepairOutcome if outcome is not RepairOutcome.REPAIRED])
def test_a_failed_repair_meets_no_requirement_and_wins_no_objective(outcome: RepairOutcome) -> None:
    designs = {"broken": [_create_layout(_lose_rack(1, outcome=outcome))], "slow": [_create_layout(_lose_rack(50))]}
    table = _choose(designs, "design.worst_fill_ratio < 90%")
    assert table.chosen == ("slow",)
    assert table.columns[0].missed[0].endswith(f": {CONSEQUENCES[outcome]}")
    assert _choose(designs, objective="design.rack_at_risk_s").chosen == ("slow",)
    assert not _choose(designs).chosen


def test_a_missing_value_or_a_lower_bound_meets_no_upper_limit() -> None:
    small = Estimate.exact(1e-9)
    risks = {
        "missing": Missing("unknown"),
        "bounded": Risk(chance=small, size_bytes=small, left_out="bursts"),
        "known": Risk(chance=small, size_bytes=small),
    }
    table = _choose({name: [Assessment(yearly=risk)] for name, risk in risks.items()}, "design.yearly_loss_ratio < 1%")
    assert table.chosen == ("known",)
    assert read_table(json.loads(json.dumps(dump_table(table), allow_nan=False))) == table


@pytest.mark.parametrize(
    ("other", "chosen", "remark"),
    [(1.1, ("a", "b"), "The tie includes the current design, a."), (2.0, ("a",), "The runner-up is b (1 in 500,000).")],
)
def test_chances_within_their_error_tie(other: float, chosen: tuple[str, ...], remark: str) -> None:
    designs = {
        name: [Assessment(yearly=Risk(chance=Estimate(1e-6, 8e-7, 12e-7) * factor, size_bytes=Estimate.exact(1)))]
        for name, factor in (("a", 1.0), ("b", other))
    }
    table = _choose(designs, objective="design.yearly_loss_ratio")
    assert table.chosen == chosen
    assert table.answer[0].endswith("(1 in 1 million).")
    assert table.answer[1].startswith(remark)
    twice = _choose({name: layouts * 2 for name, layouts in designs.items()}, objective="design.yearly_loss_ratio")
    assert twice.chosen == chosen
    assert "--runs" not in str(twice.answer)


@pytest.mark.slow
def test_a_requirement_must_hold_in_every_layout() -> None:
    table = _choose({"a": [_create_layout(_lose_rack(time_s)) for time_s in (10, 70)]}, "design.rack_at_risk_s < 1m")
    (column,) = table.columns
    assert column.cells["design.rack_at_risk_s"].value == 40
    assert column.cells["design.rack_at_risk_s"].interval == pytest.approx((0, 40 + 12.706 * 30), rel=1e-3)
    assert "in 1 of 2 layouts" in column.missed[0]


def test_every_row_can_be_required_and_explained() -> None:
    for name, row in DESIGN_ROWS.items():
        full_name = f"{name}[disk=osd.3]" if name.startswith("design.named_") else name
        assert parse_expectation(
            f"{full_name} <= 1{'s' * (row.unit == 's')}{'B' * (row.unit == 'B')}", build_metric_table()
        ).limit
        assert row.definition in str(list_meanings(name)[0].description)
    with pytest.raises(ValueError, match="did you mean"):
        parse_expectation("design.usable_byte > 1TB", build_metric_table())


def test_a_run_points_to_the_command_that_evaluates_a_row(tmp_path: Path) -> None:
    path = _write(tmp_path, expect=["design.usable_bytes > 1GB"], show=["design.switch_ratio"])
    for kind, count in ((Run(), 2), (Assess(), 0)):
        study = kind.prepare(StudyRequest(params=kind, scenario=path))
        assert sum("use `feitian assess FILE`" in warning.message for warning in study.diagnostics) == count


def test_a_quick_assessment_names_the_rows_that_it_does_not_evaluate(tmp_path: Path) -> None:
    expect = ["design.usable_bytes > 1GB", "design.yearly_loss_ratio < 1%", "pangu.chunks_lost == 0"]
    path = _write(tmp_path, expect=expect, show=["design.switch_ratio", "design.read_p99_repair_s"])
    kind = Assess(quick=True)
    study = kind.prepare(StudyRequest(params=kind, scenario=path))
    skipped = [warning.subject for warning in study.diagnostics if "leave out --quick" in warning.message]
    assert skipped == [*expect[1:], "design.read_p99_repair_s"]


@pytest.mark.slow
def test_only_a_quick_assessment_takes_a_code_that_the_batched_model_cannot_run(tmp_path: Path) -> None:
    """Six pieces on six racks, of which any four give the data."""
    code = {"kind": f"{REPOSITORY}/scenarios/plugins/clay_code.py:Clay", "k": 4, "m": 2}
    path = _write(tmp_path, pangu={"redundancy": code, "dataset": {"bytes": "1GB"}})
    results = feitian_sim.assess(path, quick=True, output=tmp_path)
    assert results.table.loc["design.tolerated_racks_count"].tolist() == [2]
    with pytest.raises(ScenarioError, match="the batched model cannot run"):
        feitian_sim.assess(path, output=tmp_path)


def test_incidents_must_be_names(tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match="incidents: a name or a list"):
        feitian_sim.assess(_write(tmp_path), incidents=True)


def test_a_named_row_adds_the_incident_that_it_needs(tmp_path: Path) -> None:
    kind = Assess(incidents=("disk",), objective="design.named_at_risk_s[machine=r9/m0]")
    with pytest.raises(ScenarioError, match="there is no machine 'r9/m0'"):
        kind.prepare(StudyRequest(params=kind, scenario=_write(tmp_path)))


@pytest.mark.release
def test_a_file_is_compared_at_its_fill_limit(tmp_path: Path, monkeypatch, capsys) -> None:
    """Without a rack, five disks of 20 GB hold three replicas of at most 23.3 GB, or two of 35 GB, at 70 %."""
    variants = {"two": {"pangu.replicas": 2}, "three": {}, "seven": {"pangu.replicas": 7}}
    path = _write(tmp_path, variants=variants, expect=["design.tolerated_racks_count >= 2"])
    placed = []
    place = BatchedRuns.__init__

    def count_placing(runs: BatchedRuns, loaded: Any, *given: Any, **options: Any) -> None:
        if loaded.scenario.pangu.dataset.bytes == 16e9:
            placed.append(loaded.scenario.pangu.replicas)
        place(runs, loaded, *given, **options)

    monkeypatch.setattr(BatchedRuns, "__init__", count_placing)
    results = feitian_sim.assess(path, baseline="three", output=tmp_path)
    assert list(results.table) == ["three", "two", "seven"]
    usable_bytes = results.table.loc["design.usable_bytes"]
    assert [usable_bytes["three"], usable_bytes["two"]] == pytest.approx([70e9 / 3, 70e9 / 2], rel=0.08)
    assert results.designs.columns[2].rejection_reason
    assert results.recommended == ["three"]
    assert results.missed["two"] == ["design.tolerated_racks_count >= 2: it has 1"]
    assert results.summary.query("metric == 'design.switch_ratio'")["value"].tolist() == [0, 0]
    # Once for all losses, and once for the run that measures the utilisation.
    assert placed == [3, 3, 2, 2]

    # Neither a resumed study nor another question assesses a design again.
    assert feitian_sim.resume(results.directory).digest == results.digest
    capsys.readouterr()
    _write(tmp_path, variants=variants, expect=["design.tolerated_racks_count >= 2", "design.usable_bytes > 1GB"])
    options = f"--baseline three --metric design.usable_bytes --json --no-figures -j 1 -o {tmp_path}"
    assert invoke(["assess", str(path), *options.split()]) is ExitCode.FAILED
    assert [row["name"] for row in json.loads(capsys.readouterr().out)["rows"]] == ["design.usable_bytes"]
    # Once for all losses, and once for the run that measures the utilisation.
    assert placed == [3, 3, 2, 2]


@pytest.mark.release
def test_the_table_does_not_depend_on_the_engine(tmp_path: Path) -> None:
    pytest.importorskip("distributed")
    path = _write(tmp_path, sweep={"pangu.placement": ["pangu", "copyset"]})
    engines = {"one": {}, "dask": {"engine": "dask", "jobs": 2}}
    one, dask = (feitian_sim.assess(path, runs=2, output=tmp_path / name, **options) for name, options in engines.items())
    assert one.document == dask.document
    assert one.summary["low"].notna().any()
