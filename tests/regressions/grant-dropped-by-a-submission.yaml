name: grant-dropped-by-a-submission
question: Does a master start that the scheduler places while another job is submitted?
seed: 8800662
duration: 11500ms
sample_every: 11500ms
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
    master_share: 0.02
  disable: {blacklist_votes: 2, share: 0.25, reenable_after: 1s}
  jobs:
    snapshot_every: 50ms
    batch: 2s
    attempts: 40
    adopt_timeout: 600ms
    blacklist: {task_after: 2, max_share: 25%}
  concurrent_decisions: 1
  admission: {order: lifo, drop_expired: never}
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
  name: then
  start: 700ms
  order: round-robin
  arrival: {kind: constant, rate: 4/s}
  limit: 4
  jobs:
  - job:
      kind: dag
      name: wide
      group: green
      tasks:
        work:
          instances: 9
          time: 400ms
          resources: {cpu: 1, memory: 3GB}
  - job:
      kind: dag
      name: urgent
      group: green
      priority: 5
      tasks:
        work:
          instances: 3
          time: 200ms
          resources: {cpu: 2, memory: 2GB}
check:
  profile: none
  faults_until: 2500ms
  converge: 5s
  budget: {servers_down: 1, disk_loss_probability: 0.25}
  ties: false
  liveness:
    after: 2500000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1]
    elide: true
    margin: 360ms
  invariants: [FX9]
faults:
- kind: rpc-failure
  at: 484636us
  duration: 1569033us
  message: fuxi.Granted
  effects: [refuse]
  share: 0.2
  caller: fuxi.master
  target:
    machine: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1]
    mode: all
