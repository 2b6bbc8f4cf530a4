name: leader-failover
question: How does Nuwa's throughput change under six successive kills of leaders and followers, and is 
  anything lost?
description: Five servers and 30 % writes, after Hunt et al., ATC 2010, figure 8. majority-loss.yaml kills 
  three at once.
seed: 11
runs: 1
duration: 36s
warmup: 0s
warmup_rule: given
cluster:
  racks: 5
  machines_per_rack: 4
  machine:
    cores: 24
    memory: 96GiB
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
    disk_quantum: 1280KiB
    nic_quantum: 64KiB
  power:
    racks_per_domain: 1
  costs:
    machine_usd: 6000.0
    life_years: 5.0
    kwh_usd: 0.08
    power_usage_effectiveness: 1.5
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
  max_message_size: 64MiB
  idle: 5m
  guard_inline: 5us
  retransmit: 200ms
  retry:
    attempts: 4
    backoff: 100ms
    backoff_multiplier: 2.0
    backoff_max: 1s
    jitter: full
    retry_reserve: 10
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
nuwa:
  servers: 5
  session: 10s
  extends_sessions: true
  elide: true
  value_limit: 1MiB
  request_deadline: 2s
  retry: 100ms
  backoff_max: 1s
  read_cpu: 10us
  write_cpu: 10us
  apply_cpu: 0s
  log:
    heartbeat: 30ms
    election_timeout: 120ms
    election_spread: 60ms
    election_delay: 0s
    self_elect: true
    pre_vote: true
    leader_needs_disk: false
    lease: 120ms
    clock_error: 5ms
    retry: 300ms
    batch_commands: 256
    batch_bytes: 1MiB
    window: 4
    announce_after: 0s
    catch_up_bytes: 4MiB
    snapshot_every: 10000
    quorums: majority
    detects_exit: false
    elide: true
    propose_cpu: 10us
    send_cpu: 1us
    accept_cpu: 5us
    replay_cpu: 10us
    load_cpu: 2us
  commands: []
components: {}
load:
- name: clients
  start: 0s
  stages: []
  crowds: []
  clients: 50
  think: 100ms
  ramp: 0s
  kind: nuwa
  ratios:
    get: 7.0
    linearizable_read: 0.0
    put: 3.0
    create: 0.0
  outstanding: 1
  sessions: 100
  delete_created: false
  files: 1000
  value_size: 1KiB
faults:
- at: 5s
  correlated: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    follower: nuwa.server
    busy: false
    mode: one
  kind: machine-crash
  duration: 3s
- at: 10s
  correlated: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    follower: nuwa.server
    busy: false
    mode: one
  kind: machine-crash
  duration: 3s
- at: 15s
  correlated: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    leader: nuwa.server
    busy: false
  kind: machine-crash
  duration: 3s
- at: 20s
  correlated: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    follower: nuwa.server
    busy: false
    mode: one
  kind: machine-crash
  duration: 3s
- at: 25s
  correlated: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    follower: nuwa.server
    busy: false
    mode: one
  kind: machine-crash
  duration: 3s
- at: 30s
  correlated: false
  age: 0s
  start: 0s
  jitter: 0s
  target:
    leader: nuwa.server
    busy: false
  kind: machine-crash
  duration: 3s
operations: []
expect:
- nuwa.acknowledged_lost_count == 0
- nuwa.read_latency_s.max >= 2s
- nuwa.read_latency_s.max < 2.3s
show: []
expected_failures: []
expected_warnings: []
sweep: {}
variants: {}
conditions: {}
variant_names: {}
baseline: false
calibrated: []
