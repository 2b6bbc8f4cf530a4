name: check-rights
question: Do capabilities hold over changes of keys and of the authority, and does nobody get past a guard?
description: "For `feitian check`: the authority's key changes several times while its servers die and everybody
  renews what it holds; then somebody on a compromised machine tries what it may not. The first capabilities of
  all processes expire before the end, and so does the first key."
seed: 1
runs: 1
duration: 6200ms
warmup: 0s
warmup_rule: given
sample_every: 6200ms
cluster:
  racks: 3
  machines_per_rack: 3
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
  session: 600ms
  lifetime: 3300ms
  renew_before: 2300ms
  overlap: 3300ms
  skew: 50ms
  verify_cpu: 120us
  sign_cpu: 38us
  check_cpu: 1us
nuwa:
  servers: 3
  session: 800ms
  elide: true
  value_limit: 1MiB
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
- name: keys
  start: 300ms
  kind: key-rotation
  every: 450ms
  deadline: 2s
  stop: 2400ms
- name: mallory
  start: 0s
  kind: attack
  machine: r1/m2
  arrival:
    kind: constant
    rate: 40.0/s
  attempts:
  - no-capability
  - forged
  - altered
  - stolen
  - impersonated
  - widened
  - self-signed-root
  - out-of-scope
  borderline:
    kind: constant
    rate: 8.0/s
  deadline: 2s
  settle: 2s
  stop: 4200ms
- name: echo
  start: 0s
  kind: rpc
  callers:
    machines:
    - r0/m1
    - r1/m1
    - r2/m1
    per_machine: 1
  servers:
    machines:
    - r0/m0
    - r1/m0
    - r2/m0
    per_machine: 1
  fanout: 1
  discovery:
    service: echo
    balance: round-robin
    leave_after: 1s
  arrival:
    kind: poisson
    rate: 40.0/s
  request_size: 256B
  reply_size: 256B
  service:
    kind: exponential
    mean: 1ms
  deadline: 500ms
  repeatable: true
  measured: true
  stop: 4s
- name: after
  start: 3400ms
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
    take: 0.0
  opens_late: false
faults:
- at: 100ms
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  kind: clock-skew
  target:
    role: nuwa.server
    mode: one
  offset: 35ms
  direction: behind
  duration: 600ms
- at: 800ms
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  kind: clock-skew
  target:
    role: nuwa.server
    mode: one
  offset: 200ms
  direction: ahead
  duration: 600ms
- at: 250ms
  together: false
  age: 0s
  start: 0s
  jitter: 0s
  kind: network-partition
  split: one
  direction: both
  target:
    machine: r2/m0
  duration: 1200ms
operations: []
check:
  invariants:
  - ZG1
  - ZG2
  - ZG3
  - ZG4
  - ZG5
  - ZG6
  - ZG7
  - ZG8
  - ZG9
  - G4
  - G6
  - NW1
  - NW15
  profile: swarm
  faults_until: 1500ms
  converge: 1600ms
  budget:
    servers_down: 0
    disks_lost: 0
    lost_instead: 0.0
    replicas: 3
  keep_faults: true
  knobs: {}
  sometimes: {}
expect: []
sweep: {}
twin: false
calibrated: []
