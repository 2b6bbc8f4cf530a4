name: stop-overtakes-boot
question: Does an instance stay down whose stop reached its host before the command to boot it?
seed: 2
duration: 2362ms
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
- kind: ecs-instances
  name: instances
  program: history
  image: tiny
  flavours: {small: 3, large: 1}
  clients: 3
  lifetime: 6s
  stop: 17s
  per_host: 1
  changes: {reboot: 2, stop: 2, migrate: 4, snapshot: 1, resize: 1, disk: 3, copy_disk: 2, restore_disk: 2}
  overlap: 40%
  change_every: {kind: uniform, low: 100ms, high: 1s}
- {kind: invalid-requests, name: wrong, service: ecs, think: 300ms}
- kind: ecs-instances
  name: steady
  program: history
  image: tiny
  flavours: {small: 1}
  clients: 2
  lifetime: 1m
check:
  profile: none
  faults_until: 12s
  converge: 8s
  budget: {servers_down: 0, disks_lost: 1, replicas: 3}
  ties: false
  invariants: [EC3]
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
  client: {deadline: 8s, backoff: 125ms, jitter: proportional}
faults:
- kind: machine-crash
  at: 1252751us
  duration: 50734us
  target: {machine: r0/m1}
