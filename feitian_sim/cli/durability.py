"""``feitian durability``: compares policies and erasure codes by their risks of loss and their repair traffic."""

from pathlib import Path
from typing import Any

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.study import start
lazy from feitian_sim.experiments.planning.commands.durability import Durability


@click.command("durability", short_help="Compare policies and codes by durability and repair traffic.")
@options.combine_options(options.file, options.vary)
@click.option("--target", type=click.FloatRange(0, 100, min_open=True), metavar="NINES",
              help="Say which variants reach so many nines, the cheapest first.")  # fmt: skip
@click.option("--horizon", metavar="TIME", help="Time that is followed: 10year. Default: the duration, a year at least.")
@click.option("--method", type=click.Choice(["auto", "plain", "counting", "biasing"]),
              help="Method of the answer. Default: the best one that is not rejected.")  # fmt: skip
@options.combine_options(options.runs, options.study)
def durability_command(
    file: Path, target: float | None, horizon: str | None, method: str | None, **given: Any
) -> ExitCode:
    """Simulate years of faults on the dataset of FILE, with the same failures for every variant.

    Survival and the chances of a loss are those of `feitian assess`.
    The nines are estimated by plain simulation, by counting and by failure biasing. A result is rejected if its effective
    sample size is below 100, or if the methods disagree. Confidence intervals are 95 %. The exit code is 1 when no
    variant reaches the target, 2 when no variant has an accepted estimate, and 4 when only some have one.
    Each variant has 3 runs by default; `feitian resume` continues a study that was stopped.
    """
    given["overrides"] += tuple(
        f"durability.{key}={value}" for key, value in (("horizon", horizon), ("method", method)) if value
    )
    return start(Durability(target=target), file, given)
