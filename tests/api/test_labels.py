"""A name from the scenario is the same text in every DataFrame, and starts no formula in any CSV file."""

import csv

import pytest

import feitian_sim
from feitian_sim.report.model import Priority
from feitian_sim.report.sections.queries import describe_query

CELL = {
    "name": "names",
    "duration": "2s",
    "cluster": {"racks": 4, "machines_per_rack": 1},
    "pangu": {"model": "batched", "dataset": {"bytes": "256MiB"}},
}
NUMBERS = ["1.1", "1.10", "007"]
WORDS = ["None", "NA", "nan", "true", "unit", "note"]


def build_reads(workload):
    load = {"kind": "read", "name": workload, "read_size": "64KiB", "arrival": {"kind": "poisson", "rate": "5/s"}}
    return CELL | {"pangu": {"dataset": {"bytes": "256MiB"}}, "load": [load]}


def build_variants(names):
    return {name: {"cluster": {"machine": {"disks": disks}}} for disks, name in enumerate(names, 1)}


def list_formulas(folder):
    found = []
    for path in folder.rglob("*.csv"):
        with path.open(encoding="utf-8", newline="") as file:
            found += [(path.name, cell) for row in csv.reader(file) for cell in row if cell.startswith(("=", "+", "@"))]
    return found


@pytest.mark.slow
@pytest.mark.parametrize("names", [NUMBERS, WORDS])
def test_a_comparison_keeps_the_names_of_its_variants(names, tmp_path):
    results = feitian_sim.compare(CELL | {"variants": build_variants(names)}, runs=2, output=tmp_path)
    assert results.table["variant"].unique().tolist() == names
    assert list(results.overview)[2:-1] == names


@pytest.mark.slow
@pytest.mark.parametrize(("axis", "names"), [("variant", NUMBERS), ("variant", WORDS), ("condition", ["10s", "20s"])])
def test_a_sweep_keeps_the_names_of_its_points(axis, names, tmp_path):
    table = feitian_sim.sweep(build_reads("007") | {f"{axis}s": build_variants(names)}, output=tmp_path)
    results = feitian_sim.load(table.attrs["directory"])
    assert table[axis].unique().tolist() == results.summary[axis].unique().tolist() == names
    for frame in (results.segments, results.requests, results.facts("hardware.traffic")):
        assert set(frame["variant"]) == set(names)
    assert set(results.segments["load"]) == set(results.requests["workload"]) == {"007"}


@pytest.mark.slow
def test_an_assessment_keeps_the_names_of_its_designs(tmp_path):
    results = feitian_sim.assess(CELL | {"variants": build_variants(NUMBERS)}, quick=True, survey=True, output=tmp_path)
    assert list(results.table) == list(results.layouts.index) == NUMBERS
    assert results.summary["design"].unique().tolist() == results.summary["variant"].unique().tolist() == NUMBERS


@pytest.mark.release
def test_durability_keeps_the_names_of_its_variants(tmp_path):
    faults = [{"kind": "disk-fail", "rate": "30%/year", "target": {"role": "pangu.chunkserver", "mode": "all"}}]
    scenario = CELL | {"duration": "30d", "faults": faults, "variants": build_variants(NUMBERS)}
    results = feitian_sim.durability(scenario, runs=2, output=tmp_path)
    assert list(results.table) == results.summary["variant"].unique().tolist() == NUMBERS


@pytest.mark.slow
def test_the_name_of_a_workload_starts_no_formula(tmp_path):
    results = feitian_sim.run(build_reads("=1+1") | {"duration": "30s"}, figures=True, output=tmp_path)
    assert set(results.segments["load"]) == {"=1+1"}
    assert any("'=1+1" in path.read_text(encoding="utf-8") for path in results.directory.glob("figures/*.csv"))
    assert list_formulas(tmp_path) == []


@pytest.mark.slow
def test_the_result_of_a_query_starts_no_formula_and_is_shown_unchanged(tmp_path):
    (tmp_path / "sales.csv").write_text("item,amount\n=1+1,-2\n")
    query = {"kind": "odps-queries", "clients": 1, "limit": 1, "queries": {"items": "SELECT item, amount FROM sales"}}
    scenario = {
        "name": "query",
        "duration": "30s",
        "cluster": {"racks": 3, "machines_per_rack": 2, "machine": {"cores": 8, "disks": 1}},
        "pangu": {},
        "fuxi": {},
        "odps": {"tables": [{"name": "sales", "file": "sales.csv"}]},
        "load": [query],
    }
    results = feitian_sim.run(scenario, data=tmp_path, output=tmp_path / "out")
    (stored,) = results.run_folders[0].glob("answers/*.csv")
    assert stored.read_text().splitlines() == ["item,amount", "'=1+1,-2"]
    assert list(describe_query(stored, "", Priority.DETAIL).rows[0].cells) == ["=1+1", "-2"]
