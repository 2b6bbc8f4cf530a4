name: fuxi-faults
question: How much later is a sort of 300 machines done when machines die, launch nothing or are slow?
description: "The fault injection of the Fuxi paper (sec. 5.4) on 300 machines. The size of its sort is not published;
  here it is as fast as their GraySort on the same machines (100 TB on 5,000 in 2,538 s: 3.4 TB in 1,437 s), which
  is 50,700 maps of 64 MiB, and as many reduces of the same length, one at a time on each of a machine's twelve
  disks. So an instance takes about 48.5 s, for the job without faults to last 1,437 s. Bytes are not moved; the
  time of an instance stands for them, and a lost machine takes with it what it runs, not what it has left. How
  slow a slow machine is was fitted to the first case."
seed: 42
runs: 1
duration: 1h
warmup: 0s
warmup_rule: given
sample_every: 10s
cluster:
  racks: 10
  machines_per_rack: 30
  machine:
    cores: 24
    memory: 96GB
    disks: 12
    disk: hdd-2tb
    nic: 2Gbit/s
    power:
      watts: ibm-x3550-m3
      off_watts: 0.0
  network:
    latency:
      nic: 5us
      rack: 10us
      local: 2us
      jitter: 2us
    rate_delay: 0s
    stall_timeout: 6s
    switch_watts:
    - 184.0
    - 195.0
    kind: tree
    oversubscription: 1.0
  sharing:
    classes: true
    online: 8.0
    normal: 4.0
    background: 1.0
    disk_piece: 1280KiB
    card_piece: 64KiB
  power:
    racks_per_domain: 1
  costs:
    machine_usd: 6000.0
    raw_tb_usd: 18.0
    life_years: 5.0
    kwh_usd: 0.08
    power_usage_effectiveness: 1.5
    moved_tb_usd: 0.0
  clients:
    machines: 1
kuafu:
  proxies: true
  cpu_per_message: 20us
  send_cpu: 5us
  socket: 5us
  window: 4MiB
  inbox: 16MiB
  quantum: 4KiB
  bulk_above: 256KiB
  largest: 64MiB
  idle: 5m
  guard_inline: 5us
  retransmit: 200ms
  retry:
    attempts: 4
    first: 100ms
    growth: 2.0
    longest: 1s
  keepalive: 6s
zhongkui:
  servers: 3
  session: 6s
  lifetime: 7d
  renew_before: 1d
  overlap: 14d
  skew: 5s
  verify_cpu: 120us
  sign_cpu: 38us
  check_cpu: 1us
fuxi:
  masters: 2
  session: 6s
  rebuild: 10s
  decision: 880us
  offer: 880us
  message: 20us
  decisions_at_once: 4
  grace: 15s
  call: 5s
  retry: 1s
  watch: 5m
  watch_margin: 1s
  drain: 10m
  resources:
    reserved_cores: 0.0
    reserved_memory: 0B
    storage: 1TB
    virtual: {}
  application_master:
    cores: 0.5
    memory: 2GB
    priority: 1000000
    attempts: 8
    start: 1200ms
  packages: {}
  spread:
    peers: true
    piece: 16MiB
    at_once: 8
    downloads: 2
    uploads: 2
    seeds: 3
    forget: 10m
  unpack:
    ratio: 3.15
    rate: 1600Mbit/s
  tubo:
    process_start: 500ms
    thread_start: 1ms
    kill: 100ms
    watch_every: 3s
    memory_slack: 1.0
    patience: 30s
    launch_timeout: 10s
  schedule:
    groups: []
    fairness: fifo
    machine_choice: spread
    machine_wait: 0s
    rack_wait: 0s
    preemption: latest
    preempts: true
    reclaims: true
    reclaim_every: 5s
    adjust_every: 1m
  jobs:
    snapshot_every: 5s
    attempts: 4
    decision_cost: 25us
    batch: 30s
    worker_idle: 0s
    stream_after: 0.05
    stream_patience: 30s
    adopt_within: 10s
    backup:
      enabled: true
      finished: 0.9
      factor: 2.0
      check_every: 5s
    blacklist:
      task_after: 3
      job_after: 1
      most: 0.1
      enabled: true
    shuffle:
      fetches: 5
      tries: 10
      bundle_above: 20000
      window: 1s
      retry: 2s
  services:
    lease: 15s
    renew_every: 3s
    drift: 0.01
    margin: 100ms
    session: 6s
    gather: 10s
    adopt_within: 10s
    attempts: 4
    look_every: 5s
    settle: 15s
    client:
      call: 2s
      backoff: 40ms
      backoff_max: 1s
  heartbeat:
    every: 3s
    timeout: 30s
    scan: 1s
    elide: true
  disable:
    marks: 3
    window: 30m
    health: 40
    share: 0.1
    back_after: 1h
