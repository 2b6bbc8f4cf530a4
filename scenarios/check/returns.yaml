# yaml-language-server: $schema=../feitian.schema.json
name: check-returns
question: Is a replica that missed a write while its server was down ever taken for a good one?
description: >-
  For `feitian check`: three masters and five chunk servers, clients that append all the time, so that any server that
  goes down misses a write, and delayed repair, so that a server that returns soon finds its chunks under-replicated.
seed: 1
duration: 12s
sample_every: 12s

cluster:
  racks: 5
  machines_per_rack: 1
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 4}

kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms}

pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 1500ms
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 300ms, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client:
    call_deadline: 300ms
    data_deadline: 500ms
    deadline: 5s
    avoid: 400ms
    backoff: 20ms
    backoff_max: 200ms

load:
  - {kind: append, name: log, record_size: 64KiB, clients: 4, think: 10ms, stop: 2500ms}
  - {kind: write, name: after, file_size: 64KiB, clients: 1, think: 300ms, start: 7500ms, stop: 8200ms}

check:
  seeds: 15
  profile: swarm
  faults_until: 2500ms
  converge: 5s
  budget: {servers_down: 1, disks_lost: 0, replicas: 3}
