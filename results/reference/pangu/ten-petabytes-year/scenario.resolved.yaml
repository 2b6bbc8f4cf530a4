name: ten-petabytes-year
question: A year of failures in a cell of 5,000 servers with 10 PB. What is repaired, how fast, and is 
  anything lost?
description: 'Features P1 and P6 at full size, in the batched model: 10^8 files, 1.6 x 10^8 chunks in three replicas
  on 60,000 disks, and every repair accounted for. Disks fail by their age (Backblaze, "How long do disk drives
  last?", 2013) and are two and a half years old, so that wear-out sets in halfway. A machine is down every 4.3
  months, in nine cases of ten for less than the 15 minutes after which it is declared dead, and a rack every 10.2
  years (Ford et al., OSDI 2010). Sector errors wait for the scrubber. Two racks are added after three months, and
  one is decommissioned after nine. It takes five minutes and 5 GiB; `--set pangu.dataset.bytes=100TB` takes under
  one.'
seed: 42
runs: 1
duration: 1year
warmup: 0s
warmup_rule: given
cluster:
  racks: 125
  machines_per_rack: 40
  machine:
    cores: 24
    memory: 96GiB
    disks: 12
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
  model: batched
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
    delay: 15m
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
    bytes: 10PB
    file_size:
      kind: empirical
      values:
      - 55MB
      - 130MB
      weights:
      - 2.0
      - 3.0
  scrub:
    every: 14d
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
load: []
faults:
- distribution:
    kind: bathtub
    ages:
    - 13149h
    - 3year
    rates:
    - 1.6160924785154764e-09/s
    - 4.4363322939640523e-10/s
    - 3.739194362055417e-09/s
  together: false
  age: 21915h
  start: 0s
  jitter: 0s
  target:
    role: pangu.chunkserver
    mode: all
  kind: disk-fail
  replace_after: 7d
- rate: 1.5844043907014474e-09/s
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    role: pangu.chunkserver
    mode: all
  kind: disk-sector-error
- rate: 8.872664587928106e-08/s
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    role: pangu.chunkserver
    mode: all
  kind: machine-crash
  duration:
    kind: histogram
    edges:
    - 0s
    - 15m
    - 30m
    - 1h
    - 6d
    weights:
    - 91.0
    - 8.3
    - 0.5
    - 0.2
- rate: 3.168808781402895e-10/s
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    role: pangu.chunkserver
    mode: all
  kind: machine-loss
  replace_after: 14d
- rate: 3.105432605774837e-09/s
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  kind: rack-power-loss
  target:
    rack: r*
    mode: all
  duration:
    kind: uniform
    low: 5m
    high: 1h
  by: rack
  not_returning: 0.01
  replace_after: 7d
operations:
- at: 91d
  target:
    rack:
    - r123
    - r124
    mode: all
  kind: machine-add
- at: 273d
  target:
    rack: r7
    mode: all
  kind: machine-decommission
expect:
- pangu.groups_unaccounted_count == 0
- pangu.unaccounted_bytes == 0B
- pangu.replicas_unaccounted_count == 0
- pangu.servers_joined_count == 80
- pangu.drained_count == 40
sweep: {}
twin: false
calibrated: []
