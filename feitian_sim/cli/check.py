"""``feitian check``: runs a scenario under random faults with many seeds, and shrinks failures to a scenario."""

from pathlib import Path
from typing import Any

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import format_count, print_json, print_table
from feitian_sim.cli.progress import open_progress_listener, show_step
lazy from feitian_sim.checking.invariant import LINEARIZABILITY
lazy from feitian_sim.experiments.check.checked import SHRUNK, Checked, conclude, prepare
lazy from feitian_sim.experiments.check.coverage import GROUPS, Coverage
lazy from feitian_sim.experiments.check.seed_search import (
    ENOUGH_SEEDS,
    SearchProgress,
    SearchResult,
    search_seeds,
    suggest_remedies,
)
lazy from feitian_sim.experiments.check.timeouts import checks_recovery
lazy from feitian_sim.experiments.check.trial import TrialGenerator
lazy from feitian_sim.experiments.results.signals import raise_on_signals
lazy from feitian_sim.experiments.shipped_scenarios import find_shipped_scenario
lazy from feitian_sim.experiments.studies.axis_checks import warn_of_unused_axes
lazy from feitian_sim.kernel.shell import format_command
lazy from feitian_sim.scenario import load
lazy from feitian_sim.scenario.invariants import list_invariants
lazy from feitian_sim.scenario.lint.batched_limits import choose_jobs

#: The shipped scenario that is checked if no file is given.
_DEFAULT = "check/platform"
#: Replaces the growth of the behaviours, which says nothing about a user's protocol.
_PLATFORM_ONLY = "of the platform, not of your servers; more seeds can still find bugs in these"


@click.command("check", short_help="Search for failures under random faults, with many seeds.")
@click.argument("files", nargs=-1, type=click.Path(path_type=Path), metavar="[FILE]...")
@click.option(
    "--seeds",
    "-n",
    type=click.IntRange(min=1),
    help="Number of seeds. Default: check.seeds (100), unless --budget is given.",
)
@click.option(
    "--budget",
    type=click.IntRange(min=1),
    metavar="EVENTS",
    help="Start no further seed after this many simulated events. "
    "The last seed runs in full, so the total is usually higher.",
)
@click.option("--seed", "first", type=click.IntRange(min=0), default=0, show_default=True, help="The first seed.")
@options.jobs
@click.option(
    "--profile",
    metavar="NAME",
    help="Kind of faults: swarm, crash-heavy, network, disks, gray, clocks, operator, leader-conflicts, "
    "amnesia, races, none.",
)
@options.overrides
@options.data
@click.option("--coverage", is_flag=True, help="Count the faults, messages, errors and invariants that were exercised.")
@click.option("--no-shrink", is_flag=True, help="Only name the failing seeds, do not shrink them.")
@click.option("--keep-going", is_flag=True, help="Run all seeds. Default: stop after 3 failing ones.")
@click.option(
    "--double", type=click.IntRange(min=0), default=2, show_default=True, help="Seeds to repeat, to check determinism."
)
@options.create_output_option("Folder for the scenarios of failures.", "results/check")
@click.option("--all", "everything", is_flag=True, help="Also print the last events before each shrunk failure.")
@options.as_json
@options.quiet
def check_command(
    files: tuple[Path, ...],
    seeds: int | None,
    budget: int | None,
    first: int,
    jobs: int | None,
    profile: str | None,
    overrides: tuple[str, ...],
    data: tuple[Path, ...],
    coverage: bool,
    no_shrink: bool,
    keep_going: bool,
    double: int,
    output: Path,
    everything: bool,
    as_json: bool,
    quiet: bool,
) -> ExitCode:
    """Run each FILE under random faults and report the invariants that did not hold; the exit code is then 1.

    A failed `assert` in your own code counts as a violated invariant. Each failure is shrunk, and reported with its
    remaining faults and the commands that replay it and show its last messages.

    A folder stands for all scenarios in it. The coverage is that of all of them together. Without a FILE, the
    example check/platform is checked. `feitian explain ID` explains an invariant.
    """
    # Validate everything up front, not hours into a search, at a bad file or when a failure is to be written.
    files = files or (find_shipped_scenario(_DEFAULT).path,)
    with show_step("loading the scenarios", quiet):
        generators = [TrialGenerator(load(file, overrides, data=data), profile) for file in _list_scenario_files(files)]
    for generator in generators:
        for warning in (*generator.loaded.warnings, *warn_of_unused_axes(generator.loaded.scenario, "check", {})):
            click.echo(f"warning: {warning}", err=True)
    folder = None if no_shrink else output
    with raise_on_signals(), show_step("preparing the check", quiet):
        prepare(generators, folder)
    results: list[Checked] = []
    for generator in generators:
        if len(generators) > 1 and not as_json:
            click.echo(f"\n{generator.loaded.path}" if results else generator.loaded.path)
        with raise_on_signals():
            with open_progress_listener(quiet, _describe, "checking the first seeds") as reported:
                try:
                    found = search_seeds(
                        generator,
                        first,
                        seeds,
                        jobs or choose_jobs([generator.loaded.scenario]),
                        reported,
                        None if keep_going else SHRUNK,
                        coverage=coverage,
                        budget=budget,
                    )
                except KeyboardInterrupt as error:
                    partial: SearchResult | None = getattr(error, "found", None)
                    for finding in partial.failed if partial is not None else ():
                        click.echo(f"seed {finding.seed} violates {finding.label}: {finding.text}")
                    raise
            with show_step("shrinking failures" if found.failed else "repeating seeds", quiet):
                results.append(conclude(generator, found, double, folder, lambda text: click.echo(text, err=True)))
        if not as_json:
            _print(results[-1], first, overrides, everything)
    _finish(results, coverage, as_json)
    return ExitCode.FAILED if any(checked.failed for checked in results) else ExitCode.DONE


