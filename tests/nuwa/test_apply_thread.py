"""One thread applies all writes, so more cores do not raise their rate beyond 1 / ``nuwa.apply_cpu``."""

import pytest

from feitian_sim.scenario import build, load_text

BUSY_WRITERS = """
name: busy-writers
duration: 1200ms
warmup: 200ms
sample_every: 100ms
cluster: {racks: 3, machines_per_rack: 1, machine: {cores: 64, disks: 1, disk: ssd-1tb}}
nuwa: {servers: 3, apply_cpu: 5ms}
load: [{kind: nuwa, clients: 6, ratios: {put: 1}}]
"""


@pytest.mark.slow
def test_writes_are_limited_by_one_thread():
    metrics = build(load_text(BUSY_WRITERS)).run().metrics
    assert metrics["nuwa.writes_per_s"] == pytest.approx(200, rel=0.03)
    assert metrics["hardware.busiest_nuwa_apply_ratio"] > 0.95
