name: check-leases
question: Is a read under a lease ever older than a write that another leader has acknowledged?
description: 'For `feitian check`: three servers whose leases are long beside a restart, and clients of which some
  only read, and so stay with a leader that cannot write any more. Who restarts within a lease has forgotten whom
  it was bound to; a leader that reads on must not be passed over meanwhile.'
seed: 1
runs: 1
duration: 6500ms
warmup: 0s
warmup_rule: given
sample_every: 6500ms
cluster:
  racks: 3
  machines_per_rack: 1
  machine:
    cores: 4
    memory: 16GiB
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
  keepalive: 400ms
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
  retry: 20ms
  longest_retry: 100ms
  read_cpu: 10us
  write_cpu: 10us
  log:
    heartbeat: 40ms
    election_timeout: 300ms
    election_spread: 20ms
    self_elect: true
    lease: 300ms
    clock_error: 5ms
    retry: 40ms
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
load:
- name: ops
  start: 0s
  clients: 3
  operations: 50
  until_answered: false
  files: 1
  think: 15ms
  kind: nuwa-history
  ratios:
    put: 3.0
    cas: 0.0
    create: 1.0
    delete: 0.0
    fresh: 1.0
    get: 0.0
    stat: 0.0
    watch: 0.0
    ephemeral: 0.0
    take: 0.0
  opens_late: false
- name: readers
  start: 0s
  clients: 3
  operations: 80
  until_answered: false
  files: 1
  think: 12ms
  kind: nuwa-history
  ratios:
    put: 0.0
    cas: 0.0
    create: 0.0
    delete: 0.0
    fresh: 1.0
    get: 0.0
    stat: 0.0
    watch: 0.0
    ephemeral: 0.0
    take: 0.0
  opens_late: false
- name: stream
  start: 0s
  arrival:
    kind: poisson
    rate: 300.0/s
  ramp: 0s
  stop: 2s
  max_in_flight: 10000
  kind: nuwa
  ratios:
    get: 0.0
    fresh: 1.0
    put: 0.0
    create: 0.0
  outstanding: 1
  sessions: 3
  files: 1
  value_size: 1KiB
  session: 6s
- name: after
  start: 5600ms
  clients: 1
  operations: 5
  until_answered: false
  files: 1
  think: 50ms
  kind: nuwa-history
  ratios:
    put: 4.0
    cas: 1.0
    create: 4.0
    delete: 0.5
    fresh: 3.0
    get: 1.0
    stat: 0.5
    watch: 8.0
    ephemeral: 0.5
    take: 0.0
  opens_late: false
faults: []
operations: []
check:
  profile: duels
  faults_until: 1500ms
  converge: 4s
  budget:
    servers_down: 1
    disks_lost: 0
    lost_instead: 0.0
    replicas: 3
  keep_faults: false
  knobs:
    nuwa.log.snapshot_every:
    - 4
    - 10000
    nuwa.log.window:
    - 1
    - 4
    - 16
    nuwa.log.batch_commands:
    - 1
    - 256
    nuwa.log.election_spread:
    - 5ms
    - 40ms
    cluster.machine.disk:
    - ssd-1tb
    - write_bandwidth: 500MB/s
      read_bandwidth: 500MB/s
      seek: 1ms
      sync_latency: 4ms
      half_duplex: false
  sometimes:
    stream: 0.3
expect: []
sweep: {}
twin: false
calibrated: []
