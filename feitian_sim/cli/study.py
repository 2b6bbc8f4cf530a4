"""What the commands that run a study share: the request from the options, the execution, and the printed result."""

from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import format_quantity_lazily, is_piped, print_footer, print_json, print_report, print_table
from feitian_sim.cli.progress import show_progress, show_step
from feitian_sim.cli.untrusted_input import print_message
lazy from feitian_sim.api.execution import build_execution
lazy from feitian_sim.experiments.estimate.estimate import PILOT_S
lazy from feitian_sim.experiments.results.signals import raise_on_signals
lazy from feitian_sim.experiments.studies.request import StudyKind, StudyRequest
lazy from feitian_sim.experiments.studies.runner import run_study
lazy from feitian_sim.kernel.problem import Position
lazy from feitian_sim.report.build import build_report
lazy from feitian_sim.runtime.lint import ScenarioProblems
lazy from feitian_sim.scenario.source.overrides import locate_override, split_axes

if TYPE_CHECKING:
    from feitian_sim.experiments.studies.result import Execution, StudyResult
    from feitian_sim.experiments.studies.study import Study
    from feitian_sim.kernel.measures.diagnostic import Diagnostic

#: Without a terminal, the seconds between two lines of progress, for the kinds that differ from a run.
_LINE_EVERY_S = {"sweep": 0.0, "compare": 0.0, "durability": 2.0, "assess": 2.0}
#: The most points that ``--dry-run`` gives a pilot run.
_PILOT_POINTS = 8


def request_of(params: StudyKind, file: Path, given: dict[str, Any]) -> StudyRequest:
    """Return the request for the ``given`` options of a command. ``--set`` can name an axis if the command has --vary."""
    overrides = given["overrides"]
    axes: dict[str, tuple[str, ...]] = {}
    if "varied" in given:
        overrides, axes = split_axes(overrides, given["varied"])
    return StudyRequest(
        params=params,
        scenario=file,
        overrides=overrides,
        axes=axes,
        seed=given["seed"],
        runs=given.get("runs"),
        data=given["data"],
    )


def start(params: StudyKind, file: Path, given: dict[str, Any]) -> ExitCode:
    """Run a study with the ``given`` options of a command, and print its result."""
    try:
        request = request_of(params, file, given)
        if given.get("dry_run"):
            return _print_dry_run(params, params.prepare(request), given["jobs"], given["as_json"], given["quiet"])
        return execute(params.name, lambda execution: run_study(request, execution), given)
    except ScenarioProblems as error:
        varied = {locate_override(axis): Position(f"--vary {axis.partition('=')[0]}") for axis in given.get("varied", ())}
        problems = [
            replace(problem, position=varied.get(problem.position, problem.position)) for problem in error.problems
        ]
        raise ScenarioProblems(problems, error.unchecked) from error.__cause__


def execute(kind: str, work: Callable[[Execution], StudyResult[Any]], given: dict[str, Any]) -> ExitCode:
    """Call ``work`` with the execution that the options describe, print its result, and return the exit code."""
    as_json = given["as_json"]
    progress = ExitStack()
    printed: list[Diagnostic] = []
    report = None

    def warn(study: Study) -> None:
        for warning in study.diagnostics:
            printed.append(warning)
            print_message(f"warning: {warning}")

    def show(folder: Path) -> None:
        """Print the report before the figures are drawn, without the warnings that were printed at the start."""
        nonlocal report
        report = build_report(folder)
        progress.close()
        diagnostics = [diagnostic for diagnostic in report.diagnostics if diagnostic not in printed]
        if as_json:
            for diagnostic in diagnostics:
                print_message(f"{diagnostic.severity}: {diagnostic}")
        else:
            print_report(replace(report, diagnostics=diagnostics), everything=given["everything"])
        # The reader of a pipe may be writing the report to the same terminal.
        if not given["no_figures"] and (as_json or not is_piped()):
            progress.enter_context(show_step("drawing the figures and the page", given["quiet"]))

    with raise_on_signals(), progress:
        execution = build_execution(
            given.get("output", Path()), given["jobs"], given["engine"], given["scheduler"], not given["no_figures"],
            listener=progress.enter_context(show_progress(given["quiet"], _LINE_EVERY_S.get(kind))),
            fail_fast=given.get("fail_fast", False), fresh=given["fresh"], on_start=warn, on_result=show,
        )  # fmt: skip
        result = work(execution)
    if as_json:
        print_json(result.as_json())
    elif report is not None:
        print_footer(report, result.directory)
    if result.outcome == "unknown":
        return ExitCode.REJECTED
    return ExitCode.SOME_FAILED if result.failures else ExitCode.FAILED if result.outcome == "missed" else ExitCode.DONE


def _print_dry_run(params: StudyKind, study: Study, jobs: int | None, as_json: bool, quiet: bool) -> ExitCode:
    """Print the planned runs and their estimated cost."""
    jobs = jobs or params.choose_jobs(study)
    variants, count = list(study.variants.values()), len(study.points)
    # Each pilot run builds a platform, so a large sweep is estimated from a sample of its points.
    if count > _PILOT_POINTS:
        variants = [variants[n * (count - 1) // (_PILOT_POINTS - 1)] for n in range(_PILOT_POINTS)]
    with show_step("simulating pilot runs", quiet):
        estimates = [params.estimate_point(variant, PILOT_S / len(variants)) for variant in variants]
    cpu_s = params.start_s + sum(point.cpu_seconds for point in estimates) * count / len(variants) / jobs
    runs, memory_bytes = count * study.run_count, max(point.memory_bytes for point in estimates) * jobs
    if as_json:
        print_json(
            {"schema_version": 1, "points": count, "runs": runs, "cpu_seconds": cpu_s, "memory_bytes": memory_bytes}
        )
    else:
        costs = [
            ("CPU time for each process", format_quantity_lazily(cpu_s, "s")),
            ("memory at once", format_quantity_lazily(memory_bytes, "bytes")),
        ]
        print_table(("what", "rough estimate"), [("points", str(count)), ("runs", str(runs)), *costs])
    return ExitCode.DONE
