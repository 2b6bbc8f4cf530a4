# yaml-language-server: $schema=../feitian.schema.json
name: grow-and-shrink
question: What do tenants feel while a rack joins the platform and other machines leave it for good?
description: >-
  A rack of bare machines joins: Dayu installs them, then they take data and work. Later five machines are drained, and five
  others leave the cluster, one of them a server of Nuwa, whose place another machine takes. Data, jobs and the partitions of
  a table move off first. No file is lost, and no request fails for good.
seed: 42
duration: 8m
warmup: 10s
sample_every: 10s

cluster:
  racks: 6
  machines_per_rack: 10
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}

pangu:
  dataset: {bytes: 50GB, file_size: 256MiB}
  rebalance: {kind: threshold}
fuxi: {}
ots:
  workers: 5
  tables:
    - {name: usertable, records: 100000, partitions: 10}
dayu: {}

operations:
  - {kind: machine-add, at: 1m, target: {rack: r5}}
  - {kind: machine-drain, at: 3m, target: {machine: [r1/m5, r1/m6, r1/m7, r1/m8, r1/m9]}}
  - {kind: machine-decommission, at: 5m, target: {machine: [r2/m1, r2/m6, r2/m7, r2/m8, r2/m9]}}

load:
  - {kind: write, name: uploads, file_size: 64MiB, arrival: {kind: poisson, rate: 0.5/s}}
  - {kind: read, name: downloads, over: uploads, arrival: {kind: poisson, rate: 0.5/s}}
  - {kind: ycsb, name: rows, workload: b, arrival: {kind: poisson, rate: 5/s}}
  - kind: fuxi-jobs
    name: jobs
    arrival: {kind: poisson, rate: 2/min}
    jobs:
      - {kind: wordcount, maps: 20, reduces: 2, time: 20s}

expect:
  - pangu.chunks_lost == 0
  - pangu.drained_count == 10
  - pangu.drains_unfinished_count == 0
  - pangu.operations_failed_count == 0
  - ots.operations_failed_count == 0
  - fuxi.jobs_failed_count == 0
