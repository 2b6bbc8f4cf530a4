"""A study loses no finished work, and passes no changed result."""

import errno
import json
import shutil
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.replay.verify import verify
from feitian_sim.experiments.results.manifest import hash_files
from feitian_sim.experiments.results.ownership import list_user_files
from feitian_sim.experiments.runs import task
from feitian_sim.experiments.runs.run_folder import list_run_folders
from feitian_sim.experiments.studies import reuse
from tests.support.studies import compare, run, sweep

PRECISION = """\
name: precision
seed: 7
duration: 1m
sample_every: 1m
cluster: {racks: 1, machines_per_rack: 1, machine: {cores: 1}}
load:
  - {kind: requests, arrival: {kind: poisson, rate: 8/s}, service: {kind: exponential, mean: 100ms}}
sweep: {"load[0].arrival.rate": [7/s, 8/s]}
"""
IGNORED_KEY = {
    "name": "ignored-key",
    "duration": "1h",
    "cluster": {"racks": 4, "machines_per_rack": 2, "machine": {"disks": 2}},
    "pangu": {"model": "batched", "dataset": {"bytes": "20GiB", "file_size": "64MiB"}},
    "faults": [{"kind": "machine-loss", "at": "1m", "target": {"machine": "r3/m1"}}],
}
MEAN, AXES = "workloads.request_response_s.mean", {"cluster.machine.cores": ("1", "2")}
QUIET = ["-q", "--no-figures"]


def fail_after(count: int, error: BaseException, monkeypatch: pytest.MonkeyPatch) -> list[Path]:
    """Raise ``error`` in place of writing a run, once ``count`` are written. Returns the list of the written runs."""
    written, write_run = list[Path](), task.write_run

    def write(staged: Path, final: Path, done: Any) -> None:
        written.append(final)
        if len(written) == count + 1:
            raise error
        write_run(staged, final, done)

    monkeypatch.setattr(task, "write_run", write)
    return written


def forge(folder: Path, name: str, change: Any) -> None:
    """Change a JSON file in place, and update the manifest's hashes."""
    document = json.loads((folder / name).read_text())
    change(document)
    (folder / name).write_text(json.dumps(document))
    manifest = json.loads((folder / "manifest.json").read_text())
    (folder / "manifest.json").write_text(json.dumps(manifest | {"files": hash_files(folder)}))


@pytest.mark.release
def test_the_api_warns_of_a_swept_key_without_effect(tmp_path: Path) -> None:
    axes = {"pangu.lease": ["10s", "100s"]}
    for call in (
        lambda: feitian_sim.run(IGNORED_KEY, overrides={"pangu.lease": "100s"}, output=tmp_path),
        lambda: feitian_sim.sweep(IGNORED_KEY, axes, output=tmp_path).attrs,
        lambda: feitian_sim.compare(IGNORED_KEY, axes, runs=2, output=tmp_path),
    ):
        with pytest.warns(feitian_sim.ScenarioWarning, match="leaves out these keys: pangu.lease"):
            assert "leaves out" in repr(call())


