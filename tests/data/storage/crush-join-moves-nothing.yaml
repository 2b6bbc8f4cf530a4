extends: ceph-16
name: crush
duration: 2d
sample_every: 1h
cluster: {racks: 9, machines_per_rack: 1, machine: {disks: 6, disk: {capacity: 1TB}}}
pangu:
  model: batched
  max_pieces: 30000
  placement: {kind: crush, groups: 2048, balancer: true}
  dataset: {bytes: 6TB, file_size: 1GiB}
operations:
  - {kind: machine-add, at: 1m, target: {rack: r8}}
