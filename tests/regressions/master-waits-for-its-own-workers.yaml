name: master-waits-for-its-own-workers
question: Without preemption, does a job's master restart when its own workers fill the quota?
seed: 200008
duration: 14s
sample_every: 14s
cluster:
  racks: 4
  machines_per_rack: 1
  machine: {cores: 4, memory: 16GB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4, stall_timeout: 500ms}
  clients: {machines: 2}
kuafu: {keepalive: 500ms, retransmit: 20ms, window: 2MiB}
nuwa:
  servers: 3
  session: 800ms
  request_deadline: 200ms
  retry: 30ms
  backoff_max: 150ms
  log: {heartbeat: 60ms, election_timeout: 120ms, election_spread: 60ms, lease: 120ms, send_cpu: 320us}
  extends_sessions: true
fuxi:
  masters: 2
  session: 800ms
  rebuild: 600ms
  grace: 100ms
  call: 300ms
  retry: 100ms
  resources:
    reserved_memory: 0B
    virtual: {licence: 2}
  application_master: {cores: 0.5, memory: 0B, start: 0s, attempts: 30}
  heartbeat: {every: 75ms, timeout: 700ms, scan: 100ms}
  tubo: {process_start: 0s, kill: 0s, watch_every: 200ms, allocation_timeout: 1500ms, launch_timeout: 200ms}
  schedule:
    adjust_every: 190ms
    groups:
    - {name: blue, minimum: 60%, maximum: 90%}
    - {name: green, minimum: 40%, maximum: 70%}
    master_share: 1.0
    machine_choice: pack
    machine_wait: 100ms
    preempts: false
    reclaim_every: 1200ms
  disable: {blacklist_votes: 2, share: 0.25, reenable_after: 330ms}
  jobs:
    snapshot_every: 50ms
    attempts: 6
    adopt_timeout: 300ms
    stream_timeout: 400ms
    backup: {check_every: 100ms, enabled: false, factor: 1.5}
    blacklist: {task_after: 1, max_share: 25%}
    shuffle: {retry: 25ms, window: 25ms, attempts: 2, fetches: 1, bundle_above: 1}
    decision_cost: 80us
    worker_idle: 20ms
    stream_after: 0.9
  decision: 1800us
  message: 80us
  admission: {order: adaptive-lifo, lifo_after: 5ms}
  spread: {piece: 8MiB, parallel_downloads: 4, downloads: 4, uploads: 4}
  services:
    renew_every: 1500ms
    check_every: 870ms
    settle: 3750ms
    client: {jitter: decorrelated}
load:
- kind: fuxi-jobs
  name: jobs
  order: round-robin
  arrival: {kind: constant, rate: 8/s}
  limit: 8
  jobs:
  - job:
      kind: dag
      name: middle
      group: green
      priority: 2
      tasks:
        work:
          instances: 8
          time: {kind: uniform, low: 20ms, high: 480ms}
          resources: {cpu: 1, memory: 1GB}
          checkpoint_every: 100ms
          checkpoint_cost: 1ms
  - job:
      name: low
      priority: 0
      kind: dag
      group: green
      tasks:
        work:
          instances: 8
          time: {kind: uniform, low: 20ms, high: 480ms}
          resources: {cpu: 1, memory: 1GB}
          checkpoint_cost: 1ms
          restore_cost: 20ms
  - job:
      name: high
      priority: 5
      kind: dag
      group: green
      tasks:
        work:
          instances: 8
          time: {kind: uniform, low: 20ms, high: 480ms}
          resources: {cpu: 1, memory: 1GB}
          checkpoint_every: 100ms
          restore_cost: 20ms
  - job:
      name: wide
      group: blue
      priority: 0
      kind: dag
      tasks:
        work:
          instances: 8
          time: {kind: uniform, low: 20ms, high: 480ms}
          resources: {cpu: 1, memory: 1GB}
          checkpoint_cost: 3ms
          restore_cost: 1ms
- kind: fuxi-jobs
  name: batches
  clients: 1
  limit: 1
  jobs:
  - job:
      name: many
      priority: 0
      tasks:
        work:
          instances: 900
          time: 10ms
          resources: {cpu: 1, memory: 1GB}
          checkpoint_cost: 1ms
      kind: dag
      group: green
- kind: fuxi-jobs
  name: stopped
  arrival: {kind: constant, rate: 2/s}
  limit: 3
  time_limit: {kind: uniform, low: 1ms, high: 1s}
  jobs:
  - job:
      name: endless
      priority: 3
      tasks:
        work:
          instances: 2
          time: 1h
          resources: {cpu: 1, memory: 1GB}
          checkpoint_every: 100ms
          checkpoint_cost: 1ms
          restore_cost: 1ms
      kind: dag
      group: green
- kind: fuxi-jobs
  name: after
  clients: 1
  start: 4s
  limit: 1
  jobs:
  - job:
      kind: dag
      name: late
      group: green
      tasks:
        work:
          instances: 4
          time: 120ms
          resources: {cpu: 1, memory: 1GB}
check:
  profile: none
  faults_until: 2500ms
  converge: 5s
  budget: {servers_down: 1, disk_loss_probability: 0.25}
  invariants: [FX1, FX2, FX3, FX5, FX6, FX8, FX8s, FX9, FX11, FX12, FX20, FX21, FX22, FX23, FX28, G4, NW1, NW8, RG5]
  ties: true
  liveness:
    after: 2500000us
    core: [r0/m0, r1/m0, r3/m0, clients/m0, clients/m1]
    elide: true
faults:
- kind: network-partition
  at: 2500000us
  groups:
  - [r2/m0]
  direction: out
- kind: process-kill
  target: {party: peer}
  when: {reply: nuwa.Write, caller: fuxi.jobmaster, nth: 3}
  start: 357142us
  until: 710864us
  restart_after: 3420us
- kind: process-kill
  target: {party: peer}
  when: {reply: nuwa.Write, caller: fuxi.master, nth: 2, delay: 122us}
  start: 714284us
  until: 1055060us
  restart_after: 16366us
- kind: process-kill
  target: {party: peer}
  when: {reply: nuwa.Write, caller: fuxi.jobmaster, nth: 1, delay: 1225us}
  start: 1071426us
  until: 1397952us
  restart_after: 30616us
- kind: process-kill
  target: {party: peer}
  when: {reply: nuwa.Open, caller: fuxi.jobmaster, nth: 1}
  start: 1428568us
  until: 1784874us
  restart_after: 836us
- kind: process-kill
  target: {party: peer}
  when: {reply: nuwa.Open, caller: fuxi.jobmaster, nth: 1, delay: 500us}
  start: 1785710us
  until: 2107047us
  restart_after: 35805us
- kind: process-kill
  target: {party: peer}
  when: {reply: nuwa.Write, caller: fuxi.jobmaster, nth: 1, delay: 232us}
  start: 2142852us
  until: 2499279us
  restart_after: 715us
- kind: process-pause
  target: {leader: fuxi.master}
  when: {fact: fuxi.master_ready, nth: 1, delay: 373us}
  start: 0us
  until: 2368805us
  duration: 131195us
