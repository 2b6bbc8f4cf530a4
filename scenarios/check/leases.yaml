# yaml-language-server: $schema=../feitian.schema.json
extends: three.yaml
name: check-leases
question: Is a read under a lease ever older than a write that another leader has acknowledged?
description: >-
  For `feitian check`: three servers whose leases are long compared with a restart, and clients of which some only read, and
  so stay with a leader that cannot write any more. A server that restarts within a lease forgets which leader it granted it
  to; no new leader may be elected while the old one still serves reads.
duration: 6500ms
sample_every: 6500ms
nuwa:
  log: {heartbeat: 40ms, election_timeout: 300ms, election_spread: 20ms, lease: 300ms, retry: 40ms}
load:
  - kind: nuwa-history
    name: ops
    clients: 3
    operations: 50
    files: 1
    think: 15ms
    ratios: {put: 3, cas: 0, create: 1, delete: 0, linearizable_read: 1, get: 0, stat: 0, watch: 0, ephemeral: 0}
  - kind: nuwa-history
    name: readers
    clients: 3
    operations: 80
    files: 1
    think: 12ms
    ratios: {put: 0, cas: 0, create: 0, delete: 0, linearizable_read: 1, get: 0, stat: 0, watch: 0, ephemeral: 0}
  # These reads do not wait for each other, and their sessions stay connected during an election.
  - {kind: nuwa, name: stream, ratios: {linearizable_read: 1}, arrival: {kind: poisson, rate: 300/s}, sessions: 3, session: 6s, files: 1, stop: 2s}
  - {kind: nuwa-history, name: after, clients: 1, operations: 5, files: 1, think: 50ms, start: 5600ms, ratios: {put: 4, cas: 1, delete: 0.5, linearizable_read: 3, get: 1, stat: 0.5, ephemeral: 0.5, watch: 8, create: 4}}
check:
  seeds: 50
  profile: leader-conflicts
  faults_until: 1500ms
  converge: 4s
  load_probability: {stream: 0.3}
  knobs:
    nuwa.log.election_spread: [5ms, 40ms]
    # With slow syncs, reads arrive between an election and the first entry of the new leader.
    cluster.machine.disk:
      - ssd-1tb
      - {preset: hdd-2tb, write_bandwidth: 500MB/s, read_bandwidth: 500MB/s, seek: 1ms, sync_latency: 4ms, half_duplex: false}
