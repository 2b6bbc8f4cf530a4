"""``feitian run``: runs a scenario and writes its results."""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from feitian_sim.cli.error_handler import explained
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json
from feitian_sim.cli.progress import shown_progress
from feitian_sim.cli.summary import print_footer, print_summary

if TYPE_CHECKING:
    from feitian_sim.experiments.runs.run import Experiment


@click.command("run", short_help="Run a scenario and write its results.")
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--seed", type=click.IntRange(0, 2**63 - 1), help="Random seed, instead of the file's.")
@click.option("--runs", type=click.IntRange(1, 100_000), help="Number of runs, instead of the file's.")
@click.option("--set", "overrides", multiple=True, metavar="KEY=VALUE", help="Set a key: pangu.replicas=2. Repeatable.")
@click.option("-o", "--output", type=click.Path(path_type=Path), default=Path("results"), show_default=True,
              metavar="DIR", help="Folder for the results folder.")  # fmt: skip
@click.option("--all", "everything", is_flag=True, help="Print every metric, and shorten nothing.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
@click.option("-q", "--quiet", is_flag=True, help="Do not show progress.")
@click.option("--data", type=click.Path(path_type=Path), metavar="DIR", help="Folder with published traces.")
@click.option("--no-figures", is_flag=True, help="Draw no figures and write no report.html.")
@click.option("--events", is_flag=True, help="Also store checkpoints of the events, for feitian diff.")
@click.option("--event-lines", is_flag=True, help="Also store every event, for feitian diff after a change of code.")
@click.option("--keep-going", is_flag=True, help="Skip rows of traces that cannot be read, and count them.")
@click.option("--baseline", is_flag=True, help="Also run without the faults, and show both in the figures.")
def run_command(
    file: Path, seed: int | None, runs: int | None, overrides: tuple[str, ...], output: Path, as_json: bool,
    quiet: bool, data: Path | None, no_figures: bool, events: bool, event_lines: bool,
    keep_going: bool, baseline: bool, everything: bool,
) -> ExitCode:  # fmt: skip
    """Run the scenario FILE and write results/<name>-<hash>: tables, summary, figures, report.html.

    Running the same again replaces its results. With another seed, other settings or changed input files the results
    go to another folder, such as results/<name>-seed2-runs5-<hash>. The exit code is 1 when an expectation did not
    hold, or when an invariant was violated. A violation stops the run; the results up to it are stored.

    Python code that FILE names (file.py:Class) is executed with your permissions, and its files are printed.
    """
    from feitian_sim.experiments.results.signals import interruptible
    from feitian_sim.experiments.runs.run import Options, StoppedByViolation, run

    progress = ExitStack()

    def show(done: Experiment) -> None:
        progress.close()
        for warning in done.warnings:
            click.echo(f"warning: {warning}", err=True)
        for line in done.unevaluated:
            click.echo(f"note: `feitian run` does not evaluate {line}: use `feitian plan`", err=True)
        if done.ignored_axes:
            axes = ", ".join(done.ignored_axes)
            click.echo(f"warning: sweep has no effect in `feitian run`: use `feitian sweep` to vary {axes}", err=True)
        if not as_json:
            print_summary(done, everything=everything)

    options = Options(
        overrides=(*overrides, *(_dropping(file, overrides, data) if keep_going else ())),
        seed=seed,
        runs=runs,
        output=output,
        data=data,
        baseline=baseline or None,
        events="lines" if event_lines else "checkpoints" if events else "",
        render=None if no_figures else draw,
        on_results=show,
    )
    try:
        with interruptible(), progress:
            done = run(file, options, progress.enter_context(shown_progress(quiet)))
    except StoppedByViolation as error:
        done = error.experiment
        explained(error)
    if as_json:
        print_json(run_document(done))
    else:
        print_footer(done)
    return ExitCode.DONE if done.summary.held else ExitCode.FAILED


def _dropping(file: Path, overrides: tuple[str, ...], data: Path | None) -> list[str]:
    """Return the overrides for ``--keep-going``, which make job and failure traces skip unparsable rows."""
    from feitian_sim.scenario import load

    scenario = load(file, overrides=overrides, data=[data] if data is not None else []).scenario
    loads = [f"load[{at}]" for at, workload in enumerate(scenario.load) if hasattr(workload, "on_bad_row")]
    faults = [
        f"faults[{at}].trace" for at, fault in enumerate(scenario.faults) if getattr(fault, "trace", None) is not None
    ]
    return [f"{key}.on_bad_row=drop" for key in (*loads, *faults)]


def draw(folder: Path) -> list[Path]:
    """Write the figures and the HTML report of a results folder."""
    # Drawing needs matplotlib, whose import takes a second, so it is imported after the simulation.
    from feitian_sim.report import report

    return report(folder)


def run_document(done: Experiment) -> dict[str, Any]:
    """The JSON document of a run."""
    from feitian_sim.experiments.results.manifest import SCHEMA_VERSION
    from feitian_sim.experiments.results.summary import expectation_row, metric_row

    return {
        "schema_version": SCHEMA_VERSION,
        **({"violation": done.summary.violation} if done.summary.violation else {}),
        "scenario": done.summary.name,
        "seed": done.summary.seed,
        "runs": done.summary.runs,
        "digest": done.summary.digest,
        "digests": [record.digest for record in done.records],
        "metrics": [metric_row(estimate) for estimate in done.summary.metrics],
        "expectations": [expectation_row(verdict) for verdict in done.summary.verdicts],
        "answer": done.answer.document(),
        "warnings": list(done.warnings),
        "directory": str(done.directory),
        "figures": [str(path) for path in done.figures],
    }
