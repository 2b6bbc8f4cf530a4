extends: ceph-16
name: ceph-groups-repair-in-parallel
duration: 2h
cluster: {racks: 10, machines_per_rack: 1, machine: {disks: 12, nic: 25Gbit/s}}
pangu: {model: batched, placement: {kind: crush, groups: 4096, balancer: true}, dataset: {bytes: 40TB}}
faults:
  - {kind: disk-fail, at: 30s, target: {disk: r5/m0/d0}}
