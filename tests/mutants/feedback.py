"""Compare plain drawing with feedback on planted bugs that take many seeds, at equal budgets of simulated events.

``python -m tests.mutants.feedback FILE [--minutes N] [--budget EVENTS] [ID ...]``. Each round hunts every bug both ways
from a new first seed. Each pair of hunts is appended to FILE, and a second call continues where the first one stopped.
"""

from __future__ import annotations

import argparse
import json
from itertools import count
from pathlib import Path
from time import process_time
from typing import Any

from scipy.stats import binomtest

from feitian_sim.experiments.check.feedback import GENERATION
from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.seed_search import hunt
from tests.mutants.mutant import Mutant, generator_of, planted
from tests.mutants.table import MUTANTS

#: All bugs of the six cheapest checks that were too slow to find for CI, chosen before any comparison.
_BUGS = (
    "NW-01", "NW-02", "NW-11", "NW-21", "KF-04", "CL-01", "PB-01", "NW-04", "NW-05", "OWN-03", "NW-23", "OWN-41", "OWN-27",
    "NW-08", "NW-06", "OWN-05", "CL-02", "OWN-42", "OWN-04", "NW-25", "PB-04", "PB-05", "OWN-37", "OWN-01", "OWN-38",
    "OWN-02", "OWN-10", "OWN-20", "OWN-22", "OWN-23",
)  # fmt: skip
_WAYS = ("plain", "feedback")
_APART = 100_000
Pair = dict[str, Any]


def _hunted(mutant: Mutant, first: int, budget: int, way: str) -> dict[str, Any]:
    generator = generator_of(mutant)
    # Whatever the generator caches must not depend on the bug that is hunted first.
    generator.trial(first)
    with planted(mutant):
        found = hunt(generator, first, None, max_failures=1, budget=budget, feedback=way == "feedback")
    for failure in found.failed:
        if evaluate_trial(generator, failure.mutated or generator.trial(failure.seed)).failed:
            print(f"FAILS WITHOUT THE BUG: {mutant.scenario}, {mutant.profile}, {way} from {first}: seed {failure.seed}")
            return {"innocent": True}
    return {
        "found": bool(found.failed),
        "seeds": found.seeds,
        "events": found.events,
        "behaviours": len(found.behaviours),
    }


def _pair(mutant: Mutant, first: int, budget: int) -> Pair:
    plain = _hunted(mutant, first, budget, "plain")
    # Both ways run the same trials up to the first mutation, the second trial of the second generation.
    is_easy = plain.get("seeds", 0) <= GENERATION + 1
    feedback = plain if is_easy else _hunted(mutant, first, budget, "feedback")
    return {"id": mutant.id, "first": first, "budget": budget, "easy": is_easy, "plain": plain, "feedback": feedback}


def _summary(pairs: list[Pair]) -> str:
    hard = [pair for pair in pairs if not pair["easy"] and not any("innocent" in pair[way] for way in _WAYS)]
    lines = [f"{len(hard)} of {len(pairs)} pairs count; the others ended before any mutation or failed without the bug"]
    missed = [pair for pair in hard if not any(pair[way]["found"] for way in _WAYS)]
    for way in _WAYS:
        found, events = (sum(pair[way][key] for pair in hard) for key in ("found", "events"))
        lines.append(
            f"{way}: {found} found in {events:,} events ({found * 1e6 / max(events, 1):.1f} per million); "
            f"{sum(pair[way]['behaviours'] for pair in missed):,} behaviours in the {len(missed)} pairs that both missed"
        )
    costs = [[pair[way]["events"] if pair[way]["found"] else float("inf") for way in _WAYS] for pair in hard]
    wins, losses = sum(ours < plain for plain, ours in costs), sum(ours > plain for plain, ours in costs)
    chance = binomtest(wins, wins + losses).pvalue if wins + losses else 1.0
    return "\n".join(
        [*lines, f"feedback was faster in {wins} pairs and slower in {losses} (sign test: p = {chance:.2f})"]
    )


def main() -> None:
    """Hunt until the processor time is used up, then summarize all pairs in the file that have this budget."""
    parser = argparse.ArgumentParser(prog="python -m tests.mutants.feedback")
    parser.add_argument("file", type=Path, help="results so far, one JSON line for each pair of hunts")
    parser.add_argument("ids", nargs="*", default=_BUGS)
    parser.add_argument("--minutes", type=float, default=10, help="processor time of this call (default: 10)")
    parser.add_argument("--budget", type=int, default=200_000, help="events of each hunt (default: 200000)")
    given = parser.parse_intermixed_args()
    mutants = {mutant.id: mutant for mutant in MUTANTS}
    if unknown := [name for name in given.ids if name not in mutants]:
        parser.error(f"there is no planted bug {', '.join(unknown)}")
    lines = given.file.read_text("utf-8").splitlines() if given.file.exists() else []
    pairs = [pair for pair in map(json.loads, lines) if pair["budget"] == given.budget]
    done = {(pair["id"], pair["first"]) for pair in pairs}
    for name, first in ((name, first) for first in count(_APART, _APART) for name in given.ids):
        if process_time() > given.minutes * 60:
            break
        if (name, first) not in done:
            pairs.append(_pair(mutants[name], first, given.budget))
            with given.file.open("a", encoding="utf-8") as file:
                print(json.dumps(pairs[-1]), file=file)
            print(name, first, *(f"{way}: {pairs[-1][way]}" for way in _WAYS), flush=True)
    print(_summary(pairs))


if __name__ == "__main__":
    main()
