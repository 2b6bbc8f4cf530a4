name: retry-of-a-change-done-twice
question: Is a create, rename or delete whose answer got lost carried out once?
seed: 0
duration: 11001ms
cluster:
  racks: 4
  machines_per_rack: 2
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 500ms}
  clients: {machines: 4}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 1500ms
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 16MiB, file_size: 2MiB}
load:
- kind: file-history
  name: tree
  clients: 3
  operations: 20
  files: 3
  think: 120ms
  script:
  - {client: 0, at: 240286950ns, op: create, key: f0}
  - {client: 0, at: 360643876ns, op: rename, key: f0, argument: f2}
  - {client: 0, at: 601134067ns, op: delete, key: f2}
check:
  profile: swarm
  faults_until: 2500ms
  converge: 4s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: false
  invariants: [PG8]
faults:
- kind: network-partition
  at: 476724us
  duration: 643975us
  direction: both
  among: pangu.master
  split: majority
  target: {role: pangu.master}
