name: alibaba-hour
question: How does a real half hour of Alibaba's batch jobs run on Fuxi, and how long do jobs wait?
description: "Jobs of cluster-trace-v2018 with their arrivals, of which one in forty is replayed on one machine
  in a hundred of that cluster, so that it is busy without the services that it also ran: 96 cores, plans in cores
  and shares of a machine's memory. A duration in the trace is the wall time of a whole task; here all its instances
  take that long, the most work that the trace can mean. All of it: --set load[0].sample=1 --set cluster.racks=400."
seed: 42
runs: 1
duration: 40m
warmup: 0s
warmup_rule: given
sample_every: 10s
cluster:
  racks: 4
  machines_per_rack: 10
  machine:
    cores: 96
    memory: 512GB
    disks: 2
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
  retransmit: 200ms
  retry:
    attempts: 4
    first: 100ms
    growth: 2.0
    longest: 1s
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
fuxi:
  masters: 2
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
    machine_choice: pack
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
load:
- name: real
  start: 0s
  kind: fuxi-trace
  format: alibaba-hour
  file:
  - alibaba2018_hour/hour_0000-1800s.csv.gz
  on_bad_row: error
  window: {}
  sample: 0.025
  time_scale: 1.0
  duration_scale: 1.0
  instances_per_worker: 1.0
  shortest: 500ms
  rate: 400Mbit/s
  memory: 0.01
  user: trace
  group: ''
  priority: 0
  package: ''
  ramp: 0s
faults: []
operations: []
expect:
- fuxi.trace_rows_count == 28435
- fuxi.jobs_unaccounted_count == 0
- fuxi.jobs_lost_count == 0
- fuxi.jobs_failed_count == 0
sweep: {}
twin: false
calibrated: []
