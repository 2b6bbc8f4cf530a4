# Hosts are cut off from the masters of ECS (r0/m5, r1/m5, r2/m5), and still reach Nuwa, Pangu, Fuxi and the clients.
#   30 s   r1/m4, with two VMs that write to their disks and the primary db-1, for 50 s.
#   100 s  r1/m0, with boot 2 of db-1, now the standby. It also loses the primary, so it writes nothing, and meets no fence.
#   135 s  The primary crashes, while boot 2 of db-1 still campaigns and boot 3 is in sync under the same name.
name: ecs-cut-off
duration: 180s
cluster: {racks: 4, machines_per_rack: 6, machine: {disks: 2, disk: ssd-1tb}}
nuwa: {}
pangu: {}
fuxi: {}
ecs: {}
rds: {databases: [{name: db, dataset: {kind: bank}, first_leader: {machine: r1/m4}}]}
load:
  - {kind: ecs-instances, name: vms, program: history, clients: 2, limit: 2, lifetime: 1h, start: 4s}
  - {kind: rds-bank, name: bank, database: db, clients: 2, think: 1s, operations: 180}
check: {}
faults:
  - {kind: network-partition, at: 30s, duration: 50s, split: link, target: {machine: [r1/m4, r0/m5]}}
  - {kind: network-partition, at: 30s, duration: 50s, split: link, target: {machine: [r1/m4, r1/m5]}}
  - {kind: network-partition, at: 30s, duration: 50s, split: link, target: {machine: [r1/m4, r2/m5]}}
  - {kind: network-partition, at: 100s, duration: 65s, split: link, target: {machine: [r1/m0, r0/m5]}}
  - {kind: network-partition, at: 100s, duration: 65s, split: link, target: {machine: [r1/m0, r1/m5]}}
  - {kind: network-partition, at: 100s, duration: 65s, split: link, target: {machine: [r1/m0, r2/m5]}}
  - {kind: network-partition, at: 100s, duration: 65s, split: link, target: {machine: [r1/m0, r3/m2]}}
  - {kind: machine-crash, at: 135s, target: {machine: r3/m2}}
