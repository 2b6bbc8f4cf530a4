"""``feitian validate``: compares simulated results with published ones."""

from contextlib import closing
from dataclasses import asdict
from pathlib import Path

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import format_quantity_lazily, print_json, print_table
from feitian_sim.cli.progress import show_progress
from feitian_sim.cli.untrusted_input import print_message
lazy from feitian_sim.experiments.results.signals import raise_on_signals
lazy from feitian_sim.experiments.runs.progress import ACTIVITY
lazy from feitian_sim.experiments.shipped_scenarios import list_validation_files
lazy from feitian_sim.experiments.validation.agreement import count_agreement
lazy from feitian_sim.experiments.validation.validate import (
    FAILED,
    GAP,
    LEFT_OUT,
    VERDICTS,
    Validated,
    count_verdicts,
    validate_all,
)


@click.command("validate", short_help="Compare simulated results with published ones.")
@click.argument("names", nargs=-1, metavar="[NAME|FILE]...")
@click.option("--quick", is_flag=True, help="Run only those that take less than 10 s.")
@options.jobs
@options.as_json
@options.data
@options.quiet
def validate_command(
    names: tuple[str, ...], quick: bool, jobs: int | None, as_json: bool, data: tuple[Path, ...], quiet: bool
) -> ExitCode:
    """Compare simulated results with published ones, for shipped validations (all by default) or scenario files.

    The shipped validations are installed with the package. NAME is one of those that `feitian list scenarios` shows as
    validation/NAME; FILE is a scenario of your own with a `validation:` section. Published traces are not installed:
    give their folder with --data.

    Each row has a class: recorded (on the testbed), prediction (of a published measurement), bound (one-sided),
    calibrated, program (another program's output) or analytic. Only the first two are evidence about real systems. The
    output ends with the counts by class and verdict,
    and the share of predictions within 25 %, a factor of 1.5 and a factor of 2.

    The exit code is 1 when a value is outside its tolerance, or when a documented deviation (`known_gap`) has vanished or
    grown by more than the tolerance. A validation whose published trace is missing is skipped, with the reason; the exit
    code is then 2 if it was requested by name, or if no other one ran.
    """
    rows: list[Validated] = []
    paths = list_validation_files(names)
    with (
        raise_on_signals(),
        show_progress(quiet, first_step="loading the scenarios") as listener,
        closing(validate_all(paths, quick=quick, data=data, jobs=jobs, listener=listener)) as results,
    ):
        for path in paths:
            ACTIVITY.step = f"validating {path.stem}"
            if not quiet:
                print_message(f"{path.stem} ...")
            own_rows, warnings = next(results)
            rows += own_rows
            for warning in warnings:
                print_message(f"warning: {path.stem}: {warning}")
    counts = count_verdicts((row.class_, row.verdict) for row in rows)
    agreement = count_agreement(
        (row.published, row.simulated) for row in rows if row.class_ == "prediction" and row.left_out is None
    )
    if as_json:
        print_json({"rows": [row.dump() for row in rows], "counts": counts, "agreement": asdict(agreement)})
    else:
        _print(rows, counts)
        if agreement.predictions:
            click.echo(agreement)
    if not all(row.as_expected for row in rows):
        return ExitCode.FAILED
    left_out = [row.left_out is not None for row in rows]
    return ExitCode.REJECTED if any(left_out) and (names or all(left_out)) else ExitCode.DONE


def _print(all_rows: list[Validated], counts: dict[str, dict[str, int]]) -> None:
    rows = [row for row in all_rows if row.not_expressed is None]
    has_methods = any(row.method for row in rows)
    print_table(
        (
            "",
            "name",
            "quantity",
            "published",
            "simulated",
            "tolerance",
            *["method"] * has_methods,
            "class",
            "source",
        ),
        [
            (
                row.verdict,
                row.name,
                row.quantity,
                format_quantity_lazily(row.published, row.unit),
                format_quantity_lazily(row.simulated, row.unit),
                _format_tolerance(row),
                *[row.method or "simulation"] * has_methods,
                row.class_ or "",
                row.source,
            )
            for row in rows
        ],
        right=(3, 4, 5),
    )
    for name, reason in dict.fromkeys((row.name, row.left_out) for row in rows if row.left_out is not None):
        click.echo(f"left out: {name}: {reason}")
    for row in rows:
        if row.known_gap is not None and row.left_out is None:
            click.echo(f"{_describe_gap_status(row)}: {row.name}, {row.quantity}: {row.known_gap}")
    for row in all_rows:
        if row.not_expressed is not None:
            click.echo(f"not expressed: {row.name}, {row.quantity} ({row.published:g}): {row.not_expressed}")
    if rows:
        click.echo()
        print_table(
            ("class", "rows", *VERDICTS),
            [(name, str(sum(found.values())), *map(str, found.values())) for name, found in counts.items()],
            right=(1, 2, 3, 4, 5),
        )
    verdicts = [row.verdict for row in rows]
    failed, gaps, left_out = (verdicts.count(verdict) for verdict in (FAILED, GAP, LEFT_OUT))
    known = f", {gaps} known gaps" if gaps else ""
    missing = f", {left_out} left out" if left_out else ""
    missing += f"; {len(all_rows) - len(rows)} more cannot be expressed" if len(all_rows) > len(rows) else ""
    noun = "quantity" if len(rows) == 1 else "quantities"
    click.echo(f"{len(rows)} {noun}, {failed} not as expected{known}{missing}" if rows else "nothing to validate")


def _format_tolerance(row: Validated) -> str:
    if row.bound is not None:
        return f"{row.bound} bound"
    return "-" if row.tolerance is None else f"± {format_quantity_lazily(row.tolerance, row.unit)}"


def _describe_gap_status(row: Validated) -> str:
    if row.ok:
        return "no longer a gap: remove known_gap"
    accepted = f"accepted at {format_quantity_lazily(row.accepted, row.unit)}"
    if row.simulated is None:
        return f"known gap has no simulated value ({accepted})"
    return f"known gap ({accepted})" if row.as_expected else f"known gap has widened ({accepted})"
