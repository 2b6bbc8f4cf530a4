# yaml-language-server: $schema=../feitian.schema.json
name: check-services
question: Does a partition of a service ever have two owners, or none for long, whatever goes wrong with workers, masters, clocks and the network?
description: >-
  For `feitian check`: a service of three workers, whose partitions are split, moved and merged all the time, on six
  machines. Leases are short, so that a seed sees them expire, and masters change, within seconds. Writes are in log files
  of Pangu, which lose servers too. Urgent jobs preempt workers and get machines disabled, so that workers must hand their
  partitions over. Once the faults end, the load falls, so that partitions are merged and their keys are read back.
seed: 1
duration: 22s
sample_every: 22s

cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 3}

kuafu: {keepalive: 1s, retransmit: 50ms}
nuwa: {servers: 3}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 1500ms
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms}
  client:
    call_deadline: 300ms
    data_deadline: 500ms
    deadline: 5s
    avoid: 400ms
    backoff: 20ms
    backoff_max: 200ms
zhongkui: {servers: 1}
fuxi:
  masters: 2
  session: 1500ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  grace: 500ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {start: 300ms}
  tubo: {process_start: 200ms, allocation_timeout: 5s, launch_timeout: 500ms}
  schedule: {adjust_every: 500ms}
  disable: {blacklist_votes: 1, share: 0.25, reenable_after: 1s}
  jobs: {adopt_timeout: 1s, batch: 2s, blacklist: {task_after: 1, max_share: 25%}}
  services: {lease: 2500ms, renew_every: 400ms, session: 1200ms, startup_timeout: 3s, check_every: 500ms, settle: 1s}

load:
  - kind: fuxi-service
    name: users
    arrival: {kind: poisson, rate: 40/s}
    stages: [{at: 8s, factor: 0.2}]
    warm: 1500ms
    stop: 16750ms
    popularity: {kind: zipf, exponent: 1}
    writes: 0.5
    deadline: 5s
    processes: 3
    service:
      name: kv
      roles:
        server: {instances: 3, resources: {cpu: 5}, threads: 2, service: {kind: exponential, mean: 10ms}}
      partitions:
        keys: 60
        count: 3
        max: 12
        commit_every: 6
        hot: {split_above: 8/s, move_above: 10/s, imbalance: 1.1, merge_below: 4/s}
  - kind: fuxi-jobs
    name: urgent
    start: 1s
    arrival: {kind: constant, rate: 0.5/s}
    limit: 2
    jobs:
      - job:
          kind: dag
          name: urgent
          priority: 5
          tasks:
            plan: {instances: 3, time: 50ms, failures: 0.2, resources: {cpu: 1}}
            work: {instances: 4, time: 1s, after: {plan: {pattern: none}}, resources: {cpu: 5}}

check:
  seeds: 15
  profile: swarm
  faults_until: 8s
  converge: 8s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25}

expected_warnings:
  # Three racks keep each seed cheap. The check is not about the spread of replicas.
  - no spare failure domain
