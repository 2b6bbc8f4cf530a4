"""A mistake in the input does not look like an interruption."""

from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.runs import task

TOO_FULL = """
name: too-full
duration: 10m
cluster:
  racks: 4
  machines_per_rack: 1
  machine: {disks: 1, disk: {capacity: 2GB}}
  machines: [{name: big, racks: 1, machine: {disks: 12}}, {name: small}]
pangu: {model: batched, redundancy: replicas-4, placement: random, dataset: {fill: 60%}}
"""


def test_a_design_that_cannot_be_placed_leaves_only_its_error(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "too-full.yaml"
    file.write_text(TOO_FULL, encoding="utf-8")
    assert invoke(["assess", str(file), "-j", "1", "-o", str(tmp_path / "out")]) == ExitCode.REJECTED
    message = capsys.readouterr().err
    assert "cannot be placed" in message
    assert "resume" not in message
    assert list((tmp_path / "out").iterdir()) == []


@pytest.mark.slow
def test_the_runs_before_an_input_error_are_reused(queue: Path, monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    output = queue.parent / "out"
    run_once = task.run_once

    def fail_second_run(loaded, run, *arguments, **options):
        if run == 1:
            raise feitian_sim.ScenarioError("a file cannot be read")
        return run_once(loaded, run, *arguments, **options)

    command = ["run", str(queue), "--runs", "2", "-j", "1", "--no-figures", "-o", str(output)]
    with monkeypatch.context() as patch:
        patch.setattr(task, "run_once", fail_second_run)
        assert invoke(command) == ExitCode.REJECTED
    assert "resume" not in capsys.readouterr().err
    assert list(output.glob("*.interrupted")) == []
    assert invoke(command) == ExitCode.DONE
    assert "1 of 2 runs were finished before" in capsys.readouterr().err
