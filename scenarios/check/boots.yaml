# yaml-language-server: $schema=../feitian.schema.json
extends: instances.yaml
name: check-boots
question: Are commits, read replicas and snapshots kept while two boots of one instance run at once?
description: >-
  For `feitian check`: the hosts of a primary and of a read replica lose the master of ECS, which boots their instances again
  elsewhere. The load is light, because a superseded boot stops at its first write to its disk. Then a host loses the master while
  it copies a disk for a snapshot.
duration: 36s
sample_every: 36s
rds:
  databases:
    - name: bank
      cores: 1
      memory: 64MiB
      disk: 1GiB
      replicas: 1
      dataset: {kind: bank}
      storage: {buffer: 1MiB, log: 1MiB}
      transactions: {lock_wait: 2s, idle: 1s}
      # A commit waits for the standby until the primary's next boot runs.
      replication: {standby_timeout: 4s, heartbeat: 150ms, session: 800ms, retry: 100ms}
  client: {attempt_timeout: 1s, deadline: 8s}
load:
  - {kind: rds-bank, name: bank, database: bank, clients: 1, operations: 60, think: 200ms, read: 1, transfer: 4}
  - {kind: rds-bank, name: replica, database: bank, clients: 1, operations: 40, think: 500ms, read_replica: 1}
  - kind: ecs-instances
    name: snapshots
    program: history
    image: tiny
    flavours: {small: 1}
    clients: 1
    start: 17s
    stop: 24s
    lifetime: 7s
    changes: {snapshot: 1, copy_disk: 1, restore_disk: 1}
    change_every: {kind: uniform, low: 300ms, high: 1s}

faults:
  # The primary loses the master of ECS and then its standby. Its next boot finds the waiting commit on the disk.
  - {kind: network-partition, at: 5s, duration: 6s, split: link, among: ecs.master, target: {leader: rds.agent}}
  - {kind: network-partition, at: 6500ms, duration: 4500ms, split: link, target: {leader: rds.agent}}
  # The replica's host loses the master of ECS and the primary, and for a while Nuwa too. Its superseded boot then registers again.
  - {kind: network-partition, at: 11s, duration: 7s, split: link, among: ecs.master, target: {role: rds.replica}}
  - {kind: network-partition, at: 12500ms, duration: 5500ms, split: link, among: rds.agent, target: {role: rds.replica}}
  - {kind: network-partition, at: 13s, duration: 2s, split: one, target: {role: rds.replica}}
  # A host loses the master of ECS as it starts to copy a disk. The next boot's host must finish the snapshot.
  - {kind: network-partition, when: {message: ecs.CopyDisk}, until: 20s, duration: 4s, split: link, among: ecs.master, target: {party: peer}}

# Random faults nearly always break these sequences, so seeds vary only settings and timing. Add --profile swarm for such faults.
check: {seeds: 10, profile: none, keep_faults: true, faults_until: 24s, converge: 10s}
