"""The results folders of all releases open, with every stored value. The expected values come from the files alone."""

import csv
import json
import math
import re
from collections import Counter

import pandas as pd
import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.results.csv_tables import load_table
from feitian_sim.experiments.results.manifest import RESULTS_FORMAT, hash_files
from feitian_sim.experiments.results.stored_files import read_csv_text, read_document
from tests.support.old_results import list_fixtures, unpack

V4, V5, V6, V7, V8 = COMMITS = "e6778f4c", "91716b8c2", "6a3958b9c", "8b3df51c2", "6f8b39eb6"
RENAMED = {
    "replog.leaderless_s": "nuwa.leaderless_s",
    "replog.elections_count": "nuwa.elections_count",
    "durability.any_loss_ratio": "design.yearly_loss_ratio",
    "durability.incident_bytes": "design.yearly_loss_bytes",
    "durability.usd_per_tb_year": "design.usd_per_tb_year",
    "plan.usable_bytes": "design.usable_bytes",
    "pangu.tolerated_machines_count": "design.tolerated_machines_count",
    "pangu.tolerated_racks_count": "design.tolerated_racks_count",
    "pangu.usable_with_reserve_bytes": "design.usable_bytes",
    "pangu.usd_per_tb_year": "design.usd_per_tb_year",
} | {
    f"load.{workload}.{name}": f"workloads.{name}[{workload}]"
    for workload in ("readers", "=writers")
    for name in ("requests_count", "failed_count", "unanswered_count", "requests_per_s", "latency_s")
}
#: The attribute of the results that has each CSV file.
TABLES = {"segments.csv": "segments", "comparison.csv": "table", "assessment.csv": "summary", "summary.csv": "summary"}
each_fixture = pytest.mark.parametrize(("commit", "study"), list_fixtures())


def rename(name):
    metric, _, statistic = name.rpartition(".")
    return RENAMED.get(name) or (f"{RENAMED[metric]}.{statistic}" if metric in RENAMED else name)


def count_values(value):
    if isinstance(value, dict | list):
        return sum(map(count_values, value.values() if isinstance(value, dict) else value), Counter())
    return Counter([] if value is None else [rename(value) if isinstance(value, str) else value])


def read_stored(folder, name):
    return json.loads((folder / name).read_text())


def is_same(loaded, stored):
    if isinstance(loaded, str):
        return loaded == rename(stored)
    return math.isnan(loaded) if stored in ("", "nan") else loaded == float(stored)


@each_fixture
def test_every_stored_value_is_loaded_and_the_folder_is_not_changed(commit, study, tmp_path):
    folder = unpack(commit, study, tmp_path)
    hashes = hash_files(folder, "")
    results = feitian_sim.load(folder)
    (main,) = [path for path in folder.glob("*.json") if read_document(path) == getattr(results, "document", None)] or [
        folder / "sensitivity.json"
    ]
    assert not count_values(read_stored(folder, main.name)) - count_values(read_document(main))
    for path in folder.glob("*.csv"):
        header, *rows = csv.reader(path.read_text().splitlines())
        if commit == V8:
            # From format 3 on, an apostrophe keeps a spreadsheet from computing a text.
            rows = [[re.sub("^'=", "=", cell) for cell in row] for row in rows]
        attribute = TABLES.get(path.name, "")
        table = getattr(results, attribute) if hasattr(results, attribute) else load_table(read_csv_text(path))
        assert (list(table.columns), len(table)) == (header, len(rows))
        for loaded, stored in zip(table.itertuples(index=False), rows, strict=True):
            assert all(map(is_same, loaded, stored, strict=True)), (path.name, loaded, stored)
    if study in ("run", "platform", "batched"):
        stored = {rename(row["name"]): row["value"] for row in read_stored(folder, "summary.json")["metrics"]}
        assert results.metrics == {name: value for name, value in stored.items() if value is not None}
    assert hash_files(folder, "") == hashes


