name: bigtable
question: How much do 50 tablet servers do, when what one request costs is fitted to a single tablet server?
description: "Chang and others, \"Bigtable: A distributed storage system for structured data\", OSDI 2006, section
  7, figure 6: N client machines read and write rows of 1000 bytes at N tablet servers, which keep blocks of 64
  KB in a GFS cell of 1786 machines with two IDE disks and a card of 1 Gbit/s each. The root of the network carries
  100 to 200 Gbit/s: 150 here, shared by 45 racks, whose number is chosen. Four costs of processor time are fitted
  to one tablet server, with two of its machine's four cores: of a row that is read, written and scanned, and of
  a block that is not cached. The rest follows. Not published is how many requests are under way: 64 reads for each
  tablet server, and 400 writes, since here each waits until three disks have synced it. The tables are a tenth
  as large as the paper's, and so are the caches; their files lie on as many disks. Sequential writes at 50 tablet
  servers, and all but random reads from disks at 250 and 500, are left out for their processor time. So are scans
  at 50, of which one lasts longer than this warm-up."
seed: 42
runs: 1
duration: 7s
warmup: 5100ms
warmup_rule: given
sample_every: 1s
cluster:
  racks: 45
  machines_per_rack: 40
  machine:
    cores: 4
    memory: 16GiB
    disks: 2
    disk:
      capacity: 400GB
      read_bandwidth: 480Mbit/s
      write_bandwidth: 480Mbit/s
      seek: 12700us
      half_duplex: true
      cache: 8MiB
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
    oversubscription: 1.0
    uplink: 3333Mbit/s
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
    nic: 1Gbit/s
    uplink: 150Gbit/s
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
    bytes: 119MiB
    file_size: 7MiB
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
  workers: 1
  threads: 2
  resources:
    cpu: 2.0
    memory: 1GiB
    storage: 0B
    virtual: {}
  tables:
  - name: usertable
    key:
      id: string
    records: 100000
    fields: 1
    field_size: 1kB
    partitions: 8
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
    cache: 256KiB
    compaction: levelled
    merge_rate: 1600Mbit/s
    stall_files: 20
    stall_memtables: 2
    remember: 2m
  cost:
    read: 185us
    write: 226us
    scan: 100us
    block: 1250us
  client:
    timeout: 30s
    catalogue: 30s
load:
- recordcount: 1000
  operationcount: 0
  fieldcount: 1
  fieldlength: 1000
  readallfields: true
  writeallfields: true
  readproportion: 1.0
  updateproportion: 0.0
  insertproportion: 0.0
  scanproportion: 0.0
  readmodifywriteproportion: 0.0
  requestdistribution: uniform
  minscanlength: 1
  maxscanlength: 1000
  scanlengthdistribution: uniform
  name: clients
  start: 5s
  clients: 64
  ramp: 0s
  max_in_flight: 10000
  kind: ycsb
  table: usertable
  processes: 1
