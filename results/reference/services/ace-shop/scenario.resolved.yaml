name: ace-shop
question: Does a shop follow its day and a flash crowd, and what do its users feel until more instances serve?
description: The pages of a shop read rows of OTS, get pictures from OSS, and take orders in a database of 
  RDS. A day passes in eight minutes. In the second one a flash crowd comes, six times as many users as on 
  average. The application has as many instances as its CPU load needs.
seed: 42
runs: 1
duration: 16m
warmup: 1m
warmup_rule: given
sample_every: 5s
cluster:
  racks: 4
  machines_per_rack: 6
  machine:
    cores: 32
    memory: 128GiB
    disks: 4
    disk: ssd-1tb
    nic: 25Gbit/s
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
    disk_quantum: 1280KiB
    nic_quantum: 64KiB
  power:
    racks_per_domain: 1
  costs:
    machine_usd: 6000.0
    life_years: 5.0
    kwh_usd: 0.08
    power_usage_effectiveness: 1.5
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
  max_message_size: 64MiB
  idle: 5m
  guard_inline: 5us
  retransmit: 200ms
  retry:
    attempts: 4
    backoff: 100ms
    backoff_multiplier: 2.0
    backoff_max: 1s
    jitter: full
    retry_reserve: 10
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
  request_budget: 5000000
  masters: 3
  log:
    heartbeat: 30ms
    election_timeout: 120ms
    election_spread: 60ms
    election_delay: 0s
    self_elect: false
    pre_vote: true
    leader_needs_disk: false
    lease: 120ms
    clock_error: 5ms
    retry: 300ms
    batch_commands: 256
    batch_bytes: 1MiB
    window: 4
    announce_after: 1s
    catch_up_bytes: 4MiB
    snapshot_every: 10000
    quorums: majority
    detects_exit: false
    elide: true
    nvram: true
    propose_cpu: 10us
    send_cpu: 1us
    accept_cpu: 5us
    replay_cpu: 10us
    load_cpu: 2us
  election:
    session: 4s
    retry: 1s
    resign_after: 5s
  replicas: 3
  coding:
    on_write: false
    delay: 5m
    per_cluster: 32
    rate: 800Mbit/s
    core_rate: 64Gbit/s
    repair_plan: direct
  allocation_unit: 1B
  full_at:
    copies: 1.0
    writes: 1.0
    stops_all_writes: false
  commit_seeks: 0
  chunk_size: 64MiB
  placement: pangu
  lease: 1m
  writer_lease: 2m
  reclaim_after: 0s
  heartbeat:
    every: 3s
    timeout: 15m
    detector: fixed-timeout
    scan: 1s
    detects_exit: false
    avoids_stale: true
    elide: true
  report_every: 1h
  repair:
    order: priority
    senders_only: false
    dispatch_cost: 0s
    map_interval: 0s
    dispatch_spread: 0.5
    periodic_dispatch: false
    delay: 0s
    delays_last_copy: false
    rack_needs_operator: false
    source: least-busy
    target: policy
    weight: 1.0
    retry_after: 30s
  rebalance: none
  rebalance_defaults: {}
  drain:
    retry_after: 30s
    linger: 1m
  dataset:
    bytes: 10GB
    file_size: 64MiB
  log_file:
    acknowledged_by: all
    slow_after: 300ms
  block_file:
    slow_after: 1s
    unflushed: 16MiB
    write_through: false
    write_cpu: 0s
  request:
    read_cost: 0s
    write_cost: 0s
  share_layout: false
  client:
    deadline: 10m
    backoff: 100ms
    backoff_multiplier: 2.0
    backoff_max: 10s
    jitter: proportional
    retry_reserve: 10
    call_deadline: 10s
    data_deadline: 1m
    avoid: 1m
    location_cache_ttl: 1m
    replica_selection: nearest
    via_primary: false
    tie: false
  snapshot_bytes_per_chunk: 64B
