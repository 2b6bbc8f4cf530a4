name: instance-that-arrives-at-a-closed-host
question: Does an instance boot again that is moved to a host whose resources Fuxi has just taken back?
seed: 33
duration: 30s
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
ots: null
load:
- kind: ecs-instances
  name: instances
  program: history
  image: tiny
  flavours: {small: 3, large: 1}
  clients: 3
  lifetime: 6s
  stop: 20s
  per_host: 1
  changes: {reboot: 1, stop: 1, migrate: 4, snapshot: 1, resize: 1, disk: 3, copy_disk: 3}
  change_every: {kind: uniform, low: 100ms, high: 1s}
check:
  profile: none
  faults_until: 12s
  converge: 8s
  budget: {servers_down: 1, disks_lost: 0}
  ties: true
  liveness:
    after: 12000000us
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
faults:
- kind: process-crash-at
  at: 6885569us
  duration: 5113226us
  restart_after: 1205us
  point: after-sync
  machine: true
  count: 1
  target: {role: fuxi.worker, machine: r2/m1}
- kind: process-crash-at
  at: 10630091us
  duration: 1295739us
  restart_after: 74170us
  point: before-sync
  machine: true
  count: 3
  target: {role: fuxi.jobmaster, machine: r0/m0}
- kind: process-crash-at
  at: 1817388us
  duration: 10178140us
  restart_after: 4472us
  point: after-sync
  machine: false
  count: 2
  target: {leader: nuwa.server}
- kind: machine-slow
  at: 2185409us
  duration: 6029us
  factor: 3.9
  target: {machine: r2/m1}
- kind: machine-slow
  at: 9623997us
  duration: 255018us
  factor: 4.2
  target: {machine: r1/m1}
- kind: disk-slow
  at: 9701823us
  duration: 68765us
  factor: 11.0
  target: {machine: r0/m1, mode: one}
- kind: clock-strobe
  at: 9035500us
  duration: 316227us
  by: 4938us
  interval: 16688us
  target: {machine: r0/m0}
- kind: clock-step
  at: 6673333us
  by: 3831573us
  direction: backwards
  target: {machine: clients/m0}
- kind: clock-freeze
  at: 3186116us
  duration: 316227us
  which: wall
  then: jumps
  target: {leader: fuxi.master}
- kind: operator-rolling-restart
  at: 10466527us
  duration: 711412us
  down: 38998us
  pause: 204371us
  pause_after: 1
  pause_for: 50000us
  rollback: false
  target: {role: pangu.chunkserver, mode: all}
- kind: operator-rolling-restart
  at: 7073258us
  duration: 1019462us
  down: 38998us
  pause: 158228us
  target: {role: fuxi.master, mode: all}
- kind: network-flap
  at: 6000000us
  period: 3032ms
  down: 0.8
  target: {machine: r1/m1}
- kind: network-flap
  at: 6000000us
  period: 2910ms
  down: 0.8
  target: {machine: r0/m0}
