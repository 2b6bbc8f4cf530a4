# The primary loses the master of ECS and then its standby, so its next boot finds a waiting commit on the disk.
name: own-next-boot
duration: 90s
cluster: {racks: 4, machines_per_rack: 6, machine: {disks: 2, disk: ssd-1tb}}
nuwa: {}
pangu: {}
fuxi: {}
ecs: {}
rds: {databases: [{name: db, dataset: {kind: bank}, first_leader: {machine: r1/m4}}]}
load:
  - {kind: rds-bank, name: bank, database: db, clients: 2, think: 1s, operations: 80}
check: {}
faults:
  - {kind: network-partition, at: 30s, duration: 50s, split: link, among: ecs.master, target: {leader: rds.agent}}
  # The primary and its standby.
  - {kind: network-partition, at: 44s, duration: 15s, split: link, target: {machine: [r1/m4, r3/m2]}}
expect:
  - rds.lost_transactions_count == 0
