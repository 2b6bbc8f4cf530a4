# yaml-language-server: $schema=../feitian.schema.json
name: check-drains
question: Does every drain, renewal and registration complete, whatever fails meanwhile?
description: >-
  For `feitian check`: ten machines with a service, jobs, files and monitoring. While faults are injected, Dayu drains one machine and puts it back
  into service, drains another, decommissions a third, and upgrades Shennong, which one machine misses. Capabilities expire within the run unless they
  are renewed, and the authority's key changes.
seed: 1
duration: 26s
sample_every: 26s

cluster:
  racks: 5
  machines_per_rack: 2
  machine: {cores: 2, memory: 32GiB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, stall_timeout: 500ms}
  clients: {machines: 2}

kuafu: {keepalive: 500ms, retransmit: 20ms}
nuwa:
  servers: 3
  session: 1200ms
  request_deadline: 300ms
  retry: 30ms
  backoff_max: 200ms
  log: &log {heartbeat: 100ms, election_timeout: 250ms, election_spread: 120ms, lease: 250ms}
zhongkui: {session: 1200ms, lifetime: 24s, renew_before: 19s, overlap: 24s, skew: 1s}
pangu:
  log: {nvram: false}
  masters: 3
  replicas: 3
  chunk_size: 1MiB
  lease: 500ms
  report_every: 3s
  scrub: {every: 3s}
  election: {session: 1200ms, retry: 100ms}
  heartbeat: {every: 300ms, timeout: 900ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  drain: {bandwidth: 3MB/s, retry_after: 500ms, linger: 500ms}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 5s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 16MiB, file_size: 2MiB}
fuxi:
  masters: 2
  session: 1200ms
  rebuild: 1s
  call: 500ms
  retry: 200ms
  drain: 500ms
  grace: 500ms
  heartbeat: {every: 300ms, timeout: 900ms, scan: 150ms}
  application_master: {cores: 0.5, start: 100ms, attempts: 30}
  tubo: {process_start: 100ms, allocation_timeout: 3s, launch_timeout: 500ms}
  disable: {reenable_after: 1s}
  jobs: {attempts: 40, adopt_timeout: 600ms, batch: 6s}  # a batch ends within check.converge
  schedule: {adjust_every: 1s}
  services: {lease: 2s, renew_every: 500ms, session: 1200ms, startup_timeout: 1s, check_every: 1s, settle: 1s}
shennong:
  session: 1200ms
  inspect: 2s
  period: 2s
  rules:
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 5s, detects: [machine-crash]}
dayu:
  log: *log
  node_timeout: 1500ms
  retry: 200ms
  releases:
    - {module: nuwa, version: '1.0', size: 1MiB}
    - {module: shennong, version: '1.1', size: 1MiB, start: 20ms, needs: {nuwa: '1.0'}}
  strategy: {canary_duration: 100ms, soak: 30ms, batch: 40%}
  commands: [{kind: upgrade, at: 1s, versions: {shennong: '1.1'}}]

operations:
  - {kind: machine-drain, at: 1s, target: {machine: r4/m1}}
  - {kind: machine-drain, at: 2s, target: {machine: r0/m0}}  # where the master of the service starts
  - {kind: machine-decommission, at: 3s, target: {machine: r2/m1}}  # with a server of Nuwa
  - {kind: machine-add, at: 5s, target: {machine: r4/m1}}

faults:
  # Down for longer than Dayu, Fuxi and Pangu wait.
  - {kind: machine-crash, at: 800ms, duration: 4500ms, target: {machine: r3/m0}}
  # While an operator waits for the end of the decommission.
  - {kind: process-kill, at: 4200ms, restart_after: 100ms, target: {leader: pangu.master}}
  # So that scrubbing is checked in few seeds too.
  - {kind: disk-bitrot, at: 5500ms, target: {machine: r1/m0, mode: one}}

load:
  - kind: fuxi-service
    name: users
    arrival: {kind: poisson, rate: 3/s}
    warm: 2s
    stop: 21s
    writes: 0.3
    deadline: 5s
    processes: 1
    service:
      name: kv
      roles: {server: {instances: 5, resources: {cpu: 1}, service: 4ms, priority: 1}}  # the jobs can fill the cluster
      partitions: {keys: 600, count: 5}
  - kind: fuxi-jobs
    name: jobs
    arrival: {kind: constant, rate: 1/s}
    limit: 3
    jobs:
      - job:
          kind: dag
          name: long
          tasks:
            work: {instances: 6, time: 2s, resources: {cpu: 1, memory: 1GB}}
            sum: {instances: 1, time: 100ms, after: {work: {pattern: none}}, resources: {cpu: 0.5, memory: 1GB}}
  - kind: fuxi-jobs
    name: batches  # workers get many instances at once, which a drain must recall
    clients: 1
    limit: 1
    jobs:
      - job: {kind: dag, name: many, tasks: {work: {instances: 120, time: 400ms, resources: {cpu: 0.5, memory: 1GB}}}}
  - {kind: key-rotation, name: keys, start: 2s, every: 2s, stop: 5s}

check:
  seeds: 50
  focus: [dayu, fuxi]
  profile: swarm
  keep_faults: true
  faults_until: 6s
  converge: 12s
  budget: {servers_down: 1}
  load_probability: {batches: 0.3}
  knobs:
    pangu.placement: [pangu, pangu, crush, crush, rendezvous, hdfs, copyset]
