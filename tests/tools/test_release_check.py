"""``make release-check`` and ``make validate`` repeat what has failed or is stale, and nothing else."""

import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from feitian_sim.experiments.validation.validate import Validated
from feitian_sim.kernel import ScenarioError
from tests.support import stored_results
from tests.tools import release_check, validations
from tests.tools.digests import SCENARIOS
from tests.tools.on_request import ON_REQUEST


def _commit(checkout: Path) -> None:
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
    subprocess.run(["git", "add", "."], cwd=checkout, check=True)
    subprocess.run(["git", *identity, "commit", "-q", "--allow-empty", "-m", "change"], cwd=checkout, check=True)


def _write_digests(checkout: Path, *digests: str) -> None:
    lines = [f"{digest}  {name}\n" for digest, name in zip(digests, "abc", strict=True)]
    (checkout / "tests" / "digests.txt").write_text("".join(lines))
    _commit(checkout)


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    subprocess.run(["git", "init", "-q"], cwd=tmp_path, check=True)
    (tmp_path / ".gitignore").write_text("results/\n")
    (tmp_path / "pyproject.toml").write_text('[project]\nversion = "1.0"\n')
    (tmp_path / "tests").mkdir()
    _write_digests(tmp_path, "00", "00", "00")
    return tmp_path


def _check(checkout: Path, *arguments: str, second: str = "true") -> tuple[int, list[str]]:
    """Run a check of three steps, and return its exit code and the steps that ran, each with its selection."""
    ran = checkout / "results" / "ran"
    ran.unlink(missing_ok=True)
    scripts = {"first": "true", "second": second, "third": "true"}
    steps = {
        step: release_check.Step(
            ("sh", "-c", f"echo {step} $1 >> results/ran; {script}", "sh"), ("a", "b", "c") if step == "second" else ()
        )
        for step, script in scripts.items()
    }
    return release_check.main(list(arguments), checkout, steps), ran.read_text().splitlines() if ran.exists() else []


def test_a_failed_step_does_not_stop_the_others_and_is_repeated_alone(checkout: Path, capsys: pytest.CaptureFixture[str]):
    assert _check(checkout, second="echo 3 errors; false") == (1, ["first", "second", "third"])
    assert re.search(r"second +0 +FAILED +[0-9a-f]{8} +0\.0  3 errors", capsys.readouterr().out)
    assert _check(checkout) == (0, ["second"])
    assert _check(checkout) == (0, [])


@pytest.mark.slow
def test_a_fix_makes_only_the_changed_scenarios_stale(checkout: Path, capsys: pytest.CaptureFixture[str]):
    _check(checkout)
    (checkout / "code.py").touch()
    _commit(checkout)
    assert _check(checkout) == (0, [])
    _write_digests(checkout, "00", "11", "00")
    assert _check(checkout, "--table") == (1, [])
    assert capsys.readouterr().out.count("passed, stale") == 1
    assert _check(checkout, second="false") == (1, ["second SCENARIOS=b"])
    (checkout / "scenarios").mkdir()
    (checkout / "scenarios" / "c.yaml").write_text("name: c\n")
    _commit(checkout)
    assert _check(checkout) == (0, ["second SCENARIOS=b c"])
    assert _check(checkout, "second") == (0, ["second"])


def test_another_version_repeats_every_step(checkout: Path):
    _check(checkout)
    (checkout / "pyproject.toml").write_text('[project]\nversion = "1.1"\n')
    _commit(checkout)
    assert _check(checkout) == (0, ["first", "second", "third"])


def test_every_validation_runs_unless_it_is_on_request(monkeypatch: pytest.MonkeyPatch, capsys):
    ran: list[Path] = []
    monkeypatch.setattr(validations, "rows_of", lambda path, _: ran.append(path) or [])
    monkeypatch.setattr(validations, "start_pool", ThreadPoolExecutor)
    assert validations.main([]) == 0
    skipped = {f"validation/{path.stem}" for path in SCENARIOS.glob("validation/*.yaml") if path not in ran}
    assert skipped == {name for name in ON_REQUEST if name.startswith("validation/")}
    assert set(re.findall(r"not run +(\S+):", capsys.readouterr().out)) == skipped


def test_a_step_that_needs_outside_data_fails_without_it(checkout: Path, monkeypatch: pytest.MonkeyPatch, capsys):
    monkeypatch.delenv("FEITIAN_DATA", raising=False)
    assert all(release_check.STEPS[step].needs_data for step in ("examples", "validate", "tests"))
    assert release_check.main([], checkout, {"tests": release_check.Step(("true",), needs_data=True)}) == 1
    assert re.search(r"tests +0 +FAILED .* is missing", capsys.readouterr().out)


def test_uncommitted_changes_never_pass(checkout: Path):
    assert _check(checkout, second="touch edited")[0] == 1
    with pytest.raises(SystemExit):
        _check(checkout)
    (checkout / "edited").unlink()
    assert _check(checkout) == (0, ["second", "third"])


def test_a_step_does_not_inherit_the_arguments_of_make(checkout: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("MAKEFLAGS", " -- ARGS=second")
    monkeypatch.setenv("ARGS", "second")
    assert _check(checkout, second='test -z "$MAKEFLAGS$ARGS"')[0] == 0


def test_every_step_is_a_make_target():
    targets = re.findall(r"^([a-z-]+):", (SCENARIOS.parent / "Makefile").read_text(encoding="utf-8"), re.MULTILINE)
    assert {step.command[1] for step in release_check.STEPS.values()} <= set(targets)


def test_all_campaigns_fit_into_the_budget():
    assert {"fuzz", "accuracy", "bottlenecks", "comparisons"} <= set(release_check.STEPS)
    minutes = [step.minutes for step in release_check.STEPS.values()]
    assert all(minutes)
    assert sum(minutes) <= release_check.BUDGET_MINUTES


def test_a_stored_result_is_reused_only_for_the_same_code_and_inputs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    def result(inputs: str, new: int) -> int:
        return stored_results.stored(tmp_path / "result.pickle", inputs, lambda: new, lambda value: value > 0)

    assert [result("a", -1), result("a", 1), result("a", 2), result("b", 3)] == [-1, 1, 1, 3]
    monkeypatch.setattr(stored_results, "compute_source_hash", lambda: "other code")
    assert result("b", 4) == 4


@pytest.mark.parametrize(("is_within_tolerance", "exit_code"), [(True, 0), (False, 1)])
def test_a_failed_validation_fails_and_is_not_stored(
    is_within_tolerance: bool, exit_code: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    row = Validated("mm1", "mean wait", 0.04, 0.05, "s", 0.001, "analytic", "", ok=is_within_tolerance, known_gap=None)
    monkeypatch.setattr(validations, "validate", lambda *_, **__: [row])
    monkeypatch.setattr(validations, "start_pool", ThreadPoolExecutor)
    assert validations.main(["mm1", "-o", str(tmp_path)]) == exit_code
    assert (tmp_path / "mm1.pickle").exists() == is_within_tolerance


def test_a_rejected_validation_fails_without_hiding_the_others(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys):
    def validate(path: Path, **_: object) -> list[Validated]:
        if path.stem == "mm1":
            raise ScenarioError("a bad variant")
        return []

    monkeypatch.setattr(validations, "validate", validate)
    monkeypatch.setattr(validations, "start_pool", ThreadPoolExecutor)
    assert validations.main(["mm1", "mmc", "-j", "1", "-o", str(tmp_path)]) == 1
    output = capsys.readouterr().out
    assert ("mm1: FAILED: a bad variant" in output, "mmc:" in output) == (True, True)
