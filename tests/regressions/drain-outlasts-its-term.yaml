name: drain-outlasts-its-term
question: Does the drain of a host end if the master of ECS is deposed and elected again meanwhile?
seed: 870007
duration: 26s
sample_every: 26s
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
  log: {nvram: false, snapshot_every: 16}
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
  services: {lease: 2500ms, renew_every: 200ms, session: 1200ms, startup_timeout: 3s, check_every: 500ms, settle: 1s}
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
- {kind: maintenance, role: ecs.host, start: 3s, stop: 12s, think: 2s, duration: 500ms}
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
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25}
  ties: true
  liveness:
    after: 12000000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2]
    elide: true
ecs:
  servers: 3
  first_leader: {rack: r2}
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
  migration:
    downtime: 20ms
    rounds: 5
    auto_converge: {}
  client: {deadline: 8s}
faults:
- kind: process-pause
  at: 156024us
  duration: 4164us
  target: {role: ecs.host, busy: true, mode: one}
- kind: process-pause
  at: 8809797us
  duration: 33278us
  target: {role: fuxi.tubo, machine: r2/m1}
- kind: process-pause
  at: 1863492us
  duration: 2553us
  target: {role: fuxi.tubo, machine: r1/m1}
- kind: network-delay
  at: 8954542us
  duration: 35486us
  delay: 15375us
  named: true
  target: {follower: ecs.master}
- kind: network-delay
  at: 3316629us
  duration: 14110us
  delay: 4904us
  named: true
  target: {machine: r1/m1}
- kind: network-reorder
  at: 7034461us
  duration: 78425us
  share: 0.037
  gap: 2696us
  target: {machine: r1/m1}
- kind: network-reorder
  at: 9133415us
  duration: 103855us
  share: 0.024
  gap: 2696us
  target: {machine: r2/m1}
- kind: network-corrupt
  at: 907764us
  duration: 8897us
  share: 0.084
  target: {machine: r2/m1}
- kind: network-swizzle
  at: 7297373us
  duration: 26964us
  target: {role: ecs.master, mode: all}
- kind: network-reset
  at: 6078502us
  target: {machine: r1/m1}
- kind: network-half-open
  at: 352435us
  target: {machine: r0/m1}
- kind: clock-drift
  at: 7996378us
  duration: 398225us
  ppm: 7597
  target: {leader: fuxi.master}
- kind: process-slow
  at: 5582772us
  duration: 165850us
  factor: 8.9
  target: {leader: fuxi.master}
- kind: process-restart-storm
  at: 332155us
  duration: 18082us
  interval: 37843us
  target: {leader: ecs.master}
- kind: random-delay
  at: 632128us
  duration: 8221379us
  point: timer
  share: 0.5
  up_to: 324us
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
- kind: network-partition
  at: 3s
  duration: 4500ms
  split: link
  among: ecs.master
  target: {role: ecs.host, busy: true}
- kind: network-partition
  at: 7500ms
  duration: 4500ms
  split: link
  among: ecs.master
  target: {role: ecs.host, busy: true}
- kind: process-kill
  target: {party: peer}
  when: {message: nuwa.Read, caller: ecs.master, nth: 3, delay: 1us}
  start: 0us
  until: 8061107us
  restart_after: 3938893us
- kind: machine-crash
  target: {party: peer}
  when: {message: ecs.DropFiles, caller: ecs.master, nth: 6, delay: 1us, every: 1, times: 2}
  start: 0us
  until: 10028060us
  duration: 1971940us
- kind: process-reply-loss
  target: {party: peer}
  when: {message: ecs.SwitchHost, caller: ecs.host, nth: 6, every: 1, times: 10}
  start: 0us
  until: 11998839us
  duration: 1161us
- kind: network-partition
  split: one
  direction: both
  target: {party: emitter}
  when: {fact: ecs.migrated, nth: 3, every: 2, times: 6}
  start: 0us
  until: 11279899us
  duration: 720101us
- kind: process-pause
  target: {party: peer}
  when: {message: paxos.HeartbeatSeen, caller: pangu.master, nth: 2}
  start: 0us
  until: 6816126us
  duration: 5183874us
- kind: process-kill
  at: 174506us
  restart_after: 144710us
  target: {follower: fuxi.master}
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: nuwa.Read, caller: fuxi.master, every: 2}
  start: 174506us
  until: 12000000us
  duration: 0us
