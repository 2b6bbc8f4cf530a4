"""Processor time of a seed of a check, drawing, building, running and checking included."""

from collections.abc import Iterator
from time import process_time

from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.scenario import load
from tests.support.paths import REPOSITORY
from tests.tools.benchmarks.line import TIMEOUT, Line, timeout_s

SCENARIOS = REPOSITORY / "scenarios" / "check"
ROUNDS = 3


def lines() -> Iterator[Line]:
    """The check of coordination, and that of the whole platform."""
    for name, seeds, aim in (("nuwa", 60, 100_000), ("platform", 8, 2_000_000)):
        each, events = cost(name, seeds)
        yield Line(f"check/{name}: a seed", each, "x", f"{TIMEOUT}; {events} events a seed", at_most=aim)


def cost(name: str, seeds: int) -> tuple[float, int]:
    """Processor time of a seed in stock SimPy timeouts, and its events.

    Of some rounds over the same seeds the best of each seed: others on the machine only ever add.
    """
    generator = TrialGenerator(load(SCENARIOS / f"{name}.yaml"))
    best_s, events = [float("inf")] * seeds, 0
    yardsticks_s = []
    for _ in range(ROUNDS):
        yardsticks_s.append(timeout_s())
        events = 0
        for seed in range(seeds):
            started_s = process_time()
            finding = evaluate_trial(generator, generator.draw_trial(seed))
            best_s[seed] = min(best_s[seed], process_time() - started_s)
            assert not finding.failed, f"seed {seed} of check/{name}: {finding.text}"
            events += finding.events
    return sum(best_s) / seeds / min(yardsticks_s), events // seeds
