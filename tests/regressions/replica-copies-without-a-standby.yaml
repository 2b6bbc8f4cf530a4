name: replica-copies-without-a-standby
question: Does RG4 accept a replica that cannot finish its copy while commits wait for the standby?
seed: 81
duration: 26001ms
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
ots: null
load:
- {kind: rds-bank, name: bank, database: bank, clients: 4, operations: 45, think: 270ms, read: 1, transfer: 3, read_replica: 1}
- {kind: maintenance, role: rds.agent, start: 5s, stop: 14s, think: 2s, duration: 1s}
check:
  profile: none
  faults_until: 16s
  converge: 10s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25}
  ties: true
  liveness:
    after: 16000000us
    core: [r0/m0, r0/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 360ms
  invariants: [RG4]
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
    replicas: 1
    dataset: {kind: bank}
    tables:
    - {name: notes, row: 2KiB}
    - {name: lists}
    - {name: items, row: 1200B}
    storage: {buffer: 1MiB, log: 64KiB, checkpoint_every: 2s, keep_redo: 2KiB}
    transactions: {lock_wait: 2s, idle: 1s}
    replication: {standby_timeout: 400ms, heartbeat: 150ms, session: 800ms, retry: 100ms}
    local_disk: true
    on_standby_timeout: wait
  client: {attempt_timeout: 1s, deadline: 8s}
faults:
- kind: machine-crash
  at: 16000000us
  target: {machine: r1/m1}
- kind: network-flap
  at: 8000000us
  period: 3087ms
  down: 0.8
  target: {machine: r1/m0}
sample_every: 26s
