name: restore-into-a-gap-of-the-archive
question: Is a restore refused whose instant lies in a gap of the archive?
seed: 22
duration: 60s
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
  tubo: {process_start: 200ms, allocation_timeout: 5s, launch_timeout: 500ms}
  services:
    lease: 2500ms
    renew_every: 400ms
    session: 1200ms
    startup_timeout: 3s
    check_every: 500ms
    settle: 1s
ots:
  workers: 2
  resources: {cpu: 1, memory: 1GiB}
  client: {deadline: 4s, attempt_timeout: 40ms, backoff: 20ms}
load:
- {kind: rds-bank, name: bank, database: bank, clients: 4, operations: 100, think: 60ms, read: 1, transfer: 3}
- {kind: rds-bank, name: before, database: before, clients: 1, operations: 5, think: 50ms, read: 1, transfer: 0}
check:
  profile: none
  faults_until: 16s
  converge: 15s
  budget: {servers_down: 1, disks_lost: 0}
  ties: true
  liveness:
    after: 16000000us
    core: [r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2]
    elide: false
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
    backup: {every: 4s, archive_every: 1s}
    storage: {buffer: 1MiB, log: 64KiB, checkpoint_every: 2s, keep_redo: 16KiB}
    transactions: {lock_wait: 2s, idle: 1s}
    replication: {standby_timeout: 800ms, heartbeat: 200ms, session: 1500ms, retry: 100ms}
  - name: before
    cores: 1
    memory: 64MiB
    disk: 1GiB
    standby: false
    restore: {database: bank, at: 12s}
    replication: {session: 1500ms, retry: 100ms}
  client: {attempt_timeout: 1s, deadline: 8s}
oss:
  servers: 2
  session: 1s
  shared_file: 400KiB
  small: 64KiB
  client: {deadline: 8s, backoff: 50ms}
faults:
- kind: disk-slow
  at: 2158332us
  duration: 7271us
  factor: 16.8
  target: {machine: r1/m0, mode: one}
- kind: disk-slow
  at: 8457010us
  duration: 57023us
  factor: 39.2
  target: {machine: r2/m0, mode: one}
- kind: disk-io-error
  at: 1986147us
  duration: 77996us
  share: 0.027
  target: {machine: r2/m1, mode: one}
- kind: disk-io-error
  at: 10896456us
  duration: 177379us
  share: 0.09
  target: {machine: r1/m0, mode: one}
- kind: disk-io-error
  at: 8560993us
  duration: 102569us
  share: 0.027
  target: {machine: r1/m0, mode: one}
- kind: network-partition
  at: 14333744us
  duration: 1666256us
  direction: both
  among: nuwa.server
  split: majority
  target: {role: nuwa.server}
- kind: network-corrupt
  at: 9124205us
  duration: 158348us
  share: 0.023
  target: {machine: r1/m0}
- kind: network-corrupt
  at: 1846140us
  duration: 1588185us
  share: 0.01
  target: {role: fuxi.master, mode: all}
- kind: network-corrupt
  at: 13580304us
  duration: 251114us
  share: 0.061
  target: {machine: r1/m1}
- kind: network-swizzle
  at: 7274878us
  duration: 87682us
  target: {role: pangu.master, mode: all}
- kind: network-swizzle
  at: 1251770us
  duration: 357084us
  target: {role: pangu.master, mode: all}
- kind: network-clog
  at: 5217998us
  duration: 35591us
  target: {machine: r1/m0}
- {kind: cluster-brownout, at: 1193240us, duration: 130139us, factor: 7.5, power_loss_probability: 0.0}
- kind: disk-full
  at: 13989336us
  duration: 1415262us
  free: 64KiB
  target: {machine: r0/m1, mode: one}
- kind: link-loss
  at: 14078818us
  duration: 371679us
  target: {machine: r2/m0}
- kind: process-kill
  at: 14097401us
  restart_after: 92919us
  target:
    role: fuxi.jobmaster
    machine: [r2/m0]
    mode: percent
    value: 50
- kind: link-loss
  at: 10671834us
  duration: 495402us
  target: {machine: r2/m0}
- kind: process-kill
  at: 10696604us
  restart_after: 123850us
  target:
    role: fuxi.jobmaster
    machine: [r2/m0]
    mode: percent
    value: 50
- kind: link-loss
  at: 549475us
  duration: 581146us
  target: {machine: r3/m0}
- kind: process-kill
  at: 578532us
  restart_after: 145286us
  target:
    role: fuxi.jobmaster
    machine: [r3/m0]
    mode: percent
    value: 50
- kind: network-flap
  at: 8000000us
  period: 5082ms
  down: 0.8
  target: {machine: r0/m0}
- kind: network-flap
  at: 8000000us
  period: 4085ms
  down: 0.8
  target: {machine: r0/m1}
