# yaml-language-server: $schema=../feitian.schema.json
name: tetris
question: Do jobs finish sooner if each machine takes the task that fits its free resources, than under DRF?
description: >-
  tetris.py replaces the matcher and the dispatcher. Four jobs need mostly cores, and four mostly memory. A plain script of the
  algorithm, without start-up times, finishes all jobs in 645 s, and a job in 414 s on average.
duration: 20m

cluster: {racks: 2, machines_per_rack: 5, machine: {cores: 16, memory: 64GiB}}
fuxi:
  model: batched
  resources: {reserved_memory: 0B}
  application_master: {cores: 0, memory: 0B}
  jobs: {track_instances: true}
  schedule: {fairness: drf, backfill: greedy, reclaims: false}   # reclaimed workers would bypass the matcher
load:
  - {kind: fuxi-jobs, name: c, clients: 4, limit: 4, jobs: [{name: c, tasks: {t: {instances: 75, time: {kind: uniform, low: 40s, high: 80s}, resources: {cpu: 4, memory: 4GiB}}}}]}
  - {kind: fuxi-jobs, name: m, clients: 4, limit: 4, jobs: [{name: m, tasks: {t: {instances: 75, time: {kind: uniform, low: 40s, high: 80s}, resources: {cpu: 1, memory: 16GiB}}}}]}

components:
  matcher: tetris.py:Tetris
  dispatcher: tetris.py:OneInstance

show: [fuxi.job_completion_s.mean, fuxi.job_completion_s.max]

expect:
  - fuxi.jobs_failed_count == 0

sweep:
  components.matcher: [default, "tetris.py:Tetris"]
variant_names: {default: DRF}
