# yaml-language-server: $schema=../feitian.schema.json
extends: tables.yaml
name: check-instances
question: Does each instance of ECS run once and keep its disks, whatever its user requests and whatever fails?
description: >-
  For `feitian check`: small instances on the cell of `check/tables.yaml`. Their users restart, stop, move and resize them, take
  snapshots, restore data disks and pass them on, often two of these at once. The programs read and write their disks, and keep a history.
duration: 26s
sample_every: 26s
pangu:
  writer_lease: 400ms
  block_file: {slow_after: 150ms}
ots: null
ecs:
  servers: 3
  first_leader: {rack: r2}  # not beside Fuxi's leader, so that a host can lose one and keep the other
  session: 800ms
  flavours:
    small: {cores: 1, memory: 64MiB}
    large: {cores: 2, memory: 128MiB}
    # For invalid requests: above every machine, and above the quota together with any other instance.
    vast: {cores: 1, memory: 64GiB}
    whole: {cores: 64, memory: 64MiB}
  quota: {cores: 64}
  images:
    tiny: {size: 256KiB, boot_read: 128KiB, boot_cpu: 50ms}
  system_disk: 1GiB
  hosts:
    resources: {cpu: 3, memory: 512MiB}
    heartbeat: 300ms
    lease: 1800ms  # longer than a failover of the masters, so that commands and copies continue
    timeout: 2700ms
  migration: {downtime: 20ms, rounds: 5}
  client: {deadline: 8s}
load:
  - kind: ecs-instances
    name: instances
    program: history
    image: tiny
    flavours: {small: 3, large: 1}
    clients: 3
    lifetime: 6s
    stop: 17s
    per_host: 1
    changes: {reboot: 2, stop: 2, migrate: 4, snapshot: 1, resize: 1, disk: 3, copy_disk: 2, restore_disk: 2}
    overlap: 40%
    change_every: {kind: uniform, low: 100ms, high: 1s}
  - {kind: invalid-requests, name: wrong, service: ecs, think: 300ms}
  - {kind: maintenance, role: ecs.host, start: 3s, stop: 12s, think: 2s, duration: 500ms}
  # Nobody changes or deletes these, so only ECS can start them again.
  - {kind: ecs-instances, name: steady, program: history, image: tiny, flavours: {small: 1}, clients: 2, lifetime: 1m}

# Hosts lose only the master. It gives up their instances, which keep running beside their next boots.
faults:
  - {kind: network-partition, at: 3s, duration: 4500ms, split: link, among: ecs.master, target: {role: ecs.host, busy: true}}
  - {kind: network-partition, at: 7500ms, duration: 4500ms, split: link, among: ecs.master, target: {role: ecs.host, busy: true}}

check:
  seeds: 10
  keep_faults: true
  profile: swarm
  faults_until: 12s
  converge: 8s
  budget: {servers_down: 1, disks_lost: 0, disk_loss_probability: 0.25}
