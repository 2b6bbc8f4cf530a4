# yaml-language-server: $schema=../feitian.schema.json
name: rds-failover
question: How long is a database unavailable when the machine of its primary dies, and is anything lost?
description: >-
  Eight clients with transactions of TPC-C. After a minute the machine of the primary crashes. Its lease in Nuwa expires, the
  standby is promoted, and ECS boots the lost instance on another host, where it becomes the standby.
duration: 3m
warmup: 30s
sample_every: 1s

cluster:
  racks: 4
  machines_per_rack: 6
  machine: {cores: 32, memory: 128GiB, disks: 4, disk: ssd-1tb, nic: 25Gbit/s}
  clients: {machines: 4}

pangu: {}
fuxi: {}
ecs: {}
rds:
  databases:
    - name: orders
      cores: 8
      memory: 32GiB
      replicas: 1
      dataset: {kind: tpcc, warehouses: 4}

load:
  - {kind: rds-oltp, name: terminals, database: orders, clients: 8, think: 200ms, terminal_waits: false}

faults:
  - {kind: machine-crash, at: 1m, target: {leader: rds.agent}}

expect:
  - rds.lost_transactions_count == 0
  - rds.longest_commit_pause_s < 20s
  - rds.failover_s.max < 20s

expected_warnings:
  # The new primary warms its buffer pool, which is part of the failover.
  - is still rising
