# yaml-language-server: $schema=../feitian.schema.json
extends: spark
name: spark-terasort
question: Does a sort whose shuffle has millions of small parts on hard disks take as long as it did on Spark?
description: >-
  Apache Uniffle, docs/benchmark.md, the run of plain Spark 2.4.6: 1 TB sorted on six machines with 176 cores, 265 GiB
  and ten hard disks each, by 100 executors with four cores and 10 GiB. 7,600 maps wrote 521 GiB for the shuffle in 7.3
  minutes, and 7,600 reduces wrote 1 TB in 16 minutes. A map has 9.7 kB for each reduce, so one seek for every part would
  take 3.4 hours. The executors and the system leave 91 GiB of each machine free, for 87 GiB of output, but the input and
  the result evict most of that. With read-ahead, 13 parts share a seek, which leaves 15 minutes of seeks.
  Here the data, the tasks, the workers and each machine's memory, disks and NIC are a tenth of that. The load of a disk,
  the 19 waves of tasks and the size of a part are the same, and so is the time.
  Executors stay on their machines, so a machine offers only their cores.
  No constant is fitted, but the model of the cache was developed with this sort in view, so it is no blind prediction.
  Not published are the disks' speed (here the preset of their size), the system's memory (the default),
  the copies and the block size (HDFS's defaults), and the time to compute (here none). "265G" is read as GiB, and the
  network's "10GB/s" as 10 Gbit/s.
seed: 42
duration: 1h
sample_every: 20s

cluster:
  racks: 1
  machines_per_rack: 6
  machine: {cores: 7, memory: 26.5GiB, disks: 1, disk: hdd-4tb, nic: 1Gbit/s}
  clients: {machines: 1}

pangu:
  replicas: 3
  chunk_size: 128MiB
  dataset: {bytes: 100.016GB, file_size: 131.6MB}

fuxi:
  resources: {reserved_memory: 760MB}

load:
  - kind: fuxi-jobs
    name: sort
    clients: 1
    limit: 1
    start: 20s
    jobs:
      - name: terasort
        tasks:
          map:
            input: {files: /dataset/*}
            workers: 40
            resources: {cpu: 1, memory: 2.5GiB}
            output: {bytes: 73.6MB}
          reduce:
            after: map
            instances: 760
            workers: 40
            resources: {cpu: 1, memory: 2.5GiB}
            sort: {part: 9.7kB, moves: 1}
            output: {to: pangu, bytes: 131.6MB}

expect:
  - fuxi.jobs_finished_count == 1
  - fuxi.jobs_unaccounted_count == 0

validation:
  source: Apache Uniffle, github.com/apache/incubator-uniffle, docs/benchmark.md, "Tera Sort"
  quick: false
  quantities:
    - quantity: time of the sort
      class: calibrated
      metric: fuxi.job_completion_s.max
      published: 1398s
      # Within a factor of 1.5 on either side.
      tolerance: 33%
      source: vanilla Spark, overall time, 7.3 and 16 minutes
