# yaml-language-server: $schema=./feitian.schema.json
name: placement
question: A rack of a cluster that is 30% full has no power for 12 hours. Under each placement policy, how long are chunks degraded, and how slow are reads?
description: >-
  Run this with `feitian compare`. With random, about 60 chunks have all replicas in that rack and must wait for it to
  return. With copyset, fewer servers can take part in the repair; in return it loses data less often when machines of
  several racks fail together. The fill is three replicas of 16 TB on 160 TB. Repair times
  grow with the data, so set cluster, pangu.dataset and load to your own before you quote a number.
  `feitian init --example pangu/placement` is the same comparison on 400 servers.
seed: 42
runs: 3
duration: 1d

cluster:
  racks: 8
  machines_per_rack: 5
  machine: {cores: 24, memory: 96GiB, disks: 2, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  model: batched
  request_budget: 500000        # reads that are simulated one by one, in windows
  replicas: 3
  chunk_size: 256MiB
  dataset: {bytes: 16TB, file_size: 1GiB}
  survey: {bursts: [3]}         # the risk of loss if three machines fail together

load:
  # A read takes a disk for 12.7 ms + 1 MiB / (150 MB/s) = 19.7 ms, so 1,000 a second keep 80 disks 25 % busy.
  - {kind: read, name: serving, read_size: 1MiB, arrival: {kind: poisson, rate: 1000/s}}

faults:
  - {kind: rack-power-loss, at: 10m, duration: 12h, target: {rack: r3}}

show: [pangu.time_at_risk_s, pangu.repair_read_latency_s.p99]

sweep:
  pangu.placement: [rack-spread, random, hdfs, copyset]       # the first is the baseline; see `feitian list policies`
