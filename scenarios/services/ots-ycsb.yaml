# yaml-language-server: $schema=../feitian.schema.json
name: ots-ycsb
question: How does the latency of reads and updates grow with the load that is offered to a table?
description: >-
  Workload A of YCSB, half reads and half updates, on a table of 100,000 records that two workers serve, with one core each.
  A read computes 185 us and an update 226 us, so together they can do 9,700 operations a second. The load is open-loop: its
  request rate does not depend on the responses.
seed: 5
duration: 5500ms
sample_every: 100ms
warmup: 4s

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 4}

pangu: {dataset: {bytes: 256MiB, file_size: 16MiB}}
fuxi: {}
ots:
  workers: 2
  threads: 1
  resources: {cpu: 1, memory: 4GiB}
  tables:
    - {name: usertable, records: 100000, partitions: 8}

load:
  - {kind: ycsb, name: users, workload: a, arrival: {kind: poisson, rate: 6000/s}}

expect:
  - ots.operations_failed_count == 0
  - ots.operations_per_s > 900
  - ots.read_latency_s.p99 < 1s
  - ots.update_latency_s.p99 < 1s

sweep:
  load[0].arrival.rate: [1000/s, 5000/s, 9000/s]
