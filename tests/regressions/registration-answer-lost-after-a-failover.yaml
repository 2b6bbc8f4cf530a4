name: registration-answer-lost-after-a-failover
question: Do a job and a new FuxiMaster agree on its request if the answer to its registration is lost?
seed: 8700010
duration: 8145ms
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
    backfill: easy
    fairness: drf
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
  invariants: [G9]
  limits: {sessions: 19, watches: 9, grants: 44, workers: 36, timers: 236, messages_per_s: 3416, events: 99312}
faults:
- kind: process-kill
  at: 511482us
  target: {role: fuxi.jobmaster, busy: true, mode: one}
  restart_after: 346410us
- kind: process-kill
  at: 1392699us
  target: {role: fuxi.tubo, machine: r0/m1}
  restart_after: 136204us
- kind: machine-crash
  at: 1683125us
  target: {role: fuxi.jobmaster, busy: true, mode: one}
  duration: 145884us
- kind: network-partition
  split: one
  direction: out
  target: {party: emitter}
  when: {fact: fuxi.tubo_registered, nth: 1, delay: 2995us, every: 4, times: 2}
  start: 0us
  until: 2272050us
  duration: 227950us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: fuxi.Hello, caller: fuxi.tubo, nth: 2}
  start: 1172us
  until: 2485225us
  duration: 14775us
