"""A JobMaster that a cut-off FuxiMaster has started takes over its predecessor's workers when the partition heals."""

import pytest

from feitian_sim.scenario import build, load_text

CUT_OFF = """
name: second-job-master
duration: 60s
cluster: {racks: 5, machines_per_rack: 1, machine: {cores: 4, disks: 1, disk: ssd-1tb}}
fuxi: {masters: 2, session: 4s, rebuild: 1s, call: 500ms, heartbeat: {every: 300ms, timeout: 900ms, scan: 100ms}}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - job: {kind: dag, name: long, tasks: {work: {instances: 6, time: 30s, resources: {cpu: 1, memory: 1GB}}}}
faults:
  - {kind: process-kill, at: 2s, restart_after: 1s, target: {leader: fuxi.master}}
  - {kind: network-partition, at: 10s, duration: 10s, split: one, target: {leader: fuxi.master}}
check: {}
"""


@pytest.mark.slow
def test_instances_on_the_other_side_of_the_partition_run_once():
    """The cut-off FuxiMaster starts attempt 1002 beside itself at 10.9 s, and lists only that machine's workers to it.

    Two of the six instances ran there, and start again after its successor has declared that machine lost. No other does.
    """
    platform, pieces = build(load_text(CUT_OFF)), []
    platform.sim.facts.subscribe("fuxi.work_started", lambda _, fact: pieces.append(fact.piece))
    tables = platform.run().tables
    assert tables.read_column("fuxi.job_started", "attempt").tolist() == [1, 1002, 2001]
    assert len(pieces) == 6 + 2
    assert tables.read_column("fuxi.job_ended", "ok").tolist() == [True]
