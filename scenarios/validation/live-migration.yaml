# yaml-language-server: $schema=../feitian.schema.json
name: live-migration
question: Does a live migration take as long, and pause its instance for as long, as pre-copy does by its closed form and in QEMU?
description: >-
  Memory M is sent at the rate B while the instance writes to it at the rate D, with r = D / B. Round i sends M r^i. The
  instance is paused for the first rest that takes no longer than the allowed downtime. So the whole takes
  (M / B) (1 - r^(n+1)) / (1 - r), and the pause M r^n / B. Here M is 4096 MB, B 1000 MB/s and D 200 MB/s, each page is
  written once, and the pause may take 300 ms. One instance is moved after the other. The last case is one that was
  measured: QEMU moved an idle machine whose 8 GB were all in use over a network of 9.5 Gbit/s.
seed: 1
duration: 127s  # in each case between two migrations: one in progress at the end would only be a lower bound
sample_every: 10s

cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb, nic: 25Gbit/s}
  clients: {machines: 1}

pangu: {}
fuxi: {}
ecs:
  flavours: {moved: {cores: 1, memory: 4096MB}}
  images: {linux: {size: 16MiB, boot_read: 1MiB, boot_cpu: 1s}}
  migration: {downtime: 300ms, rate: 1000MB/s}

load:
  - kind: ecs-instances
    name: moved
    clients: 1
    flavours: {moved: 1}
    lifetime: 1h
    cores_busy: 0
    memory_write: 200
    working_set: 100%
    changes: {migrate: 1}
    change_every: 10s

validation:
  source: Clark and others, "Live migration of virtual machines", NSDI 2005, section 3; the sums are geometric series
  quantities:
    - quantity: duration with a fifth of the memory written again in each round
      class: analytic
      metric: ecs.migration_s.mean
      published: 5.079s
      tolerance: 1%
      source: (M / B) (1 - r^3) / (1 - r)
    - quantity: pause with a fifth of the memory written again in each round
      class: analytic
      metric: ecs.migration_downtime_s.mean
      published: 163.8ms
      tolerance: 5%
      source: M r^2 / B; the switch-over, of a few milliseconds, comes on top
    - quantity: duration with half of the memory written again in each round
      class: analytic
      metric: ecs.migration_s.mean
      published: 12.902s
      tolerance: 1%
      given:
        ecs.flavours.moved.memory: 8192MB
        ecs.migration.rate: 1250MB/s
        load[0].memory_write: 625
      source: (M / B) (1 - r^6) / (1 - r)
    - quantity: pause with half of the memory written again in each round
      class: analytic
      metric: ecs.migration_downtime_s.mean
      published: 204.8ms
      tolerance: 5%
      given:
        ecs.flavours.moved.memory: 8192MB
        ecs.migration.rate: 1250MB/s
        load[0].memory_write: 625
      source: M r^5 / B
    - quantity: duration for an idle machine of 8 GB over 9.5 Gbit/s
      # Restates the inputs: the memory over the rate, both taken from the same measurement.
      class: calibrated
      metric: ecs.migration_s.mean
      published: 7.5s
      tolerance: 10%
      given:
        ecs.flavours.moved.memory: 8GiB
        ecs.migration.rate: 1187.5MB/s
        load[0].memory_write: 0
      source: QEMU, docs/rdma.txt, without pinned memory
