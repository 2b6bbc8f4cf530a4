name: fuxi-graysort
question: How much of the time of Fuxi's GraySort can disks and network explain?
description: "Zhang et al., Fuxi, VLDB 2014, section 5.3: 100 TB on 5,000 machines in 2,538 s. Here 20 machines
  in five racks sort 400 GB: 20 GB a machine, as there. Each byte is read, written for the shuffle, read again and
  written once as output (the rules ask for no copies): 80 GB a machine, 44 s on its twelve disks. Shuffle and output
  cross its two gigabit ports one after the other: 160 s, or 256 s on uplinks that are oversubscribed twice (an
  assumption, as in fuxi-synthetic). With the start of workers and what does not overlap, the bytes alone take 560
  s, a fifth of what was measured. A worker sorts 40 MB/s, a twentieth of the time, so this rate hardly matters.
  What takes the time is that each reduce takes its part of each map's output, and that a hard disk moves its head
  for every part. How many maps and reduces there were is not published. Here each of eleven workers a machine runs
  one map and one reduce: 55,000 of each there, so that a part has 33 kB. With half as large parts the shuffle takes
  twice as long. So this time proves less than that of hadoop-graysort, whose maps and reduces are published."
seed: 42
runs: 1
duration: 90m
warmup: 0s
warmup_rule: given
sample_every: 20s
cluster:
  racks: 5
  machines_per_rack: 4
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
    bytes: 400GB
    file_size: 1820MB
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
- name: sort
  start: 20s
  clients: 1
  ramp: 0s
  limit: 1
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      name: graysort
      user: user
      group: ''
      priority: 0
      cpu: 2.0
      memory: 8GB
      package: ''
      kind: sort
      input:
      - /dataset/*
      split: 1820MB
      reduces: 220
      map_rate: 320Mbit/s
      reduce_rate: 320Mbit/s
      streaming: false
      sort:
        memory: 0.7
        fan_in: 10
        read: 128KiB
        part: 33kB
        moves: 2
      normal_runtime: 0s
  order: random
faults: []
operations: []
expect:
- fuxi.jobs_finished_count == 1
- fuxi.jobs_unaccounted_count == 0
sweep: {}
twin: false
validation:
  source: Zhang et al., Fuxi, VLDB 2014, sec. 5.3 and table 4
  quantities:
  - quantity: time of the sort
    metric: fuxi.job_completion_s.max
    published: 2538s
    given: {}
    tolerance:
      relative: 0.1
    source: table 4
    calibrated: true
    known_gap: the numbers of maps and reduces are not published, and slow or failing machines are not 
      simulated
  - quantity: time that the bytes alone take
    metric: fuxi.job_completion_s.max
    published: 2538s
    given:
      load[0].jobs[0].sort.moves: 0
    tolerance:
      bound: lower
    source: table 4
    calibrated: false
  not_expressed: []
  quick: false
calibrated: []
