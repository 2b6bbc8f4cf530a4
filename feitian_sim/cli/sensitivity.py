"""``feitian sensitivity``: finds the settings on which a result rests."""

from pathlib import Path
from typing import Any

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.study import start
lazy from feitian_sim.experiments.sensitivity.study import Sensitivity


@click.command("sensitivity", short_help="Find the settings and defaults that move a result most.")
@options.combine_options(options.file, options.vary)
@click.option("--metric", metavar="METRIC", help="The result. Default: from show, expect or the headline metrics.")
@click.option("--key", "keys", multiple=True, metavar="KEY", help="Try this numeric setting first. Repeatable.")
@click.option("--max-runs", type=click.IntRange(1), default=40, show_default=True, help="Most runs of each variant.")
@click.option("--runs", type=click.IntRange(2), help="Runs that distinguish an effect from chance. Default: 3.")
@options.study
def sensitivity_command(file: Path, metric: str | None, keys: tuple[str, ...], max_runs: int, **given: Any) -> ExitCode:
    """Halve and double the numeric settings that a run of FILE uses, and find those that move one metric most.

    It prints each with its value, whether you stated it, its source (measured, fitted or assumed) and its effect, and
    draws a tornado plot. With variants it also says whether their ranking survives. Settings of known direction are
    screened in groups; what was not screened is listed.
    """
    return start(Sensitivity(metric=metric, keys=keys, max_runs=max_runs), file, given)
