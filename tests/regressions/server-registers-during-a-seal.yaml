name: check-pangu-pg3-seed-18
question: 'Does PG3 hold: with a healthy core every chunk has all its replicas again, as far as there are servers for them?'
seed: 18
duration: 19s
sample_every: 19s
cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 1s}
  clients: {machines: 6}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 1200ms
  request_deadline: 300ms
  retry: 30ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 150ms, election_spread: 80ms, lease: 150ms}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 4MiB
  lease: 800ms
  report_every: 2s
  scrub: {every: 2s}
  election: {session: 1200ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 1200ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 300ms, dispatch_cost: 1ms}
  client: {call_deadline: 400ms, data_deadline: 800ms, deadline: 8s, avoid: 500ms, backoff: 20ms, backoff_max: 300ms}
  dataset: {bytes: 128MiB, file_size: 8MiB}
load:
- {kind: write, name: files, file_size: 6MiB, clients: 2, think: 250ms, stop: 11s}
- {kind: append, name: log, record_size: 256KiB, clients: 2, think: 120ms, stop: 11s}
- {kind: read, name: reads, read_size: 1MiB, clients: 2, think: 150ms, stop: 11s}
- kind: file-history
  name: tree
  clients: 3
  operations: 25
  files: 3
  think: 150ms
  script:
  - {client: 2, at: 751599092ns, op: create, key: f2}
  - {client: 1, at: 901262702ns, op: create, key: f1}
  - {client: 2, at: 901731315ns, op: exists, key: f0}
  - {client: 1, at: 1051530176ns, op: delete, key: f2}
  - {client: 2, at: 1051863770ns, op: rename, key: f0, argument: f1}
  - {client: 1, at: 1201677406ns, op: delete, key: f0}
  - {client: 2, at: 1201997305ns, op: exists, key: f0}
  - {client: 2, at: 1652529692ns, op: rename, key: f0, argument: f1}
  - {client: 1, at: 1802657372ns, op: create, key: f0}
  - {client: 2, at: 1802677822ns, op: rename, key: f1, argument: f2}
  - {client: 1, at: 1952791313ns, op: create, key: f1}
  - {client: 2, at: 1953036509ns, op: exists, key: f2}
  - {client: 2, at: 2253548025ns, op: create, key: f1}
  - {client: 1, at: 2403413012ns, op: list, key: f0}
  - {client: 2, at: 2403678988ns, op: exists, key: f2}
  - {client: 1, at: 2553568064ns, op: delete, key: f0}
  - {client: 2, at: 2553810693ns, op: create, key: f0}
  - {client: 1, at: 2703700793ns, op: rename, key: f2, argument: f1}
  - {client: 1, at: 3194181621ns, op: delete, key: f0}
check:
  profile: none
  faults_until: 4s
  converge: 6s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25, replicas: 3}
  ties: false
  liveness:
    after: 4000000us
    core: [r0/m0, r0/m2, r1/m0, r1/m1, r1/m2, r2/m0, r2/m1, r2/m2, r3/m0, r3/m1, r3/m2, clients/m0, clients/m1, clients/m2, clients/m3, 
        clients/m4, clients/m5]
    elide: true
    margin: 450ms
  invariants: [PG3]
faults:
- kind: network-corrupt
  at: 2422930us
  duration: 795270us
  share: 0.084
  target: {machine: r0/m0}
- kind: network-corrupt
  at: 1535610us
  duration: 562758us
  share: 0.011
  target: {role: nuwa.server, mode: all}
- kind: network-corrupt
  at: 2960451us
  duration: 177696us
  share: 0.084
  target: {role: nuwa.server, mode: all}
- kind: rack-pdu
  at: 3080456us
  duration: 50734us
  share: 0.5
  target: {rack: r0}
- kind: switch-loss
  at: 1370990us
  duration: 259625us
  target: {switch: r2/switch}
- kind: network-flap
  at: 2000000us
  period: 2397ms
  down: 0.8
  target: {machine: r0/m1}
