name: new-key-and-new-authority-while-away
question: Does a machine learn a key that it has missed, although the notice of the new authority is sent under that key?
seed: 4
duration: 3501ms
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
- {kind: key-rotation, name: keys, start: 300ms, every: 450ms, stop: 2400ms}
check:
  profile: none
  invariants: [ZG8]
  faults_until: 1500ms
  converge: 1600ms
  budget: {servers_down: 0, disks_lost: 0}
  ties: false
  liveness:
    after: 1500000us
    core: [r0/m0, r0/m1, r0/m2, r1/m0, r1/m1, r1/m2, r2/m0, r2/m1, r2/m2, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 390ms
zhongkui: {session: 600ms, lifetime: 3300ms, renew_before: 2300ms, overlap: 3300ms, skew: 50ms}
faults:
- kind: rack-power-loss
  at: 1028724us
  duration: 75702us
  target: {rack: r0}
- kind: network-partition
  at: 250ms
  duration: 1200ms
  split: one
  target: {machine: r2/m0}
