name: commit-meets-a-restarted-primary
question: Is a commit refused by a primary that has restarted and opened another client's write since?
seed: 31
duration: 3s
sample_every: 3s
cluster:
  racks: 4
  machines_per_rack: 1
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 40Mbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 500ms}
  clients: {machines: 4}
kuafu: {keepalive: 500ms, retransmit: 20ms, bulk_above: 32KiB}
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
  chunk_size: 64KiB
  lease: 500ms
  report_every: 40ms
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms, elide: false}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 256MiB, file_size: 64MiB}
load:
- {kind: append, name: log, record_size: 16KiB, clients: 2, think: 20ms, stop: 2500ms}
- {kind: write, name: files, file_size: 96KiB, clients: 1, think: 50ms, stop: 2500ms}
- {kind: block-history, name: volumes, clients: 2, files: 2, file_size: 32KiB, max_opens: 12, operations: 3, think: 10ms, stop: 2500ms}
check:
  profile: none
  faults_until: 2200ms
  converge: 500ms
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  invariants: [PG2, PG2F, PG5, PG6, PG7, PG8T, PG10, PG12, PG14, PG21, PG22, PG23, G4]
  ties: true
  liveness:
    after: 2200000us
    core: [r0/m0, r1/m0, r3/m0, clients/m0, clients/m1, clients/m2, clients/m3]
    elide: true
faults:
- kind: machine-crash
  at: 423593us
  duration: 21114us
  target: {machine: r1/m0}
- kind: link-loss
  at: 645100us
  duration: 696us
  target: {machine: r1/m0}
- kind: link-loss
  at: 92968us
  duration: 13712us
  target: {machine: r1/m0}
- kind: process-kill
  every: 150ms
  start: 300ms
  until: 2s
  restart_after: 1ms
  target: {role: pangu.chunkserver, mode: one}
- kind: network-delay
  at: 700ms
  duration: 1500ms
  delay: 60ms
  share: 0.1
  target: {leader: pangu.master}
- kind: network-flap
  at: 1100000us
  period: 186ms
  down: 0.8
  target: {machine: r2/m0}
