"""What checks have found stays fixed: each scenario that failed once is run with its invariant on."""

from pathlib import Path

import pytest

from feitian_sim.experiments.check.failure_scenario import find_violated_invariant
from feitian_sim.scenario import load
from tests.support.paths import TESTS

_FOLDER = TESTS / "regressions"
_FOUND = sorted(_FOLDER.glob("*.yaml"))


@pytest.mark.slow
@pytest.mark.parametrize("scenario", _FOUND, ids=lambda path: path.stem)
def test_what_failed_once_holds(scenario: Path):
    assert find_violated_invariant(load(scenario)) == ""


def test_there_are_some():
    assert len(_FOUND) >= 4
