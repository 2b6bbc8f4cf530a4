name: services-set-up-without-the-first-server
question: Does ECS get its hosts and images if the first server is lost for good at the start?
seed: 1
duration: 11s
sample_every: 11s
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}
kuafu: {keepalive: 400ms, retransmit: 30ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms}
pangu:
  log: {nvram: false}
  repair: {dispatch_cost: 1.9s}
  masters: 3
  lease: 500ms
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
fuxi:
  masters: 3
  session: 1500ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {start: 300ms, attempts: 30}
  tubo: {process_start: 200ms, allocation_timeout: 5s, launch_timeout: 500ms}
  services: {lease: 2500ms, renew_every: 400ms, session: 1200ms, startup_timeout: 3s, check_every: 500ms, settle: 1s}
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
    storage: {buffer: 1MiB, log: 64KiB, checkpoint_every: 2s, keep_redo: 16KiB}
    replication: {standby_timeout: 800ms, heartbeat: 200ms, session: 1500ms, retry: 100ms}
check:
  profile: none
  faults_until: 3s
  converge: 7s
  invariants: [RG2]
  liveness:
    after: 3s
    core: [r1/m0, r2/m0, r3/m0, r4/m0, clients/m0]
faults:
- kind: machine-crash
  at: 1ms
  target: {machine: r0/m0}
