# yaml-language-server: $schema=../feitian.schema.json
name: locality
question: How many maps run where their input is, and what does it save, when the cluster is busy?
description: >-
  Jobs that scan files of Pangu share a cluster whose network between racks is narrow. A request that prefers the
  machines of its chunks is granted there first, then in their racks, then anywhere (the locality tree).
seed: 42
duration: 10m
sample_every: 5s

cluster:
  racks: 6
  machines_per_rack: 5
  machine: {cores: 4, memory: 16GiB, disks: 4, disk: hdd-2tb, nic: 1Gbit/s}
  network: {kind: tree, oversubscription: 10}
  clients: {machines: 2}

pangu:
  dataset: {bytes: 30GB, file_size: 512MiB}

fuxi: {}

load:
  - kind: fuxi-jobs
    name: scans
    clients: 3
    limit: 9
    jobs:
      - kind: mapreduce
        name: scan
        map:
          input: {files: /dataset/*, split: 64MiB}
          resources: {cpu: 1, memory: 2GiB}
          rate: 50MB/s
          output: {ratio: 0.001}
        reduce: {instances: 1, resources: {cpu: 1, memory: 2GiB}, time: 1s}

expect:
  - fuxi.jobs_failed_count == 0
  - fuxi.machine_local_ratio > 0.7
  - fuxi.rack_local_ratio > 0.85
