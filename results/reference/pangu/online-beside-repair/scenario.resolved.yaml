name: online-beside-repair
question: How long do users wait for small appends and reads while a repair keeps all disks busy, with and 
  without classes of traffic?
description: 'A machine is lost, and for more than two minutes each disk serves four clones at once: two are read
  from it, two are written to it. `feitian compare scenarios/pangu/online-beside-repair.yaml` has the latencies
  beside those of a queueing model. With classes, a small request waits for the rest of one piece of a clone (1280
  KiB, 8.7 ms, and 12.7 ms more if the head must first return from another small request). Without them, it waits
  for a piece of every clone. An append waits for the slowest of three disks. The repair takes as long in both cases,
  since the small requests use the same time of the disks. The warm-up ends when the repair is in progress. Clients
  also wait for the lost machine until they avoid it; the figure shows that, but it is not measured here.'
seed: 42
runs: 3
duration: 4m
warmup: 75s
warmup_rule: given
cluster:
  racks: 12
  machines_per_rack: 1
  machine:
    cores: 24
    memory: 96GiB
    disks: 1
    disk: hdd-constant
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
  chunk_size: 256MiB
  placement: rack-spread
  lease: 1m
  writer_lease: 2m
  reclaim_after: 0s
  heartbeat:
    every: 3s
    timeout: 30s
    detector: fixed-timeout
    scan: 1s
    detects_exit: false
    avoids_stale: true
    elide: true
  report_every: 1h
  repair:
    per_server: 2
    rate: 1200Mbit/s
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
    bytes: 400GB
    file_size: 256MiB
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
components: {}
load:
- name: pages
  start: 0s
  stages: []
  crowds: []
  arrival:
    kind: poisson
    rate: 20.0/s
  ramp: 0s
  kind: online
  mix:
    append: 0.0
    read: 0.631
    write: 0.369
    flush: 0.0
    append_size: 4KiB
    read_size: 8KiB
    write_size:
      kind: empirical
      values:
      - 4KiB
      - 8KiB
      - 16KiB
      weights:
      - 0.0195
      - 0.935
      - 0.0453
  processes: 24
  file_size: 4MiB
  block_size: 4KiB
  appends_to: log
  warm: 5s
- name: log
  start: 0s
  stages: []
  crowds: []
  arrival:
    kind: poisson
    rate: 10.0/s
  ramp: 0s
  kind: online
  mix:
    append: 1.0
    read: 0.0
    write: 0.0
    flush: 0.0
    append_size: 4KiB
    read_size: 4KiB
    write_size: 4KiB
  processes: 24
  file_size: 4MiB
  block_size: 4KiB
  appends_to: log
  warm: 5s
faults:
- at: 40s
  correlated: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    busy: false
    machine: r11/m0
  kind: machine-loss
operations: []
expect:
- pangu.chunks_lost == 0
- pangu.wrong_bytes_count == 0
- pangu.operations_failed_count == 0
show: []
expected_failures: []
expected_warnings: []
sweep:
  cluster.sharing.classes:
  - true
  - false
variants: {}
conditions: {}
variant_names: {}
baseline: false
validation:
  source: A disk that serves four clones and small requests, piece by piece, and the slowest of three such 
    disks (tests/pangu/loads/test_online_latency.py)
  quantities:
  - quantity: queueing model
    metric: pangu.repair_append_latency_s.p50
    published: 24.6ms
    given:
      cluster.sharing.classes: true
    tolerance:
      relative: 0.05
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_append_latency_s.p99
    published: 37.8ms
    given:
      cluster.sharing.classes: true
    tolerance:
      relative: 0.15
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_append_latency_s.p999
    published: 42.3ms
    given:
      cluster.sharing.classes: true
    tolerance:
      relative: 0.15
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_append_latency_s.p50
    published: 51.2ms
    given:
      cluster.sharing.classes: false
    tolerance:
      relative: 0.05
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_append_latency_s.p99
    published: 85.8ms
    given:
      cluster.sharing.classes: false
    tolerance:
      relative: 0.15
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_append_latency_s.p999
    published: 104.6ms
    given:
      cluster.sharing.classes: false
    tolerance:
      relative: 0.15
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_block_read_latency_s.p50
    published: 17.8ms
    given:
      cluster.sharing.classes: true
    tolerance:
      relative: 0.05
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_block_read_latency_s.p99
    published: 33.4ms
    given:
      cluster.sharing.classes: true
    tolerance:
      relative: 0.15
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_block_read_latency_s.p999
    published: 40.2ms
    given:
      cluster.sharing.classes: true
    tolerance:
      relative: 0.15
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_block_read_latency_s.p50
    published: 44.7ms
    given:
      cluster.sharing.classes: false
    tolerance:
      relative: 0.05
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_block_read_latency_s.p99
    published: 80.5ms
    given:
      cluster.sharing.classes: false
    tolerance:
      relative: 0.15
    source: see above
    class: analytic
  - quantity: queueing model
    metric: pangu.repair_block_read_latency_s.p999
    published: 100.9ms
    given:
      cluster.sharing.classes: false
    tolerance:
      relative: 0.15
    source: see above
    class: analytic
  not_expressed: []
  quick: true
calibrated: []