@pytest.mark.slow
@pytest.mark.parametrize("commit", COMMITS)
def test_the_tables_of_facts_are_the_stored_ones(commit, tmp_path):
    results = feitian_sim.load(folder := unpack(commit, "platform", tmp_path))
    paths = sorted(folder.glob("runs/base/run=0000/facts/*.parquet"))
    assert len(paths) > 80
    for path in paths:
        pd.testing.assert_frame_equal(results.facts(path.stem).iloc[:, 1:], pd.read_parquet(path), check_dtype=False)


@pytest.mark.slow
@each_fixture
def test_the_commands_for_results_succeed(commit, study, tmp_path, capsys):
    folder = unpack(commit, study, tmp_path)
    assert invoke(["status", str(folder)]) is ExitCode.DONE
    assert re.search(r"state +finished", capsys.readouterr().out)
    assert invoke(["report", str(folder)]) is ExitCode.DONE
    assert read_stored(folder, "manifest.json")["digest"] in (folder / "report.html").read_text()
    exit_code = invoke(["explore", str(folder), "--no-open"])
    if study in ("run", "platform", "batched", "sweep", "compare", "find") or (commit, study) == (V4, "assess"):
        assert exit_code is ExitCode.DONE
        assert (folder / "console.html").is_file()
    else:
        assert "keeps no runs to explore" in capsys.readouterr().err


@pytest.mark.slow
@pytest.mark.parametrize("commit", [V4, V5, V6, V8])
def test_runs_of_two_versions_are_compared_under_the_present_ids(commit, tmp_path, capsys):
    old, new = (unpack(each, "platform", tmp_path) for each in (commit, V7))
    assert invoke(["compare", str(old), str(new), "--json"]) is ExitCode.DONE
    metrics = {metric["name"]: metric["variants"] for metric in json.loads(capsys.readouterr().out)["metrics"]}
    stored = {row["name"]: row["value"] for row in read_stored(old, "summary.json")["metrics"]}
    stored_id = "nuwa.elections_count" if commit == V8 else "replog.elections_count"
    assert metrics["nuwa.elections_count"][old.name]["value"] == stored[stored_id]
    assert len(metrics["nuwa.elections_count"]) == 2


@pytest.mark.parametrize("commit", COMMITS)
@pytest.mark.parametrize(("study", "kind"), [("run", "pangu.operation"), ("batched", "pangu.operation_bin")])
def test_the_requests_are_those_in_the_facts(commit, study, kind, tmp_path):
    results = feitian_sim.load(folder := unpack(commit, study, tmp_path))
    facts = pd.read_parquet(folder / "runs/base/run=0000/facts" / f"{kind}.parquet").query("load == 'readers'")
    requests = results.requests.query("run == 0 and workload == 'readers' and outcome != 'open'")
    assert requests["weight"].sum() == (facts["count"].sum() if study == "batched" else len(facts)) > 50


@pytest.mark.parametrize(("commit", "version"), [(V4, "0.4.0"), (V5, "0.5.0"), (V6, "0.6.0"), (V7, None), (V8, None)])
def test_one_line_says_what_a_version_did_not_store(commit, version, tmp_path):
    results = feitian_sim.load(unpack(commit, "batched", tmp_path))
    lines = [note for note in results.notes if "did not store" in note]
    assert [line.split()[1] for line in lines] == ([version] if version else [])
    assert " ".join(repr(results).split()).count("did not store") == len(lines)
    assert "batched model" in repr(results)
    assert list(results.triggers["kind"]) == ["machine-loss"]


@pytest.mark.parametrize("commit", [V5, V6, V7])
def test_a_table_of_designs_has_the_stored_cells_and_limits(commit, tmp_path):
    results = feitian_sim.load(folder := unpack(commit, "assess", tmp_path))
    for column in read_stored(folder, "assessment.json")["columns"]:
        cells = {name: cell["value"] for name, cell in column["cells"].items() if cell["value"] is not None}
        assert results.table[column["label"]].dropna().to_dict() == cells
    screen = " ".join(repr(results).split())
    assert "The fill limit of a disk is 85 %" in screen
    assert ("Each rack is assumed to be lost" in screen) == (commit != V5)


