# yaml-language-server: $schema=../feitian.schema.json
name: check-pangu
question: Does the file system keep what it has acknowledged, whatever goes wrong with a minority of its masters and its servers?
description: >-
  For `feitian check`: three masters, twelve chunk servers in four racks, five servers of Nuwa, six clients that write, append,
  read, snapshot, truncate, rename and delete small files, and in some seeds share logs and random access files. Timeouts are
  short, so that a seed sees elections, declared deaths, repairs and returns in a few simulated seconds.
seed: 1
duration: 15s
sample_every: 15s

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
  report_every: 2s
  scrub: {every: 2s}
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
  dataset: {bytes: 64MiB, file_size: 8MiB}

load:
  - {kind: write, name: files, file_size: 6MiB, clients: 1, think: 400ms, stop: 10500ms}
  - {kind: append, name: log, record_size: 256KiB, clients: 2, think: 200ms, stop: 10500ms}
  - {kind: read, name: reads, read_size: 1MiB, clients: 1, think: 300ms, stop: 10500ms}
  - {kind: read, name: back, over: files, read_size: 3MiB, clients: 1, think: 300ms, stop: 10500ms}
  - {kind: read, name: tail, over: log, clients: 1, think: 500ms, stop: 10500ms}
  - kind: mix
    name: changes
    clients: 2
    think: 100ms
    stop: 5s
    over: own
    record_size: 256KiB
    file_size: 256KiB
    ratios: {append: 5, read: 3, write: 1, snapshot: 2, truncate: 1, rename: 1, delete: 1}
  - kind: file-history
    name: tree
    clients: 3
    operations: 25
    files: 3
    directories: 2
    think: 150ms
    ratios: {create: 2, write: 4, rename: 2, delete: 3, snapshot: 2, truncate: 2, size: 1, read: 2, list: 2, exists: 1,
             make_directory: 1, remove_directory: 1}
  - {kind: log-history, name: journal, readers: 1, outstanding: 2, think: 60ms, keep: 700ms, stop: 5s}
  - kind: block-history
    name: volumes
    clients: 2
    files: 1
    max_opens: 40
    outstanding: 2
    think: 30ms
    abandon_probability: 40%
    abandon_duration: 600ms
    stop: 5s

check:
  seeds: 15
  profile: swarm
  faults_until: 4s
  converge: 6s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25, replicas: 3}
  load_probability: {changes: 0.5, journal: 0.5, volumes: 0.5}
  knobs:
    pangu.reclaim_after: [0s, 500ms]
    pangu.rebalance: [none, none, {kind: threshold, threshold: 0.000005, interval: 1s, disks: {threshold: 0.000005, interval: 1s}}]
    pangu.redundancy: [null, null, replicas-2, replicas-4, rs-2-2]
    pangu.rebalance_defaults.bandwidth: [null, 100MB/s]
    cluster.sharing.background: [1, 4]
    cluster.sharing.classes: [true, false]
    cluster.sharing.disk_quantum: [1280KiB, 4MiB]
    cluster.network.kind: [tree, tree, tree, fat-tree]
    cluster.network.stall_timeout: [1s, 500ms]
