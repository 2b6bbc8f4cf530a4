# yaml-language-server: $schema=../feitian.schema.json
name: mmc
question: Do requests to four cores wait as long as M/M/4 says?
seed: 42
runs: 20
duration: 100s
warmup: 5s

cluster:
  racks: 1
  machines_per_rack: 1
  machine: {cores: 4, disks: 1}

load:
  - kind: requests
    name: requests
    arrival: {kind: poisson, rate: 320/s}
    service: {kind: exponential, mean: 10ms}

validation:
  source: "Kleinrock, Queueing Systems, vol. 1, section 3.5 (Erlang C): c = 4, mu = 100/s, lambda = 320/s"
  quantities:
    - quantity: mean waiting time of M/M/4 at 80 % load
      class: analytic
      metric: workloads.request_wait_s.mean
      published: 7.4554ms
      tolerance: {confidence: 99%}
      source: "C(4, 3.2) = 0.596432; W = C / (400/s - 320/s)"