def _list_scenario_files(paths: tuple[Path, ...]) -> list[Path]:
    """Expand folders to their scenario files. Raises click.BadParameter for a folder without scenarios."""
    files: list[Path] = []
    for path in paths:
        inside = sorted(filter(Path.is_file, path.glob("*.yaml"))) if path.is_dir() else [path]
        if not inside:
            raise click.BadParameter(f"the folder {path} has no file *.yaml; name a scenario, or a folder of scenarios")
        files += inside
    return files


def _finish(results: list[Checked], with_coverage: bool, as_json: bool) -> None:
    """Print the combined results and coverage of all checked scenarios."""
    coverage = Coverage()
    for checked in results:
        coverage.join(checked.found.coverage)
    if as_json:
        documents = [checked.dump() for checked in results]
        whole = documents[0] if len(documents) == 1 else {"schema_version": 1, "checks": documents}
        print_json(whole | _dump_coverage(coverage) if with_coverage else whole)
        return
    if with_coverage:
        _print_coverage(coverage)
    if len(results) > 1:
        failed = ", ".join(str(checked.generator.loaded.path) for checked in results if checked.failed)
        seeds_text = format_count(sum(checked.found.seeds for checked in results), "seed")
        click.echo(f"\n{format_count(len(results), 'check')}, {seeds_text}; failed: {failed or 'none'}")


def _print_coverage(coverage: Coverage) -> None:
    for group in GROUPS:
        items = [(group, name) for name in coverage.list_names(group)]
        rows = [(item[1], f"{coverage.times[item]:,}", f"{coverage.seeds[item]:,}") for item in items]
        click.echo("")
        print_table((group, "times", "in seeds"), rows, right=(1, 2))
    click.echo("")
    for group in GROUPS:
        count, never = len(coverage.list_names(group)), coverage.list_unexercised(group)
        click.echo(f"{group}: {count - len(never)} of {count} exercised{'; never: ' if never else ''}{', '.join(never)}")


def _dump_coverage(coverage: Coverage) -> dict[str, Any]:
    counts = {
        group: {
            name: {"times": coverage.times[group, name], "seeds": coverage.seeds[group, name]}
            for name in coverage.list_names(group)
        }
        for group in GROUPS
    }
    return {"coverage": counts, "never_exercised": {group: coverage.list_unexercised(group) for group in GROUPS}}


