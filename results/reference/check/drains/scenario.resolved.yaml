name: check-drains
question: Does every drain, renewal and registration come to its end, whatever fails on the way?
description: "For `feitian check`: ten machines with a service, jobs, files and monitoring. While faults strike,
  Dayu drains one machine and puts it back into service, drains another, decommissions a third, and upgrades Shennong,
  which one machine misses. Capabilities expire within the run unless they are renewed, and the authority's key
  changes."
seed: 1
runs: 1
duration: 26s
warmup: 0s
warmup_rule: given
sample_every: 26s
cluster:
  racks: 5
  machines_per_rack: 2
  machine:
    cores: 2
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
  servers: 3
  session: 1200ms
  lifetime: 24s
  renew_before: 19s
  overlap: 24s
  skew: 1s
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
    heartbeat: 100ms
    election_timeout: 250ms
    election_spread: 120ms
    self_elect: true
    lease: 250ms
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
  chunk_size: 1MiB
  placement: pangu
  lease: 500ms
  writer_lease: 2m
  reclaim_after: 0s
  heartbeat:
    every: 300ms
    timeout: 900ms
    scan: 100ms
    elide: true
  report_every: 3s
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
    bandwidth: 24Mbit/s
    per_server: 2
    per_cluster: 1000
    retry_after: 500ms
    linger: 500ms
  dataset:
    bytes: 16MiB
    file_size: 2MiB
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
  session: 1200ms
  rebuild: 1s
  decision: 880us
  offer: 880us
  message: 20us
  decisions_at_once: 4
  grace: 500ms
  call: 500ms
  retry: 200ms
  watch: 5m
  watch_margin: 1s
  drain: 500ms
  resources:
    reserved_cores: 0.0
    reserved_memory: 7600MB
    storage: 1TB
    virtual: {}
  application_master:
    cores: 0.5
    memory: 2GB
    priority: 1000000
    attempts: 30
    start: 100ms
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
    process_start: 100ms
    thread_start: 1ms
    kill: 100ms
    watch_every: 3s
    memory_slack: 1.0
    patience: 3s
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
    adjust_every: 1s
  jobs:
    snapshot_every: 5s
    attempts: 40
    decision_cost: 25us
    batch: 6s
    worker_idle: 0s
    stream_after: 0.05
    stream_patience: 30s
    adopt_within: 600ms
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
    lease: 2s
    renew_every: 500ms
    drift: 0.01
    margin: 100ms
    session: 1200ms
    gather: 1s
    adopt_within: 10s
    attempts: 4
    look_every: 1s
    settle: 1s
    client:
      call: 2s
      backoff: 40ms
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
    back_after: 1s
shennong:
  servers: 3
  session: 1200ms
  inspect: 2s
  period: 2s
  batched: true
  read_cpu: 2us
  judge_cpu: 100ns
  rules:
  - name: machine-silent
    figure: machine.cpu_busy_ratio
    above: 5s
    held: 0s
    forget: 5m
    where: '*'
    aggregate: mean
    share: 0.5
    silences: []
    means:
    - machine-crash
    kind: absence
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
  - module: nuwa
    version: '1.0'
    size: 1MiB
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
  - module: shennong
    version: '1.1'
    size: 1MiB
    start: 20ms
    memory: 0B
    answer_delay: 0s
    role: ''
    errors: 0.0
    damaged: 0.0
    parameters: {}
    needs:
      nuwa: '1.0'
    convert: 0s
    healthy_within: 2m
    way_back: true
  care:
    canary: 1
    canary_for: 100ms
    batch: 0.4
    soak: 30ms
    at_once: {}
    allow_outage: false
    on_alarm: rollback
  orders:
  - kind: upgrade
    at: 1s
    versions:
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
  patience: 1500ms
  retry: 200ms
  ask: false
  answers: []
  log:
    heartbeat: 100ms
    election_timeout: 250ms
    election_spread: 120ms
    self_elect: true
    lease: 250ms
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
- name: users
  start: 0s
  arrival:
    kind: poisson
    rate: 3.0/s
  ramp: 0s
  stop: 21s
  max_in_flight: 10000
  kind: fuxi-service
  service:
    name: kv
    user: user
    group: ''
    roles:
      server:
        instances: 5
        resources:
          cpu: 1.0
          memory: 2GiB
          storage: 0B
          virtual: {}
          gpu: null
          gpu_model: null
        package: ''
        threads: 1
        service: 4ms
        program: ''
        priority: 1
        spread: false
    partitions:
      role: ''
      keys: 600
      count: 5
      bounds: []
      most: 1000
      split_bytes: 10GiB
      commit_every: 1000
      hot:
        kind: split-or-move
        split_above: 500.0/s
        move_above: 800.0/s
        imbalance: 2.0
        merge_below: 0.0/s
  warm: 2s
  popularity:
    kind: uniform
  writes: 0.3
  request_size: 256B
  deadline: 5s
  processes: 1
- name: jobs
  start: 0s
  arrival:
    kind: constant
    rate: 1.0/s
  ramp: 0s
  limit: 3
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: dag
      name: long
      user: user
      group: ''
      priority: 0
      tasks:
        work:
          instances: 6
          resources:
            cpu: 1.0
            memory: 1GB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after: {}
          input: null
          time: 2s
          times: []
          rate: null
          sort: null
          output:
            to: local
            bytes: 0B
            ratio: 0.0
            path: ''
          workers: null
          threads: false
          package: ''
          memory_used: null
          normal_runtime: 0s
          backup: null
          failures: 0.0
          priority: null
          program: null
        sum:
          instances: 1
          resources:
            cpu: 0.5
            memory: 1GB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after:
            work:
              mode: barrier
              pattern: none
          input: null
          time: 100ms
          times: []
          rate: null
          sort: null
          output:
            to: local
            bytes: 0B
            ratio: 0.0
            path: ''
          workers: null
          threads: false
          package: ''
          memory_used: null
          normal_runtime: 0s
          backup: null
          failures: 0.0
          priority: null
          program: null
  order: random
- name: batches
  start: 0s
  clients: 1
  ramp: 0s
  limit: 1
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: dag
      name: many
      user: user
      group: ''
      priority: 0
      tasks:
        work:
          instances: 120
          resources:
            cpu: 0.5
            memory: 1GB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after: {}
          input: null
          time: 400ms
          times: []
          rate: null
          sort: null
          output:
            to: local
            bytes: 0B
            ratio: 0.0
            path: ''
          workers: null
          threads: false
          package: ''
          memory_used: null
          normal_runtime: 0s
          backup: null
          failures: 0.0
          priority: null
          program: null
  order: random
- name: keys
  start: 2s
  kind: key-rotation
  every: 2s
  deadline: 2s
  stop: 5s
faults:
- at: 800ms
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    machine: r3/m0
  kind: machine-crash
  duration: 4500ms
- at: 4200ms
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  kind: process-kill
  target:
    leader: pangu.master
  restart_after: 100ms
operations:
- at: 1s
  target:
    machine: r4/m1
    mode: all
  kind: machine-drain
- at: 2s
  target:
    machine: r0/m0
    mode: all
  kind: machine-drain
- at: 3s
  target:
    machine: r2/m1
    mode: all
  kind: machine-decommission
- at: 5s
  target:
    machine: r4/m1
    mode: all
  kind: machine-add
check:
  profile: swarm
  faults_until: 6s
  converge: 12s
  budget:
    servers_down: 1
    disks_lost: 0
    lost_instead: 0.0
    replicas: 3
  keep_faults: true
  knobs: {}
  sometimes:
    batches: 0.3
expect: []
sweep: {}
twin: false
calibrated: []
