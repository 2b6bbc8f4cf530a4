# yaml-language-server: $schema=../feitian.schema.json
name: stragglers
question: Some machines are slow. How much sooner is a job done with backup instances?
description: >-
  One machine in ten runs at a fifth of its speed. When nine tenths of a task are done, an instance that has run twice as
  long as the mean gets a backup elsewhere, and whichever ends first counts.
seed: 42
runs: 5
duration: 15m
sample_every: 5s

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: hdd-2tb}
  clients: {machines: 2}

fuxi:
  jobs: {backup: {enabled: true}}

load:
  - kind: fuxi-jobs
    name: etl
    clients: 1
    limit: 1
    jobs:
      - name: sort
        tasks:
          map: {instances: 160, time: {kind: uniform, low: 25s, high: 35s}, resources: {cpu: 1, memory: 2GiB}}
          reduce: {instances: 40, after: map, time: {kind: uniform, low: 25s, high: 35s}, resources: {cpu: 1, memory: 2GiB}}

faults:
  - {kind: machine-slow, at: 0s, factor: 5, target: {role: fuxi.tubo, mode: fixed, value: 2}}

expect:
  - fuxi.jobs_finished_count == 1
  - fuxi.jobs_unaccounted_count == 0

show: [fuxi.job_completion_s.mean, fuxi.backups_count]

sweep:
  fuxi.jobs.backup.enabled: [true, false]
