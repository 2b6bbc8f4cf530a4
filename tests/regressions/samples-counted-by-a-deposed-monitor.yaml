name: samples-counted-by-a-deposed-monitor
question: Is an absence alarm judged by the samples of the monitor that raised it, not by those of a deposed one?
seed: 20
duration: 5000ms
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
  log: {heartbeat: 60ms, election_timeout: 150ms, election_spread: 80ms, lease: 150ms, announce_after: 30ms}
  write_cpu: 3ms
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
  read_cpu: 32us
load:
- {kind: nuwa-history, name: ops, clients: 3, operations: 60, files: 3, think: 600ms}
- {kind: dashboard-history, name: dashboards, clients: 1, operations: 60, think: 700ms}
faults:
- kind: machine-crash
  at: 520350us
  duration: 2332959us
  target: {machine: r2/m1}
- kind: process-pause
  target: {party: emitter}
  when: {fact: shennong.alarm_fired, nth: 1, delay: 11us, every: 1, times: 3}
  start: 0us
  until: 17615584us
  duration: 2384416us
- kind: machine-crash
  target: {party: peer}
  when: {message: shennong.Subscribe, nth: 1, delay: 46129us}
  start: 0us
  until: 19968663us
  duration: 31337us
- kind: process-kill
  target: {party: emitter}
  when: {reply: shennong.Hello, nth: 1, delay: 3us}
  start: 0us
  until: 19997442us
  restart_after: 2558us
check:
  focus: [shennong]
  profile: none
  faults_until: 20s
  converge: 15s
  ties: true
  liveness:
    after: 20000000us
    core: [r0/m1, r0/m2, r0/m3, r1/m0, r1/m1, r1/m2, r1/m3, r2/m0, r2/m1, r2/m2, r2/m3, clients/m0, clients/m1]
    elide: true
    margin: 450ms
  invariants: [SN2]
sample_every: 5s
