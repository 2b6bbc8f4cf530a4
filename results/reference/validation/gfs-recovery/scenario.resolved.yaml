name: gfs-recovery
question: Does the repair machinery restore a killed chunkserver's chunks as fast as the Google File System 
  did?
description: "Ghemawat, Gobioff, Leung, \"The Google File System\", SOSP 2003, section 6.2.5: one of 227 chunkservers,
  holding about 15,000 chunks with 600 GB, was killed; with at most 91 concurrent clonings (40 % of the chunkservers),
  each using at most 6.25 MB/s, all chunks were restored in 23.2 minutes, at 440 MB/s. Their GB is 1024 MB (600
  x 1024 MB / 1392 s = 441 MB/s), so the mean chunk holds 41 MiB, and 18.0 minutes is the floor that the limits
  set. The difference to 23.2 is work around each clone that the paper does not itemise; it is the one calibrated
  parameter, pangu.repair.dispatch_cost, and the same default serves every Pangu scenario. How that cluster's racks
  were wired is not published: here every machine stands alone behind a 100 Mbit/s card, as in the paper's micro-benchmarks,
  on switches that do not limit, so that the limits on cloning are what binds."
seed: 42
runs: 1
duration: 40m
warmup: 0s
warmup_rule: given
cluster:
  racks: 227
  machines_per_rack: 1
  machine:
    cores: 2
    memory: 2GiB
    disks: 10
    disk: hdd-80gb-5400rpm
    nic: 100Mbit/s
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
    nic: 100Mbit/s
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
  placement: random
  lease: 1m
  writer_lease: 2m
  reclaim_after: 0s
  heartbeat:
    every: 3s
    timeout: 1m
    scan: 1s
    elide: true
  report_every: 1h
  repair:
    order: priority
    per_server: 2
    per_cluster: 91
    per_cluster_share: 0.4
    rate: 52428800bit/s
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
    bytes: 45400GiB
    file_size:
      kind: uniform
      low: 18790482B
      high: 64MiB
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
load: []
faults:
- at: 1m
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  kind: process-kill
  target:
    role: pangu.chunkserver
    mode: fixed
    value: 1.0
operations: []
expect:
- pangu.chunks_lost == 0
sweep: {}
twin: false
validation:
  source: Ghemawat, Gobioff, Leung, "The Google File System", SOSP 2003, section 6.2.5
  quantities:
  - quantity: time to restore all chunks
    metric: pangu.restored_s
    published: 23.2m
    given: {}
    tolerance:
      relative: 0.1
    source: SOSP 2003, section 6.2.5
    calibrated: true
  - quantity: effective replication rate
    metric: pangu.repair_bytes_per_s
    published: 440MiB/s
    given: {}
    tolerance:
      relative: 0.1
    source: SOSP 2003, section 6.2.5, GB of 1024 MB
    calibrated: true
  - quantity: chunks on the killed chunkserver
    metric: pangu.replicas_affected_count
    published: '15000'
    given: {}
    tolerance:
      relative: 0.05
    source: SOSP 2003, section 6.2.5
    calibrated: false
  not_expressed: []
  quick: true
calibrated:
- pangu.repair.dispatch_cost
