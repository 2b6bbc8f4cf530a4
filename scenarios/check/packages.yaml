# yaml-language-server: $schema=../feitian.schema.json
name: check-packages
question: Does a worker ever start without its whole package, whatever fails while packages spread peer to peer?
description: >-
  For `feitian check`: jobs whose workers need one of two packages of six pieces on nine machines of two disks each, which
  share them peer to peer; disks are lost with their contents.
seed: 1
duration: 14s
sample_every: 14s

cluster:
  racks: 3
  machines_per_rack: 3
  machine: {cores: 4, memory: 16GB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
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

pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 4MiB
  lease: 500ms
  report_every: 1500ms
  scrub: {every: 1500ms}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 200ms, timeout: 800ms, scan: 100ms}
  repair: {delay: 300ms, retry_after: 200ms, dispatch_cost: 1ms}
  client:
    call_deadline: 300ms
    data_deadline: 500ms
    deadline: 5s
    avoid: 400ms
    backoff: 20ms
    backoff_max: 200ms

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
  packages: {left: {size: 96MiB}, right: {size: 96MiB, copies: 2}}
  spread: {piece: 16MiB}
  unpack: {rate: 1GB/s}
  disable: {blacklist_votes: 2, share: 0.25, reenable_after: 1s}
  jobs:
    snapshot_every: 50ms
    attempts: 40
    adopt_timeout: 600ms
    backup: {check_every: 200ms}

load:
  - kind: fuxi-jobs
    name: jobs
    order: round-robin
    start: 1s
    arrival: {kind: constant, rate: 3/s}
    limit: 12
    jobs:
      - {job: {kind: dag, name: left, tasks: {do: {package: left, instances: 14, time: {kind: exponential, mean: 120ms}, resources: {cpu: 1, memory: 1GB}}}}}
      - job:
          kind: dag
          name: right
          tasks:
            do: {package: right, instances: 14, time: {kind: exponential, mean: 120ms}, resources: {cpu: 1, memory: 1GB}}
            sum: {package: left, instances: 1, time: 50ms, after: {do: {pattern: none}}, resources: {cpu: 1, memory: 1GB}}

check:
  seeds: 25
  profile: swarm
  faults_until: 4500ms
  converge: 9s
  budget: {servers_down: 0, disks_lost: 1, replicas: 3}

expected_warnings:
  # Three racks keep each seed cheap. The check is not about the spread of replicas.
  - no spare failure domain
