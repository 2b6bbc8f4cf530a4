"""Fragmentation counts only resources that exist."""

import pytest

from feitian_sim.scenario import build, load_text

HOST_AND_MASTER_CRASH = """
name: overcommitted-after-a-failover
seed: 203
duration: 45s
cluster:
  racks: 10
  machines_per_rack: 1
  machine: {disks: 4, disk: hdd-12tb, cores: 32, memory: 128GiB}
  network: {kind: tree, uplink: 2500Mbit/s}
pangu: {log: {nvram: false}}
fuxi: {}
ecs: {}
ace:
  applications:
    - {name: shop, instances: 2, pages: {home: {steps: [{kind: compute, time: 50ms}]}}}
faults: [{kind: machine-crash, at: 30s, duration: 15s, target: {machine: r0/m0}}]
"""


@pytest.mark.slow
def test_a_host_that_is_overcommitted_for_a_moment_strands_nothing():
    tables = build(load_text(HOST_AND_MASTER_CRASH)).run().tables
    assert tables.read_column("ecs.sampled", "stranded_cores").min() == 0
