# yaml-language-server: $schema=../feitian.schema.json
name: wordcount
question: How long does it take to count the words of 20 GB, and where does the time go?
description: >-
  Maps read chunks of files in Pangu, on machines that have them where they can, and leave a twentieth of what they
  read; reduces pull their parts from all maps and write to Pangu. Workers need a package of 400 MB.
seed: 42
duration: 90s
sample_every: 1s

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 8, memory: 32GiB, disks: 4, disk: hdd-2tb, nic: 1Gbit/s}
  network: {kind: tree, oversubscription: 2}
  clients: {machines: 2}

pangu:
  dataset: {bytes: 20GB, file_size: 1GiB}

fuxi:
  packages: {wordcount: {size: 400MB, copies: 4}}

load:
  - kind: fuxi-jobs
    name: count
    clients: 1
    limit: 1
    start: 20s
    jobs:
      - kind: mapreduce
        name: words
        map:
          input: {files: /dataset/*, split: 64MiB}
          resources: {cpu: 1, memory: 2GiB}
          rate: 40MB/s
          output: {ratio: 0.05}
          package: wordcount
        reduce:
          instances: 20
          resources: {cpu: 1, memory: 2GiB}
          rate: 40MB/s
          output: {to: pangu, ratio: 0.2}
          package: wordcount

expect:
  - fuxi.jobs_finished_count == 1
  - fuxi.jobs_unaccounted_count == 0
  - fuxi.machine_local_ratio > 0.8
  - fuxi.job_completion_s.max < 2m
