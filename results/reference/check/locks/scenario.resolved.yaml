name: check-locks
question: Does what a lock guards ever take work from two holders, when holders are paused and sessions are 
  short?
description: 'For `feitian check`: three servers and four clients that contend for one lock, whose processes are
  paused as well. A client that wakes up late goes on working under its old token; what the lock guards must refuse
  it.'
seed: 1
runs: 1
duration: 2800ms
warmup: 0s
warmup_rule: given
sample_every: 2800ms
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
    machines: 4
kuafu:
  proxies: true
  cpu_per_message: 20us
  send_cpu: 5us
  socket: 5us
  window: 4MiB
  inbox: 16MiB
  quantum: 4KiB
  bulk_above: 256KiB
  largest: 1MiB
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
  value_limit: 1KiB
  request_deadline: 250ms
  retry: 20ms
  longest_retry: 200ms
  read_cpu: 10us
  write_cpu: 10us
  log:
    heartbeat: 60ms
    election_timeout: 130ms
    election_spread: 80ms
    self_elect: true
    lease: 130ms
    clock_error: 5ms
    retry: 60ms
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
- name: locks
  start: 0s
  kind: lock
  clients: 4
  locks: 1
  hold: 300ms
  think: 20ms
  touch_every: 15ms
  pause_every:
    kind: exponential
    mean: 300ms
  pause_for: 400ms
  session: 250ms
  stop: 1200ms
- name: wrong
  start: 0s
  kind: wrong-requests
  service: nuwa
  requests: 8
  think: 100ms
- name: watchers
  start: 0s
  clients: 2
  operations: 5
  until_answered: false
  files: 1
  think: 100ms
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
  opens_late: false
- name: after
  start: 2600ms
  clients: 2
  operations: 2
  until_answered: false
  files: 1
  think: 20ms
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
  opens_late: false
faults: []
operations: []
check:
  profile: swarm
  faults_until: 1s
  converge: 1500ms
  budget:
    servers_down: 1
    disks_lost: 0
    lost_instead: 0.2
    replicas: 3
  keep_faults: false
  knobs:
    nuwa.log.snapshot_every:
    - 4
    - 12
    - 10000
    nuwa.log.window:
    - 1
    - 4
    - 16
    nuwa.log.batch_commands:
    - 1
    - 1
    - 256
    nuwa.log.announce_after:
    - 0s
    - 30ms
    nuwa.log.election_spread:
    - 10ms
    - 80ms
    - 300ms
  sometimes:
    locks: 0.3
    after: 0.2
  end_early:
    quiet: 450ms
    look_every: 50ms
    whole: 0.05
expect: []
sweep: {}
twin: false
calibrated: []
