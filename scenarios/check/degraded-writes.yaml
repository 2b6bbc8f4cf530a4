# yaml-language-server: $schema=../feitian.schema.json
name: check-degraded-writes
question: Are writes and appends on two of three replicas safe, and are they completed when the third server is back?
description: >-
  For `feitian check`: three replicas on three chunk servers, so that every failure leaves writes without a third place.
seed: 1
duration: 17s
sample_every: 17s

cluster:
  racks: 3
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
  log: {nvram: true}
  masters: 3
  replicas: 3
  min_pieces: 2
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
  dataset: {bytes: 32MiB, file_size: 8MiB}

load:
  - {kind: write, name: files, file_size: 6MiB, clients: 2, think: 300ms, stop: 10500ms}
  - {kind: append, name: log, record_size: 256KiB, clients: 3, think: 150ms, stop: 10500ms}
  - {kind: append, name: short, record_size: 256KiB, clients: 1, think: 300ms, stop: 3s}
  - {kind: read, name: back, over: files, clients: 1, think: 300ms, stop: 10500ms}
  - {kind: read, name: tail, over: log, clients: 1, think: 500ms, stop: 10500ms}
  - {kind: file-history, name: tree, clients: 2, operations: 20, files: 3, think: 150ms}

check:
  seeds: 10
  profile: swarm
  faults_until: 4s
  converge: 6s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}

expected_warnings:
  # The check is about writes without a third place.
  - no spare failure domain
