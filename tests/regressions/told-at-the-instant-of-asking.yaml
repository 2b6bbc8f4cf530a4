name: check-nuwa-nw7-seed-4966
question: "Does NW7 hold: a session's reads show no state older than what it was told of before?"
seed: 4966
duration: 566ms
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {cores: 4, memory: 16GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 5}
kuafu: {keepalive: 400ms, retransmit: 20ms}
nuwa:
  servers: 5
  session: 800ms
  request_deadline: 250ms
  retry: 20ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 80ms, lease: 130ms, retry: 60ms, announce_after: 30ms}
load:
- kind: nuwa-history
  name: ops
  clients: 5
  operations: 8
  files: 2
  think: 90ms
  script:
  - {client: 1, at: 90000000ns, op: put, key: f0, argument: '1.0'}
- {kind: lock, name: locks, clients: 2, locks: 1, hold: 60ms, think: 60ms, touch_every: 30ms, session: 400ms, stop: 900ms}
check:
  profile: swarm
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 2, disks_lost: 0}
  ties: false
  invariants: [NW7]
faults:
- kind: disk-readonly
  at: 363237us
  duration: 462597us
  target: {machine: r1/m0, mode: one}
- kind: disk-readonly
  at: 342398us
  duration: 59310us
  target: {machine: r0/m0, mode: one}
- kind: network-flap
  at: 10547us
  duration: 700350us
  period: 12244us
  target: {machine: r1/m0}
- {kind: network-message, source: r2/m0, target: clients/m0, number: 5, effect: delay, delay: 1057000ns}
