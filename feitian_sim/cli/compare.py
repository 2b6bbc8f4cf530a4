"""``feitian compare``: compares scenario variants on the same random numbers, in a table and figures."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json, print_report
from feitian_sim.cli.study import start
from feitian_sim.cli.untrusted_input import print_message, report_damaged_results
lazy from feitian_sim.experiments.compare.compare import Compare, check_metrics, compare_results, resolve_objective
lazy from feitian_sim.experiments.compare.document import build_document
lazy from feitian_sim.experiments.results.reader import Results
lazy from feitian_sim.experiments.results.summary import index_definitions
lazy from feitian_sim.kernel.measures.diagnostic import Severity, sort_diagnostics
lazy from feitian_sim.report.commands.compare import describe_comparison
lazy from feitian_sim.scenario.metrics import build_metric_table


@click.command("compare", short_help="Compare variants of a scenario under the same random draws.")
@click.argument("paths", nargs=-1, required=True, type=click.Path(path_type=Path), metavar="FILE | DIR DIR...")
@options.vary
@click.option("--baseline", metavar="VARIANT", help="Variant that the others are compared with. Default: the first.")
@click.option("--objective", metavar="METRIC", help="Choose the variant that is best in this metric.")
@click.option("--metric", "metrics", multiple=True, metavar="METRIC", help="Show only this metric. Repeatable.")
@click.option("--precision", metavar="SHARE", help="Add runs until the interval is this share of the mean: 5%.")
@click.option("--of", metavar="METRIC", help="Metric for --precision. Default: the first that varies.")
@click.option("--max-runs", type=click.IntRange(2), default=200, show_default=True, help="Max runs with --precision.")
@options.combine_options(options.runs, options.dry_run, options.study)
def compare_command(
    paths: tuple[Path, ...],
    baseline: str | None,
    objective: str | None,
    precision: str | None,
    of: str | None,
    max_runs: int,
    **given: Any,
) -> ExitCode:
    """Run every variant of FILE under the same failures and the same load, and compare them; or compare results DIR DIR.

    It prints a table with a column for each variant, and chooses a variant if the scenario has expectations or with
    --objective. Each cell has the mean over runs, 5 by default. ~ marks a difference from the baseline that is within
    chance. --all adds intervals and differences. `feitian explain METRIC` explains a number.

    For the capacity, cost and risks of storage designs, use `feitian assess`.
    """
    check_metrics(given["metrics"])
    if precision is None:
        options.reject_unused("without --precision", "of", "max_runs")
    if len(paths) > 1 or paths[0].is_dir():
        options.reject_unused(
            "on results folders", "precision", *given.keys() - {"metrics", "as_json", "quiet", "everything"}
        )
        with report_damaged_results(paths):
            _compare_folders(paths, baseline, objective, given)
        return ExitCode.DONE
    share = None if precision is None else _share(precision)
    kind = Compare(
        baseline=baseline,
        objective=objective,
        metrics=given["metrics"],
        precision=share,
        of=of,
        max_runs=max_runs,
    )
    return start(kind, paths[0], given)


def _compare_folders(paths: tuple[Path, ...], baseline: str | None, objective: str | None, given: dict[str, Any]) -> None:
    comparison = replace(
        compare_results(paths, baseline), selected=given["metrics"], objective=resolve_objective(objective)
    )
    diagnostics = []
    for label, results in zip(comparison.labels, map(Results, paths), strict=True):
        for diagnostic in results.diagnostics:
            prefix = "" if diagnostic.severity is Severity.NOTE else f"with {label}: "
            diagnostics.append(replace(diagnostic, message=prefix + diagnostic.message))
    document = build_document(comparison, index_definitions(tuple(build_metric_table())), only_goals=not given["as_json"])
    if given["as_json"]:
        for diagnostic in sort_diagnostics(diagnostics):
            print_message(f"{diagnostic.severity}: {diagnostic}")
        print_json(document)
    else:
        report = replace(describe_comparison(document), diagnostics=sort_diagnostics(diagnostics))
        print_report(report, everything=given["everything"])


def _share(text: str) -> float:
    try:
        share = float(text.removesuffix("%")) / (100 if text.endswith("%") else 1)
    except ValueError:
        share = 0.0
    if not 0 < share < 1:
        raise click.BadParameter(f"{text!r} is not a share between 0 and 1: write 5%", param_hint="--precision")
    return share
