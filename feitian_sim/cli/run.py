"""``feitian run``: runs a scenario and writes its results."""

from pathlib import Path
from typing import Any

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.study import start
lazy from feitian_sim.experiments.studies.run import Run
lazy from feitian_sim.scenario import load


@click.command("run", short_help="Run a scenario and write its results.")
@options.combine_options(options.file, options.runs, options.study)
@click.option("--events", is_flag=True, help="Also store checkpoints of the events, for feitian diff.")
@click.option("--event-lines", is_flag=True, help="Also store every event, for feitian diff after a change of code.")
@click.option("--keep-going", is_flag=True, help="Skip rows of traces that cannot be read, and count them.")
@click.option("--baseline", is_flag=True, help="Also run without the faults, and show both in the figures.")
def run_command(file: Path, events: bool, event_lines: bool, keep_going: bool, baseline: bool, **given: Any) -> ExitCode:
    """Run the scenario FILE and write results/<name>-<hash>: tables, summary, figures, report.html, console.html.

    Repeating the command simulates only the runs that are missing. With another seed, other settings or changed input
    files the results go to another folder, such as results/<name>-seed2-runs5-<hash>. The exit code is 1 when an
    expectation did not hold, or when an invariant or an `assert` in your own code was violated. A violation stops the
    run; the results up to it are stored.

    Python code that FILE names (file.py:Class) is executed with your permissions, and its files are printed.
    """
    dropping = _list_keep_going_overrides(file, given["overrides"], given["data"]) if keep_going else ()
    given["overrides"] += (*dropping, *["baseline=true"] * baseline)
    return start(Run(events="lines" if event_lines else "checkpoints" if events else ""), file, given)


def _list_keep_going_overrides(file: Path, overrides: tuple[str, ...], data: tuple[Path, ...]) -> list[str]:
    """Return the overrides for ``--keep-going``, which make job and failure traces skip unparsable rows."""
    scenario = load(file, overrides=overrides, data=data).scenario
    loads = [f"load[{at}]" for at, workload in enumerate(scenario.load) if hasattr(workload, "on_bad_row")]
    faults = [
        f"faults[{at}].trace" for at, fault in enumerate(scenario.faults) if getattr(fault, "trace", None) is not None
    ]
    return [f"{key}.on_bad_row=drop" for key in (*loads, *faults)]
