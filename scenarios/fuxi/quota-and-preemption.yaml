# yaml-language-server: $schema=../feitian.schema.json
name: quota-and-preemption
question: An idle group reclaims its quota. How soon does it get it, and what is preempted?
description: >-
  Two groups are guaranteed 60 % and 40 %. Ads borrows what search leaves idle; at five minutes search submits, and the
  FuxiMaster takes back what was borrowed at its next check, once a minute. Inside search, an urgent job preempts less
  urgent ones.
seed: 42
duration: 12m
sample_every: 2s

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: hdd-2tb}
  clients: {machines: 2}

fuxi:
  schedule:
    groups:
      - {name: search, minimum: 60%, users: [search]}
      - {name: ads, minimum: 40%, users: [ads]}

load:
  - kind: fuxi-jobs
    name: borrow
    clients: 4
    jobs: [{kind: wordcount, maps: 100, reduces: 10, time: 60s, cpu: 1, user: ads, group: ads}]
  - kind: fuxi-jobs
    name: owner
    clients: 4
    start: 5m
    stop: 10m  # so that the last wait for the quota ends within the run
    jobs: [{kind: wordcount, maps: 100, reduces: 10, time: 40s, cpu: 1, user: search, group: search}]
  - kind: fuxi-jobs
    name: urgent
    clients: 1
    limit: 1
    start: 8m
    jobs: [{kind: wordcount, maps: 60, reduces: 5, time: 20s, cpu: 1, user: search, group: search, priority: 10}]

expect:
  - fuxi.quota_wait_s < 80s
  - fuxi.jobs_failed_count == 0
  - fuxi.jobs_unaccounted_count == 0
