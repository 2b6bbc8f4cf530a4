"""``feitian doctor``: checks the environment."""

from dataclasses import asdict
from pathlib import Path

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json, print_table
lazy from feitian_sim.experiments.doctor import examine
lazy from feitian_sim.experiments.precompile.precompile import compile_loops, is_precompiled
lazy from feitian_sim.experiments.results.signals import raise_on_signals
lazy from feitian_sim.kernel.jit.compiled import find_cache_folder
lazy from feitian_sim.scenario.load import list_data_dirs


@click.command("doctor", short_help="Check the environment: versions, folders, disk space.")
@click.option("-o", "--output", type=click.Path(path_type=Path), default=Path("results"), help="Results folder.")
@click.option(
    "--compile", "compiles", is_flag=True,
    help="In place of the checks, compile all loops now, so that no run has to. Takes about a minute, once.",
)  # fmt: skip
@options.data
@options.as_json
def doctor_command(output: Path, compiles: bool, data: tuple[Path, ...], as_json: bool) -> ExitCode:
    """Check versions, folders, disk space, numba's cache, published traces and fonts."""
    if compiles:
        options.reject_unused("with --compile", "output", "data", "as_json")
        _compile_loops()
        return ExitCode.DONE
    checks = examine(output, list_data_dirs(data))
    healthy = all(check.ok or not check.required for check in checks)
    if as_json:
        print_json({"schema_version": 1, "ok": healthy, "checks": [asdict(check) for check in checks]})
    else:
        rows = [
            ("ok" if check.ok else ("MISSING" if check.required else "note"), check.name, check.found) for check in checks
        ]
        print_table(("", "what", "found"), rows)
        for check in checks:
            if not check.ok:
                click.echo(f"{check.name}: {check.remedy}", err=True)
    return ExitCode.DONE if healthy else ExitCode.REJECTED


def _compile_loops() -> None:
    if not is_precompiled():
        with raise_on_signals():
            compile_loops(lambda step: click.echo(f"compiling loops, {step}", err=True))
    click.echo(f"All loops are compiled, in {find_cache_folder()}")
