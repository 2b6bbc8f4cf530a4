"""``feitian export``: writes results in formats of other tools."""

from dataclasses import asdict
from pathlib import Path

import click

from feitian_sim.cli import options
from feitian_sim.cli.explore import run_and_span
from feitian_sim.cli.output import format_count
from feitian_sim.cli.untrusted_input import ResultsCommand, print_message
lazy from feitian_sim.cli.output import print_json, shorten_path
lazy from feitian_sim.cli.progress import show_progress, show_step
lazy from feitian_sim.experiments.replay.call_recording import CallRecording
lazy from feitian_sim.experiments.replay.repetition import repeat_run
lazy from feitian_sim.experiments.results.signals import raise_on_signals
lazy from feitian_sim.experiments.results.store import locate, wrap_os_errors
lazy from feitian_sim.report.data.stored_run import StoredRun
lazy from feitian_sim.report.formats.perfetto import check_installed, write_trace
lazy from feitian_sim.report.formats.sequence import Selection, draw_sequence
lazy from feitian_sim.report.formats.wfformat import write_job


@click.group("export", short_help="Write results in formats of other tools.")
def export_command() -> None:
    """Write results in formats of other tools."""


@export_command.command("wfformat", cls=ResultsCommand, short_help="Write a job as WfFormat 1.5 (WfCommons).")
@click.argument("directory", type=click.Path(path_type=Path), metavar="DIR")
@click.option("--job", help="Name of a job of run 0. Default: the one with the most failures and backups.")
@click.option(
    "-o",
    "--output",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Default: a file in DIR.",
)
def wfformat_command(directory: Path, job: str | None, output: Path | None) -> None:
    """Write a job from the results folder DIR as a WfFormat document."""
    folder = locate(directory)
    with wrap_os_errors(folder):
        path = write_job(folder, job, output)
    click.echo(shorten_path(path))


@export_command.command("sequence", cls=ResultsCommand, short_help="Print messages as a Mermaid sequence diagram.")
@click.argument("directory", type=click.Path(path_type=Path), metavar="DIR")
@click.option("--run", type=click.IntRange(0), default=0, show_default=True, help="Which run, counted over all variants.")
@click.option(
    "--from",
    "from_s",
    callback=options.parse_seconds,
    metavar="TIME",
    help="Start of the time window: 40s. Default: the first fault, or else the start of the run.",
)
@click.option(
    "--to",
    "to_s",
    callback=options.parse_seconds,
    metavar="TIME",
    help="End of the time window. Default: one second after its start.",
)
@click.option(
    "--role",
    "roles",
    multiple=True,
    metavar="ROLE",
    help="Only processes of this role: nuwa.server, pangu (all its roles) or client. Can be repeated.",
)
@click.option(
    "--machine",
    "machines",
    multiple=True,
    metavar="NAME",
    help="Only processes on this machine or in this rack. Can be repeated.",
)
@options.quiet
@options.create_trust_option()
def sequence_command(
    directory: Path,
    run: int,
    from_s: float | None,
    to_s: float | None,
    roles: tuple[str, ...],
    machines: tuple[str, ...],
    quiet: bool,
) -> None:
    """Print the messages of a run from the results folder DIR as a Mermaid sequence diagram.

    The diagram has all calls, replies and one-way messages between the chosen processes, up to 200. A cross marks a
    message that never arrived. Notes show faults and new leaders. Results store no messages, so the run is repeated.
    """
    selection = Selection(from_s=from_s, to_s=to_s, roles=roles, machines=machines)
    with raise_on_signals(), show_progress(quiet) as listener:
        diagram = draw_sequence(directory, run, selection, listener)
    click.echo(diagram.text)
    for omission in diagram.omissions:
        print_message(f"note: {omission}")


@export_command.command("perfetto", cls=ResultsCommand, short_help="Write a run as a trace for Perfetto.")
@click.argument("directory", type=click.Path(path_type=Path), metavar="DIR")
@run_and_span("what happened")
@click.option("--calls", "maximum", type=click.IntRange(0), default=500_000, show_default=True, metavar="N",
              help="Maximum calls. With 0 the run is not repeated, and the trace has no processes.")  # fmt: skip
@click.option("-o", "--output", type=click.Path(path_type=Path, dir_okay=False), help="Default: trace.pftrace in DIR.")
@options.as_json
@options.quiet
@options.create_trust_option()
def perfetto_command(
    directory: Path, run: int, from_s: float, to_s: float, maximum: int, output: Path | None, as_json: bool, quiet: bool
) -> None:
    """Write a run from the results folder DIR as a trace that ui.perfetto.dev opens.

    Machines and their processes are tracks, RPCs are flows from caller to server, and the plots are counters. Faults,
    requests and facts are included. Results store no RPCs, so the run is repeated, which is a little slower than before.
    """
    check_installed()
    stored, recording = StoredRun(directory, run), CallRecording(from_s, to_s, maximum)
    stored.check_span(from_s, to_s)
    with raise_on_signals():
        if maximum:
            with show_progress(quiet) as listener:
                repeat_run(stored.results, stored.finished_run, recording.subscribe, listener)
        with show_step("writing the trace", quiet):
            done = write_trace(stored, recording, output, from_s, to_s)
    if recording.left_out:
        click.echo(
            f"warning: the {recording.left_out:,} calls from {recording.full_at_s:.3f} s on are left out: choose a time "
            "with --from and --to, or allow more with --calls",
            err=True,
        )
    if as_json:
        print_json({"schema_version": 1, **asdict(done), "path": str(done.path), "calls_left_out": recording.left_out})
        return
    slices = ", ".join(f"{category} {count:,}" for category, count in sorted(done.slices.items())) or "none"
    click.echo(
        f"{format_count(done.machines, 'machine')}, {format_count(done.flows, 'flow')}, {done.counter_values:,} values "
        f"of counters; slices: {slices}",
        err=True,
    )
    click.echo(shorten_path(done.path))
