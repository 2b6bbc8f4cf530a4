"""Templates: a scenario to start from, which is right and never overwrites."""

from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.init import TEMPLATES
from feitian_sim.cli.main import invoke


@pytest.mark.slow
@pytest.mark.parametrize("template", list(TEMPLATES))
def test_every_template_is_right(template: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["init", str(tmp_path), "--template", template]) == ExitCode.DONE
    written = [Path(line) for line in capsys.readouterr().out.split()]
    assert written[0].name == f"{template}.yaml"
    assert sorted(written) == sorted(tmp_path.iterdir())
    assert invoke(["lint", str(written[0])]) == ExitCode.DONE


def test_a_scenario_may_have_a_name_of_its_own(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """What it reads lies beside it."""
    mine = tmp_path / "new" / "mine.yaml"
    assert invoke(["init", "--template", "trace", str(mine)]) == ExitCode.DONE
    assert sorted(path.name for path in mine.parent.iterdir()) == ["feitian.schema.json", "mine.yaml", "trace.csv"]
    assert invoke(["lint", str(mine)]) == ExitCode.DONE
    assert invoke(["init", "--template", "jobs", str(mine)]) == ExitCode.REJECTED
    assert "mine.yaml exists already" in capsys.readouterr().err
    (tmp_path / "notes.txt").write_text("mine")
    assert invoke(["init", str(tmp_path / "notes.txt")]) == ExitCode.REJECTED
    assert "is a file" in capsys.readouterr().err


def test_init_never_overwrites(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "quickstart.yaml").write_text("mine")
    assert invoke(["init", str(tmp_path)]) == ExitCode.REJECTED
    assert "exists already" in capsys.readouterr().err
    assert (tmp_path / "quickstart.yaml").read_text() == "mine"


def test_an_unknown_template_names_those_there_are(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["init", str(tmp_path), "--template", "racks"]) == ExitCode.REJECTED
    assert "rack-loss" in capsys.readouterr().err


def test_examples_share_identical_files_only(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["init", "-e", "check/leases", str(tmp_path)]) == ExitCode.DONE
    assert invoke(["init", "-e", "check/watches", str(tmp_path)]) == ExitCode.DONE
    (tmp_path / "three.yaml").write_text("mine")
    assert invoke(["init", "-e", "check/sessions", str(tmp_path)]) == ExitCode.REJECTED
    assert "three.yaml, which exists already" in capsys.readouterr().err
    assert (tmp_path / "three.yaml").read_text() == "mine"
    assert not (tmp_path / "sessions.yaml").exists()
    assert invoke(["init", "-e", "check/sessions", str(tmp_path / "new" / "three.yaml")]) == ExitCode.REJECTED


@pytest.mark.parametrize("wrong", ["pangu/master-failovr", "master-failover", "mastr-failover", "pangu/master"])
def test_an_unknown_example_names_similar_ones(wrong: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["init", "--example", wrong, str(tmp_path)]) == ExitCode.REJECTED
    assert "'pangu/master-failover'" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("given", "name"),
    [("pangu/burst", "pangu/burst"), ("scenarios/quickstart.yaml", "quickstart"), ("mm1.yaml", "validation/mm1")],
)
def test_a_missing_file_with_the_name_of_an_example_says_how_to_copy_it(
    given: str, name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "scenarios").mkdir()
    assert invoke(["run", given]) == ExitCode.REJECTED
    assert f"`feitian init --example {name}`" in capsys.readouterr().err
    assert invoke(["init", "--example", name]) == ExitCode.DONE


@pytest.mark.parametrize(
    ("name", "command"),
    [
        ("fuxi/stragglers", "compare"),
        ("nuwa/partial-partition", "compare"),
        ("services/ots-ycsb", "sweep"),
        ("pangu/plan", "assess"),
    ],
)
def test_variants_with_several_runs_are_compared(
    name: str, command: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert invoke(["init", "--example", name, str(tmp_path / "mine.yaml")]) == ExitCode.DONE
    assert f"Next: feitian {command} " in capsys.readouterr().err


def test_lint_counts_warnings_apart_from_errors(tmp_path, capsys):
    path = tmp_path / "late.yaml"
    path.write_text(
        "name: late\nduration: 10s\ncluster: {racks: 4, machines_per_rack: 2}\n"
        "faults: [{kind: machine-crash, at: 1h, target: {machine: r0/m0}}]\n",
        encoding="utf-8",
    )
    assert invoke(["lint", str(path)]) == 0
    assert capsys.readouterr().err == "1 file, 0 errors, 1 warning\n"
