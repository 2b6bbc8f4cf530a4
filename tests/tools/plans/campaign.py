"""Checks the formulas and the search of ``feitian plan`` on random clusters: ``make plans``.

Three cases of the formulas, which take seconds, alternate with one of the search, which takes minutes.
"""

from __future__ import annotations

import argparse
from functools import partial

from tests.support.stored_results import hash_code
from tests.tools.campaign import Record, create_parser, print_cases, run_campaign, sum_cpu_minutes
from tests.tools.plans.formulas import check_formulas
from tests.tools.plans.search import check_plan

_FORMULA_CASES_PER_SEARCH = 3
_CLUSTERS_PER_SEED = 10_000


def _run_case(options: argparse.Namespace, number: int) -> Record:
    searches, turn = divmod(number, _FORMULA_CASES_PER_SEARCH + 1)
    is_search = turn == _FORMULA_CASES_PER_SEARCH
    # Each check needs consecutive seeds, since its kinds of cases take turns by the seed.
    cluster_seed = (options.seed - 1) * _CLUSTERS_PER_SEED + (searches if is_search else number - searches)
    name = "search" if is_search else "formulas"
    check = check_plan if is_search else check_formulas
    folder = options.output / hash_code() / f"{name}-{cluster_seed}"
    line, problems = check(cluster_seed, folder)
    return {"cause": f"wrong {name}" if problems else "", "detail": "\n  ".join([f"{folder}: {line}", *problems])}


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    options = create_parser("plans", __doc__, default_count=48).parse_args(arguments)
    records = run_campaign(options, partial(_run_case, options))
    print_cases(records, verbose=options.verbose)
    passed = sum(not record["cause"] for record in records)
    print(f"{passed} of {len(records)} cases passed; {sum_cpu_minutes(records):.1f} CPU minutes")
    return int(passed < len(records))
