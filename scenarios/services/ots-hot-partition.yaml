# yaml-language-server: $schema=../feitian.schema.json
name: ots-hot-partition
question: How soon does a table that has outgrown one worker get the others?
description: >-
  A table starts as one partition. Each operation computes 2 ms, so its worker could do 500 a second, and it receives 400:
  requests queue. The partition is split by its load, again and again, and the parts move to the other workers, each
  closed for a moment only. Zipf's law makes some records popular, which are scattered over the table.
seed: 4
duration: 50s
sample_every: 1s
warmup: 5s

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 4}

pangu: {dataset: {bytes: 256MiB, file_size: 128MiB}}
fuxi:
  services: {renew_every: 1s, check_every: 1s, settle: 4s}
ots:
  workers: 4
  threads: 1
  resources: {cpu: 1, memory: 4GiB}
  cost: {read: 2ms, write: 2ms}
  hot: {split_above: 80/s, move_above: 150/s, imbalance: 1.2}
  tables:
    - {name: usertable, records: 50000, partitions: 1}

load:
  - {kind: ycsb, name: users, workload: b, arrival: {kind: poisson, rate: 400/s}}

expect:
  - ots.operations_failed_count == 0
  - fuxi.concurrent_owners_max_count == 1
  - fuxi.partitions_split_count > 2
  - fuxi.partitions_migrated_count > 2

expected_warnings:
  # A partition that has split or moved starts with an empty cache.
  - is still rising
