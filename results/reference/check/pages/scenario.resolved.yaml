name: check-pages
question: Does each request of a web application's user end once, and right, whatever fails and while versions
  are released?
description: 'For `feitian check`: a small application on the cell of `check/instances.yaml`. Its versions are released
  again and again, while it is scaled by its load, and while control servers, routers, hosts and the network fail.
  The last release comes when all is well again: no request may be lost then.'
seed: 1
runs: 1
duration: 32s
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
      sync_latency: 10ms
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
    machines: 3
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
    slow_after: 150ms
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
  session: 1500ms
  rebuild: 1s
  decision: 880us
  offer: 880us
  message: 20us
  decisions_at_once: 4
  grace: 15s
  call: 500ms
  retry: 200ms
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
    start: 300ms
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
    process_start: 200ms
    thread_start: 1ms
    kill: 100ms
    watch_every: 3s
    memory_slack: 1.0
    patience: 5s
    launch_timeout: 500ms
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
    lease: 2500ms
    renew_every: 400ms
    drift: 0.01
    margin: 100ms
    session: 1200ms
    gather: 3s
    adopt_within: 10s
    attempts: 4
    look_every: 500ms
    settle: 1s
    client:
      call: 40ms
      backoff: 20ms
      backoff_max: 1s
  heartbeat:
    every: 300ms
    timeout: 900ms
    scan: 150ms
    elide: true
  disable:
    marks: 3
    window: 30m
    health: 40
    share: 0.1
    back_after: 1h
ecs:
  servers: 3
  session: 800ms
  flavours:
    small:
      cores: 1
      memory: 64MiB
    large:
      cores: 2
      memory: 128MiB
    vast:
      cores: 1
      memory: 64GiB
    whole:
      cores: 64
      memory: 64MiB
  images:
    tiny:
      size: 256KiB
      boot_read: 128KiB
      boot_cpu: 50ms
  hosts:
    resources:
      cpu: 3.0
      memory: 512MiB
      storage: 0B
      virtual: {}
    oversubscription: 1.0
    heartbeat: 300ms
    timeout: 2700ms
    lease: 1800ms
    vacate_within: 10m
  placement: best-fit
  system_disk: 1GiB
  migration:
    downtime: 20ms
    rounds: 5
    most_sent: 3.0
  quota:
    instances: 100000
    cores: 64
  client:
    deadline: 8s
ace:
  servers: 3
  session: 800ms
  routers: 3
  report: 500ms
  applications:
  - name: app
    pages:
      read:
        steps:
        - kind: compute
          time:
            kind: exponential
            mean: 15ms
        size: 30kB
        sends: false
      buy:
        steps:
        - kind: compute
          time:
            kind: exponential
            mean: 30ms
        size: 30kB
        sends: true
    flavour: small
    threads: 4
    instances: 2
    scale:
      min: 2
      max: 4
      cpu: 0.15
      tolerance: 0.1
      cool_down_out: 1s
      cool_down_in: 2s
      at_once: false
    versions:
    - version: '1.0'
      start: 100ms
      healthy: true
      errors: 0.0
      slower: 1.0
      pages: {}
    - version: '1.1'
      start: 300ms
      healthy: true
      errors: 0.0
      slower: 1.5
      pages: {}
    releases:
    - at: 8s
      version: '1.1'
    - at: 13s
      version: '1.0'
    - at: 25500ms
      version: '1.1'
    rollout:
      surge: 1
      soak: 300ms
      drain: 250ms
      healthy_within: 5s
      errors: 0.05
    routing:
      balance: least-outstanding
      affinity: false
      timeout: 600ms
      queue: 1000
      queue_timeout: 2s
      retries: 4
      retry_budget: 0.2
      reload: 300ms
      health:
        every: 300ms
        timeout: 200ms
        rise: 2
        fall: 2
        refusals: true
  - name: broken
    pages:
      read:
        steps:
        - kind: compute
          time: 1ms
        size: 30kB
        sends: false
    flavour: small
    threads: 32
    instances: 1
    versions:
    - version: '1.0'
      start: 100ms
      healthy: true
      errors: 1.0
      slower: 1.0
      pages: {}
    - version: '1.1'
      start: 100ms
      healthy: true
      errors: 0.0
      slower: 1.0
      pages: {}
    releases: []
    rollout:
      surge: 1
      soak: 10s
      drain: 10s
      healthy_within: 5m
      errors: 0.05
    routing:
      balance: least-outstanding
      affinity: false
      timeout: 600ms
      queue: 1000
      queue_timeout: 1s
      retries: 1
      retry_budget: 0.2
      reload: 300ms
      health:
        every: 1s
        timeout: 200ms
        rise: 2
        fall: 2
        refusals: true
load:
- name: users
  start: 3s
  kind: web
  application: app
  arrival:
    kind: poisson
    rate: 20.0/s
  crowds: []
  pages: {}
  visit: 3.0
  think: 100ms
  users: 10000
  items: 1000
  popularity:
    kind: zipf
    exponent: 0.99
  patience: 4s
  stop: 18s
  processes: 3
  max_in_flight: 10000
- name: wrong
  start: 0s
  kind: wrong-requests
  service: ace
  think: 2s
- start: 4s
  kind: maintenance
  role: ace.router
  think: 3s
  lasts: 0s
  stop: 14s
- name: after
  start: 25s
  kind: web
  application: app
  arrival:
    kind: poisson
    rate: 20.0/s
  crowds: []
  pages: {}
  visit: 3.0
  think: 100ms
  users: 10000
  items: 1000
  popularity:
    kind: zipf
    exponent: 0.99
  patience: 4s
  stop: 29s
  processes: 3
  max_in_flight: 10000
faults: []
operations: []
check:
  profile: swarm
  faults_until: 16s
  converge: 8s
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
