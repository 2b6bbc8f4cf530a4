name: backlog-outlasts-a-slowdown
question: Does a server catch up when a slowdown by many thousands ends?
seed: 927
duration: 4s
sample_every: 4s
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 5}
kuafu: {keepalive: 400ms, retransmit: 30ms}
nuwa:
  servers: 5
  session: 800ms
  request_deadline: 250ms
  retry: 30ms
  backoff_max: 200ms
  log: {heartbeat: 70ms, election_timeout: 150ms, election_spread: 10ms, lease: 150ms, retry: 60ms, snapshot_every: 4, window: 1, 
      batch_commands: 1, announce_after: 30ms}
zhongkui: {servers: 1}
load:
- {kind: nuwa-history, name: ops, clients: 5, operations: 4, files: 2, think: 30ms}
- kind: nuwa-history
  name: healed
  clients: 1
  operations: 2
  files: 1
  think: {kind: exponential, mean: 40ms}
  start: 340ms
  opens_late: true
  until_answered: true
- {kind: nuwa-history, name: after, clients: 2, operations: 2, files: 1, think: 50ms, start: 1470ms, opens_late: true}
- {kind: lock, name: locks, clients: 2, locks: 1, hold: 40ms, think: 40ms, touch_every: 30ms, session: 400ms, stop: 320ms}
check:
  profile: none
  faults_until: 320ms
  converge: 3100ms
  end_early: {quiet: 450ms, full_run_share: 0.05}
  budget: {servers_down: 0, disks_lost: 2, replicas: 3}
  ties: true
  liveness:
    after: 320000us
    core: [r0/m0, r1/m0, r2/m0, r3/m0, r4/m0, clients/m0, clients/m1, clients/m2, clients/m3, clients/m4]
    elide: false
faults:
- kind: machine-slow
  at: 265237us
  duration: 54763us
  factor: 30.2
  target: {machine: r3/m0}
- kind: machine-slow
  at: 277401us
  duration: 42599us
  factor: 8.9
  target: {machine: r3/m0}
- kind: network-flap
  at: 154075us
  duration: 165925us
  period: 204371us
  target: {machine: r3/m0}
- kind: process-restart-storm
  at: 31319us
  duration: 288681us
  interval: 27511us
  target: {leader: nuwa.server}
- {kind: cluster-brownout, at: 152683us, duration: 167317us, factor: 5.6, power_loss_probability: 0.6, power_loss_duration: 134883us}
- {kind: cluster-brownout, at: 70655us, duration: 249345us, factor: 3.7, power_loss_probability: 0.6, power_loss_duration: 177379us}
- {kind: cluster-brownout, at: 199449us, duration: 120551us, factor: 7.5, power_loss_probability: 0.0}
