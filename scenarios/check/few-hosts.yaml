# yaml-language-server: $schema=../feitian.schema.json
name: check-few-hosts
question: Do the pieces of a stripe keep the spread rule, and distinct disks, when they share machines that fail?
description: >-
  For `feitian check`: stripes of six or seven pieces on five chunk servers, at most two on each. Files are coded a moment
  after they are written, and the rebalancer moves pieces between servers and disks meanwhile.
seed: 1
duration: 19s
sample_every: 19s

cluster:
  racks: 5
  machines_per_rack: 1
  machine: {cores: 8, memory: 32GiB, disks: 3, disk: ssd-1tb, nic: 10Gbit/s}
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
  redundancy: rs-3-3
  spread: {machine: 2}
  drain: {retry_after: 300ms}
  rebalance: {kind: threshold, threshold: 0.000005, interval: 1s, disks: {threshold: 0.000005, interval: 1s}}
  coding: {delay: 100ms, rate: 100MB/s}
  chunk_size: 4MiB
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
  dataset: {bytes: 100MiB, file_size: 8MiB}

load:
  - {kind: write, name: files, file_size: 6MiB, clients: 2, think: 250ms, stop: 11s}
  - {kind: append, name: log, record_size: 256KiB, clients: 2, think: 120ms, stop: 11s}
  - {kind: read, name: reads, read_size: 1MiB, clients: 2, think: 150ms, stop: 11s}
  - {kind: read, name: back, over: files, clients: 1, think: 200ms, stop: 11s}
  - {kind: read, name: tail, over: log, clients: 1, think: 500ms, stop: 11s}
  - {kind: file-history, name: tree, clients: 3, operations: 25, files: 3, think: 150ms}

check:
  seeds: 10
  profile: swarm
  faults_until: 4s
  converge: 6s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
  knobs: {pangu.redundancy: [rs-3-3, lrc-4-2-1]}
