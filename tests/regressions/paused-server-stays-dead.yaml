name: paused-server-stays-dead
question: Does a server register again that was declared dead while it was paused, with an old answer in its socket?
seed: 57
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
  report_every: 1500ms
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
  ties: true
  liveness:
    after: 2500000us
    core: [r0/m1, r1/m0, r1/m1, r2/m0, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2, clients/m3]
    elide: true
faults:
- kind: machine-crash
  at: 405583us
  duration: 50734us
  target: {machine: r0/m0}
- kind: network-duplicate
  at: 1840446us
  duration: 659554us
  share: 0.033
  after: 85865us
  target: {role: pangu.master, mode: all}
- kind: process-pause
  at: 513496us
  duration: 1564499us
  target: {role: pangu.chunkserver, machine: r1/m0}
