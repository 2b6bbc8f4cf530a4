name: delay-scheduling
question: How many tasks run at their data when a job waits a little for the right machines?
description: 50 machines of one slot each are always busy; an instance takes 4 s in the mean, so that 12.5 
  machines a second become free. Small jobs of 20 tasks come first. Each task has its data on one machine. A 
  job that lets D machines pass runs a share of 1/N sum(1 - (1 - K/M)^(R D)) for K = 1 to N of its N tasks at 
  their data, with M machines and R replicas. The formula lets each task wait anew; the published algorithm 
  waits anew only after success, and so stays a little below.
seed: 42
runs: 1
duration: 200s
warmup: 0s
warmup_rule: given
sample_every: 20s
cluster:
  racks: 10
  machines_per_rack: 5
  machine:
    cores: 16
    memory: 64GB
    disks: 1
    disk: ssd-1tb
    nic: 10Gbit/s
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
pangu:
  model: explicit
  masters: 3
  log:
    heartbeat: 30ms
    election_timeout: 120ms
    election_spread: 60ms
    self_elect: false
    lease: 120ms
    clock_error: 5ms
    retry: 300ms
    batch_commands: 256
    batch_bytes: 1MiB
    window: 4
    announce_after: 1s
    catch_up_bytes: 4MiB
    snapshot_every: 10000
    elide: true
    propose_cpu: 10us
    send_cpu: 1us
    accept_cpu: 5us
    replay_cpu: 10us
  election:
    session: 4s
    retry: 1s
    give_up: 5s
  replicas: 1
  coding:
    delay: 5m
    per_cluster: 32
    rate: 800Mbit/s
  chunk_size: 64MiB
  placement: random
  lease: 1m
  writer_lease: 2m
  reclaim_after: 0s
  heartbeat:
    every: 3s
    timeout: 15m
    scan: 1s
    elide: true
  report_every: 1h
  repair:
    order: priority
    per_server: 2
    per_cluster_share: 0.4
    rate: 400Mbit/s
    dispatch_cost: 1900ms
    delay: 0s
    source: least-busy
    target: policy
    spread: even
    weight: 1.0
    retry_after: 30s
    bundle: none
  rebalance: none
  drain:
    bandwidth: 800Mbit/s
    per_server: 2
    per_cluster: 1000
    retry_after: 30s
    linger: 1m
  dataset:
    bytes: 25GiB
    file_size: 1280MiB
  log_file:
    acknowledged_by: all
    slow_after: 300ms
  block_file:
    slow_after: 1s
    unflushed: 16MiB
  request:
    read_cost: 0s
    write_cost: 0s
  client:
    call_deadline: 10s
    data_deadline: 1m
    operation_deadline: 10m
    avoid: 1m
    remember_locations: 1m
    backoff: 100ms
    backoff_max: 10s
  snapshot_bytes_per_chunk: 64B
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
    virtual:
      slot: 1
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
    process_start: 10ms
    thread_start: 1ms
    kill: 10ms
    watch_every: 3s
    memory_slack: 1.0
    patience: 30s
    launch_timeout: 10s
  schedule:
    groups: []
    fairness: fifo
    machine_choice: spread
    machine_wait: 8s
    rack_wait: 0s
    preemption: latest
    preempts: false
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
      enabled: false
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
- name: background
  start: 0s
  clients: 3
  ramp: 0s
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: own
      program: delay_scheduling.py:Background
      options: {}
  order: random
- name: scans
  start: 20s
  clients: 1
  ramp: 0s
  limit: 16
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: own
      program: delay_scheduling.py:Scan
      options: {}
  order: random
faults: []
operations: []
expect:
- fuxi.jobs_failed_count == 0
sweep: {}
twin: false
validation:
  source: Zaharia et al., Delay Scheduling, EuroSys 2010, sec. 4.1
  quantities:
  - quantity: tasks at their data, when a job waits for 100 machines to become free
    metric: fuxi.machine_local_ratio
    published: '0.992'
    given: {}
    tolerance:
      absolute: '0.05'
    source: the formula with D = 100, M = 50, N = 20, R = 1
    calibrated: false
  - quantity: tasks at their data, three replicas, when a job waits for 12.5 machines to become free
    metric: fuxi.machine_local_ratio
    published: '0.957'
    given:
      fuxi.schedule.machine_wait: 1s
      pangu.replicas: 3
    tolerance:
      absolute: '0.05'
    source: the formula with D = 12.5, M = 50, N = 20, R = 3
    calibrated: false
  - quantity: tasks at their data, without waiting
    metric: fuxi.machine_local_ratio
    published: '0.21'
    given:
      fuxi.schedule.machine_wait: 0s
    tolerance:
      absolute: '0.05'
    source: the formula with D = 1, M = 50, N = 20, R = 1
    calibrated: false
  not_expressed: []
  quick: false
calibrated: []
