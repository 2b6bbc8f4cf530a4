extends: ceph-16
name: crush
duration: 2d
sample_every: 1h
cluster: {racks: 8, machines_per_rack: 1, machine: {disks: 6, disk: {capacity: 1TB}}}
pangu:
  model: batched
  placement: {kind: crush, groups: 32, balancer: true}
  dataset: {bytes: 6TB, file_size: 1GiB}
faults:
  - {kind: disk-fail, at: 1m, target: {disk: r0/m0/d0}}
