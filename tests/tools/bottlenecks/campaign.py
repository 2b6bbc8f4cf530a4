"""Plants random bottlenecks and checks the Limit line of each: ``make bottlenecks``.

Each miss is written as a scenario. The exit code is 1 if Limit names under 90 % of the planted keys, or if following it
makes a result worse. Advice that gains nothing is listed, and does not fail the campaign.
"""

from __future__ import annotations

import argparse
from functools import partial

from tests.tools.bottlenecks.families import FAMILIES, draw_planted
from tests.tools.bottlenecks.verdict import evaluate
from tests.tools.campaign import Record, create_parser, has_crash, print_cases, run_campaign, sum_cpu_minutes
from tests.tools.fuzz.campaign import write_finding
from tests.tools.fuzz.cases import Case
from tests.tools.fuzz.oracles import Verdict

_MIN_NAMED_RATIO = 0.9


def _run_case(options: argparse.Namespace, number: int) -> Record:
    planted = draw_planted(options.seed, number, options.family)
    outcome = evaluate(planted)
    gains = ", ".join("not applicable" if gain is None else f"x{gain:.2f}" for gain in outcome.gains.values())
    detail = (
        f"{planted.family.name}: {planted.knob.key} from {planted.roomy} to {planted.narrow} is "
        f"{planted.slowdown:.1f} times worse\n    Limit: {outcome.text}; following it: {gains or 'no advice'}"
    )
    cause = ""
    if outcome.is_worse or not outcome.is_named:
        cause = "the advice does harm" if outcome.is_worse else "the planted key is not named"
        file = options.output / f"seed-{options.seed}-{planted.family.name}-{number}.yaml"
        write_finding(file, Case(planted.scenario), Verdict("finding", cause, detail))
    return {
        "cause": cause,
        "followed": sum(gain is not None for gain in outcome.gains.values()),
        "useless": outcome.useless_keys,
        "detail": detail,
        "is_named": outcome.is_named,
        "is_worse": outcome.is_worse,
    }


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    parser = create_parser("bottlenecks", __doc__, default_count=60)
    parser.add_argument("--family", nargs="+", choices=FAMILIES, default=[], metavar="NAME", help="only: %(choices)s")
    options = parser.parse_args(arguments)
    records = run_campaign(options, partial(_run_case, options), selection=options.family)
    print_cases(records, verbose=options.verbose)
    for record in records:
        if record.get("useless"):
            print(f"{record['number']} gains nothing: {', '.join(record['useless'])}")
    useless = sum(len(record.get("useless", ())) for record in records)
    print(f"{useless} of {sum(record.get('followed', 0) for record in records)} remedies gain nothing")
    named = sum(record.get("is_named", False) for record in records)
    worse = sum(record.get("is_worse", False) for record in records)
    minutes = sum_cpu_minutes(records)
    print(f"Limit names {named} of {len(records)} planted keys; following it harms {worse}; {minutes:.1f} CPU minutes")
    return int(named < _MIN_NAMED_RATIO * len(records) or worse > 0 or has_crash(records))
