# yaml-language-server: $schema=../feitian.schema.json
name: ace-release
question: What do users notice when a good version of an application is released, a bad one, and one that never gets healthy?
description: >-
  An application with four instances gets 10 requests a second. At two minutes a good version is released, at four minutes one
  that answers a third of its requests with an error, and at six one that passes no health check. The last two are rolled
  back. At eight minutes the developer goes back to the first version. Monitoring watches the errors of the routers.
duration: 10m
warmup: 30s
sample_every: 2s

cluster:
  racks: 4
  machines_per_rack: 4
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}

pangu: {}
fuxi: {}
ecs: {}

ace:
  applications:
    - name: shop
      pages:
        home: {steps: [{kind: compute, time: {kind: exponential, mean: 20ms}}]}
        order: {steps: [{kind: compute, time: 30ms}], side_effects: true}
      instances: 4
      versions:
        - {version: '1.0'}
        - {version: '1.1'}
        - {version: '1.2', errors: 33%}
        - {version: '1.3', healthy: false}
      releases:
        - {at: 2m, version: '1.1'}
        - {at: 4m, version: '1.2'}
        - {at: 6m, version: '1.3'}
        - {at: 8m, version: '1.0'}
      rollout: {healthy_within: 1m}

shennong:
  rules:
    - {name: errors-of-pages, kind: threshold, metric: ace.errors_ratio, above: 0.01, for: 0s}
    - {name: users-wait, kind: threshold, metric: ace.waiting_count, above: 100}

load:
  - {kind: web, name: users, application: shop, arrival: {kind: poisson, rate: 10/s}, pages: {home: 9, order: 1}}

expect:
  - ace.rolled_back_count == 2
  - ace.errors_ratio < 0.01
