# yaml-language-server: $schema=../feitian.schema.json
name: coding
question: What do erasure codes save in space against three replicas, and what do they cost in repair and to readers?
description: >-
  The same data, load and failures under four schemes. A disk fails, and later two machines in different racks are lost for
  good. Files that are written meanwhile have three replicas, and become stripes a minute after they are sealed.
  `feitian compare scenarios/pangu/coding.yaml` simulates it. `feitian place` on the same file counts what a burst of
  failures would destroy. The dataset is small, so that each piece can be simulated; compare the schemes with each other, and
  take absolute risks and times from a full cluster.
seed: 42
runs: 3
duration: 15m
sample_every: 5s

cluster:
  racks: 20
  machines_per_rack: 5
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

pangu:
  redundancy: rs-6-3
  coding: {delay: 1m}
  heartbeat: {timeout: 2m}
  dataset: {bytes: 500GB, file_size: 1GiB}
  survey: {bursts: [4, 3, 5, 10]}

load:
  - {kind: write, name: ingest, file_size: 256MiB, arrival: {kind: poisson, rate: 6/min}, stop: 11m}
  - {kind: read, name: serving, read_size: 8MiB, arrival: {kind: poisson, rate: 5/s}}

faults:
  - {kind: disk-fail, at: 1m, target: {machine: r7/m2, mode: one}}
  - {kind: machine-loss, at: 3m, target: {machine: r11/m3}}
  - {kind: machine-loss, at: 3m, target: {machine: r15/m4}}

expect:
  - pangu.chunks_lost == 0
  - pangu.wrong_bytes_count == 0
  - pangu.replicas_missing_count == 0
  - pangu.operations_failed_count == 0

show: [pangu.usd_per_tb_year, pangu.repair_read_bytes, pangu.time_at_risk_s, pangu.read_latency_s.p99]

sweep:
  pangu.redundancy: [replicas-3, rs-6-3, rs-10-4, lrc-12-2-2]

expected_warnings:
  # The baseline has replicas.
  - pangu.coding.delay has no effect without an erasure code
  # The dataset is small so that every repair can be simulated.
  - the disks are less than
