"""``feitian diff``: finds the first event that differs between two runs."""

from pathlib import Path

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import check_single_json_folder, print_json
from feitian_sim.cli.progress import show_progress
from feitian_sim.cli.untrusted_input import ResultsCommand
lazy from feitian_sim.experiments.replay.diff import Diff, diff
lazy from feitian_sim.experiments.replay.divergence import format_divergence, format_fact
lazy from feitian_sim.experiments.results.signals import raise_on_signals


@click.command("diff", cls=ResultsCommand, short_help="Find the first event that differs between two runs.")
@click.argument("directories", nargs=-1, required=True, type=click.Path(path_type=Path), metavar="A B")
@options.as_json
@options.quiet
@options.create_trust_option()
def diff_command(directories: tuple[Path, ...], as_json: bool, quiet: bool) -> ExitCode:
    """Find the first event, and the first canonical fact, that differ between the results folders A and B.

    Both must be made with `feitian run --event-lines`, or with `--events`: then the differing part is run again with the
    present code, which must be the code of both. The exit code is 0 when they are equal, 1 when not. Of more than two
    folders, such as `before/NAME-* after/NAME-*`, those with the same name are compared.
    """
    pairs = _pair_directories(directories)
    check_single_json_folder(pairs, as_json)
    return max(_print_difference(first, second, as_json, quiet) for first, second in pairs)


def _pair_directories(directories: tuple[Path, ...]) -> list[tuple[Path, Path]]:
    if len(directories) == 2:
        return [(directories[0], directories[1])]
    named: dict[str, list[Path]] = {}
    for directory in directories:
        named.setdefault(directory.name, []).append(directory)
    pairs = [(found[0], found[1]) for found in named.values() if len(found) == 2]
    if 2 * len(pairs) != len(directories):
        alone = next((str(found[0]) for found in named.values() if len(found) != 2), "")
        raise click.UsageError(f"name two folders A and B, or pairs with the same name: {alone} has no second folder")
    return pairs


def _print_difference(first: Path, second: Path, as_json: bool, quiet: bool) -> ExitCode:
    with raise_on_signals(), show_progress(quiet) as listener:
        found = diff(first, second, listener)
    if as_json:
        print_json(found.dump())
    else:
        _print(found)
    return ExitCode.DONE if found.equal else ExitCode.FAILED


def _print(found: Diff) -> None:
    click.echo(f"A  {found.directories[0]}\nB  {found.directories[1]}")
    for remark in found.remarks:
        click.echo(f"note: {remark}")
    if found.equal:
        click.echo(f"the same, event by event, in {found.runs} run{'s' if found.runs > 1 else ''}")
        return
    click.echo(f"run {found.run} differs")
    if found.divergence is not None:
        for line in format_divergence(found.divergence):
            click.echo(line)
    if found.fact is None:
        click.echo("no canonical fact differs: only the events or their order do")
    else:
        click.echo(f"first fact in A    {format_fact(found.fact.first)}")
        click.echo(f"first fact in B    {format_fact(found.fact.second)}")
