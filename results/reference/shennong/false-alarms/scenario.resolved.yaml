name: false-alarms
question: How much sooner does a shorter timeout detect a dead machine, and how many false alarms does that 
  cost?
description: Machines crash now and then. Once a minute, the agent of a healthy machine stalls, for 20 s on 
  average.
seed: 42
runs: 3
duration: 30m
warmup: 0s
warmup_rule: given
cluster:
  racks: 3
  machines_per_rack: 3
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
  servers: 1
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
shennong:
  servers: 3
  session: 6s
  inspect: 5s
  period: 5s
  aggregate_at: agent
  batched: true
  read_cpu: 2us
  evaluate_cpu: 100ns
  rules:
  - name: silent
    metric: machine.cpu_busy_ratio
    above: 10s
    for: 0s
    stale_after: 5m
    where: '*'
    aggregate: mean
    share: 0.5
    inhibits: []
    detects:
    - machine-crash
    kind: absence
  analysis:
    metrics:
    - machine.cpu_busy_ratio
    - machine.memory_used_ratio
    - machine.sent_bytes_per_s
    - disk.busy_ratio
    - disk.used_ratio
    period: 1m
    keep: 6h
    settle: 30s
components: {}
load: []
faults:
- every: 5m
  correlated: false
  age: 0s
  start: 0s
  until: 27m
  jitter: 1m
  target:
    busy: false
    machine: r*/m2
    mode: one
  kind: machine-crash
  duration: 2m
- every: 1m
  correlated: false
  age: 0s
  start: 0s
  jitter: 5s
  kind: process-pause
  target:
    role: shennong.agent
    busy: false
    machine: r*/m1
    mode: one
  duration:
    kind: exponential
    mean: 20s
operations: []
expect:
- shennong.recall_ratio == 1
- shennong.detect_s.mean > 7s
- shennong.detect_s.mean < 63s
show:
- shennong.detect_s.mean
- shennong.false_alarms_per_machine_day
expected_failures: []
expected_warnings: []
sweep:
  shennong.rules[0].above:
  - 10s
  - 20s
  - 40s
  - 60s
variants: {}
conditions: {}
variant_names:
  10s: timeout 10 s
  20s: timeout 20 s
  40s: timeout 40 s
  60s: timeout 60 s
baseline: false
calibrated: []
