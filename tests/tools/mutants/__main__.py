"""``make mutants``: plant every bug, hunt it from several beginnings, shrink what is found, replay it, print the table.

``python -m tests.tools.mutants [--quick] [--beginnings N] [--seeds N] [--no-shrink] [--no-replay] [--ablate] [--resume]
[--jobs N] [ID ...]``. Exit code 1 when a bug is not caught, its code never ran, a seed fails without the bug, its shrunk
scenario does not fail again, or an invariant finds nothing and has no justification.

The table has a row for each bug, with these columns and marks:

- caught: The number of hunts that found the bug, of five hunts with independent first seeds.
- by: The invariants that found the bug. ``!`` marks an invariant that was not expected to find it.
- seeds: The number of seeds until the bug was found: the median and the worst.
- faults, ops: The faults and operations that were left in the scenario after shrinking.
- replays: How often ``feitian run`` on the shrunk scenario violated the same invariant, in this process and in others.
- ``DIRTY``: The scenario also fails without the bug.
- ``NEVER RAN``: The check does not run the wrong code. This is a failure of the check.
- ``*``: With ``--ablate``, the hunt is repeated without the invariant that found the bug. No other invariant found it
  within the seeds that were run.

Below the table are the bugs that no invariant could notice in this simulator, each with the reason, and the entries of
the catalogue whose mechanism is not simulated. The last line is the share of the published bugs that was found at the
first try.
"""

import argparse
import sys
from collections.abc import Sequence
from statistics import median, quantiles

from tests.tools.campaign import parse_count, start_pool
from tests.tools.mutants.first_try import format_first_try
from tests.tools.mutants.oracles import format_finder, format_idle, unjustified
from tests.tools.mutants.row import BEGINNINGS, MAX_QUICK, MAXIMUM, Plan, Row, row_of, stored_row_of
from tests.tools.mutants.table import EQUIVALENT, JUSTIFIED, MUTANTS, NOT_HERE


def main() -> int:
    """Hunt all, or those that are named."""
    given = _arguments()
    known = [mutant.id for mutant in MUTANTS]
    if strangers := [mutant_id for mutant_id in given.ids if mutant_id not in known]:
        print(f"there is no planted bug {', '.join(strangers)}", file=sys.stderr)
        return 2
    numbers = [
        number
        for number, mutant_id in enumerate(known)
        if mutant_id not in EQUIVALENT and mutant_id in (given.ids or known)
    ]
    beginnings, maximum = (1, MAX_QUICK) if given.quick else (BEGINNINGS, MAXIMUM)
    plan = Plan(
        beginnings=1 if given.known_seeds else given.beginnings or beginnings,
        maximum=given.seeds or maximum,
        shrink=given.shrink,
        replay=given.replay,
        ablate=given.ablate,
        known_seeds=given.known_seeds,
    )
    _print_head()
    rows: list[Row] = []
    with start_pool(given.jobs) as pool:
        for waiting in [pool.submit(stored_row_of if given.resume else row_of, number, plan) for number in numbers]:
            rows.append(waiting.result())
            _print_row(rows[-1])
    _print_foot(rows)
    if not given.ids:
        _print_left_out()
        for line in format_idle(rows, JUSTIFIED):
            print(line)
    whole = not given.ids and plan.beginnings >= BEGINNINGS
    held = all(row.ok for row in rows) and not (whole and unjustified(rows, JUSTIFIED))
    print(f"{sum(row.ok for row in rows)} of {len(rows)} planted bugs passed")
    return 0 if held else 1


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.tools.mutants")
    parser.add_argument("ids", nargs="*")
    parser.add_argument("--quick", action="store_true", help="one beginning, few seeds")
    parser.add_argument("--beginnings", type=parse_count, help=f"independent hunts of each bug (default: {BEGINNINGS})")
    parser.add_argument("--seeds", type=parse_count, help=f"most seeds from each beginning (default: {MAXIMUM})")
    parser.add_argument("--known-seeds", action="store_true", help="one hunt, first with the seed that found it before")
    parser.add_argument("--no-shrink", dest="shrink", action="store_false", help="only hunt: no shrinking, no replay")
    parser.add_argument("--ablate", action="store_true", help="hunt again without the invariant that found it")
    parser.add_argument("--no-replay", dest="replay", action="store_false", help="do not run what was shrunk")
    parser.add_argument("--resume", action="store_true", help="reuse the rows that passed with the same code and plan")
    parser.add_argument("--jobs", type=int, default=2)
    return parser.parse_args()


def _print_head() -> None:
    print(
        "Each bug is hunted from some beginnings (first seeds). caught: from how many. by: the invariant that found it.\n"
        "seeds: how many it took. faults, ops: what is left after shrinking. replays: how often that failed again.\n"
        "CPU s, shrink: processor seconds to hunt and to shrink, without the replays.\n"
    )
    print(
        f"{'id':8}{'caught':8}{'by':22}{'seeds: median':>14}{'worst':>7}{'at seed':>9}{'faults':>8}{'ops':>5}"
        f"{'replays':>9}{'CPU s':>8}{'shrink':>8}  bug"
    )


def _print_row(row: Row) -> None:
    by = ",".join(invariant if invariant in row.expected else f"{invariant}!" for invariant in row.by)
    caught = f"{row.caught}/{row.restarts}" if row.hits else "NEVER RAN"
    seed = row.found_at[0] if row.found_at else "-"
    faults, operations = (row.faults, row.operations) if row.faults >= 0 else ("-", "-")
    print(
        f"{row.id:8}{caught:8}{by:22}{median(row.seeds):>14.0f}{max(row.seeds):>7}{seed:>9}{faults:>8}{operations:>5}"
        f"{row.replays:>9}{row.cpu_s:>8.1f}{row.shrink_s:>8.1f}  {row.what}",
        flush=True,
    )


def _print_foot(rows: Sequence[Row]) -> None:
    found = [row for row in rows if row.caught]
    print(f"\n{sum(row.ok for row in rows)} of {len(rows)} caught from every beginning")
    if found:
        seeds = [seed for row in rows for seed in row.seeds]
        print(f"seeds: median over all {median(seeds):.0f}, worst {max(seeds)}")
        spent_s = sum(row.cpu_s + row.shrink_s for row in rows)
        print(f"CPU seconds to hunt and to shrink: {spent_s:.0f} in all")
        _print_shrunk([row for row in found if row.faults >= 0])
        print()
        for line in format_finder(rows):
            print(line)
    for row in rows:
        if row.innocent:
            print(f"FAILS WITHOUT THE BUG: {row.innocent} seeds on which {row.id} was hunted")
        if row.unexpected:
            print(f"found by another than expected (!): {row.id}: {', '.join(row.unexpected)}")


def _print_left_out() -> None:
    for kind, table in (("equivalent", EQUIVALENT), ("not here", NOT_HERE)):
        for name, reason in table.items():
            print(f"{kind}: {name}: {reason}")
    print(format_first_try())


def _print_shrunk(rows: Sequence[Row]) -> None:
    for what, sizes in (
        ("faults", [row.faults for row in rows]),
        ("operations", [row.operations for row in rows]),
        ("CPU seconds to shrink", [row.shrink_s for row in rows]),
        ("runs to shrink", [row.runs for row in rows]),
    ):
        if sizes:
            print(f"shrunk: {what}: median {median(sizes):.0f}, 90 % within {_most_of(sizes):.0f}")


def _most_of(sizes: Sequence[float]) -> float:
    return quantiles(sizes, n=10, method="inclusive")[-1] if len(sizes) > 1 else sizes[0]


if __name__ == "__main__":
    sys.exit(main())
