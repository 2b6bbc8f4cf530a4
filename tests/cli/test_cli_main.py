"""The command: quick help, exit codes, no tracebacks."""

import os
import subprocess
import sys
from collections.abc import Callable

import click
import pytest

from feitian_sim.cli.error_handler import run_and_report_errors
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import COMMANDS, feitian, invoke
from feitian_sim.experiments.results.signals import Terminated
from feitian_sim.kernel import EnvironmentFailure, InvariantError, ScenarioError

HEAVY = ("numpy", "pandas", "pydantic", "matplotlib", "scipy", "pyarrow", "networkx", "rich", "numba", "simpy")


def _raising(error: BaseException) -> Callable[[], object]:
    def work() -> object:
        raise error

    return work


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments", [["--help"], ["run", "--help"], ["dayu", "apply", "--help"], ["--version"], ["completion", "bash"]]
)
def test_help_imports_nothing_heavy(arguments: list[str]) -> None:
    code = (
        "import sys\nfrom feitian_sim.cli.main import invoke\n"
        f"code = invoke({arguments!r})\n"
        f"heavy = [name for name in {HEAVY!r} if name in sys.modules]\n"
        "sys.exit(f'heavy: {heavy}' if heavy else int(code))"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


def test_help_imports_few_modules() -> None:
    """Imports take most of its time. Those of the standard library differ between versions of Python."""
    code = (
        "import sys, click\nbefore = set(sys.modules)\nfrom feitian_sim.cli.main import invoke\n"
        "invoke(['--help'])\nprint(*set(sys.modules) - before)"
    )
    imported = subprocess.check_output([sys.executable, "-c", code], text=True).splitlines()[-1].split()
    modules = [name for name in imported if name.partition(".")[0] not in sys.stdlib_module_names]
    assert len(modules) <= 12, sorted(modules)


def test_every_command_of_the_table_is_there_and_documented() -> None:
    context = click.Context(feitian)
    for name in COMMANDS:
        command = feitian.get_command(context, name)
        assert command is not None
        assert command.name == name
        assert command.help
        assert command.short_help == COMMANDS[name][1]


@pytest.mark.parametrize(
    ("error", "code", "phrase"),
    [
        (ScenarioError("a.yaml:1:2: wrong"), ExitCode.REJECTED, "a.yaml:1:2: wrong"),
        (EnvironmentFailure("the disk is full"), ExitCode.REJECTED, "the disk is full"),
        (InvariantError("two owners"), ExitCode.FAILED, "two owners"),
        (KeyboardInterrupt(), ExitCode.INTERRUPTED, "interrupted"),
        (Terminated(), ExitCode.TERMINATED, "SIGTERM"),
        (click.UsageError("no such option"), ExitCode.REJECTED, "no such option"),
        (ZeroDivisionError("oh"), ExitCode.INTERNAL, "Please report it"),
    ],
)
def test_an_error_becomes_words_and_a_code(
    error: BaseException, code: ExitCode, phrase: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run_and_report_errors(_raising(error), debug=False) == code
    shown = capsys.readouterr()
    assert phrase in shown.err
    assert "Traceback" not in shown.err
    assert shown.out == ""


def test_debug_shows_the_traceback(capsys: pytest.CaptureFixture[str]) -> None:
    assert run_and_report_errors(_raising(ZeroDivisionError("oh")), debug=True) == ExitCode.INTERNAL
    assert "Traceback" in capsys.readouterr().err


def test_an_unknown_command_names_the_nearest(capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["rum"]) == ExitCode.REJECTED
    assert "did you mean 'run'?" in capsys.readouterr().err


@pytest.mark.parametrize("stream", ["stdout", "stderr"])
def test_work_continues_after_its_reader_has_left(stream: str, monkeypatch: pytest.MonkeyPatch) -> None:
    def work() -> ExitCode:
        click.echo("progress", err=stream == "stderr")
        return ExitCode.FAILED

    reading, writing = os.pipe()
    os.close(reading)
    with os.fdopen(writing, "w") as pipe, monkeypatch.context() as patch:
        patch.setattr(sys, stream, pipe)
        assert run_and_report_errors(work, debug=False) == ExitCode.FAILED


@pytest.mark.release
def test_a_closed_pipe_is_harmless() -> None:
    command = f"{sys.executable} -m feitian_sim schema | head -1; exit ${{PIPESTATUS[0]}}"
    done = subprocess.run(["bash", "-c", command], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_completion_offers_the_commands(shell: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["completion", shell]) == ExitCode.DONE
    assert "_FEITIAN_COMPLETE" in capsys.readouterr().out
