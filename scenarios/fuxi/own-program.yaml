# yaml-language-server: $schema=../feitian.schema.json
name: own-program
question: What does the skew of a join's keys cost, with jobs and tasks that a user's own classes describe?
description: >-
  own_program.py has a class that describes jobs (Join) and classes that say what instances do (Scan, SkewedJoin): how much
  of their files they read, how long they compute, what they leave, and which attempt fails. Skew 0 spreads the work of a
  join evenly; with skew 1 one reduce has most of it, and the job ends when that one does.
seed: 42
duration: 1m
sample_every: 1s

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 4, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 1}

pangu:
  dataset: {bytes: 8GB, file_size: 1GiB}

fuxi: {}

load:
  - kind: fuxi-jobs
    name: join
    clients: 1
    limit: 3
    jobs:
      - {kind: "own_program.py:Join", reduces: 8, skew: 1.0}

expect:
  - fuxi.jobs_finished_count == 3
  - fuxi.jobs_unaccounted_count == 0
  # 120 scans of 64 MiB and 8, 9 and 10 reduces; in each job one scan runs twice.
  - fuxi.instances_count == 387
  - fuxi.reruns_count == 3
  # With skew, the largest reduce of each job gets a backup, which has the same work and cannot win.
  - fuxi.backups_count <= 3

sweep:
  load[0].jobs[0].skew: [0.0, 1.0]
