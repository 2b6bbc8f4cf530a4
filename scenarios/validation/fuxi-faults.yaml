# yaml-language-server: $schema=../feitian.schema.json
name: fuxi-faults
question: How much later is a sort of 300 machines done when machines die, launch nothing or are slow?
description: >-
  The fault injection of the Fuxi paper (sec. 5.4) on 300 machines. The size of its sort is not published; here it is as
  fast as their GraySort on the same machines (100 TB on 5,000 in 2,538 s: 3.4 TB in 1,437 s), which is 50,700 maps of
  64 MiB, and as many reduces of the same length, one at a time on each of a machine's twelve disks. So an instance takes
  about 48.5 s, for the job without faults to last 1,437 s. Bytes are not moved; the time of an instance stands
  for them, and a lost machine takes with it what it runs, not what it has left. How slow a slow machine is was fitted to
  the first case.
seed: 42
duration: 60m
sample_every: 10s

cluster:
  racks: 10
  machines_per_rack: 30
  machine: {cores: 24, memory: 96GB, disks: 12, disk: hdd-2tb, nic: 2Gbit/s}
  clients: {machines: 1}

fuxi:
  # Twelve workers of 8 GB on a machine.
  resources: {reserved_memory: 0B}

load:
  - kind: fuxi-jobs
    name: job
    clients: 1
    limit: 1
    start: 5s
    jobs:
      - name: sort
        tasks:
          map: {instances: 50700, time: &time {kind: uniform, low: 38.5s, high: 58.5s}, resources: &unit {cpu: 2, memory: 8GB}}
          reduce: {instances: 50700, after: map, time: *time, resources: *unit}

faults:
  - {kind: machine-loss, at: 5m, target: {role: fuxi.tubo, mode: fixed, value: 2}}
  - {kind: process-launch-fail, at: 0s, target: {role: fuxi.tubo, mode: fixed, value: 2}}
  - {kind: machine-slow, at: 0s, factor: 2.6, target: {role: fuxi.tubo, mode: fixed, value: 11}}

expect:
  - fuxi.jobs_finished_count == 1
  - fuxi.jobs_unaccounted_count == 0

calibrated: ["load[0].jobs[0].tasks.map.time", "faults[2].factor"]

# Beside it: without backup instances (fuxi.jobs.backup.enabled=false) the first case takes 1,651 s for 1,642 s, so at this
# factor hardly a backup ends sooner than its original; without the jobs' blacklists (fuxi.jobs.blacklist.enabled=false)
# 1,642 s.
validation:
  source: Zhang et al., Fuxi, VLDB 2014, sec. 5.4 and table 3
  # Minutes.
  quick: false
  quantities:
    - quantity: job without faults
      class: calibrated
      metric: fuxi.job_completion_s.max
      given: {faults: []}
      published: 1437s
      tolerance: 2%
      source: sec. 5.4
    - quantity: job with 2 machines down, 2 that launch nothing and 11 slow
      class: calibrated
      metric: fuxi.job_completion_s.max
      published: 1662s
      tolerance: 2%
      source: table 3, 15.7 % more
    # Printed as 19.6 %, and as 1762 s for 1437 s, which is 22.6 %: the middle of 18 to 25 %.
    - quantity: how much longer the job is with 2 machines down, 4 that launch nothing and 23 slow
      class: prediction
      metric: fuxi.job_completion_s.max
      given: {"faults[1].target.value": 4, "faults[2].target.value": 23}
      more_than: {faults: []}
      published: 21.5%
      tolerance: {absolute: 3.5%}
      source: table 3, 1762 s, and 19.6 % more
    - quantity: how much later the first case ends when the FuxiMaster is killed while workers go from maps to reduces
      # The time of the kill is not published; the end of the maps was chosen because the job is then delayed.
      class: calibrated
      metric: fuxi.job_completion_s.max
      given: {"faults[3]": {kind: process-kill, when: {fact: fuxi.task_ended}, target: {leader: fuxi.master}}}
      more_than: {}
      published: 13s
      tolerance: {absolute: 8s}
      source: sec. 5.4
    # A FuxiMaster that is down, for 16 s, delays only jobs that request something, and a job whose workers go from one map
    # to the next requests nothing. When theirs was killed is not published: it costs from this to the one before.
    - quantity: the same when it is killed in the middle of the maps
      class: bound
      metric: fuxi.job_completion_s.max
      given: {"faults[3]": {kind: process-kill, at: 10m, target: {leader: fuxi.master}}}
      more_than: {}
      published: 13s
      tolerance: {bound: lower}
      source: sec. 5.4
