"""Sweeps that are killed: what is finished stays, and what comes of it in the end is what an undisturbed one leaves."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

import psutil
import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.kinds import resume
from feitian_sim.experiments.runs.executors import DaskEngine, LocalEngine, SingleProcessPool
from feitian_sim.experiments.runs.run_folder import list_run_folders
from feitian_sim.experiments.studies.status import read_status
from feitian_sim.experiments.studies.study import SOURCE
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.trust import Trust, use_trust
from tests.support.studies import sweep
from tests.support.timing import HANG_TIMEOUT_S

AXES = {"load[0].service.mean": ("1ms", "2ms"), "cluster.machine.cores": ("1", "2", "4")}
SETTINGS = [f"--set={key}={','.join(values)}" for key, values in AXES.items()]


def options(folder: Path) -> dict[str, Any]:
    return {"axes": AXES, "runs": 2, "output": folder}


@pytest.fixture(scope="module")
def longer(tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest) -> Path:
    """The queue of the other tests, long enough that a kill meets a run in progress."""
    from tests.conftest import QUEUE

    path = tmp_path_factory.mktemp("scenario") / "queue.yaml"
    path.write_text(QUEUE.replace("duration: 20s", "duration: 2m"), encoding="utf-8")
    return path


@pytest.fixture(scope="module")
def undisturbed(longer: Path, tmp_path_factory: pytest.TempPathFactory) -> str:
    return sweep(longer, **options(tmp_path_factory.mktemp("whole"))).digest


PAUSING_COMMAND = """
import os, signal
from feitian_sim.cli.main import main
from feitian_sim.experiments.runs.executors import LocalEngine

outcomes = LocalEngine.run_tasks

def pausing_outcomes(*arguments):
    for count, outcome in enumerate(outcomes(*arguments), 1):
        if count == {runs}:
            os.kill(os.getpid(), signal.SIGSTOP)
        yield outcome

