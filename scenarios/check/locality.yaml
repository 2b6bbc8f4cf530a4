# yaml-language-server: $schema=../feitian.schema.json
name: check-locality
question: Do jobs that wait for the machines with their input complete, and reuse their workers, whatever fails?
description: >-
  For `feitian check`: six machines, and two jobs whose input is on two of them. A request waits for these machines, then for their racks, and then
  takes any machine. One of the jobs has a limit on its workers. An earlier job without input fills the cluster.
  Once the FuxiMaster pauses while processes start and die, so that the Tubos collect several events in one report.
seed: 1
duration: 9500ms
sample_every: 9500ms

cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 3, memory: 16GB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  network: {kind: tree, stall_timeout: 500ms}
  clients: {machines: 1}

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
  replicas: 2
  chunk_size: 1MiB
  lease: 500ms
  report_every: 2s
  scrub: {every: 2s}
  election: {session: 800ms, retry: 100ms}
  heartbeat: {every: 300ms, timeout: 900ms, scan: 100ms}
  repair: {delay: 0s, retry_after: 200ms, dispatch_cost: 1ms, rate: 20MB/s}
  client: {call_deadline: 300ms, data_deadline: 500ms, deadline: 2s, avoid: 400ms, backoff: 20ms, backoff_max: 200ms}
  dataset: {bytes: 128KiB, file_size: 128KiB}
fuxi:
  masters: 2
  session: 800ms
  rebuild: 600ms
  grace: 200ms
  call: 300ms
  retry: 100ms
  application_master: {cores: 1, memory: 1GB, start: 60ms, attempts: 30}
  heartbeat: {every: 150ms, timeout: 700ms, scan: 100ms}
  tubo: {process_start: 20ms, kill: 10ms, allocation_timeout: 1500ms, launch_timeout: 200ms}
  schedule: {adjust_every: 400ms, machine_wait: 50ms, rack_wait: 50ms, master_share: 50%}  # the default admits one job at a time
  disable: {reenable_after: 1s}
  jobs: {snapshot_every: 200ms, attempts: 40, adopt_timeout: 600ms}

faults:
  # From the start of the second JobMaster, when the cluster is full.
  - {kind: process-pause, when: {fact: fuxi.master_requested, nth: 2, delay: 5ms}, until: 2s, duration: 200ms, target: {leader: fuxi.master}}
  - {kind: process-kill, when: {fact: fuxi.master_requested, nth: 2, delay: 10ms}, until: 2s, restart_after: 10ms, target: {role: fuxi.worker, machine: r0/m0, mode: all}}
  - {kind: process-kill, when: {fact: fuxi.master_requested, nth: 2, delay: 150ms}, until: 2s, restart_after: 10ms, target: {role: fuxi.jobmaster, mode: all}}

load:
  - kind: fuxi-jobs
    name: jobs
    order: round-robin
    arrival: {kind: constant, rate: 2/s}
    limit: 3
    jobs:
      - job: {kind: dag, name: filler, tasks: {work: {instances: 64, time: 400ms, resources: &unit {cpu: 1, memory: 1GB}}}}
      - job: {kind: dag, name: wide, tasks: {scan: {input: {files: /dataset/*, split: 1KiB}, time: 100ms, resources: *unit}}}
      - job: {kind: dag, name: narrow, tasks: {scan: {input: {files: /dataset/*, split: 4KiB}, time: 100ms, workers: 6, resources: *unit}}}

check:
  seeds: 40
  focus: [fuxi]
  profile: swarm
  keep_faults: true
  faults_until: 2500ms
  converge: 6s
  budget: {servers_down: 1}
