# yaml-language-server: $schema=./feitian.schema.json
name: tour
question: A rack loses power under a file system, a job and monitoring. What does each layer do, and what do clients feel?
seed: 42
duration: 200s
sample_every: 5s

cluster:
  racks: 5
  machines_per_rack: 4
  # Small disks, so that they are half full and their repair still fits into the run.
  machine: {cores: 12, memory: 48GiB, disks: 2, disk: {capacity: 3GB}, nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}
  # Records disk use, CPU and degraded chunks of each machine, for the console. It changes no result.
  sample_machines: ["*"]

# The leader of the coordination service is in the rack that will fail, so Paxos must elect another.
nuwa: {first_leader: {rack: r3}}

pangu:
  # Instead of the production default of 15 minutes.
  heartbeat: {timeout: 20s}
  # 300 chunks, and each rack has a replica of 3 in 5: about 180 replicas must be copied.
  dataset: {bytes: 20GB, file_size: 256MiB}

fuxi: {}

shennong:
  rules:
    - {name: machine-silent, kind: absence, metric: machine.cpu_busy_ratio, above: 30s, detects: [rack-power-loss]}

load:
  - {kind: read, name: serving, read_size: 16MiB, clients: 6, think: 1s}
  # The scan's outputs lie on its machines, so those in the lost rack must be computed again.
  - kind: fuxi-jobs
    name: etl
    start: 25s
    clients: 1
    limit: 1
    jobs:
      - name: report
        tasks:
          scan:
            input: {bytes: 4GiB}
            time: {kind: uniform, low: 5s, high: 15s}
            output: {ratio: 0.25}
          join: {instances: 12, after: scan, time: 10s, output: {ratio: 0.25}}
          store: {instances: 3, after: join, time: 5s, output: {to: pangu, ratio: 1}}

faults:
  - {kind: rack-power-loss, at: 40s, duration: 125s, target: {rack: r3}}

expect:
  - pangu.chunks_lost == 0
  - pangu.time_at_risk_s < 2m
  # A job that fails has no completion time, and meets neither limit.
  # By hand: the rack fails 15 s into the job, and Fuxi declares its machines lost 30 s later. The slowest repeated scan
  # takes 15 s, the join 10 s and the store 5 s, each with about 1 s to start workers and move data. That is 78 s, +- 25 %.
  - fuxi.job_completion_s.max > 58.5s
  - fuxi.job_completion_s.max < 97.5s
  - shennong.recall_ratio == 1
