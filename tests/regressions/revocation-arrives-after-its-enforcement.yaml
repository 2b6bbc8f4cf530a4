name: revocation-arrives-after-its-enforcement
question: May a JobMaster stop a worker for a revocation that the Tubo has already enforced?
seed: 8800252
duration: 1391ms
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
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms}
fuxi:
  masters: 2
  session: 800ms
  rebuild: 600ms
  grace: 200ms
  call: 300ms
  retry: 100ms
  resources: {reserved_memory: 0B}
  application_master: {cores: 0.5, memory: 1GB, start: 60ms, attempts: 30}
  heartbeat: {every: 150ms, timeout: 700ms, scan: 100ms}
  tubo: {process_start: 40ms, kill: 30ms, watch_every: 200ms, allocation_timeout: 1500ms, launch_timeout: 200ms}
  schedule:
    adjust_every: 300ms
    groups:
    - {name: blue, minimum: 50%}
    - {name: green, minimum: 50%, maximum: 80%}
  disable: {blacklist_votes: 2, share: 0.25, reenable_after: 1s}
  jobs:
    snapshot_every: 50ms
    batch: 2s
    attempts: 40
    adopt_timeout: 600ms
    blacklist: {task_after: 2, max_share: 25%}
load:
- kind: fuxi-jobs
  name: gangs
  order: round-robin
  arrival: {kind: constant, rate: 3/s}
  limit: 5
  jobs:
  - job:
      name: train
      group: blue
      tasks:
        ranks:
          gang: true
          instances: 5
          time: 1200ms
          requested_time: 1500ms
          resources: {cpu: 2, memory: 2GB}
  - job:
      name: pressing
      group: blue
      priority: 3
      tasks:
        ranks:
          gang: true
          instances: 3
          time: 400ms
          resources: {cpu: 1, memory: 9GB}
  - job:
      name: owner
      group: green
      tasks:
        ranks:
          gang: true
          instances: 4
          time: 400ms
          requested_time: 500ms
          resources: {cpu: 2, memory: 2GB}
  - job:
      name: tall
      group: green
      priority: 5
      tasks:
        ranks:
          gang: true
          instances: 3
          time: 200ms
          resources: {cpu: 3, memory: 8GB}
  - job:
      name: broad
      group: blue
      priority: 3
      tasks:
        ranks:
          gang: true
          instances: 5
          time: 200ms
          resources: {cpu: 2, memory: 2GB}
- kind: fuxi-jobs
  name: first
  arrival: {kind: constant, rate: 5/s}
  limit: 2
  jobs:
  - job:
      kind: dag
      name: long
      group: blue
      tasks:
        work:
          instances: 16
          time: {kind: uniform, low: 600ms, high: 1500ms}
          resources: {cpu: 1, memory: 1GB}
check:
  profile: none
  faults_until: 2500ms
  converge: 5s
  budget: {servers_down: 1, disk_loss_probability: 0.25}
  ties: true
  invariants: [FX8]
faults:
- kind: process-kill
  at: 816101us
  target: {role: fuxi.jobmaster, busy: true, mode: one}
  restart_after: 214215us
- kind: network-partition
  split: one
  direction: both
  target: {leader: fuxi.master}
  when: {fact: fuxi.app_master_ended, nth: 1, delay: 23109us}
  start: 0us
  until: 2000000us
  duration: 500000us
sample_every: 1391ms
