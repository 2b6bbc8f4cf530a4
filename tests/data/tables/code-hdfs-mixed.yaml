name: code-hdfs-mixed
duration: 1d
cluster:
  racks: 10
  machines_per_rack: 3
  machine: {disks: 2, disk: {preset: ssd-1tb, capacity: 4TB}, nic: 1Gbit/s}
  network: {kind: tree, oversubscription: 8}
pangu: {model: batched, placement: hdfs, dataset: {fill: 30%}, redundancy: rs-4-2, coding: {on_write: true}}
load:
  - {kind: read, name: c, read_size: 256KiB, clients: 60}
  - {kind: write, name: w, file_size: 256KiB, arrival: {kind: poisson, rate: 96/s}}
