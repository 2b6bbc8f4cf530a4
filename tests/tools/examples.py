"""Run the shipped examples and templates at full size: ``make examples``.

``python -m tests.tools.examples [--max-seconds N] [PREFIX...]``. An example fails on a failed expectation, a violated
invariant, or a warning that its file does not declare (``expected_failures``, ``expected_warnings``). Each result is
written to ``results/examples/<id>/`` when it ends. An example that has passed with the same code and inputs is not run
again, so an interrupted command can simply be repeated. Validations belong to ``make validate``.
The files of ``check/`` are left out, since the test of their digests runs them whole.
"""

import argparse
import json
import shutil
import sys
import traceback
from concurrent.futures import as_completed
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from time import process_time

from feitian_sim.cli import init
from feitian_sim.experiments.estimate.estimate import estimate
from feitian_sim.experiments.runs.same_code import compute_source_hash
from feitian_sim.experiments.studies.run import raise_violation
from feitian_sim.experiments.studies.study import Study, expand_axes, resolve_axes
from feitian_sim.experiments.sweep.sweep import Outcomes
from feitian_sim.kernel import MissingDataError, ScenarioError
from feitian_sim.scenario import Loaded, load
from tests.support.studies import study
from tests.tools.campaign import start_pool
from tests.tools.digests import SCENARIOS, path_of, shipped
from tests.tools.on_request import ON_REQUEST, format_cost, format_skipped

_TEMPLATES = Path(init.__file__).with_name("templates")
OUTPUT = SCENARIOS.parent / "results" / "examples"


@dataclass(frozen=True)
class Outcome:
    """The result of one example. ``status``: passed, FAILED or skipped; ``reasons`` explains it."""

    status: str
    reasons: list[str]
    cpu_s: float = 0.0
    #: Hash of the code and the inputs that gave it.
    fingerprint: str = ""
    #: The name of its results folder, inside the example's folder.
    results: str = ""


def examples() -> dict[str, Path]:
    """The file of every example and template, by id."""
    scenarios = {name: path_of(name) for name in shipped() if not name.startswith(("validation/", "check/"))}
    return scenarios | {f"templates/{path.stem}": path for path in sorted(_TEMPLATES.glob("*.yaml"))}


def run_example(path: Path, output: Path) -> tuple[Path, list[str]]:
    """Run a scenario, or all its variants; returns the results folder and what is wrong with it."""
    loaded = load(path)
    scenario = loaded.scenario
    kind = "run" if not scenario.has_axes else "compare" if scenario.runs > 1 else "sweep"
    if any(line.is_of_design for line in loaded.requirements):
        kind = "assess"
    result = study(kind, path, output=output)
    directory, warnings = result.directory, result.warnings
    if kind == "assess":
        is_met = any(column.assessments and not column.missed for column in result.details.columns)
        problems = [] if is_met else ["no design meets the requirements"]
    elif kind == "run":
        verdicts = raise_violation(result).details.summary.verdicts
        problems = [f"did not hold: {row.text} (found {row.found})" for row in verdicts if not row.held]
    else:
        problems = _study_problems(result.study, result.details.outcomes if kind == "compare" else result.details)
    declared = loaded.scenario.expected_warnings
    problems += [f"warning: {text}" for text in dict.fromkeys(warnings) if not any(part in text for part in declared)]
    problems += [f"missing warning: {part}" for part in declared if not any(part in text for text in warnings)]
    return directory, problems


def _variants(loaded: Loaded) -> list[Loaded]:
    if not loaded.scenario.has_axes:
        return [loaded]
    return [load(loaded.path, point.overrides) for point in expand_axes(resolve_axes(loaded, {}))]


