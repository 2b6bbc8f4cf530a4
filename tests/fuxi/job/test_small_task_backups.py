"""The last instance of a small task gets a backup."""

import pytest

from feitian_sim.scenario import load_text
from feitian_sim.scenario.platform.wiring import build

_TEXT = """
name: small-task
duration: 80s
cluster: {{racks: 5, machines_per_rack: 2, machine: {{cores: 4}}}}
fuxi: {{model: {model}}}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs: [{{name: job, tasks: {{map: {{instances: {instances}, time: 20s, resources: {{cpu: 3, memory: 2GiB}}}}}}}}]
faults: [{{kind: machine-slow, at: 5s, factor: 10, target: {{machine: r1/m0}}}}]
"""


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize("instances", [2, 9])
def test_one_straggler_gets_a_backup(model: str, instances: int) -> None:
    """It starts at the first check after twice 20 s, and takes 20 s. Checks are 5 s apart, and processes must start."""
    metrics = build(load_text(_TEXT.format(model=model, instances=instances))).run().metrics
    assert metrics["fuxi.backups_count"] == 1
    assert 60 < metrics["fuxi.job_completion_s.max"] < 70
