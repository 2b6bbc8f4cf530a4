name: workers-that-a-deposed-master-gave-up
question: Are workers stopped that a new FuxiMaster finds on machines which its predecessor had declared lost?
seed: 5
duration: 31100ms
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
kuafu:
  keepalive: 500ms
  retransmit: 20ms
  retry: {attempts: 4, backoff: 200ms, backoff_multiplier: 2.0, backoff_max: 1s, jitter: full, retry_reserve: 10}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms, propose_cpu: 27us}
zhongkui: {servers: 1}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 1200ms
  scrub: {every: 3s}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  writer_lease: 400ms
  block_file: {slow_after: 150ms}
  log_file: {acknowledged_by: all, slow_after: 75ms}
fuxi:
  masters: 2
  session: 1500ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {start: 300ms, attempts: 30}
  tubo: {process_start: 200ms, allocation_timeout: 5s, launch_timeout: 500ms}
  services: {lease: 2500ms, renew_every: 400ms, session: 1200ms, startup_timeout: 3s, check_every: 320ms, settle: 1s}
  offer: 1760us
  schedule:
    groups: []
    fairness: fifo
    machine_choice: spread
    machine_wait: 100ms
    rack_wait: 0s
    preemption: latest
    preempts: true
    reclaims: true
    reclaim_every: 5s
    adjust_every: 1m
  jobs:
    snapshot_every: 5s
    attempts: 4
    decision_cost: 25us
    batch: 3s
    worker_idle: 0s
    stream_after: 0.05
    stream_timeout: 30s
    adopt_timeout: 10s
    backup: {enabled: true, finished: 0.9, factor: 2.0, check_every: 5s}
    blacklist: {task_after: 3, job_after: 1, max_share: 0.1, enabled: true}
    shuffle: {fetches: 5, attempts: 10, bundle_above: 20000, window: 1s, retry: 2s}
ots:
  workers: 2
  resources: {cpu: 1, memory: 1GiB}
  client: {deadline: 4s, attempt_timeout: 40ms, backoff: 20ms}
  storage: {memtable: 64kB, block: 64KiB, file: 64MiB, bloom_bits: 10, cache: 64MiB, compaction: tiered, merge_rate: 16Mbit/s, stall_files: 
      20, stall_memtables: 2, dedup_window: 2m}
load:
- {kind: rds-bank, name: bank, database: bank, clients: 4, operations: 70, think: 120ms, read: 1, transfer: 3}
- {kind: rds-bank, name: before, database: before, clients: 1, operations: 2, think: 50ms, read: 1, transfer: 0, start: 16s}
- {kind: rds-bank, name: later, database: later, clients: 1, operations: 2, think: 50ms, read: 1, transfer: 0, start: 19s}
- {kind: rds-rows, name: items, database: bank, table: items, clients: 2, operations: 30, think: 500ms}
- {kind: rds-rows, name: items-before, database: before, table: items, clients: 1, operations: 2, think: 50ms, read: 1, write: 0, start: 16s}
- {kind: rds-rows, name: items-later, database: later, table: items, clients: 1, operations: 2, think: 50ms, read: 1, write: 0, start: 19s}
check:
  profile: none
  faults_until: 16s
  converge: 15s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25}
  ties: true
  liveness:
    after: 16000000us
    core: [r0/m0, r0/m1, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 360ms
  invariants: [RG5]
  limits: {workers: 18}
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
  admission: {threads: 2, order: lifo, drop_expired: never}
rds:
  databases:
  - name: bank
    cores: 1
    memory: 64MiB
    disk: 1GiB
    dataset: {kind: bank}
    tables:
    - {name: items, row: 1200B}
    backup: {every: 2s, archive_every: 1s}
    storage: {buffer: 1MiB, log: 64KiB, checkpoint_every: 1s, keep_redo: 64KiB, group_commit: false}
    transactions: {lock_wait: 1s, idle: 1s, statement_cpu: 600us, commit_cpu: 380us}
    replication: {standby_timeout: 400ms, heartbeat: 200ms, session: 1500ms, retry: 200ms, apply_cpu: 2400us}
  - name: before
    cores: 1
    memory: 64MiB
    disk: 1GiB
    standby: false
    restore: {database: bank, at: 12s}
    replication: {session: 1500ms, retry: 50ms, apply_cpu: 892857ns}
    log_disk: true
    storage: {buffer: 32MiB, log: 100MiB, group_commit: true, checkpoint_every: 3500ms, keep_redo: 1700B}
    transactions: {lock_wait: 12500ms, idle: 10s, statement_cpu: 50us, commit_cpu: 170us}
  - name: later
    cores: 1
    memory: 64MiB
    disk: 1GiB
    standby: false
    restore: {database: bank, at: 19s}
    replication: {session: 1500ms, retry: 100ms, heartbeat: 500ms}
    storage: {buffer: 128MiB, log: 100MiB, group_commit: false, checkpoint_every: 5m, keep_redo: 11kB}
    transactions: {lock_wait: 25s, idle: 5s, statement_cpu: 50us, commit_cpu: 50us}
  client: {attempt_timeout: 1s, deadline: 8s, jitter: none}
faults:
- kind: network-partition
  at: 16000000us
  groups:
  - [r1/m0]
  direction: both
- kind: process-kill
  at: 3777363us
  target: {role: ecs.host, busy: true, mode: one}
  restart_after: 866025us
- kind: process-pause
  at: 5817154us
  target: {role: ecs.host, busy: true, mode: one}
  duration: 1000000us
- kind: machine-crash
  at: 8339340us
  target: {leader: rds.agent}
  duration: 3200000us
- kind: process-pause
  at: 12334129us
  target: {leader: rds.agent}
  duration: 2216971us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: rds.CopyPages, caller: ecs.host, nth: 1, every: 1, times: 16}
  start: 0us
  until: 15998839us
  duration: 1161us
