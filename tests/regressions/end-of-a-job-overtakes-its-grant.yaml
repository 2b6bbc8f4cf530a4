name: end-of-a-job-overtakes-its-grant
question: Does a machine free a grant that arrives after the command to end its job?
seed: 508
duration: 7501ms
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
  resources:
    reserved_memory: 0B
    virtual: {licence: 2}
  application_master: {cores: 0.5, memory: 1GB, start: 60ms, attempts: 30}
  heartbeat: {every: 150ms, timeout: 700ms, scan: 100ms}
  tubo: {process_start: 40ms, kill: 30ms, watch_every: 200ms, allocation_timeout: 1500ms, launch_timeout: 200ms}
  schedule:
    adjust_every: 400ms
    groups:
    - {name: blue, minimum: 60%, maximum: 90%}
    - {name: green, minimum: 40%, maximum: 70%}
  disable: {blacklist_votes: 2, share: 0.25, reenable_after: 1s}
  jobs:
    snapshot_every: 50ms
    attempts: 6
    adopt_timeout: 600ms
    stream_timeout: 800ms
    backup: {check_every: 200ms}
    blacklist: {task_after: 2, max_share: 25%}
    shuffle: {retry: 100ms, window: 50ms, attempts: 2}
load:
- kind: fuxi-jobs
  name: jobs
  order: round-robin
  arrival: {kind: constant, rate: 4/s}
  limit: 8
  resubmit_after: 2500ms
  jobs:
  - job:
      kind: dag
      name: tree
      group: blue
      tasks:
        map:
          instances: 12
          time: {kind: exponential, mean: 120ms}
          resources: {cpu: 1, memory: 2GB}
          output: {bytes: 2MiB}
          checkpoint_every: 30ms
        join:
          instances: 4
          time: 100ms
          after: map
          resources: {cpu: 1, memory: 2GB}
          output: {bytes: 1MiB}
        end:
          instances: 2
          time: 80ms
          after: join
          resources: {cpu: 1, memory: 1GB}
          restore_cost: 20ms
  - job:
      kind: dag
      name: urgent
      group: green
      priority: 5
      tasks:
        scan:
          instances: 10
          time: 150ms
          failures: 0.1
          resources:
            cpu: 1
            memory: 2GB
            virtual: {licence: 1}
          checkpoint_every: 30ms
          restore_cost: 20ms
        sum:
          instances: 2
          time: 60ms
          after:
            scan: {pattern: none}
          resources: {cpu: 0.5, memory: 1GB}
          checkpoint_every: 30ms
  - job:
      kind: dag
      name: flow
      group: green
      tasks:
        make:
          instances: 10
          time: {kind: exponential, mean: 150ms}
          workers: 5
          resources: {cpu: 1, memory: 2GB}
          output: {bytes: 1MiB}
          checkpoint_cost: 1ms
          restore_cost: 1ms
        take:
          instances: 3
          time: 50ms
          after: {make: stream}
          resources: {cpu: 1, memory: 1GB}
          checkpoint_cost: 1ms
  - job:
      kind: dag
      name: batches
      group: blue
      tasks:
        many:
          instances: 24
          time: 25ms
          workers: 2
          threads: true
          failures: 0.05
          resources: {cpu: 1, memory: 1GB}
        seed:
          instances: 2
          time: 40ms
          resources: {cpu: 1, memory: 1GB}
          output: {bytes: 1MiB}
          restore_cost: 1ms
        pair:
          instances: 2
          time: 40ms
          after:
            seed: {pattern: one-to-one}
          resources: {cpu: 1, memory: 1GB}
          output: {bytes: 1MiB}
        all:
          instances: 1
          time: 40ms
          after:
            pair: {pattern: broadcast}
            many: {pattern: none}
          resources: {cpu: 1, memory: 1GB}
          checkpoint_every: 100ms
          checkpoint_cost: 3ms
  - job:
      kind: dag
      name: doomed
      group: green
      tasks:
        fail:
          instances: 1
          time: 20ms
          failures: 0.95
          resources: {cpu: 1, memory: 1GB}
          checkpoint_every: 30ms
          checkpoint_cost: 1ms
          restore_cost: 1ms
check:
  profile: none
  faults_until: 2500ms
  converge: 5s
  budget: {servers_down: 1, disk_loss_probability: 0.25}
  ties: true
  liveness:
    after: 2500000us
    core: [r0/m0, r0/m1, r1/m0, r1/m1, r2/m0, r2/m1, r3/m0, r3/m1, clients/m0, clients/m1]
    elide: false
  invariants: [FX22]
faults:
- kind: machine-crash
  at: 573552us
  target: {role: fuxi.worker, busy: true, mode: one}
  duration: 303216us
- kind: network-partition
  split: one
  direction: out
  target: {party: peer}
  when: {fact: fuxi.machine_back, nth: 1, delay: 1us}
  start: 0us
  until: 2000000us
  duration: 500000us
- kind: process-reply-loss
  target: {party: emitter}
  when: {reply: fuxi.Register, caller: fuxi.jobmaster, nth: 1, every: 3}
  start: 0us
  until: 2500000us
  duration: 0us
sample_every: 7501ms
