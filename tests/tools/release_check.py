"""Run every long check on one version of the code, resumably: ``make release-check``.

``python -m tests.tools.release_check [--table] [STEP...]``. Each step is a make target. Its output, commit, outcome and
CPU time are kept in ``results/release-check/``. A result is stale if the step's inputs have changed since its commit.
Without names, the steps that are missing, failed or stale are run. The exit code is 0 only if no such step is left.
The tests and the documentation are no steps: CI has run them on the same commit.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from tests.support.paths import REPOSITORY
from tests.tools.datasets import data_problems
from tests.tools.durations import read_cpu_s

_CODE = ("feitian_sim", "scenarios", "pyproject.toml", "constraints.txt", "Makefile", ":!tests/*/test_*.py")
_TOOLS = (*_CODE, "tests/tools", "tests/support")
#: The CPU minutes of all steps together, on the reference machine of ``durations.py``.
BUDGET_MINUTES = 180


@dataclass(frozen=True)
class Step:
    """A command, and the files on which its outcome depends, as git pathspecs."""

    command: Sequence[str]
    inputs: Sequence[str] = (".",)
    #: Whether the command skips what lacks outside data. The step then fails if a data file is missing or differs.
    needs_data: bool = False
    #: Its expected CPU time. Update it from the table of each release.
    minutes: float = 0


#: The steps that most often lead to a fix come first, since a fix makes earlier results stale.
STEPS: Mapping[str, Step] = {
    "wheel": Step(("make", "wheel-smoke"), _CODE, minutes=3),
    # A count, unlike a time, gives the same cases everywhere.
    "fuzz": Step(("make", "fuzz", "ARGS=-n 250"), _TOOLS, minutes=6),
    "accuracy": Step(("make", "accuracy", "ARGS=-n 72"), _TOOLS, minutes=10),
    "bottlenecks": Step(("make", "bottlenecks", "ARGS=-n 60"), _TOOLS, minutes=3),
    "concurrency": Step(("make", "concurrency", "ARGS=--only narrow"), _TOOLS, minutes=1),
    "plans": Step(("make", "plans", "ARGS=-n 12"), _TOOLS, minutes=6),
    "comparisons": Step(("make", "comparisons", "ARGS=-n 30"), _TOOLS, minutes=3),
    "checks": Step(("make", "checks", "ARGS=--seeds 10"), _CODE, minutes=15),
    "mutants": Step(
        ("make", "mutants", "ARGS=--known-seeds --no-shrink --resume"), (*_CODE, "tests/tools/mutants"), minutes=17
    ),
    "examples": Step(("make", "examples"), (*_CODE, "tests/tools/examples.py"), needs_data=True, minutes=68),
    "determinism": Step(("make", "determinism"), (*_CODE, "tests/tools/determinism"), minutes=2),
    "validate": Step(("make", "validate"), (*_CODE, "tests/tools/validations.py"), needs_data=True, minutes=25),
    "bench": Step(("make", "bench"), (*_CODE, "tests/tools/benchmarks"), needs_data=True, minutes=20),
}


@dataclass(frozen=True)
class Record:
    """The latest run of a step. ``last_line`` is the end of its output, where the checks print their totals."""

    commit: str
    passed: bool
    cpu_s: float
    last_line: str


class ReleaseCheck:
    """The steps of a release in one checkout, and their records."""

    def __init__(self, checkout: Path, steps: Mapping[str, Step]) -> None:
        self._checkout, self._steps = checkout, steps
        self._folder = checkout / "results" / "release-check"

    def _git(self, *arguments: str) -> str:
        done = subprocess.run(["git", *arguments], cwd=self._checkout, capture_output=True, text=True, check=True)
        return done.stdout.rstrip()

    def commit(self) -> str:
        """The current commit, with ``-dirty`` if the checkout has uncommitted changes."""
        return self._git("rev-parse", "--short=8", "HEAD") + ("-dirty" if self._git("status", "--porcelain") else "")

    def record(self, step: str) -> Record | None:
        """The latest run of ``step``, or None if it has never finished."""
        file = self._folder / f"{step}.json"
        fields = json.loads(file.read_text(encoding="utf-8")) if file.is_file() else {}
        # Records of 0.3.0 have no CPU time, and are stale anyway.
        return Record(**fields) if "cpu_s" in fields else None

    def has_passed(self, step: str) -> bool:
        """Whether ``step`` has passed with its current inputs."""
        record = self.record(step)
        return record is not None and record.passed and not self._is_stale(step, record)

    def _is_stale(self, step: str, record: Record) -> bool:
        # This also fails for a commit that is marked as dirty, or no longer exists.
        command = ["git", "diff", "--quiet", record.commit, "--", *self._steps[step].inputs]
        return subprocess.run(command, cwd=self._checkout, capture_output=True, check=False).returncode != 0

    def run(self, step: str) -> None:
        """Run ``step`` and record it. If the checkout changes meanwhile, the record's commit is marked as dirty."""
        commit, log, start_s = self.commit(), self._folder / f"{step}.log", read_cpu_s()
        self._folder.mkdir(parents=True, exist_ok=True)
        print(f"{step} ... (output in {log.relative_to(self._checkout)})", flush=True)
        # Otherwise make passes the ARGS of `make release-check` on to the step.
        environment = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "ARGS")}
        with log.open("w", encoding="utf-8") as output:
            command = self._steps[step].command
            if self._steps[step].needs_data and (problems := data_problems()):
                output.write("\n".join(problems) + "\n")
                command = ["false"]
            done = subprocess.run(
                command, cwd=self._checkout, stdout=output, stderr=subprocess.STDOUT, env=environment, check=False
            )
        lines = [line for line in log.read_text("utf-8", "replace").splitlines() if line and not line.startswith("make")]
        stamp = commit if commit == self.commit() else f"{commit.removesuffix('-dirty')}-dirty"
        record = Record(stamp, done.returncode == 0, round(read_cpu_s() - start_s, 1), lines[-1] if lines else "")
        temporary = self._folder / f"{step}.tmp"
        temporary.write_text(json.dumps(asdict(record), indent=2) + "\n", encoding="utf-8")
        temporary.replace(temporary.with_suffix(".json"))

    def table(self) -> str:
        """One line for each step, and one with the total CPU time."""
        lines = [f"{'step':<13}{'expected':>8}  {'result':<16}{'commit':<16}{'CPU min':>7}  last line"]
        total_s = 0.0
        for name, step in self._steps.items():
            head = f"{name:<13}{step.minutes:>8.0f}  "
            if (record := self.record(name)) is None:
                lines.append(f"{head}not run")
                continue
            total_s += record.cpu_s
            result = ("passed" if record.passed else "FAILED") + (", stale" if self._is_stale(name, record) else "")
            lines.append(f"{head}{result:<16}{record.commit:<16}{record.cpu_s / 60:>7.1f}  {record.last_line:.80}")
        expected = sum(step.minutes for step in self._steps.values())
        lines.append(f"{'total':<13}{expected:>8.0f}{total_s / 60:>41.1f}  the budget is {BUDGET_MINUTES} CPU minutes")
        return "\n".join(lines)


def main(arguments: list[str] | None = None, checkout: Path = REPOSITORY, steps: Mapping[str, Step] = STEPS) -> int:
    """Run the named steps, or all that are missing, failed or stale; print the table and return the exit code."""
    parser = argparse.ArgumentParser(prog="python -m tests.tools.release_check", description=__doc__.splitlines()[0])
    parser.add_argument("steps", nargs="*", metavar="STEP", help=f"some of: {', '.join(steps)}")
    parser.add_argument("--table", action="store_true", help="only print the table")
    options = parser.parse_args(arguments)
    if unknown := [step for step in options.steps if step not in steps]:
        parser.error(f"unknown step {unknown[0]!r}: choose from {', '.join(steps)}")
    check = ReleaseCheck(checkout, steps)
    if not options.table:
        if check.commit().endswith("-dirty"):
            parser.error("the checkout has uncommitted changes: commit or stash them, so that results belong to a commit")
        for step in options.steps or [step for step in steps if not check.has_passed(step)]:
            check.run(step)
    print(check.table())
    return int(not all(map(check.has_passed, steps)))


if __name__ == "__main__":
    sys.exit(main())
