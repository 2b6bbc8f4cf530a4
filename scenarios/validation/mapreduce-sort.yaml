# yaml-language-server: $schema=../feitian.schema.json
name: mapreduce-sort
question: Do backup instances save as much of a sort as MapReduce measured, and does the loss of workers cost as little?
description: >-
  Dean, Ghemawat, "MapReduce", OSDI 2004, sections 5.3 to 5.5: 1 TB sorted on about 1,700 machines with two disks and
  gigabit NICs, in 15,000 maps of 64 MB and 4,000 reduces, at most one reduce on a machine at a time, the output stored
  twice. Here at a tenth of its size in all of it: 170 machines, 100 GB, 1,500 maps, 400 reduces, a tenth of the 100 to
  200 Gbit/s of the network's core. Input is read from Pangu, mostly from the machine's own disk; maps leave theirs on local
  disks, the shuffle crosses NICs, uplinks and core; output goes to Pangu.
  Maps scan at the 17 MB/s of a machine that section 5.2 measured (30 GB/s on 1,764 machines), shared by two at a time. Three
  things are not published and fitted. Reduces compute 30 s at least (the first end about 100 s after the maps) and at most
  what makes the whole take 891 s. Three machines of 170 compute slower throughout, so much that the sort takes 1,283 s without
  backups: five reduces of 4,000 were left at the end then; which ones slow machines get decides, so that this is one draw
  of many. And "close to completion", from when on MapReduce runs what is left a second time, is 80 % of a task: with 90 %,
  Fuxi's own, a backup starts too late to save more than 14 % (1,109 s for 1,282 s, before the rest was fitted).
  What is predicted is what it costs to lose workers. Machines restart here, within 10 s, since what a killed worker had left
  for reduces was lost too.
seed: 42
duration: 40m
sample_every: 10s

cluster:
  racks: 5
  machines_per_rack: 34
  machine:
    cores: 4
    memory: 4GB
    disks: 2
    disk: {capacity: 160GB, read_bandwidth: 40MB/s, write_bandwidth: 40MB/s}
    nic: 1Gbit/s
  network: {kind: tree, oversubscription: 5, core: 15Gbit/s}
  clients: {machines: 1}

pangu:
  replicas: 2
  dataset: {bytes: 96000MiB, file_size: 640MiB}

fuxi:
  resources: {reserved_memory: 1.5GB, storage: 40GB, virtual: {map: 2, reduce: 1}}
  jobs:
    backup: {finished: 80%, factor: 1}

load:
  - kind: fuxi-jobs
    name: sort
    clients: 1
    limit: 1
    start: 20s
    jobs:
      - kind: mapreduce
        name: sort
        streaming: true
        map:
          input: {files: /dataset/*, split: 64MiB}
          resources: {cpu: 1, memory: 256MB, virtual: {map: 1}}
          rate: 8.5MB/s
          output: {ratio: 1}
        reduce:
          instances: 400
          resources: {cpu: 1, memory: 512MB, virtual: {reduce: 1}}
          time: {kind: uniform, low: 30s, high: 370s}
          output: {to: pangu, ratio: 1}

faults:
  - {kind: machine-slow, at: 0s, factor: 3.7, target: {machine: "r[024]/m20", mode: all}}

expect:
  - fuxi.jobs_finished_count == 1
  - fuxi.jobs_unaccounted_count == 0

calibrated: ["load[0].jobs[0].job.reduce.time.high", "faults[0].factor", fuxi.jobs.backup.finished]

validation:
  source: Dean, Ghemawat, "MapReduce", OSDI 2004, sections 5.3 to 5.5
  quick: false
  quantities:
    - quantity: time of the sort
      class: calibrated
      metric: fuxi.job_completion_s.max
      published: 891s
      tolerance: 10%
      source: section 5.3
    - quantity: time without backup instances
      class: calibrated
      metric: fuxi.job_completion_s.max
      published: 1283s
      given: {fuxi.jobs.backup.enabled: false}
      tolerance: 10%
      source: section 5.4, 44 % more
    - quantity: time when 20 of 170 workers are lost
      class: prediction
      metric: fuxi.job_completion_s.max
      published: 933s
      given:
        faults:
          - {kind: machine-slow, at: 0s, factor: 3.7, target: {machine: "r[024]/m20", mode: all}}
          - {kind: machine-crash, at: 4m, duration: 10s, target: {machine: "r*/m2[5-8]", mode: all}}
      tolerance: 5%
      source: section 5.5, 200 of 1,746, 5 % more
