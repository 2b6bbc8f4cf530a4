# yaml-language-server: $schema=../feitian.schema.json
extends: queries.yaml
name: check-outputs
question: Does only one attempt's output become visible, and is the rest deleted?
description: >-
  For `feitian check`: the cell of `check/queries.yaml` without ODPS. Jobs add files to one directory. Some are stopped while they
  write or commit.
duration: 12s
sample_every: 12s
odps: null
load:
  - kind: fuxi-jobs
    name: writers
    clients: 2
    stop: 3s
    jobs:
      - &job
        name: make
        tasks:
          write:
            instances: 4
            time: {kind: uniform, low: 50ms, high: 400ms}
            output: {to: pangu, bytes: 1200KiB, path: /table}
          copy: {instances: 2, after: write, time: 50ms, output: {to: pangu, ratio: 0.25, path: /table}}
  - {kind: fuxi-jobs, name: stopped, clients: 1, stop: 3s, time_limit: {kind: uniform, low: 500ms, high: 1s}, jobs: [*job]}
check:
  faults_until: 3s
  converge: 8s