fuxi:
  model: explicit
  masters: 2
  session: 6s
  rebuild: 10s
  decision: 880us
  offer: 880us
  message: 20us
  concurrent_decisions: 4
  admission:
    drop_expired: passed
    order: fifo
    lifo_after: 100ms
  grace: 15s
  call: 5s
  retry: 1s
  probe_timeout: 10m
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
    parallel_downloads: 8
    downloads: 2
    uploads: 2
    seeds: 3
    tracker_ttl: 10m
  unpack:
    ratio: 3.15
    rate: 1600Mbit/s
  tubo:
    process_start: 500ms
    thread_start: 1ms
    kill: 100ms
    watch_every: 3s
    memory_slack: 1.0
    allocation_timeout: 30s
    launch_timeout: 10s
  schedule:
    groups: []
    fairness: fifo
    backfill: easy
    backfill_every: 0s
    reserve_after: 5s
    master_share: 0.1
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
    backoff: 0s
    decision_cost: 25us
    batch: 30s
    locality: true
    track_instances: false
    worker_idle: 0s
    stream_after: 0.05
    stream_timeout: 30s
    adopt_timeout: 10s
    backup:
      enabled: true
      finished: 0.9
      factor: 2.0
      check_every: 5s
    blacklist:
      task_after: 3
      job_after: 1
      max_share: 0.1
      enabled: true
    shuffle:
      fetches: 5
      attempts: 10
      page_cache: true
      read_ahead: 128KiB
      bundle_above: 20000
      window: 1s
      retry: 2s
  services:
    lease: 15s
    renew_every: 3s
    drift: 0.01
    margin: 100ms
    session: 6s
    startup_timeout: 10s
    adopt_timeout: 10s
    attempts: 4
    check_every: 5s
    settle: 15s
    client:
      attempt_timeout: 2s
      backoff: 40ms
      backoff_multiplier: 2.0
      backoff_max: 1s
      jitter: none
      retry_reserve: 10
  heartbeat:
    every: 3s
    timeout: 30s
    scan: 1s
    elide: true
  disable:
    blacklist_votes: 3
    window: 30m
    health: 40
    share: 0.1
    reenable_after: 1h
ots:
  instance: ots
  workers: 4
  admission:
    drop_expired: passed
    order: fifo
    lifo_after: 100ms
  resources:
    cpu: 2.0
    memory: 4GiB
    storage: 0B
    virtual: {}
  tables:
  - name: products
    key:
      id: string
    records: 10000
    fields: 5
    field_size: 100B
  - name: carts
    key:
      id: string
    records: 10000
    fields: 2
    field_size: 100B
  max_partitions: 1000
  split_bytes: 10GiB
  hot:
    kind: split-or-move
    split_above: 4000.0/s
    move_above: 6000.0/s
    imbalance: 2.0
    merge_below: 0.0/s
  storage:
    memtable: 64MiB
    block: 64KiB
    file: 64MiB
    bloom_bits: 10
    cache: 64MiB
    cold_start: false
    compaction: levelled
    merge_rate: 1600Mbit/s
    stall_files: 20
    stall_memtables: 2
    dedup_window: 2m
  cost:
    read: 185us
    write: 226us
    scan: 130us
    block: 0s
  client:
    deadline: 30s
    attempt_timeout: 2s
    backoff: 40ms
    backoff_multiplier: 2.0
    backoff_max: 1s
    jitter: none
    retry_reserve: 10
    catalogue: 30s
oss:
  servers: 4
  session: 6s
  small: 1MiB
  shared_file: 256MiB
  block: 1MiB
  min_part_size: 100KiB
  request_cpu: 200us
  digest_rate: 4800Mbit/s
  bucket_cache_ttl: 2s
  space:
    rewrite_threshold: 0.5
    count_every: 10s
    collect_every: 1m
    collect_after: 15m
    abort_uploads_after: 7d
  client:
    backoff: 100ms
    backoff_multiplier: 2.0
    backoff_max: 5s
    jitter: proportional
    retry_reserve: 10
    request_deadline: 1m
    part: 8MiB
    parallel: 4
ecs:
  servers: 3
  session: 6s
  flavours:
    g-large:
      cores: 2
      memory: 8GiB
    g-xlarge:
      cores: 4
      memory: 16GiB
    g-2xlarge:
      cores: 8
      memory: 32GiB
    c-large:
      cores: 2
      memory: 4GiB
    c-xlarge:
      cores: 4
      memory: 8GiB
    r-large:
      cores: 2
      memory: 16GiB
    t-small:
      cores: 1
      memory: 2GiB
  images:
    linux:
      size: 256MiB
      boot_read: 128MiB
      boot_cpu: 4s
  hosts:
    oversubscription: 1.0
    heartbeat: 3s
    timeout: 18s
    lease: 12s
    evacuation_timeout: 10m
  placement: best-fit
  system_disk: 20GiB
  migration:
    downtime: 300ms
    rounds: 29
    max_transfer_ratio: 3.0
  quota:
    instances: 100000
    cores: 1000000
  client:
    backoff: 250ms
    backoff_multiplier: 1.0
    backoff_max: 1s
    jitter: none
    retry_reserve: 10
    request_deadline: 1m
