# A second JobMaster starts the gang again. Its predecessor's workers turned up later, and were adopted as backups.
name: gang-member-turns-up-late
question: 'Does FX25 hold: with a healthy core, a gang that has lost a worker stops its other instances?'
seed: 4
duration: 14s
sample_every: 14s
cluster:
  racks: 4
  machines_per_rack: 2
  machine: {cores: 4, memory: 16GB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 500ms}
  clients: {machines: 2}
kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 120ms, lease: 120ms, announce_after: 5ms}
fuxi:
  masters: 2
  session: 800ms
  rebuild: 600ms
  grace: 200ms
  call: 300ms
  retry: 100ms
  resources:
    reserved_memory: 0B
    virtual: {licence: 2}
  application_master: {cores: 0.0, memory: 1GB, start: 60ms, attempts: 30}
  heartbeat: {every: 150ms, timeout: 525ms, scan: 100ms}
  tubo: {process_start: 40ms, kill: 30ms, watch_every: 200ms, allocation_timeout: 1500ms, launch_timeout: 200ms}
  schedule:
    adjust_every: 360ms
    groups: []
    reserve_after: 50ms
    backfill: none
    backfill_every: 100ms
  disable: {blacklist_votes: 2, share: 0.25, reenable_after: 1s}
  jobs:
    snapshot_every: 50ms
    attempts: 20
    adopt_timeout: 600ms
    stream_timeout: 800ms
    backup: {check_every: 180ms}
    blacklist: {task_after: 2, max_share: 25%, enabled: false}
    shuffle: {retry: 100ms, window: 50ms, attempts: 2}
    backoff: 0s
    worker_idle: 20ms
    stream_after: 0.3
  spread: {uploads: 4}
  services: {startup_timeout: 2500ms}
load:
- kind: fuxi-jobs
  name: endless
  clients: 1
  limit: 1
  time_limit: 7s
  jobs:
  - job:
      name: train
      tasks:
        ranks:
          gang: true
          instances: 4
          time: 1h
          resources: {cpu: 0.5, memory: 1GB}
          restore_cost: 1ms
check:
  profile: none
  faults_until: 2500ms
  converge: 11s
  budget: {servers_down: 1, disk_loss_probability: 0.25}
  ties: true
  liveness:
    after: 2500000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1]
    elide: true
    margin: 360ms
  invariants:
  - FX25
faults:
- kind: network-delay
  duration: 396512us
  delay: 807510us
  named: true
  at: 456090us
  target: {role: fuxi.worker, busy: true, mode: one}
