name: check-shuffles
question: Does a query keep all its rows when machines die in the middle of a shuffle?
description: 'For `feitian check`: the cell of `check/queries.yaml` with a query that shuffles every row of its
  table. Half of the machines read their disks slowly. So an instance has the rows of some machines long before
  it has those of the others.'
seed: 1
runs: 1
duration: 30s
warmup: 0s
warmup_rule: given
sample_every: 30s
cluster:
  racks: 4
  machines_per_rack: 2
  machine:
    cores: 8
    memory: 32GiB
    disks: 1
    disk:
      capacity: 2TB
      read_bandwidth: 4Gbit/s
      write_bandwidth: 4Gbit/s
      seek: 1ms
      half_duplex: false
      cache: 64MiB
      sync_latency: 5ms
      watts:
      - 5.7
      - 8.0
    nic: 10Gbit/s
    power:
      watts: ibm-x3550-m3
      off_watts: 0.0
  machines:
  - name: slow
    per_rack: 1
    machine:
      cores: 8
      memory: 32GiB
      disks: 1
      disk:
        capacity: 2TB
        read_bandwidth: 320kbit/s
        write_bandwidth: 4Gbit/s
        seek: 1ms
        half_duplex: false
        cache: 64MiB
        sync_latency: 5ms
        watts:
        - 5.7
        - 8.0
      nic: 10Gbit/s
      power:
        watts: ibm-x3550-m3
        off_watts: 0.0
  - name: fast
    machine:
      cores: 8
      memory: 32GiB
      disks: 1
      disk:
        capacity: 2TB
        read_bandwidth: 4Gbit/s
        write_bandwidth: 4Gbit/s
        seek: 1ms
        half_duplex: false
        cache: 64MiB
        sync_latency: 5ms
        watts:
        - 5.7
        - 8.0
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
    oversubscription: 1.0
  sharing:
    classes: true
    online: 8.0
    normal: 4.0
    background: 1.0
    disk_piece: 4kB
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
  retransmit: 20ms
  retry:
    attempts: 4
    first: 100ms
    growth: 2.0
    longest: 1s
  keepalive: 500ms
zhongkui:
  servers: 1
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
  writer_lease: 400ms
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
  scrub:
    every: 3s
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
    operation_deadline: 5s
    avoid: 400ms
    remember_locations: 1m
    backoff: 20ms
    backoff_max: 200ms
  snapshot_bytes_per_chunk: 64B
fuxi:
  masters: 2
  session: 800ms
  rebuild: 600ms
  decision: 880us
  offer: 880us
  message: 20us
  decisions_at_once: 4
  grace: 200ms
  call: 300ms
  retry: 100ms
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
    memory: 1GB
    priority: 1000000
    attempts: 30
    start: 60ms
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
    process_start: 40ms
    thread_start: 1ms
    kill: 30ms
    watch_every: 200ms
    memory_slack: 1.0
    patience: 1500ms
    launch_timeout: 200ms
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
    snapshot_every: 50ms
    attempts: 40
    decision_cost: 25us
    batch: 30s
    worker_idle: 0s
    stream_after: 0.05
    stream_patience: 30s
    adopt_within: 600ms
    backup:
      enabled: true
      finished: 0.9
      factor: 2.0
      check_every: 100ms
    blacklist:
      task_after: 2
      job_after: 1
      most: 0.25
      enabled: true
    shuffle:
      fetches: 5
      tries: 2
      bundle_above: 20000
      window: 50ms
      retry: 100ms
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
    every: 150ms
    timeout: 700ms
    scan: 100ms
    elide: true
  disable:
    marks: 2
    window: 30m
    health: 40
    share: 0.25
    back_after: 1s
odps:
  servers: 3
  session: 800ms
  projects:
    default:
      group: ''
      queries: 2
      storage: 200kB
  tables:
  - name: sales
    project: default
    file: ../services/sales.csv
    partitioned_by:
    - day
    statistics: {}
    files: 2
    lifecycle: 0
  - name: shops
    project: default
    file: ../services/shops.csv
    partitioned_by: []
    statistics: {}
    files: 1
    lifecycle: 0
  - name: totals
    project: default
    file: ../services/shops.csv
    columns: shop BIGINT, city STRING
    partitioned_by: []
    statistics: {}
    files: 1
    lifecycle: 0
  split: 4kB
  exchange_split: 20kB
  most_instances: 1111
  worker:
    cpu: 1.0
    memory: 1GiB
    storage: 0B
    virtual: {}
  compile: 5ms
  costs:
    start: 100ms
    scan: 30.0
    exchange: 10.0
  deadline: 15s
load:
- name: queries
  start: 1s
  clients: 2
  ramp: 0s
  stop: 14s
  max_in_flight: 10000
  kind: odps-queries
  project: default
  queries:
    all: SELECT count(*) AS sales, sum(n) AS items FROM (SELECT sale, item, sum(quantity) AS n FROM sales 
      GROUP BY sale, item) t
  only: []
  order: in-turn
  keep: 1000
- name: after
  start: 24s
  clients: 1
  ramp: 0s
  limit: 1
  max_in_flight: 10000
  kind: odps-queries
  project: default
  queries:
    count: SELECT count(*) AS shops FROM shops
  only: []
  order: in-turn
  keep: 1000
faults: []
operations: []
check:
  profile: crash-heavy
  faults_until: 14s
  converge: 10s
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
