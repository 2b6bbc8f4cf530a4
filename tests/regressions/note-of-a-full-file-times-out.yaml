name: note-of-a-full-file-times-out
question: Is a shared file of OSS collected when the removal of its note has timed out?
seed: 201
duration: 46s
sample_every: 30s
cluster:
  racks: 4
  machines_per_rack: 2
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, stall_timeout: 500ms}
  clients: {machines: 3}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms}
zhongkui: {servers: 1}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 1500ms
  scrub: {every: 3s}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
fuxi:
  masters: 2
  session: 1500ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {start: 300ms}
  tubo: {process_start: 200ms, allocation_timeout: 5s, launch_timeout: 500ms}
  services:
    lease: 2500ms
    renew_every: 400ms
    session: 1200ms
    startup_timeout: 3s
    check_every: 500ms
    settle: 1s
ots:
  workers: 3
  resources: {cpu: 1, memory: 1GiB}
  hot: {split_above: 8/s, move_above: 10/s, imbalance: 1.1, merge_below: 2/s}
  client: {deadline: 4s, catalogue: 8s, attempt_timeout: 300ms, backoff: 20ms}
  storage:
    memtable: 4kB
    block: 2kB
    file: 2kB
    cache: 4kB
    compaction: {kind: levelled, level0_files: 2, level1: 2kB, factor: 2}
load:
- kind: object-history
  name: objects
  clients: 4
  operations: 50
  files: 2
  page: 1
  think: 40ms
  start: 3s
  ratios: {get: 3, part: 1, head: 1, put: 3, insert: 1, upload: 0.5, complete_vs_abort: 1, abort: 0.5, copy: 1, delete: 1, list: 1}
  delete_all: true
- {kind: object-history, name: versions, clients: 2, operations: 20, files: 1, think: 100ms, start: 3s, versioning: true, delete_all: true}
- {kind: invalid-requests, name: wrong, service: oss, start: 1s, requests: 12}
- {kind: object-history, name: after, clients: 1, operations: 6, files: 2, think: 50ms, start: 26500ms, delete_all: true}
check:
  profile: none
  faults_until: 12s
  converge: 14s
  budget: {servers_down: 1, disks_lost: 0}
  ties: true
  liveness:
    after: 12000000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2]
    elide: true
oss:
  servers: 2
  session: 1s
  bucket_cache_ttl: 500ms
  shared_file: 400KiB
  small: 64KiB
  space: {count_every: 500ms, collect_every: 1s, collect_after: 12s}
  client: {deadline: 8s, backoff: 50ms}
faults:
- kind: process-kill
  at: 2394624us
  restart_after: 44348us
  target: {role: nuwa.server, machine: r2/m1}
- kind: process-kill
  at: 4596592us
  restart_after: 37108us
  target: {role: fuxi.worker, machine: r2/m1}
- kind: machine-crash
  at: 3874400us
  duration: 44348us
  target: {machine: r0/m1}
- kind: machine-crash
  at: 3514720us
  duration: 15220us
  target: {machine: r2/m0}
- kind: machine-crash
  at: 5903131us
  duration: 53001us
  target: {machine: r2/m0}
- kind: machine-crash
  at: 5861574us
  duration: 12735us
  target: {machine: r0/m1}
- kind: machine-crash
  at: 783591us
  duration: 63343us
  target: {machine: r3/m1}
- kind: machine-crash
  at: 9396997us
  duration: 25980us
  target: {machine: r0/m1}
- kind: process-pause
  at: 4510358us
  duration: 69184us
  target: {leader: pangu.master}
- kind: machine-crash
  at: 12000000us
  target: {machine: r2/m1}
- kind: network-flap
  at: 6000000us
  period: 4376ms
  down: 0.8
  target: {machine: r2/m0}
