"""Client machines that a scenario does not state are as many as its loads need."""

import pytest

from feitian_sim.scenario import build, load_text

pytestmark = pytest.mark.slow


#: 18 servers, each with four disks of 150 MB/s: 10.8 GB/s. A client machine carries 1.25 GB/s.
CLUSTER = """
extends: hdfs
name: coded-writes
duration: 20s
cluster:
  racks: 9
  machines_per_rack: 2
  machine: {disks: 4, nic: 10Gbit/s, disk: {read_bandwidth: 150MB/s, write_bandwidth: 150MB/s}}
pangu: {placement: rack-spread, redundancy: rs-6-3, dataset: {bytes: 10GB}}
load:
  - {kind: write, file_size: 96MiB, clients_per_server: 4}
"""
READS = "load=[{kind: read, read_size: %s, %s}]"


@pytest.mark.parametrize(
    ("settings", "machines"),
    [
        ([], 18),
        # A third of the disks' bytes pass through the clients.
        (["pangu.redundancy=replicas-3"], 6),
        (["cluster.clients={machines: 2}"], 2),
        (["cluster.clients={nic: 5Gbit/s}"], 35),
        (["load=[]"], 4),
        ([READS % ("4KiB", "clients: 1000")], 4),
        ([READS % ("64MB", "clients: 3")], 4),
        ([READS % ("10MB", "arrival: {kind: poisson, rate: 100/s}")], 4),
        ([READS % ("10MB", "arrival: {kind: poisson, rate: 600/s}")], 10),
        ([READS % ("10MB", "arrival: {kind: poisson, rate: 100/s}, crowds: [{at: 1s, factor: 6}]")], 10),
    ],
)
def test_the_default_carries_twice_what_loads_and_servers_allow(settings: list[str], machines: int):
    loaded = load_text(CLUSTER, overrides=settings)
    assert loaded.scenario.cluster.client_config.machines == machines
    assert load_text(loaded.format_resolved_yaml()).scenario.cluster.client_config.machines == machines


@pytest.mark.release
@pytest.mark.parametrize("model", [pytest.param("explicit", marks=pytest.mark.slow), "batched"])
def test_coded_writes_are_limited_by_the_disks(model: str):
    """Four client machines would allow 4 x 1.25 GB/s / 1.5; the disks allow 10.8 GB/s / 1.5, less their seeks."""
    metrics = build(load_text(CLUSTER, overrides=[f"pangu.model={model}", "duration=10s"])).run().metrics
    assert 3.4e9 < metrics["pangu.write_bytes_per_s"] < 7.2e9
    assert metrics["hardware.busiest_client_nic_ratio"] < 0.5 < metrics["hardware.busiest_disk_ratio"]
