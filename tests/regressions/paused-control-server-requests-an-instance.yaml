# A paused control server acted on the answer to a write, long after its successor had taken over.
name: check-pages-ac4-seed-22
question: 'Does AC4 hold: an application stays within its instance limit, and instance names are unique?'
seed: 27
duration: 3913ms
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
- kind: web
  name: users
  application: app
  start: 3s
  stop: 18s
  arrival: {kind: poisson, rate: 20/s}
  visit: 3
  think: 100ms
  timeout: 4s
  processes: 3
check:
  profile: none
  faults_until: 16s
  converge: 8s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25}
  ties: false
  invariants: [AC4]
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
ace:
  servers: 3
  routers: 3
  session: 800ms
  report: 500ms
  applications:
  - name: app
    flavour: small
    threads: 4
    pages:
      read:
        steps:
        - kind: compute
          time: {kind: exponential, mean: 15ms}
      buy:
        steps:
        - kind: compute
          time: {kind: exponential, mean: 30ms}
        side_effects: true
    scale: {min: 2, max: 4, cpu: 15%, cool_down_out: 1s, cool_down_in: 2s, metric_window: 0s}
    versions:
    - {version: '1.0', start: 100ms}
    - {version: '1.1', start: 300ms, slowdown: 1.5}
    releases:
    - {at: 8s, version: '1.1'}
    - {at: 13s, version: '1.0'}
    - {at: 25500ms, version: '1.1'}
    rollout: {soak: 300ms, drain: 250ms, healthy_within: 5s}
    routing:
      attempt_timeout: 600ms
      queue_timeout: 2s
      reload: 300ms
      attempts: 5
      health: {every: 300ms, timeout: 200ms, fall: 2}
  - name: broken
    flavour: small
    instances: 1
    pages:
      read:
        steps:
        - {kind: compute, time: 1ms}
    versions:
    - {version: '1.0', start: 100ms, errors: 100%}
    - {version: '1.1', start: 100ms}
    routing:
      attempt_timeout: 600ms
      queue_timeout: 1s
      reload: 300ms
      health: {every: 1s, timeout: 200ms, fall: 2}
  - name: doomed
    flavour: small
    instances: 1
    pages:
      read:
        steps:
        - {kind: compute, time: 1ms}
    versions:
    - {version: '1.0', start: 100ms}
    - {version: '1.1', start: 100ms, healthy: false}
    releases:
    - {at: 6s, version: '1.1'}
    - {at: 12s, version: '1.1'}
    rollout: {soak: 300ms, drain: 250ms, healthy_within: 4s}
    routing:
      reload: 1s
      health: {every: 1s, timeout: 200ms, fall: 2}
faults:
- kind: process-pause
  target: {party: peer}
  when: {reply: nuwa.Read, caller: ace.control, nth: 3}
  start: 0us
  until: 13871759us
  duration: 2128241us
