name: rolling-upgrade
question: What do tenants feel while every process of a platform of 200 machines gets another version?
description: The operator orders a new version of every module. Dayu's own node daemons and masters get it 
  first, then Kuafu, Nuwa, Zhongkui, Pangu, Fuxi and Shennong, one role after the other. The servers of a 
  group restart one by one, the others in batches of one rack. Meanwhile tenants read and write files, rows of
  a table and files of Nuwa, and run jobs. No request fails for good, and nothing waits for longer than a 
  fail-over takes.
seed: 42
runs: 1
duration: 17m
warmup: 30s
warmup_rule: given
sample_every: 10s
cluster:
  racks: 10
  machines_per_rack: 20
  machine:
    cores: 16
    memory: 64GiB
    disks: 2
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
  retransmit: 200ms
  retry:
    attempts: 4
    first: 100ms
    growth: 2.0
    longest: 1s
  keepalive: 1s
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
    bytes: 50GB
    file_size: 64MiB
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
  masters: 3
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
ots:
  instance: ots
  workers: 5
  threads: 2
  resources:
    cpu: 2.0
    memory: 4GiB
    storage: 0B
    virtual: {}
  tables:
  - name: usertable
    key:
      id: string
    records: 100000
    fields: 10
    field_size: 100B
    partitions: 10
  most: 1000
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
    compaction: levelled
    merge_rate: 1600Mbit/s
    stall_files: 20
    stall_memtables: 2
    remember: 2m
  cost:
    read: 185us
    write: 226us
    scan: 130us
    block: 0s
  client:
    timeout: 30s
    catalogue: 30s
shennong:
  servers: 3
  session: 6s
  inspect: 15s
  period: 15s
  batched: true
  read_cpu: 2us
  judge_cpu: 100ns
  rules:
  - name: process-down
    figure: process.up
    below: 0.5
    held: 1m
    forget: 5m
    where: '*'
    aggregate: mean
    share: 0.5
    silences: []
    means: []
    kind: threshold
  analysis:
    figures:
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
  - module: dayu
    version: '1.1'
    size: 400MB
    start: 2s
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs: {}
    convert: 0s
    healthy_within: 2m
    way_back: true
  - module: kuafu
    version: '1.1'
    size: 400MB
    start: 2s
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs: {}
    convert: 0s
    healthy_within: 2m
    way_back: true
  - module: nuwa
    version: '1.1'
    size: 400MB
    start: 2s
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs: {}
    convert: 0s
    healthy_within: 2m
    way_back: true
  - module: zhongkui
    version: '1.1'
    size: 400MB
    start: 2s
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs: {}
    convert: 0s
    healthy_within: 2m
    way_back: true
  - module: pangu
    version: '1.1'
    size: 400MB
    start: 2s
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs: {}
    convert: 0s
    healthy_within: 2m
    way_back: true
  - module: fuxi
    version: '1.1'
    size: 400MB
    start: 2s
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs: {}
    convert: 0s
    healthy_within: 2m
    way_back: true
  - module: shennong
    version: '1.1'
    size: 400MB
    start: 2s
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs: {}
    convert: 0s
    healthy_within: 2m
    way_back: true
  care:
    canary: 1
    canary_for: 20s
    batch: 0.1
    soak: 2s
    at_once: {}
    allow_outage: false
    on_alarm: rollback
  orders:
  - kind: upgrade
    at: 1m
    versions:
      dayu: '1.1'
      kuafu: '1.1'
      nuwa: '1.1'
      zhongkui: '1.1'
      pangu: '1.1'
      fuxi: '1.1'
      shennong: '1.1'
  spread:
    peers: true
    piece: 32MiB
    at_once: 8
    downloads: 1
    uploads: 1
    seeds: 1
    forget: 10m
  unpack:
    ratio: 3.15
    rate: 1600Mbit/s
  bare: false
  patience: 1m
  retry: 5s
  ask: false
  answers: []
  log:
    heartbeat: 30ms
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
load:
- name: uploads
  start: 0s
  arrival:
    kind: poisson
    rate: 2.0/s
  ramp: 0s
  max_in_flight: 10000
  class: normal
  kind: write
  file_size: 16MiB
- name: downloads
  start: 0s
  arrival:
    kind: poisson
    rate: 2.0/s
  ramp: 0s
  max_in_flight: 10000
  class: normal
  kind: read
  over: uploads
  popularity:
    kind: uniform
- name: settings
  start: 0s
  arrival:
    kind: poisson
    rate: 10.0/s
  ramp: 0s
  max_in_flight: 10000
  kind: nuwa
  ratios:
    get: 0.8
    fresh: 0.0
    put: 0.2
    create: 0.0
  outstanding: 1
  sessions: 10
  files: 1000
  value_size: 1KiB
- recordcount: 1000
  operationcount: 0
  fieldcount: 10
  fieldlength: 100
  readallfields: true
  writeallfields: false
  readproportion: 0.95
  updateproportion: 0.05
  insertproportion: 0.0
  scanproportion: 0.0
  readmodifywriteproportion: 0.0
  requestdistribution: uniform
  minscanlength: 1
  maxscanlength: 1000
  scanlengthdistribution: uniform
  name: rows
  start: 0s
  arrival:
    kind: poisson
    rate: 10.0/s
  ramp: 0s
  max_in_flight: 10000
  kind: ycsb
  table: usertable
  workload: b
  processes: 8
- name: jobs
  start: 0s
  arrival:
    kind: poisson
    rate: 0.03333333333333333/s
  ramp: 0s
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      name: ''
      user: user
      group: ''
      priority: 0
      cpu: 0.5
      memory: 2GB
      package: ''
      kind: wordcount
      maps: 10
      reduces: 2
      time: 15s
      spread: 0.0
      split: 0B
      workers_per_instance: 1.0
  order: random
faults: []
operations: []
expect:
- dayu.installed_count >= 1400
- dayu.rollout_s.max < 16m
- pangu.operations_failed_count == 0
- nuwa.failed_count == 0
- ots.operations_failed_count == 0
- fuxi.jobs_failed_count == 0
- pangu.longest_pause_s < 5s
- pangu.read_latency_s.max < 10s
- pangu.write_latency_s.max < 10s
- nuwa.write_pause_s < 5s
- nuwa.read_pause_s < 5s
- ots.latency_s.max < 5s
- fuxi.failover_s.max < 10s
sweep: {}
twin: false
calibrated: []
