"""``feitian dayu``: plans and executes the rollouts of a scenario, automatically or step by step."""

import sys
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from itertools import groupby
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import format_quantity_lazily, print_footer, print_json, print_table
from feitian_sim.cli.progress import show_progress
from feitian_sim.cli.untrusted_input import ResultsCommand
from feitian_sim.trust import Trust, use_trust
lazy from feitian_sim.api.execution import draw
lazy from feitian_sim.cli.explore import open_in_browser
lazy from feitian_sim.dayu.plan import PACKAGE, Batch, parse_rack
lazy from feitian_sim.experiments.results.rollout_history import OpenGate, RolloutHistory, format_upgraded_count
lazy from feitian_sim.experiments.results.signals import raise_on_signals
lazy from feitian_sim.experiments.rollouts.rollout import (
    RolloutResult,
    Source,
    apply,
    list_answers,
    load_rollout,
    resume_or_start,
    roll_back,
)
lazy from feitian_sim.kernel.shell import format_command
lazy from feitian_sim.report.build import build_report
lazy from feitian_sim.report.console import server
lazy from feitian_sim.report.formats.terminal import format_screen
lazy from feitian_sim.scenario.rollouts import PlannedRollout, plan_rollouts

if TYPE_CHECKING:
    from feitian_sim.dayu.config import Answer

ANSWERS = ("go", "pause", "rollback", "stop")
_ROW = ("role", "version", "batches", "machines", "from", "to", "gates")
#: What a subcommand lets a scenario do (SECURITY.md). Any other has ``Trust.NONE``.
TRUST = {"plan": Trust.READ, "status": Trust.READ, "apply": Trust.NAMED, "rollback": Trust.NAMED, "serve": Trust.NAMED}


@click.group("dayu", short_help="Plan and execute rollouts of new versions, also step by step.")
@click.pass_context
def dayu_command(ctx: click.Context) -> None:
    """Plan and execute the rollouts that the section `dayu` of a scenario requests.

    `feitian explain dayu` has its keys: releases, the rollout strategy, and operator commands. apply, rollback and serve
    execute the code that the scenario file names; plan and status do not.
    """
    ctx.with_resource(use_trust(TRUST.get(ctx.invoked_subcommand or "", Trust.NONE)))


_of_scenario = options.combine_options(options.overrides, options.data, options.as_json)
_output = options.create_output_option("Folder for the rollout folder, <name>.rollout.")
_of_run = options.combine_options(options.quiet, options.no_figures)


@dayu_command.command("plan", short_help="Show the batches of each rollout, without simulating.")
@click.argument("file", type=click.Path(path_type=Path))
@_of_scenario
def plan_command(file: Path, overrides: tuple[str, ...], data: tuple[Path, ...], as_json: bool) -> None:
    """Show the batches in which each rollout of FILE would be executed, and its minimum duration.

    A rollout that Dayu would reject is shown with its line, as by `feitian lint`.
    """
    loaded = Source(file, overrides, data).load()
    config = loaded.scenario.dayu
    assert config is not None, "there is something to roll out"
    rollouts = plan_rollouts(loaded.scenario, config).rollouts
    for warning in loaded.warnings:
        if warning.key.startswith("dayu"):
            click.echo(f"warning: {warning}", err=True)
    if as_json:
        rows = [_describe_plan(rollout) for rollout in rollouts]
        print_json({"schema_version": 1, "scenario": loaded.scenario.name, "rollouts": rows})
        return
    for rollout in rollouts:
        _print_plan(rollout)
    alarm = " and Shennong has no alarm about them" if loaded.scenario.shennong is not None else ""
    requested = ", and the operator says so" if config.manual_approval else ""
    click.echo(f"A gate opens when the processes before it have run for their time{alarm}{requested}.")
    click.echo(f"Next     {format_command('feitian', 'dayu', 'apply', file)}")


def _print_plan(rollout: PlannedRollout) -> None:
    """Print a rollout plan with one row per role, omitting batches that only deliver packages."""
    processes = [batch for batch in rollout.batches if not batch.role.endswith(PACKAGE)]
    at, minimum = format_quantity_lazily(rollout.at_ns / 1e9, "s"), format_quantity_lazily(rollout.min_ns / 1e9, "s")
    versions = ", ".join(f"{module} {version}" for module, version in rollout.versions.items())
    name = f"command {rollout.order}" if rollout.order >= 0 else "deployment of the platform"
    click.echo(f"{name} at {at}: {versions}; {len(processes)} batches, {minimum} at least")
    rows = []
    for (role, version), found in groupby(processes, key=lambda batch: (batch.role, batch.version)):
        batches = list(found)
        canary = [_format_batches([batch]) for batch in batches if batch.is_canary]
        rest = [batch for batch in batches if not batch.is_canary]
        racks = {parse_rack(name) for batch in batches for name in batch.machines}
        rows.append((role, version, "".join(canary), _format_batches(rest), str(len(racks))))
    print_table(("role", "version", "canary", "then", "racks"), rows)


