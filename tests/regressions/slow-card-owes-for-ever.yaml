name: slow-card-owes-for-ever
question: Do messages flow at once when a card that was very slow, and had a transfer, is fast again?
seed: 236
duration: 3300ms
sample_every: 3300ms
cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu: {keepalive: 400ms, retransmit: 20ms, window: 4KiB, inbox: 10KiB, quantum: 1KiB, bulk_above: 16KiB}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 250ms
  retry: 20ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 80ms, lease: 130ms, retry: 60ms}
load:
- kind: rpc
  name: small
  servers:
    machines: [r0/m0, r1/m0]
  callers:
    machines: [r0/m1, r2/m1]
    per_machine: 2
  discovery: {service: small, balance: round-robin}
  outstanding: 12
  think: {kind: exponential, mean: 60ms}
  request_size: 1KiB
  large: {every: 7, size: 9KiB}
  reply_size: 2KiB
  service: {kind: exponential, mean: 8ms}
  deadline: 150ms
  stop: 1100ms
- kind: rpc
  name: blocks
  servers:
    machines: [r2/m0]
  callers:
    machines: [r0/m1]
    per_machine: 1
  outstanding: 2
  think: {kind: exponential, mean: 30ms}
  request_size: 64KiB
  reply_size: 256B
  service: {kind: constant, value: 1ms}
  deadline: 300ms
  stop: 1100ms
- {kind: nuwa-history, name: after, clients: 2, operations: 2, files: 1, think: 20ms, start: 2600ms}
check:
  profile: none
  invariants: [G2, G3, G4, G6, KF2, KF3, KF4, KF5, KF6, NW1, NW15]
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 1, disks_lost: 0}
  ties: true
  liveness:
    after: 1000000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, clients/m0, clients/m1, clients/m2]
    elide: false
faults:
- kind: network-flap
  at: 230788us
  duration: 769212us
  period: 29985us
  target: {machine: r2/m1}
- kind: network-bandwidth
  at: 879381us
  duration: 120619us
  factor: 0.00016
  target: {role: nuwa.server, mode: all}
- kind: network-bandwidth
  at: 325649us
  duration: 674351us
  factor: 0.00122
  target: {role: nuwa.server, mode: all}
