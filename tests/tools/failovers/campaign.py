"""Fails a master over at a random time of a random long operation, which must reach the same goal: ``make failovers``.

Each finding is written as a scenario. The exit code is 1 if there are findings.
"""

import argparse
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from random import Random

from tests.tools.campaign import Record, create_parser, print_cases, run_campaign, sum_cpu_minutes
from tests.tools.failovers import services, storage
from tests.tools.failovers.oracle import Operation, Outcome, evaluate
from tests.tools.fuzz.campaign import write_finding
from tests.tools.fuzz.cases import Case
from tests.tools.fuzz.oracles import Verdict

FAMILIES: dict[str, Callable[[Random], Operation]] = {
    "repair": storage.draw_repair,
    "drain": storage.draw_drain,
    "rebalancing": storage.draw_rebalancing,
    "backfill": storage.draw_backfill,
    "coding": storage.draw_coding,
    "rollout": services.draw_rollout,
    "job": services.draw_job,
    "migration": services.draw_migration,
    "evacuation": services.draw_evacuation,
    "release": services.draw_release,
    "query": services.draw_query,
}


def evaluate_case(family: str, seed: int, turn: int) -> Outcome:
    """Draw and evaluate case number ``turn`` of a family. It does not depend on the other families."""
    random = Random(f"{family}/{seed}/{turn}")
    operation = FAMILIES[family](random)
    scenario = {"name": family, "seed": random.randrange(1000)} | operation.scenario
    return evaluate(replace(operation, scenario=scenario), random)


def _run_case(options: argparse.Namespace, number: int) -> Record:
    families = options.family or list(FAMILIES)
    turn, place = divmod(number, len(families))
    outcome = evaluate_case(families[place], options.seed, turn)
    name = f"seed-{options.seed}-{families[place]}-{turn}"
    if outcome.cause:
        verdict = Verdict("finding", outcome.cause, outcome.detail)
        write_finding(options.output / f"{name}.yaml", Case(outcome.scenario), verdict)
    return {"cause": outcome.cause, "detail": f"{name}: {outcome.detail}"}


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    parser = create_parser("failovers", __doc__, default_count=20 * len(FAMILIES))
    parser.add_argument("--family", nargs="+", choices=FAMILIES, default=[], metavar="NAME", help="only: %(choices)s")
    options = parser.parse_args(arguments)
    records = run_campaign(options, partial(_run_case, options), selection=options.family)
    print_cases(records, verbose=options.verbose)
    failed = sum(bool(record["cause"]) for record in records)
    print(f"{failed} of {len(records)} operations have findings; {sum_cpu_minutes(records):.1f} CPU minutes")
    return int(failed > 0)
