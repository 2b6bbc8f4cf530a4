# yaml-language-server: $schema=../../feitian.schema.json
extends: fuxi.yaml
name: check-stops
question: Does a worker stay away when it is stopped before it has started, and is every end of a process heard at last?
description: >-
  For `feitian check`: the cell of `check/fuxi.yaml` with fewer cores. Twice, a job takes the whole idle cell, and an urgent
  job takes it away a moment later, while most of the Tubos are down. So workers are stopped while they start, or before
  their Tubo has heard of them.
duration: 7s
sample_every: 7s
cluster: {machine: {cores: 2}}
fuxi:
  schedule: {adjust_every: 100ms}
load:
  - kind: fuxi-jobs
    name: wide
    arrival: {kind: constant, rate: 1/s}
    limit: 2
    jobs:
      - job:
          kind: dag
          name: wide
          group: blue
          tasks:
            plan: {instances: 1, time: 60ms, resources: &unit {cpu: 1, memory: 1GB}}
            work: &work {instances: 12, time: 150ms, after: {plan: {pattern: none}}, resources: *unit}
  - kind: fuxi-jobs
    name: urgent
    arrival: {kind: constant, rate: 1/s}
    limit: 2
    jobs:
      - job:
          kind: dag
          name: urgent
          group: blue
          priority: 5
          tasks:
            plan: {instances: 1, time: 130ms, resources: *unit}
            work: *work
faults:
  # Each falls between the start of the JobMasters and the end of the first plan.
  - &outage
    kind: process-kill
    at: 1230ms
    restart_after: {kind: uniform, low: 200ms, high: 300ms}
    target: {role: fuxi.tubo, mode: percent, value: 75}
  - {<<: *outage, at: 2130ms}
check:
  keep_faults: true
  converge: 4s
