"""``feitian plan --find``: the search over one key, and its output."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json, print_table
from feitian_sim.cli.progress import study_progress
from feitian_sim.cli.untrusted_input import print_message

if TYPE_CHECKING:
    from feitian_sim.experiments.studies.sweep import SweepOptions


def run_find(file: Path, text: str, options: SweepOptions, as_json: bool, quiet: bool) -> ExitCode:
    """Search the range ``text`` of one key, and print the answer."""
    from feitian_sim.experiments.planning.find import find
    from feitian_sim.experiments.results.signals import interruptible

    with interruptible(), study_progress(quiet) as listener:
        found = find(file, text, options, listener)
    return answer_found(found, as_json)


def answer_found(document: dict[str, Any], as_json: bool) -> ExitCode:
    """Print the answer of a search and its candidates. The exit code is 1 if no value was found, 4 if a run failed."""
    from feitian_sim.experiments.planning.find import answer_lines, requirement_text

    candidates = document["candidates"]
    for warning in document["warnings"]:
        print_message(f"warning: {warning}")
    for row in candidates:
        if row["error"]:
            print_message(f"cannot be run: {document['key']}={row['value']}: {row['error']}")
    if as_json:
        print_json(document)
    else:
        click.echo("\n".join((*answer_lines(document), "")))
        columns = (document["key"], "runs", *(line["text"] for line in candidates[0]["requirements"]))
        rows = [(row["value"], str(row["runs"]), *map(requirement_text, row["requirements"])) for row in candidates]
        print_table(columns, rows, right=(0, 1))
        click.echo(f"results in {document['directory']}")
    if document["failed_runs"]:
        return ExitCode.SOME_FAILED
    return ExitCode.FAILED if document["value"] is None else ExitCode.DONE
