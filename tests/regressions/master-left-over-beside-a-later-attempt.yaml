name: master-left-over-beside-a-later-attempt
question: Is the master of a service ended when a later attempt turns up that a FuxiMaster started while it was cut off?
seed: 36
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
    core: [r0/m1, r1/m0, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2]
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
- kind: machine-crash
  at: 15577423us
  duration: 30157us
  target: {machine: r0/m0}
- kind: machine-crash
  at: 16099204us
  duration: 2486us
  target: {machine: r1/m0}
- kind: disk-fsync-fail
  at: 8262469us
  target: {machine: r2/m1, mode: one}
- kind: disk-fsync-fail
  at: 9858504us
  target: {machine: r0/m0, mode: one}
- kind: network-partition
  at: 1863744us
  duration: 1701066us
  direction: both
  among: shennong.master
  split: one
  target: {role: shennong.master}
- {kind: network-partition, at: 5126976us, duration: 243790us, direction: in, split: majority}
- kind: network-partition
  at: 15756995us
  duration: 264345us
  direction: in
  among: ecs.master
  split: one
  target: {leader: ecs.master}
- kind: network-delay
  at: 14325831us
  duration: 23222us
  delay: 10us
  jitter: 3760us
  target: {machine: r2/m0}
- kind: network-delay
  at: 5778620us
  duration: 137531us
  delay: 10us
  jitter: 2288us
  target: {role: nuwa.server, mode: all}
- kind: network-duplicate
  at: 4555278us
  duration: 28004us
  share: 0.037
  after: 52059us
  target: {machine: r0/m0}
- kind: network-duplicate
  at: 11835130us
  duration: 53929us
  share: 0.452
  after: 3320us
  target: {machine: r0/m1}
- kind: network-duplicate
  at: 10650584us
  duration: 13242us
  share: 0.082
  after: 52059us
  target: {machine: r1/m0}
- kind: network-flap
  at: 9000000us
  period: 6234ms
  down: 0.8
  target: {machine: r1/m1}
- kind: network-partition
  at: 18000000us
  groups:
  - [r0/m0]
  direction: out