@pytest.mark.parametrize("commit", [V4, V5])
@pytest.mark.parametrize(("study", "key"), [("place", "policies|columns"), ("plan", "variants"), ("find", "candidates")])
def test_a_kind_of_study_that_no_longer_exists_gives_its_tables(commit, study, key, tmp_path):
    results = feitian_sim.load(unpack(commit, study, tmp_path))
    (records,) = (
        value for name, value in results.document.items() if re.fullmatch(key, name) and isinstance(value, list)
    )
    assert list(results.table.iloc[:, 0]) == [next(iter(record.values())) for record in records]
    loaded = count_values([table.astype(object).to_numpy().tolist() for table in results.tables.values()])
    assert not count_values(results.document) - loaded


@pytest.mark.slow
@pytest.mark.parametrize(
    ("commit", "study", "command"),
    [(V4, "run", "explore --no-open"), (V4, "run", "report --format pdf"), (V6, "assess", "report")],
)
def test_the_stored_pages_and_figures_are_moved_aside_once(commit, study, command, tmp_path):
    folder = unpack(commit, study, tmp_path)
    stored = {name: entry for name, entry in hash_files(folder).items() if re.match(r"figures/|report\.html", name)}
    assert len(stored) > 3
    for arguments in (command.split(), ["report"]):
        assert invoke([*arguments, str(folder)]) is ExitCode.DONE
        assert hash_files(folder / "original") == stored
    assert hash_files(folder)["report.html"] != stored["report.html"]


def test_pages_that_this_version_drew_are_not_taken_for_originals(tmp_path, queue):
    for folder in (unpack(V6, "sensitivity", tmp_path), feitian_sim.run(queue, output=tmp_path).directory):
        for _ in range(2):
            assert invoke(["report", str(folder)]) is ExitCode.DONE
        assert not (folder / "original").exists()


def test_names_that_a_sweep_stored_as_numbers_are_restored(tmp_path):
    points = [{"axes": {"variant": name}, "digests": ["a"]} for name in ("1.1s", "1.10s", "007s")]
    (tmp_path / "plan.json").write_text('{"schema_version": 2}')
    (tmp_path / "summary.json").write_text(json.dumps({"axes": {"variant": []}, "points": points}))
    rows = "".join(f"{number},0,{metric},1\n" for number in (1.1, 1.1, 7) for metric in ("a.x", "a.y"))
    (tmp_path / "summary.csv").write_text(f"variant_s,run,metric,value\n{rows}")
    names = load_table(read_csv_text(tmp_path / "summary.csv"))["variant"]
    assert list(names) == ["1.1s", "1.1s", "1.10s", "1.10s", "007s", "007s"]


def test_the_labels_of_variants_named_true_or_false_are_those_of_this_version(tmp_path):
    (tmp_path / "manifest.json").write_text('{"schema_version": 2, "variants": {"runs/a": "variant: true, elide: true"}}')
    assert read_document(tmp_path / "manifest.json")["variants"] == {"runs/a": "true, elide: true"}


@pytest.mark.parametrize("commit", COMMITS)
def test_repair_traffic_is_drawn_only_after_the_fault(commit, tmp_path):
    points = feitian_sim.load(unpack(commit, "run", tmp_path)).plot("recovery").data()
    traffic = points.query("panel == 'repair' and y > 0")
    assert traffic["x"].min() >= 5


def test_a_damaged_old_folder_and_a_newer_one_are_refused_with_their_version(tmp_path):
    folder = unpack(V5, "sweep", tmp_path)
    summary = read_stored(folder, "summary.json")
    del summary["shown"]
    (folder / "summary.json").write_text(json.dumps(summary))
    with pytest.raises(feitian_sim.EnvironmentFailure, match=r"summary\.json is not as feitian 0\.5\.0 wrote it"):
        feitian_sim.load(folder)
    newer = {"schema_version": RESULTS_FORMAT + 1, "versions": {"feitian-sim": "9.0"}}
    (folder / "manifest.json").write_text(json.dumps(read_stored(folder, "manifest.json") | newer))
    with pytest.raises(feitian_sim.EnvironmentFailure, match=r"newer version \(feitian 9\.0\).*upgrade"):
        feitian_sim.load(folder)
