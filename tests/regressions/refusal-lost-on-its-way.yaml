name: refusal-lost-on-its-way
question: 'Does KF4 hold: who waits for credit has a turn before others have had several, and nobody waits for ever?'
seed: 1006
duration: 3301ms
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
check:
  profile: swarm
  invariants: [KF4]
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 1, disks_lost: 0}
  ties: false
  liveness:
    after: 1000000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, clients/m0, clients/m1, clients/m2]
faults:
- kind: network-partition
  at: 519596us
  duration: 480404us
  direction: both
  among: nuwa.server
  split: majority
  target: {leader: nuwa.server}
- kind: network-partition
  at: 845111us
  duration: 150000us
  direction: out
  among: nuwa.server
  split: majority
  target: {leader: nuwa.server}
- kind: operator-rolling-restart
  at: 447376us
  duration: 552624us
  down: 101705us
  pause: 7339us
  pause_after: 1
  pause_for: 100000us
  rollback: false
  target: {role: kuafu.proxy, mode: all}
