"""``feitian estimate``: predicts CPU time and memory."""

from dataclasses import asdict
from pathlib import Path

import click

from feitian_sim.cli import options
from feitian_sim.cli.output import format_count, format_quantity_lazily, print_json, print_table
from feitian_sim.cli.progress import show_step
lazy from feitian_sim.experiments.estimate.estimate import estimate
lazy from feitian_sim.experiments.studies.axis_checks import check_overlaps
lazy from feitian_sim.experiments.studies.study import count_points, resolve_axes
lazy from feitian_sim.scenario import load


@click.command("estimate", short_help="Estimate run time and memory roughly.")
@click.argument("file", type=click.Path(path_type=Path))
@options.runs
@options.overrides
@options.data
@options.as_json
def estimate_command(
    file: Path, runs: int | None, overrides: tuple[str, ...], data: tuple[Path, ...], as_json: bool
) -> None:
    """Estimate roughly how much CPU time and memory running FILE takes.

    A pilot run simulates the start of the scenario for about ten seconds. The rest is extrapolated from its rate and the
    number of repairs, so the estimate can be far off if the load changes later. A short run is measured as a whole.
    """
    with show_step("simulating a pilot run"):
        loaded = load(file, overrides, runs=runs, data=data)
        found = estimate(loaded)
    if as_json:
        print_json({"schema_version": 1, "scenario": loaded.scenario.name, **asdict(found)})
        return
    axes = resolve_axes(loaded, {}) if loaded.scenario.has_axes else {}
    check_overlaps(loaded.scenario, axes)
    points = count_points(axes)
    all_points = f"{format_count(points * found.runs, 'run')}, {format_quantity_lazily(points * found.cpu_seconds, 's')}"
    print_table(
        ("what", "rough estimate"),
        [
            ("machines", format_quantity_lazily(found.machines)),
            ("chunks", format_quantity_lazily(found.chunks)),
            ("repairs in a run", format_quantity_lazily(found.repairs)),
            ("runs", format_quantity_lazily(found.runs)),
            ("CPU time", format_quantity_lazily(found.cpu_seconds, "s")),
            *([("with all points of its sweep", all_points)] if points > 1 else []),
            ("memory", format_quantity_lazily(found.memory_bytes, "bytes")),
            ("pilot run", f"{100 * found.pilot_ratio:.3g}% of the simulated time"),
        ],
    )
