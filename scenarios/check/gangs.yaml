# yaml-language-server: $schema=../feitian.schema.json
extends: fuxi.yaml
name: check-gangs
question: Do gangs start and stop as a whole, and does the first waiting request keep its reservation, whatever fails?
description: >-
  For `feitian check`: the machines of `check/fuxi.yaml` without quota groups, and more work than fits on them. Gangs of
  several sizes, with exact, generous, wrong or no requested times, compete with ordinary jobs and with workers that need
  most of a machine. Some are urgent, and one runs until its user stops it.
duration: 14s
sample_every: 14s
fuxi:
  schedule: {groups: [], reserve_after: 50ms}
  jobs: {attempts: 20}
load:
  - kind: fuxi-jobs
    name: endless  # outlasts the faults, so it shows whether a gang continues without a member
    clients: 1
    limit: 1
    time_limit: 7s  # FX25 reports at the first inspection after faults_until + converge / 3, which is at 6.6 s
    jobs:
      - job: {name: train, tasks: {ranks: {gang: true, instances: 4, time: 1h, resources: &half {cpu: 0.5, memory: 1GB}}}}
  - kind: fuxi-jobs
    name: gangs
    order: round-robin
    arrival: {kind: constant, rate: 8/s}
    limit: 18
    jobs:
      - job: {name: unknown, tasks: {ranks: {gang: true, instances: 5, time: {kind: uniform, low: 500ms, high: 900ms}, resources: &two {cpu: 2, memory: 2GB}}}}
      - job: {name: tall, tasks: {ranks: {gang: true, instances: 4, time: 100ms, resources: &three {cpu: 3, memory: 8GB}}}}
      - job: &brief {name: brief, tasks: {ranks: {gang: true, instances: 4, time: 100ms, resources: &one {cpu: 1, memory: 1GB}}}}
      - job: {name: late, tasks: {ranks: {gang: true, instances: 4, time: 200ms, requested_time: 50ms, failures: 0.05, resources: *one}}}
      - job: *brief
      - job: {name: long, tasks: {ranks: {gang: true, instances: 7, time: 600ms, checkpoint_every: 200ms, requested_time: 700ms, resources: *two}}}
      - job: {name: wide, tasks: {ranks: {gang: true, instances: 16, time: 150ms, requested_time: 250ms, resources: *one}}}
      - job: {name: generous, tasks: {ranks: {gang: true, instances: 3, time: 200ms, requested_time: 2s, resources: *two}}}
      - job: {name: urgent, priority: 5, tasks: {ranks: {gang: true, instances: 5, time: 100ms, requested_time: 200ms, resources: *two}}}
  - kind: fuxi-jobs
    name: jobs
    order: round-robin
    start: 700ms
    arrival: {kind: constant, rate: 4/s}
    limit: 8
    jobs:
      - job: {name: small, tasks: {work: {instances: 12, time: {kind: exponential, mean: 150ms}, resources: *one}}}
      - job: {name: large, tasks: {work: {instances: 2, time: 100ms, resources: *three}}}
      - job:
          name: mixed
          tasks:
            load: {instances: 4, time: 60ms, resources: *half, output: {bytes: 1MiB}}
            ranks: {gang: true, instances: 6, time: 100ms, after: load, resources: *one}
      - job: {name: pressing, priority: 5, tasks: {work: {instances: 4, time: 100ms, resources: *one}}}
check:
  seeds: 50
  converge: 11s  # faults can hold back all 26 jobs, which take 10.2 s one after the other
  knobs:
    fuxi.schedule.backfill: [easy, easy, easy, none]
    fuxi.schedule.backfill_every: [0s, 0s, 100ms]
    fuxi.jobs.backoff: [0s, 0s, 50ms]
