name: replica-copies-an-uncommitted-record
question: Does a read replica that copies pages show only transactions that have committed?
seed: 900003
duration: 17000ms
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
kuafu: {keepalive: 500ms, retransmit: 20ms, cpu_per_message: 40us}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms, window: 2}
zhongkui: {servers: 1}
pangu:
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 250ms
  report_every: 1500ms
  scrub: {every: 3s}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s, source: same-rack}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  writer_lease: 400ms
  block_file: {slow_after: 150ms}
  log: {nvram: false, heartbeat: 30ms, election_timeout: 120ms, election_spread: 60ms, self_elect: false, lease: 120ms, clock_error: 5ms, retry: 300ms, 
      batch_commands: 256, batch_bytes: 1MiB, window: 4, announce_after: 1s, catch_up_bytes: 4MiB, snapshot_every: 16, elide: true, 
      propose_cpu: 10us, send_cpu: 1us, accept_cpu: 120us, replay_cpu: 10us}
fuxi:
  masters: 2
  session: 1500ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  heartbeat: {every: 150ms, timeout: 900ms, scan: 150ms}
  application_master: {start: 300ms, attempts: 30}
  tubo: {process_start: 200ms, allocation_timeout: 5s, launch_timeout: 250ms}
  services: {lease: 2500ms, renew_every: 400ms, session: 1200ms, startup_timeout: 3s, check_every: 500ms, settle: 1s}
  spread: {peers: true, piece: 16MiB, parallel_downloads: 2, downloads: 2, uploads: 2, seeds: 3, tracker_ttl: 10m}
  schedule:
    groups: []
    fairness: fifo
    machine_choice: spread
    machine_wait: 0s
    rack_wait: 100ms
    preemption: latest
    preempts: true
    reclaims: true
    reclaim_every: 5s
    adjust_every: 1m
ots: null
load:
- {kind: rds-bank, name: bank, database: bank, clients: 4, operations: 60, think: 200ms, read: 1, transfer: 3, read_replica: 1}
- {kind: invalid-requests, name: wrong, service: rds, start: 8s, requests: 6, think: 1500ms}
- {kind: maintenance, role: rds.agent, start: 5s, stop: 14s, think: 2s, duration: 1s}
- {kind: rds-bank, name: after, database: bank, clients: 1, operations: 6, think: 50ms, start: 26s}
- {kind: rds-append, name: lists, database: bank, table: lists, clients: 3, operations: 30, think: 300ms}
check:
  profile: none
  faults_until: 16s
  converge: 10s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25}
  ties: true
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
    replicas: 1
    dataset: {kind: bank}
    tables:
    - {name: notes, row: 2KiB}
    - {name: lists}
    storage: {buffer: 1MiB, log: 64KiB, checkpoint_every: 2s, keep_redo: 190kB}
    transactions: {lock_wait: 2s, idle: 1s, commit_cpu: 280us}
    replication: {standby_timeout: 400ms, heartbeat: 75ms, session: 800ms, retry: 50ms, apply_cpu: 3100us}
    log_disk: true
    admission: {order: adaptive-lifo, lifo_after: 5ms}
  client: {attempt_timeout: 1s, deadline: 8s, backoff_max: 500ms, jitter: none}
faults:
- kind: network-delay
  at: 11352355us
  duration: 1658500us
  delay: 10us
  delay_jitter: 23240us
  target: {role: ecs.master, mode: all}
- kind: network-delay
  at: 7631342us
  duration: 861222us
  delay: 10us
  delay_jitter: 3186us
  target: {role: ecs.master, mode: all}
  share: 0.106
- kind: operator-rolling-restart
  at: 12931204us
  duration: 1177256us
  down: 231298us
  pause: 263969us
  target: {role: fuxi.master, mode: all}
- kind: disk-bitrot
  at: 8542274us
  target: {machine: r1/m0, mode: one}
- kind: rack-power-loss
  at: 2912088us
  duration: 42451us
  target: {rack: r0}
- kind: rack-power-loss
  at: 11556629us
  duration: 5975us
  target: {rack: r1}
- kind: rack-power-loss
  at: 5218091us
  duration: 147829us
  target: {rack: r2}
- kind: process-kill
  at: 42544us
  restart_after: 11542012us
  target: {role: pangu.chunkserver, machine: r0/m1}
- kind: random-delay
  at: 80013us
  duration: 8273369us
  point: reply
  share: 0.5
  up_to: 4012us
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
- kind: random-delay
  at: 1861218us
  duration: 9668127us
  point: timer
  share: 0.1
  up_to: 22185us
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
- kind: network-delay
  at: 4s
  duration: 800ms
  delay: 60ms
  target: {leader: rds.agent}
- kind: machine-crash
  at: 4800ms
  duration: 300ms
  target: {leader: rds.agent}
- kind: network-partition
  at: 16000000us
  groups:
  - [r0/m0]
  direction: out
- kind: network-partition
  at: 16000000us
  groups:
  - [r0/m1]
  direction: in
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: rds.GetCommitStatus, nth: 2}
  start: 0us
  until: 15997151us
  duration: 2849us
- kind: process-kill
  target: {party: peer}
  when: {message: rds.StopMembers, nth: 1, delay: 53665us, every: 1, times: 5}
  start: 2454910us
  until: 15987278us
  restart_after: 12722us
- kind: process-kill
  target: {party: peer}
  when: {message: rds.Follow, nth: 3, every: 1, times: 4}
  start: 9574969us
  until: 14624114us
  restart_after: 1375886us
- kind: machine-crash
  target: {party: emitter}
  when: {fact: rds.standby_joined, nth: 2, delay: 2156us, every: 1, times: 3}
  start: 727310us
  until: 14028338us
  duration: 1971662us
- kind: network-partition
  split: one
  direction: out
  target: {party: peer}
  when: {message: rds.RollBack, nth: 6, delay: 44502us}
  start: 3317326us
  until: 13370747us
  duration: 2629253us
- kind: network-partition
  split: one
  direction: both
  target: {leader: pangu.master}
  when: {fact: rds.takeover_rejected, nth: 1, delay: 5us}
  start: 0us
  until: 14968231us
  duration: 1031769us
- kind: process-kill
  target: {party: emitter}
  when: {fact: rds.primary_located, nth: 3}
  start: 0us
  until: 13174584us
  restart_after: 2825416us
sample_every: 17s
