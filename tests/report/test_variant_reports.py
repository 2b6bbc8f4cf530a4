"""The reports of sweeps and comparisons: variants that do not differ, units, and the choice of metrics."""

from __future__ import annotations

from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.answer.goals import Goal
from feitian_sim.experiments.answer.sameness import describe_sameness
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.kernel.number_format import format_labelled
from feitian_sim.report.build import build_report
from feitian_sim.report.model import Priority, Table
from tests.support.paths import TEST_DATA

THROTTLED = TEST_DATA / "statements" / "nic-is-not-the-limit.yaml"
TIME = Goal("x", "time", "lower", "level")
AVAILABILITY = Goal("x", "availability", "higher", "share")


def simulate(command: str, output: Path, *options: str) -> Path:
    arguments = [command, str(THROTTLED), "--runs=1", "-j1", "-q", "--no-figures", "-o", str(output), *options]
    assert invoke(arguments) == ExitCode.DONE
    (manifest,) = {path.resolve() for path in output.glob("*/manifest.json")}
    return manifest.parent


@pytest.mark.parametrize(
    ("goal", "first", "second", "ending"),
    [
        (TIME, [100], [100], "in time (100)."),
        (TIME, [100], [103], "by more than 5 % in time (100 to 103)."),
        (TIME, [80, 120, 100], [120, 100, 110], "by more than chance in time (100 to 110)."),
        (TIME, [100], [110], ""),
        (TIME, [80, 120, 100], [81, 148, 101], ""),
        (TIME, [80, 120, 100], [500, 100, 110], ""),
        (TIME, [AtLeast(100)], [AtLeast(100)], ""),
        (TIME, [100], [], ""),
        (TIME, [], [], ""),
        (AVAILABILITY, [0.999], [0.9999], ""),
    ],
)
def test_only_small_or_chance_differences_count_as_none(goal: Goal, first: list[float], second: list[float], ending: str):
    variants = [{run: {"x": value} for run, value in enumerate(values)} for values in (first, second)]
    assert describe_sameness(variants, [goal], {}) == (ending and f"The variants do not differ {ending}")


@pytest.mark.parametrize("command", ["sweep", "compare"])
def test_equal_variants_name_their_shared_limit(command: str, tmp_path: Path):
    report = build_report(simulate(command, tmp_path, "--vary=cluster.machine.nic=1Gbit/s,10Gbit/s"))
    sameness, limit = report.answer.splitlines()
    assert sameness.startswith("The variants do not differ")
    assert "per_cluster = 2" in limit
    table = next(section for section in report.sections if isinstance(section, Table))
    assert "pangu.time_at_risk_s" in table.metrics


@pytest.mark.parametrize("command", ["sweep", "compare"])
def test_twice_the_slots_make_a_difference(command: str, tmp_path: Path):
    report = build_report(simulate(command, tmp_path, "--vary=pangu.repair.per_cluster=2,4"))
    assert "do not differ" not in report.answer


def test_a_chosen_metric_is_the_only_row_and_reuses_the_runs(tmp_path: Path):
    axis = "--vary=pangu.repair.per_cluster=2,4"
    folder = simulate("compare", tmp_path, axis)
    assert simulate("compare", tmp_path, axis, "--metric=pangu.time_at_risk_s") == folder
    assert build_report(folder).select(Priority.SHOWN)[1].metrics == ["pangu.time_at_risk_s"]


def test_stored_runs_get_the_same_report(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    folders = [simulate("run", tmp_path / speed, f"--set=cluster.machine.nic={speed}Gbit/s") for speed in ("1", "10")]
    capsys.readouterr()
    assert invoke(["compare", *map(str, folders), "--all"]) == ExitCode.DONE
    printed = " ".join(capsys.readouterr().out.split())
    assert printed.startswith("The variants do not differ")
    assert "per_cluster = 2" in printed
    assert "Intervals and differences" in printed


def test_a_row_states_its_unit_once():
    assert format_labelled("read", [900e6, AtLeast(2e9), None], "B") == ["read, MB", "900", "> 2,000", "-"]
    assert format_labelled("up", [0.99995, 0.5], "ratio") == ["up, %", "99.995", "50"]
    assert format_labelled("reads", [5.3], "1/s") == ["reads, per second", "5.3"]
