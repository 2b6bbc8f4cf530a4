name: mapreduce-sort
question: Do backup instances save as much of a sort as MapReduce measured, and does the loss of workers cost 
  as little?
description: "Dean, Ghemawat, \"MapReduce\", OSDI 2004, sections 5.3 to 5.5: 1 TB sorted on about 1,700 machines
  with two disks and gigabit cards, in 15,000 maps of 64 MB and 4,000 reduces, at most one reduce on a machine at
  a time, the output stored twice. Here at a tenth of its size in all of it: 170 machines, 100 GB, 1,500 maps, 400
  reduces, a tenth of the 100 to 200 Gbit/s of the network's core. Input is read from Pangu, mostly from the machine's
  own disk; maps leave theirs on local disks, the shuffle crosses cards, uplinks and core; output goes to Pangu.
  Maps scan at the 17 MB/s of a machine that section 5.2 measured (30 GB/s on 1,764 machines), shared by two at
  a time. Three things are not published and fitted. Reduces compute 30 s at least (the first end about 100 s after
  the maps) and at most what makes the whole take 891 s. Three machines of 170 compute slower throughout, so much
  that the sort takes 1,283 s without backups: five reduces of 4,000 were left at the end then; which ones slow
  machines get decides, so that this is one draw of many. And \"close to completion\", from when on MapReduce runs
  what is left a second time, is 80 % of a task: with 90 %, Fuxi's own, a backup begins too late to save more than
  14 % (1,109 s for 1,282 s, before the rest was fitted). What is predicted is what it costs to lose workers. Machines
  restart here, within 10 s, since what a killed worker had left for reduces was lost too."
seed: 42
runs: 1
duration: 40m
warmup: 0s
warmup_rule: given
sample_every: 10s
cluster:
  racks: 5
  machines_per_rack: 34
  machine:
    cores: 4
    memory: 4GB
    disks: 2
    disk:
      capacity: 160GB
      read_bandwidth: 320Mbit/s
      write_bandwidth: 320Mbit/s
      seek: 12700us
      half_duplex: true
      cache: 64MiB
      sync_latency: 4200us
      watts:
      - 5.7
      - 8.0
    nic: 1Gbit/s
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
    oversubscription: 5.0
    core: 15Gbit/s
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
    machines: 1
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
  replicas: 2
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
    bytes: 96000MiB
    file_size: 640MiB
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
    reserved_memory: 1500MB
    storage: 40GB
    virtual:
      map: 2
      reduce: 1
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
      finished: 0.8
      factor: 1.0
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
- name: sort
  start: 20s
  clients: 1
  ramp: 0s
  limit: 1
  max_in_flight: 10000
  kind: fuxi-jobs
  jobs:
  - weight: 1.0
    job:
      kind: mapreduce
      name: sort
      user: user
      group: ''
      priority: 0
      map:
        resources:
          cpu: 1.0
          memory: 256MB
          storage: 0B
          virtual:
            map: 1
        after: {}
        input:
          files:
          - /dataset/*
          split: 64MiB
        time: 0s
        times: []
        rate: 68Mbit/s
        output:
          to: local
          bytes: 0B
          ratio: 1.0
          path: ''
        threads: false
        package: ''
        normal_runtime: 0s
        failures: 0.0
      reduce:
        instances: 400
        resources:
          cpu: 1.0
          memory: 512MB
          storage: 0B
          virtual:
            reduce: 1
        after: {}
        time:
          kind: uniform
          low: 30s
          high: 370s
        times: []
        output:
          to: pangu
          bytes: 0B
          ratio: 1.0
          path: ''
        threads: false
        package: ''
        normal_runtime: 0s
        failures: 0.0
      streaming: true
  order: random
faults:
- at: 0s
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    machine: r[024]/m20
    mode: all
  kind: machine-slow
  factor: 3.7
operations: []
expect:
- fuxi.jobs_finished_count == 1
- fuxi.jobs_unaccounted_count == 0
sweep: {}
twin: false
validation:
  source: Dean, Ghemawat, "MapReduce", OSDI 2004, sections 5.3 to 5.5
  quantities:
  - quantity: time of the sort
    metric: fuxi.job_completion_s.max
    published: 891s
    given: {}
    tolerance:
      relative: 0.1
    source: section 5.3
    calibrated: true
  - quantity: time without backup instances
    metric: fuxi.job_completion_s.max
    published: 1283s
    given:
      fuxi.jobs.backup.enabled: false
    tolerance:
      relative: 0.1
    source: section 5.4, 44 % more
    calibrated: true
  - quantity: time when 20 of 170 workers are lost
    metric: fuxi.job_completion_s.max
    published: 933s
    given:
      faults:
      - kind: machine-slow
        at: 0s
        factor: 3.7
        target:
          machine: r[024]/m20
          mode: all
      - kind: machine-crash
        at: 4m
        duration: 10s
        target:
          machine: r*/m2[5-8]
          mode: all
    tolerance:
      relative: 0.05
    source: section 5.5, 200 of 1,746, 5 % more
    calibrated: false
  not_expressed: []
  quick: false
calibrated:
- load[0].jobs[0].job.reduce.time.high
- faults[0].factor
- fuxi.jobs.backup.finished
