"""`feitian dayu` as operators meet it: plans, gates, answers, messages, exit codes."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.rollouts.rollout import Source
from tests.support.dayu.tiny_rollout import TEXT, tiny_rollout


@pytest.fixture
def tiny(tmp_path: Path) -> Path:
    """The file of a scenario with one rollout, which has two gates."""
    return tiny_rollout(tmp_path)


def dayu(command: str, file: Path, *arguments: str) -> ExitCode:
    """Call a subcommand, with results beside the file."""
    return invoke(["dayu", command, str(file), "-o", str(file.parent / "out"), *arguments])


def applied(file: Path, *arguments: str) -> ExitCode:
    """Apply without drawing."""
    return dayu("apply", file, "-q", "--no-figures", *arguments)


def document(capsys: pytest.CaptureFixture[str]) -> Any:
    """The JSON document on stdout."""
    return json.loads(capsys.readouterr().out)


def test_a_plan_has_the_batches_in_their_order(tiny: Path, capsys: pytest.CaptureFixture[str]):
    tiny.write_text(TEXT.replace("'1.1'}]", "'1.1', start: 2s, convert: 1s}]", 1), encoding="utf-8")
    assert invoke(["dayu", "plan", str(tiny)]) == ExitCode.DONE
    shown = capsys.readouterr().out
    assert "command 0 at 5 s: kuafu 1.1; 2 batches, 13 s at least" in shown
    assert "1 machine, 5 s   2 machines, 2 s" in shown
    assert invoke(["dayu", "plan", str(tiny), "--json"]) == ExitCode.DONE
    package, canary, rest = document(capsys)["rollouts"][0]["batches"]
    assert package["role"] == "kuafu.package"
    assert (canary["is_canary"], canary["machines"]) == (True, ["r0/m0"])
    assert (rest["is_canary"], rest["machines"], rest["soak_s"]) == (False, ["r0/m1", "r0/m2"], 2.0)


def test_a_rollout_that_would_be_rejected_has_its_line(tiny: Path, capsys: pytest.CaptureFixture[str]):
    tiny.write_text(TEXT.replace("{kuafu: '1.1'}", "{kuafu: '1.2'}"), encoding="utf-8")
    for command in (["dayu", "plan"], ["lint"]):
        assert invoke([*command, str(tiny)]) == ExitCode.REJECTED
        shown = capsys.readouterr()
        assert f"{tiny}:7:56: no release 1.2 of kuafu is in the database" in shown.out + shown.err


@pytest.mark.slow
def test_an_automatic_rollout_is_shown_with_the_summary_of_its_run(tiny: Path, capsys: pytest.CaptureFixture[str]):
    assert applied(tiny) == ExitCode.DONE
    lines = capsys.readouterr().out.rstrip().splitlines()
    assert lines[0].startswith("kuafu 1.1, started at 5.02 s: done after ")
    assert lines[-1].startswith("Explore   feitian explore")


@pytest.mark.slow
def test_a_pause_says_whose_it_is_and_since_when(tiny: Path, capsys: pytest.CaptureFixture[str]):
    tiny.write_text(TEXT.replace("}}]", "}}, {kind: pause, at: 7s}]"), encoding="utf-8")
    assert applied(tiny) == ExitCode.DONE
    shown = capsys.readouterr().out
    # The order is given at 7 s, and takes a sync or two of the log.
    assert re.search(r"paused since 7\.0[0-4]\d* s: the operator's command", shown)
    assert "--answer go" in shown


@pytest.mark.slow
def test_without_a_terminal_a_gate_says_how_to_answer(tiny: Path, capsys: pytest.CaptureFixture[str]):
    assert applied(tiny, "--step") == ExitCode.DONE
    shown = capsys.readouterr().out
    assert "kuafu.proxy 1.1 runs on r0/m0" in shown
    assert f"feitian dayu apply {tiny} -o {tiny.parent / 'out'} --answer go" in shown
    assert dayu("status", tiny, "--json") == ExitCode.DONE
    assert document(capsys)["gate"]["batch"]["verdict"] == "waits"
    assert applied(tiny, "--answer", "go", "--answer", "go", "--json") == ExitCode.DONE
    found = document(capsys)
    assert (found["gate"], found["answers"], found["scenario"]) == (None, ["go", "go"], "tiny")
    assert found["expectations"] == []


@pytest.mark.slow
def test_a_terminal_is_asked_at_each_gate(
    tiny: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
):
    answers = iter(["go", "rollback"])
    monkeypatch.setattr("sys.stdin.isatty", lambda: True, raising=False)
    monkeypatch.setattr("click.prompt", lambda *_, **__: next(answers))
    assert applied(tiny, "--step") == ExitCode.DONE
    shown = capsys.readouterr().out
    assert "rolled-back" in shown
    assert "Answers  go, rollback" in shown


@pytest.mark.slow
def test_a_rollback_orders_the_versions_from_before(tiny: Path, capsys: pytest.CaptureFixture[str]):
    assert applied(tiny) == ExitCode.DONE
    assert dayu("rollback", tiny, "-q", "--no-figures") == ExitCode.DONE
    assert "kuafu 1.0, started at 60 s: done" in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.parametrize("answers", [("pause", "go", "go"), ("pause", "rollback")])
def test_the_status_lists_every_answer_and_names_the_final_results(tiny, capsys, answers):
    for answer in answers:
        assert applied(tiny, "--answer", answer) == ExitCode.DONE
    capsys.readouterr()
    assert dayu("status", tiny, "--json") == ExitCode.DONE
    status = document(capsys)
    assert status["answers"] == list(answers)
    assert dayu("status", tiny) == ExitCode.DONE
    lines = capsys.readouterr().out.splitlines()
    assert lines[-2] == f"Answers  {', '.join(answers)}"
    assert Results(lines[-1].removeprefix("Results  ")).digest == status["digest"]


def test_the_next_command_has_all_that_finds_the_rollout():
    source = Source(Path("my file.yaml"), ("seed=2",), (Path("traces"),), Path("out"))
    assert source.format_command("apply") == "feitian dayu apply 'my file.yaml' -o out --set seed=2 --data traces"


def test_there_is_no_status_before_the_first_run(tiny: Path, capsys: pytest.CaptureFixture[str]):
    assert dayu("status", tiny) == ExitCode.REJECTED
    assert "has no rollout: start one with feitian dayu apply FILE" in capsys.readouterr().err
