name: check-sessions
question: Does a client that goes from server to server ever see a state older than it has seen before?
description: 'For `feitian check`: three servers and six clients that read from the server they are connected to,
  and watch nothing, over connections that lose, delay and break; a server that is behind its leader answers whoever
  comes to it. They also take an ephemeral file from each other, and their sessions are short.'
seed: 1
runs: 1
duration: 3500ms
warmup: 0s
warmup_rule: given
sample_every: 3500ms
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
    heartbeat: 30ms
    election_timeout: 60ms
    election_spread: 40ms
    self_elect: true
    lease: 60ms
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
  clients: 6
  operations: 30
  until_answered: false
  files: 1
  think: 20ms
  kind: nuwa-history
  ratios:
    put: 3.0
    cas: 0.0
    create: 1.0
    delete: 0.2
    fresh: 1.0
    get: 6.0
    stat: 0.0
    watch: 0.0
    ephemeral: 0.0
    take: 1.0
  session: 300ms
  opens_late: false
- name: after
  start: 2650ms
  clients: 1
  operations: 2
  until_answered: false
  files: 1
  think: 50ms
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
operations: []
check:
  invariants:
  - NW1
  - NW2
  - NW4
  - NW5
  - NW6
  - NW6a
  - NW6b
  - NW7
  - NW8
  - NW12
  - NW15
  - G4
  - G6
  profile: network
  faults_until: 1100ms
  converge: 1500ms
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
    - 250ms
  sometimes: {}
expect: []
sweep: {}
twin: false
calibrated: []
