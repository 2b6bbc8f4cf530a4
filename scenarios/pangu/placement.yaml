# yaml-language-server: $schema=../feitian.schema.json
name: placement
question: Which placement of replicas recovers fastest, loses least in a burst, and costs the least?
description: >-
  The default comparison: `feitian compare scenarios/pangu/placement.yaml`. Every policy meets the same load, the same
  rack that loses power for good and the same machines that do not come back. What a burst of 1 % of the machines would
  take is counted from the layout (pangu.survey), since it is too rare to be simulated. A rule of rack-distinct
  replicas helps against the rack and not against the burst: a planner needs both. The cost is for full disks. The
  risks and times are for this small dataset; `feitian place` with `--set pangu.dataset.bytes=500TB` shows how risks grow.
seed: 42
runs: 10
duration: 20m
warmup: 1m

cluster:
  racks: 50
  machines_per_rack: 20
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  replicas: 3
  heartbeat: {timeout: 1m}
  repair: {rate: 50MB/s}
  dataset: {bytes: 4TB, file_size: 1GiB}
  survey: {bursts: [1%, 3, 4, 5, 20, 50, 100, 200]}

load:
  - {kind: write, name: ingest, file_size: 64MiB, arrival: {kind: poisson, rate: 0.5/s}}
  - {kind: read, name: serving, read_size: 64MiB, arrival: {kind: poisson, rate: 1/s}}

faults:
  - {kind: rack-power-loss, at: 3m, duration: 1h, target: {rack: r3}}
  - {kind: machine-crash, at: 9m, duration: 1h, target: {role: pangu.chunkserver, mode: percent, value: 1%}}

expect:
  - pangu.wrong_bytes_count == 0

show: [pangu.burst_loss_ratio, pangu.time_at_risk_s, pangu.usd_per_tb_year]

sweep:
  pangu.placement: [rack-spread, random, hdfs, pangu, copyset]

expected_warnings:
  # The dataset is small so that every repair can be simulated.
  - the disks are less than
