"""The reports of sweeps and comparisons: equal rows, units, and the choice of metrics."""

from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.number_format import format_labelled
from feitian_sim.report.build import build_report
from feitian_sim.report.model import Mark, Priority, Table
from tests.support.paths import TEST_DATA

THROTTLED = TEST_DATA / "statements" / "nic-is-not-the-limit.yaml"


def simulate(command: str, output: Path, *options: str) -> Path:
    arguments = [command, str(THROTTLED), "--runs=1", "-j1", "-q", "--no-figures", "-o", str(output), *options]
    assert invoke(arguments) == ExitCode.DONE
    (manifest,) = {path.resolve() for path in output.glob("*/manifest.json")}
    return manifest.parent


@pytest.mark.slow
@pytest.mark.parametrize("command", ["sweep", "compare"])
def test_only_equal_rows_are_dimmed(command: str, tmp_path: Path):
    report = build_report(simulate(command, tmp_path, "--vary=pangu.repair.per_cluster=2,4"))
    (table,) = report.summary
    assert isinstance(table, Table)
    marks = {row.metrics[0]: {cell.mark for cell in row.list_cells()} for row in table.value_rows}
    assert marks["pangu.chunks_lost"] == {Mark.DIM}
    assert marks["pangu.time_at_risk_s"] == {None}
    assert "2 variants" in report.conditions


@pytest.mark.slow
def test_a_chosen_metric_is_the_only_row_and_reuses_the_runs(tmp_path: Path):
    axis = "--vary=pangu.repair.per_cluster=2,4"
    folder = simulate("compare", tmp_path, axis)
    assert simulate("compare", tmp_path, axis, "--metric=pangu.time_at_risk_s") == folder
    assert build_report(folder).select(Priority.SHOWN)[0].metrics == ["pangu.time_at_risk_s"]


@pytest.mark.slow
def test_stored_runs_get_the_same_report(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    folders = [simulate("run", tmp_path / speed, f"--set=cluster.machine.nic={speed}Gbit/s") for speed in ("1", "10")]
    capsys.readouterr()
    assert invoke(["compare", *map(str, folders), "--all"]) == ExitCode.DONE
    printed = " ".join(capsys.readouterr().out.split())
    assert "Time degraded" in printed
    assert "Pangu: repair of chunks, total time" in printed
    assert "Intervals and differences" in printed


def test_a_row_states_its_unit_once():
    assert format_labelled("read", [900e6, AtLeast(2e9), None], "B") == ["read, MB", "900", "> 2,000", "-"]
    assert format_labelled("up", [0.99995, 0.5], "ratio") == ["up, %", "99.995", "50"]
    assert format_labelled("reads", [5.3], "1/s") == ["reads, per second", "5.3"]
