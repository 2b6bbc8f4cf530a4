"""A preset does not keep lint from recommending the batched model."""

import pytest

from feitian_sim.scenario import load_text
from feitian_sim.scenario.lint.batched_limits import describe_omissions


@pytest.mark.parametrize("preset", ["ceph", "hdfs", "minio"])
def test_a_preset_is_not_reported_as_left_out(preset: str):
    text = f"extends: {preset}\nname: p\nduration: 1d\ncluster: {{racks: 20}}\npangu: {{model: batched}}\n"
    assert describe_omissions(load_text(text, overrides=["cluster.machines_per_rack=1"]).scenario) == ()
