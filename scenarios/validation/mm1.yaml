# yaml-language-server: $schema=../feitian.schema.json
name: mm1
question: Do requests to one core wait as long as M/M/1 says?
seed: 42
runs: 20
duration: 400s
warmup: 20s

cluster:
  racks: 1
  machines_per_rack: 1
  machine: {cores: 1, disks: 1}

load:
  - kind: requests
    name: requests
    arrival: {kind: poisson, rate: 80/s}
    service: {kind: exponential, mean: 10ms}

validation:
  source: "Kleinrock, Queueing Systems, vol. 1, section 3.2: W = rho / (mu - lambda), rho = 0.8, mu = 100/s"
  quantities:
    - quantity: mean waiting time of M/M/1 at 80 % load
      class: analytic
      metric: workloads.request_wait_s.mean
      published: 40ms
      tolerance: {confidence: 99%}
      source: "0.8 / (100/s - 80/s) = 40 ms"
