"""Preemption in a steady load of small and large tasks."""

import pytest

from feitian_sim.scenario import build, load
from tests.support.paths import TESTS


@pytest.mark.slow
def test_bystanders_are_spared() -> None:
    """A greedy choice preempts 291 to 383 attempts; a reference that drops unneeded victims, 89 to 184."""
    metrics = build(load(TESTS / "fuxi" / "preemption-in-a-mixed-load.yaml")).run().metrics
    assert 89 <= metrics["fuxi.attempts_preempted_count"] <= 184
    assert metrics["fuxi.job_completion_s.p50"] == pytest.approx(890, rel=0.05)
