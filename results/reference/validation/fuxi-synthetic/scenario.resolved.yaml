name: fuxi-synthetic
question: Are resources used as fully, and are jobs held up as little, as the Fuxi paper measured?
description: "The synthetic load of the paper at a fifth of its size: 1,000 machines for 5,000, 200 jobs kept running
  for 1,000, of the paper's two types and six shapes, for twenty minutes, of which the last ten count; it takes
  half an hour. What the load needs and is not published for it follows from what is. Workers: 0.386 for an instance,
  as in production (table 1: 16,295,167 for 42,266,899). Instances: 20.7 s on average, since by Little's law one
  keeps a worker busy for 25.3 s (1,000 jobs of 3,072 instances on average, each job 359.89 s, on 215,800 workers
  at a time), of which 0.386 starts of 11.84 s are no work; those of a job differ by 0.26 (see spread). Cores: 23
  of a machine's 24, as 0.5 core for each 2 GB makes 92.3 % of cores of 95.9 % of memory. The FuxiMaster: a Tubo
  stands for five of theirs, so the news of one takes five times 0.88 ms; how many it deals with at a time is not
  published, and was fitted to the memory used, on 300 machines, and not anew. Binaries: 400 MB of its own for each
  job, which machines hand to each other. The start of a worker is one of size: one that finds the binaries on its
  machine starts at once, and the smaller the cluster, the more of a job's do (6.8 s on 300 machines, 9.4 on 600,
  11.3 on 1,000; the first takes minutes: --set cluster.racks=15 --set load[0].clients=60 --set fuxi.offer=14.667ms)."
seed: 42
runs: 1
duration: 20m
warmup: 10m
warmup_rule: given
sample_every: 5s
cluster:
  racks: 50
  machines_per_rack: 20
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
    rate_delay: 10ms
    stall_timeout: 6s
    switch_watts:
    - 184.0
    - 195.0
    kind: tree
    oversubscription: 2.0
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
    machines: 2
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
  replicas: 3
  coding:
    delay: 5m
    per_cluster: 32
    rate: 800Mbit/s
  chunk_size: 64MiB
  placement: pangu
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
    bytes: 480GB
    file_size: 400MB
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
  offer: 4400us
  message: 20us
  decisions_at_once: 2
  grace: 15s
  call: 5s
  retry: 1s
  watch: 5m
  watch_margin: 1s
  drain: 10m
  resources:
    reserved_cores: 1.0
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
    piece: 64MiB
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
- name: mix
  start: 5s
  clients: 200
  ramp: 5m
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      name: wc-10-10
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: wordcount
      maps: 10
      reduces: 10
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: ts-10-10
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: terasort
      maps: 10
      reduces: 10
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: wc-100-10
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: wordcount
      maps: 100
      reduces: 10
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: ts-100-10
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: terasort
      maps: 100
      reduces: 10
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: wc-100-100
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: wordcount
      maps: 100
      reduces: 100
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: ts-100-100
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: terasort
      maps: 100
      reduces: 100
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: wc-1k-100
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: wordcount
      maps: 1000
      reduces: 100
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: ts-1k-100
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: terasort
      maps: 1000
      reduces: 100
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: wc-1k-1k
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: wordcount
      maps: 1000
      reduces: 1000
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: ts-1k-1k
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: terasort
      maps: 1000
      reduces: 1000
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: wc-10k-5k
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: wordcount
      maps: 10000
      reduces: 5000
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  - weight: 1.0
    job:
      name: ts-10k-5k
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: /dataset/{number:09d}
      kind: terasort
      maps: 10000
      reduces: 5000
      time:
        kind: uniform
        low: 10s
        high: 31400ms
      spread: 0.26
      split: 0B
      workers_per_instance: 0.386
  order: in-turn
faults: []
operations: []
expect:
- fuxi.jobs_failed_count == 0
- fuxi.jobs_unaccounted_count == 0
sweep: {}
twin: false
validation:
  source: Zhang et al., Fuxi, VLDB 2014, sec. 5.2, figure 10 and table 2
  quantities:
  - quantity: CPU obtained by applications
    metric: fuxi.cpu_obtained_ratio
    published: '0.923'
    given: {}
    tolerance:
      absolute: '0.02'
    source: sec. 5.2
    calibrated: false
  - quantity: CPU used by processes
    metric: fuxi.cpu_used_ratio
    published: '0.913'
    given: {}
    tolerance:
      absolute: '0.02'
    source: sec. 5.2
    calibrated: false
  - quantity: mean time of a job
    metric: fuxi.job_completion_s.mean
    published: 359.89s
    given: {}
    tolerance:
      relative: 0.1
    source: table 2
    calibrated: false
  - quantity: start of a worker
    metric: fuxi.worker_start_s
    published: 11.84s
    given: {}
    tolerance:
      relative: 0.2
    source: table 2
    calibrated: false
  - quantity: overheads over the time of a job
    metric: fuxi.overhead_ratio
    published: '0.039'
    given: {}
    tolerance:
      absolute: '0.01'
    source: table 2
    calibrated: false
  - quantity: memory planned by the FuxiMaster
    metric: fuxi.memory_planned_ratio
    published: '0.971'
    given: {}
    tolerance:
      absolute: '0.02'
    source: figure 10
    calibrated: false
  - quantity: memory obtained by applications
    metric: fuxi.memory_obtained_ratio
    published: '0.959'
    given: {}
    tolerance:
      absolute: '0.02'
    source: figure 10
    calibrated: false
  - quantity: memory used by processes
    metric: fuxi.memory_used_ratio
    published: '0.952'
    given: {}
    tolerance:
      absolute: '0.02'
    source: figure 10
    calibrated: true
  not_expressed: []
  quick: false
calibrated:
- fuxi.decisions_at_once
