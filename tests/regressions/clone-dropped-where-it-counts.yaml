name: clone-dropped-where-it-counts
question: Does a replica stay when its server has come back with it while a clone to that server was under way?
seed: 28
duration: 11s
sample_every: 11s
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
  report_every: 60s
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 16MiB, file_size: 2MiB}
load:
- {kind: write, name: files, file_size: 1536KiB, clients: 1, think: 200ms, stop: 7s}
- {kind: append, name: log, record_size: 128KiB, clients: 2, think: 80ms, stop: 7s}
- {kind: read, name: reads, read_size: 256KiB, clients: 1, think: 100ms, stop: 7s}
- {kind: read, name: tail, over: log, clients: 1, think: 300ms, stop: 7s}
- {kind: file-history, name: tree, clients: 3, operations: 20, files: 3, think: 120ms}
- {kind: file-history, name: after, clients: 1, operations: 4, files: 2, think: 50ms, start: 7s}
check:
  profile: none
  faults_until: 2500ms
  converge: 4s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  invariants: [PG1, PG2, PG2F, PG3, PG4, PG5, PG5D, PG6, PG7, PG8, PG8G, PG8L, PG8T, PG9, PG10, PG11, PG12, PG21, PG22, G4]
  ties: true
  liveness:
    after: 2500000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2, clients/m3]
    elide: true
faults:
- kind: network-corrupt
  at: 105391us
  duration: 1261166us
  share: 0.011
  target: {machine: r2/m1}
- kind: network-corrupt
  at: 877695us
  duration: 795270us
  share: 0.218
  target: {role: nuwa.server, mode: all}
- kind: network-corrupt
  at: 396438us
  duration: 177696us
  share: 0.04
  target: {machine: r1/m1}
- kind: network-flap
  at: 1657979us
  duration: 842021us
  period: 139225us
  target: {machine: r1/m0}