- kind: process-pause
  target: {party: emitter}
  when: {message: rds.CopyPages, caller: ecs.host, nth: 1, delay: 1us, every: 1, times: 3}
  start: 0us
  until: 15172058us
  duration: 827942us
- kind: process-kill
  target: {party: emitter}
  when: {fact: rds.primary_stopped, nth: 1, delay: 7us}
  start: 0us
  until: 14988072us
  restart_after: 1011928us
- kind: process-pause
  target: {party: emitter}
  when: {fact: rds.primary_stopped, nth: 1, delay: 4us, every: 1, times: 3}
  start: 0us
  until: 15006494us
  duration: 993506us
- kind: process-pause
  target: {party: emitter}
  when: {fact: rds.primary_stopped, nth: 1, every: 1, times: 5}
  start: 139200us
  until: 15680764us
  duration: 319236us
- kind: process-kill
  target: {party: emitter}
  when: {fact: rds.restored, nth: 1, delay: 13177us}
  start: 0us
  until: 13421305us
  restart_after: 2578695us
- kind: network-partition
  split: one
  direction: both
  target: {leader: ecs.master}
  when: {fact: rds.primary_stopped, nth: 1, delay: 1us}
  start: 341400us
  until: 15293846us
  duration: 706154us
- kind: process-kill
  target: {party: emitter}
  when: {fact: rds.takeover_rejected, nth: 2, every: 1, times: 3}
  start: 0us
  until: 15058328us
  restart_after: 941672us
- kind: process-kill
  target: {party: emitter}
  when: {fact: ecs.instance_down, nth: 1, delay: 1us, every: 1, times: 4}
  start: 0us
  until: 15680000us
  restart_after: 320000us
- kind: machine-crash
  target: {party: emitter}
  when: {fact: rds.restored, nth: 1, delay: 180us, every: 1, times: 3}
  start: 0us
  until: 15184546us
  duration: 815454us
- kind: process-kill
  target: {leader: fuxi.master}
  when: {fact: rds.copied, nth: 1, delay: 113488us, every: 1, times: 3}
  start: 923703us
  until: 15082238us
  restart_after: 917762us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: rds.AppendRedo, caller: ecs.host, nth: 5, every: 13}
  start: 0us
  until: 16000000us
  duration: 0us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: rds.Execute, nth: 31, every: 68}
  start: 0us
  until: 16000000us
  duration: 0us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: rds.CopyPages, caller: ecs.host, nth: 1, every: 3}
  start: 0us
  until: 16000000us
  duration: 0us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: rds.RollBack, nth: 2, every: 2}
  start: 0us
  until: 16000000us
  duration: 0us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: rds.Follow, caller: ecs.host, nth: 3, every: 4}
  start: 0us
  until: 16000000us
  duration: 0us
- kind: process-pause
  target: {party: peer}
  when: {message: paxos.HeartbeatSeen, caller: pangu.master, nth: 4}
  start: 0us
  until: 14267950us
  duration: 1732050us
- kind: process-pause
  target: {party: emitter}
  when: {fact: nuwa.elected, nth: 2}
  start: 0us
  until: 14410390us
  duration: 1589610us
- kind: network-clog
  target: {party: peer}
  when: {message: paxos.HeartbeatSeen, caller: nuwa.server, nth: 2}
  start: 1428259us
  until: 14661124us
  duration: 1338876us
- kind: process-kill
  at: 540336us
  restart_after: 651596us
  target: {follower: fuxi.master}
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: nuwa.Read, caller: fuxi.master, every: 3}
  start: 540336us
  until: 16000000us
  duration: 0us
oss:
  servers: 2
  session: 1s
  shared_file: 400KiB
  small: 64KiB
  client: {deadline: 8s, backoff: 50ms}
sample_every: 26s
