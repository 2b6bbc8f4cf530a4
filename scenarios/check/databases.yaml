# yaml-language-server: $schema=../feitian.schema.json
extends: instances.yaml
name: check-databases
question: Does a database of RDS keep every transaction that has committed, and the order of all of them, whatever fails?
description: >-
  For `feitian check`: a database with a standby and a read replica, in instances of ECS on the cell of `check/instances.yaml`.
  Clients move money between the accounts of a bank, and read all of them, from the replica too. Others append to
  lists, which shows the order of their transactions. Others insert, delete and scan rows so large that pages split and empty.
duration: 40s
rds:
  databases:
    - name: bank
      cores: 1
      memory: 64MiB
      disk: 1GiB
      replicas: 1
      dataset: {kind: bank}
      tables: [{name: notes, row: 2KiB}, {name: lists}, {name: items, row: 1200B}]
      storage: {buffer: 1MiB, log: 64KiB, checkpoint_every: 2s, keep_redo: 2KiB}  # a member that was down must copy pages
      transactions: {lock_wait: 2s, idle: 1s}
      replication: {standby_timeout: 400ms, heartbeat: 150ms, session: 800ms, retry: 100ms}
  client: {attempt_timeout: 1s, deadline: 8s}
load:
  - {kind: rds-bank, name: bank, database: bank, clients: 4, operations: 45, think: 270ms, read: 1, transfer: 3, read_replica: 1}
  - {kind: invalid-requests, name: wrong, service: rds, start: 8s, requests: 6, think: 1500ms}
  - {kind: maintenance, role: rds.agent, start: 5s, stop: 14s, think: 2s, duration: 1s}
  - {kind: rds-bank, name: after, database: bank, clients: 1, operations: 6, think: 50ms, start: 26s}
  - {kind: rds-append, name: lists, database: bank, table: lists, clients: 3, operations: 30, think: 300ms}
  - {kind: rds-rows, name: items, database: bank, table: items, clients: 3, operations: 22, think: 500ms, write: 4, read: 1, read_replica: 1}
  # Read back what was acknowledged.
  - {kind: rds-append, name: late-lists, database: bank, table: lists, clients: 1, operations: 6, keys: 4, think: 10ms, pause: 1ms, start: 26s}
  - {kind: rds-rows, name: late-items, database: bank, table: items, clients: 1, operations: 5, think: 10ms, read: 1, write: 0, read_replica: 1, start: 26s}

faults:
  # The primary is slow to learn that its log is durable, and dies: its log then has records that the standby never got.
  - {kind: network-delay, at: 4s, duration: 800ms, delay: 60ms, target: {leader: rds.agent}}
  - {kind: machine-crash, at: 4800ms, duration: 300ms, target: {leader: rds.agent}}
  # The standby's host loses the master of ECS and the primary, so its superseded boot writes nothing and meets no fence.
  # That boot still campaigns when the primary dies.
  - {kind: network-partition, at: 9s, duration: 7s, split: link, among: ecs.master, target: {follower: rds.agent}}
  - {kind: network-partition, at: 9s, duration: 7s, split: link, target: {leader: rds.agent}}
  - {kind: process-kill, at: 14s, restart_after: 1500ms, target: {role: rds.primary}}

check: {seeds: 10, keep_faults: true, faults_until: 16s, converge: 10s}
