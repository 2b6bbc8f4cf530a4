name: rebuild
question: Is a server rebuilt as fast as its scatter width allows, and do as many bytes cross racks as must?
description: A server with 10,000 chunks of 64 MiB is lost. Each of the S servers that share chunks with it 
  sends one copy at a time at the rate b, and nothing else limits the repair. The formula takes the chunks as 
  evenly spread over these servers.
seed: 42
runs: 1
duration: 3h
warmup: 0s
warmup_rule: given
cluster:
  racks: 25
  machines_per_rack: 40
  machine:
    cores: 24
    memory: 96GiB
    disks: 1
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
  placement: rack-spread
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
    per_server: 1
    per_cluster: 1000
    per_cluster_share: 0.4
    rate: 400Mbit/s
    dispatch_cost: 0s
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
    bytes: 213333312MiB
    file_size: 1GiB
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
- at: 1m
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    role: pangu.chunkserver
    mode: one
  kind: machine-loss
operations: []
expect: []
sweep: {}
twin: false
validation:
  source: Closed forms
  quantities:
  - quantity: node rebuild hours scatterS (S=2, b_MBps=50.0, chunks=10000)
    estimate:
      figure: repair-time
      method: plain
    published: 1.864135111h
    given:
      pangu.placement: '{kind: copyset, scatter_width: 2}'
      pangu.repair.rate: 50MB/s
    tolerance:
      relative: 0.1
    source: chunks*64MiB/(S*b)
    calibrated: false
  - quantity: node rebuild hours scatterS (S=2, b_MBps=125.0, chunks=10000)
    estimate:
      figure: repair-time
      method: plain
    published: 0.7456540444h
    given:
      pangu.placement: '{kind: copyset, scatter_width: 2}'
      pangu.repair.rate: 125MB/s
    tolerance:
      relative: 0.1
    source: chunks*64MiB/(S*b)
    calibrated: false
  - quantity: node rebuild hours scatterS (S=10, b_MBps=125.0, chunks=10000)
    estimate:
      figure: repair-time
      method: plain
    published: 0.1491308089h
    given:
      pangu.placement: '{kind: copyset, scatter_width: 10}'
      pangu.repair.rate: 125MB/s
    tolerance:
      relative: 0.1
    source: chunks*64MiB/(S*b)
    calibrated: false
  - quantity: node rebuild hours scatterS (S=50, b_MBps=50.0, chunks=10000)
    estimate:
      figure: repair-time
      method: plain
    published: 0.07456540444h
    given:
      pangu.placement: '{kind: copyset, scatter_width: 50}'
      pangu.repair.rate: 50MB/s
    tolerance:
      relative: 0.1
    source: chunks*64MiB/(S*b)
    calibrated: false
    known_gap: 'The formula is a lower bound. Random copysets share servers, and the busiest group of senders ends
      last: counted on the layout, that alone takes 1.27, 1.45 and 1.61 times as long at S = 50, 100 and 200. Also
      the planner looks at 64 waiting copies only, and leaves senders idle. Without that limit the run takes 1.5,
      1.7 and 1.9 times as long.'
  - quantity: node rebuild hours scatterS (S=50, b_MBps=125.0, chunks=10000)
    estimate:
      figure: repair-time
      method: plain
    published: 0.02982616178h
    given:
      pangu.placement: '{kind: copyset, scatter_width: 50}'
      pangu.repair.rate: 125MB/s
    tolerance:
      relative: 0.1
    source: chunks*64MiB/(S*b)
    calibrated: false
    known_gap: 'The formula is a lower bound. Random copysets share servers, and the busiest group of senders ends
      last: counted on the layout, that alone takes 1.27, 1.45 and 1.61 times as long at S = 50, 100 and 200. Also
      the planner looks at 64 waiting copies only, and leaves senders idle. Without that limit the run takes 1.5,
      1.7 and 1.9 times as long.'
  - quantity: node rebuild hours scatterS (S=100, b_MBps=125.0, chunks=10000)
    estimate:
      figure: repair-time
      method: plain
    published: 0.01491308089h
    given:
      pangu.placement: '{kind: copyset, scatter_width: 100}'
      pangu.repair.rate: 125MB/s
    tolerance:
      relative: 0.1
    source: chunks*64MiB/(S*b)
    calibrated: false
    known_gap: 'The formula is a lower bound. Random copysets share servers, and the busiest group of senders ends
      last: counted on the layout, that alone takes 1.27, 1.45 and 1.61 times as long at S = 50, 100 and 200. Also
      the planner looks at 64 waiting copies only, and leaves senders idle. Without that limit the run takes 1.5,
      1.7 and 1.9 times as long.'
  - quantity: node rebuild hours scatterS (S=200, b_MBps=125.0, chunks=10000)
    estimate:
      figure: repair-time
      method: plain
    published: 0.007456540444h
    given:
      pangu.placement: '{kind: copyset, scatter_width: 200}'
      pangu.repair.rate: 125MB/s
    tolerance:
      relative: 0.1
    source: chunks*64MiB/(S*b)
    calibrated: false
    known_gap: 'The formula is a lower bound. Random copysets share servers, and the busiest group of senders ends
      last: counted on the layout, that alone takes 1.27, 1.45 and 1.61 times as long at S = 50, 100 and 200. Also
      the planner looks at 64 waiting copies only, and leaves senders idle. Without that limit the run takes 1.5,
      1.7 and 1.9 times as long.'
  - quantity: node rebuild hours scatterS (S=999, b_MBps=50.0, chunks=10000)
    estimate:
      figure: repair-time
      method: plain
    published: 0.003732002224h
    given:
      pangu.placement: random
      pangu.repair.rate: 50MB/s
    tolerance:
      relative: 0.1
    source: chunks*64MiB/(S*b)
    calibrated: false
    known_gap: The formula is a lower bound. Each sender has only ten copies, and the one with most ends last.
      Also the planner looks at 64 waiting copies only, and leaves senders idle. Without that limit the run 
      takes 1.2 to 1.9 times as long.
  - quantity: node rebuild hours scatterS (S=999, b_MBps=125.0, chunks=10000)
    estimate:
      figure: repair-time
      method: plain
    published: 0.001492800890h
    given:
      pangu.placement: random
      pangu.repair.rate: 125MB/s
    tolerance:
      relative: 0.1
    source: chunks*64MiB/(S*b)
    calibrated: false
    known_gap: The formula is a lower bound. Each sender has only ten copies, and the one with most ends last.
      Also the planner looks at 64 waiting copies only, and leaves senders idle. Without that limit the run 
      takes 1.2 to 1.9 times as long.
  - quantity: bytes rereplicated per node failure TiB (chunks=10000)
    estimate:
      figure: repaired-bytes
      method: plain
    published: 0.6103515625TiB
    given: {}
    tolerance:
      relative: 0.03
    source: chunks*64MiB
    calibrated: false
  - quantity: crossrack fraction HDFSdefault avg (racks=25)
    estimate:
      figure: cross-rack-share
      method: plain
    published: '0.3333333333'
    given:
      runs: 10
      cluster.racks: 25
      cluster.machines_per_rack: 8
      pangu.dataset.bytes: 2TB
      pangu.repair.per_server: 1000
      pangu.placement: hdfs
      pangu.repair.source: same-rack
      pangu.repair.target: same-rack
    tolerance:
      standard_errors: 3.0
    source: lost lone replica -> copy crosses racks; lost one of the paired replicas -> can copy inside the 
      pair's rack
    calibrated: false
  - quantity: crossrack fraction HDFSdefault avg (racks=125)
    estimate:
      figure: cross-rack-share
      method: plain
    published: '0.3333333333'
    given:
      runs: 10
      cluster.racks: 125
      cluster.machines_per_rack: 8
      pangu.dataset.bytes: 2TB
      pangu.repair.per_server: 1000
      pangu.placement: hdfs
      pangu.repair.source: same-rack
      pangu.repair.target: same-rack
    tolerance:
      standard_errors: 3.0
    source: lost lone replica -> copy crosses racks; lost one of the paired replicas -> can copy inside the 
      pair's rack
    calibrated: false
  - quantity: crossrack fraction rack distinct (racks=250)
    estimate:
      figure: cross-rack-share
      method: plain
    published: '1.000000000'
    given:
      cluster.racks: 250
      cluster.machines_per_rack: 4
      pangu.dataset.bytes: 20TB
    tolerance:
      standard_errors: 3.0
    source: source rack != target rack
    calibrated: false
  - quantity: SimEDC in C++, expected failures per iter 1024disks 10y AFR1.16pct
    metric: faults.injected_count
    published: '118.7840000'
    given:
      runs: 30
      duration: 87600h
      cluster.racks: 32
      cluster.machines_per_rack: 32
      pangu.dataset.bytes: 1GiB
      faults: "[{kind: disk-fail, rate: 1.1608%/year, replace_after: 1h, target: {disk: '*', mode: all}}]"
    tolerance:
      confidence: 0.9973000000000001
    source: 1,024 disks for ten years at an AFR of 1.16 %
    calibrated: false
  - quantity: SimEDC in C++, observed failures per iter
    metric: faults.injected_count
    published: '117.7000000'
    given:
      runs: 30
      duration: 87600h
      cluster.racks: 32
      cluster.machines_per_rack: 32
      pangu.dataset.bytes: 1GiB
      faults: "[{kind: disk-fail, rate: 1.1608%/year, replace_after: 1h, target: {disk: '*', mode: all}}]"
    tolerance:
      confidence: 0.9973000000000001
    source: 1,024 disks for ten years at an AFR of 1.16 %, mean of 50 runs of the tool
    calibrated: false
  not_expressed:
  - quantity: mod hash fraction moved (N=100)
    published: 0.9900990099
    reason: No policy places by a hash modulo the number of servers; the formula is a warning against it.
  - quantity: mod hash fraction moved (N=1000)
    published: 0.999000999
    reason: No policy places by a hash modulo the number of servers; the formula is a warning against it.
  quick: false
calibrated: []
