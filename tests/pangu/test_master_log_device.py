"""The masters' log does not share a disk with chunks, unless the scenario says so."""

import pytest

from feitian_sim.scenario import build, load_text

WRITES = """
name: shared-log
duration: 5m
cluster:
  racks: 10
  machines_per_rack: 6
  machine: {disks: 1, disk: {capacity: 2TB, read_bandwidth: 100MB/s, write_bandwidth: 100MB/s}}
  machines: [{name: big, per_rack: 1, machine: {disk: {preset: hdd-2tb, capacity: 8TB}}}, {name: small}]
pangu: {model: batched, replicas: 2, placement: crush, dataset: {bytes: 10TB}}
load:
  - {kind: write, file_size: 64MiB, clients: 240}
"""


def test_other_settings_of_the_log_keep_its_device_and_the_resolved_scenario_keeps_the_choice():
    assert load_text(WRITES, overrides=["pangu.log.window=2"]).scenario.pangu.log.nvram
    shared = load_text(WRITES, overrides=["pangu.log.nvram=false"])
    assert not load_text(shared.format_resolved_yaml()).scenario.pangu.log.nvram


@pytest.mark.release
@pytest.mark.parametrize(("settings", "bytes_per_s"), [([], 879e6), (["pangu.log.nvram=false"], 592e6)])
def test_only_a_log_that_shares_a_disk_slows_writes(settings: list[str], bytes_per_s: float):
    """Ten large disks take 44 % of the replicas, which bounds writes at 10 x 100 MB/s / 0.44 / 2 = 1,140 MB/s."""
    loaded = load_text(WRITES, overrides=settings)
    metrics = build(loaded).run().metrics
    assert metrics["pangu.write_bytes_per_s"] == pytest.approx(bytes_per_s, rel=0.15)
