# yaml-language-server: $schema=../feitian.schema.json
name: flow-control
question: A server that takes 20 ms for each request gets 200 large ones at once from each caller, or 1. What does it hold, and does the latency of its neighbour change?
description: >-
  The callers of both servers run on the same machines, and both servers on one, so they share proxies and connections.
  Without credits the slow server's memory would grow by the whole flood. With one outstanding request for each
  caller there is no flood. The latency is that of the load `quick`.
seed: 42
duration: 30s
warmup: 5s
sample_every: 1s

cluster:
  racks: 2
  machines_per_rack: 5
  machine: {cores: 8, disks: 1, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 1}

load:
  - kind: rpc
    name: quick
    servers: {machines: [r0/m0]}
    callers: {machines: [r1/m0, r1/m1, r1/m2, r1/m3], per_machine: 2}
    arrival: {kind: poisson, rate: 400/s}
    deadline: 5s
  - kind: rpc
    name: flood
    servers: {machines: [r0/m0]}
    callers: {machines: [r1/m0, r1/m1, r1/m2, r1/m3], per_machine: 4}
    outstanding: 200
    request_size: 64KiB
    service: {kind: exponential, mean: 20ms}
    deadline: 1h
    measured: false
    stop: 30s

sweep:
  "load[1].outstanding": [200, 1]

expect:
  - kuafu.server_held_bytes <= 17MiB
  - kuafu.rpc_latency_s.p99 < 20ms
