"""Plants random bottlenecks and checks that the report shows each: ``make bottlenecks``.

Every third case is a repair beside heavy traffic. Each miss is written as a scenario. The exit code is 1 if under 95 %
of the planted keys are shown.
"""

import argparse
from functools import partial
from textwrap import indent

from tests.tools.bottlenecks.families import FAMILIES, draw_planted
from tests.tools.bottlenecks.verdict import evaluate
from tests.tools.campaign import Record, create_parser, has_crash, print_cases, run_campaign, sum_cpu_minutes
from tests.tools.fuzz.campaign import write_finding
from tests.tools.fuzz.cases import Case
from tests.tools.fuzz.oracles import Verdict

_MIN_SHOWN_RATIO = 0.95


def _run_case(options: argparse.Namespace, number: int) -> Record:
    planted = draw_planted(options.seed, number, options.family)
    outcome = evaluate(planted)
    detail = (
        f"{planted.family.name}: relaxing {planted.knob.key} from {planted.narrow} to {planted.roomy} gains a factor of "
        f"{planted.slowdown:.1f}\n{indent(outcome.text, '    ')}"
    )
    cause = "" if outcome.is_shown else "the planted key is not shown"
    if cause:
        file = options.output / f"seed-{options.seed}-{planted.family.name}-{number}.yaml"
        write_finding(file, Case(planted.scenario), Verdict("finding", cause, detail))
    return {"cause": cause, "detail": detail}


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    parser = create_parser("bottlenecks", __doc__, default_count=60)
    parser.add_argument("--family", nargs="+", choices=FAMILIES, default=[], metavar="NAME", help="only: %(choices)s")
    options = parser.parse_args(arguments)
    records = run_campaign(options, partial(_run_case, options), selection=options.family)
    print_cases(records, verbose=options.verbose)
    shown = sum(not record["cause"] for record in records)
    print(f"The report shows {shown} of {len(records)} planted keys; {sum_cpu_minutes(records):.1f} CPU minutes")
    return int(shown < _MIN_SHOWN_RATIO * len(records) or has_crash(records))
