"""Plants random bottlenecks and checks the Limit line of each: ``make bottlenecks``.

The folder keeps a log of each seed's cases, and the same command continues where it stopped. Each miss is written as a
scenario. The exit code is 1 if Limit names under 90 % of the planted keys, or if following it makes a result worse.
Advice that gains nothing is listed, and does not fail the campaign.
"""

from __future__ import annotations

import argparse
import traceback
from functools import partial
from pathlib import Path
from time import process_time

from tests.tools.bottlenecks.families import FAMILIES, draw_planted
from tests.tools.bottlenecks.verdict import evaluate
from tests.tools.fuzz.campaign import Record, run_campaign, write_finding
from tests.tools.fuzz.cases import Case
from tests.tools.fuzz.oracles import Verdict

_MIN_NAMED_RATIO = 0.9


def _record_crash(number: int, detail: str = "the case killed its process") -> Record:
    return {"number": number, "cause": "crash", "detail": detail, "is_named": False, "is_worse": False, "cpu_s": 0}


def _run_case(options: argparse.Namespace, number: int) -> Record:
    start_s = process_time()
    try:
        planted = draw_planted(options.seed, number, options.family)
        outcome = evaluate(planted)
    except Exception:
        return _record_crash(number, traceback.format_exc(-3))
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
        "number": number,
        "cause": cause,
        "followed": sum(gain is not None for gain in outcome.gains.values()),
        "useless": outcome.useless_keys,
        "detail": detail,
        "is_named": outcome.is_named,
        "is_worse": outcome.is_worse,
        "cpu_s": process_time() - start_s,
    }


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m tests.tools.bottlenecks", description=__doc__)
    add = parser.add_argument
    add("-n", "--cases", type=int, default=60, help="number of planted bottlenecks; default 60")
    add("--seed", type=int, default=1, help="another seed gives other cases; default 1")
    add("-j", "--jobs", type=int, default=1, help="number of processes; default 1")
    add("-o", "--output", type=Path, default=Path("results/bottlenecks"), help="default results/bottlenecks")
    add("--family", nargs="+", choices=FAMILIES, default=[], metavar="NAME", help="only: %(choices)s")
    add("-v", "--verbose", action="store_true", help="also print the cases that pass")
    options = parser.parse_args(arguments)
    if min(options.cases, options.jobs) < 1:
        parser.error("--cases and --jobs must be at least 1")
    log = options.output / f"{'-'.join(['seed', str(options.seed), *options.family])}.jsonl"
    records = run_campaign(log, partial(_run_case, options), _record_crash, options.jobs, options.cases)
    records = [record for record in records if record["number"] < options.cases]
    for record in sorted(records, key=lambda record: record["number"]):
        if record["cause"] or options.verbose:
            print(f"{record['number']} ({record['cause'] or 'passed'}) {record['detail']}")
        if record.get("useless"):
            print(f"{record['number']} gains nothing: {', '.join(record['useless'])}")
    useless = sum(len(record.get("useless", ())) for record in records)
    print(f"{useless} of {sum(record.get('followed', 0) for record in records)} remedies gain nothing")
    named = sum(record["is_named"] for record in records)
    worse = sum(record["is_worse"] for record in records)
    minutes = sum(record["cpu_s"] for record in records) / 60
    print(f"Limit names {named} of {len(records)} planted keys; following it harms {worse}; {minutes:.1f} CPU minutes")
    has_crash = any(record["cause"] == "crash" for record in records)
    return int(named < _MIN_NAMED_RATIO * len(records) or worse > 0 or has_crash)
