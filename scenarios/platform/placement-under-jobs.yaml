# yaml-language-server: $schema=../feitian.schema.json
name: placement-under-jobs
question: >-
  A cluster of 25 racks loses one. How does the placement change recovery, jobs and reads? Jobs and reads run for the first
  6 minutes; repair then finishes alone.
description: >-
  Run this with `feitian compare`. The disks are 60 % full, so the rack held 28.8 TB. Jobs scan the dataset, shuffle twice and
  write to Pangu, on the same disks and links as repair and the readers. Shennong watches every machine. The 50 machines are a
  twentieth of a cluster of 1,000, with the same data, load and uplink capacity for each machine, so repair takes as long.
seed: 42
runs: 1
duration: 45m
sample_every: 1m

cluster:
  racks: 25
  machines_per_rack: 2
  machine: {cores: 24, memory: 96GiB, disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
  clients: {machines: 2}

pangu:
  model: batched
  request_budget: 20000
  # A row of the table stands for 14 chunks.
  max_pieces: 800000
  heartbeat: {timeout: 1m}
  dataset: {bytes: 240TB, file_size: 1GiB}

fuxi: {model: batched}

shennong:
  # No dashboard of every disk: it would take much of the CPU time, and the alarm does not need it.
  analysis: {metrics: [machine.cpu_busy_ratio]}
  rules:
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 30s, detects: [machine-loss]}

load:
  - {kind: read, name: serving, class: online, read_size: 64KiB, arrival: {kind: poisson, rate: 1000/s}, stop: 6m,
     max_in_flight: 1000000}
  - kind: fuxi-jobs
    name: etl
    arrival: {kind: poisson, rate: 0.1/s}
    stop: 6m
    jobs:
      - name: etl
        tasks:
          scan:
            input: {bytes: 16GiB, split: 256MiB}
            resources: {cpu: 2, memory: 4GB}
            time: {kind: uniform, low: 2s, high: 6s}
            rate: 50MB/s
            output: {ratio: 0.5}
          join:
            instances: 16
            after: scan
            resources: {cpu: 2, memory: 4GB}
            time: {kind: uniform, low: 2s, high: 6s}
            rate: 100MB/s
            output: {ratio: 0.25}
          store:
            instances: 4
            after: join
            resources: {cpu: 2, memory: 4GB}
            time: {kind: uniform, low: 2s, high: 6s}
            output: {to: pangu, ratio: 1}

faults:
  - {kind: machine-loss, at: 3m, target: {rack: r20, mode: all}}

show:
  - pangu.time_at_risk_s
  - fuxi.job_completion_s.mean
  - fuxi.machine_local_ratio
  - pangu.read_latency_s.p99
  - hardware.uplink_bytes
  - shennong.detect_s.p50

sweep:
  pangu.placement: [pangu, hdfs, rack-spread]

expect:
  - pangu.chunks_lost == 0
  - fuxi.jobs_failed_count == 0

