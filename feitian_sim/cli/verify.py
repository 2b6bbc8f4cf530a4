"""``feitian verify``: repeats the runs of a results folder and compares their digests."""

from pathlib import Path

import click

from feitian_sim.cli import options
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import check_single_json_folder, print_json, print_table
from feitian_sim.cli.progress import show_progress
from feitian_sim.cli.untrusted_input import ResultsCommand, print_message
lazy from feitian_sim.experiments.replay.verify import Verification, verify
lazy from feitian_sim.experiments.results.signals import raise_on_signals

_VERDICTS = {
    "verified": "verified",
    "changed": "NOT the same",
    "other_results": "NOT verified: its files have their recorded hashes, but this version gives other results",
    "not_repeatable": "NOT verified: its files have their recorded hashes, but this version cannot repeat the study",
}
#: The folders that are named in place of their files.
_FOLDED = ("figures/", "original/")
_MAX_NAMES = 5


@click.command("verify", cls=ResultsCommand, short_help="Run a result again and compare the digests.")
@options.directories
@options.as_json
@options.quiet
@options.create_trust_option()
def verify_command(directories: tuple[Path, ...], as_json: bool, quiet: bool) -> ExitCode:
    """Repeat the study of each results folder DIR, and compare digests, facts and summaries; exit code 1 if they differ.

    Figures and HTML pages are not compared: `feitian report DIR` writes them again from the verified results.

    If the scenario in DIR names Python code, or files outside DIR and the data folders, these are listed and nothing is
    run without --trust.
    """
    check_single_json_folder(directories, as_json)
    return max(_verify_and_print(directory, as_json, quiet) for directory in directories)


def _verify_and_print(directory: Path, as_json: bool, quiet: bool) -> ExitCode:
    with raise_on_signals(), show_progress(quiet) as listener:
        verification = verify(directory, listener)
    if as_json:
        rows = [
            {"run": run.run, "stored": run.stored, "repeated": run.repeated, "same": run.same}
            for run in verification.runs
        ]
        print_json(
            {
                "schema_version": 1,
                "scenario": verification.name,
                "directory": str(verification.directory),
                "ok": verification.ok,
                "outcome": verification.outcome,
                "status": verification.status,
                "runs": rows,
                "changed_files": list(verification.changed_files),
                "differing_files": list(verification.differing_files),
                "uncompared_files": list(verification.uncompared_files),
                "other_versions": list(verification.other_versions),
                "made_by": verification.made_by,
                "version_note": verification.explain_version(),
            }
        )
    else:
        _print(verification)
    return ExitCode.DONE if verification.ok else ExitCode.FAILED


def _print(verification: Verification) -> None:
    if shown := [run for run in verification.runs if not run.same] or list(verification.runs):
        print_table(
            ("run", "stored", "repeated", ""),
            [(str(run.run), run.stored, run.repeated, "same" if run.same else "DIFFERENT") for run in shown],
        )
    for name in verification.changed_files:
        click.echo(f"changed since the run: {name}")
    if verification.differing_files and all(run.same for run in verification.runs):
        differing = sorted(verification.differing_files, key=lambda name: name.count("/"))
        more = f" and {len(differing) - _MAX_NAMES} more" if len(differing) > _MAX_NAMES else ""
        click.echo(f"written differently by this version: {', '.join(differing[:_MAX_NAMES])}{more}")
    if verification.runs and not verification.ok and verification.other_versions:
        click.echo("versions differ: " + "; ".join(verification.other_versions))
    if note := verification.explain_version():
        click.echo(note)
    if verification.ok and verification.uncompared_files:
        names = dict.fromkeys(next(filter(name.startswith, _FOLDED), name) for name in verification.uncompared_files)
        print_message(f"not compared: {', '.join(names)}; `feitian report` writes the figures and pages again")
    if verification.status == "interrupted":
        click.echo("the study is marked as interrupted: it can have finished runs, but no summary and no verdict")
    elif verification.status == "incomplete" and verification.runs and not verification.ok:
        click.echo("the study has failed runs, which were repeated too; `feitian resume` tries them again")
    click.echo(f"{verification.directory}: {_VERDICTS[verification.outcome]}")
