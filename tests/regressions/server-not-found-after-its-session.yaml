name: server-not-found-after-its-session
question: 'Does KF7 hold: with a healthy core, a name leads to every server that lives, a call of it succeeds, and servers share the load?'
seed: 1
duration: 3301ms
cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}
kuafu: {keepalive: 400ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 600ms
  request_deadline: 250ms
  retry: 20ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 80ms, lease: 130ms, retry: 60ms}
load:
- kind: rpc
  name: echo
  servers:
    machines: [r0/m0, r1/m0, r2/m0]
  callers:
    machines: [r0/m1, r1/m1, r2/m1]
    per_machine: 1
  discovery: {service: echo, balance: round-robin, move_every: 1100ms, grace_period: 250ms}
  arrival: {kind: poisson, rate: 120/s}
  service: {kind: exponential, mean: 1ms}
  deadline: 500ms
  stop: 4s
check:
  profile: swarm
  invariants: [KF7]
  faults_until: 1500ms
  converge: 1600ms
  budget: {servers_down: 0, disks_lost: 0}
  ties: false
  liveness:
    after: 1500000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, clients/m0, clients/m1, clients/m2]
faults:
- kind: network-partition
  at: 179198us
  duration: 1046635us
  direction: in
  among: nuwa.server
  split: majority
  target: {leader: nuwa.server}
