"""A check gives the verdicts of TCP: it fails a lease without a fencing token, and passes an ordered stream."""

from pathlib import Path

import pytest

from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.scenario import load

PROTOCOLS = Path(__file__).parent / "protocols"


def _find_failure(name, seeds, *overrides):
    """Return the text of the first failure among the seeds, or None."""
    generator = TrialGenerator(load(PROTOCOLS / f"{name}.yaml", overrides))
    findings = (evaluate_trial(generator, generator.draw_trial(seed)) for seed in seeds)
    return next((finding.text for finding in findings if finding.failed), None)


@pytest.mark.parametrize("timeout_s", [0.08, 1])
@pytest.mark.parametrize(
    "seeds",
    [pytest.param((28, 46, 48), marks=pytest.mark.slow), pytest.param(range(60), marks=pytest.mark.release)],
    ids=["known", "all"],
)
def test_a_lease_without_a_fencing_token_fails(seeds, timeout_s):
    assert "an old holder's write arrives" in str(_find_failure("lease", seeds, f"load[0].timeout_s={timeout_s}"))


@pytest.mark.parametrize(
    "seeds",
    # The known seeds have partitions, pauses, crashes, stalled calls, late replies and a reordering network.
    [pytest.param((0, 1, 10, 94), marks=pytest.mark.slow), pytest.param(range(100), marks=pytest.mark.release)],
    ids=["known", "all"],
)
def test_an_ordered_stream_passes(seeds):
    assert _find_failure("stream", seeds) is None
