"""Run every long check on one version of the code, resumably: ``make release-check``.

``python -m tests.tools.release_check [--table] [STEP...]``. Each step is a make target. Its output, commit, outcome and
CPU time are kept in ``results/release-check/``. Without names, the steps that are missing or have failed are run. A step
that has passed holds for the version, except for its scenarios whose files or digests have changed since: only these run
again. The exit code is 0 only if nothing is left. The fast and slow tiers are no steps: CI runs them on every commit.
"""

import argparse
import json
import os
import subprocess
import sys
import tomllib
import zlib
from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from tests.support.paths import REPOSITORY
from tests.tools.campaign import read_cpu_s
from tests.tools.datasets import data_problems
from tests.tools.digests import list_changed_scenarios
from tests.tools.examples import examples
from tests.tools.on_request import ON_REQUEST

#: The CPU minutes of all steps together.
BUDGET_MINUTES = 270


def read_version(checkout: Path) -> str:
    """Return the version that ``checkout`` would be released as."""
    return str(tomllib.loads((checkout / "pyproject.toml").read_text(encoding="utf-8"))["project"]["version"])


def _list_scenarios(folder: str) -> list[str]:
    return [f"{folder}/{path.stem}" for path in sorted((REPOSITORY / "scenarios" / folder).glob("*.yaml"))]


@dataclass(frozen=True)
class Step:
    """A command of the release check."""

    command: Sequence[str]
    #: The ids of the scenarios that the command runs. A further argument ``SCENARIOS=ID ...`` selects some of them.
    scenarios: Collection[str] = ()
    #: Whether the command skips what lacks outside data. The step then fails if a data file is missing or differs.
    needs_data: bool = False
    #: Its budget of CPU time.
    minutes: float = 0


#: Each version checks other seeds, and a step that is repeated after a fix checks the same ones.
_FIRST_CHECK_SEED = zlib.crc32(read_version(REPOSITORY).encode()) % 1_000_000
#: The steps that most often lead to a fix come first, since a fix can change the digests of the scenarios.
STEPS: Mapping[str, Step] = {
    "wheel": Step(("make", "wheel-smoke"), minutes=3),
    # A count, unlike a time, gives the same cases everywhere.
    "fuzz": Step(("make", "fuzz", "ARGS=-n 125"), minutes=4),
    "accuracy": Step(("make", "accuracy", "ARGS=-n 72"), minutes=19),
    "bottlenecks": Step(("make", "bottlenecks", "ARGS=-n 60"), minutes=2),
    "concurrency": Step(("make", "concurrency", "ARGS=--only narrow"), minutes=1),
    "comparisons": Step(("make", "comparisons", "ARGS=-n 30"), minutes=3),
    "checks": Step(
        ("make", "checks", f"ARGS=--seeds 3 --seed {_FIRST_CHECK_SEED}"), _list_scenarios("check"), minutes=12
    ),
    "tests": Step(("make", "test-release"), needs_data=True, minutes=80),
    "examples": Step(("make", "examples"), list(examples()), needs_data=True, minutes=50),
    "determinism": Step(("make", "determinism"), minutes=3),
    "validate": Step(("make", "validate"), _list_scenarios("validation"), needs_data=True, minutes=80),
}


@dataclass(frozen=True)
class Record:
    """The latest run of a step. ``last_line`` is the end of its output, where the checks print their totals."""

    version: str
    commit: str
    #: The scenarios to which the run was limited; empty if the whole step ran.
    selection: list[str]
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
        """The latest run of ``step``, or None if it has never finished for this version."""
        file = self._folder / f"{step}.json"
        fields = json.loads(file.read_text(encoding="utf-8")) if file.is_file() else {}
        return Record(**fields) if fields.get("version") == read_version(self._checkout) else None

    def has_passed(self, step: str) -> bool:
        """Whether ``step`` has passed, and none of its scenarios has changed since."""
        record = self.record(step)
        return record is not None and record.passed and not self._is_stale(step, record)

    def _is_stale(self, step: str, record: Record) -> bool:
        changed = self._list_changed(step, record)
        return changed is None or bool(changed)

    def _list_changed(self, step: str, record: Record) -> list[str] | None:
        """Return the step's scenarios that have changed since ``record``; None if its commit is dirty or unknown."""
        changed = list_changed_scenarios(record.commit, self._checkout)
        if changed is None:
            return None
        return [name for name in self._steps[step].scenarios if name in changed and name not in ON_REQUEST]

    def _select_scenarios(self, step: str) -> list[str]:
        """Return the scenarios that must run again, or an empty list for the whole step."""
        record = self.record(step)
        if record is None or (changed := self._list_changed(step, record)) is None:
            return []
        if record.passed:
            return changed
        return sorted({*record.selection, *changed}) if record.selection else []

    def run(self, step: str) -> None:
        """Run ``step`` and record it. If the checkout changes meanwhile, the record's commit is marked as dirty."""
        commit, log, start_s = self.commit(), self._folder / f"{step}.log", read_cpu_s()
        selection = self._select_scenarios(step)
        self._folder.mkdir(parents=True, exist_ok=True)
        print(f"{step} ... (output in {log.relative_to(self._checkout)})", flush=True)
        # Otherwise make passes the ARGS of `make release-check` on to the step.
        environment = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "ARGS")}
        with log.open("w", encoding="utf-8") as output:
            command = list(self._steps[step].command)
            if selection:
                command.append(f"SCENARIOS={' '.join(selection)}")
            if self._steps[step].needs_data and (problems := data_problems()):
                output.write("\n".join(problems) + "\n")
                command = ["false"]
            done = subprocess.run(
                command, cwd=self._checkout, stdout=output, stderr=subprocess.STDOUT, env=environment, check=False
            )
        lines = [line for line in log.read_text("utf-8", "replace").splitlines() if line and not line.startswith("make")]
        stamp = commit if commit == self.commit() else f"{commit.removesuffix('-dirty')}-dirty"
        previous = self.record(step)
        earlier_s = previous.cpu_s if previous is not None and selection else 0.0
        record = Record(
            version=read_version(self._checkout),
            commit=stamp,
            selection=selection,
            passed=done.returncode == 0,
            cpu_s=round(earlier_s + read_cpu_s() - start_s, 1),
            last_line=lines[-1] if lines else "",
        )
        temporary = self._folder / f"{step}.tmp"
        temporary.write_text(json.dumps(asdict(record), indent=2) + "\n", encoding="utf-8")
        temporary.replace(temporary.with_suffix(".json"))

    def table(self) -> str:
        """One line for each step, and one with the total CPU time."""
        lines = [f"{'step':<13}{'budget':>8}  {'result':<16}{'commit':<16}{'CPU min':>7}  last line"]
        total_s = 0.0
        for name, step in self._steps.items():
            head = f"{name:<13}{step.minutes:>8.0f}  "
            if (record := self.record(name)) is None:
                lines.append(f"{head}not run")
                continue
            total_s += record.cpu_s
            result = ("passed" if record.passed else "FAILED") + (", stale" if self._is_stale(name, record) else "")
            lines.append(f"{head}{result:<16}{record.commit:<16}{record.cpu_s / 60:>7.1f}  {record.last_line:.80}")
        budget = sum(step.minutes for step in self._steps.values())
        lines.append(f"{'total':<13}{budget:>8.0f}{total_s / 60:>41.1f}")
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
