"""Findings of a new user's trial: forged results, odd column names, an unclosed quote, and impossible loads."""

import json
import shutil
from pathlib import Path

import pytest

from feitian_sim.experiments.replay.verify import verify
from feitian_sim.experiments.results.manifest import hash_files
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.scenario import load_text
from tests.support.studies import run

CLUSTER = "name: trial\nduration: 20s\ncluster: {racks: 3, machines_per_rack: 1}\npangu: {}\n"
QUERIES = """fuxi: {}
odps: {tables: [{name: sales, file: sales.csv}]}
load: [{kind: odps-queries, name: q, clients: 1, limit: 2, file: all.sql}]
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "sales.csv").write_text('item,"size 5"""\ntea,15\n', encoding="utf-8")
    (tmp_path / "all.sql").write_text("select * from sales;\nselect 'open from sales; select 1;\n", encoding="utf-8")
    (tmp_path / "trial.yaml").write_text(CLUSTER + QUERIES, encoding="utf-8")
    return run(tmp_path / "trial.yaml", output=tmp_path / "out").directory


def _edit_manifest(folder: Path, **values: object) -> None:
    manifest = json.loads((folder / "manifest.json").read_text(encoding="utf-8"))
    (folder / "manifest.json").write_text(json.dumps(manifest | {"files": hash_files(folder)} | values), encoding="utf-8")


@pytest.mark.slow
def test_odd_sql_fails_alone_and_forged_results_do_not_verify(folder: Path) -> None:
    answers = folder / "runs" / "base" / "run=0000" / "answers"
    assert (answers / "q.1.csv").read_text(encoding="utf-8").splitlines()[1] == "tea,15"
    assert "has no end" in (answers / "q.2.csv").read_text(encoding="utf-8")
    assert verify(folder).ok

    (answers / "q.1.csv").write_text("item\ncoffee\n", encoding="utf-8")
    summary = json.loads((folder / "summary.json").read_text(encoding="utf-8"))
    summary["metrics"][0]["value"] += 1
    (folder / "summary.json").write_text(json.dumps(summary), encoding="utf-8")
    _edit_manifest(folder)
    assert verify(folder).changed_files == ("runs/base/run=0000/answers/q.1.csv", "summary.json")

    # A manifest that lists no runs does not shorten the comparison.
    _edit_manifest(folder, runs=0, digests=[], runs_finished=[])
    verification = verify(folder)
    assert not verification.ok
    assert {"manifest.json", "runs/base/run=0000/answers/q.1.csv"} <= set(verification.changed_files)

    _edit_manifest(folder, status="interrupted")
    shutil.rmtree(folder / "runs")
    with pytest.raises(EnvironmentFailure, match="nothing to verify"):
        verify(folder)


@pytest.mark.parametrize(
    ("load", "message"),
    [
        ("file_size: 1PB", "a file is too large.*all disks of the cluster"),
        ("file_size: 1MiB, name: a/b", r"load\[0\].name"),
    ],
)
def test_an_impossible_load_is_rejected_before_the_run(load: str, message: str) -> None:
    with pytest.raises(ScenarioError, match=message):
        load_text(f"{CLUSTER}load: [{{kind: write, clients: 1, {load}}}]\n")
