name: restore-of-a-bank-without-load
question: Are reads of a restored bank accepted when its source has no load?
seed: 3
duration: 24s
sample_every: 12s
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
  application_master: {start: 300ms, attempts: 30}
  tubo: {process_start: 200ms, allocation_timeout: 5s, launch_timeout: 500ms}
  services: {lease: 2500ms, renew_every: 400ms, session: 1200ms, startup_timeout: 3s, check_every: 500ms, settle: 1s}
ots:
  workers: 2
  resources: {cpu: 1, memory: 1GiB}
  client: {deadline: 4s, attempt_timeout: 40ms, backoff: 20ms}
load:
- {kind: rds-bank, name: later, database: later, clients: 1, operations: 2, think: 50ms, read: 1, transfer: 0, start: 19s}
check:
  profile: none
  faults_until: 16s
  converge: 5s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25}
  ties: false
  invariants: [RD1]
ecs:
  servers: 3
  session: 800ms
  flavours:
    small: {cores: 1, memory: 64MiB}
    large: {cores: 2, memory: 128MiB}
    vast: {cores: 1, memory: 64GiB}
    whole: {cores: 64, memory: 64MiB}
  quota: {cores: 64}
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
rds:
  databases:
  - name: bank
    cores: 1
    memory: 64MiB
    disk: 1GiB
    dataset: {kind: bank}
    tables:
    - {name: items, row: 1200B}
    backup: {every: 4s, archive_every: 1s}
    storage: {buffer: 1MiB, log: 64KiB, checkpoint_every: 2s, keep_redo: 64KiB}
    transactions: {lock_wait: 2s, idle: 1s}
    replication: {standby_timeout: 800ms, heartbeat: 200ms, session: 1500ms, retry: 100ms}
  - name: before
    cores: 1
    memory: 64MiB
    disk: 1GiB
    standby: false
    restore: {database: bank, at: 12s}
    replication: {session: 1500ms, retry: 100ms}
  - name: later
    cores: 1
    memory: 64MiB
    disk: 1GiB
    standby: false
    restore: {database: bank, at: 19s}
    replication: {session: 1500ms, retry: 100ms}
  client: {attempt_timeout: 1s, deadline: 8s}
faults: []
oss:
  servers: 2
  session: 1s
  shared_file: 400KiB
  small: 64KiB
  client: {deadline: 8s, backoff: 50ms}
