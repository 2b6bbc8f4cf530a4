"""``feitian sweep``: runs a scenario with every combination of the swept parameter values."""

from pathlib import Path
from typing import Any

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.study import start
lazy from feitian_sim.experiments.sweep.sweep import Sweep


@click.command("sweep", short_help="Run a scenario at all combinations of the values on its axes.")
@options.combine_options(options.file, options.vary, options.runs, options.dry_run)
@click.option(
    "--fail-fast/--keep-going", default=False, help="Whether a failed run stops the sweep. Default: it does not."
)
@options.study
def sweep_command(file: Path, **given: Any) -> ExitCode:
    """Run FILE at every combination of the values on its axes: those under sweep:, or those given with --set.

    All points use the same random draws. The exit code is 4 when some runs failed, 1 when an expectation did not hold.
    """
    return start(Sweep(), file, given)
