name: history-of-objects-put-in-parts
question: Does a history recognize the entity tag of an object that the client library has uploaded in parts?
seed: 0
duration: 6s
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
  client: {deadline: 4s}
oss:
  servers: 2
  small: 64KiB
  shared_file: 400KiB
  client: {part: 128KiB}
load:
- kind: object-history
  name: objects
  clients: 1
  operations: 16
  files: 1
  think: 10ms
  start: 3s
  object_size: 240KiB
  ratios: {insert: 1, get: 0, head: 1, list: 1, put: 2, swap: 1, upload: 0, delete: 0}
check:
  profile: none
  faults_until: 1s
  converge: 4s
  invariants: [OS1]
