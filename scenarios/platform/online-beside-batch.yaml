# yaml-language-server: $schema=../feitian.schema.json
name: online-beside-batch
question: How long do tenants wait for rows while Fuxi sorts and Pangu repairs on the same disks, with and without classes of traffic?
description: >-
  A table of OTS is stored on the disks of a cluster that also sorts 40 GB: maps read and write them, and reduces pull all
  that over the network. After 40 s a machine is lost, and Pangu copies what it had. Most reads of rows go to a disk, and
  updates wait for three. With classes, they wait for the rest of one piece of a bulk transfer; without, behind all of them.
seed: 11
duration: 260s
warmup: 25s
sample_every: 1s

cluster:
  racks: 6
  machines_per_rack: 2
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: hdd-2tb, nic: 10Gbit/s}
  sharing: {}
  clients: {machines: 2}

pangu:
  dataset: {bytes: 40GB, file_size: 256MiB}
  heartbeat: {timeout: 10s}
  repair: {rate: 100MB/s, delay: 0s}
fuxi: {}
ots:
  workers: 6
  storage: {cache: 8MiB}
  tables:
    - {name: usertable, records: 1000000, partitions: 12}

load:
  - {kind: ycsb, name: users, workload: b, arrival: {kind: poisson, rate: 20/s}}
  - kind: fuxi-jobs
    name: batch
    clients: 1
    limit: 1
    start: 15s
    jobs:
      - kind: mapreduce
        name: sort
        map:
          input: {files: /dataset/*, split: 256MiB}
          resources: {cpu: 1, memory: 2GiB}
          rate: 200MB/s
          output: {ratio: 1}
        reduce:
          instances: 60
          resources: {cpu: 1, memory: 2GiB}
          rate: 200MB/s
          output: {to: pangu, ratio: 1}

faults:
  - {kind: machine-loss, at: 40s, target: {machine: r5/m1}}

expect:
  - ots.operations_failed_count == 0
  - pangu.chunks_lost == 0

sweep:
  cluster.sharing.classes: [true, false]
