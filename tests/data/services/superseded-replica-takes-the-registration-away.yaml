# When the partition ends, the superseded boot of the replica opens a new session in Nuwa and registers again.
name: replica-returns
duration: 600s
cluster: {racks: 4, machines_per_rack: 6, machine: {disks: 2, disk: ssd-1tb}}
nuwa: {}
pangu: {}
fuxi: {}
ecs: {}
rds: {databases: [{name: db, replicas: 1, dataset: {kind: bank}}]}
load:
  - {kind: rds-bank, name: bank, database: db, clients: 1, think: 1s, operations: 600, read: 1, transfer: 1, read_replica: 2}
check: {}
faults:
  - {kind: network-partition, at: 30s, duration: 40s, split: one, target: {role: rds.replica}}
