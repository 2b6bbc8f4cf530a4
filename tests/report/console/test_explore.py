"""`feitian explore` with folders and options that are wrong, and with more facts than a page holds."""

import json
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.kernel.measures.tables import read_columns, write_columns
from feitian_sim.report.console import page
from feitian_sim.report.console.fact_tables import downsample_facts, select_rows_between
from feitian_sim.report.data.curves import build_curves
from feitian_sim.report.data.stored_run import StoredRun

FACTS = "runs/base/run=0000/facts"


def of_another_format(folder: Path) -> None:
    manifest = json.loads((folder / "manifest.json").read_text(encoding="utf-8"))
    (folder / "manifest.json").write_text(json.dumps(manifest | {"schema_version": 0}), encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spoil", "options", "message"),
    [
        (lambda folder: (folder / "manifest.json").unlink(), [], "is not a results folder"),
        (lambda folder: (folder / "manifest.json").write_text("{"), [], "manifest.json cannot be read"),
        (lambda folder: (folder / "summary.json").unlink(), [], "has no summary.json, so the result is incomplete"),
        (lambda folder: (folder / FACTS / "pangu.repair.parquet").unlink(), [], "is incomplete, it has no runs/"),
        (lambda folder: (folder / FACTS / "pangu.repair.parquet").write_text("x"), [], "pangu.repair.parquet is damaged"),
        (lambda folder: (folder / "scenario.resolved.yaml").write_text("a: ["), [], "scenario.resolved.yaml"),
        (of_another_format, [], "states the format 0, which no version"),
        (None, ["--run", "1"], "there is no run 1"),
        (None, ["--from", "5m"], "must be before the end of the run"),
        (None, ["--from", "20s", "--to", "10s"], "must be before --to"),
        (None, ["--from", "20"], "20s"),
        (None, ["-o", "/dev/null/page.html"], "page.html cannot be written"),
    ],
)
def test_bad_input_is_rejected_with_what_is_wrong(
    copy: Path,
    spoil: Callable[[Path], object] | None,
    options: list[str],
    message: str,
    capsys: pytest.CaptureFixture[str],
):
    if spoil is not None:
        spoil(copy)
    assert invoke(["explore", str(copy), *options]) == ExitCode.REJECTED
    assert message in capsys.readouterr().err
    assert not list(copy.glob("*console*"))


def test_a_view_of_an_older_table_is_hidden_and_the_others_work(copy: Path):
    path = copy / FACTS / "hardware.machine_use.parquet"
    write_columns(path, {name: column for name, column in read_columns(path).items() if name != "cores"})
    assert [view["id"] for view in page.build_document(StoredRun(copy))["views"]] == ["state", "disk", "missing"]


@pytest.mark.slow
def test_a_run_of_a_comparison_has_the_verdict_of_its_variant_and_names_the_others(tmp_path: Path):
    (tmp_path / "two.yaml").write_text(
        "name: two\nduration: 5s\nruns: 2\ncluster: {racks: 1, machines_per_rack: 1}\n"
        "faults: [{kind: machine-crash, at: 3s, target: {machine: r0/m0}}]\n"
        "expect: [faults.injected_count == 0]\nsweep: {duration: [2s, 5s]}\n",
        encoding="utf-8",
    )
    invoke(["compare", str(tmp_path / "two.yaml"), "-o", str(tmp_path / "out"), "--no-figures"])
    (folder,) = (tmp_path / "out").glob("two-*")
    for number, held in ((1, True), (2, False)):
        found = page.build_document(StoredRun(folder, number))
        assert found["expectations"] == [{"text": "faults.injected_count == 0", "held": held, "runs": 2}]
        assert f"run {number} of 4" in found["notices"][0]


def test_a_loss_between_two_samples_is_plotted(small: Path):
    # The disk fails just after the sample at 85 s, and its chunks are back before the next one.
    (plot,) = (plot for plot in build_curves(StoredRun(small)) if "1 missing" in plot.values)
    assert plot.values["1 missing"][(plot.times_s >= 85) & (plot.times_s < 90)].any()


def test_the_page_is_opened_for_a_person_and_is_the_same_each_time(copy: Path, monkeypatch: pytest.MonkeyPatch):
    opened: list[str] = []
    monkeypatch.setattr("webbrowser.open", lambda address: opened.append(address) or True)
    assert invoke(["explore", str(copy)]) == ExitCode.DONE
    first = (copy / "console.html").read_bytes()
    assert opened == []
    monkeypatch.setattr("sys.stdout.isatty", lambda: True, raising=False)
    assert invoke(["explore", str(copy)]) == ExitCode.DONE
    assert opened == [(copy / "console.html").as_uri()]
    assert (copy / "console.html").read_bytes() == first


@pytest.mark.slow
def test_too_many_facts_are_thinned_and_it_is_said(
    copy: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
):
    whole = page.build_document(StoredRun(copy))
    monkeypatch.setattr(page, "MAX_FACTS", 600)
    assert invoke(["explore", str(copy)]) == ExitCode.DONE
    notice = capsys.readouterr().err
    assert f"600 of {whole['facts']['times']['count']:,} events" in notice
    assert "pangu.operation" in notice
    assert "--from and --to" in notice
    part = page.build_document(StoredRun(copy))
    assert part["plots"] == whole["plots"]
    monkeypatch.setattr(page, "MAX_BLOCK_BYTES", len(part["block"]) - 1000)
    assert len(page.build_document(StoredRun(copy))["block"]) <= len(part["block"]) - 1000


def test_thinning_keeps_rare_facts_failures_and_the_slowest_request(small: Path):
    run = StoredRun(small)
    operations = run.facts["pangu.operation"]
    operations["ok"] = np.arange(len(operations["ok"])) % 37 != 5
    kept = downsample_facts(run, select_rows_between(run, 0, 100), 600)
    assert sum(map(len, kept.values())) == 600
    assert len(kept["faults.started"]) == 5
    wanted = {*np.flatnonzero(~operations["ok"]), np.argmax(operations["time_s"] - operations["start_s"])}
    assert wanted <= set(kept["pangu.operation"])
    assert len(kept["pangu.operation"]) < len(operations["ok"]) / 3
