"""The console that `feitian run` writes beside its page."""

import json
import re
import shlex
from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.results.ownership import list_user_files
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.report.console import page
from feitian_sim.report.data.stored_run import StoredRun

pytestmark = pytest.mark.slow


def run_idle(tmp_path: Path, expected: ExitCode = ExitCode.DONE) -> Path:
    """Run one idle machine with figures, and return the results folder."""
    scenario = tmp_path / "idle.yaml"
    scenario.write_text("name: idle\nduration: 1s\ncluster: {racks: 1, machines_per_rack: 1}\n", encoding="utf-8")
    assert invoke(["run", str(scenario), "-o", str(tmp_path / "out")]) == expected
    (folder,) = (tmp_path / "out").glob("idle-*")
    return folder


def test_a_run_writes_and_names_its_console(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
):
    folder = run_idle(tmp_path)
    console = folder / "console.html"
    assert capsys.readouterr().out.split()[-1] == str(console)
    # The console is written before the folder has its final name.
    (command,) = re.findall(r'"why":(".*?"),', console.read_text(encoding="utf-8"))
    assert shlex.split(json.loads(command)) == ["feitian", "why", str(folder)]

    written = console.read_bytes()
    monkeypatch.chdir(tmp_path)
    assert invoke(["explore", str(folder), "--no-open"]) == ExitCode.DONE
    assert console.read_bytes() != written
    assert list_user_files(folder) == []


def test_a_run_with_too_many_facts_gets_no_console(copy: Path, monkeypatch: pytest.MonkeyPatch):
    count = sum(len(columns["time_s"]) for columns in StoredRun(copy).facts.values())
    monkeypatch.setattr(page, "MAX_FACTS_BY_DEFAULT", count - 1)
    assert page.write_default_page(copy) == []
    assert not (copy / "console.html").exists()
    monkeypatch.setattr(page, "MAX_FACTS_BY_DEFAULT", count)
    assert page.write_default_page(copy) == [copy / "console.html"]


def test_a_failure_of_the_console_loses_neither_results_nor_page(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    def fail(run: StoredRun) -> None:
        raise EnvironmentFailure("no console")

    monkeypatch.setattr(page, "build_document", fail)
    folder = run_idle(tmp_path, expected=ExitCode.REJECTED)
    assert StoredRun(folder).results.manifest["status"] == "finished"
    assert [path.name for path in folder.glob("*.html")] == ["report.html"]
