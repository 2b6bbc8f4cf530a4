"""The value ``today`` of an axis leaves its key as the scenario has it."""

from pathlib import Path

import pytest

from feitian_sim.experiments.studies.axis_checks import warn_of_replaced_overrides
from feitian_sim.experiments.studies.study import Axes, Study, build_study

SCENARIO = """
name: today
duration: 1s
cluster: {racks: 1, machines_per_rack: 1, machine: {disks: 3}}
variants:
  today: {cluster.machine.disks: 5}
"""
DISKS = "cluster.machine.disks"


def load_study(folder: Path, axes: Axes, *overrides: str) -> Study:
    path = folder / "today.yaml"
    path.write_text(SCENARIO, encoding="utf-8")
    return build_study("sweep", str(path), overrides, axes, seed=None, runs=None, data=(), lint=False, lints_base=False)


def list_disks(study: Study) -> dict[str, int]:
    return {point.label: variant.data["cluster"]["machine"]["disks"] for point, variant in study.variants.items()}


@pytest.mark.parametrize(("overrides", "disks"), [((), 3), ((f"{DISKS}=2",), 2)])
def test_today_keeps_the_value_of_the_file_or_of_an_override(tmp_path: Path, overrides: tuple[str, ...], disks: int):
    study = load_study(tmp_path, {DISKS: ("today", "4")}, *overrides)
    assert list_disks(study) == {"today": disks, "4": 4}
    assert list(warn_of_replaced_overrides(study.base.scenario, overrides, study.axes)) == []


def test_a_variant_that_is_called_today_still_applies(tmp_path: Path):
    assert list_disks(load_study(tmp_path, {})) == {"today": 5}
