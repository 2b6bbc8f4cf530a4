"""A job that has waited for the machines with its input keeps the other workers that it is granted."""

import math

import pytest

from feitian_sim.fuxi.facts import WorkerReady
from feitian_sim.scenario import load_text
from feitian_sim.scenario.platform.wiring import build

_TEXT = """
name: locality-wait
duration: 2m
cluster: {{racks: {racks}, machines_per_rack: {per_rack}, machine: {{cores: 4, disk: ssd-1tb}}}}
pangu: {{replicas: 1, dataset: {{bytes: 316KiB, file_size: 316KiB}}}}
fuxi: {{schedule: {{{waits}}}}}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - name: j
        tasks: {{t: {{input: {{files: /dataset/*, split: 1KiB}}, time: 1s, resources: {{cpu: 1, memory: 1GiB}}{limit}}}}}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("racks", "per_rack", "waits", "limit", "workers", "wait_s"),
    [
        (1, 5, "machine_wait: 3s", "", 19, 3),
        (5, 1, "machine_wait: 1s, rack_wait: 2s", "", 19, 3),
        (5, 1, "rack_wait: 3s", "", 19, 3),
        (1, 5, "machine_wait: 3s", ", workers: 12", 12, 3),
    ],
)
def test_each_slot_starts_one_worker(racks: int, per_rack: int, waits: str, limit: str, workers: int, wait_s: int):
    """316 instances of 1 s have their input on one machine. 20 cores, less one for the JobMaster, are 19 slots."""
    platform = build(load_text(_TEXT.format(racks=racks, per_rack=per_rack, waits=waits, limit=limit)))
    started: list[WorkerReady] = []
    platform.sim.facts.subscribe(WorkerReady, lambda _, fact: started.append(fact))
    metrics = platform.run().metrics
    assert len(started) == workers
    assert metrics["fuxi.job_completion_s.max"] == pytest.approx(math.ceil(316 / workers) + wait_s + 1, abs=1)
