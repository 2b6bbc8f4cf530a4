name: leaving-that-only-the-record-knows
question: Does an instance count as leaving whose control server died while it wrote that down?
seed: 156
duration: 40s
sample_every: 30s
cluster:
  racks: 4
  machines_per_rack: 2
  machine:
    cores: 8
    memory: 32GiB
    disks: 1
    disk: {write_bandwidth: 500MB/s, read_bandwidth: 500MB/s, seek: 1ms, sync_latency: 10ms, half_duplex: false}
    nic: 10Gbit/s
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
  writer_lease: 400ms
  block_file: {slow_after: 150ms}
fuxi:
  masters: 2
  session: 1500ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {start: 300ms}
  tubo: {process_start: 200ms, allocation_timeout: 5s}
  services:
    lease: 2500ms
    renew_every: 400ms
    session: 1200ms
    startup_timeout: 3s
    check_every: 500ms
    settle: 1s
ots:
  workers: 2
  client: {deadline: 6s, catalogue: 8s, attempt_timeout: 40ms, backoff: 20ms}
load:
- kind: web
  name: users
  application: app
  start: 5s
  stop: 20s
  arrival: {kind: poisson, rate: 5/s}
  visit: 3
  think: 100ms
  timeout: 8s
  processes: 2
- {kind: rds-bank, name: bank, database: bank, clients: 2, operations: 25, think: 200ms, read: 1, transfer: 3}
- kind: table-history
  name: rows
  clients: 2
  operations: 25
  files: 3
  groups: 2
  think: 200ms
  start: 3s
  ratios: {insert: 1, pair: 1, scan: 1, get: 3, put: 1, swap: 2, delete: 1}
- kind: object-history
  name: objects
  clients: 1
  operations: 15
  files: 2
  think: 300ms
  start: 4s
  ratios: {insert: 1, upload: 1, list: 1, get: 3, put: 2, delete: 1}
- kind: odps-queries
  name: queries
  clients: 2
  start: 2s
  stop: 18s
  think: 500ms
  order: random
  queries: {join: 'SELECT c.region, count(*) AS sales FROM sales s JOIN shops c ON s.shop = c.shop GROUP BY c.region ORDER BY c.region', 
      items: 'SELECT item, sum(quantity) AS items FROM sales GROUP BY item'}
- {kind: nuwa-history, name: files, clients: 2, operations: 20, files: 2, think: 400ms}
check:
  profile: none
  faults_until: 18s
  converge: 14s
  budget: {servers_down: 1, disks_lost: 0}
  ties: true
  liveness:
    after: 18000000us
    core: [r0/m0, r1/m0, r1/m1, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2]
ecs:
  servers: 3
  session: 800ms
  flavours:
    small: {cores: 1, memory: 64MiB}
    large: {cores: 2, memory: 128MiB}
  images:
    tiny: {size: 256KiB, boot_read: 128KiB, boot_cpu: 50ms}
  system_disk: 1GiB
  hosts:
    resources: {cpu: 3, memory: 512MiB}
    heartbeat: 300ms
    lease: 1800ms
    timeout: 2700ms
  migration: {downtime: 20ms, rounds: 5}
  client: {deadline: 8s}
ace:
  servers: 3
  routers: 3
  session: 800ms
  report: 500ms
  applications:
  - name: app
    flavour: small
    threads: 4
    instances: 2
    pages:
      read:
        steps:
        - {kind: get-object, bucket: pictures, objects: 5}
        - {kind: compute, time: 10ms}
    versions:
    - {version: '1.0', start: 100ms}
    - {version: '1.1', start: 100ms}
    releases:
    - {at: 12s, version: '1.1'}
    rollout: {soak: 300ms, drain: 600ms, healthy_within: 5s}
    routing:
      attempt_timeout: 2s
      queue_timeout: 2s
      reload: 200ms
      attempts: 3
      health: {every: 300ms, timeout: 200ms, fall: 2}
oss:
  servers: 2
  session: 1s
  shared_file: 400KiB
  small: 64KiB
  client: {deadline: 8s, backoff: 50ms}
rds:
  databases:
  - name: bank
    cores: 1
    memory: 64MiB
    disk: 1GiB
    dataset: {kind: bank}
    storage: {buffer: 1MiB, log: 64KiB, checkpoint_every: 2s, keep_redo: 16KiB}
    transactions: {lock_wait: 2s, idle: 1s}
    replication: {standby_timeout: 800ms, heartbeat: 200ms, session: 1500ms, retry: 100ms}
  client: {attempt_timeout: 1s, deadline: 8s}