def _study_problems(study: Study, swept: Outcomes) -> list[str]:
    problems = [f"{failed.point.label}, run {failed.run}: {failed.reason}" for failed in swept.failed]
    problems += [
        f"did not hold: {missed.expectation} ({missed.point.label}, run {missed.run})"
        for missed in swept.missed
        if missed.declared is None
    ]
    seen = [missed.declared for missed in swept.missed]
    return problems + [
        f"expected failure did not happen: {failure.metric} with {failure.variant}"
        for failure in study.base.scenario.expected_failures
        if failure not in seen
    ]


def outcome_of(path: Path, folder: Path, max_seconds: float | None = None) -> Outcome:
    """The outcome of an example: read from ``folder`` if it has passed there, otherwise run and stored there."""
    stored, start_s, fingerprint, results = folder / "outcome.json", process_time(), "", ""
    try:
        variants = _variants(load(path))
        fingerprint = " ".join([compute_source_hash(), *(variant.config_hash for variant in variants)])
        previous = Outcome(**json.loads(stored.read_text(encoding="utf-8"))) if stored.is_file() else None
        if previous is not None and (previous.status, previous.fingerprint) == ("passed", fingerprint):
            return replace(previous, reasons=["from an earlier run of the same code and inputs"])
        if max_seconds is not None:
            cpu_s = sum(estimate(variant, pilot_s=1).cpu_seconds for variant in variants)
            if cpu_s > max_seconds:
                return Outcome("skipped", [f"it would take about {cpu_s:.0f} s"])
        shutil.rmtree(folder, ignore_errors=True)
        directory, problems = run_example(path, folder)
        results = directory.resolve().relative_to(folder.resolve()).as_posix()
    except MissingDataError as error:
        return Outcome("skipped", [str(error)])
    except ScenarioError as error:
        problems = [str(error)]
    except Exception:  # A violated invariant or a crash must not stop the other examples.
        problems = [traceback.format_exc()]
    cpu_s = round(process_time() - start_s, 1)
    outcome = Outcome("FAILED" if problems else "passed", problems, cpu_s, fingerprint, results)
    folder.mkdir(parents=True, exist_ok=True)
    stored.with_suffix(".tmp").write_text(json.dumps(asdict(outcome), indent=2) + "\n", encoding="utf-8")
    stored.with_suffix(".tmp").replace(stored)
    return outcome


def main(arguments: list[str] | None = None) -> int:
    """Run the selected examples and print each outcome as it arrives; returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m tests.tools.examples", description=__doc__.splitlines()[0])
    parser.add_argument("prefixes", nargs="*", metavar="PREFIX", help="only ids that start so: pangu/ templates/")
    parser.add_argument("--max-seconds", type=float, help="skip examples whose roughly estimated CPU time is longer")
    parser.add_argument("-j", "--jobs", type=int, default=2, help="number of processes")
    parser.add_argument("-o", "--output", type=Path, default=OUTPUT, help="folder for the results")
    options = parser.parse_args(arguments)
    selected = {name: path for name, path in examples().items() if name.startswith(tuple(options.prefixes) or "")}
    if not selected:
        parser.error(f"no example id starts with {' or '.join(options.prefixes)}: see `feitian list scenarios`")
    for name in ON_REQUEST:
        if name in selected and name not in options.prefixes:
            del selected[name]
            print(format_skipped(name))
    statuses = []
    with start_pool(options.jobs) as pool:
        names = {
            pool.submit(outcome_of, path, options.output / name, options.max_seconds): name
            for name, path in selected.items()
        }
        try:
            for future in as_completed(names):
                outcome = future.result()
                statuses.append(outcome.status)
                heading = f"{outcome.status:<8} {names[future]}  ({format_cost(names[future], outcome.cpu_s)})"
                print(heading, *outcome.reasons, sep="\n         ", flush=True)
        finally:
            pool.shutdown(cancel_futures=True)
    print(f"{statuses.count('passed')} passed, {statuses.count('FAILED')} failed, {statuses.count('skipped')} skipped")
    return int("FAILED" in statuses)


if __name__ == "__main__":
    sys.exit(main())
