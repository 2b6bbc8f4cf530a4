name: check-nuwa-nw9-seed-66
question: "Does NW9 hold: a session ends by its client's wish or after its client's silence, never before?"
seed: 66
duration: 2001ms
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
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 300ms, lease: 130ms, retry: 60ms, snapshot_every: 4}
load:
- kind: nuwa-history
  name: ops
  clients: 5
  operations: 8
  files: 2
  think: 90ms
  script:
  - {client: 3, at: 180706935ns, op: create, key: f0, argument: '3.1'}
  - {client: 4, at: 180947504ns, op: ephemeral, key: f1, argument: '4.1'}
  - {client: 3, at: 634695591ns, op: put, key: f1, argument: '3.5'}
- kind: nuwa-history
  name: after
  clients: 2
  operations: 2
  files: 1
  think: 50ms
  start: 2600ms
  script: []
- {kind: lock, name: locks, clients: 2, locks: 1, hold: 60ms, think: 60ms, touch_every: 30ms, session: 400ms, stop: 900ms}
check:
  profile: swarm
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 2, disks_lost: 0}
  invariants: [NW9]
faults:
- kind: process-kill
  at: 544977us
  restart_after: 12735us
  target: {role: nuwa.server, machine: r4/m0}
- kind: process-kill
  at: 193708us
  restart_after: 44348us
  target: {leader: nuwa.server}
- kind: process-kill
  at: 450133us
  restart_after: 90473us
  target: {role: kuafu.proxy, machine: r1/m0}
- kind: process-kill
  at: 679212us
  restart_after: 263622us
  target: {role: nuwa.server, machine: r4/m0}
- kind: machine-crash
  at: 457859us
  duration: 90473us
  target: {machine: r1/m0}
- kind: machine-crash
  at: 630503us
  duration: 5223us
  target: {machine: r0/m0}
- kind: process-crash-at
  at: 706930us
  restart_after: 15301us
  point: before-sync
  machine: true
  count: 2
  target: {role: nuwa.server, machine: r1/m0}
- kind: process-crash-at
  at: 608762us
  restart_after: 765us
  point: before-sync
  machine: true
  count: 1
  target: {leader: nuwa.server}
- kind: network-partition
  at: 1000000us
  groups:
  - [r2/m0]
  direction: both
