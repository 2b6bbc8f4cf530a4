# yaml-language-server: $schema=../feitian.schema.json
name: rds-failover
question: How long is a database unavailable each time that the machine of its primary dies, and is anything lost?
description: >-
  Eight clients with transactions of TPC-C. The machine of the primary crashes twice. Each time its lease in Nuwa expires, the
  standby is promoted, and ECS boots the lost instance on another host, where it becomes the standby.
duration: 100s
cluster: {racks: 4, machines_per_rack: 3, machine: {cores: 32, memory: 128GiB, disks: 2, disk: ssd-1tb}, clients: {machines: 2}}
pangu: {}
fuxi: {}
ecs: {}
rds:
  databases: [{name: orders, cores: 8, memory: 32GiB, dataset: {kind: tpcc, warehouses: 4}}]
load:
  - {kind: rds-oltp, name: terminals, database: orders, clients: 8, think: 500ms, terminal_waits: false}
faults:
  - {kind: machine-crash, at: 15s, duration: 20s, target: {leader: rds.agent}}
  - {kind: machine-crash, at: 60s, duration: 20s, target: {leader: rds.agent}}
expect:
  - rds.lost_transactions_count == 0
  - rds.failover_s.count == 2
  # The lease of 10 s was last renewed up to a third of that time before the crash.
  - rds.failover_s.mean > 6.6s
  - rds.failover_s.max < 10.1s
