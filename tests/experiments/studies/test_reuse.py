"""A repeated study is never stale, and deletes only its own files."""

import shutil
import sys
from pathlib import Path
from types import ModuleType

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.replay.verify import verify
from feitian_sim.experiments.results.confinement import list_files, write_files
from feitian_sim.experiments.results.manifest import hash_files
from feitian_sim.experiments.results.ownership import discard_results
from feitian_sim.experiments.studies import reuse
from feitian_sim.scenario.plugins.inputs import find_unhashed_input
from feitian_sim.trust import Trust, use_trust
from tests.support.detector_study import DETECTION, write_detector_study
from tests.support.studies import run, sweep

AXES = {"cluster.machine.cores": ("1", "2")}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("header", "expression", "edited", "template"),
    [
        (
            "from pathlib import Path\nS = int(Path(__file__).with_name('model.txt').read_text())",
            "S",
            "study/model.txt",
            "{}",
        ),
        ("import mylab", "mylab.SECONDS", "lab/mylab.py", "SECONDS = {}"),
        ("def read():\n    import mylab\n    return mylab.SECONDS", "read()", "lab/mylab.py", "SECONDS = {}"),
    ],
    ids=["data file", "library", "library imported during the run"],
)
def test_an_edited_input_of_a_plugin_takes_effect(
    header: str,
    expression: str,
    edited: str,
    template: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    scenario = write_detector_study(tmp_path / "study", header, expression)
    (tmp_path / "lab").mkdir()
    monkeypatch.syspath_prepend(tmp_path / "lab")
    for timeout_s in (8, 20):
        (tmp_path / edited).write_text(template.format(timeout_s))
        result = sweep(scenario, axes={"pangu.replicas": ("3",)}, output=tmp_path / "out")
        assert result.records[0].metrics[DETECTION] == pytest.approx(timeout_s, abs=1)
    notes = capsys.readouterr().err
    assert "a change of its inputs cannot be detected" in notes
    assert f"kept in {result.directory}.earlier-1" in notes
    with use_trust(Trust.ALL):
        assert verify(result.directory).ok


@pytest.mark.slow
def test_a_plugin_that_only_computes_is_reused_with_the_same_libraries(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    scenario = write_detector_study(tmp_path, "import numpy as np", "int(np.sqrt(64))")
    for _ in range(2):
        run(scenario, output=tmp_path)
    assert "are reused" in capsys.readouterr().err
    monkeypatch.setattr(reuse, "read_versions", lambda: {"numpy": "9.0"})
    run(scenario, output=tmp_path)
    assert "are reused" not in capsys.readouterr().err


@pytest.mark.parametrize(
    ("source", "name"),
    [
        ("import os", "os"),
        ("import pyarrow.parquet as pq", "pyarrow.parquet"),
        ("x = open('a')", "open"),
        ("import numpy as n; n.loadtxt('a')", "numpy.loadtxt"),
        ("from numpy import load as read", "numpy.load"),
        ("import numpy; xp = numpy", "numpy as a value"),
        ("import numpy as xp; other.xp.load('a')", "other.xp.load"),
        ("from numpy import *", "numpy.*"),
        ("import scipy.sparse; scipy.io.loadmat('a')", "scipy.io"),
        ("import feitian_sim; feitian_sim.load('a')", "feitian_sim.load"),
        ("def setup(context): context.data_file('a').open()", "context.data_file"),
    ],
)
def test_an_unhashed_input_is_found_in_a_module_beside_the_plugin(source: str, name: str, tmp_path: Path) -> None:
    write_files(tmp_path, {"plugin.py": b"import beside", "beside.py": source.encode()})
    assert find_unhashed_input(tmp_path / "plugin.py") == f"beside.py:1 uses {name}"


def test_a_module_that_the_session_loaded_may_differ_from_its_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_files(tmp_path, {"plugin.py": b"import beside", "beside.py": b""})
    assert not find_unhashed_input(tmp_path / "plugin.py")
    monkeypatch.setitem(sys.modules, "beside", ModuleType("beside"))
    assert "loaded earlier" in find_unhashed_input(tmp_path / "plugin.py")


def test_studies_with_the_shipped_plugins_can_be_resumed(scenarios: Path) -> None:
    assert {find_unhashed_input(path) for path in scenarios.rglob("*.py")} == {""}


@pytest.mark.slow
def test_fresh_simulates_again(queue: Path, tmp_path: Path) -> None:
    output = tmp_path / "out"
    done = run(queue, output=output).directory / "runs/base/run=0000/DONE"
    for repeat in (
        lambda: invoke(["run", str(queue), "--fresh", "--no-figures", "-q", "-o", str(output)]),
        lambda: feitian_sim.run(queue, fresh=True, output=output),
    ):
        inode = done.stat().st_ino
        repeat()
        assert done.stat().st_ino != inode
    assert len(list(output.iterdir())) == 1


@pytest.mark.slow
def test_resume_keeps_another_study_with_a_related_name(queue: Path, tmp_path: Path) -> None:
    paper = Path(shutil.copytree(sweep(queue, axes=AXES, output=tmp_path).directory, tmp_path / "mine/paper"))
    (paper / "notes.md").write_text("text")
    before = hash_files(paper)
    single = run(queue, output=tmp_path)
    shutil.copytree(single.directory, f"{paper}.interrupted")
    assert invoke(["resume", f"{paper}.interrupted", "--no-figures", "-q"]) == ExitCode.DONE
    assert hash_files(Path(f"{paper}.earlier-1")) == before
    assert list_files(paper) == list_files(single.directory)


@pytest.mark.slow
def test_resume_continues_the_study_that_it_was_given(queue: Path, tmp_path: Path) -> None:
    swept = sweep(queue, axes=AXES, output=tmp_path)
    shutil.copytree(run(queue, output=tmp_path).directory, f"{swept.directory}.interrupted")
    assert feitian_sim.resume(swept.directory).digest == swept.digest


@pytest.mark.slow
def test_added_files_stay_in_place(queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    folder = run(queue, output=tmp_path).directory
    names = [".draft.partial", "comparison.csv", "figures/mine.svg", "notes.md", "runs/base/run=0000/analysis.ipynb"]
    write_files(folder, dict.fromkeys(names, b"mine"))
    (folder / ".git/refs").mkdir(parents=True)
    for _ in range(2):
        run(queue, output=tmp_path)
        assert "1 of 1 runs were finished before" in capsys.readouterr().err
    assert (folder / ".git/refs").is_dir()
    verification = verify(folder)
    assert verification.ok
    assert list(verification.uncompared_files) == names
    discard_results(tmp_path, folder.name)
    assert list_files(folder) == names


@pytest.mark.slow
def test_a_file_that_is_added_during_a_study_survives_a_repeat(queue: Path, tmp_path: Path) -> None:
    sweep(queue, axes=AXES, output=tmp_path, listener=lambda _: (next(tmp_path.glob(".*.partial")) / "notes.md").touch())
    assert (sweep(queue, axes=AXES, output=tmp_path).directory / "notes.md").exists()


@pytest.mark.slow
def test_an_interrupted_fresh_study_does_not_return_to_the_old_runs(
    queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    def interrupt(_: object) -> None:
        raise KeyboardInterrupt

    folder = sweep(queue, axes=AXES, output=tmp_path).directory
    with pytest.raises(KeyboardInterrupt):
        sweep(queue, axes=AXES, output=tmp_path, fresh=True, listener=interrupt)
    feitian_sim.resume(folder)
    assert "1 of 2 runs were finished before" in capsys.readouterr().err


@pytest.mark.slow
def test_plugins_under_a_relative_path_do_not_share_modules(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name, timeout_s in (("a", 8), ("b", 20)):
        write_detector_study(Path(name), "import beside", "beside.SECONDS")
        Path(name, "beside.py").write_text(f"SECONDS = {timeout_s}")
    axes = {"pangu.heartbeat.detector": ("learned.py:Learned", "../b/learned.py:Learned")}
    records = sweep(Path("a/scenario.yaml"), axes=axes).records
    assert [record.metrics[DETECTION] for record in records] == pytest.approx([8, 20], abs=1)
