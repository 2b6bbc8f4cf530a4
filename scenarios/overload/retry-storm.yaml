# yaml-language-server: $schema=../feitian.schema.json
name: retry-storm
question: Does a web application at 60 % load come back after a crowd of ten seconds?
description: >-
  It does not. Three cores serve 15 pages a second, and 9 arrive. During the crowd, pages outlast their timeout and are tried
  three times. Three times 60 % is more than the capacity, so the retries sustain the overload when the crowd has gone: a
  metastable failure. Try `--set 'ace.applications[0].routing.retry_budget=10%'`.
duration: 3m
warmup: 30s

cluster:
  racks: 4
  machines_per_rack: 2
  machine: {cores: 16, memory: 64GiB, disks: 1, disk: ssd-1tb}
  clients: {machines: 2}

pangu: {}
fuxi: {}
ecs: {}

ace:
  applications:
    - name: news
      pages: {article: {steps: [{kind: compute, time: 200ms}]}}
      flavour: t-small
      instances: 3
      threads: 500
      routing: {attempt_timeout: 2s, attempts: 3, retry_budget: null}

load:
  - kind: web
    name: readers
    application: news
    visit: 1
    arrival: {kind: poisson, rate: 9/s}
    crowds: [{at: 60s, factor: 3, rise: 0s, duration: 10s}]

show: [ace.goodput_per_s, ace.goodput_recovery_s, ace.attempts_ratio, ace.abandoned_per_s]
