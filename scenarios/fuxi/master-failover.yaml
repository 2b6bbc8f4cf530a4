# yaml-language-server: $schema=../feitian.schema.json
name: master-failover
question: The FuxiMaster is killed under load. Does anything that runs notice, and when is scheduling back?
description: >-
  Workers and JobMasters keep running; the standby is elected through Nuwa and rebuilds who holds what from Tubos and
  JobMasters. No instance may be run again because of it.
seed: 42
duration: 8m
warmup: 1m
sample_every: 1s

cluster:
  racks: 3
  machines_per_rack: 6
  machine: {cores: 24, memory: 96GiB, disks: 2, disk: hdd-2tb}
  clients: {machines: 2}

fuxi:
  masters: 2

load:
  - kind: fuxi-jobs
    name: mix
    clients: 12
    jobs:
      - {kind: wordcount, maps: 100, reduces: 10, time: {kind: uniform, low: 10s, high: 40s}}
      - {kind: terasort, maps: 100, reduces: 100, time: {kind: uniform, low: 10s, high: 40s}}
      - {kind: wordcount, name: small, maps: 10, reduces: 10, time: {kind: uniform, low: 10s, high: 40s}}

faults:
  - {kind: process-kill, at: 4m, target: {leader: fuxi.master}}

expect:
  - fuxi.failover_s.count == 1
  - fuxi.failover_s.max < 30s
  - fuxi.reruns_count == 0
  - fuxi.attempts_failed_count == 0
  - fuxi.jobs_failed_count == 0
  - fuxi.jobs_lost_count == 0
  - fuxi.jobs_unaccounted_count == 0
