name: version-of-a-round-that-failed
question: Is no version logged that a replica has from a round that failed, so that nothing acknowledged is cut off?
seed: 142
duration: 2121ms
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
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms, hedge: 50%}
  dataset: {bytes: 16MiB, file_size: 2MiB}
  reclaim_after: 60s
load:
- kind: mix
  name: log
  clients: 3
  think: 80ms
  stop: 6s
  files: 2
  record_size: 128KiB
  file_size: 256KiB
  ratios: {append: 8, write: 1, snapshot: 2, truncate: 1, rename: 1, delete: 1}
- {kind: read, name: tail, over: log, clients: 2, think: 200ms, stop: 7s}
- kind: file-history
  name: tree
  clients: 4
  operations: 25
  files: 4
  directories: 2
  think: 80ms
  ratios: {create: 1, write: 5, rename: 2, delete: 3, undelete: 2, snapshot: 3, truncate: 3, size: 2, read: 2, list: 2, exists: 0, open: 2, 
      close: 2, make_directory: 1, remove_directory: 2}
  script:
  - {client: 0, at: 80000000ns, op: undelete, key: d0/f2}
  - {client: 2, at: 80000000ns, op: read, key: d0/f2}
  - {client: 3, at: 80000000ns, op: write, key: d1/f3, argument: '262144'}
  - {client: 0, at: 160133225ns, op: list, key: d1/f3}
  - {client: 3, at: 160430317ns, op: open, key: d0/f0}
  - {client: 2, at: 160439081ns, op: delete, key: d1/f3}
  - {client: 0, at: 240265716ns, op: write, key: d1/f3, argument: '262144'}
  - {client: 3, at: 240562572ns, op: write, key: d0/f2, argument: '262144'}
  - {client: 2, at: 240886947ns, op: write, key: d1/f3, argument: '262144'}
  - {client: 0, at: 320625208ns, op: create, key: d1/f1}
  - {client: 3, at: 320695089ns, op: snapshot, key: d0/f2, argument: d1/f3}
  - {client: 1, at: 320941357ns, op: write, key: d0/f2, argument: '262144'}
  - {client: 2, at: 321019430ns, op: undelete, key: d0/f0}
  - {client: 0, at: 405957755ns, op: size, key: d0/f0}
  - {client: 3, at: 405963833ns, op: rename, key: d1/f1, argument: d1/f3}
  - {client: 1, at: 405968385ns, op: write, key: d0/f2, argument: '262144'}
  - {client: 2, at: 405973841ns, op: make_directory, key: d0/f2}
  - {client: 0, at: 488577755ns, op: snapshot, key: d0/f0, argument: d1/f1}
  - {client: 3, at: 488597690ns, op: make_directory, key: d0/f2}
  - {client: 1, at: 488618609ns, op: make_directory, key: d1/f3}
  - {client: 2, at: 491350398ns, op: read, key: d0/f0}
  - {client: 0, at: 571199713ns, op: rename, key: d0/f2, argument: d0/f0}
  - {client: 3, at: 571445097ns, op: size, key: d1/f1}
  - {client: 1, at: 571525166ns, op: open, key: d1/f1}
  - {client: 2, at: 571528794ns, op: close, key: d1/f1}
  - {client: 0, at: 651557985ns, op: delete, key: d1/f1}
  - {client: 3, at: 651598079ns, op: snapshot, key: d0/f0, argument: d1/f3}
  - {client: 1, at: 651883278ns, op: rename, key: d0/f2, argument: d1/f3}
  - {client: 2, at: 651888335ns, op: open, key: d0/f0}
  - {client: 0, at: 731915134ns, op: remove_directory, key: d1/f3}
  - {client: 3, at: 731920909ns, op: size, key: d0/f0}
  - {client: 1, at: 732016726ns, op: read, key: d0/f0}
  - {client: 2, at: 732262446ns, op: truncate, key: d1/f1, argument: '181216'}
  - {client: 0, at: 812049692ns, op: list, key: d1/f1}
  - {client: 3, at: 812068629ns, op: undelete, key: d1/f1}
  - {client: 1, at: 812148604ns, op: open, key: d0/f2}
  - {client: 2, at: 812396018ns, op: write, key: d0/f0, argument: '262144'}
  - {client: 0, at: 892183460ns, op: make_directory, key: d1/f3}
  - {client: 3, at: 892426664ns, op: undelete, key: d1/f3}
  - {client: 1, at: 892431490ns, op: rename, key: d0/f0, argument: d1/f3}
  - {client: 2, at: 892529293ns, op: rename, key: d0/f2, argument: d0/f2}
  - {client: 0, at: 972540748ns, op: truncate, key: d1/f3, argument: '12818'}
  - {client: 3, at: 972580584ns, op: size, key: d1/f1}
  - {client: 1, at: 972601162ns, op: write, key: d0/f0, argument: '262144'}
  - {client: 2, at: 972663569ns, op: read, key: d1/f1}
  - {client: 0, at: 1052896763ns, op: read, key: d0/f2}
  - {client: 3, at: 1052901502ns, op: read, key: d0/f2}
  - {client: 1, at: 1052907343ns, op: snapshot, key: d1/f3, argument: d1/f1}
  - {client: 2, at: 1052911971ns, op: truncate, key: d1/f3, argument: '247859'}
  - {client: 0, at: 1133029113ns, op: open, key: d0/f2}
  - {client: 1, at: 1133049346ns, op: size, key: d1/f3}
  - {client: 2, at: 1153109166ns, op: remove_directory, key: d0/f0}
  - {client: 1, at: 1233223216ns, op: list, key: d0/f2}
  - {client: 3, at: 1273157372ns, op: close, key: d0/f0}
  - {client: 0, at: 1293294502ns, op: truncate, key: d1/f3, argument: '128651'}
  - {client: 2, at: 1293324134ns, op: snapshot, key: d1/f3, argument: d1/f1}
  - {client: 3, at: 1834351063ns, op: delete, key: d0/f0}
- kind: file-history
  name: after
  clients: 1
  operations: 8
  files: 2
  think: 50ms
  start: 7s
  ratios: {create: 1, write: 5, rename: 2, delete: 3, undelete: 2, snapshot: 3, truncate: 3, size: 2, read: 2, list: 2, exists: 0, open: 2, 
      close: 2, make_directory: 1, remove_directory: 2}
  script: []
check:
  profile: none
  faults_until: 2500ms
  converge: 4s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  ties: false
  invariants: [PG7]
faults:
- kind: process-crash-at
  at: 780125us
  duration: 1658370us
  restart_after: 61505us
  point: before-sync
  machine: true
  count: 3
  target: {role: pangu.chunkserver, machine: r2/m0}
- kind: network-loss
  at: 1045832us
  duration: 1454168us
  loss: 0.245
  named: true
  target: {role: pangu.master, mode: all}
- kind: network-delay
  at: 291022us
  duration: 199407us
  delay: 1244us
  named: true
  target: {machine: r0/m0}