load:
- name: job
  start: 5s
  clients: 1
  ramp: 0s
  limit: 1
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: dag
      name: sort
      user: user
      group: ''
      priority: 0
      tasks:
        map:
          instances: 50700
          resources:
            cpu: 2.0
            memory: 8GB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after: {}
          input: null
          time:
            kind: uniform
            low: 38500ms
            high: 58500ms
          times: []
          rate: null
          sort: null
          output:
            to: local
            bytes: 0B
            ratio: 0.0
            path: ''
          workers: null
          threads: false
          package: ''
          memory_used: null
          normal_runtime: 0s
          backup: null
          failures: 0.0
          priority: null
          program: null
        reduce:
          instances: 50700
          resources:
            cpu: 2.0
            memory: 8GB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after:
            map:
              mode: barrier
              pattern: shuffle
          input: null
          time:
            kind: uniform
            low: 38500ms
            high: 58500ms
          times: []
          rate: null
          sort: null
          output:
            to: local
            bytes: 0B
            ratio: 0.0
            path: ''
          workers: null
          threads: false
          package: ''
          memory_used: null
          normal_runtime: 0s
          backup: null
          failures: 0.0
          priority: null
          program: null
  order: random
faults:
- at: 5m
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    role: fuxi.tubo
    mode: fixed
    value: 2.0
  kind: machine-loss
- at: 0s
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  kind: process-launch-fail
  target:
    role: fuxi.tubo
    mode: fixed
    value: 2.0
- at: 0s
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    role: fuxi.tubo
    mode: fixed
    value: 11.0
  kind: machine-slow
  factor: 2.6
operations: []
expect:
- fuxi.jobs_finished_count == 1
- fuxi.jobs_unaccounted_count == 0
sweep: {}
twin: false
validation:
  source: Zhang et al., Fuxi, VLDB 2014, sec. 5.4 and table 3
  quantities:
  - quantity: job without faults
    metric: fuxi.job_completion_s.max
    published: 1437s
    given:
      faults: []
    tolerance:
      relative: 0.02
    source: sec. 5.4
    calibrated: true
  - quantity: job with 2 machines down, 2 that launch nothing and 11 slow
    metric: fuxi.job_completion_s.max
    published: 1662s
    given: {}
    tolerance:
      relative: 0.02
    source: table 3, 15.7 % more
    calibrated: true
  - quantity: how much longer the job is with 2 machines down, 4 that launch nothing and 23 slow
    metric: fuxi.job_completion_s.max
    published: 21.5%
    given:
      faults[1].target.value: 4
      faults[2].target.value: 23
    more_than:
      faults: []
    tolerance:
      absolute: 3.5%
    source: table 3, 1762 s, and 19.6 % more
    calibrated: false
  - quantity: how much later the first case ends when the FuxiMaster is killed while workers go from maps to 
      reduces
    metric: fuxi.job_completion_s.max
    published: 13s
    given:
      faults[3]:
        kind: process-kill
        at: 830s
        target:
          leader: fuxi.master
    more_than: {}
    tolerance:
      absolute: 8s
    source: sec. 5.4
    calibrated: false
  - quantity: the same when it is killed in the middle of the maps
    metric: fuxi.job_completion_s.max
    published: 13s
    given:
      faults[3]:
        kind: process-kill
        at: 10m
        target:
          leader: fuxi.master
    more_than: {}
    tolerance:
      bound: lower
    source: sec. 5.4
    calibrated: false
  not_expressed: []
  quick: false
calibrated:
- load[0].jobs[0].tasks.map.time
- faults[2].factor
