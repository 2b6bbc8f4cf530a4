# A late report of a stale replica made the master drop the new copy on that server, whose confirmation was lost.
name: check-pangu-pg10-seed-3020
question: 'Does PG10 hold: a good replica is dropped only where enough good ones are left, as far as the master can know?'
seed: 3020
duration: 3524ms
cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 1s}
  clients: {machines: 6}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 1200ms
  request_deadline: 300ms
  retry: 30ms
  backoff_max: 200ms
  log: {heartbeat: 60ms, election_timeout: 150ms, election_spread: 80ms, lease: 150ms}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 4MiB
  lease: 800ms
  writer_lease: 400ms
  block_file: {slow_after: 150ms}
  log_file: {slow_after: 60ms}
  hot: {copies: 2, above: 3, window: 500ms, idle: 700ms}
  report_every: 510ms
  scrub: {every: 2s}
  election: {session: 1200ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 1200ms, scan: 100ms}
  repair: {delay: 20ms, retry_after: 75ms, dispatch_cost: 1ms}
  client: {call_deadline: 400ms, data_deadline: 800ms, deadline: 8s, avoid: 500ms, backoff: 20ms, backoff_max: 300ms}
  dataset: {bytes: 64MiB, file_size: 8MiB}
load:
- {kind: write, name: files, file_size: 6MiB, clients: 1, think: 400ms, stop: 10500ms}
- {kind: read, name: back, over: files, read_size: 3MiB, clients: 1, think: 300ms, stop: 10500ms}
- kind: file-history
  name: tree
  clients: 3
  operations: 25
  files: 3
  directories: 2
  think: 150ms
  ratios: {create: 2, write: 4, rename: 2, delete: 3, snapshot: 2, truncate: 2, size: 1, read: 2, list: 2, exists: 1, make_directory: 1, 
      remove_directory: 1}
- {kind: block-history, name: volumes, clients: 2, files: 1, max_opens: 40, outstanding: 2, think: 30ms, abandon_probability: 40%, 
    abandon_duration: 600ms, stop: 5s}
check:
  profile: none
  faults_until: 4s
  converge: 6s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25, replicas: 3}
  ties: true
  invariants: [PG10]
faults:
- kind: network-partition
  at: 2836934us
  target: {role: pangu.chunkserver, machine: r2/m0}
  duration: 616924us
  split: one
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: pangu.ReopenChunk, nth: 1, every: 1, times: 2}
  start: 0us
  until: 4000000us
  duration: 0us
- kind: machine-crash
  target: {party: emitter}
  when: {fact: pangu.at_risk, nth: 1, delay: 1us, every: 1, times: 2}
  start: 0us
  until: 3733316us
  duration: 266684us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: pangu.CloneChunk, caller: pangu.master, nth: 3, every: 3}
  start: 0us
  until: 4000000us
  duration: 0us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: pangu.CompareBlocks, nth: 1, every: 3}
  start: 0us
  until: 4000000us
  duration: 0us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: pangu.CreateBlocks, nth: 2, every: 4}
  start: 0us
  until: 4000000us
  duration: 0us
sample_every: 3524ms
