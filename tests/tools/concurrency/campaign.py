"""Runs every closed load with 1, 64 and 2,000 clients and no fault: ``make concurrency``.

The exit code is 1 if a run crashes, stalls, loses a replica, ends unhealthy, or if its throughput collapses.
"""

import argparse
from collections.abc import Sequence
from functools import partial

from tests.tools.campaign import CRASH, Record, create_parser, print_cases, run_campaign, sum_cpu_minutes
from tests.tools.concurrency.cases import Case, list_cases
from tests.tools.concurrency.verdict import evaluate
from tests.tools.fuzz import cases as fuzz_cases
from tests.tools.fuzz.campaign import write_finding
from tests.tools.fuzz.oracles import Verdict


def _run_case(options: argparse.Namespace, cases: Sequence[Case], number: int) -> Record:
    case = cases[number]
    outcome = evaluate(case, options.seed)
    detail = "\n    ".join([case.name, *map(str, outcome.runs)])
    if outcome.cause:
        scenario = case.create_scenario(outcome.runs[-1].clients, options.seed)
        file = options.output / f"seed-{options.seed}-{case.name}.yaml"
        write_finding(file, fuzz_cases.Case(scenario), Verdict("finding", outcome.cause, detail))
    return {"cause": outcome.cause, "detail": detail}


def _record_crash(cases: Sequence[Case], number: int, detail: str) -> Record:
    return {"cause": CRASH, "detail": f"{cases[number].name}\n{detail}"}


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    cases = list(list_cases())
    names = sorted({name for case in cases for name in (case.workload.name, case.configuration)})
    parser = create_parser("concurrency", __doc__, default_count=len(cases))
    parser.add_argument(
        "--only",
        nargs="+",
        choices=names,
        default=[],
        metavar="NAME",
        help="a workload, a configuration, or one of each: %(choices)s",
    )
    options = parser.parse_args(arguments)
    cases = [case for case in cases if set(options.only) <= {case.workload.name, case.configuration}]
    if not cases:
        parser.error(f"--only: no case has {' and '.join(options.only)}; name a workload and a preset of its system")
    options.count = min(options.count or len(cases), len(cases))
    records = run_campaign(
        options, partial(_run_case, options, cases), selection=options.only, record_crash=partial(_record_crash, cases)
    )
    print_cases(records, verbose=options.verbose)
    passed = sum(not record["cause"] for record in records)
    print(f"{passed} of {len(records)} cases pass; {sum_cpu_minutes(records):.1f} CPU minutes")
    return int(passed < len(records))
