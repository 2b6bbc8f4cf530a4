# yaml-language-server: $schema=../feitian.schema.json
name: cures
question: Which policy of the clients, or of the server, ends a retry storm?
description: >-
  A worker of OTS serves 10 reads a second, and 6 arrive; for 20 s, four times as many do. Each policy of the clients meets
  each admission policy of the worker. With neither, the worker keeps serving requests that are about to time out, and
  goodput does not recover.
duration: 3m
warmup: 30s

cluster: {racks: 4, machines_per_rack: 2}
pangu: {dataset: {bytes: 1GiB}}
fuxi: {}
ots:
  workers: 1
  cost: {read: 200ms}
  tables: [{name: usertable, records: 1000}]

load:
  - kind: ycsb
    name: readers
    workload: c
    arrival: {kind: poisson, rate: 6/s}
    crowds: [{at: 60s, factor: 4, rise: 0s, duration: 20s}]

show: [ots.goodput_recovery_s, ots.goodput_per_s, ots.attempts_ratio, ots.abandoned_per_s, ots.shed_per_s]

sweep:
  ots.client: [{}, {retry_budget: 10%}, {circuit_breaker: {}}]
  ots.admission:
    - {}
    - {max_queue: 10}
    - {drop_expired: predicted}
    - {order: adaptive-lifo}
    - {codel: {target: 200ms, interval: 1s}}
