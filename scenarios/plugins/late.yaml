# yaml-language-server: $schema=../feitian.schema.json
name: late
question: Does a job on uneven machines finish sooner, if backups go by the estimated time to the end?
description: >-
  late.py replaces the speculator. Three of 20 machines are ten times slower, so fewer than 90 % of the instances finish on time,
  and the built-in rule starts no backup. With a cap of 10 % instead of 20 %, the six slow instances need two rounds of backups.
duration: 15m

cluster: {racks: 4, machines_per_rack: 5, machine: {cores: 2}}
fuxi: {model: batched, jobs: {track_instances: true}}
load:
  - {kind: fuxi-jobs, clients: 1, limit: 1, jobs: [{name: j, tasks: {t: {instances: 38, time: {kind: uniform, low: 50s, high: 70s}, resources: {cpu: 1, memory: 2GiB}}}}]}
faults:
  - {kind: machine-slow, at: 0s, factor: 10, target: {machine: [r1/m2, r2/m3, r3/m1], mode: all}}

components:
  speculator: late.py:Late

show: [fuxi.job_completion_s.mean]

expect:
  - fuxi.jobs_failed_count == 0

sweep:
  components.speculator: [default, "late.py:Late"]
