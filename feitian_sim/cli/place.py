"""``feitian place``: compares the data layouts of placement policies without a simulation."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json, print_table

if TYPE_CHECKING:
    from feitian_sim.experiments.studies.place import Placed


@click.command("place", short_help="Compare the layouts of placement policies, without simulating.")
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--set", "settings", multiple=True, metavar="KEY=A,B,...",
              help="Policies to compare: pangu.placement=random,copyset; or set one key. Repeatable.")  # fmt: skip
@click.option("--vary", "varied", multiple=True, metavar="KEY=A,B,...", help="The same as --set with several values.")
@click.option("--seed", type=click.IntRange(0, 2**63 - 1), help="Random seed, instead of the file's.")
@click.option("--data", type=click.Path(path_type=Path), metavar="DIR", help="Folder with published traces.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
def place_command(
    file: Path, settings: tuple[str, ...], varied: tuple[str, ...], seed: int | None, data: Path | None, as_json: bool
) -> ExitCode:
    """Place the dataset of FILE with each placement policy (from its sweep or the options) and compare the layouts.

    For each level (zone, power domain, rack, machine, disk), the output says how many domains can be lost with no loss of
    data ("can lose") and with no loss of service ("and serve": reads, new writes and quorums), and whether the others can
    rebuild one. It gives the usable capacity at pangu.survey.fill_limit, with and without room to rebuild, and the disk
    that fills first. Then come cost, balance, copysets, losses when servers fail at once, and the data moved on growth.
    With several policies, it names the cheapest and the safest.

    Nothing is simulated; `feitian explain pangu.burst_loss_ratio` explains a number. The exit code
    is 4 when some policies could not place the dataset.
    """
    from feitian_sim.experiments.studies.place import ineffective_axes, own_axes, placed
    from feitian_sim.scenario.source.overrides import split_axes

    overrides, axes = split_axes((*settings, *varied))
    folders = (data,) if data else ()
    axes = axes or own_axes(file, overrides, seed, folders)
    found, failed = placed(file, overrides, axes, seed, folders)
    for warning in ineffective_axes(axes):
        click.echo(f"warning: {warning}", err=True)
    for failure in failed:
        click.echo(f"failed: {failure.label}: {failure.reason}", err=True)
    if as_json:
        policies = [_document(variant) for variant in found]
        failures = [{"policy": failure.label, "reason": failure.reason} for failure in failed]
        print_json({"schema_version": 1, "scenario": str(file), "policies": policies, "failed": failures})
    else:
        _print(found)
    return ExitCode.SOME_FAILED if failed else ExitCode.DONE


def _print(found: list[Placed]) -> None:
    from feitian_sim.experiments.studies.place_text import (
        LEVEL_COLUMNS,
        answer_lines,
        level_tables,
        table_rows,
        warning_lines,
        wrapped,
    )

    click.echo("\n".join(answer_lines(found)) + "\n")
    for rows, labels in level_tables(found):
        for line in wrapped([labels]):
            click.echo(line)
        print_table(LEVEL_COLUMNS, rows, right=(1, 2, 5, 6))
        click.echo()
    columns = ("", *dict.fromkeys(variant.label for variant in found))
    print_table(columns, table_rows(found), right=tuple(range(1, len(columns))))
    for line in wrapped([f"warning: {warning}" for warning in warning_lines(found)]):
        click.echo(line)


def _document(variant: Placed) -> dict[str, Any]:
    from dataclasses import asdict

    return {"policy": variant.label, **asdict(variant.survey), "warnings": list(variant.warnings)}
