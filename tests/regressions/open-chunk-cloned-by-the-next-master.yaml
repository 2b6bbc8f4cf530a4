name: open-chunk-cloned-by-the-next-master
question: Is a chunk that somebody writes under a lease of the master before left alone by the next one's repair?
seed: 40035
duration: 2130ms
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
- kind: file-history
  name: tree
  clients: 3
  operations: 20
  files: 3
  think: 120ms
  script: []
check:
  profile: none
  faults_until: 2500ms
  converge: 4s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: false
  invariants: [PG7]
faults:
- kind: network-loss
  at: 1879596us
  duration: 70658us
  loss: 0.278
  named: true
  target: {role: nuwa.server, mode: all}
- kind: network-loss
  at: 2075831us
  duration: 112052us
  loss: 0.114
  named: true
  target: {machine: r2/m0}
- kind: network-loss
  at: 707885us
  duration: 1123849us
  loss: 0.465
  named: true
  target: {machine: r0/m1}
- kind: network-delay
  at: 847526us
  duration: 562758us
  delay: 120256us
  named: true
  target: {machine: r2/m0}
- kind: network-delay
  at: 1249340us
  duration: 79291us
  delay: 6163us
  named: true
  target: {machine: r1/m1}
- kind: network-clog
  at: 364270us
  duration: 22443us
  target: {machine: r0/m0}
