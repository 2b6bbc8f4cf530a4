"""A cluster whose results can be worked out by hand.

Three machines, each in its own rack and with one disk of 4 GB, hold 18 chunks of 100 MB with two replicas. The placement
takes the emptiest servers, so each holds 12 replicas. The loss of a disk is known at once, and that of a machine after
100 s. One repair runs at a time, and takes 20 s. Only the bandwidth of the disks delays a request.
"""

from pathlib import Path

DETECTION_S = 100
#: The repair of one replica.
COPY_S = 20
_SCENARIO = """\
name: by-hand
duration: 10m
sample_every: 10s
cluster:
  racks: 3
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 1000Gbit/s
    power: {watts: [100, 300]}
    disk: {capacity: 4GB, read_bandwidth: 100MB/s, write_bandwidth: 100MB/s, seek: 0s, sync_latency: 0s, watts: [10, 30]}
  sharing: {normal: 4, background: 1, disk_quantum: 64KiB}
  costs: {machine_usd: 1000, raw_tb_usd: 500000, life_years: 4, kwh_usd: 0.2, power_usage_effectiveness: 1.5}
pangu:
  model: batched
  replicas: 2
  placement: {kind: pangu, sample: 32}
  chunk_size: 100MB
  dataset: {bytes: 1.8GB, file_size: 100MB}
  heartbeat: {every: 1s, timeout: 100s}
  repair: {per_cluster: 1, rate: 5MB/s}
  survey: {fill_limit: 80%}
"""


def write_scenario(folder: Path) -> Path:
    """Write the scenario into ``folder``, and return its path."""
    path = folder / "by-hand.yaml"
    path.write_text(_SCENARIO, encoding="utf-8")
    return path
