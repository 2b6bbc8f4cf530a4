"""The health of a replicated log whose rounds carry many commands."""

import pytest

from feitian_sim.kernel import MILLISECOND
from feitian_sim.scenario import build, load_text

_BATCHES = """
name: batches
duration: 1s
cluster: {racks: 3, machines_per_rack: 1, machine: {disk: ssd-1tb}, zones: {count: 3, latency: 10ms}}
nuwa: {servers: 3}
load: [{kind: nuwa, ratios: {put: 1}, clients: 4, outstanding: 20, files: 1}]
"""


@pytest.mark.slow
def test_a_follower_is_not_behind_while_a_large_batch_is_in_flight() -> None:
    platform = build(load_text(_BATCHES))
    conditions = []
    for time_ms in range(300, 1000, 7):
        platform.sim.call_at(time_ms * MILLISECOND, lambda: conditions.extend(platform.context.inspect_health()))
    platform.run()
    # Two windows are eight rounds.
    assert max(condition.backlog for _, condition in conditions) > 8
    assert [condition for _, condition in conditions if not condition.is_met] == []
