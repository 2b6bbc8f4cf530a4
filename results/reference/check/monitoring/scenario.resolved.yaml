name: check-monitoring
question: Does every alarm rest on samples, and does every subscription outlive the master, whatever fails?
description: 'For `feitian check`: Shennong on twelve machines, with three processes of each of its services. Rules
  of most kinds are judged every half second. Random faults strike machines, processes and the network in the first
  twenty seconds.'
seed: 1
runs: 1
duration: 45s
warmup: 0s
warmup_rule: given
sample_every: 45s
cluster:
  racks: 3
  machines_per_rack: 4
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
    stall_timeout: 1s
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
  largest: 64MiB
  idle: 5m
  guard_inline: 5us
  retransmit: 20ms
  retry:
    attempts: 4
    first: 100ms
    growth: 2.0
    longest: 1s
  keepalive: 500ms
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
  session: 1200ms
  elide: true
  value_limit: 1MiB
  request_deadline: 300ms
  retry: 30ms
  longest_retry: 200ms
  read_cpu: 10us
  write_cpu: 10us
  log:
    heartbeat: 60ms
    election_timeout: 150ms
    election_spread: 80ms
    self_elect: true
    lease: 150ms
    clock_error: 5ms
    retry: 300ms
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
shennong:
  servers: 3
  session: 1200ms
  inspect: 500ms
  period: 500ms
  batched: true
  read_cpu: 2us
  judge_cpu: 100ns
  rules:
  - name: machine-silent
    figure: machine.cpu_busy_ratio
    above: 750ms
    held: 1s
    forget: 5m
    where: '*'
    aggregate: mean
    share: 0.5
    silences:
    - process-down
    - slow-answers
    means:
    - machine-crash
    kind: absence
  - name: rack-silent
    figure: machine.cpu_busy_ratio
    above: 1500ms
    held: 0s
    forget: 5m
    where: '*'
    aggregate: mean
    group: rack
    share: 0.75
    silences:
    - machine-silent
    means:
    - rack-power-loss
    kind: absence
  - name: process-down
    figure: process.up
    below: 0.5
    held: 0s
    forget: 2s
    where: '*'
    aggregate: mean
    share: 0.5
    silences: []
    means:
    - process-kill
    kind: threshold
  - name: slow-answers
    figure: process.answer_s
    above: 5.0
    held: 1s
    forget: 2s
    where: '*'
    aggregate: mean
    share: 0.5
    silences: []
    means:
    - process-slow
    - machine-slow
    signed: false
    kind: peers
    measure: ratio
    count: 3
  - name: clock-off
    figure: machine.clock_offset_s
    above: 100ms
    clear: 50ms
    held: 0s
    forget: 2s
    where: '*'
    aggregate: mean
    share: 0.5
    silences: []
    means:
    - clock-skew
    kind: threshold
  - name: messages-lost
    figure: machine.resent_ratio
    above: 5%
    held: 0s
    forget: 2s
    where: '*'
    aggregate: mean
    share: 0.5
    silences: []
    means:
    - network-loss
    kind: threshold
  analysis:
    figures:
    - machine.cpu_busy_ratio
    - machine.memory_used_ratio
    - machine.sent_bytes_per_s
    - disk.busy_ratio
    - disk.used_ratio
    period: 1s
    keep: 6h
    settle: 1s
load:
- name: ops
  start: 0s
  clients: 3
  operations: 60
  until_answered: false
  files: 3
  think: 600ms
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
- name: dashboards
  start: 0s
  clients: 1
  operations: 60
  until_answered: false
  files: 3
  think: 700ms
  kind: dashboard-history
  ratios:
    figure: 2.0
    alarms: 1.0
  deadline: 1s
faults:
- every: 5s
  together: false
  age: 0s
  start: 0s
  until: 16s
  jitter: 0s
  target:
    role: nuwa.server
    mode: one
  kind: machine-crash
  duration: 2500ms
operations: []
check:
  profile: swarm
  faults_until: 20s
  converge: 15s
  budget:
    disks_lost: 0
    lost_instead: 0.0
    replicas: 3
  keep_faults: true
  knobs:
    shennong.batched:
    - true
    - false
  sometimes: {}
expect: []
sweep: {}
twin: false
calibrated: []