rds:
  databases:
  - name: orders
    cores: 4
    memory: 8GiB
    local_disk: false
    log_disk: false
    standby: true
    replicas: 0
    on_standby_timeout: async
    allow_data_loss: false
    tables: []
    dataset:
      kind: records
      count: 10000
      record: 1kB
    storage:
      buffer: 128MiB
      cold_start: false
      log: 100MiB
      group_commit: true
      checkpoint_every: 5m
      keep_redo: 64MiB
    transactions:
      lock_wait: 50s
      idle: 10s
      statement_cpu: 50us
      commit_cpu: 50us
    replication:
      acknowledge: flushed
      standby_timeout: 10s
      heartbeat: 1s
      session: 10s
      retry: 500ms
      apply_cpu: 9us
      appliers: 4
  client:
    deadline: 5m
    attempt_timeout: 30s
    backoff: 10ms
    backoff_multiplier: 2.0
    backoff_max: 1s
    jitter: proportional
    retry_reserve: 10
ace:
  servers: 3
  session: 6s
  routers: 3
  report: 10s
  applications:
  - name: shop
    pages:
      home:
        steps:
        - kind: read-row
          table: products
          of: item
          keep: false
        - kind: compute
          time: 40ms
        size: 30kB
        side_effects: false
      product:
        steps:
        - kind: read-row
          table: products
          of: item
          keep: false
        - kind: get-object
          bucket: pictures
          objects: 200
          size: 20kB
        - kind: compute
          time:
            kind: exponential
            mean: 60ms
        size: 30kB
        side_effects: false
      cart:
        steps:
        - kind: read-row
          table: carts
          of: user
          keep: true
        - kind: write-row
          table: carts
          of: user
        - kind: compute
          time: 30ms
        size: 30kB
        side_effects: false
      buy:
        steps:
        - kind: read-row
          table: carts
          of: user
          keep: false
        - kind: transaction
          database: orders
          statements:
          - select
          - update
          - insert
        - kind: compute
          time: 80ms
        size: 30kB
        side_effects: false
    flavour: t-small
    threads: 32
    admission:
      drop_expired: passed
      order: fifo
      lifo_after: 100ms
    instances: 2
    scale:
      min: 2
      max: 12
      cpu: 0.6
      tolerance: 0.1
      cool_down_out: 20s
      cool_down_in: 1m
      metric_window: 0s
      immediate: false
    versions:
    - version: '1.0'
      start: 5s
      healthy: true
      errors: 0.0
      slowdown: 1.0
      pages: {}
    releases: []
    rollout:
      surge: 1
      soak: 10s
      drain: 10s
      healthy_within: 5m
      errors: 0.05
    routing:
      attempt_timeout: 10s
      attempts: 2
      backoff: 0s
      backoff_multiplier: 2.0
      backoff_max: 1s
      jitter: proportional
      retry_budget: 0.2
      retry_reserve: 10
      balance: least-outstanding
      affinity: true
      admission:
        max_queue: 1000
        drop_expired: passed
        order: fifo
        lifo_after: 100ms
      queue_timeout: 5s
      reload: 1s
      health:
        every: 5s
        timeout: 2s
        rise: 2
        fall: 3
        mark_down_on_error: true
components: {}
load:
- name: users
  start: 0s
  stages: []
  crowds:
  - at: 11m
    factor: 6.0
    rise: 20s
    duration: 1m
  day:
    length: 8m
    factors:
    - 0.6
    - 0.5
    - 0.4
    - 0.4
    - 0.4
    - 0.5
    - 0.6
    - 0.8
    - 1.0
    - 1.1
    - 1.2
    - 1.2
    - 1.2
    - 1.2
    - 1.2
    - 1.2
    - 1.2
    - 1.2
    - 1.3
    - 1.4
    - 1.6
    - 1.6
    - 1.3
    - 0.9
  arrival:
    kind: poisson
    rate: 20.0/s
  ramp: 0s
  kind: web
  application: shop
  pages:
    home: 4.0
    product: 10.0
    cart: 2.0
    buy: 1.0
  visit: 5.0
  users: 10000
  items: 1000
  popularity:
    kind: zipf
    exponent: 0.99
  timeout: 30s
  processes: 4
faults: []
operations: []
expect:
- ace.errors_ratio < 0.10
- ace.page_latency_s.p50 < 200ms
show: []
expected_failures: []
expected_warnings: []
sweep: {}
variants: {}
conditions: {}
variant_names: {}
baseline: false
calibrated: []
