name: attack
question: A compromised machine tries forged, stolen, altered and outdated capabilities on Nuwa, Pangu and the
  authority. Does any get through?
description: The attacker holds one narrow capability with its key and has copied a privileged user's 
  capability without the key. It tries everything that there is to try, on every server in turn, while 
  ordinary users work. Each rejection is reported with its reason.
seed: 42
runs: 1
duration: 3m
warmup: 0s
warmup_rule: given
sample_every: 5s
cluster:
  racks: 4
  machines_per_rack: 5
  machine:
    cores: 8
    memory: 96GiB
    disks: 4
    disk: hdd-2tb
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
    machines: 6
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
    bytes: 100GB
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
- name: readers
  start: 0s
  stages: []
  crowds: []
  arrival:
    kind: poisson
    rate: 10.0/s
  ramp: 0s
  class: normal
  kind: read
  read_size: 4MiB
  over: dataset
  popularity:
    kind: uniform
- name: writers
  start: 0s
  stages: []
  crowds: []
  arrival:
    kind: poisson
    rate: 1.0/s
  ramp: 0s
  class: normal
  kind: write
  file_size: 64MiB
- name: users
  start: 0s
  stages: []
  crowds: []
  arrival:
    kind: poisson
    rate: 50.0/s
  ramp: 0s
  kind: nuwa
  ratios:
    get: 4.0
    linearizable_read: 0.0
    put: 1.0
    create: 0.0
  outstanding: 1
  sessions: 20
  delete_created: false
  files: 1000
  value_size: 1KiB
- name: mallory
  start: 10s
  stages: []
  crowds: []
  kind: attack
  machine: r3/m4
  arrival:
    kind: poisson
    rate: 20.0/s
  attempts:
  - no-capability
  - forged
  - altered
  - expired
  - stolen
  - impersonated
  - widened
  - self-signed-root
  - other-cell
  - out-of-scope
  - revoked
  deadline: 2s
  settle: 10s
faults: []
operations: []
expect:
- zhongkui.unauthorised_count == 0
- zhongkui.attempts_count > 1000
- pangu.wrong_bytes_count == 0
show: []
expected_failures: []
expected_warnings: []
sweep: {}
variants: {}
conditions: {}
variant_names: {}
baseline: false
calibrated: []