@pytest.mark.slow
def test_a_full_disk_says_what_was_kept(
    queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    written = fail_after(3, OSError(errno.ENOSPC, "No space left on device"), monkeypatch)
    command = ["sweep", str(queue), "--set", "cluster.machine.cores=1,2", "--runs", "3", "-o", str(tmp_path), *QUIET]
    assert invoke(command) == ExitCode.REJECTED
    (kept,) = tmp_path.glob("*.interrupted")
    message = capsys.readouterr().err
    assert "the disk is full" in message
    assert f"3 of 6 runs were finished and are kept in {kept}" in message
    assert verify(kept).ok
    before = len(written)
    assert invoke(command) == ExitCode.DONE
    assert len(written) == before + 3


@pytest.mark.slow
def test_interrupted_runs_are_resumed(queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    whole = run(queue, runs=6, output=tmp_path / "whole")
    written = fail_after(3, KeyboardInterrupt(), monkeypatch)
    assert invoke(["run", str(queue), "--runs", "6", "-o", str(tmp_path), *QUIET]) == ExitCode.INTERRUPTED
    (kept,) = tmp_path.glob("*.interrupted")
    assert verify(kept).ok
    written.clear()
    assert feitian_sim.resume(kept).digest == whole.digest
    assert [path.name for path in written] == ["run=0003", "run=0004", "run=0005"]


@pytest.mark.slow
@pytest.mark.parametrize("damage", ["emptied", "removed", "added", "DONE"])
def test_a_damaged_run_is_repeated(damage: str, queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = sweep(queue, axes=AXES, output=tmp_path).directory
    damaged = list_run_folders(folder)[1]
    table = damaged / "facts" / "hardware.request.parquet"
    if damage == "removed":
        table.unlink()
    else:
        {"emptied": table, "added": table.with_stem("pangu.repair"), "DONE": damaged / "DONE"}[damage].write_bytes(b"")
    assert not verify(folder).ok
    if damage == "emptied":
        with pytest.raises(feitian_sim.EnvironmentFailure, match="has changed since the run"):
            feitian_sim.load(folder).facts("hardware.request")
    written = fail_after(9, KeyboardInterrupt(), monkeypatch)
    feitian_sim.resume(folder)
    # An added table is set aside, which leaves the run intact.
    assert [path.parent.name for path in written] == ([] if damage == "added" else [damaged.parent.name])
    assert verify(folder).ok


def test_a_file_that_is_edited_during_the_study_counts_as_the_users(queue: Path, tmp_path: Path) -> None:
    def edit(folder: Path) -> None:
        (list_run_folders(folder)[0] / "segments.csv").write_text("edited")

    folder = run(queue, output=tmp_path / "out", on_result=edit).directory
    assert [Path(name).name for name in list_user_files(folder)] == ["segments.csv"]


@pytest.mark.slow
def test_a_finished_result_of_other_code_is_kept(queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = run(queue, output=tmp_path / "out").directory
    before = hash_files(folder)
    monkeypatch.setattr(reuse, "compute_source_hash", lambda: "other code")
    written = fail_after(9, KeyboardInterrupt(), monkeypatch)
    assert feitian_sim.resume(folder).directory == folder
    assert len(written) == 1
    assert hash_files(folder.with_name(f"{folder.name}.earlier-1")) == before


@pytest.mark.slow
def test_a_changed_verdict_or_metric_is_found(queue: Path, tmp_path: Path) -> None:
    expect = (f"expect=[{MEAN} < 1ns]",)
    single = run(queue, overrides=expect, output=tmp_path).directory
    swept = sweep(queue, axes=AXES, output=tmp_path).directory
    for number, (folder, name, change) in enumerate(
        [
            (single, "summary.json", lambda summary: summary["expectations"][0].update(ok=True)),
            (single, "runs/base/run=0000/summary.json", lambda summary: summary["metrics"].update({MEAN: None})),
            (single, "summary.json", lambda summary: summary["metrics"].pop()),
            (swept, "summary.json", lambda summary: summary["points"][0]["metrics"][0].update(value=1.5)),
        ]
    ):
        copy = Path(shutil.copytree(folder, tmp_path / str(number)))
        forge(copy, name, change)
        assert verify(copy).changed_files == (name,)


@pytest.mark.release
def test_a_resumed_comparison_reaches_its_precision(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (path := tmp_path / "precision.yaml").write_text(PRECISION)
    whole = compare(path, precision=0.2, of=MEAN, output=tmp_path / "whole")
    assert whole.study.run_count > 6
    for label in whole.details.comparison.labels:
        estimate = whole.details.comparison.cell(MEAN, label).estimate
        low, high = estimate.interval
        assert (high - low) / 2 <= 0.2 * estimate.value
    assert not whole.warnings
    fail_after(4, KeyboardInterrupt(), monkeypatch)
    with pytest.raises(KeyboardInterrupt):
        compare(path, precision=0.2, of=MEAN, output=tmp_path)
    assert feitian_sim.resume(next(tmp_path.glob("*.interrupted"))).digest == whole.digest
    (warning,) = compare(path, precision=0.2, of=MEAN, max_runs=6, output=tmp_path).warnings
    assert warning.startswith("the precision of 20 % was not reached in 6 runs")


@pytest.mark.slow
def test_options_on_results_folders_apply_or_are_rejected(
    queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    folders = [str(run(queue, overrides=(f"name={name}",), output=tmp_path).directory) for name in "ab"]
    assert invoke(["compare", *folders, "--baseline", "b", "--json"]) == ExitCode.DONE
    assert json.loads(capsys.readouterr().out)["baseline"] == "b"
    for options in (["--baseline", "nonsense"], ["--runs", "3"], ["--set", "seed=2"], ["--precision", "5%"], ["-j", "2"]):
        assert invoke(["compare", *folders, *options]) == ExitCode.REJECTED
    assert invoke(["compare", str(queue), "--vary", "seed=1,2", "--max-runs", "9"]) == ExitCode.REJECTED
    assert "--max-runs has no effect without --precision" in capsys.readouterr().err


def test_lint_takes_settings(queue: Path) -> None:
    assert invoke(["lint", str(queue), "--set", "cluster.racks=2"]) == ExitCode.DONE
    assert invoke(["lint", str(queue), "--set", "cluster.racks=0"]) == ExitCode.REJECTED


@pytest.mark.slow
def test_a_sweep_shows_intervals(queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    arguments = ["sweep", str(queue), "--runs", "2", "--set", f"show=[{MEAN}]", "-o", str(tmp_path), *QUIET]
    for axis in ("question=a,b", "load[0].service.mean=1ms,2ms"):
        invoke([*arguments, "--vary", axis, "--all"])
        printed = capsys.readouterr().out
        assert printed.partition("95 % interval")[2].count("s to ") >= 2
