name: deletion-not-yet-durable
question: Are replicas no orphans while the record that abandons their chunk is still being logged?
seed: 1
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
  workers: 3
  resources: {cpu: 1, memory: 1GiB}
  hot: {split_above: 8/s, move_above: 10/s, imbalance: 1.1, merge_below: 2/s}
  client: {deadline: 8s, catalogue: 8s, attempt_timeout: 40ms, backoff: 20ms}
  storage:
    memtable: 4kB
    block: 2kB
    file: 2kB
    cache: 4kB
    compaction: {kind: levelled, level0_files: 2, level1: 2kB, factor: 2}
load:
- kind: table-history
  name: rows
  clients: 4
  operations: 48
  bursts: {operations: 16, every: 5s}
  files: 6
  groups: 3
  think: 60ms
  start: 3s
  ratios: {get: 4, put: 1, update: 2, insert: 3, swap: 4, delete: 3, pair: 1, scan: 1, batch: 2, remove: 1, touch: 1, fetch: 1, sweep: 1, 
      duplicate_write: 1}
  read_back: 21s
- kind: table-history
  name: cold
  clients: 1
  operations: 16
  files: 16
  groups: 4
  think: 750ms
  start: 3s
  row_size: 200B
  ratios: {get: 1, put: 3, update: 1, insert: 1, swap: 0, delete: 2, pair: 1, scan: 1, touch: 1, sweep: 0.5}
  recreations: 3
  read_back: 21s
- {kind: invalid-requests, name: wrong, service: ots, start: 3s, think: 1s}
- {kind: table-history, name: after, clients: 1, operations: 6, files: 2, groups: 1, think: 50ms, start: 24500ms}
check:
  profile: none
  faults_until: 16s
  converge: 8s
  budget: {servers_down: 0, disks_lost: 1, replicas: 3}
  ties: true
  liveness:
    after: 16000000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1, clients/m2]
    elide: true
    margin: 360ms
faults:
- kind: random-delay
  at: 1787955us
  duration: 11153601us
  point: reply
  share: 0.02
  up_to: 54857us
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
- kind: machine-loss
  at: 12187517us
  target: {machine: r0/m1, mode: all}
  replace_after: 360421us
- kind: rpc-failure
  at: 3039418us
  duration: 9811189us
  message: pangu.CommitWrite
  effects: [refuse, interrupt]
  share: 1.0
  caller: fuxi.worker
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
- kind: rpc-failure
  at: 14867728us
  duration: 79480us
  message: pangu.PullChunk
  effects: [interrupt]
  share: 0.5
  caller: fuxi.worker
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
- kind: rpc-failure
  at: 9573244us
  duration: 5479458us
  message: pangu.PullChunk
  effects: [interrupt]
  share: 1.0
  caller: fuxi.worker
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
- kind: rpc-failure
  at: 7483432us
  duration: 6255096us
  message: pangu.SealLog
  effects: [interrupt]
  share: 1.0
  caller: fuxi.worker
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
- kind: rpc-failure
  at: 15267400us
  duration: 42843us
  message: pangu.DeleteFile
  effects: [stall]
  share: 1.0
  delay: 37913us
  caller: fuxi.worker
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
