name: authority-dies-with-the-only-copy-of-a-key
question: Is another authority elected when the leader dies after signing the standbys' capabilities with a key that no machine received?
seed: 5
duration: 6200ms
sample_every: 6200ms
cluster:
  racks: 3
  machines_per_rack: 3
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu: {keepalive: 400ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 250ms
  retry: 20ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 80ms, lease: 130ms, retry: 60ms}
load:
- {kind: key-rotation, name: keys, start: 300ms, every: 1150ms, stop: 1500ms}
- {kind: nuwa-history, name: after, clients: 2, operations: 2, files: 1, think: 20ms, start: 3400ms}
check:
  focus: [zhongkui]
  profile: none
  invariants: [NW15, ZG8, ZG9]
  faults_until: 1500ms
  converge: 1600ms
  budget: {servers_down: 1, disks_lost: 0}
  liveness:
    after: 1500000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r1/m2, r2/m0, r2/m1, r2/m2, clients/m0, clients/m1, clients/m2]
zhongkui: {session: 600ms, lifetime: 3300ms, renew_before: 2300ms, overlap: 3300ms, skew: 50ms}
faults:
- kind: rpc-failure
  at: 250ms
  duration: 1240ms
  message: authority.KeyUpdates
  effects: [drop]
  share: 1.0
  target: {machine: [r0/m0, r0/m1, r0/m2, r1/m0, r1/m1, r1/m2, r2/m0, r2/m1, r2/m2], mode: all}
- kind: rpc-failure
  at: 250ms
  duration: 1240ms
  message: authority.GetKeyUpdates
  effects: [drop]
  share: 1.0
  target: {machine: [r0/m0, r0/m1, r0/m2, r1/m0, r1/m1, r1/m2, r2/m0, r2/m1, r2/m2], mode: all}
- {kind: machine-crash, at: 1400ms, target: {machine: r0/m2}}
