name: late-subscription-of-a-deposed-leader
question: Does the elected analysis service keep its subscription when a request of its deposed predecessor arrives late?
seed: 29
duration: 45s
sample_every: 45s
cluster:
  racks: 3
  machines_per_rack: 4
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 1s}
  clients: {machines: 2}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 1200ms
  request_deadline: 300ms
  retry: 30ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 150ms, election_spread: 80ms, lease: 150ms}
shennong:
  session: 1200ms
  inspect: 500ms
  period: 500ms
  analysis: {period: 1s, settle: 1s}
  rules:
  - name: machine-silent
    kind: absence
    metric: machine.cpu_busy_ratio
    above: 750ms
    for: 1s
    inhibits: [process-down, slow-answers]
    detects: [machine-crash]
  - name: rack-silent
    kind: absence
    metric: machine.cpu_busy_ratio
    above: 1500ms
    group: rack
    share: 75%
    inhibits: [machine-silent]
    detects: [rack-power-loss]
  - name: process-down
    kind: threshold
    metric: process.up
    below: 0.5
    stale_after: 2s
    detects: [process-kill]
  - name: slow-answers
    kind: peers
    metric: process.answer_s
    above: 5
    for: 1s
    stale_after: 2s
    detects: [process-slow, machine-slow]
  - name: clock-off
    kind: threshold
    metric: machine.clock_offset_s
    above: 100ms
    clear: 50ms
    stale_after: 2s
    detects: [clock-skew]
  - name: messages-lost
    kind: threshold
    metric: machine.resent_ratio
    above: 5%
    stale_after: 2s
    detects: [network-loss]
  batched: false
load:
- {kind: nuwa-history, name: ops, clients: 3, operations: 60, files: 3, think: 600ms}
- {kind: dashboard-history, name: dashboards, clients: 1, operations: 60, think: 700ms}
faults:
- kind: process-kill
  at: 2s
  target: {leader: shennong.analysis}
  restart_after: 1s
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: shennong.Subscribe, nth: 1}
  start: 0us
  until: 10s
  duration: 0us
- kind: process-pause
  at: 3300ms
  target: {leader: shennong.analysis}
  duration: 3s
check:
  focus: [shennong]
  profile: none
  faults_until: 20s
  converge: 15s
  ties: true
  liveness:
    after: 20000000us
    core: [r0/m0, r0/m2, r0/m3, r1/m0, r1/m1, r1/m2, r2/m1, r2/m2, r2/m3, clients/m0, clients/m1]
    elide: true
  invariants: [SN5]
