name: check-operations
question: Does the platform get its new versions, and lose none that it needs, while machines come and go and 
  anything fails?
description: 'For `feitian check`: Dayu upgrades Nuwa, Pangu and itself on twelve machines, while a machine joins,
  one is drained and two leave for good. One of the releases never serves, so that it must be rolled back. Random
  faults strike in the first ten seconds.'
seed: 1
runs: 1
duration: 30s
warmup: 0s
warmup_rule: given
sample_every: 30s
cluster:
  racks: 4
  machines_per_rack: 3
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
    stall_timeout: 1s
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
  session: 1200ms
  elide: true
  value_limit: 1MiB
  request_deadline: 300ms
  retry: 30ms
  longest_retry: 200ms
  read_cpu: 10us
  write_cpu: 10us
  log:
    heartbeat: 60ms
    election_timeout: 150ms
    election_spread: 80ms
    self_elect: true
    lease: 150ms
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
    session: 1200ms
    retry: 100ms
    give_up: 5s
  replicas: 3
  coding:
    delay: 5m
    per_cluster: 32
    rate: 800Mbit/s
  chunk_size: 4MiB
  placement: pangu
  lease: 800ms
  writer_lease: 2m
  reclaim_after: 0s
  heartbeat:
    every: 200ms
    timeout: 1200ms
    scan: 100ms
    elide: true
  report_every: 2s
  repair:
    order: priority
    per_server: 2
    per_cluster_share: 0.4
    rate: 400Mbit/s
    dispatch_cost: 1ms
    delay: 300ms
    source: least-busy
    target: policy
    spread: even
    weight: 1.0
    retry_after: 300ms
    bundle: none
  rebalance: none
  drain:
    bandwidth: 800Mbit/s
    per_server: 2
    per_cluster: 1000
    retry_after: 300ms
    linger: 1m
  dataset:
    bytes: 64MiB
    file_size: 8MiB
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
    call_deadline: 400ms
    data_deadline: 800ms
    operation_deadline: 8s
    avoid: 500ms
    remember_locations: 1m
    backoff: 20ms
    backoff_max: 300ms
  snapshot_bytes_per_chunk: 64B
dayu:
  servers: 3
  version: '1.0'
  releases:
  - module: nuwa
    version: '1.0'
    size: 8MiB
    start: 0s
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
    version: '1.0'
    size: 8MiB
    start: 0s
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
    version: '1.0'
    size: 8MiB
    start: 0s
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
    size: 8MiB
    start: 50ms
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
    size: 8MiB
    start: 0s
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs:
      nuwa: '1.1'
    convert: 220ms
    healthy_within: 2m
    way_back: true
  - module: pangu
    version: '1.2'
    size: 8MiB
    start: 1m
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs:
      nuwa: '1.1'
    convert: 0s
    healthy_within: 500ms
    way_back: true
  - module: dayu
    version: '1.1'
    size: 8MiB
    start: 20ms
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
    canary_for: 400ms
    batch: 0.4
    soak: 30ms
    at_once: {}
    allow_outage: false
    on_alarm: rollback
  orders:
  - kind: upgrade
    at: 500ms
    versions:
      pangu: '1.1'
      nuwa: '1.1'
  - kind: upgrade
    at: 8s
    versions:
      pangu: '1.2'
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
  patience: 1500ms
  retry: 200ms
  ask: false
  answers: []
  log:
    heartbeat: 60ms
    election_timeout: 150ms
    election_spread: 80ms
    self_elect: true
    lease: 150ms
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
- name: files
  start: 0s
  clients: 1
  think: 500ms
  ramp: 0s
  stop: 12s
  max_in_flight: 10000
  class: normal
  kind: write
  file_size: 4MiB
- name: log
  start: 0s
  clients: 1
  think: 150ms
  ramp: 0s
  stop: 12s
  max_in_flight: 10000
  class: normal
  kind: append
  record_size: 16KiB
  files: 3
  popularity:
    kind: uniform
- name: reads
  start: 0s
  clients: 1
  think: 500ms
  ramp: 0s
  stop: 12s
  max_in_flight: 10000
  class: normal
  kind: read
  read_size: 1MiB
  over: dataset
  popularity:
    kind: uniform
- name: after
  start: 25s
  clients: 1
  think: 500ms
  ramp: 0s
  stop: 28s
  max_in_flight: 10000
  class: normal
  kind: read
  read_size: 1MiB
  over: dataset
  popularity:
    kind: uniform
- name: ops
  start: 0s
  clients: 2
  operations: 20
  until_answered: false
  files: 3
  think: 500ms
  kind: nuwa-history
  ratios:
    put: 4.0
    cas: 1.0
    create: 2.0
    delete: 0.5
    fresh: 3.0
    get: 1.0
    stat: 0.5
    watch: 0.5
    ephemeral: 0.5
    take: 0.0
  opens_late: false
faults: []
operations:
- at: 1500ms
  target:
    machine: r3/m2
    mode: all
  kind: machine-add
- at: 2500ms
  target:
    machine: r1/m2
    mode: all
  kind: machine-drain
- at: 4s
  target:
    machine: r2/m2
    mode: all
  kind: machine-decommission
- at: 4s
  target:
    machine: r0/m2
    mode: all
  kind: machine-decommission
check:
  profile: swarm
  faults_until: 10s
  converge: 15s
  budget:
    servers_down: 1
    disks_lost: 0
    lost_instead: 0.0
    replicas: 3
  keep_faults: false
  knobs:
    dayu.orders:
    - - kind: upgrade
        at: 500ms
        versions:
          pangu: '1.1'
          nuwa: '1.1'
      - kind: upgrade
        at: 8s
        versions:
          pangu: '1.2'
    - - kind: upgrade
        at: 500ms
        versions:
          pangu: '1.2'
          nuwa: '1.1'
      - kind: upgrade
        at: 8s
        versions:
          dayu: '1.1'
    - - kind: upgrade
        at: 1s
        versions:
          dayu: '1.1'
      - kind: upgrade
        at: 4s
        versions:
          nuwa: '1.1'
          pangu: '1.1'
      - kind: rollback
        at: 9s
  sometimes: {}
expect: []
sweep: {}
twin: false
calibrated: []
