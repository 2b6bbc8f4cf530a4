"""A disk is busy for no longer than its work lasts."""

import pytest

from feitian_sim.scenario import build, load_text

SORT = """\
name: sort
duration: 15s
cluster: {racks: 1, machines_per_rack: 3, machine: {disks: 1, cores: 8, memory: 16GiB}}
fuxi: {jobs: {shuffle: {page_cache: false}}}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - name: sort
        tasks:
          map: {instances: 30, time: 1ms, output: {bytes: 1MB}, resources: {cpu: 1, memory: 1GiB}}
          reduce: {instances: 30, after: map, time: 1ms, resources: {cpu: 1, memory: 1GiB}}
"""


@pytest.mark.slow
def test_the_seeks_of_a_shuffle_count_once_as_busy_time() -> None:
    """Each of the 900 parts takes one seek of 12.7 ms, and no disk works for longer than the job runs."""
    result = build(load_text(SORT)).run()
    totals_s = result.tables.lookup("hardware.metered", "meter", "total")
    transfers_s = totals_s["disk.read"] + totals_s["disk.write"] + totals_s["disk.sync"]
    assert totals_s["disk"] - transfers_s == pytest.approx(900 * 0.0127, rel=0.1)
    busiest_s = result.metrics["hardware.busiest_disk_ratio"] * totals_s["measured"]
    assert busiest_s <= result.metrics["fuxi.job_completion_s.mean"]
