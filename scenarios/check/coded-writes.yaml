# yaml-language-server: $schema=../feitian.schema.json
name: check-coded-writes
question: Are files that clients code as they write them complete and correct, while clients, masters, servers and disks fail?
description: >-
  For `feitian check`: seven chunk servers, and stripes of six or seven pieces. Each seed draws the code, whether pieces may
  share a machine, and whether a write may leave a piece out. Some files have fewer bytes than a stripe has data pieces.
  Most requests meet the faults of the first four seconds; a few follow while the cell heals, and after that.
seed: 1
duration: 17s
sample_every: 17s

cluster:
  racks: 7
  machines_per_rack: 1
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 1s}
  clients: {machines: 4}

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
  redundancy: rs-3-3
  coding: {on_write: true, delay: 100ms}
  min_pieces: 6
  spread: {machine: 1}
  drain: {retry_after: 300ms}
  chunk_size: 2MiB
  lease: 800ms
  report_every: 2s
  scrub: {every: 2s}
  election: {session: 1200ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 1200ms, scan: 100ms}
  repair: {rate: 400MB/s, delay: 0s, retry_after: 300ms, dispatch_cost: 1ms}
  client:
    call_deadline: 400ms
    data_deadline: 800ms
    deadline: 8s
    avoid: 500ms
    backoff: 20ms
    backoff_max: 300ms
  dataset: {bytes: 10MiB, file_size: 5MiB}

load:
  - {kind: write, name: files, file_size: 7MiB, clients: 1, think: 900ms, stop: 4s}
  - {kind: write, name: tiny, file_size: 2B, clients: 1, think: 400ms, stop: 4s}
  - {kind: append, name: log, record_size: 256KiB, clients: 1, think: 150ms, stop: 4s}
  - {kind: read, name: reads, read_size: 3MiB, clients: 1, think: 1s, stop: 4s}
  - {kind: read, name: back, over: files, clients: 1, think: 1s, stop: 4s}
  - {kind: read, name: bits, over: tiny, clients: 1, think: 1s, stop: 4s}
  - kind: mix
    name: changes
    clients: 1
    think: 400ms
    stop: 4s
    over: own
    record_size: 256KiB
    file_size: 1MiB
    ratios: {append: 2, read: 3, write: 3, snapshot: 1, truncate: 1, rename: 1, delete: 2}
  - {kind: file-history, name: tree, clients: 2, operations: 6, files: 3, think: 500ms}
  - {kind: write, name: healing, file_size: 1MiB, clients: 1, think: 2500ms, start: 5s, limit: 3}
  - {kind: read, name: after, over: files, clients: 1, start: 10s, limit: 2}

check:
  seeds: 10
  profile: swarm
  faults_until: 4s
  converge: 6s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25, replicas: 3}
  load_probability: {changes: 0.5, tree: 0.5, log: 0.5}
  knobs:
    pangu.redundancy: [rs-3-3, rs-4-3, rs-4-3]
    pangu.min_pieces: [5, 6]
    pangu.spread.machine: [1, 1, 2]
