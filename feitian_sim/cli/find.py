"""The output of ``feitian plan --find``."""

from __future__ import annotations

from typing import Any

import click

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.output import print_json, print_table
from feitian_sim.cli.untrusted_input import print_message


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
