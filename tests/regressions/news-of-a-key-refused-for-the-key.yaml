name: news-of-a-key-refused-for-the-key
question: 'Does NW15 hold: with a healthy core, every operation that is under way or begun ends with its effect known?'
seed: 53
duration: 3421ms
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
- kind: attack
  name: mallory
  machine: r1/m2
  attempts: [no-capability, forged, altered, stolen, impersonated, widened, self-signed-root, out-of-scope]
  settle: 2s
  arrival: {kind: constant, rate: 40/s}
  stop: 4200ms
- kind: nuwa-history
  name: after
  clients: 2
  operations: 2
  files: 1
  think: 20ms
  start: 3400ms
  script:
  - {client: 1, at: 3420000000ns, op: stat, key: f0}
check:
  profile: swarm
  invariants: [NW15]
  faults_until: 1500ms
  converge: 1600ms
  budget: {servers_down: 0, disks_lost: 0}
  ties: false
  liveness:
    after: 1500000us
    core: [r0/m0, r0/m1, r0/m2, r1/m0, r1/m1, r1/m2, r2/m0, r2/m1, r2/m2, clients/m0, clients/m1, clients/m2]
zhongkui: {session: 600ms, lifetime: 60s, renew_before: 59s, overlap: 60s, skew: 50ms}
faults:
- kind: network-half-open
  at: 155994us
  target: {machine: r1/m1}
