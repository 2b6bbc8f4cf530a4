# yaml-language-server: $schema=../feitian.schema.json
name: delay-scheduling
question: How many tasks run at their data when a job waits a little for the right machines?
description: >-
  50 machines of one slot each are always busy; an instance takes 4 s in the mean, so that 12.5 machines a second become
  free. Small jobs of 20 tasks come first. Each task has its data on one machine. A job that lets D machines pass runs a
  share of 1/N sum(1 - (1 - K/M)^(R D)) for K = 1 to N of its N tasks at their data, with M machines and R replicas. The
  formula restarts the wait for each task; the published algorithm restarts it only after success, and so stays a little
  below.
seed: 42
# A run has about ten jobs, which gives the share a standard error of 0.02.
runs: 3
duration: 200s
sample_every: 20s

cluster:
  racks: 10
  machines_per_rack: 5
  machine: {cores: 16, memory: 64GB, disks: 1, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}

pangu:
  replicas: 1
  placement: random
  # Files of 20 chunks.
  dataset: {bytes: 25GiB, file_size: 1280MiB}

fuxi:
  resources: {virtual: {slot: 1}}
  # A slot is free again at once.
  tubo: {process_start: 10ms, kill: 10ms}
  schedule: {machine_wait: 8s, preempts: false}
  jobs: {backup: {enabled: false}}

load:
  - {kind: fuxi-jobs, name: background, clients: 3, jobs: [delay_scheduling.py:Background]}
  - {kind: fuxi-jobs, name: scans, start: 20s, clients: 1, limit: 16, jobs: [delay_scheduling.py:Scan]}

expect:
  - fuxi.jobs_failed_count == 0

validation:
  source: Zaharia et al., Delay Scheduling, EuroSys 2010, sec. 4.1
  quick: false
  quantities:
    - quantity: tasks at their data, when a job waits for 100 machines to become free
      class: analytic
      metric: fuxi.machine_local_ratio
      published: "0.992"
      tolerance: {absolute: "0.05"}
      source: the formula with D = 100, M = 50, N = 20, R = 1
    - quantity: tasks at their data, three replicas, when a job waits for 12.5 machines to become free
      class: analytic
      metric: fuxi.machine_local_ratio
      given: {fuxi.schedule.machine_wait: 1s, pangu.replicas: 3}
      published: "0.957"
      tolerance: {absolute: "0.05"}
      source: the formula with D = 12.5, M = 50, N = 20, R = 3
    - quantity: tasks at their data, without waiting
      class: analytic
      metric: fuxi.machine_local_ratio
      given: {fuxi.schedule.machine_wait: 0s}
      published: "0.21"
      tolerance: {absolute: "0.05"}
      source: the formula with D = 1, M = 50, N = 20, R = 1