odps:
  session: 800ms
  split: 12kB
  exchange_split: 60B
  compile: 5ms
  client: {request_deadline: 15s}
  costs: {start: 100ms}
  worker: {cpu: 0.5, memory: 512MiB}
  projects:
    default: {queries: 2}
  tables:
  - {name: sales, file: ../../scenarios/services/sales.csv}
  - {name: shops, file: ../../scenarios/services/shops.csv}
shennong:
  session: 1200ms
  inspect: 1s
  period: 1s
  rules:
  - name: machine-silent
    kind: absence
    metric: machine.cpu_busy_ratio
    above: 2500ms
    detects: [machine-crash]
faults:
- kind: process-kill
  at: 912220us
  restart_after: 360421us
  target: {role: pangu.master, machine: r0/m0}
- kind: process-kill
  at: 12825702us
  restart_after: 42451us
  target: {role: ace.control, machine: r1/m0}
- kind: machine-crash
  at: 9796604us
  duration: 72463us
  target: {machine: r0/m0}
- kind: machine-crash
  at: 15588725us
  duration: 360421us
  target: {machine: r2/m0}
- kind: machine-crash
  at: 1412172us
  duration: 50734us
  target: {machine: r3/m1}
- kind: machine-crash
  at: 13675991us
  duration: 615235us
  target: {machine: r3/m1}
- kind: process-pause
  at: 4458123us
  duration: 332785us
  target: {leader: fuxi.master}
- kind: process-pause
  at: 7055337us
  duration: 47063us
  target: {role: ecs.master, machine: r0/m1}
- kind: process-pause
  at: 11654780us
  duration: 76745us
  target: {role: fuxi.jobmaster, machine: r3/m0}
- kind: process-pause
  at: 12231551us
  duration: 86724us
  target: {role: nuwa.server, machine: r1/m1}
- kind: process-crash-at
  at: 5608670us
  duration: 12283471us
  restart_after: 107859us
  point: after-sync
  machine: true
  count: 4
  target: {role: ecs.master, machine: r2/m1}
- kind: process-crash-at
  at: 6064741us
  duration: 11933805us
  restart_after: 1454us
  point: before-sync
  machine: false
  count: 3
  target: {role: fuxi.worker, machine: r0/m0}
- kind: process-crash-at
  at: 8516197us
  duration: 9441509us
  restart_after: 42294us
  point: after-sync
  machine: true
  count: 3
  target: {role: fuxi.jobmaster, machine: r1/m0}
- kind: process-crash-at
  at: 1359945us
  duration: 16638601us
  restart_after: 1454us
  point: after-sync
  machine: false
  count: 3
  target: {role: fuxi.jobmaster, machine: r1/m1}
- kind: process-crash-at
  at: 9081277us
  duration: 8904970us
  restart_after: 13753us
  point: after-sync
  machine: false
  count: 3
  target: {role: fuxi.worker, machine: r0/m0}
- kind: process-crash-at
  at: 12236817us
  duration: 5606332us
  restart_after: 156851us
  point: after-sync
  machine: true
  count: 2
  target: {role: fuxi.tubo, machine: r2/m1}
- kind: process-crash-at
  at: 14264559us
  duration: 3734441us
  restart_after: 1000us
  point: before-sync
  machine: true
  count: 2
  target: {role: ecs.master, machine: r0/m1}
- kind: process-crash-at
  at: 14920264us
  duration: 3078736us
  restart_after: 1000us
  point: after-sync
  machine: true
  count: 1
  target: {role: shennong.master, machine: r0/m1}
- kind: disk-torn
  at: 16080801us
  duration: 175365us
  target: {machine: r2/m1, mode: one}
- kind: disk-torn
  at: 6193363us
  duration: 1658500us
  target: {machine: r1/m0, mode: one}
- kind: disk-torn
  at: 5651821us
  duration: 1510283us
  target: {machine: r2/m1, mode: one}
- kind: network-flap
  at: 9000000us
  period: 5060ms
  down: 0.8
  target: {machine: r2/m0}
- kind: machine-crash
  at: 18000000us
  target: {machine: r0/m1}
