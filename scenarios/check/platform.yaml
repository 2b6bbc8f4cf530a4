# yaml-language-server: $schema=../feitian.schema.json
name: check-platform
question: Does the whole platform keep its guarantees under random faults and attacks?
description: >-
  For `feitian check`, whose default it is: five servers of Nuwa, three masters and twelve chunk servers of Pangu, the
  authority, ten clients that keep histories, hold locks, call services, write and read files, and two attackers on
  compromised machines; one simulated minute, with faults in the first half.
seed: 1
duration: 60s
sample_every: 60s

cluster:
  racks: 4
  machines_per_rack: 4
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 1s}
  clients: {machines: 10}

kuafu: {keepalive: 500ms, retransmit: 20ms}
zhongkui: {skew: 100ms}
nuwa:
  servers: 5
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
  report_every: 2s
  scrub: {every: 3s}
  election: {session: 1200ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 1200ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 300ms, dispatch_cost: 1ms}
  client:
    call_deadline: 400ms
    data_deadline: 800ms
    deadline: 8s
    avoid: 500ms
    backoff: 20ms
    backoff_max: 300ms
  dataset: {bytes: 128MiB, file_size: 8MiB}

load:
  - {kind: nuwa-history, name: ops, clients: 4, operations: 50, files: 3, think: 800ms}
  - {kind: lock, name: locks, clients: 2, locks: 1, hold: 500ms, think: 1s, touch_every: 250ms, session: 1s, stop: 40s}
  - {kind: write, name: files, file_size: 6MiB, clients: 1, think: 2s, stop: 45s}
  - {kind: append, name: log, record_size: 256KiB, clients: 1, think: 800ms, stop: 45s}
  - {kind: read, name: reads, read_size: 1MiB, clients: 1, think: 1s, stop: 45s}
  - {kind: read, name: tail, over: log, clients: 1, think: 2500ms, stop: 45s}
  - {kind: file-history, name: tree, clients: 3, operations: 30, files: 3, think: 700ms}
  - kind: attack
    name: mallory
    machine: r1/m3
    start: 3s
    stop: 40s
    arrival: {kind: constant, rate: 1/s}
    borderline: {kind: constant, rate: 2/s}
  - {kind: attack, name: trudy, machine: r2/m3, start: 4s, stop: 40s, arrival: {kind: constant, rate: 1/s}}

# Wall clocks that are wrong within zhongkui.skew and beyond it.
faults:
  - {kind: clock-skew, at: 3s, duration: 4s, offset: 70ms, direction: ahead, target: {role: nuwa.server, mode: one}}
  - {kind: clock-skew, at: 7s, duration: 4s, offset: 70ms, direction: behind, target: {role: nuwa.server, mode: one}}
  - {kind: clock-skew, at: 11s, duration: 4s, offset: 400ms, direction: ahead, target: {role: nuwa.server, mode: one}}
  - {kind: clock-skew, at: 15s, duration: 4s, offset: 400ms, direction: behind, target: {role: nuwa.server, mode: one}}

check:
  seeds: 15
  keep_faults: true
  profile: swarm
  faults_until: 20s
  converge: 15s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25, replicas: 3}
  load_probability: {locks: 0.6}
