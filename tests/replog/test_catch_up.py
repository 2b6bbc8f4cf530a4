"""A member catches up from a large snapshot while the leader keeps committing."""

from typing import Any

import pytest

from feitian_sim.paxos.messages import Install
from feitian_sim.replog import ReplogConfig
from feitian_sim.replog.facts import SnapshotSaved
from tests.support.replog.replog_harness import Harness, Recorder


@pytest.mark.slow
@pytest.mark.parametrize(
    ("size_bytes", "snapshot_every", "nvram"),
    [
        pytest.param(20_000_000, 10, False, id="the-log-is-compacted-faster-than-a-snapshot-is-installed"),
        # On the disk of a busy log, writing this snapshot would outlast the outage.
        pytest.param(80_000_000, 100, True, id="the-snapshot-exceeds-the-largest-message"),
    ],
)
def test_a_member_catches_up_under_load(
    size_bytes: int, snapshot_every: int, nvram: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The member accepts all slots after its return, so it needs at most one snapshot that is newer than that."""

    def image(self: Recorder) -> tuple[Any, int]:
        return tuple(self.commands), size_bytes if self.commands else 0

    monkeypatch.setattr(Recorder, "take_snapshot", image)
    harness = Harness(3, config=ReplogConfig(snapshot_every=snapshot_every, nvram=nvram))
    installs: list[int] = []
    harness.sim.facts.subscribe(SnapshotSaved, lambda _, fact: installs.append(fact.index) if fact.installed else None)
    lagging = harness.daemons[2]
    lagging.kill()
    for command in range(500):
        if command == 150:
            lagging.start()
        harness.propose(0, command)
        harness.run(0.02)
    assert harness.leader == 0
    assert harness.logs[2].applied >= harness.logs[0].applied - 1
    assert installs
    assert sum(index > 151 for index in installs) <= 1
    assert harness.kuafu.get_method(Install).sent_bytes < 1.1 * len(installs) * size_bytes
