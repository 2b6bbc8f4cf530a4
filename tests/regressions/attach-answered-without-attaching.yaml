name: check-nuwa-nw9-seed-570
question: "Does NW9 hold: a session ends by its client's wish or after its client's silence, never before?"
seed: 570
duration: 2243ms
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
  - {client: 1, at: 451671238ns, op: create, key: f1, argument: '1.4'}
  - {client: 1, at: 542192077ns, op: put, key: f0, argument: '1.5'}
- kind: nuwa-history
  name: after
  clients: 2
  operations: 2
  files: 1
  think: 50ms
  start: 2600ms
  script: []
check:
  profile: swarm
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 2, disks_lost: 0}
  invariants: [NW9]
faults:
- kind: machine-crash
  at: 735745us
  duration: 4370us
  target: {machine: r3/m0}
- kind: machine-crash
  at: 208716us
  duration: 5223us
  target: {machine: r1/m0}
- kind: machine-crash
  at: 318336us
  duration: 31050us
  target: {machine: r2/m0}
- kind: machine-crash
  at: 874221us
  duration: 7460us
  target: {machine: r2/m0}
- kind: machine-crash
  at: 500728us
  duration: 315059us
  target: {machine: r1/m0}
- kind: machine-crash
  at: 724059us
  duration: 1500us
  target: {machine: r3/m0}
- kind: network-flap
  at: 500000us
  period: 119ms
  down: 0.8
  target: {machine: r2/m0}
