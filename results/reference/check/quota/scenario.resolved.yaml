name: check-quota
question: Does a quota group get back what it is sure of, and does nobody lose more than that, whatever fails?
description: 'For `feitian check`: two quota groups, each sure of half of eight machines. Jobs of one fill the cell
  with long instances before those of the other come, and the other way round; some are of higher priority than
  others of their own group.'
seed: 1
runs: 1
duration: 11500ms
warmup: 0s
warmup_rule: given
sample_every: 11500ms
cluster:
  racks: 4
  machines_per_rack: 2
  machine:
    cores: 4
    memory: 16GB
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
    groups:
    - name: blue
      minimum: 0.5
      maximum: 1.0
      users: []
    - name: green
      minimum: 0.5
      maximum: 0.8
      users: []
    fairness: fifo
    machine_choice: spread
    machine_wait: 0s
    rack_wait: 0s
    preemption: latest
    preempts: true
    reclaims: true
    reclaim_every: 5s
    adjust_every: 300ms
  jobs:
    snapshot_every: 50ms
    attempts: 40
    decision_cost: 25us
    batch: 2s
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
      task_after: 2
      job_after: 1
      most: 0.25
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
load:
- name: first
  start: 0s
  arrival:
    kind: constant
    rate: 5.0/s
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
      group: blue
      priority: 0
      tasks:
        work:
          instances: 20
          resources:
            cpu: 1.0
            memory: 1GB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after: {}
          input: null
          time:
            kind: uniform
            low: 600ms
            high: 1500ms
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
- name: then
  start: 700ms
  arrival:
    kind: constant
    rate: 4.0/s
  ramp: 0s
  limit: 4
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: dag
      name: wide
      user: user
      group: green
      priority: 0
      tasks:
        work:
          instances: 12
          resources:
            cpu: 1.0
            memory: 3GB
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
  - weight: 1.0
    job:
      kind: dag
      name: urgent
      user: user
      group: green
      priority: 5
      tasks:
        work:
          instances: 3
          resources:
            cpu: 2.0
            memory: 2GB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after: {}
          input: null
          time: 200ms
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
  order: in-turn
- name: again
  start: 2600ms
  arrival:
    kind: constant
    rate: 4.0/s
  ramp: 0s
  limit: 3
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: dag
      name: back
      user: user
      group: blue
      priority: 0
      tasks:
        work:
          instances: 12
          resources:
            cpu: 1.0
            memory: 2GB
            storage: 0B
            virtual: {}
            gpu: null
            gpu_model: null
          after: {}
          input: null
          time:
            kind: uniform
            low: 20ms
            high: 480ms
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
            cpu: 1.0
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
          time: 50ms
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
faults: []
operations: []
check:
  profile: swarm
  faults_until: 2500ms
  converge: 5s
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
