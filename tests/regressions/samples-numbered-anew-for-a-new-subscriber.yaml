name: samples-numbered-anew-for-a-new-subscriber
question: Do an agent's sample messages keep distinct numbers when a subscription moves to another process?
seed: 900004
duration: 20169ms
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
  analysis: {period: 500ms, settle: 1s}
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
load: []
faults:
- kind: process-restart-storm
  at: 1674531us
  duration: 54332us
  interval: 207276us
  target: {leader: shennong.monitor}
- kind: machine-crash
  start: 0s
  every: 5s
  until: 16s
  duration: 2500ms
  target: {role: nuwa.server, mode: one}
- kind: process-pause
  target: {party: emitter}
  when: {fact: shennong.diagnosed, nth: 1, every: 1, times: 2}
  start: 0us
  until: 16468230us
  duration: 3531770us
- kind: network-partition
  split: one
  direction: both
  target: {leader: shennong.monitor}
  when: {message: shennong.Event, nth: 1, delay: 376us, every: 1, times: 5}
  start: 0us
  until: 18799831us
  duration: 1200169us
check:
  focus: [shennong]
  profile: none
  faults_until: 20s
  converge: 15s
  ties: false
  invariants: [SN1]
