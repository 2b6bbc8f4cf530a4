"""Pauses, kills and crashes every role, as leader and as follower, beside light workloads of all services.

Each finding is written as a scenario. The exit code is 1 if there are findings.
"""

import argparse
import re
import sys
from functools import partial
from hashlib import sha256

from tests.tools.campaign import Record, create_parser, print_cases, run_campaign, sum_cpu_minutes
from tests.tools.failovers.cell_checks import PAGE, evaluate_cell
from tests.tools.failovers.cells import Cell, list_cells, list_declared_roles
from tests.tools.fuzz.campaign import write_finding
from tests.tools.fuzz.cases import Case
from tests.tools.fuzz.oracles import Verdict


def _select_cells(roles: list[str]) -> list[Cell]:
    return [cell for cell in list_cells() if not roles or any(process.role in roles for process in cell.processes)]


def _run_cell(options: argparse.Namespace, number: int) -> Record:
    cell = _select_cells(options.role)[number]
    findings = evaluate_cell(cell)
    lines = [f"{cell.name} on {cell.processes[0].machine}"]
    lines += [f"  {finding.cause}: {finding.detail}" for finding in findings]
    detail = "\n".join(lines)
    if not findings:
        return {"cause": "", "detail": detail}
    file = options.output / f"{re.sub(r'[ ,.]+', '-', cell.name)}.yaml"
    write_finding(file, Case(findings[0].scenario), Verdict("finding", findings[0].cause, detail))
    return {"cause": findings[0].cause, "detail": detail}


def main(arguments: list[str] | None = None) -> int:
    """Run the campaign; returns the exit code."""
    parser = create_parser("failovers.roles", __doc__, default_count=len(list_cells()))
    roles = list_declared_roles()
    parser.add_argument("--role", nargs="+", choices=roles, default=[], metavar="NAME", help="only: %(choices)s")
    options = parser.parse_args(arguments)
    cell_count = len(_select_cells(options.role))
    options.count = min(options.count or cell_count, cell_count)
    # The page decides what passes, so a change of it starts another log.
    page_hash = sha256(PAGE.read_bytes()).hexdigest()[:6]
    records = run_campaign(options, partial(_run_cell, options), selection=[*options.role, page_hash])
    print_cases(records, verbose=options.verbose)
    failed = sum(bool(record["cause"]) for record in records)
    print(f"{failed} of {len(records)} cells have findings; {sum_cpu_minutes(records):.1f} CPU minutes")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
