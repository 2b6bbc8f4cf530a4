"""``feitian why``: prints the causal chain of an event in a finished run."""

from pathlib import Path

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import format_quantity_lazily, print_json, print_table
from feitian_sim.cli.progress import show_progress
from feitian_sim.cli.untrusted_input import ResultsCommand
lazy from feitian_sim.experiments.replay.why import Why, list_examples, why
lazy from feitian_sim.experiments.results.signals import raise_on_signals


@click.command("why", cls=ResultsCommand, short_help="Find out why something happened: its causes, back to the fault.")
@click.argument("directory", type=click.Path(path_type=Path), metavar="DIR")
@click.option("--request", metavar="[LOAD:]ROW", help="A request of a load: why it failed, was slow or was repeated.")
@click.option("--job", metavar="NAME", help="A job of Fuxi: what held its end up.")
@click.option("--chunk", metavar="NUMBER", help="A chunk of Pangu: why it was lost, degraded or repaired.")
@click.option("--fact", metavar="KIND:ROW", help="Any fact, such as pangu.server_dead:0.")
@click.option("--run", type=click.IntRange(0), default=0, show_default=True, help="Which run, counted over all variants.")
@click.option("--all", "unfolded", is_flag=True, help="Print every step.")
@options.as_json
@options.quiet
@options.create_trust_option()
def why_command(
    directory: Path, request: str | None, job: str | None, chunk: str | None, fact: str | None, run: int,
    unfolded: bool, as_json: bool, quiet: bool,
) -> ExitCode:  # fmt: skip
    """Repeat a run of the results folder DIR with its causes recorded, and print the causal chain of one event.

    The newest step comes first, the root last: a fault with its line in the scenario file, the arrival of a request, or
    the start. Without an option it prints example queries. A ROW is the number of a row in the table of a kind of facts,
    DIR/runs/base/run=0000/facts/KIND.parquet, counted from 0: in Python the index of feitian_sim.load(DIR).table(KIND).
    """
    given = [
        (what, name) for what, name in (("request", request), ("job", job), ("chunk", chunk), ("fact", fact)) if name
    ]
    if not given:
        return _print_examples(directory, run, as_json)
    if len(given) > 1:
        raise click.UsageError(f"name one thing, not {' and '.join(f'--{what}' for what, _ in given)}")
    with raise_on_signals(), show_progress(quiet) as listener:
        found = why(directory, *given[0], run, listener)  # type: ignore[arg-type]
    if as_json:
        print_json(found.dump(unfolded=unfolded))
    else:
        _print(found, unfolded)
    return ExitCode.DONE


def _print(found: Why, unfolded: bool) -> None:
    click.echo(f"{found.title}\n")
    lines = found.format_lines(unfolded=unfolded)
    rows = [
        (
            f"{line.time_s:,.6f}" if unfolded else f"{line.time_s:,.3f}",
            format_quantity_lazily(line.took_s, "s"),
            "; ".join(line.texts),
        )
        for line in lines
    ]
    print_table(("at s", "took", "what, newest first"), rows, right=(0, 1))
    click.echo(f"\nRoot  {found.root}")


def _print_examples(directory: Path, run: int, as_json: bool) -> ExitCode:
    found = list_examples(directory, run)
    if as_json:
        print_json({"schema_version": 1, "examples": [{"option": option, "what": what} for option, what in found]})
    else:
        print_table(("option", "to learn about"), found, commands=[0])
    return ExitCode.DONE
