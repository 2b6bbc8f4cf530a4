# yaml-language-server: $schema=../feitian.schema.json
name: mm1k
question: Does a bounded queue reject as many requests as M/M/1/K says?
description: >-
  One server thread needs 10 ms for a call, exponentially distributed. It holds K calls: one in service and max_queue waiting.
  An arrival is rejected with probability B = (1 - rho) rho^K / (1 - rho^(K + 1)). Rejections are counted over 100 s.
seed: 42
runs: 5
duration: 101s
warmup: 1s

cluster:
  racks: 1
  machines_per_rack: 2
  machine: {disks: 1}

load:
  - kind: rpc
    callers: {machines: [r0/m0]}
    servers: {machines: [r0/m1]}
    arrival: {kind: poisson, rate: 80/s}
    service: {kind: exponential, mean: 10ms}
    admission: {max_queue: 2}

validation:
  source: Kleinrock, Queueing Systems, vol. 1, section 3.6
  quantities:
    - quantity: calls that M/M/1/3 rejects at 80 % load
      class: analytic
      metric: kuafu.rpc_failed_count
      published: 1387.5
      tolerance: 5%
      source: B = 0.2 x 0.512 / 0.5904 = 0.17344, of 8,000 calls
    - quantity: calls that M/M/1/5 rejects at 150 % load
      class: analytic
      metric: kuafu.rpc_failed_count
      published: 5481.2
      tolerance: 5%
      given:
        load[0].arrival.rate: 150/s
        load[0].admission.max_queue: 4
      source: B = 0.5 x 7.5938 / 10.391 = 0.36541, of 15,000 calls
