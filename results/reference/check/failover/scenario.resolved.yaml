name: check-failover
question: Are clients of the file system served again soon after its masters have failed?
description: 'For `feitian check`: the cell of `check/chunks.yaml`, whose clients give an operation up so soon that
  one which is begun when all is well again, and is never answered, has failed before the end.'
seed: 1
runs: 1
duration: 11s
warmup: 0s
warmup_rule: given
sample_every: 11s
cluster:
  racks: 4
  machines_per_rack: 2
  machine:
    cores: 8
    memory: 32GiB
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
    stall_timeout: 500ms
    switch_watts:
    - 184.0
    - 195.0
    kind: tree
    oversubscription: 4.0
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
    machines: 4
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
  retransmit: 20ms
  retry:
    attempts: 4
    first: 100ms
    growth: 2.0
    longest: 1s
  keepalive: 500ms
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
nuwa:
  servers: 3
  session: 800ms
  elide: true
  value_limit: 1MiB
  request_deadline: 200ms
  retry: 30ms
  longest_retry: 150ms
  read_cpu: 10us
  write_cpu: 10us
  log:
    heartbeat: 60ms
    election_timeout: 120ms
    election_spread: 60ms
    self_elect: true
    lease: 120ms
    clock_error: 5ms
    retry: 300ms
    batch_commands: 256
    batch_bytes: 1MiB
    window: 4
    announce_after: 0s
    catch_up_bytes: 4MiB
    snapshot_every: 10000
    elide: true
    propose_cpu: 10us
    send_cpu: 1us
    accept_cpu: 5us
    replay_cpu: 10us
  orders: []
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
    session: 800ms
    retry: 100ms
    give_up: 5s
  replicas: 3
  coding:
    delay: 5m
    per_cluster: 32
    rate: 800Mbit/s
  chunk_size: 1MiB
  placement: pangu
  lease: 500ms
  writer_lease: 2m
  reclaim_after: 0s
  heartbeat:
    every: 200ms
    timeout: 800ms
    scan: 100ms
    elide: true
  report_every: 1500ms
  repair:
    order: priority
    per_server: 2
    per_cluster_share: 0.4
    rate: 160Mbit/s
    dispatch_cost: 1ms
    delay: 0s
    source: least-busy
    target: policy
    spread: even
    weight: 1.0
    retry_after: 200ms
    bundle: none
  rebalance: none
  drain:
    bandwidth: 800Mbit/s
    per_server: 2
    per_cluster: 1000
    retry_after: 30s
    linger: 1m
  dataset:
    bytes: 16MiB
    file_size: 2MiB
  scrub:
    every: 1500ms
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
    call_deadline: 300ms
    data_deadline: 500ms
    operation_deadline: 2s
    avoid: 2s
    remember_locations: 1m
    backoff: 20ms
    backoff_max: 200ms
  snapshot_bytes_per_chunk: 64B
load:
- name: files
  start: 0s
  clients: 1
  think: 200ms
  ramp: 0s
  stop: 7s
  max_in_flight: 10000
  class: normal
  kind: write
  file_size: 1536KiB
- name: log
  start: 0s
  clients: 2
  think: 80ms
  ramp: 0s
  stop: 7s
  max_in_flight: 10000
  class: normal
  kind: append
  record_size: 128KiB
  files: 1
  popularity:
    kind: uniform
- name: reads
  start: 0s
  clients: 1
  think: 100ms
  ramp: 0s
  stop: 7s
  max_in_flight: 10000
  class: normal
  kind: read
  read_size: 256KiB
  over: dataset
  popularity:
    kind: uniform
- name: tail
  start: 0s
  clients: 1
  think: 300ms
  ramp: 0s
  stop: 7s
  max_in_flight: 10000
  class: normal
  kind: read
  over: log
  popularity:
    kind: uniform
- name: tree
  start: 0s
  clients: 3
  operations: 20
  until_answered: false
  files: 3
  think: 120ms
  kind: file-history
  ratios:
    create: 4.0
    rename: 2.0
    delete: 2.0
    list: 2.0
    exists: 2.0
    write: 0.0
    snapshot: 0.0
    truncate: 0.0
    size: 0.0
    read: 0.0
    undelete: 0.0
    open: 0.0
    close: 0.0
    make_directory: 0.0
    remove_directory: 0.0
  directories: 0
  file_size: 256KiB
- name: after
  start: 7s
  clients: 1
  operations: 4
  until_answered: false
  files: 2
  think: 50ms
  kind: file-history
  ratios:
    create: 4.0
    rename: 2.0
    delete: 2.0
    list: 2.0
    exists: 2.0
    write: 0.0
    snapshot: 0.0
    truncate: 0.0
    size: 0.0
    read: 0.0
    undelete: 0.0
    open: 0.0
    close: 0.0
    make_directory: 0.0
    remove_directory: 0.0
  directories: 0
  file_size: 256KiB
faults: []
operations: []
check:
  invariants:
  - PG1
  - PG2
  - PG2F
  - PG3
  - PG4
  - PG5
  - PG5D
  - PG6
  - PG7
  - PG8
  - PG8G
  - PG8L
  - PG8T
  - PG9
  - PG10
  - PG11
  - PG12
  - PG21
  - PG22
  - G4
  profile: crash-heavy
  faults_until: 2500ms
  converge: 4s
  budget:
    servers_down: 1
    disks_lost: 0
    lost_instead: 0.0
    replicas: 3
  keep_faults: false
  knobs: {}
  sometimes: {}
expect: []
sweep: {}
twin: false
calibrated: []
