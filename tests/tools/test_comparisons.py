"""The oracle of comparisons accepts a planted difference, and finds a rule that states chance."""

from __future__ import annotations

import pytest

from feitian_sim.experiments.compare.evidence import Evidence
from tests.tools import comparisons


@pytest.mark.slow
def test_the_oracle_tells_a_planted_difference_from_chance(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(comparisons, "FRESH_RUNS", 2)
    equivalent = comparisons.draw_case(seed=1, number=9)
    planted = comparisons.check_case(comparisons.draw_case(seed=1, number=10))
    assert planted.is_named
    assert not planted.wrong
    assert not comparisons.check_case(equivalent).stated
    monkeypatch.setattr(Evidence, "shows_lead", lambda evidence, _: evidence.lead > 0)
    assert comparisons.check_case(equivalent).wrong
