name: check-nuwa-nw2a-seed-2047
question: 'Does NW2a hold: a member accepts nothing below the ballot that it has promised for good?'
seed: 2047
duration: 1155ms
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
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 10ms, lease: 130ms, retry: 60ms, snapshot_every: 4}
load:
- kind: nuwa-history
  name: ops
  clients: 5
  operations: 8
  files: 2
  think: 90ms
  script:
  - {client: 4, at: 637704043ns, op: ephemeral, key: f1, argument: '4.4'}
  - {client: 2, at: 677081224ns, op: put, key: f0, argument: '2.4'}
  - {client: 2, at: 767609762ns, op: delete, key: f1}
  - {client: 2, at: 858130157ns, op: put, key: f0, argument: '2.6'}
  - {client: 2, at: 948716917ns, op: put, key: f0, argument: '2.7'}
check:
  profile: swarm
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 2, disks_lost: 0}
  ties: false
  invariants: [NW2a]
faults:
- kind: machine-crash
  at: 404262us
  duration: 86602us
  target: {machine: r0/m0}
- kind: machine-crash
  at: 614047us
  duration: 385953us
  target: {machine: r4/m0}
- kind: process-pause
  at: 436161us
  duration: 563839us
  target: {role: nuwa.server, machine: r3/m0}
- kind: process-crash-at
  at: 893764us
  restart_after: 74170us
  point: before-sync
  machine: false
  count: 2
  target: {role: nuwa.server, machine: r1/m0}
