# yaml-language-server: $schema=../feitian.schema.json
name: ecs-live-migration
question: How long does a live migration take, and pause its instance, when the instance writes to its memory faster and faster?
description: >-
  Two instances with 8 GiB move to another host every minute, over NICs that send 1,250 MB/s. Each writes to a quarter of
  its memory. What it has written during a round is sent again in the next one, until the rest takes less than 300 ms: then
  the instance is paused for it. An instance that writes faster than the NIC sends never converges. It is paused when
  three times its memory have been sent.
seed: 32
duration: 10m
sample_every: 10s
warmup: 30s

cluster:
  racks: 4
  machines_per_rack: 4
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}

pangu: {}
fuxi: {}
ecs: {}

load:
  - kind: ecs-instances
    name: caches
    clients: 2
    limit: 2
    ramp: 1m     # so that the instances move one after the other
    lifetime: 8m
    memory_write: 400
    working_set: 25%
    changes: {migrate: 1}
    change_every: 1m

expect:
  - ecs.migrations_failed_count == 0
  - ecs.migration_s.max < 25s
  - ecs.migration_downtime_s.max < 2s

sweep:
  load[0].memory_write: [0, 200, 400, 600, 800, 1000, 1400]
