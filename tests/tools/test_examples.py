"""``make examples``: the runner fails when it should."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.kernel import InvariantError, ScenarioError
from feitian_sim.scenario import load
from tests.tools import examples
from tests.tools.examples import outcome_of

LATE_FAULT = "faults: [{kind: machine-crash, at: 1h, target: {machine: r1/m1}}]\n"
#: The second variant crashes a machine within the run, against the expectation of the fixture ``queue``.
SWEEP = LATE_FAULT.replace("1h", "15s") + "sweep: {duration: [10s, 20s]}\nexpected_warnings: [simulation is over]\n"


def _failure(duration: str, metric: str = "hardware.machine_crashes_count", axis: str = "duration") -> str:
    return f"expected_failures: [{{variant: {{{axis}: {duration}}}, metric: {metric}}}]\n"


def _extend(path: Path, text: str) -> Path:
    path.write_text(path.read_text(encoding="utf-8") + text, encoding="utf-8")
    return path


@pytest.mark.slow
@pytest.mark.parametrize(
    ("addition", "reason"),
    [
        ("", None),
        ("  - hardware.machine_crashes_count > 0\n", "did not hold: hardware.machine_crashes_count > 0"),
        (LATE_FAULT, "warning: "),
        (LATE_FAULT + "expected_warnings: [simulation is over]\n", None),
        ("expected_warnings: [simulation is over]\n", "missing warning"),
        (SWEEP, "did not hold: hardware.machine_crashes_count == 0 (20s, run 0)"),
        (SWEEP + _failure("20s"), None),
        (SWEEP + _failure("10s"), "expected failure did not happen"),
        ("colour: red\n", "unknown key"),
    ],
)
def test_an_example_fails_on_what_it_does_not_declare(addition: str, reason: str | None, queue: Path, tmp_path: Path):
    outcome = outcome_of(_extend(queue, addition), tmp_path / "out")
    assert outcome.status == ("passed" if reason is None else "FAILED"), outcome.reasons
    assert reason is None or any(reason in text for text in outcome.reasons), outcome.reasons


@pytest.mark.parametrize(
    ("missed", "reasons"), [([], []), (["design.usable_bytes"], ["no design meets the requirements"])]
)
def test_an_assessment_passes_only_if_a_design_meets_the_requirements(
    missed: list[str], reasons: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    path = examples.examples()["pangu/plan"]
    warnings = load(path).scenario.expected_warnings
    table = SimpleNamespace(columns=[SimpleNamespace(assessments=["one layout"], missed=missed)])
    result = SimpleNamespace(details=table, warnings=warnings, directory=tmp_path)
    monkeypatch.setattr(examples, "study", lambda *_, **__: result)
    assert outcome_of(path, tmp_path).reasons == reasons


@pytest.mark.slow
def test_only_changed_or_failed_examples_run_again(queue: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    def violate(*_: object) -> None:
        raise InvariantError("a chunk is lost")

    passed = outcome_of(queue, tmp_path / "out")
    with monkeypatch.context() as patch:
        patch.setattr(examples, "run_example", violate)
        assert outcome_of(queue, tmp_path / "out").status == passed.status == "passed"
        failed = outcome_of(_extend(queue, "runs: 2\n"), tmp_path / "out")
    assert failed.status == "FAILED"
    assert "a chunk is lost" in failed.reasons[0]
    assert outcome_of(queue, tmp_path / "out").status == "passed"


@pytest.mark.slow
@pytest.mark.parametrize("command", ["sweep", "compare"])
def test_an_expected_failure_does_not_change_the_exit_code(
    command: str, queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
):
    arguments = [
        command,
        str(_extend(queue, SWEEP)),
        "--runs=2",
        "-j1",
        "--no-figures",
        "-q",
        "-o",
        str(tmp_path / "out"),
    ]
    assert invoke(arguments) == ExitCode.FAILED
    assert "marks a failed expectation" in capsys.readouterr().out
    _extend(queue, _failure("20s"))
    assert invoke(arguments) == ExitCode.DONE
    assert "runs, expected)" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("failure", "message"),
    [
        (_failure("30s"), "30s is not a value of the axis duration"),
        (_failure("20s", axis="duratoin"), "did you mean 'duration'"),
        (_failure("20s", metric="pangu.chunks_lost"), "no line under expect is about 'pangu.chunks_lost'"),
    ],
)
def test_an_expected_failure_must_name_a_variant_and_an_expectation(failure: str, message: str, queue: Path):
    with pytest.raises(ScenarioError, match=message):
        load(_extend(queue, SWEEP + failure))


def test_a_large_example_runs_only_if_it_is_named_in_full(monkeypatch, capsys):
    monkeypatch.setattr(examples, "start_pool", ThreadPoolExecutor)
    monkeypatch.setattr(examples, "outcome_of", lambda *_: examples.Outcome("passed", [], cpu_s=400))
    examples.main(["platform/"])
    output = capsys.readouterr().out
    assert "not run  platform/day-in-the-life: name it to run it; it last passed with version 0." in output
    assert "platform/rack-loss-end-to-end  (400.0 s, over the budget" in output
    examples.main(["platform/day-in-the-life"])
    assert "passed   platform/day-in-the-life" in capsys.readouterr().out
