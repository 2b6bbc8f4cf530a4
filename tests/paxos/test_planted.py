"""The tests can fail: each planted bug is found by the adversary in a few trials, or spoils its story."""

import pytest

from tests.support.paxos.planted import HUNTED, PLAYED
from tests.tools.histories.adversary import trials


@pytest.mark.slow
@pytest.mark.parametrize("bug", HUNTED)
def test_the_adversary_finds_a_planted_bug(bug: str, monkeypatch: pytest.MonkeyPatch) -> None:
    plant, seeds = HUNTED[bug]
    plant(monkeypatch)
    with pytest.raises(AssertionError):
        trials(seeds)


@pytest.mark.parametrize("bug", PLAYED)
def test_a_planted_bug_spoils_its_story(bug: str, monkeypatch: pytest.MonkeyPatch) -> None:
    plant, story = PLAYED[bug]
    plant(monkeypatch)
    with pytest.raises(AssertionError):
        story()
