# The standby's superseded boot acknowledges a commit from memory after its next boot has recovered. Then the primary dies.
name: superseded-standby
duration: 90s
cluster: {racks: 4, machines_per_rack: 6, machine: {disks: 2, disk: ssd-1tb}}
nuwa: {}
pangu: {}
fuxi: {}
ecs: {}
rds:
  databases:
    - {name: db, dataset: {kind: bank}, first_leader: {machine: r1/m4}, replication: {acknowledge: received}}
load:
  - {kind: rds-bank, name: bank, database: db, clients: 1, start: 52s, think: 1s, operations: 1, transfer: 1}
check: {}
faults:
  # The standby's host.
  - {kind: network-partition, at: 30s, duration: 50s, split: link, among: ecs.master, target: {machine: r3/m2}}
  # The primary and the host of the standby's next boot.
  - {kind: network-partition, at: 45s, duration: 35s, split: link, target: {machine: [r1/m4, r2/m5]}}
  - {kind: machine-crash, at: 53100ms, target: {machine: r1/m4}}