def _format_batches(batches: Sequence[Batch]) -> str:
    """Summarize batches as text, such as ``6 x up to 4 machines, 30 s each``."""
    if not batches:
        return ""
    maximum = max(batch.count for batch in batches)
    times = f"{len(batches)} x " if len(batches) > 1 else ""
    up_to = "up to " if any(batch.count < maximum for batch in batches) else ""
    soak_ns = batches[0].soak_ns
    lasts = f", {format_quantity_lazily(soak_ns / 1e9, 's')}{' each' if times else ''}" if soak_ns else ""
    return f"{times}{up_to}{maximum} machine{'s' if maximum > 1 else ''}{lasts}"


def _describe_plan(rollout: PlannedRollout) -> dict[str, Any]:
    return {
        "command": rollout.order,
        "at_s": rollout.at_ns / 1e9,
        "min_duration_s": rollout.min_ns / 1e9,
        "versions": dict(rollout.versions),
        "batches": [
            {
                "role": batch.role,
                "version": batch.version,
                "machines": list(batch.machines),
                "count": batch.count,
                "is_canary": batch.is_canary,
                "soak_s": batch.soak_ns / 1e9,
            }
            for batch in rollout.batches
        ],
    }


@dayu_command.command("apply", short_help="Run a scenario with its rollouts, also step by step.")
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--step", is_flag=True, help="Stop at each gate and prompt for a decision.")
@click.option("--answer", "answers", multiple=True, type=click.Choice(ANSWERS),
              help="Answer at the open gate, instead of a terminal. Repeatable: at the gates after it.")  # fmt: skip
@_of_scenario
@_output
@_of_run
def apply_command(
    file: Path, step: bool, answers: tuple[str, ...], overrides: tuple[str, ...], data: tuple[Path, ...], output: Path,
    as_json: bool, quiet: bool, no_figures: bool,
) -> ExitCode:  # fmt: skip
    """Run FILE with its rollouts, and show their batches, gates and outcome beside the summary.

    With --step the run stops at each gate and prompts: continue, pause, roll back, or stop the rollout where it is. The
    rollout can be left at any gate and resumed by the same command. Each answer repeats the run up to its gate, and the
    last run has the same digest as a run given all answers in advance.
    """
    source, render = Source(file, overrides, data, output), None if no_figures else draw
    given = cast("tuple[Answer, ...]", answers)
    found = _simulate_with_progress(quiet, partial(apply, source, given, render, request=step or bool(answers)))
    while found.kept.gate is not None and not as_json and sys.stdin.isatty():
        _print_rollout(found, source)
        answer = click.prompt("Answer (Ctrl-C leaves the gate open)", type=click.Choice(ANSWERS), default="go")
        found = _simulate_with_progress(quiet, partial(apply, source, (cast("Answer", answer),), render, request=True))
    return _print_answer(found, source, as_json)


@dayu_command.command("status", cls=ResultsCommand, short_help="Show the status of a rollout, without simulating.")
@click.argument("file", type=click.Path(path_type=Path), metavar="FILE|DIR")
@_of_scenario
@_output
def status_command(file: Path, overrides: tuple[str, ...], data: tuple[Path, ...], output: Path, as_json: bool) -> None:
    """Show the stored state of FILE's rollout, or of DIR: rollouts, operator answers, the pending gate, and results."""
    source = Source(file, overrides, data, output)
    found = load_rollout(source)
    if as_json:
        print_json(_dump_rollout_result(found))
    else:
        _print_rollout(found, source, names_results=True)


@dayu_command.command("rollback", short_help="Roll back to the versions before a rollout.")
@click.argument("file", type=click.Path(path_type=Path))
@_of_scenario
@_output
@_of_run
def rollback_command(
    file: Path,
    overrides: tuple[str, ...],
    data: tuple[Path, ...],
    output: Path,
    as_json: bool,
    quiet: bool,
    no_figures: bool,
) -> ExitCode:
    """Roll back the rollout of FILE from the approval gate where it is waiting.

    If the run has ended, it continues with a rollout of the previous versions.
    """
    source = Source(file, overrides, data, output)
    found = _simulate_with_progress(quiet, partial(roll_back, source, None if no_figures else draw))
    return _print_answer(found, source, as_json)


@dayu_command.command("serve", short_help="Steer a rollout step by step on a page in the browser.")
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--port", type=click.IntRange(0, 65535), default=8642, show_default=True, help="0 takes any free one.")
@click.option("--no-open", is_flag=True, help="Do not open the page.")
@_of_scenario
@_output
@_of_run
def serve_command(
    file: Path, port: int, no_open: bool, overrides: tuple[str, ...], data: tuple[Path, ...], output: Path, as_json: bool,
    quiet: bool, no_figures: bool,
) -> None:  # fmt: skip
    """Serve a web page with buttons to decide the pending approval gate of FILE's rollout, until Ctrl-C.

    Only this computer can reach the page, and it requires the token that is printed here. The answers are stored in the
    rollout folder, as those of `feitian dayu apply --step` are: the two can be mixed.
    """
    source, render, token = Source(file, overrides, data, output), None if no_figures else draw, server.generate_token()
    # The port first: the run to the first gate may take long.
    with server.listen_on_loopback(port) as opened:
        found = _simulate_with_progress(quiet, partial(resume_or_start, source, render))
        running = server.create_wsgi_server(opened, server.create_application(source, render, token))
        address = f"http://{server.HOST}:{running.port}/"
        if as_json:
            print_json(_dump_rollout_result(found) | {"address": address, "token": token})
        else:
            click.echo(f"Page     {address}\nToken    {token}\nFolder   {found.folder}")
            click.echo("Ctrl-C ends the server; the answers are kept.")
        if not no_open:
            open_in_browser(address)
        with raise_on_signals():
            running.serve_forever()


