name: check-calls-kf1-seed-58
question: 'Does KF1 hold: a call that must not run twice runs at most once, however often and wherever it is sent again?'
seed: 58
duration: 408ms
cluster:
  racks: 3
  machines_per_rack: 2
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
- kind: rpc
  name: echo
  servers:
    machines: [r0/m0, r1/m0, r2/m0]
  callers:
    machines: [r0/m1, r1/m1, r2/m1]
    per_machine: 1
  discovery: {service: echo, balance: round-robin}
  arrival: {kind: poisson, rate: 150/s}
  service: {kind: exponential, mean: 2ms}
  deadline: 500ms
  idempotent: false
  stop: 1500ms
check:
  profile: swarm
  invariants: [KF1]
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 1, disks_lost: 0}
  ties: false
faults:
- kind: machine-crash
  at: 295395us
  duration: 87874us
  target: {machine: r1/m0}