faults: []
operations: []
expect: []
sweep: {}
twin: false
validation:
  source: Chang et al., "Bigtable", OSDI 2006, section 7, figure 6
  quantities:
  - quantity: random reads of 1 tablet server
    metric: ots.operations_per_s
    published: '1212'
    given: {}
    tolerance:
      relative: 0.05
    source: OSDI 2006, figure 6
    calibrated: true
  - quantity: random reads from memory, 1 tablet server
    metric: ots.operations_per_s
    published: '10811'
    given:
      ots.tables[0].records: 200
      duration: 5500ms
    tolerance:
      relative: 0.05
    source: OSDI 2006, figure 6
    calibrated: true
  - quantity: random writes, 1 tablet server
    metric: ots.operations_per_s
    published: '8850'
    given:
      load[0].readproportion: 0
      load[0].updateproportion: 1
      load[0].clients: 400
      duration: 5600ms
    tolerance:
      relative: 0.05
    source: OSDI 2006, figure 6
    calibrated: true
  - quantity: scans of 500 rows, 1 tablet server
    metric: ots.operations_per_s
    published: '30.8'
    given:
      load[0].readproportion: 0
      load[0].scanproportion: 1
      load[0].minscanlength: 500
      load[0].maxscanlength: 500
      load[0].requestdistribution: sequential
      load[0].clients: 8
      ots.storage.cache: 8MiB
      warmup: 5500ms
    tolerance:
      relative: 0.05
    source: OSDI 2006, figure 6
    calibrated: true
  - quantity: sequential reads, 1 tablet server
    metric: ots.operations_per_s
    published: '4425'
    given:
      load[0].requestdistribution: sequential
    tolerance:
      relative: 0.2
    source: OSDI 2006, figure 6
    calibrated: false
  - quantity: sequential writes, 1 tablet server
    metric: ots.operations_per_s
    published: '8547'
    given:
      load[0].readproportion: 0
      load[0].updateproportion: 1
      load[0].clients: 400
      load[0].requestdistribution: sequential
      duration: 5600ms
    tolerance:
      relative: 0.2
    source: OSDI 2006, figure 6
    calibrated: false
    known_gap: all go to one partition, whose log has one append under way; Bigtable has one log for all 
      tablets of a server
  - quantity: random reads, 50 tablet servers
    metric: ots.operations_per_s
    published: '29650'
    given:
      ots.workers: 50
      ots.tables[0].partitions: 400
      ots.tables[0].records: 5000000
      pangu.dataset.bytes: 5950MiB
      cluster.clients.machines: 50
      load[0].processes: 50
      load[0].clients: 3200
      duration: 5250ms
    tolerance:
      relative: 0.2
    source: OSDI 2006, figure 6
    calibrated: false
    known_gap: the paper puts the drop to other processes that contended for processors and network, which are
      not simulated
  - quantity: random reads, 250 tablet servers
    metric: ots.operations_per_s
    published: '119750'
    given:
      ots.workers: 250
      ots.tables[0].partitions: 2000
      ots.tables[0].records: 25000000
      pangu.dataset.bytes: 29750MiB
      cluster.clients.machines: 250
      load[0].processes: 250
      load[0].clients: 16000
      warmup: 5250ms
      duration: 5400ms
    tolerance:
      relative: 0.2
    source: OSDI 2006, figure 6
    calibrated: false
    known_gap: the paper puts the drop to other processes that contended for processors and network, which are
      not simulated
  - quantity: random reads, 500 tablet servers
    metric: ots.operations_per_s
    published: '120500'
    given:
      ots.workers: 500
      ots.tables[0].partitions: 4000
      ots.tables[0].records: 50000000
      pangu.dataset.bytes: 59500MiB
      cluster.clients.machines: 500
      load[0].processes: 500
      load[0].clients: 32000
      warmup: 8100ms
      duration: 8200ms
    tolerance:
      relative: 0.2
    source: OSDI 2006, figure 6
    calibrated: false
    known_gap: the paper puts the drop to other processes that contended for processors and network, which are
      not simulated
  - quantity: random reads from memory, 50 tablet servers
    metric: ots.operations_per_s
    published: '425550'
    given:
      ots.tables[0].records: 10000
      warmup: 5060ms
      duration: 5100ms
      ots.workers: 50
      ots.tables[0].partitions: 400
      pangu.dataset.bytes: 5950MiB
      cluster.clients.machines: 50
      load[0].processes: 50
      load[0].clients: 3200
    tolerance:
      relative: 0.2
    source: OSDI 2006, figure 6
    calibrated: false
    known_gap: the paper puts the drop to other processes that contended for processors and network, which are
      not simulated
  - quantity: random writes, 50 tablet servers
    metric: ots.operations_per_s
    published: '187250'
    given:
      load[0].readproportion: 0
      load[0].updateproportion: 1
      load[0].clients: 20000
      duration: 5200ms
      ots.workers: 50
      ots.tables[0].partitions: 400
      ots.tables[0].records: 5000000
      pangu.dataset.bytes: 5950MiB
      cluster.clients.machines: 50
      load[0].processes: 50
    tolerance:
      relative: 0.2
    source: OSDI 2006, figure 6
    calibrated: false
    known_gap: the paper puts the drop to other processes that contended for processors and network, which are
      not simulated
  - quantity: sequential reads, 50 tablet servers
    metric: ots.operations_per_s
    published: '123150'
    given:
      load[0].requestdistribution: sequential
      duration: 5200ms
      ots.workers: 50
      ots.tables[0].partitions: 400
      ots.tables[0].records: 5000000
      pangu.dataset.bytes: 5950MiB
      cluster.clients.machines: 50
      load[0].processes: 50
      load[0].clients: 3200
    tolerance:
      relative: 0.2
    source: OSDI 2006, figure 6
    calibrated: false
    known_gap: the paper puts the drop to other processes that contended for processors and network, which are
      not simulated
  not_expressed: []
  quick: false
calibrated:
- ots.cost.read
- ots.cost.write
- ots.cost.scan
- ots.cost.block
