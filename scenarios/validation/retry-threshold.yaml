# yaml-language-server: $schema=../feitian.schema.json
# One server of capacity mu executes every attempt, also when its caller has timed out. With a share p of the attempts
# timing out, operations at the rate lambda cause the load
#
#     L = lambda x min(1 + p + ... + p^(attempts - 1), 1 + retry_budget),   where p = 1 if L >= mu.
#
# This has an overloaded fixed point, p = 1, exactly if lambda >= mu / min(attempts, 1 + retry_budget). Each pair of rows
# brackets that threshold within 10 %: after a spike, the goodput returns below it and stays at zero above it.
name: retry-threshold
question: Do retries sustain an overload above the load that the fixed point of the retry equation gives, and only above?
seed: 42
runs: 3
duration: 160s
warmup: 110s

cluster:
  racks: 1
  machines_per_rack: 2
  machine: {cores: 4, disks: 1}

kuafu:
  retry: {attempt_timeout: 500ms, attempts: 3, backoff: 10ms}

load:
  - kind: rpc
    name: calls
    callers: {machines: [r0/m0]}
    servers: {machines: [r0/m1]}
    service: 10ms
    arrival: {kind: poisson, rate: 30/s}
    crowds: [{at: 5s, factor: 4, rise: 0s, duration: 2s}]

validation:
  source: "Bronson et al., Metastable Failures in Distributed Systems, HotOS 2021, sec. 2.1; Huang et al., Metastable
    Failures in the Wild, OSDI 2022, sec. 3: the system is stable below capacity / work amplification. mu = 100/s"
  quantities:
    - quantity: goodput after a spike, 3 attempts, 10 % below the threshold
      class: analytic
      metric: kuafu.rpc_per_s
      given: {"load[0].arrival.rate": 30/s}
      published: 30
      tolerance: 10%
      source: "threshold 100/s / 3 = 33.3/s; below it, all of the load succeeds again"
    - quantity: goodput after a spike, 3 attempts, 10 % above the threshold
      class: analytic
      metric: kuafu.rpc_per_s
      given: {"load[0].arrival.rate": 36.6/s}
      published: 0
      tolerance: {absolute: 0.1}
      source: "threshold 100/s / 3 = 33.3/s; above it, the queue grows and every attempt times out"
    - quantity: goodput after a spike, 3 attempts with a budget of 50 %, 10 % below the threshold
      class: analytic
      metric: kuafu.rpc_per_s
      given: {kuafu.retry.retry_budget: 50%, "load[0].arrival.rate": 60/s}
      published: 60
      tolerance: 10%
      source: "threshold 100/s / 1.5 = 66.7/s; below it, all of the load succeeds again"
    - quantity: goodput after a spike, 3 attempts with a budget of 50 %, 10 % above the threshold
      class: analytic
      metric: kuafu.rpc_per_s
      given: {kuafu.retry.retry_budget: 50%, "load[0].arrival.rate": 73.3/s}
      published: 0
      tolerance: {absolute: 0.1}
      source: "threshold 100/s / 1.5 = 66.7/s; above it, the queue grows and every attempt times out"