def _print(checked: Checked, first: int, overrides: tuple[str, ...], everything: bool) -> None:
    generator, found, kept, leaks = checked.generator, checked.found, checked.kept, checked.leaks
    path = generator.loaded.path
    for saved in kept:
        click.echo(f"\n{saved.format_report(everything=everything)}")
    rest = [finding for finding in found.failed if all(finding.seed != saved.finding.seed for saved in kept)]
    command = ["feitian", "check", path, *(word for override in overrides for word in ("--set", override))]
    for finding in rest:
        click.echo(f"seed {finding.seed} violates {finding.label} at {finding.time_ns / 1e9:.3f} s: {finding.text}")
        replay = format_command(*command, "--profile", generator.profile, "--seed", finding.seed, "--seeds", 1)
        click.echo(f"  replay it: {replay}")
    if found.failed:
        failed = [finding.invariant for finding in found.failed]
        if slow := [
            invariant.id for invariant in list_invariants() if invariant.when == "liveness" and invariant.id in failed
        ]:
            click.echo(f"note: if {', '.join(slow)} held with a longer check.converge, recovery was slow and not stalled")
    if generator.note:
        click.echo(f"note: {generator.note}")
    for leak in leaks:
        click.echo(f"not repeatable: {leak}")
    # A violation ends its run, so many invariants go unevaluated for that reason alone.
    is_cut_short = len(found.failed) * 2 > found.seeds
    for name, (claim, remedy) in ({} if is_cut_short else suggest_remedies(generator, found)).items():
        click.echo(f"{'always excused' if found.list_excuses(name) else 'never evaluated'}: {name}: {claim}")
        click.echo(f"  to have it evaluated: {'' if checked.unevaluated else 'run more seeds, or '}{remedy}")
    for name, uses in sorted(found.excused.items()):
        click.echo(f"excused: {name}: {uses:,} in {found.excused_seeds[name]} of {format_count(found.seeds, 'seed')}")
    if unreached := found.unreached:
        click.echo(f"never reached (situations that no seed met): {'; '.join(unreached)}")
    rows = [
        ("seeds run", str(found.seeds), f"from {first}, profile {generator.profile}"),
        ("seeds that failed", str(len(found.failed)), ""),
        ("checks", f"{sum(found.evaluated.values()):,}", f"by {format_count(len(found.evaluated), 'invariant')}"),
    ]
    if generator.loaded.policies:
        rows.append(("your assertions", "active", "in every seed; not counted among the checks"))
    for name, count in found.evaluated.items():
        if name.startswith(LINEARIZABILITY):
            rows.append((name, f"{count:,}", "successful operations, judged by your model"))
    speed = f"{found.seeds / max(found.cpu_s, 1e-9):.1f} seeds per CPU second of simulation"
    rows.append(("events", f"{found.events:,}", speed))
    growth = _PLATFORM_ONLY if generator.targets.plugin_roles else _describe_growth(found)
    rows.append(("behaviours", f"{len(found.behaviours):,}", growth))
    if unevaluated := checked.unevaluated:
        label = "never evaluated" + (" or always excused" if any(map(found.list_excuses, unevaluated)) else "")
        rows.append((label, str(len(unevaluated)), f"fails a check of {format_count(ENOUGH_SEEDS, 'seed')} or more"))
    click.echo("")
    scope = "" if checks_recovery(generator.loaded.scenario, generator.check) else "safety only"
    print_table((generator.loaded.scenario.name, "FAILED" if checked.failed else "passed", scope), rows)
    for warning in generator.warnings:
        click.echo(f"warning: {warning}", err=True)


def _describe_growth(found: SearchResult) -> str:
    """Describe how the number of distinct behaviours grew with the seeds."""
    marks = sorted({1, found.seeds // 4, found.seeds // 2} - {0, found.seeds})
    steps = ", ".join(f"{found.count_behaviours_after(seeds):,} after {seeds}" for seeds in marks)
    return f"{steps} of the seeds" if steps else ""


def _describe(reported: SearchProgress) -> tuple[float, str]:
    of = f" of {reported.seeds}" if reported.seeds else ""
    failed = f", {reported.failed} failed" if reported.failed else ""
    return reported.share, f"checking: {reported.done}{of} seeds finished{failed}"