def _simulate_with_progress(quiet: bool, work: Callable[[Any], RolloutResult]) -> RolloutResult:
    with raise_on_signals(), show_progress(quiet) as listener:
        return work(listener)


def _print_answer(found: RolloutResult, source: Source, as_json: bool) -> ExitCode:
    """Print a rollout; if no approval gate is pending, also report the run's summary and expectations."""
    done = found.experiment if found.kept.gate is None else None
    for warning in done.warnings if done is not None and as_json else ():
        click.echo(f"warning: {warning}", err=True)
    if found.unused:
        click.echo(f"warning: the last {found.unused} answers were not needed: no other gate was open", err=True)
    if as_json:
        print_json((done.as_json() if done is not None else {}) | _dump_rollout_result(found))
    else:
        _print_rollout(found, source)
        if done is not None:
            _print_run(done.directory)
    return ExitCode.DONE if done is None or done.outcome == "met" else ExitCode.FAILED


def _print_run(directory: Path) -> None:
    """Print the report of the run."""
    report = build_report(directory)
    click.echo(f"\n{format_screen(report)}")
    print_footer(report, directory)


def _dump_rollout_result(found: RolloutResult) -> dict[str, Any]:
    """JSON document of a rollout folder."""
    return found.kept.model_dump(mode="json", exclude={"scenario", "answers_between_gates"}) | {
        "answers": found.kept.all_answers,
        "scenario": found.kept.scenario["name"],
        "folder": str(found.folder),
    }


def _print_rollout(found: RolloutResult, source: Source, *, names_results: bool = False) -> None:
    """Print the stored rollouts and any pending approval gate."""
    kept = found.kept
    rows: list[tuple[str, ...]] = []
    for rollout in kept.rollouts:
        click.echo(_describe_outcome(rollout))
        rows += _tabulate_history(rollout)
    if rows:
        print_table(_ROW, rows)
    if kept.all_answers:
        click.echo(f"Answers  {', '.join(kept.all_answers)}")
    if kept.gate is not None:
        _print_gate(kept.gate)
    if names_results:
        click.echo(f"Results  {found.describe_results()}")
    if kept.gate is not None or kept.is_paused:
        command = "feitian dayu apply FILE" if source.file.is_dir() else source.format_command("apply")
        others = [answer for answer, rejection in list_answers(kept).items() if answer != "go" and not rejection]
        click.echo(f"Next     {command} --answer go  (or {', '.join(others)})")


def _describe_outcome(rollout: RolloutHistory) -> str:
    outcome = rollout.outcome
    if rollout.ended_s is not None:
        outcome += f" after {format_quantity_lazily(rollout.ended_s - rollout.started_s, 's')}"
    elif rollout.paused_s is not None:
        outcome += f" since {format_quantity_lazily(rollout.paused_s, 's')}"
    reason = f": {rollout.reason}" if rollout.reason else ""
    return f"{rollout.what}, started at {format_quantity_lazily(rollout.started_s, 's')}: {outcome}{reason}"


def _tabulate_history(rollout: RolloutHistory) -> Iterable[tuple[str, ...]]:
    """Yield a rollout's table rows, merging consecutive batches with the same role and outcome.

    Successful package deliveries are omitted.
    """
    shown = [batch for batch in rollout.batches if batch.verdict or not batch.role.endswith(PACKAGE)]
    for (role, version, verdict, found), same in groupby(
        shown, key=lambda batch: (batch.role, batch.version, batch.verdict, batch.found)
    ):
        batches = list(same)
        machines = [name for batch in batches for name in batch.machines]
        last = batches[-1].gate_s or batches[-1].installed_s
        yield (
            role,
            version,
            str(len(batches)),
            machines[0] if len(machines) == batches[0].installed == 1 else format_upgraded_count(batches),
            format_quantity_lazily(batches[0].ordered_s, "s"),
            "-" if last is None else format_quantity_lazily(last, "s"),
            f"{verdict}: {found}" if found else verdict,
        )


def _print_gate(gate: OpenGate) -> None:
    batch = gate.batch
    machines = ", ".join(batch.machines)
    click.echo(f"Gate     {format_quantity_lazily(gate.at_s, 's')}: {batch.role} {batch.version} runs on {machines}")
    click.echo(f"Found    {gate.found or 'no alarm, and every process serves'}")
    if gate.offline:
        click.echo(f"Offline  {', '.join(gate.offline)}")
