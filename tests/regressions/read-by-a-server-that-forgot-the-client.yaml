name: check-nuwa-nw10a-seed-1753
question: 'Does NW10a hold: a session that watches a file is told that it changed before its server shows it the change?'
seed: 1753
duration: 725ms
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
  log: {heartbeat: 60ms, election_timeout: 130ms, election_spread: 80ms, lease: 130ms, retry: 60ms}
load:
- kind: nuwa-history
  name: ops
  clients: 5
  operations: 8
  files: 2
  think: 90ms
  script:
  - {client: 2, at: 271474839ns, op: create, key: f0, argument: '2.2'}
  - {client: 4, at: 542506175ns, op: put, key: f0, argument: '4.5'}
  - {client: 2, at: 633660231ns, op: watch, key: f0}
  - {client: 2, at: 723803372ns, op: get, key: f0}
check:
  profile: swarm
  faults_until: 1s
  converge: 1500ms
  budget: {servers_down: 2, disks_lost: 0}
  invariants: [NW10a]
faults:
- kind: process-kill
  at: 270164us
  restart_after: 729836us
  target: {role: nuwa.server, machine: r2/m0}
- kind: machine-crash
  at: 653479us
  duration: 24869us
  target: {machine: r3/m0}
- kind: machine-crash
  at: 499926us
  duration: 211145us
  target: {machine: r4/m0}
