"""The oracle of comparisons accepts a planted difference, and finds a rule that states chance."""

import pytest

from feitian_sim.experiments.compare.paired import Difference
from tests.tools import comparisons


@pytest.mark.slow
def test_the_oracle_tells_a_planted_difference_from_chance(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(comparisons, "FRESH_RUNS", 2)
    equivalent = comparisons.draw_case(seed=1, number=9)
    planted = comparisons.check_case(comparisons.draw_case(seed=1, number=10))
    assert planted.is_found
    assert not planted.wrong
    by_chance = comparisons.check_case(equivalent)
    monkeypatch.setattr(Difference, "is_within_chance", False)
    assert len(comparisons.check_case(equivalent).wrong) == by_chance.tested > 2 * len(by_chance.wrong)
