name: bad-version
question: How far does a version get that fails only under load, and what does more caution cost?
description: "Chunk servers in version 1.1 start well, and then answer one call in five with an error. Nothing crashes:
  only Shennong's rule for failed calls shows it. The gate after the canary sees the alarm, and the release is rolled
  back. Later the corrected version 1.2 goes to all servers. `feitian compare scenarios/dayu/bad-version.yaml` shows
  what caution costs in time (dayu.rollout_s.max, that of the good version) and saves in machines (dayu.bad_version_machines_count)."
seed: 42
runs: 1
duration: 11m
warmup: 30s
warmup_rule: given
sample_every: 10s
cluster:
  racks: 5
  machines_per_rack: 6
  machine:
    cores: 16
    memory: 64GiB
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
shennong:
  servers: 3
  session: 6s
  inspect: 15s
  period: 15s
  aggregate_at: agent
  batched: true
  read_cpu: 2us
  evaluate_cpu: 100ns
  rules:
  - name: failed-answers
    metric: process.failed_answers_ratio
    above: 5%
    for: 0s
    stale_after: 5m
    where: pangu.chunkserver
    aggregate: mean
    period: 30s
    share: 0.5
    inhibits: []
    detects:
    - bad-release
    kind: threshold
  analysis:
    metrics:
    - machine.cpu_busy_ratio
    - machine.memory_used_ratio
    - machine.sent_bytes_per_s
    - disk.busy_ratio
    - disk.used_ratio
    period: 1m
    keep: 6h
    settle: 30s
dayu:
  servers: 3
  version: '1.0'
  releases:
  - module: pangu
    version: '1.1'
    size: 400MB
    start: 0s
    memory: 0B
    response_delay: 0s
    role: pangu.chunkserver
    errors: 0.2
    damaged: 0.0
    parameters: {}
    needs: {}
    convert: 0s
    healthy_within: 2m
    can_roll_back: true
  - module: pangu
    version: '1.2'
    size: 400MB
    start: 0s
    memory: 0B
    response_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs: {}
    convert: 0s
    healthy_within: 2m
    can_roll_back: true
  strategy:
    canary: 1
    canary_duration: 1m
    batch: 0.1
    soak: 10s
    max_unavailable: {}
    allow_outage: false
    on_alarm: rollback
  commands:
  - kind: upgrade
    at: 1m
    versions:
      pangu: '1.1'
  - kind: upgrade
    at: 5m
    versions:
      pangu: '1.2'
  spread:
    peers: true
    piece: 32MiB
    parallel_downloads: 8
    downloads: 1
    uploads: 1
    seeds: 1
    tracker_ttl: 10m
  unpack:
    ratio: 3.15
    rate: 1600Mbit/s
  bare: false
  node_timeout: 1m
  retry: 5s
  manual_approval: false
  answers: []
  log:
    heartbeat: 30ms
    election_timeout: 120ms
    election_spread: 60ms
    election_delay: 0s
    self_elect: true
    pre_vote: true
    leader_needs_disk: false
    lease: 120ms
    clock_error: 5ms
    retry: 300ms
    batch_commands: 256
    batch_bytes: 1MiB
    window: 4
    announce_after: 0s
    catch_up_bytes: 4MiB
    snapshot_every: 10000
    quorums: majority
    detects_exit: false
    elide: true
    nvram: false
    propose_cpu: 10us
    send_cpu: 1us
    accept_cpu: 5us
    replay_cpu: 10us
    load_cpu: 2us
components: {}
load:
- name: downloads
  start: 0s
  stages: []
  crowds: []
  arrival:
    kind: poisson
    rate: 15.0/s
  ramp: 0s
  class: normal
  kind: read
  read_size: 1MiB
  over: dataset
  popularity:
    kind: uniform
faults: []
operations: []
expect:
- dayu.bad_version_machines_count <= 4
- pangu.operations_failed_count == 0
show:
- dayu.bad_version_machines_count
- dayu.rollout_s.max
expected_failures:
- variant:
    dayu.strategy.canary_duration: 10s
  metric: dayu.bad_version_machines_count
expected_warnings:
- the first gate of pangu 1.1 opens after 10s
sweep:
  dayu.strategy.canary_duration:
  - 10s
  - 1m
  dayu.strategy.batch:
  - 10%
  - 50%
variants: {}
conditions: {}
variant_names: {}
baseline: false
calibrated: []
