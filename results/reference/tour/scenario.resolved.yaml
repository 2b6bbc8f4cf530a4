name: tour
question: A rack loses power under a file system, a job and monitoring. What does each layer do, and what do 
  clients feel?
seed: 42
runs: 1
duration: 200s
warmup: 0s
warmup_rule: given
sample_every: 5s
cluster:
  racks: 5
  machines_per_rack: 4
  machine:
    cores: 12
    memory: 48GiB
    disks: 2
    disk:
      capacity: 3GB
      read_bandwidth: 1200Mbit/s
      write_bandwidth: 1200Mbit/s
      seek: 12700us
      constant_time: false
      half_duplex: true
      cache: 64MiB
      nonvolatile_cache: false
      sync_latency: 4200us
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
    stall_timeout: 6s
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
    disk_quantum: 1280KiB
    nic_quantum: 64KiB
  power:
    racks_per_domain: 1
  costs:
    machine_usd: 6000.0
    life_years: 5.0
    kwh_usd: 0.08
    power_usage_effectiveness: 1.5
  sample_machines:
  - '*'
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
nuwa:
  servers: 5
  first_leader:
    rack: r3
  session: 10s
  extends_sessions: true
  elide: true
  value_limit: 1MiB
  request_deadline: 2s
  retry: 100ms
  backoff_max: 1s
  read_cpu: 10us
  write_cpu: 10us
  apply_cpu: 0s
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
    propose_cpu: 10us
    send_cpu: 1us
    accept_cpu: 5us
    replay_cpu: 10us
    load_cpu: 2us
  commands: []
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
    timeout: 20s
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
    bytes: 20GB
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
  - name: machine-silent
    metric: machine.cpu_busy_ratio
    above: 30s
    for: 0s
    stale_after: 5m
    where: '*'
    aggregate: mean
    share: 0.5
    inhibits: []
    detects:
    - rack-power-loss
    kind: absence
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
components: {}
load:
- name: serving
  start: 0s
  stages: []
  crowds: []
  clients: 6
  think: 1s
  ramp: 0s
  class: normal
  kind: read
  read_size: 16MiB
  over: dataset
  popularity:
    kind: uniform
- name: etl
  start: 25s
  stages: []
  crowds: []
  clients: 1
  ramp: 0s
  limit: 1
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: dag
      name: report
      user: user
      group: ''
      priority: 0
      tasks:
        scan:
          instances: null
          resources:
            cpu: 0.5
            memory: 2GiB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after: {}
          input:
            files: []
            bytes: 4GiB
            split: null
          time:
            kind: uniform
            low: 5s
            high: 15s
          times: []
          rate: null
          sort: null
          output:
            to: local
            bytes: 0B
            ratio: 0.25
            path: ''
          workers: null
          gang: false
          requested_time: null
          checkpoint_every: null
          checkpoint_cost: 0s
          restore_cost: 0s
          threads: false
          package: ''
          memory_used: null
          normal_runtime: 0s
          backup: null
          failures: 0.0
          priority: null
          program: null
        join:
          instances: 12
          resources:
            cpu: 0.5
            memory: 2GiB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after:
            scan:
              mode: barrier
              pattern: shuffle
          input: null
          time: 10s
          times: []
          rate: null
          sort: null
          output:
            to: local
            bytes: 0B
            ratio: 0.25
            path: ''
          workers: null
          gang: false
          requested_time: null
          checkpoint_every: null
          checkpoint_cost: 0s
          restore_cost: 0s
          threads: false
          package: ''
          memory_used: null
          normal_runtime: 0s
          backup: null
          failures: 0.0
          priority: null
          program: null
        store:
          instances: 3
          resources:
            cpu: 0.5
            memory: 2GiB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after:
            join:
              mode: barrier
              pattern: shuffle
          input: null
          time: 5s
          times: []
          rate: null
          sort: null
          output:
            to: pangu
            bytes: 0B
            ratio: 1.0
            path: ''
          workers: null
          gang: false
          requested_time: null
          checkpoint_every: null
          checkpoint_cost: 0s
          restore_cost: 0s
          threads: false
          package: ''
          memory_used: null
          normal_runtime: 0s
          backup: null
          failures: 0.0
          priority: null
          program: null
  order: random
faults:
- at: 40s
  correlated: false
  age: 0s
  start: 0s
  jitter: 0s
  kind: rack-power-loss
  target:
    busy: false
    rack: r3
  duration: 125s
  by: rack
  machine_loss_probability: 0.0
  replace_after: 7d
operations: []
expect:
- pangu.chunks_lost == 0
- pangu.time_at_risk_s < 2m
- fuxi.job_completion_s.max > 58.5s
- fuxi.job_completion_s.max < 97.5s
- shennong.recall_ratio == 1
show: []
expected_failures: []
expected_warnings: []
sweep: {}
variants: {}
conditions: {}
variant_names: {}
baseline: false
calibrated: []
