"""Blind tests of the checker: ``python -m tests.tools.mutants.blind [ID ...]`` hunts each bug once, for three CPU minutes.

Language models wrote the bugs, without having studied the checks. They named the check for each bug beforehand, and
showed that it can harm a client (``harm/``). ``Mutant.first_result`` records the first hunt of each bug.
The checks were improved once between the two sets.

``make mutants`` leaves these bugs out, since no invariant is expected for them.
"""

import sys
from itertools import count
from time import process_time
from typing import NamedTuple

from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.scenario import load
from tests.tools.mutants.mutant import Mutant, planted
from tests.tools.mutants.table import BLIND

_CPU_S = 180


class Outcome(NamedTuple):
    """The invariant that found a bug, empty if none did, and the number of seeds that were run."""

    invariant: str
    seeds: int


def hunt(mutant: Mutant) -> Outcome:
    """Run seeds from 0 on, with the bug in the census too. A seed that also fails without the bug does not count."""
    started_s, generator = process_time(), TrialGenerator(load(mutant.scenario))
    for seed in count():
        if process_time() - started_s >= _CPU_S:
            break
        with planted(mutant):
            trial = generator.draw_trial(seed)
            finding = evaluate_trial(generator, trial)
        if finding.failed and not evaluate_trial(generator, trial).failed:
            return Outcome(finding.invariant, seed + 1)
    return Outcome("", seed)


if __name__ == "__main__":
    for chosen in (mutant for mutant in BLIND if mutant.id in sys.argv[1:] or not sys.argv[1:]):
        print(chosen.id, hunt(chosen), chosen.what, flush=True)
