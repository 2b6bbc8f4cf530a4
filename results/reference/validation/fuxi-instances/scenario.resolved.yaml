name: fuxi-instances
question: How long does one JobMaster spend on scheduling 100,000 instances?
description: "One task of 100,000 instances of half a core and 2 GB, as in the paper, on 250 machines: 44 workers
  on each, every one of which is used nine times. What it costs to decide on an instance, fuxi.jobs.decision_cost,
  is not published apart from this number and was set below it; backups that are scheduled besides and waiting for
  a core of the JobMaster's machine come on top."
seed: 42
runs: 1
duration: 10m
warmup: 0s
warmup_rule: given
sample_every: 10s
cluster:
  racks: 10
  machines_per_rack: 25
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
    reserved_memory: 7600MB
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
  start: 20s
  clients: 1
  ramp: 0s
  limit: 1
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: dag
      name: instances
      user: user
      group: ''
      priority: 0
      tasks:
        only:
          instances: 100000
          resources:
            cpu: 0.5
            memory: 2GB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after: {}
          input: null
          time:
            kind: uniform
            low: 10s
            high: 40s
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
faults: []
operations: []
expect:
- fuxi.jobs_finished_count == 1
- fuxi.jobs_unaccounted_count == 0
- fuxi.job_decision_s.max < 3s
- fuxi.instances_scheduled_count >= 100000
sweep: {}
twin: false
validation:
  source: Zhang et al., Fuxi, VLDB 2014, sec. 4.2
  quantities:
  - quantity: time of one JobMaster for scheduling 100,000 instances, at most
    metric: fuxi.job_decision_s.max
    published: 3s
    given: {}
    tolerance:
      relative: 0.3
    source: sec. 4.2, less than 3 seconds for 100 thousand instances
    calibrated: true
  not_expressed: []
  quick: false
calibrated:
- fuxi.jobs.decision_cost
