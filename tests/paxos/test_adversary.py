"""Whatever the adversary does, members agree; and when it stops, they continue."""

import pytest

from tests.tools.histories import adversary
from tests.tools.histories.adversary import trials


@pytest.mark.slow
def test_members_agree_under_everything_that_the_adversary_does() -> None:
    # The step shares no factor with the periods of the adversary's strengths, so all their values occur.
    reached = trials(range(1, 300, 7))
    # A test that never got where it hurts proves nothing.
    wanted = {"elected", "deposed", "lost", "lease", "read", "snapshot", "installed", "crash", "kill", "partition"}
    wanted |= {"pause", "change", "disk"}
    assert {what for what in wanted if reached.get(what, 0) < 10} == set()
    assert reached["acknowledged"] > 300


@pytest.mark.slow
def test_members_agree_when_snapshots_come_in_parts(monkeypatch: pytest.MonkeyPatch) -> None:
    # The snapshots of the trials have 10 bytes.
    monkeypatch.setattr(adversary, "CONFIG", adversary.CONFIG.model_copy(update={"catch_up_bytes": 4}))
    assert trials(range(30))["installed"] >= 10


@pytest.mark.slow
@pytest.mark.parametrize(("pre_vote", "leader_needs_disk"), [(False, False), (True, True), (False, True)])
def test_members_agree_with_other_election_and_disk_settings(pre_vote: bool, leader_needs_disk: bool) -> None:
    reached = trials(range(0, 150, 13), pre_vote=pre_vote, leader_needs_disk=leader_needs_disk)
    assert all(reached[what] >= 10 for what in ("elected", "deposed", "lease", "partition", "acknowledged"))