LocalEngine.run_tasks = pausing_outcomes
main()
"""


def start_and_pause(scenario: Path, output: Path, runs: int) -> subprocess.Popen[bytes]:
    """Start a sweep whose parent process pauses after ``runs`` runs, so that it cannot finish before the test acts."""
    command = [sys.executable, "-c", PAUSING_COMMAND.format(runs=runs), "sweep", str(scenario), *SETTINGS]
    command += ["--runs", "2", "-j", "2", "-o", str(output), "--no-figures", "-q"]
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
    _, status = os.waitpid(process.pid, os.WUNTRACED)
    assert os.WIFSTOPPED(status)
    return process


def test_finished_runs_are_reported_while_others_are_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    for name in ("run=0001", "run=0002", ".run=0003-7-0", ".run=0004-7-1"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "DONE").touch()
    inspect_into, placed = os.scandir, tmp_path / ".run=0004-7-1"

    def too_late(path: str) -> object:
        if Path(path) == placed and placed.exists():
            placed.rename(tmp_path / "run=0004")
        return inspect_into(path)

    monkeypatch.setattr(os, "scandir", too_late)
    assert [path.name for path in list_run_folders(tmp_path)] == ["run=0001", "run=0002"]
    assert [path.name for path in list_run_folders(tmp_path)] == ["run=0001", "run=0002", "run=0004"]


@pytest.mark.slow
def test_killed_parents_are_taken_up(longer: Path, undisturbed: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    process = start_and_pause(longer, tmp_path, runs=5)
    process.kill()
    process.wait()
    (partial,) = tmp_path.glob(".queue-*.partial")
    # A worker may have died before it renamed its folder, or may rename it now.
    before = {run.relative_to(partial): (run / "DONE").stat().st_mtime_ns for run in list_run_folders(partial)}
    assert before
    assert read_status(partial).state == "stopped"
    # As a user would name it, though it is not there yet.
    directory = tmp_path / partial.name.removesuffix(".partial")[1:]
    assert invoke(["resume", str(directory), "-j", "1", "--json", "-q", "--no-figures"]) == ExitCode.DONE
    assert json.loads(capsys.readouterr().out)["digest"] == undisturbed
    assert before == {run: (directory / run / "DONE").stat().st_mtime_ns for run in before}
    assert read_status(directory).state == "finished"


@pytest.mark.slow
def test_killed_workers_are_replaced(longer: Path, undisturbed: str, tmp_path: Path):
    process = start_and_pause(longer, tmp_path, runs=3)
    workers = [child for child in psutil.Process(process.pid).children(recursive=True) if not child.children()]
    workers = [worker for worker in workers if "resource_tracker" not in " ".join(worker.cmdline())]
    os.kill(workers[0].pid, signal.SIGKILL)
    process.send_signal(signal.SIGCONT)
    assert process.wait(timeout=HANG_TIMEOUT_S) == ExitCode.DONE
    (manifest,) = tmp_path.glob("queue-*-sweep/manifest.json")
    assert json.loads(manifest.read_text())["digest"] == undisturbed


POISON = '''
import os, signal
from feitian_sim.pangu.placement.random import RandomPlacement

class Poison(RandomPlacement):
    """Kills whoever asks it anything."""
    def place_many(self, *given):
        os.kill(os.getpid(), signal.SIGKILL)
'''


@pytest.mark.slow
def test_a_run_that_kills_its_process_twice_is_set_aside(tmp_path: Path):
    (tmp_path / "poison.py").write_text(POISON)
    scenario = tmp_path / "small.yaml"
    scenario.write_text(
        "name: small\nduration: 1s\ncluster: {racks: 3, machines_per_rack: 2}\n"
        "pangu: {placement: random, dataset: {bytes: 1GiB, file_size: 64MiB}}\n"
    )
    axes = {"pangu.placement": ("random", "poison.py:Poison", "rack-spread")}
    swept = sweep(scenario, axes=axes, engine=LocalEngine(2), output=tmp_path / "out")
    assert [point.label for point, _ in swept.details.records] == ["random", "rack-spread"]
    (failed,) = swept.details.failed
    assert failed.reason.startswith("its process was killed 2 times")
    assert read_status(swept.directory).state == "incomplete"
    # Once the file is fixed the rest can be had.
    (tmp_path / "poison.py").write_text(POISON.replace("os.kill(os.getpid(), signal.SIGKILL)", "raise ValueError('x')"))
    with use_trust(Trust.ALL), pytest.raises(EnvironmentFailure, match="has changed since"):
        resume(
            swept.directory,
        )


@pytest.mark.slow
def test_an_interrupted_sweep_is_taken_up(queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    from feitian_sim.experiments.runs import task as module

    whole = sweep(queue, **options(tmp_path / "whole"))

    def stopped_in_the_middle(loaded, *more, **options):
        if loaded.scenario.cluster.machine.cores == 4:
            raise KeyboardInterrupt
        return run_once(loaded, *more, **options)

    run_once = module.run_once
    monkeypatch.setattr(module, "run_once", stopped_in_the_middle)
    with pytest.raises(KeyboardInterrupt):
        sweep(queue, **options(tmp_path / "stopped"))
    (kept,) = (tmp_path / "stopped").glob("*.interrupted")
    assert read_status(kept).finished == 4
    monkeypatch.setattr(module, "run_once", run_once)
    resumed = resume(
        kept,
    )
    assert resumed.digest == whole.digest
    assert resumed.directory.name == whole.directory.name
    assert (resumed.directory / "summary.csv").read_bytes() == (whole.directory / "summary.csv").read_bytes()
    assert (resumed.directory / "summary.json").read_bytes() == (whole.directory / "summary.json").read_bytes()
    assert not kept.exists()


@pytest.mark.slow
def test_a_pattern_finds_what_was_stopped(queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    """A shell hands ``out/queue-*-sweep`` on as it is while no whole folder matches, and whole ones alone otherwise."""
    out = tmp_path / "out"
    first, second = (sweep(queue, **options(out), seed=seed).directory for seed in (1, 2))
    first.rename(first.with_name(f".{first.name}.partial"))
    next(first.with_name(f".{first.name}.partial").rglob("DONE")).unlink()
    assert invoke(["resume", str(second), str(second), "-q"]) == ExitCode.DONE
    assert f"{first.name}\n" in capsys.readouterr().out
    assert read_status(out / "queue-*-sweep").finished == 11
    assert invoke(["resume", str(out / "queue-*-sweep"), "-q", "--no-figures"]) == ExitCode.DONE
    assert read_status(first).state == "finished"


@pytest.mark.slow
def test_only_what_belongs_together_is_taken_up(queue: Path, tmp_path: Path):
    swept = sweep(queue, **options(tmp_path / "out"))
    queue.write_text(queue.read_text().replace("machines_per_rack: 2", "machines_per_rack: 3"), encoding="utf-8")
    assert (
        resume(
            swept.directory,
        ).digest
        == swept.digest
    )
    (swept.directory / SOURCE).write_text(queue.read_text(), encoding="utf-8")
    with pytest.raises(EnvironmentFailure, match="has changed since"):
        resume(
            swept.directory,
        )
    with pytest.raises(EnvironmentFailure, match="no such results folder"):
        resume(
            tmp_path / "nowhere",
        )
    (tmp_path / "empty").mkdir()
    with pytest.raises(EnvironmentFailure, match="not the folder of a study"):
        read_status(tmp_path / "empty")


@pytest.mark.release
def test_dask_workers_with_other_code_are_rejected(queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr("feitian_sim.experiments.runs.executors.compute_source_hash", lambda: "that of another version")
    with pytest.raises(EnvironmentFailure, match="another feitian_sim than this process"):
        sweep(queue, axes=AXES, engine=DaskEngine(None, 1), output=tmp_path)


@pytest.mark.slow
def test_a_dask_address_where_nobody_listens(queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr("feitian_sim.experiments.runs.executors._DASK_TIMEOUT_S", 1)
    with pytest.raises(EnvironmentFailure, match="no Dask scheduler answers"):
        sweep(queue, axes=AXES, engine=DaskEngine("tcp://127.0.0.1:1", 2), output=tmp_path)


@pytest.mark.slow
def test_the_status_survives_a_run_folder_that_a_worker_renames(queue: Path, tmp_path: Path, monkeypatch):
    directory = sweep(queue, **options(tmp_path)).directory
    finished, scandir = read_status(directory).finished, os.scandir
    vanishing = next(directory.rglob("DONE")).parent / "vanishing"
    vanishing.mkdir()

    def racing(path):
        if Path(path) == vanishing:
            raise FileNotFoundError(path)
        return scandir(path)

    monkeypatch.setattr(os, "scandir", racing)
    assert read_status(directory).finished == finished


@pytest.mark.slow
def test_a_worker_that_died_between_tasks_is_replaced(queue: Path, tmp_path: Path) -> None:
    engine = LocalEngine(1)
    pool = SingleProcessPool()
    assert pool.submit(os._exit, 1).exception() is not None
    engine._pools.append(pool)
    assert not sweep(queue, axes=AXES, engine=engine, output=tmp_path).failures
