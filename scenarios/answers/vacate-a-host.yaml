# yaml-language-server: $schema=../feitian.schema.json
name: vacate-a-host
question: How long do 20 simultaneous live migrations of 512 MiB take over a link of 1 Gbit/s?
description: >-
  The virtual machines are idle, so their memory is copied once. The calculation is in docs/how-to/worked-
  answers.md.
duration: 9m
cluster:
  racks: 1
  machines_per_rack: 4
  machine: {cores: 32, nic: 1Gbit/s}   # cores for all 20 on one host
pangu: {}
fuxi: {}
ecs:
  hosts: {count: 2}
  flavours: {tiny: {cores: 1, memory: 512MiB}}
load:
  - {kind: ecs-instances, flavours: {tiny: 1}, program: idle, clients: 20, limit: 20, lifetime: 1h, changes: {migrate: 1}, change_every: 5m}
show: [ecs.migration_s.max]
expect:
  - ecs.migration_s.max >= 65s
  - ecs.migration_s.max <= 107s
