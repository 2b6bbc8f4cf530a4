# yaml-language-server: $schema=../feitian.schema.json
name: scheduling-policies
question: Which scheduling policy gets jobs through a peak soonest, on 250 machines that lose a rack?
description: >-
  A twentieth of the cluster of the Fuxi paper in the batched model. For 12 minutes, random task graphs (scheduling_jobs.py) request
  about 1.5 times its cores; then the queue drains. A rack loses power in the middle. Each policy gets the same jobs.
  The paper's 5,000 machines take about five CPU minutes:
  `feitian sweep` with --set cluster.machines_per_rack=40 --set 'load[0].arrival.rate=4/s'. To replay a trace instead:
  --set 'load=[{kind: fuxi-trace, format: alibaba-2018, file: batch_task.csv}]'.
seed: 42
duration: 40m
sample_every: 10s

cluster:
  racks: 125
  machines_per_rack: 2
  machine: {cores: 24, memory: 96GB}

fuxi:
  model: batched
  # The workers of a task keep together, which is cheaper to simulate than spreading them.
  schedule: {machine_choice: pack}

load:
  - kind: fuxi-jobs
    name: peak
    arrival: {kind: poisson, rate: 0.2/s}
    stop: 12m
    jobs: ["scheduling_jobs.py:RandomDag"]

faults:
  - {kind: rack-power-loss, at: 6m, duration: 10m, target: {rack: r7}}

expect:
  - fuxi.jobs_failed_count == 0
  - fuxi.jobs_unaccounted_count == 0

show: [fuxi.job_completion_s.mean, fuxi.job_completion_s.p95, fuxi.makespan_s, fuxi.utilization_ratio]

sweep:
  fuxi.schedule.fairness: [fifo, drf, shortest-work, critical-path]
